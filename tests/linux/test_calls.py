"""What Linux answers to the programs of programs/, a world answers, too."""

import os
import subprocess
import unittest

from linux_world import PROGRAMS, LinuxWorld


# They need more than a machine and a moment: test_connections.py runs them.
ELSEWHERE = ("echo_server", "ipv6")
SKIPPED = 77  # programs/apart.h


class Calls(unittest.TestCase):
    maxDiff = None


def test_of(name):
    def test(self):
        path = os.path.join(PROGRAMS, name)
        here = subprocess.run([path], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=100)
        if here.returncode == SKIPPED:
            self.skipTest("it needs name spaces of its own on this machine")
        here.check_returncode()
        expected = here.stdout
        self.assertNotEqual(expected, "")
        world = LinuxWorld({"/tests/" + name: path})
        self.addCleanup(world.stop)
        self.assertEqual(world.run("/tests/" + name), expected)
    return test


for program in sorted(set(os.listdir(PROGRAMS)) - set(ELSEWHERE)):
    setattr(Calls, "test_" + program, test_of(program))
