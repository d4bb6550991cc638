"""What release 0.14.1 has left on a disk after a fault still opens."""

import json
import os

import compat
import earlier_releases
import large_files
import node_disk
import node_ram
from lab import DEGRADED, OK, Cluster, TestCase, eidolon, wait_until
from sets import release

FILL = """
import mmap, time
pages = mmap.mmap(-1, 9000 * 4096, mmap.MAP_PRIVATE)
for _ in range(9000):
    _ = pages.write(b"U" * 4096)
"""
# That release took zeroed words for free. Epochs grow only while no request is recent.
CLEAR = """
time.sleep(4)
zeros = bytes(4095)
for at in range(0, len(pages), 4096):
    pages[at + 1:at + 4096] = zeros
"""


@release
@earlier_releases.needs(compat.RELEASE_0_14_1)
class OlderDamage(TestCase):
    def older(self, *options):
        return compat.released_cluster(self, "--nodes", 1, "--system", "small", *options,
                                       release=compat.RELEASE_0_14_1)

    def test_leaf_that_was_written_off(self):
        first = self.older("--size", "320M", "--memory", 163).old
        large_files.write(first, "/cold", 40)
        first.command("history", "keep", "written")
        first.stop()
        clone = Cluster(os.path.join(self.folder(), "c"))
        self.addCleanup(self.remove_cluster, clone)
        first.command("restore", clone.directory, "--at", "written")
        node_disk.flip(clone, 1, node_disk.root_offset(clone, 1) - 60 * node_disk.BLOCK)
        clone.program = first.program
        clone.start()
        clone.execute("import ctypes, os; cold = os.open('/cold', os.O_RDWR)\n"
                      "for at in range(0, 40 << 20, 1 << 17):\n"
                      "    _ = ctypes.CDLL(None).fallocate(cold, 3, at, 1 << 16)\n")
        wait_until(lambda: "gives up 64 pages" in clone.command("events"), "the write-off")
        clone.stop()

        del clone.program
        clone.try_command("start")
        self.assertExit(clone.try_command("scrub"), DEGRADED, "damaged file: /cold")
        clone.execute("import os; os.truncate('/cold', 0)")
        large_files.write(clone, "/new", 8)
        large_files.verify(clone, "/new", 8)
        for point in clone.moments():
            clone.command("history", "drop", point["number"])
        # The file's runs were short, and the world discards those in the background (sweep.h).
        wait_until(lambda: clone.try_command("scrub").returncode == OK, "the loss ends")

    def test_wide_epoch_on_a_node_with_less_ram(self):
        cluster = self.older("--size", "1G", "--memory", 512)
        cluster.old.execute(FILL, session="wide")
        cluster.old.command("history", "keep", "filled")
        cluster.old.execute(CLEAR, session="wide")
        cluster.old.stop()
        cluster.command("resize", "--memory", 176)
        cluster.start()
        self.assertIn("applied in slices", cluster.log(1))
        cluster.execute("assert all(pages[at:at + 4096] == b'U' + zeros "
                        "for at in range(0, len(pages), 4096))", session="wide")

    def test_log_with_a_wrong_digest(self):
        place = self.folder()
        cluster = self.older("--accel", "tcg")
        cluster.old.stop()
        cluster.old.environment = node_ram.in_files(place)
        cluster.old.start()
        node_ram.open_account(cluster.old)
        node_ram.flip_balance(place, 1)
        self.assertEqual(node_ram.visit(cluster.old), (1, 1))
        cluster.old.stop()

        with open(f"{place}/secret", "w", encoding="ascii") as file:
            file.write("four words of mine\n")
        secret = "--passphrase-file", f"{place}/secret"
        backup = cluster.try_command("backup", f"{place}/saved", *secret)
        self.assertExit(backup, OK, "wrong digest")
        self.assertExit(eidolon("backup", "--verify", f"{place}/saved", *secret), OK)
        cluster.try_command("start")
        self.assertEqual(node_ram.visit(cluster), (0, 2))
        self.assertIn("digest-mismatch", json.dumps(cluster.status()))
        self.assertIn("another digest than the log", cluster.command("events"))
        cluster.command("scrub")
        cluster.wait_ok()
