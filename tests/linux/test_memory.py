"""When a world's memory ends, the program ends that uses most, and nothing else."""

import os
import unittest

import world
from linux_world import LinuxWorld

SAYS = """\
way 0: signal 9, status 0, the other one says a
way 1: signal 9, status 0, the other one says b
way 2: signal 9, status 0, the other one says c
write: No space left on device
a program still has memory: 1
way 3: signal 0, status 0, the other one says d
read: 7, behind the end: 0
way 4: signal 0, status 0, the other one says e
the willing one: signal 9
way 5: signal 0, status 0, the other one says f
"""


class Memory(unittest.TestCase):
    def test_hungry_programs_end_and_others_go_on(self):
        program = os.path.join(world.BUILD, "tests", "linux-alone", "hunger")
        machine = LinuxWorld({"/tests/hunger": program}, memory_mib=192)
        self.addCleanup(machine.stop)
        self.assertEqual(machine.run("/tests/hunger"), SAYS)
