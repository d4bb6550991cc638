"""A stored world with the code of an earlier release gets the live update when it is opened."""

import os
import subprocess

import compat
import earlier_releases
import lab
from compose_project import Project
from lab import FAILED, OK
from processes import Process, wait_for
from sets import release, slow

PREVIOUS = earlier_releases.previous()
OLD_CODE = "the world runs the code of an earlier release"
UPDATED = "live update complete"
TICKER = """
import threading, time
root.ticks, root.numbers = 0, [1, 2, 3]
def tick():
    while True:
        root.ticks += 1
        time.sleep(0.1)
threading.Thread(target=tick).start()
"""
NEXT_TICK = """
ticks = root.ticks
while root.ticks == ticks:
    time.sleep(0.1)
print(root.numbers)
"""


def code_of(cluster):
    """`status` does not wait for a world that is busy."""
    return lab.wait_until(lambda: cluster.world()["code"], "the world answers `status`")


class StoredWorld(lab.TestCase):
    """`stored` has a running thread, the restore point `then`, and a backup."""

    COMMIT = None

    def setUp(self):
        self.place = self.folder()
        self.backup = os.path.join(self.place, "backup")
        self.secret = "--passphrase-file", os.path.join(self.place, "passphrase")
        with open(self.secret[1], "w") as file:
            file.write("four words of mine\n")
        self.stored = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                              release=self.COMMIT)
        self.stored.old.execute(TICKER)
        self.stored.old.command("history", "keep", "then")
        self.stored.old.command("backup", self.backup, *self.secret)

    def assert_has_old_code(self, cluster):
        self.assertEqual(code_of(cluster), "earlier")
        self.assertIn(f"\ncode: {OLD_CODE}", cluster.try_command("status").stdout)
        self.assertEqual(cluster.execute(NEXT_TICK), "[1, 2, 3]\n")

    def assert_has_new_code(self, cluster):
        self.assertEqual(code_of(cluster), "current")
        self.assertNotIn(OLD_CODE, cluster.try_command("status").stdout)
        compat.assert_code_is_current(self, cluster)
        self.assertEqual(cluster.execute(NEXT_TICK), "[1, 2, 3]\n")

    def assert_restore_updates(self, source, *options):
        heir = lab.Cluster(os.path.join(self.folder(), "heir"))
        self.addCleanup(self.remove_cluster, heir)
        self.assertExit(lab.eidolon("restore", source, heir.directory, *options), OK)
        heir.start()
        self.assert_has_new_code(heir)
        heir.command("destroy")

    def undo_points(self):
        return [one["number"] for one in self.stored.moments() if one["kind"] == "upgrade"]


class Older:
    def log_of_temporary_copy(self):
        """While an object comes back from `then`. The open file outlives the copy."""
        log = os.path.join(self.stored.directory, "moment-copy", "node1", "node.log")
        words = lab.EIDOLON, "get", self.stored.directory, "numbers", "--at", "then", "--to", "back"
        with Process(words, stdout=subprocess.DEVNULL) as get:
            wait_for(get, lambda: os.path.exists(log), "the copy starts")
            with open(log) as file:
                self.assertEqual(get.wait(lab.START_S), OK)
                return file.read()

    def test_start_a_copy_rewind_and_restore_update_it(self):
        cluster = self.stored
        cluster.old.stop()
        cluster.start()
        self.assert_has_new_code(cluster)
        (before_update,) = self.undo_points()

        self.assertIn(UPDATED, self.log_of_temporary_copy())
        self.assertEqual(cluster.execute("print(root.back)"), "[1, 2, 3]\n")
        for point in "then", before_update:
            cluster.command("rewind", point, "--yes")
            self.assert_has_new_code(cluster)
        cluster.stop()
        self.assert_restore_updates(self.backup, *self.secret)


@release
@earlier_releases.needs(compat.RELEASE_81BB865)
class Of81bb865(Older, StoredWorld):
    COMMIT = compat.RELEASE_81BB865

    def test_a_refused_update_names_the_commands_that_still_work(self):
        cluster = self.stored
        cluster.old.try_command("shell", "--", "sh", "-c", "cat /dev/zero >/full")
        cluster.old.stop()
        started = cluster.try_command("start", "--timeout", lab.START_S)
        self.assertIn("the world keeps its own code", started.stdout)
        self.assertExit(started, OK, OLD_CODE, "still work")
        self.assertExit(cluster.try_command("world", "isolation", "on"), FAILED,
                        "older than release", "still work")
        cluster.command("shell", "--", "rm", "/full")
        cluster.start()
        self.assert_has_new_code(cluster)
        cluster.command("world", "isolation", "on")


@slow
@earlier_releases.needs(compat.RELEASE_0_8_5)
class Of0_8_5(Older, StoredWorld):
    COMMIT = compat.RELEASE_0_8_5


@release
@earlier_releases.needs(compat.RELEASE_0_14_1)
class Of0_14_1(Older, StoredWorld):
    COMMIT = compat.RELEASE_0_14_1

    def test_up_updates_it(self):
        self.stored.old.stop()
        project = Project(self.place)
        self.stored.environment = project.environment
        self.stored.command("up", project.describe({"web": {}}))
        self.assert_has_new_code(self.stored)

    def test_recover_updates_it(self):
        self.stored.old.stop()
        self.stored.command("recover", "--yes", "--from", 1)
        self.assert_has_new_code(self.stored)


@slow
@earlier_releases.needs(PREVIOUS.commit)
class OfThePreviousRelease(StoredWorld):
    COMMIT = PREVIOUS.commit

    def test_its_code_stays_only_where_it_is_the_way_back(self):
        cluster = self.stored
        cluster.old.stop()
        self.assertExit(cluster.try_command("start", "--timeout", lab.START_S), OK, OLD_CODE)
        self.assert_has_old_code(cluster)
        cluster.stop()
        cluster.old.start()
        self.assertEqual(cluster.old.execute(NEXT_TICK), "[1, 2, 3]\n")

        cluster.command("upgrade", timeout_s=600)
        self.assert_has_new_code(cluster)
        (before_upgrade,) = self.undo_points()
        self.assertExit(cluster.try_command("rewind", before_upgrade, "--yes"), OK, OLD_CODE)
        self.assert_has_old_code(cluster)
        cluster.command("rewind", "then", "--yes")
        self.assert_has_new_code(cluster)

        cluster.stop()
        self.assert_restore_updates(self.backup, *self.secret)
        self.assert_restore_updates(cluster.directory, "--at", "then")
