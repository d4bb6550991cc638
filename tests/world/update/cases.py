"""Tests of eidolon.update that need only one session. test_update.py runs them inside a world."""

import gc
import sys
import textwrap
import threading
import types
import unittest

IMPORTS = """import abc, collections, dataclasses, enum, functools, itertools, pickle, typing
from eidolon import update"""


class Cases(unittest.TestCase):
    def setUp(self):
        self.module = sys.modules[self._testMethodName] = types.ModuleType(self._testMethodName)
        self.do(IMPORTS)

    def do(self, source):
        exec(textwrap.dedent(source), vars(self.module))

    def check(self, expression, expected=True):
        self.assertEqual(eval(expression, vars(self.module)), expected)

    def refused(self, words, source):
        self.assertRaisesRegex(TypeError, words, self.do, source)

    def test_subclasses_super_and_changed_bases(self):
        self.do("""
            class Base:
                def f(self): return 'base'
            class A:
                def f(self): return 'old'
                def running(self): yield; yield super().__eq__(self)
            class B(A):
                def f(self): return 'b ' + super().f()
            a, b = A(), B()
            running = a.running(); next(running)
            @update
            class A(Base):
                def f(self): return 'new ' + super().f()
                def __upgrade__(self): self.x = 1""")
        self.check("a.f(), b.f(), b.x, next(running)", ("new base", "b new base", 1, True))
        self.check("type(pickle.loads(pickle.dumps(a))) is A and isinstance(b, A)")

    def test_stored_classes_and_methods(self):
        self.do("""
            class A:
                def __init__(self): self.callback = self.f
                def f(self): return 1
                @classmethod
                def g(cls): return 1
            many = [A() for _ in range(100)]
            a = many[0]
            class Other: kind = A
            def default(kind=A): return kind
            Alias, kinds, table, hidden = A, (int, A), {A: 1, int: 2}, frozenset([A])
            calls = [a.f, A.g, functools.partial(a.f)]
            for version in 2, 3:
                @update
                class A:
                    def f(self, version=version): return version
                    g = classmethod(f)
            old, = hidden""")
        self.check("Alias is kinds[1] is Other.kind is default() is list(table)[0] is A")
        self.check("{call() for call in calls + [one.callback for one in many]}", {3})
        self.check("calls.index(a.f), type(old()) is A, old.g()", (0, True, 3))
        self.refused("was replaced", "update(old)")

    def test_failure_restores_everything_in_place(self):
        self.do("""
            class Part: __slots__ = ('x', 'y')
            class A(list):
                log = []
                def __init__(self):
                    self.data = {'a': ([1], {2}, bytearray(b'3'), collections.deque([4]))}
                    self.part = Part(); self.part.x = 1
            class B(A): pass
            things = [A(), B(), A()]
            before, inner, left = pickle.dumps(things), things[0].data['a'][0], [1, 2]""")
        self.assertRaises(IndexError, self.do, """
            @update
            class A(list):
                log = []
                def __upgrade__(self):
                    for one in self.data.pop('a'): one.clear()
                    self.append(1); A.log.append(1); self.part.y = self.new = 2
                    del self.part.x, self.data
                    left.pop()""")
        self.check("pickle.dumps(things) == before and inner is things[0].data['a'][0]")
        self.check("B.__base__ is A, A.log, hasattr(A, '__upgrade__')", (True, [], False))

    def test_failure_restores_instances_with_different_attributes(self):
        self.do("""
            class Slots: __slots__ = ('x', 'y')
            class A:
                default = 0
                def __init__(self, **names):
                    for name, value in names.items(): setattr(self, name, value)
            whole, half, shared = Slots(), Slots(), [1]
            whole.x = whole.y = half.x = 1
            shapes = [{}, {'a': 1}, {'a': 2}, {'b': 1}, {'b': {'b': 1}}, {'default': 0}, {'c': 0},
                      {'a': 1, 'b': 2}, {'b': 3, 'a': 4}, {'a': 1, 'b': 2, 'c': (shared, {5})},
                      {'a': whole, 'b': half, 'c': shared}, {'a': A}, {'a': 1}, {'a': 1, 'z': 2}]
            things = [A(**shape) for shape in shapes for _ in range(2)]
            vars(things[-1])
            left = things[1:]""")
        self.assertRaises(IndexError, self.do, """
            @update
            class A:
                def __upgrade__(self):
                    if hasattr(self, 'b'): del self.b
                    self.a = self.default = whole.x = half.y = 9
                    shared.append(2); shapes[9]['c'][1].add(6); shapes[4]['b'].clear()
                    left.pop()""")
        self.check("[vars(one) for one in things[::2]] == [*map(vars, things[1::2])] == shapes")
        self.check("shared, shapes[9]['c'][1], shapes[4], whole.x, hasattr(half, 'y')",
                   ([1], {5}, {"b": {"b": 1}}, 1, False))

    def test_same_conversion_runs_once(self):
        self.do("class A: pass\na = A(); a.x = 1; garbage = A(); garbage.me = garbage; del garbage")
        source = "@update\nclass A:\n def __upgrade__(self): self.x *= 10\n"
        self.do(source + "update(A)\n" + source + " y = 2")
        self.check("a.x, a.y", (10, 2))
        self.do(source.replace("10", "3"))
        self.check("a.x", 30)

    def test_class_state_stays_and_constants_change(self):
        source = """
            @update
            class A:
                rate, made, last, all, ids = %d, 0, None, [], itertools.count()
                def __init__(self):
                    A.made += 1; type(self).last = next(self.ids); self.all.append(self)
                %s
            A()"""
        self.do(source % (1, "") + "; A.extra = 7" + source % (2, ""))
        self.check("A.rate, A.made, A.last, len(A.all), A.extra", (2, 2, 1, 2, 7))
        self.do(source % (3, "__keep__ = ('rate',)"))
        self.check("A.rate, A.made", (2, 1))
        self.refused("neither version", source % (3, "__keep__ = ('rat',)"))

    def test_slots(self):
        source = "@update\n@dataclasses.dataclass(slots=True)\nclass A:\n x: int = 0\n"
        self.do(source + "a = A(4)\n" + source + " def f(self): return self.x")
        self.refused("Keep its __slots__", source + " y: int = 0")
        self.check("a.f(), type(a) is A", (4, True))

    def test_frozen_dataclass_as_key(self):
        source = "@update\n@dataclasses.dataclass(frozen=True)\nclass A:\n x: int\n"
        self.do(source + "table, members = {A(1): 1, A(2): 2}, {(0, A(3))}")
        self.refused("lack the field y", source + " y: int")
        self.refused("become equal",
                     source + " def __upgrade__(self): object.__setattr__(self, 'x', 0)")
        self.refused("not be hashable", source.replace("frozen=True", ""))
        self.do(source + " y: tuple = dataclasses.field(default_factory=tuple)")
        self.check("table[A(2)], (0, A(3)) in members", (2, True))
        self.refused("frozenset", "fixed = frozenset(table)\n" + source)

    def test_enums(self):
        for base in "Enum", "IntEnum", "Flag":
            source = f"class {base}(enum.{base}):\n X = 1; Y = 2\n"
            self.do(f"{source}E = {base}; deep = ((E.X,),)\n{source}second = [{base}.X]")
            self.do(f"@update\n{source} Z = 4\n def f(self): return self is E.X")
            self.check("deep[0][0] is second[0] is E.X is E(1) is E['X'] is list(E)[0]")
            self.check("E.X.f(), E.Z.f(), pickle.loads(pickle.dumps(E.X)).f()", (True, False, True))
            self.refused("member Z", "@update\n" + source)
        self.check("~E.X is E.Y | E.Z")

    def test_built_in_bases(self):
        for name, base, value in (("D", "dict", {1: 2}), ("I", "int", 5), ("S", "str", "s"),
                                  ("E", "ValueError", "e"), ("G", "list[int]", [1]),
                                  ("T", "collections.namedtuple('T', 'x')", 1)):
            source = f"class {name}({base}): {'__slots__ = ()' if name in 'IT' else 'pass'}"
            self.do(f"{source}\na = {name}({value!r}); before = repr(a)\n"
                    f"@update\n{source}; new = True")
            self.check("a.new and repr(a) == before")
        self.refused("fields", "@update\nclass T(typing.NamedTuple): x: int; y: int")
        number = "class N(int): pass\nn = N(5); n.unit = 'm'\n@update\nclass N(int): pass"
        if sys.version_info < (3, 13):
            self.refused("has a __dict__", number)
        else:
            self.do(number)
            self.check("type(n) is N, n, n.unit", (True, 5, "m"))
        self.refused("built-in base", "d = D()\n@update\nclass D(list): pass")

    def test_abstract_classes(self):
        source = "@update\nclass A(abc.ABC):\n @abc.abstractmethod\n def f(self): pass"
        self.do("class A(abc.ABC): pass\nclass B(A): pass\nA.register(int); a = A()")
        self.refused("must implement f", source)
        self.do("del a\n" + source)
        self.check("isinstance(1, A)")
        self.refused("abstract", "B()")

    def test_bad_arguments(self):
        self.do("class A: pass\na = A()")
        self.refused("takes a class", "update(a)")
        self.refused("takes a class", "update(int)")
        self.refused("derives from its earlier", "@update\nclass A(A): pass")
        self.refused("generator", "@update\nclass A:\n def __upgrade__(self): yield")

    def test_frozen_heap(self):
        self.do("class A: pass\na = A()")
        gc.freeze()
        self.do("@update\nclass A: new = True")
        self.check("a.new")

    def test_thread_that_creates_and_calls(self):
        source = "@update\nclass A:\n def f(self): return super().__repr__()\n"
        self.do(source + "made = [A()]")
        done, errors = threading.Event(), []

        def work():
            try:
                while not done.wait(0.0005):
                    self.module.made.append(self.module.A())
                    self.module.made[0].f(), self.module.made[-2].f()
            except Exception as error:
                errors.append(error)

        thread = threading.Thread(target=work)
        thread.start()
        try:
            self.do(source * 5)
        finally:
            done.set()
            thread.join()
        self.assertEqual(errors, [])
        self.check("set(map(type, made)) == {A}")

    def test_instances_that_are_created_at_each_step_of_an_update(self):
        """As by a thread that gets the GIL after each search of the heap."""
        source = "@update\nclass A:\n def f(self): return super().__repr__()\n"
        self.do(source + "made = [A()]")

        def work(frame, event, argument):
            if event == "return" and frame.f_code.co_name in ("referrers", "switch", "swap"):
                self.module.made.append(self.module.A())
                for one in self.module.made:
                    one.f()

        sys.setprofile(work)
        try:
            self.do(source)
        finally:
            sys.setprofile(None)
        self.check("len(made) > 3 and set(map(type, made)) == {A}")


unittest.main(argv=["cases"])
