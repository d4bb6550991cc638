"""What root in a container can and cannot reach: the cases of alone/containment.c."""

import unittest
from pathlib import Path

import world
from linux_world import LinuxWorld

PROGRAM = Path(world.BUILD) / "tests" / "linux-alone" / "containment"


class Containment(unittest.TestCase):
    def setUp(self):
        self.world = LinuxWorld({"/tests/containment": str(PROGRAM)}, memory_mib=128)
        self.addCleanup(self.world.stop)

    def check(self, case):
        self.assertEqual(self.world.run(f"/tests/containment {case}"), "ok\n")

    def test_world_is_out_of_reach(self):
        self.check("world_is_out_of_reach")

    def test_devices_are_its_own(self):
        self.check("own_devices")

    def test_reserve_stays_for_the_world(self):
        self.check("reserve_stays_for_the_world")

    def test_reserve_of_socket_buffers_stays_for_the_world(self):
        self.check("socket_reserve_stays")

    def test_lack_of_space_for_files_kills_only_inside(self):
        self.check("full_files_kill_only_inside")

    def test_namespaces_are_freed(self):
        self.check("namespaces_are_freed")

    def test_live_update_keeps_pids(self):
        client = self.world.start("/tests/containment live_update")
        self.addCleanup(client.close)
        client.expect("done\n")
        self.world.renew()
        client.socket.shutdown(1)
        self.assertEqual(client.read_to_end(), b"ok\n")
