"""Today's code takes over a world of an earlier release: a part of `make test-long`, as that
release is built from the repository's history."""

import unittest

import earlier_releases
from linux_world import LinuxWorld
from test_live_update import SAME, WAITS, Renewing

FIRST = "b8a91c5"  # the first release with Linux programs; its state has form 1


class FirstRelease(Renewing, unittest.TestCase):
    def test_its_world_goes_on_in_the_code_of_today_and_gets_python(self):
        old = earlier_releases.built(FIRST, "linux.elf")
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
