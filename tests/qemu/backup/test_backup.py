"""A world in one file, and what goes on from it: elsewhere, later, or beside the first one."""

import glob
import json
import os
import signal
import subprocess

import compat
import programs
from clients import CounterClient
from at_terminal import type_at_terminal
from lab import EIDOLON, FAILED, OK, Cluster, TestCase, eidolon, wait_until
from processes import wait_for
from scenario import WatchedCluster
from sets import slow

PASSPHRASE = "grüne Äpfel, 17 of them"
SMALL = {"world_memory": 32, "memory": 192, "disk": 128}

# Objects of all kinds, and a thread that keeps changing pages.
OBJECTS = """
import time, _thread
class Account:
    def __init__(self, balance): self.balance = balance
    def deposit(self, amount):
        self.balance += amount
        return self.balance
root.account = Account(41)
root.text = 'grün'
root.numbers = list(range(1000))
def change():
    pages = [bytearray(4096) for _ in range(100)]
    while True:
        for page in pages:
            page[0] = (page[0] + 1) % 256
            time.sleep(0.001)
_thread.start_new_thread(change, ())
"""


def passphrase_file(folder, text=PASSPHRASE):
    path = os.path.join(folder, "passphrase")
    with open(path, "w") as file:
        file.write(text + "\n")
    return path


