"""`eidolon world renew`: a world of this release with the objects of an older one."""
import json
import os
import signal
import subprocess
import unittest

import compat
import lab
import programs
from compat import StoredCluster
from lab import FAILED, OK, USAGE
from scenario import WatchedCluster
from sets import release

# In the session `main`: of everything that a program can leave in a world, something.
MAKE = r"""
import array, collections, json, math, _thread

counter = 10

def count(step=1, *more, scale=2):
    global counter
    counter += step * scale + sum(more)
    return counter

def accumulate(total=0):
    def add(value):
        nonlocal total
        total += value
        return total
    def look():
        return total
    return add, look

def steps(limit):
    for step in range(limit):
        try:
            if step == 2:
                raise ValueError(step)
            yield step
        except ValueError as error:
            yield -error.args[0]
        finally:
            pass

class Shape:
    made = []
    names = {"kind": "shape"}
    def __init__(self, name):
        self.name = name
        Shape.made.append(self)
    @property
    def title(self):
        return self.name.upper()
    @title.setter
    def title(self, value):
        self.name = value.lower()
    @staticmethod
    def twice(value):
        return 2 * value
    @classmethod
    def called(cls):
        return cls.__name__
    def area(self):
        return 0

class Square(Shape):
    def __init__(self, name, side):
        super().__init__(name)
        self.side = side
    def area(self):
        return super().area() + self.side ** 2
    def __eq__(self, other):
        return isinstance(other, Square) and self.side == other.side
    def __hash__(self):
        return hash(self.side)

class Words(dict):
    def longest(self):
        return max(self, key=len)

class Trouble(Exception):
    pass

Point = collections.namedtuple("Point", ("x", "y"))

class Place(Point):
    def far(self):
        return self.x + self.y

lab = root.lab = Directory()
lab.inner = Directory()
lab.inner.up = lab
lab.text = "grün ☃"
lab.long = "0123456789abcdef" * 20000
lab.bytes = bytes(range(256)) * 300
lab.array = array.array("d", [1.5, -2.0])
lab.buffer = bytearray(b"abc")
lab.numbers = [0, -1, 2 ** 62, -2 ** 100, 0.1, -0.0, float("inf"), 1e300, 3 + 4j]
lab.numbers_shown = repr(lab.numbers)
lab.many = list(range(50000))
lab.loop = [1, (2, [])]
lab.loop[1][1].append(lab.loop)
lab.shared = [lab.loop, lab.loop]
lab.order = {"z": 1, "a": 2, (1, (2, "x")): 3, None: 4}
lab.ordered = collections.OrderedDict([("b", 1), ("a", 2)])
lab.sets = [{1, "a", (2, 3)}, frozenset((1, (2, frozenset((3,)))))]
lab.square = Square("first", 3)
lab.by_square = {lab.square: "it"}
lab.words = Words(short=1, longer=2)
lab.trouble = Trouble("why", 7)
lab.point = Point(3, lab.loop)
lab.place = Place(1, 2)
lab.add, lab.look = accumulate(5)
lab.steps = steps
lab.area = lab.square.area
lab.functions = [math.sqrt, json.dumps, len, int]
lab.partial = lambda value, by=lab.loop: (value, by)
lab.lock = _thread.allocate_lock()
lab.queue = collections.deque((1, 2, 3), 5)
lab.range = range(2, 20, 3)
lab.count = count
"""

CHECK = r"""
import json, collections
lab = root.lab
made = lab.square
first = lab.add(1)
found = {
    "directories": lab.inner.up is lab and sorted(root.keys()) == ["lab"],
    "text": lab.text == "grün ☃" and lab.long == "0123456789abcdef" * 20000,
    "bytes": lab.bytes == bytes(range(256)) * 300 and lab.buffer == b"abc",
    "array": list(lab.array) == [1.5, -2.0],
    "numbers": repr(lab.numbers) == lab.numbers_shown,
    "many": lab.many == list(range(50000)),
    "cycle": lab.loop[1][1][0] is lab.loop and lab.shared[0] is lab.shared[1] is lab.loop,
    "order": list(lab.order) == ["z", "a", (1, (2, "x")), None] and lab.order[1, (2, "x")] == 3,
    "ordered": list(lab.ordered.items()) == [("b", 1), ("a", 2)],
    "sets": (2, 3) in lab.sets[0] and len(lab.sets[0]) == 3,
    "frozenset": lab.sets[1] == frozenset((1, (2, frozenset((3,))))),
    "instance": made.area() == 9 and made.title == "FIRST",
    "kinds of methods": made.twice(4) == 8 and made.called() == "Square",
    "class": made.made == [made] and made.names is type(made).names and isinstance(made, Shape),
    "as a key": lab.by_square[made] == "it" and lab.by_square[Square("other", 3)] == "it",
    "subclass of dict": lab.words.longest() == "longer" and lab.words["short"] == 1,
    "exception": lab.trouble.args == ("why", 7) and isinstance(lab.trouble, Trouble),
    "named tuple": lab.point.x == 3 and lab.point.y is lab.loop and lab.place.far() == 3,
    "closures": first == 6 and lab.look() == 6,
    "generator function": list(lab.steps(4)) == [0, 1, -2, 3],
    "bound method": lab.area() == 9 and lab.area.__self__ is made,
    "own functions": lab.functions == [math.sqrt, json.dumps, len, int],
    "default argument": lab.partial(1) == (1, lab.loop) and lab.partial(1)[1] is lab.loop,
    "lock": lab.lock.acquire(False) and lab.lock.release() is None,
    "queue": list(lab.queue) == [1, 2, 3],
    "range": list(lab.range) == [2, 5, 8, 11, 14, 17],
    "globals": lab.count() == 12 == counter and count(1, 3, scale=1) == 16 == counter,
}
made.title = "NEW"
found["setter"] = made.name == "new"
print(json.dumps([name for name in found if not found[name]]))
"""


