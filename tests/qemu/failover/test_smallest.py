"""The smallest cluster that `create` accepts is one that works (BOUND): the limits are stated where they are checked, so they are asked for here."""

import os
import re
import tempfile
import unittest

from lab import USAGE, eidolon
from scenario import WatchedCluster
from sets import on_qemu, slow


def least(option, *others):
    """The smallest number that `create` takes for `option`, by what it answers to a smaller one."""
    with tempfile.TemporaryDirectory(prefix="eidolon-") as folder:
        result = eidolon("create", os.path.join(folder, "c"), "--nodes", 5, *others, option, 1)
    found = re.search(rf"{option} takes (\d+) to", result.stderr)
    if result.returncode != USAGE or not found:
        raise AssertionError(f"create {option} 1: exit {result.returncode}, {result.stderr}")
    return int(found.group(1))


@on_qemu
@slow
class Smallest(unittest.TestCase):
    def test_smallest_world_in_the_smallest_nodes_is_born_and_moves(self):
        world = least("--world-memory")
        memory = least("--memory", "--world-memory", world)
        disk = least("--disk", "--world-memory", world, "--memory", memory)
        with WatchedCluster(5, world_memory=world, memory=memory, disk=disk) as cluster:
            cluster.start()
            cluster.wait_ok()
            cluster.execute("kept = 6 * 7\n")
            target = cluster.others(cluster.wait_host())[0]
            cluster.command("move", target)
            self.assertEqual(cluster.evaluate("kept"), 42)

    def test_largest_world_runs_on_its_smallest_node(self):
        memory = least("--memory", "--size", "700G")
        self.assertLessEqual(memory, 256)
        with WatchedCluster(1, size="700G", memory=memory) as cluster:
            cluster.start()
            self.assertEqual(cluster.evaluate("6 * 7"), 42)
            self.assertEqual(cluster.status()["worlds"][0]["memory"], 700 << 30)
            self.assertGreaterEqual(cluster.node(1)["cache_bytes"], 32 << 20)

    def test_node_whose_memory_is_in_two_parts_caches_in_both(self):
        """QEMU puts what a large node has beyond 2 GiB above 4 GiB."""
        with WatchedCluster(1, world_memory=4096, memory=3000) as cluster:
            cluster.start()
            self.assertEqual(cluster.evaluate("6 * 7"), 42)
            self.assertGreater(cluster.node(1)["cache_bytes"], 2500 << 20)
