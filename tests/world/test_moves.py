"""Objects move with their source. The command's own scripts carry them between two worlds."""

import glob
import io
import os
import re
import subprocess
import tarfile
import textwrap

import earlier_releases
from projects import ProjectTest, application
from sets import slow
from world import BUILD, PYTHON, TOP

with open(os.path.join(TOP, "cluster-sim/command/history/objects/restore.py")) as file:
    SCRIPT = file.read()
with open(os.path.join(TOP, "cluster-sim/command/history/objects/trial.py")) as file:
    TRIAL = file.read()
SESSION = "eidolon-restore"
# The version that this machine's packages fit.
DEBIAN_PYTHON = "3.11" if os.path.realpath("/usr/bin/python3").endswith("3.11") else PYTHON

LAST_WITH_MICROPYTHON_NAMES = "8bf6391"
METER = """
    import micropython, ujson, utime
    from micropython import const as constant
    from time import sleep_ms
    import uctypes
    readings = []
    class Meter:
        LIMIT, STEP = const(9), constant(2)
        began = utime.ticks_ms()
        @micropython.native
        def show(self): return ujson.dumps([self.value, self.LIMIT, self.STEP, readings])
        def wait(self): utime.sleep_ms(1)
"""

KINDS = {
    "protocol": """
        import typing
        @typing.runtime_checkable
        class Priced(typing.Protocol):
            def works(self): ...
        class Thing(Priced):
            def works(self): return isinstance(type("Duck", (), {"works": 1})(), Priced)
        """,
    "enums": """
        import enum
        class Size(enum.Enum):
            SINGLE = 1, 80
            def __init__(self, beds, rate): self.rate = rate
        class Thing:
            def __init__(self): self.size = Size.SINGLE
            def works(self): return self.size is Size.SINGLE and self.size.rate == 80
        """,
    "generic": """
        import functools, typing
        T = typing.TypeVar("T")
        Row = typing.TypedDict("Row", {"beds": int})
        @functools.lru_cache
        def rate(beds): return 80 * beds
        class Box(typing.Generic[T]): pass
        class Thing(Box[int]):
            def __init__(self): self.box = Box[str]()
            def works(self): return rate(2) == 160 and Row(beds=1) and Box.__parameters__ == (T,)
        """,
    "metaclass": """
        class Counted(type):
            def __init__(cls, *arguments):
                super().__init__(*arguments)
                cls.made = []
            def __call__(cls):
                cls.made.append(super().__call__())
                return cls.made[-1]
        class Thing(metaclass=Counted):
            def works(self): return self.made == [self]
        """,
    "frozen_keys": """
        import dataclasses
        @dataclasses.dataclass(frozen=True)
        class Thing:
            room: int = 1
            def works(self): return self in SUITES
        SUITES = {Thing(1)}
        """,
    "cycle": """
        import collections
        class Room:
            def __hash__(self): return hash(self.number)
        class Thing:
            night = None
            def __init__(self):
                self.room, self.night = Room(), 3
                self.room.number = 7
                self.room.all = {self}, {(self, 1): 2}, collections.Counter([self])
            def __hash__(self): return hash((self.room, self.night))
            def works(self):
                members, table, counts = self.room.all
                return self in members and table[self, 1] == 2 and counts[self] == 1
        """,
    "enclosed": """
        import functools, itertools
        print("again", end="")
        def counted(function):
            count = 0
            @functools.wraps(function)
            def wrapper():
                nonlocal count
                count += 1
                return count
            return wrapper
        @counted
        def step(): pass
        class Field:
            def __init__(self): self.values = {}
            def __get__(self, obj, cls): return self.values[obj]
            def __set__(self, obj, value): self.values[obj] = value
        class Thing:
            last = Field()
            def __init__(self): self.last, self.callback = self.__numbers(), self.__numbers
            def __numbers(self, numbers=itertools.count(1)): return next(numbers), step()
            def works(self):
                before, self.last = self.last, self.callback()
                return self.last == (before[0] + 1, before[1] + 1)
        """,
    "shared": """
        class Policy: pass
        DEFAULT, table = Policy(), {}
        VIEW = __import__("types").MappingProxyType(table)
        class Thing:
            policy = DEFAULT
            def __init__(self): Thing.policy, self.first = Policy(), DEFAULT
            def works(self):
                table[len(table)] = 0
                return self.first is DEFAULT is not Thing.policy and VIEW == table
        """,
    "variables": """
        import sqlite3
        UNSET, count, db = object(), 0, sqlite3.connect(":memory:", check_same_thread=False)
        class Thing:
            made, limits = 0, {"a": 1}
            def __init__(self):
                global count
                count, Thing.made, self.limits["a"] = 5, 6, 7
                Thing.later = lambda self: 8
            def works(self, value=UNSET):
                import lazy
                db.execute("select 1")
                return (count, Thing.made, self.limits["a"], self.later(), value, lazy.X) == (
                    5, 6, 7, 8, UNSET, 9)
        """}
