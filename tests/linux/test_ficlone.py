"""FICLONE and FICLONERANGE, by the cases of alone/ficlone.c. SEED=N repeats a random run."""

import os
import random
import unittest

import world
from linux_world import LinuxWorld

PROGRAM = os.path.join(world.BUILD, "tests", "linux-alone", "ficlone")


class Ficlone(unittest.TestCase):
    def check(self, case):
        machine = LinuxWorld({"/ficlone": PROGRAM}, memory_mib=128)
        self.addCleanup(machine.stop)
        self.assertEqual(machine.run(f"/ficlone {case}"), "ok\n", case)

    def test_bad_files_and_ranges_are_refused(self):
        self.check("errors")

    def test_target_gets_a_new_time_and_loses_set_id_bits(self):
        self.check("attributes")

    def test_shared_page_counts_once(self):
        self.check("usage")

    def test_cutting_off_zeros_copies_nothing(self):
        self.check("padding")

    def test_holes_are_skipped_and_kept(self):
        self.check("sparse")

    def test_page_with_too_many_clones_is_copied(self):
        self.check("many")

    def test_writes_to_shared_pages_fail_in_a_full_world(self):
        self.check("full")

    def test_fallocate_that_cannot_fit_copies_nothing(self):
        self.check("too_large")

    def test_long_write_shows_only_in_the_targets_mapping(self):
        self.check("long_write")

    def test_futex_and_mappings_of_other_processes_follow_the_file(self):
        self.check("futex")

    def test_private_mapping_keeps_its_copies_and_never_shows_the_other_file(self):
        self.check("private")

    def test_file_is_written_from_its_own_mapping(self):
        self.check("own_buffer")

    def test_random_operations_match_a_model(self):
        self.check(f"model {os.environ.get('SEED') or random.randrange(1 << 32)}")
