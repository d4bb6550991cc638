"""`backup`, `recover`, `get --at` and `scrub` on disks with damaged blocks."""

import ctypes
import json
import mmap
import os
import struct
import subprocess

import large_files
from lab import DEGRADED, EIDOLON, FAILED, OK, Cluster, TestCase, eidolon, wait_until
from sets import slow

BLOCK = 4096
MIB = 12  # of /cold
# A clone's disks are equal: the pages in order, then the map. These count back from its root.
ROOT, LEAVES, PAGES = 0, (10, 15, 20), (1000, 1100, 1200)
SMALL_FILES = """
import os, random
os.mkdir("/mail")
for number in range(100):
    with open(f"/mail/{number}", "wb") as file:
        _ = file.write(random.randbytes(40960))
"""


@slow
class Rescue(TestCase):
    def setUp(self):
        self.place = self.folder()
        self.secret = "--passphrase-file", f"{self.place}/passphrase"
        with open(self.secret[1], "w") as file:
            file.write("four words of mine\n")

    def new_place(self):
        cluster = Cluster(os.path.join(self.folder(), "c"))
        self.addCleanup(self.remove_cluster, cluster)
        return cluster

    def make_clone(self):
        first, self.clone = self.cluster(), self.new_place()
        first.command("shell", "--", "sh", "-c", "echo wanted >/other")
        large_files.write(first, "/cold", MIB)
        first.command("history", "keep", "written")
        first.stop()
        self.assertExit(first.try_command("restore", self.clone.directory, "--at", "written"), OK)
        with open(self.disk(1), "rb") as disk:
            superblock = disk.read(BLOCK)
        store, slot = struct.unpack_from("<Q184xI", superblock, 80)
        self.root_offset = store + (slot - 1) * BLOCK

    def disk(self, node):
        return f"{self.clone.directory}/node{node}/disk.img"

    def flip(self, *blocks):
        """One block for each node, or None."""
        for node, block in enumerate(blocks, 1):
            if block is not None:
                with open(self.disk(node), "r+b") as disk:
                    offset = self.root_offset - block * BLOCK
                    byte = os.pread(disk.fileno(), 1, offset)[0]
                    os.pwrite(disk.fileno(), bytes([byte ^ 1]), offset)

    def backup(self):
        return self.clone.try_command("backup", f"{self.folder()}/backup", *self.secret)

    def add_to_repository(self, *options):
        return self.clone.try_command("backup", f"{self.place}/vault", "--incremental",
                                      *options, *self.secret)

    def assert_backup_while_flipped(self, blocks, code):
        self.flip(*blocks)
        self.assertExit(self.backup(), code)
        self.flip(*blocks)

    def assert_pipe_carries_a_backup(self, code):
        writer = subprocess.Popen([EIDOLON, "backup", self.clone.directory, "-", *self.secret],
                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        with writer:
            reader = subprocess.run(
                [EIDOLON, "restore", "-", self.new_place().directory, *self.secret],
                stdin=writer.stdout, capture_output=True, text=True, timeout=180)
        self.assertExit(reader, OK)
        self.assertEqual(writer.returncode, code)

    def is_cached(self, offset):
        """By mincore(2). A read with RWF_NOWAIT would itself bring the page in."""
        with open(self.disk(1), "rb") as disk, mmap.mmap(
                disk.fileno(), BLOCK, access=mmap.ACCESS_COPY, offset=offset) as page:
            address = ctypes.c_void_p(ctypes.addressof(ctypes.c_char.from_buffer(page)))
            flags = ctypes.c_ubyte()
            self.assertEqual(ctypes.CDLL(None).mincore(address, BLOCK, ctypes.byref(flags)), 0)
        return bool(flags.value & 1)

    def assert_scrub_drops_the_page_cache(self):
        unused = os.path.getsize(self.disk(1)) - BLOCK
        with open(self.disk(1), "r+b") as disk:
            os.pwrite(disk.fileno(), b"x" * BLOCK, unused)
        self.assertTrue(self.is_cached(unused))
        self.clone.command("scrub")
        kind = subprocess.check_output(["stat", "-f", "-c", "%T", self.disk(1)], text=True)
        self.assertEqual(self.is_cached(unused), kind == "tmpfs\n")

    def test_each_block_comes_from_any_disk_and_the_rest_is_named(self):
        self.make_clone()
        clone = self.clone
        self.assert_backup_while_flipped(LEAVES, OK)
        self.assert_backup_while_flipped((ROOT, ROOT, LEAVES[0]), OK)
        self.flip(*[LEAVES[0]] * 3)
        self.assertExit(self.backup(), DEGRADED, "64 lost pages", "damaged file: /cold\n")
        self.assert_pipe_carries_a_backup(DEGRADED)
        self.assertExit(self.add_to_repository(), DEGRADED, "64 lost pages", "file: /cold\n")
        self.assertExit(eidolon("restore", f"{self.place}/vault", self.new_place().directory,
                                *self.secret), OK, "pages that were lost (64)")
        self.flip(*[LEAVES[0]] * 3)
        healed = self.add_to_repository("-o", "json")
        self.assertExit(healed, OK)
        self.assertEqual(json.loads(healed.stdout)["changed_bytes"], 64 * BLOCK)

        clone.start()
        clone.wait_ok()
        large_files.keep(clone, "damaged")
        self.assert_scrub_drops_the_page_cache()
        clone.stop()
        self.flip(*PAGES)
        clone.command("get", "/cold", f"{self.place}/cold", "--at", "damaged")
        self.assertEqual(os.path.getsize(f"{self.place}/cold"), MIB << 20)
        self.flip(*PAGES)

        clone.lose_disk(2)
        clone.lose_disk(3)
        self.flip(LEAVES[0])
        clone.start_node(2)
        self.assertExit(self.backup(), DEGRADED, "may lack the latest changes", "/cold")
        self.assertExit(clone.try_command("recover", stdin="y\nn\n"), FAILED, "/cold", "as it was")
        self.assertExit(clone.try_command("recover", "--yes"), DEGRADED, "damaged file: /cold\n",
                        "kept, but with lost pages")
        self.assertEqual(clone.command("shell", "--", "cat", "/other"), "wanted\n")
        clone.command("get", "/other", f"{self.place}/other", "--at", "damaged")
        self.assertExit(clone.try_command("get", "/cold", f"{self.place}/rest", "--at", "damaged"),
                        DEGRADED, "/cold")
        for point in json.loads(clone.command("history", "-o", "json"))["moments"]:
            clone.command("history", "drop", point["number"])
        clone.wait_ok()
        self.assertExit(self.backup(), OK)

    def test_small_deleted_files_leave_the_world(self):
        cluster = self.cluster(1)

        def used():
            return cluster.status()["worlds"][0]["memory_used"]

        cluster.execute(SMALL_FILES)
        full = used()
        cluster.command("shell", "--", "rm", "-r", "/mail")
        wait_until(lambda: used() < full - (3 << 20), "their pages are discarded")
