"""Restore points in clusters that were written by releases that had none."""

import json

import compat
import lab
from compat import StoredCluster
from lab import FAILED, OK
from sets import release


@release
@compat.needs_compat
class RestorePoints(lab.TestCase):
    def keep_and_break(self, *stored):
        cluster = StoredCluster(*stored)
        self.addCleanup(cluster.remove)
        cluster.start()
        cluster.wait_ok()
        cluster.command("history", "keep", "mine")
        cluster.execute("root.lab.text = 'broken'")
        return cluster

    def assert_whole(self, cluster):
        found = json.loads(cluster.execute(compat.CHECK))
        self.assertTrue(all(found.values()), found)

    def test_a_world_of_the_second_release_is_rewound(self):
        cluster = self.keep_and_break("one", 1, compat.RELEASE_0_2)
        cluster.command("rewind", "mine", "--yes")
        self.assert_whole(cluster)

    def test_a_world_of_the_first_release_goes_back_as_a_new_cluster(self):
        cluster = self.keep_and_break("three", 3, compat.RELEASE_0_1)
        self.assertExit(cluster.try_command("rewind", "mine", "--yes"), FAILED, "0.1", "restore")
        clone = lab.Cluster(f"{self.folder()}/clone")
        self.addCleanup(self.remove_cluster, clone)
        self.assertExit(lab.eidolon("restore", cluster.directory, clone.directory, "--at", "mine"),
                        OK)
        clone.start()
        self.assert_whole(clone)