MAKE = f"for name in {list(KINDS)}: root[name] = __import__(name).Thing()"
BROKEN = f"[name for name in {list(KINDS)} if not root[name].works()]"
SHOP = application("""
    import itertools, threading, time
    numbers = itertools.count(1)
    class Shop:
        __version__ = 1
        def __init__(self): self.orders, self.rung = [], 0
        def order(self):
            self.orders.append(next(numbers))
            return self.orders
        def ring(self): self.rung += 1
    if "shop" not in root:
        root.shop = Shop()
    eidolon.call_at(4e9, root.shop.ring)
    threading.Thread(target=time.sleep, args=(0,)).start()
    """)
GUESTS = application("""
    import pydantic, typing
    class Guest(pydantic.BaseModel):
        name: str
        friend: typing.Optional["Guest"] = None
        seen: typing.ClassVar[list] = []
        @pydantic.validator("name")
        def check(cls, name): return name.%s()
        %s
    Guest.update_forward_refs()
    """)


def debian_packages(*names):
    """An archive of these Python packages, as this machine has them."""
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w", format=tarfile.GNU_FORMAT) as archive:
        for name in names:
            for path in glob.glob(f"/usr/lib/python3/dist-packages/{name}"):
                archive.add(path, path[1:])
    return content.getvalue()


class MovingTest(ProjectTest):
    packages = None

    def new_world(self, **options):
        super().new_world(**options)
        if self.packages:
            self.world.bring(self.packages)

    def new_world_of(self, release):
        """With the Python files of an earlier release."""
        package = subprocess.check_output(
            ["dpkg-deb", "--fsys-tarfile", earlier_releases.built(release)])
        self.new_world(image="linux.elf")
        with open(os.path.join(BUILD, "small.tar"), "rb") as file:
            self.world.bring(file.read())
        with tarfile.open(fileobj=io.BytesIO(package)) as files:
            self.world.bring(files.extractfile("./usr/lib/eidolon/python.tar").read())

    def move(self, target=None, **options):
        """As `object restore` does after a crash. Returns its notes and its last line."""
        source = self.source = self.world if target is None else self.source
        if target is None:
            self.new_world(**options)
        present = self.world
        lines = present.value(f"{SCRIPT}\ncoming = Import(1, 1, False, True)", SESSION)
        if not lines.startswith("sessions"):
            return lines
        only = present.value("print(coming.only)", SESSION)
        source.value(f"{SCRIPT}\nexport = export_all(['main'], True, {only})", SESSION)
        plan, is_first = "[]", True
        while True:
            sent = source.value(f"export.send({plan})", SESSION)
            for piece in re.findall("^p (.*)", sent, re.M):
                present.value(f"coming.take('{piece}')", SESSION)
            lines = present.exec(f"coming.finish({plan}, {is_first}, {'! incomplete' in sent})",
                                 SESSION)[0].strip()
            if not lines.startswith("again "):
                return "\n".join([*re.findall("^- (.*)", sent, re.M), lines])
            plan, is_first = lines.removeprefix("again "), False

    def assert_complete(self, lines):
        self.assertEqual(lines.splitlines()[-1], "complete", lines)


