"""An application's code exists once, and `eidolon run` deploys all changed files or none."""

import textwrap

from projects import PROJECT, UNCHANGED, ProjectTest, application

MAIN = "import shop\nif 'shop' not in root: root.shop = shop.Shop()\n"
COUNT_SEARCHES = """
import sys
searches = []
sys.addaudithook(lambda event, _: event.startswith("gc.get_") and event != "gc.get_referents"
                 and searches.append(event))
"""
SHOP = application("""
    import enum, itertools
    numbers = itertools.count(1)
    total = 0
    TAX = 19
    class State(enum.Enum):
        OPEN = 1
    class Shop:
        rates = {"tea": 80}
        def __init__(self):
            self.orders, self.callback = {}, self.name
        def order(self):
            global total
            total += 1
            self.orders[next(numbers)] = State.OPEN
            return len(self.orders), total, self.rates["tea"], TAX
        def name(self):
            return "old"
    """)
WALLET = application("""
    class Shop:
        __version__ = %d
        def __init__(self):
            self.amount = 5
    """)
CONVERSION = "    def __upgrade__(self):\n        self.amount *= 100\n"


class SharingTest(ProjectTest):
    def test_importing_unchanged_files_changes_nothing(self):
        self.deploy({"shop.py": SHOP, "main.py": MAIN})
        self.run_source("root.shop.order(); root.shop.rates['tea'] = 95")
        self.assertEqual(self.deploy({"report.py": "import shop\nprint(shop.total)"},
                                     main="report.py"), UNCHANGED + "1\n")
        self.run_source("import pickle, shop")
        self.check("root.shop.order(), pickle.loads(pickle.dumps(root.shop)).orders[1] is "
                   "shop.State.OPEN", ((2, 2, 95, 19), True))

    def test_method_imports_the_modules_of_its_own_program(self):
        source = "class Inn:\n def price(self):\n  from . import prices\n  return prices.SINGLE\n"
        for number in 1, 2:
            self.deploy({"inn/__init__.py": "", "inn/prices.py": "SINGLE = 0", "inn/a.py": source,
                         "main.py": f"import inn.a, inn.prices\ninn.prices.SINGLE = {number}\n"
                                    f"root.inn{number} = inn.a.Inn()"}, project=f"/p{number}")
        self.check("root.inn1.price(), root.inn2.price()", (1, 2))
        self.assertEqual((self.call("/inn1", "price"), self.call("/inn2", "price")), ("1", "2"))

    def test_classes_of_a_program_keep_none_of_its_variables(self):
        main = MAIN + textwrap.dedent("""
            import socket
            class Note: pass
            root.note, server = Note(), socket.create_server(("", 8001))""")
        self.deploy({"shop.py": "class Shop:\n def f(self): pass", "main.py": main})
        self.wait_value("':1F41 ' in open('/proc/net/tcp').read()", "False")

    def test_project_becomes_an_application_with_the_state_of_its_copies(self):
        plain = SHOP.replace("eidolon.application()", "").replace("import eidolon", "")
        self.deploy({"shop.py": plain, "main.py": MAIN})
        self.deploy({"other.py": "import shop\nroot.other = shop.Shop()"}, main="other.py")
        self.run_source("root.shop.order(); root.shop.rates['tea'] = 95\n"
                        "root.more = type(root.shop)()")
        output = self.deploy({"shop.py": SHOP.replace("old", "new").replace("19", "21")})
        self.assertIn("Shop: 3 taken over", output)
        self.run_source("import shop")
        self.check("root.shop.order(), root.shop.callback(), type(root.other) is shop.Shop, "
                   "root.shop.orders[1] is shop.State.OPEN", ((2, 2, 95, 21), "new", True, True))
        self.assertEqual(self.deploy({}), UNCHANGED)

    def test_byte_code_is_adopted_with_its_variables(self):
        self.deploy({"shop.py": SHOP.replace("eidolon.application()", ""), "main.py": MAIN})
        self.run_source("from _sessions import values; root.shop.order()")
        content = self.world.value("values.pack(root.shop)")
        self.new_world()
        self.run_source(f"from _sessions import values; root.shop = values.unpack({content})")
        self.deploy({"shop.py": SHOP.replace("old", "new"), "main.py": MAIN})
        self.check("root.shop.order(), root.shop.callback()", ((2, 2, 80, 19), "new"))

    def test_adoption_keeps_variables_that_others_have_assigned(self):
        source = "rate, admin = 1, None\nclass Shop:\n def f(self): return rate, admin, None"
        self.deploy({"shop.py": source, "main.py": MAIN + "shop.rate, shop.admin = 2, ['ann']"})
        self.run_source("root.nothing = [None]")
        self.deploy({"shop.py": application(source), "main.py": MAIN})
        self.check("root.shop.f(), root.nothing", ((2, ["ann"], None), [None]))

    def test_objects_of_a_failed_import_are_adopted(self):
        source = SHOP + "if 'shop' not in root: root.shop = Shop()\n"
        self.refused({"shop.py": source + "1 / 0", "main.py": "import shop"}, "ZeroDivision")
        self.deploy({"shop.py": source.replace("old", "new")})
        self.check("root.shop.name()", "new")

    def test_module_that_is_run_stays_whole(self):
        source = SHOP + "log = []\nif __name__ == '__main__': print(log)"
        self.deploy({"shop.py": source, "main.py": MAIN + "shop.log.append(1)"})
        self.assertEqual(self.deploy({}, main="shop.py"), UNCHANGED + "[1]\n")
        self.check("__import__('shop').log", [1])

    def test_statements_before_the_classes_see_the_name_and_arguments_of_the_program(self):
        source = "from sys import argv\nif __name__ == '__main__': print(argv)\nelse: pass\n"
        self.assertEqual(self.deploy({"main.py": source + SHOP}), f"['{PROJECT}/main.py']\n")

    def test_variable_that_both_parts_of_a_program_use_is_reported(self):
        self.assertIn("has its own copy of total",
                      self.deploy({"main.py": SHOP + "Shop().order()\nprint(total)"}))

    def test_second_checkout_deploys_to_the_same_application(self):
        self.deploy({"shop.py": SHOP, "main.py": MAIN})
        self.run_source("root.shop.order()")
        files = {"shop.py": SHOP.replace("old", "new"), "main.py": MAIN}
        self.deploy(files, project="/programs/unrelated-3c4d", discard=["shop"])
        self.check("root.shop.name()", "old")
        self.deploy(files, project="/programs/shop-5e6f")
        self.check("root.shop.name(), root.shop.order()[0]", ("new", 2))

    def test_classes_in_the_file_of_the_program(self):
        source = SHOP + "if 'shop' not in root: root.shop = Shop()\nprint(root.shop.order())\n"
        self.assertEqual(self.deploy({"main.py": source}), "(1, 1, 80, 19)\n")
        self.assertEqual(self.deploy({}), UNCHANGED + "(2, 2, 80, 19)\n")
        self.assertEqual(self.deploy({"main.py": source.replace("19", "21")}),
                         "deployed main.py: TAX assigned again\n(3, 3, 80, 21)\n")

    def test_session_notices_that_its_project_has_become_an_application(self):
        for source in SHOP.replace("eidolon.application()", ""), SHOP.replace("old", "new"):
            self.write({"shop.py": source, "main.py": MAIN})
            self.run_source(f"__import__('eidolon').run('{PROJECT}/main.py')")
        self.check("root.shop.name(), type(root.shop) is shop.Shop", ("new", True))

    def test_traceback_of_an_import_has_only_the_frames_of_the_project(self):
        output = self.try_run({"shop.py": SHOP + "1 / 0", "main.py": MAIN})[0]
        self.assertIn("ZeroDivisionError", output)
        self.assertNotIn("importlib", output)

    def test_reload_deploys(self):
        self.write({"shop.py": SHOP}, "/lib")
        self.run_source("import eidolon, importlib, shop; a = shop.Shop(); a.order()")
        self.write({"shop.py": SHOP.replace("old", "new")}, "/lib")
        self.check("eidolon.update(importlib.reload(shop).Shop) is type(a), a.name(), a.order()[0]",
                   (True, "new", 2))


