"""Flipped bits, lost dirty bits, and a counter that jumps (docs/replication.md)."""

import json
import os
import signal
import struct
import time

import kernel_variants
import node_ram
from lab import DEGRADED, ROOT, TestCase, wait_until
from sets import release, slow

KERNEL_BASE = 0xFFFFFFFF80000000
WRITE_IN_EACH_EPOCH = """
import eidolon, mmap
page = mmap.mmap(-1, 4096, mmap.MAP_PRIVATE)
page[:10] = b"lossy page"
for count in range(4000):
    page[100] = count % 256
    _ = eidolon.commit()
"""


def await_condition(cluster, name):
    wait_until(lambda: name in json.dumps(cluster.status()), f"the condition {name}")


class MemoryErrors(TestCase):
    def world(self, kernel=kernel_variants.KERNEL, **options):
        self.ram = self.folder()
        cluster = self.cluster(1, start=False, system="small", accel="tcg", **options)
        cluster.environment = {**node_ram.in_files(self.ram), "EIDOLON_KERNEL": kernel}
        cluster.start()
        return cluster

    @slow
    def test_flipped_bit_is_found_by_a_scrub_or_a_write_and_never_served(self):
        cluster = self.world()
        node_ram.open_account(cluster)
        node_ram.flip_balance(self.ram, 1)
        cluster.try_command("scrub")  # it finds nothing if the slow scrub came first
        self.assertIn("a page in memory was damaged", cluster.command("events"))
        cluster.command("scrub")
        cluster.wait_ok()

        cluster.execute("assert account[100] == 0", session="bank")
        node_ram.flip_balance(self.ram, 1)
        self.assertEqual(node_ram.visit(cluster), (0, 1))
        await_condition(cluster, "memory-errors")
        self.assertExit(cluster.try_command("status"), DEGRADED)

    @release
    def test_every_tenth_dirty_bit_of_a_page_is_missed(self):
        cluster = self.world(os.path.join(ROOT, "build", "tests", "lossy_kernel.elf"))
        cluster.execute(WRITE_IN_EACH_EPOCH, timeout_s=600)
        await_condition(cluster, "memory-errors")
        self.assertIn("without a dirty bit", cluster.command("events"))

    @release
    def test_counter_below_its_base_restarts_the_node_and_a_pause_does_not(self):
        cluster = self.world(cores=2)
        pid = cluster.node(1)["pid"]
        os.kill(pid, signal.SIGSTOP)
        time.sleep(2)
        os.kill(pid, signal.SIGCONT)
        cluster.execute("root.kept = 42")
        self.assertNotIn("restarts", cluster.command("events"))
        with open(f"{self.ram}/ram1", "r+b") as ram:
            at = kernel_variants.address_of("counter_base") - KERNEL_BASE
            base, = struct.unpack("<Q", os.pread(ram.fileno(), 8, at))
            os.pwrite(ram.fileno(), struct.pack("<Q", base + (1 << 44)), at)
        wait_until(lambda: "counter has jumped back" in cluster.command("events"), "a restart")
        self.assertEqual(cluster.execute("print(root.kept)"), "42\n")
