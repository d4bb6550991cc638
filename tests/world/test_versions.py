"""Code keeps its source, and objects move between the versions of Python."""

import re
import textwrap

import earlier_releases
from projects import application
from sets import slow
from test_moves import BROKEN, KINDS, MAKE, SCRIPT, SESSION, SHOP, TRIAL, MovingTest

OLD, NEW = "3.11", "3.13"
DEBIAN = "/usr/lib/python3/dist-packages"
LAST_WITHOUT_SOURCES = "8bf6391"

# Each one sets `it`, a function that returns 7.
CODE = {
    "lambdas": "both = [lambda: 6, lambda: 7]; it = both[1]",
    "comprehension": "it = [lambda: n + one() for n in [6] for one in [lambda: 1]][0]",
    "iterable": "it = [lambda: one() + 1 for one in [lambda: 6]][0]",
    "closure": """
        def counter(count):
            def step():
                nonlocal count
                count += 1
                return count
            return step
        it = counter(5)
        it()""",
    "local_class": """
        def make(base):
            class Local(base):
                __more = 1
                def __call__(self): return super().__len__() + self.__more
            return Local
        it = make(list)(range(6))""",
    "exec": "exec('def it(): return 7')",
    "eval": "it = eval(b' lambda: 7', {})",
    "compile": "rule = compile('3 + 4', 'rule', 'eval'); it = lambda rule=rule: eval(rule)",
    "future": """
        from __future__ import annotations
        def it():
            def inner(value: Undefined): return 7
            return inner(0)""",
    "dataclass": """
        import dataclasses
        @dataclasses.dataclass(frozen=True, order=True)
        class Row:
            cells: list = dataclasses.field(default_factory=lambda: [7])
            def __call__(self):
                assert repr(self) == "Row(cells=[7])" and self == dataclasses.replace(self) <= self
                return type(self)().cells[0]
        it = Row()""",
    "named_tuple": """
        import collections
        Pair = collections.namedtuple("Pair", "a b")
        it = lambda pair=Pair(1, 2): sum(pair._replace(a=5))""",
    "enum": """
        import enum
        class Day(enum.IntEnum):
            SUNDAY = 7
            def number(self): return int(Day(self.value))
        class Mode(enum.Flag): A, B = 3 - 2, 2
        it = lambda day=Day.SUNDAY, mode=Mode.A | Mode.B: day.number() * (Mode.B in mode)""",
    "decorated": """
        import contextlib, functools
        @contextlib.contextmanager
        def seven(): yield 7
        class Lazy:
            @property
            def value(self):
                with seven() as value: return value
        it = functools.partial(getattr, Lazy(), "value")""",
    "cached": """
        import functools
        @functools.lru_cache(7)
        def depth(n): return n and depth(n - 1) + 1
        it = lambda: depth(depth.cache_info().maxsize)""",
    "generic": """
        import typing
        Item = typing.TypeVar("Item", bound=int)
        class Box(typing.Generic[Item]):
            def get(self) -> Item: return 7 * (Box[int] is not None)
        it = Box().get""",
    "library": """
        import asyncio, collections, datetime, decimal, fractions, pathlib, queue, re, uuid
        things = (pathlib.Path("/a/b"), queue.Queue(), asyncio.Queue(), re.compile("a+"),
                  decimal.Decimal(7), fractions.Fraction(7), datetime.date(2020, 1, 7),
                  uuid.UUID(int=7), collections.OrderedDict(a=7))
        def it(things=things):
            path, plain, awaited, pattern, *numbers, date, name, table = things
            plain.put(7), awaited.put_nowait(7)
            assert path.parent.name == "a" and pattern.match("aa")
            return {plain.get(), awaited.get_nowait(), *numbers, date.day, name.int,
                    table["a"]} == {7} and 7"""}
WITHOUT_SOURCE = """
import ast, eidolon
exec(compile(ast.parse("class Tree:\\n def size(self): return 1"), "<tree>", "exec"))
root.forest = [Tree()]
"""


