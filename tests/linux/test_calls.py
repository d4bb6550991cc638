"""What Linux answers to the programs of programs/, a world answers, too.

tests/qemu/system/test_linux_programs.py asks the same of a world on a node."""

import unittest

import compared
from linux_world import LinuxWorld


@compared.with_each_program
class Calls(unittest.TestCase):
    def world_with(self, files):
        world = LinuxWorld(files)
        self.addCleanup(world.stop)
        return world
