"""Tests that run each program of programs/ on Linux and in a world, and compare what it prints."""

import os
import subprocess

from linux_world import PROGRAMS

SOURCES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "programs")
# They need more than a machine and a moment: test_connections.py runs them.
ELSEWHERE = ("echo_server", "ipv6")
SKIPPED = 77  # programs/apart.h


def comparison(name):
    def test(self):
        path = os.path.join(PROGRAMS, name)
        here = subprocess.run([path], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=100)
        if here.returncode == SKIPPED:
            self.skipTest("it needs name spaces of its own on this machine")
        here.check_returncode()
        self.assertNotEqual(here.stdout, "")
        world = self.world_with({"/tests/" + name: path})
        self.assertEqual(world.run("/tests/" + name), here.stdout)
    return test


def with_each_program(tests):
    """Decorates a TestCase whose `world_with(files)` returns a world that has these files."""
    tests.maxDiff = None
    for source in os.listdir(SOURCES):
        name, kind = os.path.splitext(source)
        if kind == ".c" and name not in ELSEWHERE:
            setattr(tests, "test_" + name, comparison(name))
    return tests
