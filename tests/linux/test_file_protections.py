"""Links, owners and directories are protected from other users as on Debian."""

import os
import unittest

import world
from linux_world import LinuxWorld


class Protections(unittest.TestCase):
    def test_a_user_is_refused(self):
        program = os.path.join(world.BUILD, "tests", "linux-alone", "protections")
        machine = LinuxWorld({"/tests/protections": program})
        self.addCleanup(machine.stop)
        self.assertEqual(machine.run("/tests/protections"), "ok\n")
