"""Commands that delete or overwrite (docs/command.md), killed at any time or run in a copy of the
directory. Each leaves the old state or the new one, and can be repeated."""

import glob
import os
import subprocess

import lab
from lab import EIDOLON, OK, wait_until
from processes import Process, wait_for
from programs import CORRUPT
from scenario import Scenario
from sets import slow
from test_data_loss import MINE, copy_of, read, write


def kills(test, *words, done=None):
    """Runs the command again and again, and yields after each run. It is killed twice as late each
    time, until it ends by itself. It may fail with `done` if an earlier run has taken effect."""
    for doubling in range(16):
        with Process([EIDOLON, *map(str, words)]) as process:
            try:
                code = process.wait(0.004 * 2 ** doubling)
                test.assertTrue(code == OK or done and done in process.output(), process.output())
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()
        yield
        if process.returncode >= 0:
            return
    test.fail(f"{words} does not end")


@slow
class Killed(Scenario, lab.TestCase):
    OPTIONS = {"nodes": 1, "system": "small"}
    PROGRAM = "root.kept = 42"

    def names(self):
        return [moment["name"] for moment in self.cluster.moments() if moment["name"]]

    def assert_kept(self):
        self.assertEqual(self.cluster.execute("root.kept"), "42\n")

    def remove_temporary_nodes(self, parent):
        """SIGKILL leaves running the node that loads a new world's files."""
        for directory in glob.glob(f"{glob.escape(parent)}/.creating-*/birth"):
            self.remove_cluster(lab.Cluster(directory))

    def test_create_makes_a_whole_cluster_or_none(self):
        new = lab.Cluster(f"{self.folder()}/c")
        self.addCleanup(self.remove_temporary_nodes, os.path.dirname(new.directory))
        self.addCleanup(self.remove_cluster, new)
        for _ in kills(self, "create", new.directory, "--nodes", 1, "--system", "small"):
            if os.path.exists(new.directory):
                break
        new.start()
        self.assertEqual(new.execute("6 * 7"), "42\n")

    def test_image_leaves_the_old_file_or_a_whole_one(self):
        path = write(f"{self.folder()}/node.iso")
        sizes = [len(read(path))
                 for _ in kills(self, "image", self.cluster.directory, 1, "--iso", path)]
        self.assertEqual(set(sizes), {len(MINE), sizes[-1]})

    def test_history_drop_drops_no_other_restore_point(self):
        for name in "stays", "goes":
            self.cluster.command("history", "keep", name)
        for run, _ in enumerate(kills(self, "history", "drop", self.cluster.directory, "goes")):
            self.cluster.command("history", "keep", f"after{run}")  # it waits for a pending drop
            if "goes" not in self.names():
                break
        self.assertIn("stays", self.names())
        self.assertNotIn("goes", self.names())

    def test_rewind_keeps_the_present_as_its_first_undo_point(self):
        self.cluster.command("history", "keep", "then")
        self.cluster.execute("root.later = 43")
        for _ in kills(self, "rewind", self.cluster.directory, "then", "--yes"):
            self.assertIn("then", self.names())
        self.assertEqual(self.cluster.execute("'later' in root"), "False\n")
        first = next(moment for moment in self.cluster.moments() if moment["kind"] == "rewind")
        self.cluster.command("rewind", first["number"], "--yes")
        self.assertEqual(self.cluster.execute("root.later"), "43\n")

    def test_reboot_keeps_files_and_objects(self):
        self.cluster.command("shell", "--", "sh", "-c", "echo kept >/file")
        for _ in kills(self, "world", "reboot", self.cluster.directory, "--force"):
            self.assert_kept()
        self.assertEqual(self.cluster.command("shell", "--", "cat", "/file"), "kept\n")

    def test_reboot_and_session_end_in_a_full_world_keep_files_and_objects(self):
        self.cluster.execute("local = 1", "spare")
        self.addCleanup(self.cluster.command, "shell", "--", "rm", "/filler")
        self.cluster.command("shell", "--", "sh", "-c",
                             "echo kept >/file; ! cat /dev/zero >/filler")
        self.cluster.command("session", "end", "spare")
        self.cluster.command("world", "reboot")
        self.assert_kept()
        self.assertEqual(self.cluster.command("shell", "--", "cat", "/file"), "kept\n")

    def test_session_end_ends_no_other_session(self):
        for name in "one", "other":
            self.cluster.execute("local = 1", name)
        for _ in kills(self, "session", "end", self.cluster.directory, "one", done="no session"):
            self.assertEqual(self.cluster.execute("local, root.kept", "other"), "(1, 42)\n")
        self.assertEqual(self.cluster.execute("'local' in dir()", "one"), "False\n")

    def test_no_command_in_a_copy_reaches_the_running_original(self):
        self.cluster.command("history", "keep", "copied")
        self.cluster.stop()
        copy, place = copy_of(self.cluster), self.folder()
        self.addCleanup(self.remove_cluster, copy)
        self.cluster.start()
        self.cluster.execute("newer = 44")
        before = self.names(), self.cluster.node(1)["pid"]
        copy.start()
        for words in (["put", write(f"{place}/stray")], ["rewind", "copied", "--yes"],
                      ["history", "drop", "copied"], ["session", "end", "main"],
                      ["world", "reboot"], ["stop"], ["destroy"]):
            copy.command(*words)
        self.assertEqual((self.names(), self.cluster.node(1)["pid"]), before)
        self.assertEqual(self.cluster.execute("newer, 'stray' in root"), "(44, False)\n")


@slow
class Reset(lab.TestCase):
    def crashed_cluster(self):
        cluster = self.cluster(nodes=1)
        cluster.execute("root.kept = 42")
        cluster.command("history", "keep", "then")
        cluster.command("world", "isolation", "off")
        cluster.try_command("exec", CORRUPT)
        wait_until(lambda: cluster.status()["worlds"][0]["state"] == "stopped", "the crash")
        return cluster

    def test_start_waits_for_the_end_of_an_interrupted_upload(self):
        cluster = self.crashed_cluster()
        cluster.command("node", "manage", 1, "reset")
        wait_until(lambda: cluster.status()["worlds"][0]["state"] == "running", "a new world")
        upload = cluster.connect("system 1000000")
        self.addCleanup(upload.close)
        upload.wait_for("h 0\n")
        with Process([EIDOLON, "start", cluster.directory]) as start:
            wait_for(start, lambda: "another command" in start.output(), "`start` waits")
            upload.close()
            self.assertEqual(start.wait(lab.START_S), OK, start.output())
        self.assertEqual(cluster.execute("6 * 7"), "42\n")

    def test_reset_keeps_the_crashed_world_and_its_restore_points(self):
        cluster = self.crashed_cluster()
        before = len(cluster.moments())
        for _ in kills(self, "world", "reset", cluster.directory, done="would destroy it"):
            pass
        self.assertGreater(len(cluster.moments()), before)
        cluster.start()  # it completes a first boot
        self.assertEqual(cluster.execute("'kept' in root"), "False\n")
        cluster.command("rewind", "then", "--yes")
        self.assertEqual(cluster.execute("root.kept"), "42\n")
