"""The interpreter's entrance: it answers as `rpc` alone does, and no method holds it up."""

import json
import random

import seeds
from sets import slow
from with_objects import ObjectsTest

SUBJECT = '''
import collections, dataclasses, datetime, decimal, enum, functools, typing
import eidolon
{declaration}
class Kind(enum.Enum):
    ONE, TWO = "one", "two"
@dataclasses.dataclass(frozen=True)
class Guest:
    name: str
    age: int = 0
    _secret: str = "hidden"
    def __post_init__(self):
        if self.age < 0:
            raise ValueError("too young")
@dataclasses.dataclass(frozen=True)
class Stay:
    guest: Guest
    day: "datetime.date | None" = None
    next: "Stay | None" = None
def logged(method):
    return functools.wraps(method)(lambda *arguments, **named: method(*arguments, **named))
RESULTS = [None, True, 2**63 - 1, 2**63, -0.5, float("inf"), "a\\n\\0", "\\u20ac", "\\ud800", b"x",
           (1, [2]), {{"a": {{}}}}, {{"$a": 1}}, {{"\\0": 1}}, {{1: 2}}, {{3}},
           Kind.ONE, Guest("g"),
           [Stay(Guest("g"), datetime.date(2027, 1, 2))], decimal.Decimal("1.50"), "x" * 70000,
           list(range(5000)), functools.reduce(lambda inner, _: [inner], range(30), []),
           functools.reduce(lambda inner, _: [inner], range(70), []),
           datetime.time(1), open]
class Subject:
    def plain(self, a, b=2, *, c=3, _d=4): return [a, b, c, _d]
    def typed(self, a: int, b: float = 1, c: str = None, d: bool = False): return repr((a, b, c, d))
    def record(self, a: Stay, b: Kind = Kind.ONE): return [repr(a), a, b]
    def some(self, a: list[Guest], b: typing.Any = 0): return repr((a, b))
    def rest(self, *a: int, **b: str): return [a, b]
    def result(self, a: int): return RESULTS[a % len(RESULTS)]
    def fail(self, a): raise (TypeError if a else KeyError)(a)
    async def later(self, a: int): return [a]
    @logged
    def wrapped(self, a: int): return a
    @staticmethod
    def static(a: int): return a
    def _private(self): return "hidden"
'''
METHODS = "plain typed record some rest result fail later wrapped static _private missing".split()
VALUES = [None, True, 0, -1, 2**70, 1.5, "one", "2027-01-02", "$5", "\ud800", [], {}, [1],
          {"$date": "2027-01-02"}, {"$nothing": 1}, {"name": "ann"}, {"name": 1}, [{"name": "ann"}],
          {"guest": {"name": "ann", "age": 3}}, {"guest": {"name": "ann", "age": -1}},
          {"guest": {"name": "ann", "_secret": "x"}}, {"guest": {"age": 1}},
          {"guest": {"name": "ann"}, "day": "2027-01-02", "next": {"guest": {"name": "bob"}}}]
LINES = 600

# Counts the requests that reach rpc's own path.
COUNTING = """
from _rpc import requests
complete, answered = getattr(requests.answer, "plain", requests.answer), []
requests.answer = lambda *arguments: answered.append(1) or complete(*arguments)
requests.answer.plain = complete
"""


def random_line(choose):
    values = [choose.choice(VALUES) for _ in range(choose.choice((0, 1, 1, 1, 1, 2, 3, 5)))]
    request = {"jsonrpc": "2.0", "id": choose.choice((1, 1, "\u20ac", None, 1.5, [])),
               "method": choose.choice(METHODS), "params": values}
    if request["method"] == "result":
        values[:] = [choose.randrange(100)]
    elif choose.random() < 0.4:
        request["params"] = dict(zip(choose.choice(("abcde", "acb", ["_d"], "ae")), values))
    if choose.random() < 0.2:
        request["records"] = choose.choice((True, False, 1))
    line = json.dumps(request)
    if choose.random() < 0.1:
        at = choose.randrange(1, len(line))
        line = line[:at] + choose.choice(("", "]", " ", "NaN", "\\u0024", "}{")) + line[at + 1:]
    if choose.random() < 0.1:
        line = line[:choose.choice((-1, None))] + choose.choice(" \t\r\f")
    return line.replace('"$date', '"\\u0024date') if choose.random() < 0.5 else line


