"""When the world's Python ends, a restore point keeps its objects for one command to restore."""

import json
import shlex

import compat
import earlier_releases
from lab import DEGRADED, FAILED, OK, TestCase, eidolon, wait_until
from scenario import covers
from sets import release, slow

OBJECTS = """
import json, socket
class Account:
    def __init__(self): self.entries = [5]
    def text(self): return json.dumps(self.entries)
root.bank = Directory()
root.bank.first = root.second = mine = Account()
root["/etc"].setting = {"home": root.bank, "link": socket.socket()}
root.note = "old"
"""
RELEASE_0_8_5 = "f4ef73b"  # the last one whose Python contains no crash
OVERFLOW = "import sys; sys.setrecursionlimit(10**8); json.loads('[' * 10**6)"
KILL = "import ctypes, os; ctypes.CDLL(None).kill(os.getpid(), 9)"
DOUBLE_FREE = """
import ctypes
libc = ctypes.CDLL(None)
libc.malloc.restype = ctypes.c_void_p
blocks = [ctypes.c_void_p(libc.malloc(5000)) for _ in range(9)]
libc.free(blocks[5]); libc.free(blocks[5])
"""
EXHAUST = """
import mmap
hog = mmap.mmap(-1, 1 << 30)
__import__("signal").pthread_sigmask(0, [7, 11])
for at in range(0, len(hog), 4096): hog[at] = 1
"""


def assert_says(test, result, code, words):
    test.assertExit(result, code)
    test.assertIn(words, result.stdout + result.stderr)


def python_events(cluster):
    events = json.loads(cluster.command("events", "-o", "json"))["events"]
    return [event["text"] for event in events if event["kind"] == "python"]


def run_advice(cluster):
    """The command with which the last event ends, as it is printed."""
    return eidolon(*shlex.split(python_events(cluster)[-1].rpartition(": ")[2])[1:])


def check_objects_come_back(test, cluster, source, words):
    """OBJECTS has run. `source` ends the interpreter."""
    assert_says(test, cluster.try_command("exec", source), FAILED, words)
    assert_says(test, cluster.try_command("status"), DEGRADED, "object restore")
    cluster.execute("open('/note', 'w').write('new')")
    test.assertExit(run_advice(cluster), OK, "root.etc.setting['link']")
    test.assertEqual(
        cluster.execute("root.second.text(), root.second is root.bank.first is mine, root.note, "
                        "root['/etc'].setting['home'] is root.bank, type(mine) is Account").strip(),
        "('[5]', True, 'new', True, True)")
    test.assertIsNone(cluster.status()["worlds"][0]["objects_lost_ms"])


@slow
class PythonLoss(TestCase):
    def start(self):
        cluster = self.cluster(nodes=1, system="small")
        cluster.execute(OBJECTS)
        return cluster

    @covers("object restore")
    def test_a_crash_is_an_event_and_the_objects_outlive_each_end(self):
        cluster = self.start()
        self.assertExit(cluster.try_command("exec", "__import__('ctypes').string_at(0)"), FAILED)
        self.assertIn("session main has crashed with signal 11", python_events(cluster)[0])
        self.assertExit(cluster.try_command("status"), OK)
        check_objects_come_back(self, cluster, DOUBLE_FREE, "by signal 6")
        cluster.execute("root['/etc'].setting['link'] = socket.socket()")
        check_objects_come_back(self, cluster, EXHAUST, "by signal")

    @release
    def test_a_crash_loop_keeps_the_first_point_and_no_name_is_overwritten(self):
        cluster = self.start()
        cluster.execute("class Bad:\n  def __reduce__(self): return int, ('x',)\nroot.bad = Bad()")
        history = cluster.moments()
        for _ in range(8):
            self.assertExit(cluster.try_command("exec", KILL), FAILED)
        self.assertEqual([moment["kind"] for moment in cluster.moments()],
                         [moment["kind"] for moment in history] + ["crash"] * 6)
        first = cluster.status()["worlds"][0]["objects_restore_point"]
        assert_says(self, cluster.try_command("exec", "root.second = 1"), FAILED,
                    f"object restore DIR {first}. ")
        cluster.command("shell", "--", "sh", "-c", "rm /second; printf taken >/second")
        assert_says(self, cluster.try_command("object", "restore", first), FAILED,
                    "root.bad is not restored")
        self.assertExit(cluster.try_command("status"), DEGRADED)
        cluster.command("world", "acknowledge")
        self.assertEqual(
            cluster.execute(f"root.second, root.second_at_{first} is root.bank.first").strip(),
            "('taken', True)")
        self.assertExit(cluster.try_command("status"), OK)

        cluster.command("rewind", first, "--yes")
        self.assertEqual(cluster.execute("mine.text(), type(root.bad).__name__").strip(),
                         "('[5]', 'Bad')")

    def test_an_interpreter_that_was_killed_as_it_hung_gives_its_objects_back(self):
        cluster = self.start()
        stuck = cluster.connect("session stuck")
        self.addCleanup(stuck.close)
        stuck.send("import itertools; print(6 * 7); sum(itertools.count())\n")
        stuck.wait_for("42")
        cluster.command("shell", "--", "sh", "-c", "kill -9 $(pidof eidolon)")
        wait_until(lambda: python_events(cluster), "the event")
        self.assertExit(run_advice(cluster), OK)
        self.assertEqual(cluster.execute("root.second.text()").strip(), "'[5]'")

    @release
    def test_root_stays_refused_over_a_cold_reboot_while_the_command_can_fill_it(self):
        cluster = self.start()
        cluster.execute("root.rows = [1]")
        file = f"{self.folder()}/rows"
        cluster.command("object", "export", "/rows", file)
        self.assertExit(cluster.try_command("exec", KILL), FAILED)
        point = cluster.status()["worlds"][0]["objects_restore_point"]
        advice = f"object restore DIR {point}. "
        cluster.command("object", "import", file, "/imported")
        cluster.command("get", "/rows", "--at", point, "--to", "/fetched")
        assert_says(self, cluster.try_command("object", "export", "/", "-"), FAILED, advice)
        cluster.command("world", "reboot", "--cold", timeout_s=600)
        assert_says(self, cluster.try_command("exec", "'rows' in root"), FAILED, advice)
        cluster.command("object", "restore", point)
        cluster.execute("assert root.rows == root.imported == root.fetched == [1]")
        self.assertExit(cluster.try_command("status"), OK)


@release
@earlier_releases.needs(RELEASE_0_8_5)
class UpgradedWorld(TestCase):
    def test_its_old_python_gets_the_restore_point_and_the_command(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=RELEASE_0_8_5)
        cluster.old.execute(OBJECTS)
        cluster.command("upgrade", timeout_s=600)
        check_objects_come_back(self, cluster, OVERFLOW, "by signal 11")
