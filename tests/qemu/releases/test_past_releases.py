"""Moments and the releases that know none: clusters that they wrote, their nodes, the way back."""

import json
import os
import unittest

import compat
import lab
from compat import StoredCluster
from lab import FAILED, OK, wait_until
from sets import release


class Releases:
    RELEASE = NAME = NODES = None
    assertExit = lab.TestCase.assertExit

    def stored(self):
        cluster = StoredCluster(self.NAME, self.NODES, self.RELEASE)
        self.addCleanup(cluster.remove)
        self.older = {"EIDOLON_KERNEL": cluster.old_kernel}
        return cluster

    def assertWhole(self, cluster):
        found = json.loads(cluster.execute(compat.CHECK))
        self.assertTrue(all(found.values()), found)

    def go_back(self, cluster, moment):
        cluster.command("rewind", moment, "--yes")
        self.assertWhole(cluster)

    def test_upgrade_keeps_a_moment_and_the_older_release_is_gone_back_to(self):
        cluster = self.stored()
        cluster.start()
        cluster.wait_ok()
        cluster.command("history", "keep", "mine")
        cluster.execute("root.lab.text = 'broken'")
        self.go_back(cluster, "mine")

        back = ("upgrade", "--to", cluster.old_kernel)
        count = len(cluster.moments())
        self.assertExit(cluster.try_command(*back), FAILED, "have names: mine;", "history drop")
        self.assertEqual(len(cluster.moments()), count)
        self.before_going_back(cluster)
        cluster.command("history", "drop", "mine")
        self.assertExit(cluster.try_command(*back, timeout_s=600), OK)
        self.assertExit(cluster.try_command("history"), FAILED, "no restore points", "upgrade")
        self.assertWhole(cluster)

    def before_going_back(self, cluster):
        pass


@release
@compat.needs_compat
class OneOfSecondRelease(Releases, unittest.TestCase):
    RELEASE, NAME, NODES = compat.RELEASE_0_2, "one", 1

    def before_going_back(self, cluster):
        """A kernel that knows moments: the same one, and a byte."""
        other = os.path.join(cluster.parent, "other.elf")
        with open(os.path.join(lab.ROOT, "build", "kernel.elf"), "rb") as file:
            kernel = file.read()
        with open(other, "wb") as file:
            file.write(kernel + b"\0")
        self.assertExit(cluster.try_command("upgrade", "--to", other), OK, "kept as restore point")
        self.assertEqual([moment["kind"] for moment in cluster.moments()],
                         ["named", "rewind", "upgrade"])


@release
@compat.needs_compat
class LinuxWorld(lab.TestCase):
    def test_no_moment_goes_for_a_release_that_could_not_run_it(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=compat.RELEASE_0_8_5)
        here = self.folder()
        compat.unpack("kernel.elf", here)
        refused = cluster.try_command("upgrade", "--to", f"{here}/kernel.elf")
        self.assertExit(refused, FAILED, "runs no Linux programs")
        self.assertEqual(len(cluster.moments()), 1)


class Mixed(Releases):
    NAME, NODES = "three", 3

    def restart(self, cluster, node, environment=None):
        cluster.stop_node(node)
        started = lab.eidolon("node", "start", cluster.directory, node, environment=environment)
        self.assertExit(started, OK)

    def test_older_node_hinders_the_first_moment_and_stands_aside_at_a_later_one(self):
        cluster = self.stored()
        cluster.start()
        cluster.wait_ok()
        self.restart(cluster, 3, self.older)
        cluster.wait_host()
        wait_until(lambda: "node 3 runs a release" in cluster.try_command("history").stdout,
                   "the older node is named")
        self.assertExit(cluster.try_command("history", "keep", "mine"), FAILED, "node 3 runs")
        cluster.command("upgrade", timeout_s=600)
        cluster.command("history", "keep", "mine")
        wait_until(lambda: cluster.moments()[-1]["disks"] == 3, "all disks have it")

        self.restart(cluster, 3, self.older)
        wait_until(lambda: "its disk is whole" in cluster.summary(), "node 3 stands aside")
        self.assertNotIn("destroy", cluster.summary())
        self.assertWhole(cluster)
        self.upgrade(cluster)

        cluster.kill(3)
        cluster.lose_disk(3)
        self.restart(cluster, 3, self.older)
        wait_until(lambda: "it cannot join" in cluster.summary(), "a blank older node is named")
        self.upgrade(cluster)

    def upgrade(self, cluster):
        cluster.command("upgrade", timeout_s=600)
        wait_until(lambda: cluster.moments()[0]["disks"] == 3, "all disks have the moment")
        cluster.wait_equal_digests()
