"""Today's code takes over a world of an earlier release: a part of `make test-long`, as that
release is built from the repository's history."""

import os
import subprocess
import tempfile
import unittest

from linux_world import LinuxWorld
from test_renewal import SAME, WAITS, Renewing
from test_state_form import TOP

FIRST = "b8a91c5"  # the first release with Linux programs; its state has form 1


class FirstRelease(Renewing, unittest.TestCase):
    def build_personality(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        archive = os.path.join(folder.name, "sources.tar")
        subprocess.run(["git", "-C", TOP, "archive", "-o", archive, FIRST], check=True)
        subprocess.run(["tar", "-xf", archive], cwd=folder.name, check=True)
        subprocess.run(["make", "-s", f"-j{os.cpu_count()}", "build/linux.elf"], cwd=folder.name,
                       check=True)
        return os.path.join(folder.name, "build", "linux.elf")

    def test_its_world_goes_on_in_the_code_of_today_and_gets_python(self):
        old = self.build_personality()
        # So small a one has no stacks for sessions.
        self.world = LinuxWorld({"/tests/waits": WAITS}, memory_mib=128, image=old)
        self.addCleanup(self.world.stop)
        program = self.world.start("/tests/waits")
        program.expect("begun\n")
        self.assertEqual(self.renew(SAME), "p 1\nx 0\n")
        self.world.bring_python()
        self.assertEqual(self.world.value("open('/tests/waits', 'rb').read(4)"), r"b'\x7fELF'")
        self.assertIn("its state has another form", self.renew(old))
        self.assert_state_points_to_no_code()
        program.send("x")
        program.expect("all go on\n")
        program.socket.shutdown(1)
        self.assertEqual(program.read_to_end(), b"done\n")
