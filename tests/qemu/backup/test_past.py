"""The past of a world: moments are kept, listed and dropped, and all or one thing comes back."""

import fcntl
import glob
import json
import os
import signal
import subprocess
import time

import lab
import programs
from lab import EIDOLON, FAILED, NO_QUORUM, NOT_FOUND, OK, USAGE, Cluster, eidolon, wait_until
from processes import wait_for
from scenario import Scenario
from sets import slow
from test_backup import SMALL, passphrase_file

REWINDS = int(os.environ.get("EIDOLON_REWINDS", "1"))

THINGS = """
class Account:
    def __init__(self, balance): self.balance = balance
    def owed(self): return self.balance * rate
rate = 2
root.site = Directory()
root.site['index.html'] = 'grün'
root.site['logo'] = b'\\0\\xff' * 5000
root.books = {'account': Account(41), 'numbers': list(range(1000))}
"""
MIXED = """
import asyncio, collections, enum, logging, os, re, socket, threading
class Refusal(Exception):
    def __init__(self, who, why):
        super().__init__(why)
        self.who = who
class Link:
    def __init__(self, rest): self.rest = rest
    def __del__(self): pass
class Kind(type): pass
class Odd(metaclass=Kind): pass
def counter(count):
    def step():
        nonlocal count
        count += unit
        return count, root
    return step
unit = 1
mixed = root.mixed = Directory()
mixed.text, mixed.raw, mixed.inner = 'abc', b'abc', Directory()
os.chmod('/mixed/text', 0o751)
os.symlink('text', '/mixed/link')
shared = [1.5, 2 ** 80]
shared.append(shared)
root.outside = Directory()
root.outside.note, root.outside.shared = 'aside', shared
mixed.inner.shared, mixed.inner.up, mixed.again = shared, mixed, mixed.inner
mixed.step, mixed.chain = counter(5), None
for _ in range(3000):
    mixed.chain = Link(mixed.chain)
mixed.all = {'inner': mixed.inner, 'outside': root.outside, 'lock': threading.Lock(),
             'large': bytearray(range(256)) * 2000, 'pattern': re.compile('a+'),
             'pair': collections.namedtuple('Pair', 'a b')(1, {2}),
             'color': enum.Enum('Color', 'red green').green,
             'refusal': Refusal('anna', 'late'), 'log': logging.getLogger('books'),
             'lost': [socket.socket(), (step for step in ()), Odd()]}
mixed.all['lost'].append(mixed.all['lost'][0].recv)
root.run = [7]
class Fragile:
    def __getstate__(self): return 1
    def __setstate__(self, state): raise ValueError('not again')
root.fragile = Directory()
root.fragile.file, root.fragile.thing = 'text', Fragile()
del mixed, shared
"""
CHECK_MIXED = """
import os
back = root.old.mixed
assert (back.text, back.raw, os.readlink('/old/mixed/link')) == ('abc', b'abc', 'text')
assert os.stat('/old/mixed/text').st_mode & 0o777 == 0o751
assert back.inner.up is back and back.again is back.inner is back.all['inner']
assert back.inner.shared[2] is back.inner.shared is back.all['outside'].shared
assert back.inner.shared[:2] == [1.5, 2 ** 80] and back.all['outside'].note == 'aside'
assert root.outside.note == 'changed' and 'mixed' not in root
assert back.step() == (6, root) and back.orphan() == 'of then'
link, count = back.chain, 0
while link:
    link, count = link.rest, count + 1
assert count == 3000 and back.all['large'] == bytes(range(256)) * 2000
assert back.all['lock'].acquire(False) and back.all['pattern'].match('aa')
assert back.all['pair'].b == {2} and back.all['color'].name == 'green'
assert (back.all['refusal'].who, str(back.all['refusal'])) == ('anna', 'late')
assert back.all['log'].name == 'books'
assert back.all['lost'] == [None] * 4
"""
# It writes as soon as it finds that it lives a second time.
WIPER = """
import eidolon, time, _thread
root.note = 'as it was'
def wipe(first):
    while eidolon.restored() == first:
        time.sleep(0.2)
    root.note = 'wiped'
_thread.start_new_thread(wipe, (eidolon.restored(),))
"""


def read(*path):
    with open(os.path.join(*path), "rb") as file:
        return file.read()


