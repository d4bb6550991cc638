"""What programs/ptrace.c cannot show by itself: live updates under a debugger, and core files."""

import os
import unittest

import world
from compared import output_on_linux
from linux_world import PROGRAMS, LinuxWorld

CODES = [os.path.join(world.BUILD, name) for name in ("tests/linux_moved.elf", "linux.elf")]


class Tracing(unittest.TestCase):
    maxDiff = None

    def world_with(self, program):
        made = LinuxWorld({"/tests/program": program})
        self.addCleanup(made.stop)
        return made

    def test_each_kind_of_stop_survives_a_live_update(self):
        expected = output_on_linux("ptrace")
        made = self.world_with(os.path.join(PROGRAMS, "ptrace"))
        tracer = made.start("/tests/program")
        self.addCleanup(tracer.close)
        for stop in range(expected.count("status ")):
            tracer.expect(r"status \w+\n")
            made.renew(CODES[stop % 2])
            tracer.send(".")
        tracer.wait_end()
        self.assertEqual(tracer.received.decode(), expected)

    def test_core_files_follow_limits_filters_and_permissions(self):
        made = self.world_with(os.path.join(world.BUILD, "tests", "linux-alone", "cores"))
        self.assertEqual(made.run("/tests/program").splitlines(), [
            "usual: status 83, mode 600, 2 MiB, 2 threads, has x",
            "limit 0: status 3",
            "small limit: status 83, mode 600, 0 MiB, 2 threads",
            "not dumpable: status 3",
            "MADV_DONTDUMP: status 83, mode 600, 0 MiB, 2 threads",
            "filter: status 83, mode 600, 0 MiB, 2 threads",
            "link: status 83, mode 600, 2 MiB, 2 threads, has x",
            "another's link: status 3"])
