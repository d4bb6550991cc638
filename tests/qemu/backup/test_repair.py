"""Running nodes repair damaged blocks from each other, and survive those that nobody has."""

import json
import os
import struct

import large_files
import node_disk
from lab import DEGRADED, OK, Cluster, TestCase, wait_until
from node_disk import BLOCK, newest_superblock
from sets import release, slow

MIB = 40  # of /cold, which no cache holds
# A clone's disks are equal: the pages in order, then the map. These count back from its root.
LEAVES, PAGE = (30, 60, 90), 10000


@slow
class Repair(TestCase):
    def make_clone(self, nodes):
        first = self.cluster(nodes, size="320M", memory=163)
        self.clone = Cluster(os.path.join(self.folder(), "c"))
        self.addCleanup(self.remove_cluster, self.clone)
        first.command("shell", "--", "sh", "-c", "echo wanted >/other")
        large_files.write(first, "/cold", MIB)
        first.command("history", "keep", "written")
        first.stop()
        self.assertExit(first.try_command("restore", self.clone.directory, "--at", "written"), OK)
        self.root_offset = node_disk.root_offset(self.clone, 1)
        return self.clone

    def flip(self, node, block):
        node_disk.flip(self.clone, node, self.root_offset - block * BLOCK)

    def counts(self, field):
        return [node[field] for node in self.clone.status()["nodes"]]

    def test_leaves_are_repaired_and_a_lost_page_does_not_stop_a_rebuild(self):
        clone = self.make_clone(3)
        for node, leaf in enumerate(LEAVES, 1):
            self.flip(node, leaf)
        clone.start()
        clone.wait_ok()
        incarnations = self.counts("incarnation")
        clone.command("scrub")
        self.assertEqual(json.loads(clone.command("scrub", "-o", "json"))["nodes"],
                         [{"id": node, "ok": True, "repaired_blocks": 0, "damaged_blocks": 0}
                          for node in (1, 2, 3)])
        self.assertEqual(self.counts("repaired_blocks"), [1, 1, 1])
        self.assertEqual(self.counts("incarnation"), incarnations)
        large_files.verify(clone, "/cold", MIB)

        clone.stop()
        self.flip(1, PAGE)
        self.flip(2, PAGE)
        clone.lose_disk(3)
        clone.start()
        wait_until(lambda: self.counts("state") == ["up"] * 3 and self.counts("damaged_blocks")[2],
                   "node 3 votes, and knows of the lost page", large_files.patience_s(MIB))
        self.assertExit(clone.try_command("status"), DEGRADED)
        clone.command("shell", "--", "rm", "/cold")
        for point in clone.moments():  # that of `start` has the page, too
            clone.command("history", "drop", point["number"])
        self.assertExit(clone.try_command("scrub"), OK)
        self.assertExit(clone.try_command("status"), OK)

    def test_single_node_loses_only_the_pages_of_a_leaf(self):
        clone = self.make_clone(1)
        self.flip(1, LEAVES[1])
        clone.start()
        scrub = clone.try_command("scrub", "-o", "json")
        self.assertExit(scrub, DEGRADED, "node 1: scrubbed")
        node, = json.loads(scrub.stdout)["nodes"]
        self.assertEqual((node["ok"], node["damaged_blocks"] > 0), (False, True))
        self.assertExit(clone.try_command("shell", "--", "sh", "-c", "cat /cold >/dev/null"), 1)
        clone.stop()
        clone.try_command("start")
        self.assertEqual(clone.command("shell", "--", "cat", "/other"), "wanted\n")
        status = clone.try_command("status")
        self.assertExit(status, DEGRADED)
        self.assertIn("damaged blocks that it could not repair: 1", status.stdout)

        self.flip(1, LEAVES[1])
        self.assertExit(clone.try_command("scrub"), OK)
        large_files.verify(clone, "/cold", MIB)
        self.assertExit(clone.try_command("status"), OK)

    @release
    def test_blank_node_holds_a_leaf_as_lost_until_a_disk_returns_it(self):
        clone = self.make_clone(3)
        self.flip(1, LEAVES[1])
        self.flip(2, LEAVES[1])
        clone.lose_disk(3)
        clone.start()
        wait_until(lambda: self.counts("state") == ["up"] * 3 and self.counts("damaged_blocks")[2],
                   "node 3 votes, and knows of the lost leaf", large_files.patience_s(MIB))
        self.flip(1, LEAVES[1])
        clone.try_command("scrub")
        self.assertExit(clone.try_command("scrub"), OK)
        clone.command("move", 3)
        large_files.verify(clone, "/cold", MIB)


def needed_batches(disk):
    """The offsets of those after the checkpoint that the log's parity covers."""
    log, _, _, _, index = struct.unpack_from("<5Q", newest_superblock(disk)[1], 64)
    for segment in range(16):
        first, count = struct.unpack("<II", os.pread(disk, 8, (16 + 2 * segment) * BLOCK + 24))
        for offset in range(log + first * BLOCK, log + (first + count) * BLOCK, BLOCK):
            magic, before, records = struct.unpack("<8s48xQI", os.pread(disk, 68, offset))
            if magic == b"EIDNBLOG" and before >= index and records:
                yield offset


@slow
class OwnBlocks(TestCase):
    """Blocks that describe one disk, so that no peer has them."""

    def test_all_nodes_start_with_a_bad_superblock_root_record_and_log(self):
        cluster = self.cluster(3, system="small")
        cluster.command("history", "keep", "before")
        cluster.command("shell", "--", "sh", "-c", "echo wanted >/file")
        incarnations = [node["incarnation"] for node in cluster.status()["nodes"]]
        disks = [os.open(f"{cluster.directory}/node{node}/disk.img", os.O_RDWR)
                 for node in (1, 2, 3)]
        for disk in disks:
            self.addCleanup(os.close, disk)
        wait_until(lambda: all(any(needed_batches(disk)) for disk in disks), "the log's parity")
        cluster.stop()
        for disk in disks:
            place, superblock = newest_superblock(disk)
            store, *slots = struct.unpack_from("<Q184xI44xI", superblock, 80)
            for offset in (next(needed_batches(disk)), place,
                           *(store + (slot - 1) * BLOCK for slot in slots)):
                os.pwrite(disk, b"\x5a" * BLOCK, offset)

        folder = self.folder()
        with open(f"{folder}/secret", "w", encoding="ascii") as file:
            file.write("four words of mine\n")
        cluster.command("backup", f"{folder}/saved", "--passphrase-file", f"{folder}/secret")
        cluster.start()
        cluster.wait_ok()
        self.assertEqual(cluster.command("shell", "--", "cat", "/file"), "wanted\n")
        self.assertEqual([node["incarnation"] for node in cluster.status()["nodes"]], incarnations)
        for node in 1, 2, 3:
            self.assertIn("rewritten from parity", cluster.log(node))
            self.assertEqual(cluster.log(node).count("rewritten from its copy"), 2)
