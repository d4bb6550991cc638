"""Control groups and their controllers: each case of alone/cgroups.c in a new world."""

import re
import unittest
from pathlib import Path

import world
from linux_world import LinuxWorld

SOURCE = Path(__file__).resolve().parent / "alone" / "cgroups.c"
PROGRAM = Path(world.BUILD) / "tests" / "linux-alone" / "cgroups"


class Cgroups(unittest.TestCase):
    def start(self, case):
        self.world = LinuxWorld({"/tests/cgroups": str(PROGRAM)}, memory_mib=192)
        self.addCleanup(self.world.stop)
        self.client = self.world.start(f"/tests/cgroups {case}")
        self.addCleanup(self.client.close)

    def expect_line(self, line):
        self.assertEqual(self.client.expect("(.*?)\n").group(1).decode(), line)

    def test_freezer(self):
        self.start("freezer")
        self.expect_line("done")
        self.world.renew()
        self.client.socket.shutdown(1)
        self.expect_line("ok")


def plain_test(case):
    def test(self):
        self.start(case)
        self.expect_line("ok")
    return test


for name in re.findall(r"ABUSE_CASE\((\w+)\)", SOURCE.read_text()):
    if not hasattr(Cgroups, f"test_{name}"):
        setattr(Cgroups, f"test_{name}", plain_test(name))
