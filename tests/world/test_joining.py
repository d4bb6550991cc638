"""`object import` and `get --at --to` where the objects' application is deployed already."""

import io
import os
import re
import subprocess
import tarfile

import earlier_releases
from projects import ProjectTest, application
from sets import slow
from world import BUILD, TOP

SCRIPTS = {}
for script in "restore", "trial", "archive":
    with open(os.path.join(TOP, f"cluster-sim/command/history/objects/{script}.py")) as file:
        SCRIPTS[script] = file.read()
PAST = "__import__('_sessions').imports.own_part('past')"

SHOP = application("""
    import dataclasses, itertools
    LIMIT, UNSET = 30, object()
    numbers = itertools.count(1)
    guests = {}
    total = 0
    def remind(name): root.reminded = name
    @dataclasses.dataclass
    class Ticket:
        number: int = dataclasses.field(default_factory=itertools.count(1).__next__)
    class Shop:
        __version__ = 1
        rates = {"tea": 2}
        def __init__(self):
            self.orders, self.guests, self.note = [], guests, UNSET
        def order(self):
            self.orders.append((next(numbers), Ticket().number))
            return self.orders[-1]
        def greet(self, name, seen=[]):
            global total
            total += 1
            seen.append(name)
            guests[name] = self.rates[name] = total
            return seen
        def ring(self, times): pass
    """)
MAIN = "import shop\nif 'shop' not in root: root.shop = shop.Shop()"
STATE = "[__import__('_sessions').imports.own_part('contents').digest(vars(shop)[name]) " \
        "for name in ('numbers', 'guests', 'total')], list(root), eidolon.alarms()"
PLACES = ["shop.Shop.greet.seen", "shop.Shop.rates", "shop.guests", "shop.total"]