@slow
class Backup(TestCase):
    def setUp(self):
        self.place = self.folder()
        self.secret = passphrase_file(self.place)
        self.file = os.path.join(self.place, "saved")

    def watched(self, nodes=3):
        cluster = WatchedCluster(nodes, **SMALL)
        self.addCleanup(cluster.remove)
        cluster.start()
        return cluster

    def restore(self, name, *options):
        cluster = Cluster(os.path.join(self.place, name))
        result = eidolon("restore", self.file, cluster.directory, "--passphrase-file", self.secret,
                         *options)
        self.assertExit(result, OK, "restored", f"{EIDOLON} start {cluster.directory}")
        self.addCleanup(self.remove_cluster, cluster)
        return cluster

    def back_up_amid_a_kill(self, cluster):
        """One of the nodes that may be asked dies while the backup is made."""
        host = cluster.wait_host()
        backup = subprocess.Popen(
            [EIDOLON, "backup", cluster.directory, self.file, "--passphrase-file", self.secret],
            stderr=subprocess.PIPE, text=True)
        wait_for(backup, lambda: glob.glob(f"{self.file}.partial-*"), "it begins", pause_s=0)
        cluster.kill(min(cluster.others(host)))
        said = backup.communicate(timeout=180)[1]
        self.assertEqual(backup.returncode, OK, said)

    def test_restored_world_that_was_stopped_makes_way_for_a_fresh_one(self):
        first = self.watched(nodes=1)
        first.command("backup", self.file, "--passphrase-file", self.secret)
        first.stop()
        second = self.restore("second")
        second.start()
        second.command("world", "isolation", "off")
        second.try_command("exec", programs.CORRUPT)
        wait_until(lambda: second.status()["worlds"][0]["state"] == "stopped", "it is stopped")
        second.command("world", "reset")
        self.assertEqual(second.execute("import socket; print(socket.gethostname())"), "second\n")

    def test_world_under_load_goes_on_elsewhere_and_its_clients_never_notice(self):
        first = self.watched()
        first.execute(programs.CALM_COUNTER + programs.TICKER + OBJECTS)
        client = CounterClient(first.address(programs.COUNTER_PORT))
        self.addCleanup(client.close)
        client.wait_more(10)
        ticks = int(first.execute("print(ticks)"))
        self.back_up_amid_a_kill(first)
        self.assertEqual(os.stat(self.file).st_mode & 0o777, 0o600)

        second = self.restore("second", "--clone")
        second.start()
        source = ("print(root.account.deposit(1), root.text, root.numbers == list(range(1000)), "
                  "0 < ticks)")
        self.assertEqual(second.execute(source).strip(), "42 grün True True")
        source = "import eidolon, time; print(0 < time.time() - eidolon.restored() < 3600)"
        self.assertEqual(second.execute(source).strip(), "True")
        count = int(second.execute("print(ticks)"))
        self.assertGreaterEqual(count, ticks)  # what was answered before is in the backup
        wait_until(lambda: int(second.execute("print(ticks)")) > count, "its thread counts on")
        self.assertEqual(second.execute("print([type(c.end).__name__ for c in counters])").strip(),
                         "['ConnectionResetError']")
        client.wait_more(10)  # each line fits the ones before it: none is of the second history
        self.assertEqual(first.execute("print(root.account.balance)").strip(), "41")

        keys = [open(os.path.join(cluster.directory, "ssh", "known_hosts")).read().split()[2]
                for cluster in (first, second)]
        self.assertNotEqual(*keys)

    def interrupted_backup(self, cluster, path):
        """The exit code of a backup that gets a signal as soon as it has begun to write."""
        backup = subprocess.Popen(
            [EIDOLON, "backup", cluster.directory, path, "--passphrase-file", self.secret])
        wait_for(backup, lambda: glob.glob(path + "*"), "the backup begins", pause_s=0)
        backup.send_signal(signal.SIGINT)
        return backup.wait(60)

    def test_bad_file_or_passphrase_leaves_nothing_behind(self):
        cluster = self.watched(nodes=1)
        cluster.command("backup", self.file, "--passphrase-file", self.secret)
        self.assertExit(cluster.try_command("backup", self.file, "--passphrase-file", self.secret),
                        FAILED, "exists already")
        with open(self.file, "rb") as file:
            whole = file.read()
        before = sorted(os.listdir(self.place))
        middle = len(whole) // 2
        damaged = whole[:middle] + bytes([whole[middle] ^ 1]) + whole[middle + 1:]
        for content, word in ((whole[:middle], "ends too early"), (damaged, "is damaged"),
                              (whole + b"x", "is damaged"), (b"text", "not a backup"),
                              (b"", "not a backup")):
            with open(self.file, "wb") as file:
                file.write(content)
            result = eidolon("restore", self.file, os.path.join(self.place, "new"),
                             "--passphrase-file", self.secret)
            self.assertExit(result, FAILED, word)
            self.assertEqual(sorted(os.listdir(self.place)), before)
        with open(self.file, "wb") as file:
            file.write(whole)
        wrong = passphrase_file(self.folder(), "another")
        result = eidolon("restore", self.file, os.path.join(self.place, "new"),
                         "--passphrase-file", wrong)
        self.assertExit(result, FAILED, "does not open", "try again")
        self.assertEqual(sorted(os.listdir(self.place)), before)

        other = os.path.join(self.place, "other")
        # Random bytes are neither packed nor left out: so the signal comes amid it as a rule.
        cluster.execute("import os; root.much = [os.urandom(4096) for _ in range(1000)]")
        while self.interrupted_backup(cluster, other) == OK:
            os.remove(other)  # it was quicker than the signal, which proves nothing
        self.assertEqual(sorted(os.listdir(self.place)), before)

        # Typed, it opens what was sealed from a file; and nobody reads it over a shoulder.
        new = os.path.join(self.place, "new")
        self.addCleanup(eidolon, "destroy", new)
        shown, code = type_at_terminal(["restore", self.file, new],
                                       [(b"passphrase of the backup: ", PASSPHRASE)])
        self.assertEqual((code, PASSPHRASE in shown), (OK, False), shown)
        questions = [(b"new passphrase: ", "one"), (b"the same again: ", "two")]
        shown, code = type_at_terminal(["backup", cluster.directory, other], questions)
        self.assertIn("the two passphrases differ", shown)
        self.assertFalse(glob.glob(other + "*"))

    @compat.needs_compat
    def test_stopped_world_of_an_older_release_is_restored_whole(self):
        """Its disks have checkpoints, and a log behind them."""
        old = compat.StoredCluster("three", 3)
        self.addCleanup(old.remove)
        old.command("backup", self.file, "--passphrase-file", self.secret)
        new = self.restore("new")
        new.start()
        found = json.loads(new.execute(compat.CHECK))
        self.assertEqual(found, {"numbers": True, "text": True, "nested": True, "thread runs": True,
                                 "balance": 42})
