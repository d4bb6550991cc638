"""The newest blocks of a log read as zeros, although they were flushed (DURABLE)."""

import os
import re
import struct

from lab import DEGRADED, FAILED, NO_QUORUM, OK, TestCase, wait_until
from node_disk import BLOCK, path_of
from sets import release, slow

SMALL = {"world_memory": 32, "memory": 192, "disk": 128}
LOG_BLOCKS = range(256, 256 + 8192)
MARK_BLOCKS = 52, 53
LOST_END = "the log has lost its end"


def marked_index(cluster, node):
    """Of the last entry that a mark names (consensus/log.h)."""
    with open(path_of(cluster, node), "rb") as disk:
        return max(struct.unpack("<40xQ", os.pread(disk.fileno(), 48, block * BLOCK))[0]
                   for block in MARK_BLOCKS)


def zero_behind(cluster, node, index):
    """Zero the batches that follow the entry `index`."""
    with open(path_of(cluster, node), "r+b") as disk:
        for block in LOG_BLOCKS:
            header = os.pread(disk.fileno(), 64, block * BLOCK)
            magic, size, before = struct.unpack("<8s4xI40xQ", header)
            if magic == b"EIDNBLOG" and before >= index:
                os.pwrite(disk.fileno(), bytes(size), block * BLOCK)


def write(cluster, source, nodes):
    """Returns the index of an entry that has the change, when the marks of `nodes` name it."""
    cluster.execute(source)
    status = cluster.command("node", "manage", cluster.wait_host(), "status")
    index = int(re.search(r"commit_index (\d+)", status)[1])
    wait_until(lambda: all(marked_index(cluster, node) >= index for node in nodes),
               "the marks name the change")
    return index


@slow
class CutLog(TestCase):
    def begin(self, nodes):
        cluster = self.cluster(nodes, **SMALL)
        cluster.wait_ok()
        self.index = write(cluster, "root.orders = ['first']", range(1, nodes + 1))
        return cluster

    def pay(self, cluster, nodes):
        write(cluster, "root.orders.append('paid')", nodes)
        cluster.kill_all()

    def cut_one_of_three(self):
        """Only the leader's log keeps the payment."""
        cluster = self.begin(3)
        leader = cluster.wait_host()
        damaged, behind = sorted({1, 2, 3} - {leader})
        cluster.kill(behind)
        self.pay(cluster, (leader, damaged))
        zero_behind(cluster, damaged, self.index)
        return cluster, leader, damaged, behind

    def orders(self, cluster):
        return cluster.execute("print(*root.orders)").strip()

    def backup(self, cluster):
        place = self.folder()
        with open(f"{place}/words", "w") as file:
            file.write("four words of mine\n")
        return cluster.try_command("backup", f"{place}/backup", "--passphrase-file", file.name)

    def test_others_repair_it_and_the_commit_stays(self):
        cluster, leader, damaged, behind = self.cut_one_of_three()
        self.assertExit(self.backup(cluster), OK)
        self.assertExit(cluster.try_command("recover", "--yes"), FAILED, "is not lost")
        cluster.start_node(damaged)
        cluster.start_node(behind)
        wait_until(lambda: LOST_END in cluster.try_command("status").stdout, "status names it")
        self.assertExit(cluster.try_command("status"), NO_QUORUM)
        cluster.start_node(leader)
        cluster.wait_ok()
        self.assertEqual(self.orders(cluster), "first paid")

    @release
    def test_recover_names_the_loss_if_no_disk_can_repair_it(self):
        cluster, leader, _, _ = self.cut_one_of_three()
        cluster.lose_disk(leader)
        self.assertExit(cluster.try_command("recover", "--yes"), DEGRADED, LOST_END)
        self.assertEqual(self.orders(cluster), "first")

    def test_single_node_waits_until_the_loss_is_accepted(self):
        cluster = self.begin(1)
        self.pay(cluster, (1,))
        self.assertExit(cluster.try_command("recover", "--yes"), FAILED, "is not lost")
        zero_behind(cluster, 1, self.index)
        self.assertExit(self.backup(cluster), DEGRADED, LOST_END)
        self.assertExit(cluster.try_command("start"), NO_QUORUM, LOST_END)
        status = cluster.try_command("status")
        self.assertExit(status, NO_QUORUM)
        self.assertIn(f"recover {cluster.directory}", status.stdout)
        self.assertExit(cluster.try_command("recover"), FAILED, LOST_END, "--yes")
        self.assertExit(cluster.try_command("recover", "--yes"), DEGRADED, LOST_END)
        self.assertEqual(self.orders(cluster), "first")
        cluster.wait_ok()
        self.assertExit(self.backup(cluster), OK)