class DeploymentTest(ProjectTest):
    def test_new_methods_keep_state_and_identity_without_a_search_of_the_heap(self):
        self.deploy({"shop.py": SHOP, "main.py": MAIN})
        self.run_source("root.shop.order(); root.shop.rates['tea'] = 95\n"
                        "hidden = frozenset([type(root.shop)])\n" + COUNT_SEARCHES)
        changed = "\n\n" + SHOP.replace("old", "new").replace("19", "21")
        self.assertEqual(self.deploy({"shop.py": changed}),
                         "deployed shop.py: TAX assigned again, Shop.name changed\n")
        added = changed.replace('"new"', 'super().__eq__(self)') + "    def more(self): return 7\n"
        self.assertEqual(self.deploy({"shop.py": added}),
                         "deployed shop.py: Shop.name changed, Shop.more added\n")
        self.check("root.shop.order(), root.shop.callback(), root.shop.more(), searches, "
                   "hidden == {type(root.shop)}", ((2, 2, 95, 21), True, 7, [], True))

    def test_changed_variables_reach_the_modules_that_read_them(self):
        shop = application("""
            import functools, settings
            from settings import RATE
            DOUBLE, cache = 2 * settings.RATE, []
            kept = [RATE]
            log = []
            __keep__ = ("kept",)
            @functools.cache
            def price(rate=RATE): return rate + 0
            class Shop:
                rate, seen = RATE, 0
                log = []
                def all(self): return RATE, DOUBLE, self.rate, price(), kept, log, self.log
            """)
        self.deploy({"settings.py": "RATE = 1", "shop.py": shop, "main.py": MAIN})
        self.run_source("import shop; shop.log.append(1); shop.Shop.log.append(2); shop.price()")
        self.deploy({"settings.py": "RATE = 5",
                     "shop.py": shop.replace("log = []", "log: list = []")})
        self.check("root.shop.all()", (5, 10, 5, 5, [1], [1], [2]))
        self.deploy({"shop.py": shop.replace("+ 0", "+ 1")})
        self.check("shop.price()", 6)

    def test_conversion_runs_once_for_each_rise_of_the_version(self):
        self.deploy({"shop.py": WALLET % 1, "main.py": MAIN})
        self.assertIn("Shop: 1 converted", self.deploy({"shop.py": WALLET % 2 + CONVERSION}))
        self.assertIn("does not run until __version__ rises",
                      self.deploy({"shop.py": WALLET % 2 + CONVERSION.replace("100", "1000")}))
        self.refused({"shop.py": WALLET % 1}, "cannot go back")
        self.deploy({"shop.py": WALLET % 2 + CONVERSION})
        self.check("root.shop.amount", 500)
        self.deploy({"shop.py": WALLET % 5 + "    def __upgrade__(self, old): self.amount += old"})
        self.check("root.shop.amount", 502)

    def test_without_a_version_only_other_code_converts_again(self):
        plain = "import eidolon, math\n@eidolon.update\nclass Shop:\n    amount = 0\n"
        conversion = ("    def __upgrade__(self):\n        %s\n"
                      "        self.n = math.floor(self.n * 10)\n")
        self.deploy({"shop.py": plain, "main.py": MAIN + "vars(root.shop).setdefault('n', 1)"})
        for first_line in "pass", "'A docstring.'", "# a comment":
            self.deploy({"shop.py": plain + conversion % first_line})
        self.check("root.shop.n", 10)
        self.deploy({"shop.py": plain + conversion % "self.n += 1"})
        self.check("root.shop.n", 110)

    def test_base_and_subclass_convert_once_each(self):
        source = application("""
            import dataclasses
            @dataclasses.dataclass
            class Base:
                __version__ = %d
                n: int = 1
                %s
                def __upgrade__(self): self.n *= 10
            @dataclasses.dataclass
            class Shop(Base):
                __version__ = %d
                def __upgrade__(self):
                    super().__upgrade__()
                    self.n += 1
            """)
        self.deploy({"shop.py": source % (1, "", 1), "main.py": MAIN})
        self.deploy({"shop.py": source % (2, "tax: int = 19", 2)})
        self.deploy({"shop.py": source % (2, "tax: int = 21", 2)})
        self.check("root.shop.n, root.shop.tax, type(root.shop)(1, 2).tax", (11, 19, 2))

    def test_failure_undoes_every_file(self):
        other = "import shop\nlog = []\nclass Other:\n def f(self):\n  import lazy\n  return lazy.X"
        self.deploy({"shop.py": SHOP, "other.py": other, "lazy.py": "X = 1",
                     "main.py": MAIN + "import other\nroot.other = other.Other()"})
        self.run_source("root.shop.order()")
        shop = SHOP.replace("old", "new").replace("19", "21") + textwrap.indent(textwrap.dedent("""
            __version__ = 1
            def __upgrade__(self):
                self.orders.clear()
                eidolon.call_at(4e9, self.name)
                %s
            """), "    ")
        for files, words in (
                ({"shop.py": shop % "1 / 0", "lazy.py": "X = 2"}, "ZeroDivisionError"),
                ({"shop.py": shop % "", "other.py": other + "\nlog.append(1)\nimport absent"},
                 "absent"),
                ({"other.py": other, "lazy.py": "X = ("}, "SyntaxError"),
                ({"lazy.py": "X = 2", "other.py": other + "\n __slots__ = ()"}, "__slots__"),
                ({"other.py": "import shop"}, "Other = NEW_NAME")):
            self.refused(files, words)
            self.check("root.shop.name(), len(root.shop.orders), __import__('shop').TAX, "
                       "__import__('other').log, __import__('eidolon').alarms()",
                       ("old", 1, 19, [], []))
        self.check("root.other.f()", 1)
        self.assertIn("Shop: 1 converted", self.deploy({"other.py": other}))

    def test_class_is_renamed_and_moved(self):
        self.deploy({"shop.py": WALLET % 1 + "class Stall(Shop): pass", "main.py": MAIN})
        self.run_source("import shop; root.stall, old = shop.Stall(), frozenset([shop.Shop])")
        store = (WALLET % 2 + CONVERSION).replace("Shop", "Store") + "class Stall(Store): pass\n"
        self.assertIn("Shop is now shop.Store", self.deploy({"shop.py": store + "Shop = Store"}))
        self.deploy({"shop.py": "from stores import Store, Stall", "stores.py": store,
                     "main.py": "import shop"})
        self.check("repr(type(root.shop)), old == {shop.Store}, root.shop.amount, "
                   "root.stall.amount, isinstance(root.stall, __import__('stores').Store)",
                   ("<class 'stores.Store'>", True, 500, 500, True))

    def test_enums_bases_and_keys(self):
        source = application("""
            import dataclasses, enum
            class Kind(enum.Flag):
                A, B = 1, 2
                #member
            @dataclasses.dataclass(frozen=True, slots=True)
            class Slotted:
                x: int
                #method
            @dataclasses.dataclass(frozen=True)
            class Key:
                x: int
                #field
            class Shop:
                def __init__(self):
                    self.kinds, self.table = ((Kind.A | Kind.B,),), {Key(1): Slotted(2)}
            """)
        self.deploy({"shop.py": source, "main.py": MAIN})
        self.run_source("import shop; kind = frozenset([shop.Kind])")
        self.deploy({"shop.py": source.replace("#member", "C = 4").replace("#field", "y: int = 0")
                    .replace("#method", "def f(self): return self.x")
                    .replace("class Shop:", "class Base: pass\nclass Shop(Base):")})
        self.check("root.shop.kinds[0][0] is shop.Kind.A | shop.Kind(2), "
                   "kind == {type(shop.Kind.C)}, "
                   "root.shop.table[shop.Key(1)].f(), type(root.shop) is shop.Shop",
                   (True, True, 2, True))
        self.refused({"shop.py": source}, "member C")

    def test_decorators_register_nothing_twice(self):
        source = application("""
            handlers, plugins = [], {}
            def handler(function):
                handlers.append(function)
                return function
            @handler
            def greet(%s): return %r
            class Plugin:
                def __init_subclass__(cls): plugins[cls.__name__] = cls
            @handler
            class Shop(Plugin):
                %s
            """)
        self.deploy({"shop.py": source % ("", "a", "pass"), "main.py": MAIN})
        self.deploy({"shop.py": source % ("x=0", "b", "def f(self): pass")})
        self.deploy({"shop.py": source % ("x=0", "c", "def f(self): pass")})
        self.run_source("from shop import *")
        self.check("handlers == [greet, Shop], greet(), plugins == {'Shop': type(root.shop)}",
                   (True, "c", True))

    def test_new_method_keeps_every_kind_of_class_state(self):
        source = application("""
            class Field:
                def __init__(self): self.values = {}
                def __get__(self, obj, cls): return self.values[obj]
                def __set__(self, obj, value): self.values[obj] = value
            class Base:
                made = 0
                def __init_subclass__(cls): cls.sold = 0
                @classmethod
                def count(cls):
                    cls.made += 1
                    cls.sold += 1
            class Shop(Base):
                price, __rates = Field(), {"tea": 1}
                net = 10
                gross = net * 2
                class Inner: pass
                def fill(self): self.price, self.__rates["tea"] = 3, 4
                def all(self): return self.price, self.__rates, self.made, self.sold, self.gross
            """)
        self.deploy({"shop.py": source, "main.py": MAIN})
        self.run_source("root.shop.fill(); root.shop.count()" + COUNT_SEARCHES)
        self.deploy({"shop.py": source.replace("10", "20") + "    def more(self): pass"})
        self.check("root.shop.all(), searches", ((3, {"tea": 4}, 1, 1, 40), []))

    def test_statements_give_what_an_import_would_and_reset_nothing_else(self):
        source = application("""
            from settings import *
            LIMIT, log = 7, []
            price = 10
            price += RATE
            def order(%s): pass
            order.calls = 0
            class Shop: pass
            shop = Shop()
            root.rate = RATE
            if __name__ == "__main__":
                shop = Shop(%s)
            """)
        settings = "RATE, LIMIT, log = %d, 0, []"
        self.deploy({"settings.py": settings % 1, "shop.py": source % ("", ""), "main.py": MAIN})
        self.run_source("import shop; shop.log.append(1); shop.order.calls = 2; one = shop.shop")
        output = self.deploy({"settings.py": settings % 5, "shop.py": source % ("n=1", "1")})
        self.assertIn("line 12 has run", output)
        self.check("shop.LIMIT, shop.log, shop.price, shop.order.calls, shop.shop is one",
                   (7, [1], 15, 2, True))

    def test_annotation_or_moved_function_resets_no_variable(self):
        make, table = "def make(): return 0\n", " = __import__('collections').defaultdict(make)\n"
        self.deploy({"shop.py": WALLET % 1 + make + "orders" + table, "main.py": MAIN})
        self.run_source("import shop; shop.orders[1] = 2")
        source = WALLET % 1 + "from tools import make\nclass Order: pass\norders: Order" + table
        self.deploy({"shop.py": source, "tools.py": make.replace("0", "5")})
        self.check("shop.orders[1], shop.orders[2]", (2, 5))
        self.refused({"shop.py": source + "__keep__ = ('orders')"}, "must be a tuple")

    def test_variable_moves_to_another_module_with_its_statement(self):
        self.deploy({"shop.py": WALLET % 1 + "orders = {}\nlog = []", "main.py": MAIN})
        self.run_source("import shop; shop.orders[1] = 2")
        output = self.deploy({"shop.py": WALLET % 1 + "from store import orders, log",
                              "store.py": "orders = {}\nlog = list()"})
        self.assertIn("orders is now store.orders, log assigned again", output)
        self.check("shop.orders, __import__('store').orders is shop.orders", ({1: 2}, True))

    def test_classes_move_from_the_file_of_the_program_to_a_module(self):
        rest = "if 'shop' not in root: root.shop = Shop()\nprint(root.shop.order())"
        self.deploy({"main.py": SHOP + rest})
        files = {"main.py": "from shop import *\n" + rest, "shop.py": SHOP}
        self.assertIn("(2, 2, 80, 19)", self.deploy(files))
        self.assertIn("(3, 3, 80, 21)", self.deploy({"shop.py": SHOP.replace("19", "21")}))

    def test_registered_functions_and_closures_have_the_new_code_once(self):
        source = application("""
            routes = []
            def route(function): routes.append(("/", function))
            def command(function):
                route(function)
                return function
            def counter():
                n = 0
                def step():
                    nonlocal n
                    n += 1
                    return "old", n
                return step
            step = counter()
            @route
            def index(): return "old"
            class Shop:
                @command
                def name(*_): return "old"
            """)
        self.deploy({"shop.py": source, "main.py": MAIN})
        self.run_source("import shop; shop.step()")
        self.deploy({"shop.py": source.replace("old", "new") + "    def more(self): pass"})
        self.check("[function() for _, function in shop.routes], shop.step()",
                   (["new", "new"], ("new", 2)))
        self.deploy({"shop.py": source.replace("index()", "index(n=1)")})
        self.check("[function() for _, function in shop.routes]", ["old", "old"])

    def test_functions_with_one_name_stay_distinct(self):
        source = textwrap.dedent("""
            import functools
            @functools.singledispatch
            def show(x): pass
            @show.register
            def _(x: int): return "int"
            @show.register
            def _(x: str): return "str"
            """)
        self.deploy({"shop.py": WALLET % 1, "main.py": MAIN})
        self.deploy({"shop.py": WALLET % 1 + "from shows import show", "shows.py": source})
        self.deploy({"shows.py": source + "@show.register\ndef _(x: float): return 'float'"})
        self.check("list(map(__import__('shop').show, (1, '', 1.0)))", ["int", "str", "float"])

    def test_failure_restores_class_attributes(self):
        self.deploy({"shop.py": WALLET % 1 + "Shop.rate = 1", "main.py": MAIN})
        self.refused({"shop.py": WALLET % 1 + "Shop.rate = Shop.tax = 2\n1 / 0"}, "ZeroDivision")
        self.check("root.shop.rate, hasattr(root.shop, 'tax')", (1, False))

    def test_exit_during_a_deployment_is_reported(self):
        self.deploy({"shop.py": WALLET % 1, "main.py": MAIN})
        output = self.try_run({"shop.py": WALLET % 1 + "raise SystemExit"})[0]
        self.assertIn("Nothing was deployed", output)

    def test_class_from_exec_is_deployed_and_one_from_a_function_is_reported(self):
        source = application("""
            exec("@eidolon.update\\nclass Shop: name = lambda self: 'old'")
            def make():
                class Local: name = "old"
            """)
        self.deploy({"shop.py": source, "main.py": MAIN})
        self.assertIn("make has made keep their code",
                      self.deploy({"shop.py": source.replace("old", "new")}))
        self.check("root.shop.name()", "new")

    def test_deployment_after_a_crashed_one_says_so(self):
        self.deploy({"shop.py": WALLET % 1, "main.py": MAIN})
        crash = "    def __upgrade__(self): __import__('faulthandler')._read_null()"
        self.refused({"shop.py": WALLET % 2 + crash}, "Segmentation fault")
        self.assertIn("may be half converted", self.deploy({}))

    def test_project_that_is_no_application_any_more_says_so(self):
        self.deploy({"shop.py": SHOP, "main.py": MAIN})
        self.refused({"shop.py": "class Shop: pass"}, "no longer uses", "--discard shop")
        output = self.deploy({}, discard=["shop"])
        self.assertIn(f"{PROJECT} no longer uses", output)
        self.check("root.shop.name()", "old")
