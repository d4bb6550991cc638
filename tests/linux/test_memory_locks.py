"""What mlock(2) counts and refuses. tests/qemu/control/test_locked_memory.py counts page reads."""

import os
import unittest

import world
from linux_world import LinuxWorld

PROGRAM = os.path.join(world.BUILD, "tests", "linux-alone", "memory_locks")


class MemoryLocks(unittest.TestCase):
    def setUp(self):
        self.world = LinuxWorld({"/locks": PROGRAM}, memory_mib=512)
        self.addCleanup(self.world.stop)
        self.world.command("cache 64 0")

    def start(self, case):
        program = self.world.start(f"/locks {case}")
        self.addCleanup(program.close)
        return program

    def check(self, case):
        """The case passes, and its exit leaves no lock."""
        for name in case, "none":
            self.assertEqual(self.start(name).read_to_end(), b"ok\n", name)

    def test_locks_follow_mremap_and_copy_on_write_and_end_with_exec(self):
        self.check("mappings")

    def test_a_file_counts_once_and_stays_locked_when_it_is_cut_or_cloned(self):
        self.check("files")

    def test_each_call_fails_beyond_half_of_the_cache(self):
        self.check("bounds")

    def test_only_present_pages_count(self):
        self.check("sparse")

    def test_shm_lock_lasts_without_a_mapping_and_has_both_bounds(self):
        self.check("segments")