@slow
class Both(ObjectsTest):
    def compare(self, declaration):
        source = SUBJECT.format(declaration=declaration)
        self.value(f"{source}\nroot.inside = Subject()\n{COUNTING}")
        server = self.start(f"{source}\nsubject = Subject()\n"
                            "wait = lambda: (sys.stdin.read(), os._exit(0))\n"
                            "threading.Thread(target=wait).start()\n"
                            "sys.stderr = open('/dev/null', 'w')\n"
                            "eidolon.serve('/outside', subject)")
        self.addCleanup(server.end)
        self.until("os.path.exists('/outside')")
        choose = random.Random(seed := seeds.seed())
        lines = [line for _ in range(LINES) if '"id"' in (line := random_line(choose))]
        for at in range(0, len(lines), 200):
            self.value(f"open('/tmp/lines', '{'a' if at else 'w'}').write("
                       f"{''.join(line + chr(10) for line in lines[at:at + 200])!r}); None")
        output = self.finish(self.start("""
            import re
            both = Raw("/inside"), Raw("/outside")
            for line in open("/tmp/lines", "rb"):
                replies = [raw.socket.sendall(line) or raw.file.readline() for raw in both]
                ours, theirs = (re.sub(b'ref":"[^"]*', b"", reply) for reply in replies)
                if ours != theirs or b'"hidden"' in ours:
                    print(line, *(reply[:300] for reply in replies))
            """))
        self.assertFalse(output[:4000], f"EIDOLON_SEED={seed}")
        self.assertLess(int(self.value("print(len(answered))")), 0.95 * len(lines))

    def test_an_application_gets_the_same_replies_from_the_entrance_and_from_rpc(self):
        self.compare("eidolon.application()")

    def test_so_does_an_object_outside_of_one(self):
        self.compare("")


class Entrance(ObjectsTest):
    def test_calls_that_have_waited_run_in_order_and_never_reach_rpc(self):
        self.value("""
            from _rpc.scheduler import pool
            gate, order = threading.Event(), []
            Account.note = lambda self, number: gate.wait() and order.append(number)
            class Others:
                def count(self): return len(pool.started) + len(pool.waiting) - 1
            root.others = Others()""")
        self.value(COUNTING)
        caller = self.start("""
            others, held = Raw("/others"), []
            for number in range(20):
                while others("count") < number: pass
                held.append(Raw("/acct").send("note", number))
            print([raw.reply() for raw in held] == [None] * 20)""")
        self.until("len(pool.waiting) == 19")
        self.value("gate.set()")
        self.assertEqual(self.finish(caller), "True")
        self.prints("print(order == list(range(20)), answered)", "True []")

    def test_a_common_call_never_reaches_rpc(self):
        self.value(SUBJECT.format(declaration="eidolon.application()") + "root.inside = Subject()"
                   + COUNTING)
        self.gives("""
            raw = Raw("/inside")
            stay = {"guest": {"name": "a"}, "day": "2027-01-02"}
            print(raw("typed", 1, 2), raw("record", stay)[1])
            """, "(1, 2.0, None, False) " + str(
            {"guest": {"name": "a", "age": 0}, "day": {"$date": "2027-01-02"}, "next": None}))
        self.prints("print(answered)", "[]")

    def test_a_method_that_is_assigned_during_a_program_is_called(self):
        self.prints("""
            proxy = eidolon.connect("/acct")
            first = proxy.echo(1)
            Account.echo = lambda self, value: -value
            second = proxy.echo(1)
            Account.echo.__code__ = (lambda self, value: 2 * value).__code__
            print(first, second, proxy.echo(1))""", "1 -1 2")

    def test_methods_that_block_or_compute_hold_up_no_other_object(self):
        self.value("""
            class Blocker:
                def block(self): entered.append(1); gate.wait()
                def spin(self):
                    entered.append(1)
                    while not gate.is_set(): pass
            entered, gate = [], threading.Event()
            for name in "abcd": root[name] = Blocker()
            root.entered, root.gate = entered, type("Gate", (), {"open": lambda self: gate.set()})()
            """)
        self.gives("""
            held = [Raw("/" + name).send("spin" if name == "b" else "block") for name in "abcda"]
            while len(root.entered) < 4: pass
            print(root.acct.deposit(1), len(root.entered))
            root.gate.open()
            print([raw.reply() for raw in held])
            """, "1 4\n[None, None, None, None, None]")

    def test_a_crash_in_the_entrances_thread_loses_only_its_call(self):
        self.value("import ctypes; Account.crash = lambda self: ctypes.string_at(8)")
        self.gives("""
            raw = Raw("/acct")
            print([(raw("crash"), raw("deposit", 1)) for _ in range(2)])
            """, "[(-32004, 1), (-32004, 2)]")

    def test_an_item_is_called_only_as_its_mappings_token_permits(self):
        self.value("""
            root.accounts = {"a": Account(), 7: Account(7), "file": sys.stdin, "log": []}
            root.token = eidolon.token(eidolon.grant(root.accounts, ["deposit", "itself", "close"]))
            """)
        self.gives("""
            raw = Raw("/accounts")
            print(raw("rpc.item", "log", "append", [1]), raw("rpc.item", "a", "rpc.grant", []))
            raw("rpc.open", open("/token").read())
            print([raw("rpc.item", *call) for call in (
                ("a", "deposit", [1]), ("7", "deposit", {"amount": 1}), ("a", "echo", [1]),
                ("b", "deposit", [1]), ("file", "close", []))])
            item = eidolon.connect(raw("rpc.item", "a", "itself", [])["$ref"])
            print(item.deposit(1), code(lambda: item.echo(1)))
            raw("rpc.release")
            print(code(lambda: item.deposit(1)))
            """, "None -32602\n[1, 8, -32001, -32601, -32001]\n2 -32001\n-32002")