class MovesTest(MovingTest):
    def test_ordinary_classes_move_twice(self):
        self.deploy({"main.py": MAKE, "lazy.py": "X = 9",
                     **{f"{name}.py": text for name, text in KINDS.items()}})
        for _ in range(2):
            lines = self.move()
            self.assert_complete(lines)
            self.assertIn("variables.db cannot be copied, so its statement makes a new one", lines)
            self.check(BROKEN, [])

    def test_counter_of_a_field_continues_and_data_stays_known_as_such(self):
        source = application("""
            import dataclasses, itertools
            LIMIT, total = len("a"), len("")
            @dataclasses.dataclass
            class Ticket:
                number: int = dataclasses.field(default_factory=itertools.count(1).__next__)
            """)
        self.deploy({"desk.py": source, "main.py": "import desk"})
        self.run_source("import desk; root.ticket, desk.total = desk.Ticket(), 5; del desk")
        self.assert_complete(self.move())
        self.check("type(root.ticket)().number", 2)
        output = self.refused({"desk.py": source.replace('"a"', '"ab"'), "main.py": "import desk"},
                              "desk.total holds 5")
        self.assertNotIn("LIMIT", output)
        self.deploy({"desk.py": source + "    note: str = ''"})
        self.check("type(root.ticket)().number", 3)

    def test_classes_of_a_program_move_and_it_does_not_run_again(self):
        self.deploy({"main.py": textwrap.dedent(KINDS["metaclass"]) + textwrap.dedent("""
            import enum, sys, typing
            START = len(sys.argv)
            class Plain(typing.Generic[typing.AnyStr]):
                rate = START
            def main():
                Plain.rate += 1
                root.things = [Thing(), Plain()]
                open("/ran", "w")
            if __name__ == "__main__":
                main()""")})
        self.assert_complete(self.move())
        self.check("root.things[0].works(), root.things[1].rate, 'ran' in root", (True, 2, False))

    def test_module_that_runs_again_empties_no_file(self):
        self.deploy({"main.py": "import shop\nroot.shop = shop.Shop()",
                     "shop.py": "log = open('/log', 'w')\nclass Shop:\n def f(self): return 1"})
        self.source = self.world
        self.new_world()
        self.run_source("root.log = 'only copy'")
        self.assertRegex(self.move(self.world), r"(?s)becomes None.*\ncomplete")
        self.check("root.log, root.shop.f()", ("only copy", 1))

    @slow
    @earlier_releases.needs(LAST_WITH_MICROPYTHON_NAMES)
    def test_objects_whose_source_uses_micropython_names_arrive_whole(self):
        self.new_world_of(LAST_WITH_MICROPYTHON_NAMES)
        self.deploy({"meter.py": METER, "main.py": """
            import meter
            root.meter = meter.Meter()
            root.meter.value = 7
            meter.readings.append(5)"""})
        self.run_source(SCRIPT, SESSION)
        warnings = self.run_source(f"{TRIAL}\nprint(*uses_of_removed_names())", SESSION)
        self.assertRegex(warnings, r"^\S*/meter.py uses sleep_ms, utime: .*CHANGELOG.md\n$")
        lines = self.move()
        self.assert_complete(lines)
        self.assertRegex(lines, "skipped: line 5 of meter: .*CHANGELOG.md.*uctypes")
        self.check("root.meter.show()", "[7, 9, 2, [5]]")
        self.assertRegex(self.world.exec("root.meter.wait()")[0], "sleep_ms.*\n.*CHANGELOG.md")

    def test_class_that_needs_a_removed_name_arrives_once_a_session_has_defined_that(self):
        define = "import gc; gc.mem_free = lambda: 0"
        self.run_source(define)
        self.deploy({"main.py": "import pool\nroot.pool = pool.Pool()",
                     "pool.py": "import gc\nclass Pool:\n size = gc.mem_free()"})
        self.assertRegex(self.move(), "root.pool is not restored: .*CHANGELOG.md.*mem_free")
        self.run_source(define)
        self.assert_complete(self.move(self.world))
        self.check("root.pool.size", 0)

    def test_error_about_a_micropython_name_says_what_to_do(self):
        for source in ("import utime", "from time import ticks_ms", "const(1)",
                       "import socket; socket.socket().write"):
            self.assertIn("MicroPython's names were removed", self.world.exec(source)[0])
        self.assertNotIn("MicroPython", self.world.exec("import umath")[0])

    def test_application_moves_with_its_state_and_alarms_and_can_be_deployed(self):
        self.deploy({"shop.py": SHOP, "main.py": "import shop"})
        self.run_source("root.shop.order()")
        self.assert_complete(self.move())
        self.run_source("import eidolon, shop")
        self.check("[name for name in root if 'shop' in name], root.shop.order(), "
                   "[one.target is root.shop for one in eidolon.alarms()], "
                   "type(root.shop) is shop.Shop", (["shop"], [1, 2], [True], True))
        conversion = "__version__ = 2\n    def __upgrade__(self): self.orders.append(0)"
        self.deploy({"shop.py": SHOP.replace("__version__ = 1", conversion), "main.py": ""})
        self.check("root.shop.order(), len(eidolon.alarms())", ([1, 2, 0, 3], 1))

    def test_trial_of_a_module_does_not_disturb_the_pickle(self):
        source = "import sys, time\ntime.sleep(0.1)\nsys.stdout.write('p AAAA\\n')\norders = []"
        self.deploy({"shop.py": application(source), "main.py": "import shop"})
        self.run_source("root.a = [1]; __import__('shop').orders.append(2)")
        self.assert_complete(self.move())
        self.check("root.a, __import__('shop').orders", ([1], [2]))

    def test_lost_instance_is_a_failure_and_a_repetition_does_not_hide_it(self):
        self.run_source("class Meta(type): pass\nclass A(metaclass=Meta): pass\nroot.a = [A()]")
        self.assertRegex(self.move(), r"(?s)1 instances of your classes are lost: A.*\nincomplete")
        self.assertTrue(self.move(self.world).endswith("nothing was changed\nincomplete"))

    def test_failed_restore_is_repeated_for_what_is_missing(self):
        packages = f"/usr/local/lib/python{PYTHON}/dist-packages"
        library = {"money.py": "def rate(): return 3"}
        self.write(library, packages)
        self.deploy({"shop.py": "from money import rate\nclass Shop:\n def f(self): return rate()",
                     "main.py": "import shop\nroot.plain, root.shop = [1], shop.Shop()"})
        self.assertRegex(self.move(), r"(?s)root.shop is not restored: .*money.*\nincomplete")
        self.write(library, packages)
        self.run_source("import importlib; importlib.invalidate_caches()", SESSION)
        self.assert_complete(self.move(self.world))
        self.check("sorted(name for name in root if name != 'programs'), root.shop.f()",
                   (["plain", "shop"], 3))

    def test_object_that_copies_a_table_of_unfinished_keys_fails(self):
        self.deploy({"main.py": textwrap.dedent("""
            class Key:
                def __hash__(self): return hash(self.name)
            class Copier:
                def __getstate__(self): return (set(self.keys),)
                def __setstate__(self, state): self.keys = list(state[0])
            root.key = key = Key()
            key.name, key.copier = "a", Copier()
            key.copier.keys = [key]""")})
        self.assertIn("before its keys had their attributes", self.move())

    def test_failed_alarm_moves_and_one_that_was_cut_arrives_as_failed(self):
        self.deploy({"bell.py": application("""
            import time
            class Bell:
                rung, is_stuck = 0, False
                def ring(self): self.rung += 1 // self.divisor
                def hang(self): self.is_stuck = True; time.sleep(1e6)"""),
                     "main.py": textwrap.dedent("""
            import bell, eidolon, time
            root.bell = bell.Bell()
            eidolon.call_at(0, root.bell.ring), eidolon.call_at(1, root.bell.hang)
            while not root.bell.is_stuck: time.sleep(0.01)""")})
        for _ in range(2):
            self.assert_complete(self.move())
            self.run_source("import eidolon, time")
            self.check("[one.error[:20] for one in eidolon.alarms(failed=True)], eidolon.alarms()",
                       (["AttributeError: 'Bel", "it was still running"], []))
            self.assertIn(b"- alarm-failed 2 Bell.hang",
                          bytes.fromhex(self.world.command("notices")))
        self.run_source("root.bell.divisor = 1; eidolon.alarms(failed=True)[0].repeat()\n"
                        "while not root.bell.rung: time.sleep(0.01)")

    @slow
    def test_pydantic_models_are_deployed_and_move(self):
        self.packages = debian_packages("pydantic/*.py", "typing_extensions.py")
        self.new_world(python=DEBIAN_PYTHON)
        self.deploy({"guests.py": GUESTS % ("title", ""), "main.py": textwrap.dedent("""
            from guests import Guest
            if "guests" not in root:
                root.guests = [Guest(name="ann", friend={"name": "bob"})]
                Guest.seen.append(1)""")})
        self.deploy({"guests.py": GUESTS % ("upper", "def greet(self): return self.name")})
        for _ in range(2):
            self.run_source("from guests import Guest; ann = root.guests[0]")
            self.check("ann.friend.greet(), Guest.seen, Guest(name='c', friend=ann).friend == ann, "
                       "type(Guest(name='c', friend={'name': 'd'}).friend) is type(ann), "
                       "Guest(name='cy').name", ("Bob", [1], True, True, "CY"))
            self.run_source("del Guest, ann")
            self.assert_complete(self.move(python=DEBIAN_PYTHON))

    @slow
    def test_pydantic_models_go_by_value(self):
        self.packages = debian_packages("pydantic/*.py", "typing_extensions.py")
        self.new_world(python=DEBIAN_PYTHON)
        self.deploy({"guests.py": GUESTS % ("title", ""), "main.py": textwrap.dedent("""
            from guests import Guest
            class Desk:
                def pair(self, guest: Guest): return Guest(name="cy", friend=guest)
            root.desk = Desk()""")})
        self.run_source("import eidolon; from guests import Guest; ann = Guest(name='ann')")
        self.check("[eidolon.connect('/desk').pair(one).friend.name for one in "
                   "(ann, {'name': 'bob'})], type(eidolon.connect('/desk').pair(ann)) is Guest",
                   (["Ann", "Bob"], True))
