"""Worlds that are larger than their nodes' memory: faults, restore points, backups and damage."""

import os
import re

import faults
import large_files
from lab import DEGRADED, OK, Cluster, TestCase, eidolon, wait_until
from sets import release, slow

SIZES = {"size": "320M", "memory": 163}
STORE_OFFSET = 129 << 20  # on disks of 512 MiB or more (docs/formats.md)
BLOCK = 4096
# To export this object, a temporary node has to read the whole file.
READER = """
class Reader:
    def __reduce__(self):
        try:
            with open("/cold", "rb") as file:
                return int, (sum(map(len, iter(lambda: file.read(1 << 20), b""))),)
        except OSError:
            raise BaseException("an Exception would only make it None") from None
root.reader = Reader()
"""


class PagingCase(TestCase):
    def setUp(self):
        self.place = self.folder()
        self.secret = "--passphrase-file", f"{self.place}/passphrase"
        with open(self.secret[1], "w") as file:
            file.write("four words of mine\n")

    def new_place(self):
        cluster = Cluster(os.path.join(self.folder(), "c"))
        self.addCleanup(self.remove_cluster, cluster)
        return cluster


@slow
class LargerThanMemory(PagingCase):
    def test_files_survive_faults_a_rewind_and_a_restore(self):
        cluster, mib = self.cluster(**SIZES), 120
        large_files.write(cluster, "/large", mib)
        self.assertGreater(mib << 20, 3 * cluster.node(1)["cache_bytes"])
        cluster.command("shell", "--", "sh", "-c", "echo then >/small")
        for fault in faults.kill, faults.lose_disk, faults.lose_power:
            cluster.wait_ok(large_files.patience_s(mib))
            for _ in fault(cluster, cluster.wait_host()):
                large_files.verify(cluster, "/large", mib, step=30)
                if fault is faults.kill:
                    self.assertIn("copies: 2 of 3", cluster.try_command("status").stdout)
        cluster.wait_ok()
        large_files.keep(cluster, "full")
        cluster.command("shell", "--", "rm", "/large", "/small")
        cluster.command("get", "/small", f"{self.place}/small", "--at", "full")
        with open(f"{self.place}/small") as file:
            self.assertEqual(file.read(), "then\n")
        cluster.command("rewind", "full", "--yes")
        large_files.write(cluster, "/in-the-log", 2)
        cluster.wait_equal_digests()
        self.assertRegex(cluster.try_command("status").stdout,
                         r"size: 1\d\d MiB of 320 MiB used, \d\d? MiB in memory")
        cluster.stop()

        heir, backup = self.new_place(), f"{self.place}/backup"
        for command in ("backup", cluster.directory, backup), ("restore", backup, heir.directory):
            self.assertExit(eidolon(*command, *self.secret), OK)
        heir.start()
        large_files.verify(heir, "/large", mib)
        large_files.verify(heir, "/in-the-log", 2)

    def test_full_world_gives_enospc_until_it_is_resized(self):
        cluster = self.cluster(1, **SIZES)
        large_files.write(cluster, "/first", 4)
        full = cluster.try_command("shell", "--", "sh", "-c", "cat " + "/first " * 80 + ">/large")
        self.assertExit(full, 1, "No space left on device")
        cache = cluster.node(1)["cache_bytes"]
        self.assertGreater(cluster.status()["worlds"][0]["memory_used"], 3 * cache)
        self.assertIn("the world has 100 GiB", cluster.command("resize", "--size", "100G"))
        large_files.write(cluster, "/more", 16)
        cluster.command("resize", "--memory", 256)
        self.assertGreater(cluster.node(1)["cache_bytes"], cache + (40 << 20))
        self.assertNotIn("restarts", cluster.try_command("resize", "--memory", 256).stderr)
        total = int(cluster.execute("import shutil; print(shutil.disk_usage('/').total)"))
        self.assertAlmostEqual(total / (100 << 30), 1, delta=0.1)
        large_files.verify(cluster, "/first", 4)
        large_files.verify(cluster, "/more", 16)


@release
class Damage(PagingCase):
    """The disks of a clone are equal and dense, so a test knows where a file's pages are."""

    MIB = 45

    def flip(self, cluster, node, block):
        with open(f"{cluster.directory}/node{node}/disk.img", "r+b") as disk:
            byte = os.pread(disk.fileno(), 1, STORE_OFFSET + block * BLOCK)[0]
            os.pwrite(disk.fileno(), bytes([byte ^ 1]), STORE_OFFSET + block * BLOCK)

    def backup(self, cluster):
        self.file = os.path.join(self.folder(), "backup")
        return cluster.try_command("backup", self.file, *self.secret)

    def lose_a_page(self, cluster):
        """Returns its block, and what `backup` said. Few blocks in a row belong to the map."""
        first = (70 << 20) // BLOCK  # after the system, and after what a start reads ahead
        for block in range(first, first + 4):
            for node in 1, 2, 3:
                self.flip(cluster, node, block)
            result = self.backup(cluster)
            if "1 lost page " in result.stderr:
                return block, result
            for node in 1, 2, 3:
                self.flip(cluster, node, block)
        self.fail(result.stderr)

    def test_damaged_page_comes_from_another_disk_or_is_named(self):
        first, cluster = self.cluster(**SIZES), self.new_place()
        large_files.write(first, "/cold", self.MIB)
        first.command("history", "keep", "written")
        first.stop()
        self.assertExit(first.try_command("restore", cluster.directory, "--at", "written"), OK)

        block, result = self.lose_a_page(cluster)
        self.assertExit(result, DEGRADED, "zeros in place of 1 lost page")
        page = re.search(r"page (\d+) of the world is damaged on every disk", result.stderr)[1]
        self.assertExit(eidolon("restore", self.file, self.new_place().directory, *self.secret),
                        OK, "pages that were lost (1)")
        self.flip(cluster, 3, block)
        self.assertExit(self.backup(cluster), OK)

        self.flip(cluster, 2, block)
        cluster.start()
        cluster.wait_ok()
        cluster.execute(READER)
        large_files.keep(cluster, "damaged")
        cluster.command("get", "/cold", f"{self.place}/cold", "--at", "damaged")
        self.assertEqual(os.path.getsize(f"{self.place}/cold"), self.MIB << 20)
        cluster.command("get", "/cold", "--at", "damaged", "--to", "/copy")
        self.assertExit(cluster.try_command("get", "/reader", "--at", "damaged", "--to", "/read"),
                        OK, "node 1 has it damaged")
        incarnation = cluster.node(1)["incarnation"]
        self.assertIn("node 1: scrubbed; blocks repaired: 1, lost: 0", cluster.command("scrub"))
        wait_until(lambda: f"node 1 repaired page {page} " in cluster.command("events"), "an event")
        self.assertEqual(cluster.node(1)["incarnation"], incarnation)

        self.flip(cluster, cluster.wait_host(), block)
        large_files.verify(cluster, "/cold", self.MIB)
        self.assertEqual(sum(node["repaired_blocks"] for node in cluster.status()["nodes"]), 2)