class JoiningTest(ProjectTest):
    def start(self, use="", source=SHOP, main=MAIN, **options):
        self.deploy({"shop.py": source, "main.py": main}, **options)
        self.run_source(f"import eidolon, shop\n{use}")

    def run_scripts(self, last, session, *scripts):
        for name in scripts:
            self.run_source(SCRIPTS[name], session)
        return self.run_source(last, session)

    def export(self):
        """It continues in a new world."""
        lines = self.run_scripts(f"write_archive('{b'/shop'.hex()}')", "eidolon-export", *SCRIPTS)
        self.pieces = re.findall("^p (.*)", lines, re.M)
        self.new_world()

    def finish(self, last, session):
        for piece in self.pieces:
            self.run_source(f"coming.take('{piece}')", session)
        result = self.world.exec(last, session)
        self.run_source(f"__import__('eidolon').stop('{session}')", "files")
        return result

    def try_import(self, *discards):
        self.run_scripts(f"coming = ArchiveImport('{b'/old'.hex()}')", "eidolon-import",
                         "restore", "archive")
        return self.finish(f"coming.finish({list(discards)})", "eidolon-import")

    def imported(self, *discards):
        output, has_failed = self.try_import(*discards)
        self.assertFalse(has_failed, output)
        self.check("type(root.old) is shop.Shop")
        return output

    def refusal(self, *discards):
        """Returns the names that it offers to discard, and its text."""
        before = self.world.value(STATE)
        output, has_failed = self.try_import(*discards)
        self.assertTrue(has_failed, output)
        self.assertTrue(output.strip().endswith("; nothing was imported"), output)
        self.assertEqual(self.world.value(STATE), before)
        return sorted(re.findall(r"or pass --discard (\S+)", output)), output

    def test_an_application_without_objects_takes_the_variables(self):
        self.start("root.shop.order(); root.shop.greet('ann'); eidolon.call_at(4e9, shop.remind, 1)"
                   "; root.shop.alarm, = eidolon.alarms()")
        self.export()
        self.start(source=SHOP.replace("30", "60"), main="import shop")
        self.assertIn("shop.total has the copy's value", self.imported())
        self.check("root.old.order(), root.old.greet('bob'), root.old.guests, shop.LIMIT, "
                   "shop.Shop.rates, root.old.note is shop.UNSET, "
                   "[one.target is shop.remind for one in eidolon.alarms()]",
                   ((2, 2), ["ann", "bob"], {"ann": 1, "bob": 2}, 60,
                    {"tea": 2, "ann": 1, "bob": 2}, True, [True]))
        self.assertNotIn("taken over", self.deploy({}))

    def test_the_further_counter_continues(self):
        self.start("root.shop.order(); root.shop.order()")
        self.export()
        self.start("root.shop.order(); root.shop.next = shop.numbers.__next__")
        self.imported()
        self.check("root.old.order(), root.shop.next(), root.shop.order()", ((3, 3), 4, (5, 4)))
        self.run_source("del root.old")
        self.imported()
        self.check("root.old.order()", (6, 5))

    def test_other_data_is_refused_until_one_side_is_discarded(self):
        self.start("root.shop.order(); root.shop.greet('ann'); root.shop.greet('cy')\n"
                   "eidolon.call_at(4e9, root.shop.ring, 1)")
        self.export()
        self.start()
        self.assertEqual(self.refusal()[0], PLACES)  # its objects may have emptied them
        self.run_source("root.shop.greet('bob')")
        names, output = self.refusal("total")
        self.assertEqual(names, PLACES[:-1])
        self.assertIn("--discard deployed:shop.guests", output)
        self.imported("total", "seen", "deployed:shop.guests", "rates")
        self.check("shop.guests, shop.total, shop.Shop.rates, len(eidolon.alarms())",
                   ({"ann": 1, "cy": 2}, 1, {"tea": 2, "bob": 1}, 1))

    def test_objects_that_do_not_fit_the_code_are_refused(self):
        self.start("root.shop.ticket = shop.Ticket(); shop.extra = [1]\n"
                   "eidolon.call_at(4e9, root.shop.ring, 1)\n"
                   "root.shop.alarm = eidolon.call_at(4e9, shop.remind, 1)")
        self.export()
        source = SHOP
        for old, new in (("def ring", "def buzz"), ("def remind", "def tell"), ("Ticket", "Slip"),
                         ("self.orders, self.guests,", "self.tips = 0; self.orders, self.guests,")):
            source = source.replace(old, new)
        self.start(source=source)
        names = self.refusal()[0]
        self.assertEqual(names, ["shop.Shop.ring", "shop.Shop.tips", "shop.Ticket",
                                 "shop.Ticket.number", "shop.extra", "shop.remind"])
        self.imported(*names)
        self.check("eidolon.alarms()", [])

    def test_objects_are_converted_in_a_project_of_the_same_name(self):
        named = SHOP.replace("application()", "application('shop')")
        self.start("root.shop.order()", named)
        self.export()
        conversion = "__version__ = 2\n    def __upgrade__(self): self.orders.append(1 / LIMIT)"
        self.start("shop.LIMIT = 0", named.replace("__version__ = 1", conversion),
                   project="/programs/other-0000")
        self.assertIn("ZeroDivisionError", self.refusal()[1])
        self.run_source("shop.LIMIT = 1")
        self.assertIn("Shop: 1 converted", self.imported())
        self.check("root.old.orders, root.shop.orders", ([(1, 1), 1.0], []))

    def test_an_application_of_one_file_joins(self):
        files = {"main.py": SHOP + "if 'shop' not in root: root.shop = Shop()"}
        self.deploy(files)
        self.run_source("root.shop.order()")
        self.export()
        self.deploy(files)
        self.assertFalse(*reversed(self.try_import()))
        self.check("root.old.order(), root.shop.order(), type(root.old) is type(root.shop)",
                   ((2, 2), (3, 3), True))

    def test_a_name_in_use_undoes_the_adoption(self):
        self.start("root.shop.order(); root.shop = Directory(); root.shop.a = shop.Shop()")
        self.export()
        self.start("root.old = Directory(); root.old.a = 5")
        self.assertIn("/old/a exists", self.refusal()[1])

    def test_get_of_the_same_world_keeps_the_present_counter(self):
        self.start("root.shop.order()")
        lines = self.run_source(f"leaving = {PAST}.Leaving('{b'shop'.hex()}', '', False, False)\n"
                                "leaving.pack('')", "then")
        self.pieces = re.findall("^p (.*)", lines, re.M)
        self.run_source("root.shop.order(); del root.shop")
        self.run_source(f"coming = {PAST}.Coming()", "eidolon-get")
        output, has_failed = self.finish(f"coming.finish('{b'shop'.hex()}')", "eidolon-get")
        self.assertFalse(has_failed, output)
        self.check("root.shop.order(), type(root.shop) is shop.Shop", ((3, 3), True))

    def test_run_refuses_to_drop_the_data_of_a_second_copy(self):
        plain = "seen = []\nclass Shop:\n def add(self, name): seen.append(name)"
        for name in "a", "b":
            self.deploy({"shop.py": plain, "main.py":
                         f"import shop\nroot.{name} = shop.Shop(); root.{name}.add('{name}')"})
        self.refused({"shop.py": application(plain), "main.py": ""}, "--discard shop.seen")

    @slow
    @earlier_releases.needs("8bf6391")
    def test_an_export_of_the_previous_release_joins(self):
        package = subprocess.check_output(
            ["dpkg-deb", "--fsys-tarfile", earlier_releases.built("8bf6391")])
        self.new_world(image="linux.elf")
        with open(os.path.join(BUILD, "small.tar"), "rb") as file:
            self.world.bring(file.read())
        with tarfile.open(fileobj=io.BytesIO(package)) as files:
            self.world.bring(files.extractfile("./usr/lib/eidolon/python.tar").read())
        self.start("root.shop.order(); root.shop.greet('ann')")
        self.export()
        self.start(source=SHOP.replace("30", "60"), main="import shop")
        self.imported()
        self.check("root.old.order()[0], root.old.greet('bob'), shop.total, shop.LIMIT",
                   (2, ["ann", "bob"], 2, 60))