# A user's module, with what the world's own modules make of its classes.
MODULE = """
import datetime, enum, re, threading
from dataclasses import dataclass
from functools import partial, wraps

LIMIT = 7

def loud(function):
    @wraps(function)
    def wrapper(*arguments):
        return function(*arguments).upper()
    return wrapper

class Colour(enum.Enum):
    RED = 1
    BLUE = 2

@dataclass
class Item:
    name: str
    size: int = 3

class Store:
    def __init__(self):
        self.lock = threading.Lock()
        self.when = datetime.datetime(2026, 12, 21)
        self.items = [Item("a"), Item("b", 9)]
        self.colour = Colour.BLUE
        self.pattern = re.compile("a+")
        self.three = partial(max, 3)

    @loud
    def hello(self):
        return "hello %d" % LIMIT
"""

CHECK_MODULE = """
import json
store = root.store
with store.lock:
    print(json.dumps([store.hello(), store.when.isoformat(), store.items[0] == module.Item("a"),
                      store.items[1].size, store.colour is module.Colour.BLUE,
                      store.pattern.match("aab").group(), store.three(2)]))
"""


class Renewal(unittest.TestCase):
    def setUp(self):
        self.cluster = self.make_cluster()
        self.addCleanup(self.end)

    def end(self):
        if not self._outcome.success:
            self.cluster.explain()
        self.cluster.remove()

    def renew(self, *options, code=OK, words=()):
        result = self.cluster.try_command("world", "renew", *options, timeout_s=600)
        self.assertEqual(result.returncode, code, result.stderr)
        for word in words:
            self.assertIn(word, result.stderr)
        self.cluster.digests.clear()  # epochs begin anew
        return result

    def begin_renewal(self, line):
        """Return when it has said `line`."""
        command = subprocess.Popen([lab.EIDOLON, "world", "renew", self.cluster.directory, "--yes"],
                                   stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        self.addCleanup(command.wait)
        self.addCleanup(command.stderr.close)
        self.addCleanup(command.kill)
        said = []
        for said_line in command.stderr:
            said.append(said_line)
            if line in said_line:
                return command
        raise AssertionError(f"the renewal ended without saying {line!r}: {said}")

    def assertAllThere(self, check=CHECK):
        self.assertEqual(json.loads(self.cluster.execute(check)), [])


@release
class RenewalOfThisRelease(Renewal):
    def make_cluster(self):
        cluster = WatchedCluster(nodes=1)
        cluster.start()
        return cluster

    def test_it_grows_and_its_programs_go_on(self):
        self.cluster.execute(programs.TICKER + "import eidolon\nroot.size = eidolon.memory()[0]")
        self.assertIn("the world is renewed", self.renew("--memory", 160, "--yes").stdout)
        self.assertGreater(self.cluster.evaluate("eidolon.memory()[0] - root.size >> 20"), 20)
        ticks = self.cluster.evaluate("ticks")
        lab.wait_until(lambda: self.cluster.evaluate("ticks") > ticks, "its thread counts on")
        self.renew("--memory", 64, "--yes", words=("keeps its 160 MiB",))
        self.renew("--memory", 5000, code=USAGE, words=("not possible",))


@release
@compat.needs_compat
class RenewalOfTheSecondRelease(Renewal):
    def make_cluster(self):
        cluster = compat.older_world(self)
        cluster.execute(MAKE)
        return cluster

    def test_all_objects_come_along_and_the_old_world_stays(self):
        self.cluster.execute("import socket\nroot.lab.socket = socket.socket()")
        self.renew("--memory", 96, "--yes", words=("root.lab.socket: socket", "128 MiB", "not 96"))
        said = self.cluster.execute("import sys; print(sys.implementation.name, root.lab.socket)")
        self.assertEqual(said.split(), ["cpython", "None"])
        self.assertAllThere()
        self.assertIn("User main", self.cluster.command("ssh", "--config"))
        self.renew("--back")
        self.assertIn("socket", self.cluster.execute("print(root.lab.socket)"))
        self.renew("--yes", code=FAILED, words=("old-world",))
        newer = lab.Cluster(os.path.join(self.cluster.directory, "old-world"))
        newer.start()
        self.assertEqual(newer.execute("print(root.lab.socket)").strip(), "None")
        newer.command("destroy")
        self.renew("--back", code=FAILED, words=("no older world",))

    def test_a_module_and_what_it_made_come_along(self):
        path = os.path.join(self.cluster.parent, "module.py")
        with open(path, "w") as file:
            file.write(MODULE)
        self.cluster.command("put", path)
        self.cluster.execute("import module\nroot.store = module.Store()")
        before = self.cluster.execute(CHECK_MODULE)
        self.renew("--memory", 128, "--yes")
        self.assertEqual(self.cluster.execute(CHECK_MODULE), before)

    def test_what_does_not_fit_leaves_the_old_world_running(self):
        self.cluster.execute("root.large = [list(range(at, at + 1000)) for at in range(700)]")
        client = self.cluster.connect("session main")
        self.addCleanup(client.close)
        client.wait_for(">>> ")
        self.renew("--memory", 128, "--yes", code=FAILED, words=("the old world continues",))
        client.send("print(root.large[-1][-1] + 1)\r")
        client.wait_for("1699")

    def test_without_an_answer_nothing_happens(self):
        epoch = self.cluster.evaluate("len(root.lab.many)")
        self.renew("--memory", 128, code=FAILED, words=("--yes", "objects come along"))
        self.renew("--memory", 5000, "--yes", code=USAGE, words=("5000 MiB",))
        self.assertEqual(self.cluster.evaluate("len(root.lab.many)"), epoch)


@release
@compat.needs_compat
class RenewalOfAnEarlierRelease(Renewal):
    # The balance is what the stored account had; the thread that counted ticks has ended.
    CHECK = """
import json
lab = root.lab
found = {
    "numbers": lab.numbers == list(range(1000)),
    "text": lab.text == "gr\u00fcn \u2603",
    "nested": lab.nested == {"a": [1, 2.5, None, True], "b": b"\\x00\\xff"},
    "balance": lab.account.deposit(1) == 42,
    "class": isinstance(lab.account, Account),
    "ticks": lab.ticks > 0,
}
print(json.dumps([name for name in found if not found[name]]))
"""

    def make_cluster(self):
        cluster = StoredCluster("three", 3)
        cluster.start()
        return cluster

    def test_a_world_gets_what_is_new_though_a_node_dies_meanwhile(self):
        result = self.cluster.try_command("session", "list")
        self.assertEqual(result.returncode, FAILED)
        self.assertIn("world renew", result.stderr)
        command = self.begin_renewal("reading the objects")
        inner = lab.Cluster(os.path.join(self.cluster.directory, "renewal-old"))
        lab.wait_until(lambda: inner.try_command("node", "kill", 2).returncode == OK and
                       "killed" in inner.try_command("status").stdout, "a node of the copy dies")
        self.assertEqual(command.wait(), OK, command.stderr.read())
        self.cluster.digests.clear()
        self.cluster.wait_ok()
        self.assertAllThere(self.CHECK)
        self.cluster.command("session", "list")
        self.assertEqual(self.cluster.command("ssh", "--", "print(6 * 7)").strip(), "42")

    def test_a_command_that_is_interrupted_or_killed_leaves_the_old_world(self):
        ticks = int(self.cluster.execute("print(root.lab.ticks)"))
        command = self.begin_renewal("reading the objects")
        command.send_signal(signal.SIGINT)
        self.assertEqual(command.wait(), FAILED)
        later = int(self.cluster.execute("print(root.lab.ticks)"))
        self.assertGreater(later, ticks)
        command = self.begin_renewal("objects to a new world")
        command.kill()
        command.wait()
        self.cluster.start()
        self.assertGreater(int(self.cluster.execute("print(root.lab.ticks)")), later)
        for leftover in ("renewal-old", "renewal-new", "old-world"):
            self.assertFalse(os.path.exists(os.path.join(self.cluster.directory, leftover)))
