"""What Linux answers to the programs of tests/linux/programs, a world on a node answers, too.

tests/linux/test_calls.py runs them under world_run, which only stands in for the kernel."""

import os
import unittest

import compared
import system_files
from node_world import NodeWorld
from sets import on_qemu, slow

# Together they take an emulated node twice as long as all the others: only with ON=node.
SLOW = ("many", "unix_sockets")


@compared.with_each_program
class LinuxPrograms(unittest.TestCase):
    """All share one world: each program leaves nothing behind, as it also runs on Linux itself."""

    @classmethod
    def setUpClass(cls):
        cls.world = NodeWorld(None)
        cls.addClassCleanup(cls.world.stop)

    def world_with(self, files):
        self.assertTrue(self.world.alive(), "an earlier program has ended the world")
        self.world.bring(system_files.archive(files))
        return self.world


@slow
@on_qemu
class LinuxProgramsOnQemu(LinuxPrograms):
    """With the kernel's own traps, and with isolation."""


if os.environ.get("ON") != "node":
    for name in SLOW:
        delattr(LinuxPrograms, "test_" + name)