class Moments(Scenario):
    """Each test begins without moments."""

    assertExit = lab.TestCase.assertExit
    folder = lab.TestCase.folder

    def setUp(self):
        super().setUp()
        for moment in self.cluster.moments():
            self.cluster.command("history", "drop", moment["number"])

    def value(self, source):
        return self.cluster.evaluate(source)

    def begin(self, *words):
        """The command, not waited for; `words` have DIR."""
        words = [self.cluster.directory if word == "DIR" else word for word in words]
        command = subprocess.Popen([EIDOLON, *words], stdin=subprocess.DEVNULL, text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(command.communicate)
        self.addCleanup(command.kill)
        return command


@slow
class WholeWorld(Moments):
    OPTIONS = SMALL

    def test_world_goes_back_on_all_nodes_and_that_is_taken_back(self):
        cluster = self.cluster
        cluster.execute("import eidolon, time; root.day = 'monday'")
        cluster.command("history", "keep", "monday")
        cluster.execute("root.day = 'tuesday'")
        clocks = self.value("time.time(), time.monotonic()")
        watcher = cluster.connect("session watcher")
        self.addCleanup(watcher.close)
        watcher.wait_for(">>> ")

        self.assertExit(cluster.try_command("rewind", "monday"), FAILED, "pass --yes")
        self.assertExit(cluster.try_command("rewind", "monday", stdin="n\n"), FAILED, "unchanged")
        self.assertEqual(self.value("root.day"), "tuesday")
        said = cluster.command("rewind", "monday", stdin="y\n")
        self.assertEqual(self.value("root.day"), "monday")
        cluster.wait_equal_digests()
        for before, after in zip(clocks, self.value("time.time(), time.monotonic()")):
            self.assertGreaterEqual(after, before)
        with self.assertRaises(ConnectionResetError):  # though it sends nothing
            watcher.wait_for("nothing more comes")

        monday, present = cluster.moments()
        self.assertEqual((monday["name"], present["kind"]), ("monday", "rewind"))
        seen = self.value("eidolon.moments()")
        self.assertEqual([(one["number"], one["kind"], one["name"]) for one in seen],
                         [(one["number"], one["kind"], one["name"]) for one in (monday, present)])
        self.assertAlmostEqual(self.value("eidolon.restored()"), seen[0]["time"], delta=60)
        self.assertIn(f"rewind {cluster.directory} {present['number']}\n", said)
        cluster.command("rewind", "last", "--yes")
        self.assertEqual(self.value("root.day"), "tuesday")

    def amid_a_kill(self, pause_s, of_host, *words):
        """A node dies `pause_s` after the command began, which succeeds all the same."""
        cluster = self.cluster
        host = cluster.wait_host()
        node = host if of_host else cluster.others(host)[0]
        pid = cluster.pids()[node]
        command = self.begin(*words)
        time.sleep(pause_s)  # aims the fault; any instant must do
        os.kill(pid, signal.SIGKILL)
        said = command.communicate(timeout=400)[0]
        self.assertEqual(command.returncode, OK, f"node {node} died after {pause_s} s: {said}")
        wait_until(lambda: node not in cluster.pids(), f"node {node} is gone")
        cluster.start_node(node)
        cluster.wait_ok()

    def test_keep_and_rewind_are_done_once_whoever_dies(self):
        cluster = self.cluster
        cluster.command("history", "keep", "first")
        for turn in range(REWINDS):
            pause_s, of_host = 0.05 + 0.037 * (turn % 11), turn % 3 != 2
            cluster.execute(f"root.data = bytes([{turn % 200 + 1}]) * 2_000_000")
            self.amid_a_kill(pause_s, of_host, "history", "keep", "DIR", "then")
            cluster.execute("root.data = b'\\xff' * 2_000_000")
            self.amid_a_kill(pause_s, of_host, "rewind", "DIR", "then", "--yes")
            self.assertEqual(self.value("list(set(root.data))"), [turn % 200 + 1])
            cluster.wait_equal_digests()
            asked = [moment for moment in cluster.moments()[1:] if moment["kind"] != "scheduled"]
            # A leader that dies between the undo point and the rewind leaves that point behind.
            self.assertIn([moment["kind"] for moment in asked],
                          [["named", "rewind"]] + [["named", "rewind", "rewind"]] * of_host)
            for undo in asked[1:]:  # a second rewind would have kept the state after the first
                here = self.folder()
                cluster.command("get", "data", here, "--at", undo["number"])
                self.assertEqual(set(read(here, "data")), {0xff})
            for moment in asked:
                cluster.command("history", "drop", moment["number"])
        cluster.execute("del root.data")


@slow
class OneNode(Moments):
    OPTIONS = {**SMALL, "nodes": 1}

    def test_what_names_no_moment_is_refused_with_the_way_on(self):
        cluster = self.cluster
        self.assertIn("history keep", cluster.command("history"))
        self.assertExit(cluster.try_command("rewind", "last"), NOT_FOUND, "no restore point yet")
        cluster.command("history", "keep", "one")
        for words, code, said in (
                (("history", "keep", "one"), FAILED, "nothing was changed"),
                (("history", "keep", "10m"), USAGE, "a letter"),
                (("history", "drop", "two"), NOT_FOUND, "no restore point `two`"),
                (("history", "drop", "0s"), USAGE, "number or its name"),
                (("rewind", "1h", "--yes"), NOT_FOUND, "the oldest is restore point"),
                (("rewind", "an hour", "--yes"), USAGE, "as 10m"),
                (("get", "x", "--to", "y"), USAGE, "--at"),
                (("get", "x", "here", "--at", "one", "--to", "y"), USAGE, "one of them"),
                (("get", "/", "--at", "one", "--to", "y"), USAGE, "rewind"),
                (("restore", "elsewhere"), FAILED, "--at MOMENT")):
            with self.subTest(words):
                self.assertExit(cluster.try_command(*words), code, said)
        self.assertRegex(cluster.command("history"), r"\d:\d\d:\d\d, .* ago .* MiB  one\n")

    def test_one_thing_comes_back_and_the_present_stays(self):
        cluster, here = self.cluster, self.folder()
        cluster.execute(THINGS)
        cluster.command("history", "keep", "then")
        self.addCleanup(cluster.execute, "del root.old")
        cluster.execute("del root.site; root.books = 'other'; rate = 3")
        cluster.command("get", "site", here, "--at", "then")
        self.assertEqual(read(here, "site", "index.html").decode(), "grün")
        self.assertEqual(read(here, "site", "logo"), b"\0\xff" * 5000)
        taken = cluster.try_command("get", "books", "--at", "then", "--to", "books")
        self.assertExit(taken, FAILED, "/books is taken")
        cluster.command("get", "books", "--at", "then", "--to", "old/books")
        self.assertEqual(self.value("root.old.books['account'].owed(), root.books, 'site' in root, "
                                    "root.old.books['numbers'] == list(range(1000))"),
                         [41 * 3, "other", False, True])
        self.assertEqual(self.value("[name for name in root.keys() if name < ' ']"), [])
        self.assertFalse(os.path.exists(os.path.join(cluster.directory, "moment-copy")))

    def test_one_thing_of_objects_and_files_comes_whole_or_not_at_all(self):
        cluster = self.cluster
        cluster.execute(MIXED)
        cluster.execute("word = 'of then'; root.mixed.orphan = lambda: word", session="gone")
        cluster.command("history", "keep", "then")
        cluster.command("session", "end", "gone")
        cluster.execute("del root.mixed; root.outside.note = 'changed'")
        aside = "os.listdir('/usr/lib/eidolon/loose')"  # what was deleted may go from there
        names, was_aside = self.value(f"root.keys(), {aside}")

        def assert_no_remains():
            self.assertNotIn("eidolon-get", cluster.command("session", "list"))
            self.assertLessEqual(set(self.value(aside)), set(was_aside))
        failed = cluster.try_command("get", "fragile", "--at", "then", "--to", "new/fragile")
        self.assertExit(failed, FAILED, "nothing was changed: ValueError: not again")
        self.assertEqual(self.value("root.keys()"), names)
        assert_no_remains()

        came = cluster.try_command("get", "mixed", "--at", "then", "--to", "old/mixed")
        self.assertExit(came, OK, "4 objects in it")
        self.assertIn("root.mixed.all['lost'][0]: a socket", came.stderr)
        self.addCleanup(cluster.execute, "del root.old")
        cluster.execute(CHECK_MIXED)
        cluster.command("get", "run", "--at", "then", "--to", "/srv/run")  # not the folder /run
        self.assertEqual(self.value("root['/srv'].run"), [7])
        assert_no_remains()

    def test_programs_of_then_do_not_touch_what_is_read(self):
        self.cluster.execute(WIPER, session="wiper")
        self.cluster.command("history", "keep", "then")
        self.cluster.command("session", "end", "wiper")
        self.assertEqual(self.cluster.command("get", "note", "-", "--at", "then"), "as it was")

    def test_copy_goes_when_the_command_is_killed(self):
        self.cluster.execute("root.numbers = [1]")
        self.addCleanup(self.cluster.execute, "del root.numbers")
        self.cluster.command("history", "keep", "then")
        copy = os.path.join(self.cluster.directory, "moment-copy")
        command = self.begin("get", "DIR", "numbers", "--at", "then", "--to", "old-numbers")
        wait_for(command, lambda: glob.glob(f"{copy}/node1/qemu.pid"), "the copy runs",
                 pause_s=0.005)
        command.kill()
        wait_until(lambda: not os.path.exists(copy), "the copy is gone")

    def test_clone_and_backup_are_of_then_also_of_a_stopped_cluster(self):
        cluster, here = self.cluster, self.folder()
        secret = ("--passphrase-file", passphrase_file(here))
        cluster.execute("root.day = 'monday'")
        cluster.command("history", "keep", "monday")
        cluster.execute("root.day = 'tuesday'")
        self.assertExit(eidolon("restore", cluster.directory, "clone", "--at", "monday",
                                folder=here), OK, "start clone")
        cluster.stop()
        self.assertEqual([moment["name"] for moment in cluster.moments()], ["monday"])
        self.assertExit(cluster.try_command("rewind", "monday", "--yes"), NO_QUORUM, "start")
        cluster.command("backup", f"{here}/saved", "--at", "monday", *secret)
        self.assertExit(eidolon("restore", "saved", "heir", "--clone", *secret, folder=here), OK)
        cluster.start()
        for name in "clone", "heir":
            other = Cluster(os.path.join(here, name))
            self.addCleanup(other.try_command, "destroy")
            other.start()
            self.assertEqual(other.execute("print(root.day)"), "monday\n")
        self.assertEqual(self.value("root.day"), "tuesday")

    def test_world_that_was_stopped_by_a_fault_goes_back(self):
        cluster = self.cluster
        cluster.execute("root.kept = 7")
        cluster.command("history", "keep", "well")
        cluster.command("world", "isolation", "off")
        faulty = self.begin("exec", "DIR", programs.CORRUPT)
        wait_until(lambda: cluster.status()["worlds"][0]["state"] == "stopped", "the fault")
        faulty.kill()
        self.assertIn(f"history {cluster.directory}", cluster.summary())
        cluster.command("rewind", "well", "--yes")
        self.assertEqual(self.value("root.kept"), 7)


@slow
class SmallDisk(lab.TestCase):
    def test_moments_keep_themselves_and_a_small_disk_says_that_it_has_fewer(self):
        cluster = self.cluster(1, **SMALL)  # it gets the least disk that its world needs
        cluster.command("node", "manage", 1, "moments every 400")
        cluster.execute("data = bytearray(16_000_000)")
        turns = iter(range(1, 256))

        def newest():
            return max((moment["number"] for moment in cluster.moments()), default=0)

        def is_short():
            cluster.execute(f"for at in range(0, len(data), 4096): data[at] = {next(turns)}")
            wait_until(lambda: newest() > seen[-1], "the change has its moment")
            seen.append(newest())
            return json.loads(cluster.command("history", "-o", "json"))["short_of_room"]
        seen = [0]
        wait_until(is_short, "moments make room", 300)
        self.assertEqual({moment["kind"] for moment in cluster.moments()}, {"scheduled"})
        self.assertIn("the disks are small for this world", cluster.command("history"))


def watch_for_copy(cluster):
    """Returns a test whether a temporary node has been booted since: its log goes with it."""
    log = os.path.join(cluster.directory, "renewal.log")
    open(log, "x").close()
    return lambda: not os.path.exists(log)


@slow
class PythonWorld(lab.TestCase):
    def test_only_a_directory_that_may_have_objects_boots_a_node(self):
        cluster = self.cluster(1, **SMALL)
        cluster.execute(THINGS + "root.site.raw = b'abc'")
        cluster.command("history", "keep", "plain")
        cluster.execute("root.site['a/b'] = 'no file can have this name'")
        cluster.command("history", "keep", "hidden")
        has_booted_copy = watch_for_copy(cluster)
        cluster.command("get", "site", "--at", "plain", "--to", "old/plain")
        cluster.command("get", "site/raw", "--at", "hidden", "--to", "old/raw")
        self.assertFalse(has_booted_copy())
        cluster.command("get", "site", "--at", "hidden", "--to", "old/hidden")
        self.assertTrue(has_booted_copy())
        cluster.execute("assert root.old.hidden.items() == root.site.items(); del root.site['a/b']")
        cluster.execute("assert root.old.plain.items() == root.site.items()")
        cluster.execute("assert root.old.raw == b'abc'")

    def test_two_directories_at_once_take_turns(self):
        cluster, gets = self.cluster(1, **SMALL), []
        cluster.execute("for name in 'ab': root[name] = Directory(); root[name][name] = name; "
                        "root[name].object = [name]")
        cluster.command("history", "keep", "then")
        with open(os.path.join(cluster.directory, "moment-copy.lock"), "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            for name in "ab":
                get = subprocess.Popen([EIDOLON, "get", cluster.directory, name, "--at", "then",
                                        "--to", f"lib/{name}"], text=True,
                                       stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
                self.addCleanup(get.__exit__, None, None, None)
                self.addCleanup(get.kill)
                self.assertTrue(any("waiting for it" in line for line in get.stdout))
                gets.append(get)
        for get in gets:
            self.assertEqual(get.wait(), OK, get.stdout.read())
        cluster.execute("for name in 'ab': assert root.lib[name].items() == root[name].items()")
        cluster.command("shell", "--", "sh", "-c", "mv /lib /usr/moved; ln -s usr/moved /lib")
        cluster.command("get", "a", "--at", "then", "--to", "lib/c/d")  # now it is the system's
        self.assertEqual(cluster.command("shell", "--", "cat", "/usr/moved/c/d/a"), "a")

    def test_directory_that_does_not_fit_says_what_stays(self):
        cluster = self.cluster(1, **SMALL)
        cluster.execute("root.full = Directory(); root.full.first = 'small'")
        cluster.try_command("shell", "--", "sh", "-c", "cat /dev/zero >/full/large")
        cluster.command("shell", "--", "sh", "-c",
                        "truncate -s $(($(stat -c %s /full/large) * 2 / 3)) /full/large")
        cluster.command("history", "keep", "then")
        has_booted_copy = watch_for_copy(cluster)
        self.assertExit(cluster.try_command("get", "full", "--at", "then", "--to", "again"), FAILED,
                        "does not take", "stay in /again; remove that")
        self.assertFalse(has_booted_copy())
        self.assertNotIn("large", cluster.command("shell", "--", "ls", "/again"))


@slow
class LinuxSystem(lab.TestCase):
    LOOK = "cd /srv/site; stat -c '%N %a %u:%g %h' . * */*; stat -c %Y index; cat index log"

    def test_folder_that_was_removed_comes_back_as_it_was(self):
        cluster = self.cluster(1, system="small")

        def shell(line):
            return cluster.command("shell", "--", "sh", "-c", line)
        first, = cluster.moments()  # there is one from the start
        cluster.execute("pass")  # until its Python has run, the disks do not rule out objects
        shell("mkdir -p /srv/site/secret; cd /srv/site; echo hello >index; ln index again; "
              "ln -s index link; echo x >secret/key; chown -R 77:88 secret; chmod 700 secret; "
              "touch -d '2020-02-02 02:02' index; echo first >log; "
              "mkdir mounted; mount -t tmpfs none mounted; echo y >mounted/file; rm $(which tar)")
        then = shell(self.LOOK)
        cluster.command("history", "keep", "then")
        shell("umount /srv/site/mounted; rm -rf /srv/site/* /etc; echo new >/srv/new")
        has_booted_copy = watch_for_copy(cluster)
        missing = cluster.try_command("get", "/srv/new", "--at", "then", "--to", "/srv/other")
        self.assertExit(missing, FAILED, "was not there")
        self.assertExit(cluster.try_command("get", "/proc/1", "--at", "then", "--to", "/srv/other"),
                        FAILED, "only a running world")
        cluster.command("get", "/srv/site", "--at", "then", "--to", "/srv/site")
        self.assertFalse(has_booted_copy())
        self.assertEqual(shell(self.LOOK), then)
        self.assertEqual(shell("ls /srv; ls -d /etc 2>/dev/null || true"), "new\nsite\n")
        cluster.command("rewind", first["number"], "--yes")
        self.assertEqual(shell("ls /srv /etc/passwd"), "/etc/passwd\n\n/srv:\n")