class VersionsTest(MovingTest):
    def setUp(self):
        self.new_world(python=OLD)

    def try_change(self, prepare=lambda: None):
        """As `object upgrade` does in its copy. Returns the notes, and the reasons to refuse."""
        source = self.world
        self.run_source(SCRIPT, SESSION)
        said = source.value(f"{TRIAL}\ntry_upgrade(0)", SESSION)
        if not re.search("^r ", said, re.M):
            left = source.value("open(TRIAL_FILE, 'rb').read().hex()", SESSION)
            self.new_world(python=NEW)
            prepare()
            self.run_source(SCRIPT, SESSION)
            said += "\n" + self.world.value(
                f"{TRIAL}\nwith open(TRIAL_FILE, 'wb') as file: "
                f"file.write(bytes.fromhex({left}))\nfinish_trial()", SESSION)
            self.world = source
        return ["\n".join(re.findall(f"^{kind} (.*)", said, re.M)) for kind in "-r"]

    def test_code_without_a_file_moves_to_the_other_version_and_back(self):
        for name, source in CODE.items():
            self.run_source(f"{textwrap.dedent(source)}\nroot[{name!r}] = it")
        for python in NEW, OLD:
            self.assert_complete(self.move(python=python))
            self.check(f"{{name: root[name]() for name in {list(CODE)}}}",
                       dict.fromkeys(CODE, 7) | {"closure": 7 if python == NEW else 8})

    def test_classes_that_were_typed_or_pasted_move(self):
        prompt = self.world.terminal()
        for keys, answer in (("class Typed: f = lambda self: 1\r", r"\.\.\. "), ("\r", ">>> "),
                             ("\x05", "=== "), ("class Pasted:\r def f(self): return 2\r", "2"),
                             ("root.both = Typed(), Pasted()\r\x04", ">>> ")):
            prompt.send(keys)
            prompt.expect(answer)
        self.assertEqual(self.try_change()[1], "")
        self.assert_complete(self.move(python=NEW))
        self.check("[one.f() for one in root.both], type(root.both[0]) is Typed", ([1, 2], True))

    @slow
    def test_classes_of_modules_move_to_the_other_version_and_back(self):
        self.deploy({"main.py": MAKE, "lazy.py": "X = 9",
                     **{f"{name}.py": text for name, text in KINDS.items()}})
        for python in NEW, OLD:
            self.assert_complete(self.move(python=python))
            self.check(BROKEN, [])

    def test_application_moves_with_alarms_references_and_the_code_of_earlier_deployments(self):
        source = SHOP + textwrap.dedent("""
            import dataclasses
            @dataclasses.dataclass
            class Ticket:
                number: int = dataclasses.field(default_factory=itertools.count(1).__next__)
            def make(): return lambda: "first"
            """)
        self.deploy({"shop.py": source, "main.py": "import shop"})
        self.run_source("import eidolon, os, shop\nroot.held = shop.make()\n"
                        "shop.Ticket(); os.chmod('/shop', 0o660)\n"
                        "token = eidolon.token(eidolon.grant(root.shop, ['order']))")
        self.deploy({"shop.py": source.replace("first", "second")})
        self.assert_complete(self.move(python=NEW))
        self.check("eidolon.connect(token).order(), len(eidolon.alarms()), shop.Ticket().number, "
                   "root.held(), os.stat('/shop').st_mode & 0o777", ([1], 1, 2, "first", 0o660))
        self.assertIn("Shop.ring changed", self.deploy(
            {"shop.py": source.replace("rung += 1", "rung += 2"), "main.py": ""}))

    def test_function_that_forwards_to_its_successor_moves(self):
        self.deploy({"shop.py": application("class Rate:\n    def get(self): return 1"),
                     "main.py": "import shop"})
        self.run_source("import shop; root.get, root.rate = shop.Rate.get, shop.Rate()")
        self.deploy({"shop.py": application(
            "class Rate:\n    def get(self): return len(super().__repr__()[:2])")})
        self.check("root.get.__code__.co_name", "forwarder")
        self.assert_complete(self.move(python=NEW))
        self.check("root.get(root.rate)", 2)

    def test_type_parameters_are_deployed_and_move(self):
        source = """
            type Rows[T] = list[T]
            class Box[T: int]:
                def get[U](self, other: U) -> Rows[T]:
                    '''Gets
                       %d.'''
                    return %d
            """
        self.new_world(python=NEW)
        for number in 1, 2:
            self.deploy({"boxes.py": application(source % (number, number)),
                         "main.py": "import boxes\nif 'box' not in root: root.box = boxes.Box()"})
        self.run_source("class Typed[T: int, *Ts, **P]:\n def get[U = str](self, u: U): return 3\n"
                        "root.typed = Typed()")
        self.assert_complete(self.move(python=NEW))
        self.check("root.box.get(0), root.box.get.__doc__, root.typed.get(0), "
                   "Typed.__type_params__[0].__bound__ is int, "
                   "Typed.get.__type_params__[0].__default__ is str",
                   (2, "Gets\n2.", 3, True, True))

    def test_long_chain_leaves_each_version_and_an_endless_one_is_reported(self):
        self.run_source("import functools, types\nlink = lambda rest, _: types.SimpleNamespace("
                        "rest=rest)\nroot.chain = functools.reduce(link, range(5000))")
        for _ in range(2):
            self.assert_complete(self.move(python=NEW))
        self.run_source("root.chain = functools.reduce(link, range(25000))")
        self.assertIn("root.chain is not restored: RecursionError", self.move(python=NEW))

    def test_source_is_freed_with_its_code(self):
        text = "lambda: lambda: 1"
        for python in OLD, NEW:
            self.new_world(python=python)
            for made in f"eval({text!r})", f"eval(compile({text!r}, 'a', 'eval'))":
                self.run_source(f"import sys, _world\ninner = {made}()\n"
                                "text = _world.source_of(inner.__code__)")
                self.check("sys.getrefcount(text), text", (3, text))
                self.run_source("del inner")
                self.check("sys.getrefcount(text)", 2)

    def test_code_without_source_is_named_and_refused_until_its_class_is_defined_again(self):
        self.run_source(WITHOUT_SOURCE)
        notes, reasons = self.try_change()
        self.assertIn("root.forest[0].size: Tree.size, of <tree>", notes)
        self.assertIn("define its class or function again", reasons)
        source = self.world
        self.assertIn(f"`create --python {OLD}`", self.move(python=NEW))
        self.check("'forest' in root", False)
        self.world = source
        self.assert_complete(self.move(python=OLD))
        self.run_source("@eidolon.update\nclass Tree:\n def size(self): return 2")
        self.assertEqual(self.try_change()[1], "")
        self.assert_complete(self.move(python=NEW))
        self.check("root.forest[0].size()", 2)

    def test_objects_of_a_debian_package_move_after_the_system_has_got_the_new_version(self):
        def upgrade_system():
            self.write({"money.py": "class Euros:\n def show(self): return f'{self.count} EUR'"},
                       DEBIAN)
            self.run_source("assert not os.system('ln -sf python3.13 /usr/bin/python3')", "files")

        self.write({"money.py": "class Euros:\n def show(self): return self.count"}, DEBIAN)
        self.run_source("import money\nroot.price = money.Euros(); root.price.count = 7")
        upgrade_system()
        self.assertEqual(self.try_change(upgrade_system)[1], "")
        self.source = self.world
        self.new_world(python=NEW)
        upgrade_system()
        self.assert_complete(self.move(self.world))
        self.assertEqual(self.world.value("print(root.price.show())"), "7 EUR")

    def test_trial_refuses_to_lose_a_module_or_a_package(self):
        packages = "/usr/local/lib/python%s/dist-packages"
        self.write({"money.py": "", "both/__init__.py": "", "built/__init__.py": ""},
                   packages % OLD)
        self.run_source("import xdrlib\nroot.packer = xdrlib.Packer()\n"
                        "def later():\n import telnetlib, json\n"
                        "def optional():\n try: import imp\n except ImportError: pass")
        reasons = self.try_change(lambda: self.write(
            {"both/__init__.py": "", "built/__init__.py": "",
             "built/fast.cpython-311-x86_64-linux-gnu.so": ""}, packages % NEW))[1]
        self.assertRegex(reasons, "^.*lacks these packages.*: built money\n"
                         ".*no module telnetlib, which later of <stdin> needs\n"
                         ".*no module xdrlib, which session main: xdrlib needs\n"
                         ".*cannot load the objects: .*xdrlib.*$")

    def test_parsers_get_the_attributes_of_the_new_version(self):
        self.run_source("import argparse, configparser\n"
                        "ini, words = configparser.ConfigParser(), argparse.ArgumentParser()\n"
                        "words.add_subparsers().add_parser('go').add_argument('--to')")
        self.assert_complete(self.move(python=NEW))
        self.check("ini.read_string('# c\\n[a]\\nb=1') or ini['a']['b'], "
                   "words.parse_args(['go', '--to', 'x']).to", ("1", "x"))

    def test_trial_refuses_an_object_whose_class_has_changed(self):
        self.run_source("import traceback\nroot.told = traceback.TracebackException.from_exception("
                        "ValueError())")
        self.assertIn("a TracebackException of another Python does not", self.try_change()[1])

    def test_trial_refuses_an_object_that_cannot_be_copied(self):
        self.run_source("class Bad:\n def __reduce__(self): return int, ('x',)\nroot.bad = Bad()")
        self.assertIn("root.bad would be lost", self.try_change()[1])

    @slow
    @earlier_releases.needs(LAST_WITHOUT_SOURCES)
    def test_earlier_byte_code_needs_its_version_where_it_gets_the_source_of_its_file(self):
        self.new_world_of(LAST_WITHOUT_SOURCES)
        source = self.world
        self.deploy({"rules.py": "def make(n): return lambda: n",
                     "main.py": "import rules\nroot.rule = rules.make(7)"})
        self.assertIn(f"first run `object upgrade --python {OLD}`", self.try_change()[1])
        self.assertIn(f"`create --python {OLD}`", self.move(python=NEW))
        self.world = source
        for python in OLD, NEW:
            self.assert_complete(self.move(python=python))
            self.check("root.rule()", 7)
