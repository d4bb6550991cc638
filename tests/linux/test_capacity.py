"""What fits into a world follows its free memory, however that is scattered."""

import os
import unittest

import world
from linux_world import LinuxWorld
from sets import release, slow
from system_files import programs

CAPACITY = {"/tests/capacity": os.path.join(world.BUILD, "tests", "linux-alone", "capacity")}


def measure(machine, steps):
    """The numbers that alone/capacity.c prints."""
    return [int(line) for line in machine.run(f"/tests/capacity {steps}").splitlines()]


class Fragmentation(unittest.TestCase):
    def new_world(self, memory_mib=128):
        machine = LinuxWorld(CAPACITY, memory_mib=memory_mib)
        self.addCleanup(machine.stop)
        return machine

    def compare(self, kind, file_bytes=7000, memory_mib=128):
        (whole,), (scattered,) = (
            measure(self.new_world(memory_mib), f"fill={file_bytes} {removal} {kind} clear")
            for removal in ("halve", "thin"))
        self.assertGreater(whole, 100)
        self.assertGreater(scattered, whole * 0.85)

    def test_pipes(self):
        self.compare("pipes")

    def test_sockets(self):
        self.compare("sockets", 20000)

    @slow
    def test_threads_after_files_have_outgrown_the_heaps_arena(self):
        self.compare("threads", 100, memory_mib=192)

    @slow
    def test_processes(self):
        self.compare("processes=120", memory_mib=192)

    def test_anonymous_pages_move(self):
        before, after = measure(self.new_world(), "pipes scatter=56 pipes")
        self.assertGreater(after, before - 28 * 16)

    @slow
    def test_compaction_continues_when_a_stalled_disk_does(self):
        machine = self.new_world()
        client = machine.start("/tests/capacity fill=12000 wait pipes thin" + " wait pipes" * 2 +
                               " clear")
        self.addCleanup(client.close)
        for commands in ("cache 64 0", "rest", "evict 0"), ("disk 0",):
            client.expect(r"(?m)^0\n")
            for command in commands:
                machine.command(command)
            client.send("\n")
        stalled = int(client.expect(r"(\d+)\n0\n")[1])
        machine.command("disk 1")
        machine.pass_time(lambda: machine.rest() not in range(1000), "compaction has ended")
        client.send("\n")
        self.assertGreater(int(client.read_to_end()), stalled + 50)


@release
class ManyProcesses(unittest.TestCase):
    def test_an_ordinary_user_has_2000_across_a_live_update(self):
        machine = LinuxWorld({**CAPACITY, **programs("/usr/bin/ps")}, memory_mib=512)
        self.addCleanup(machine.stop)
        client = machine.start("/tests/capacity processes=2000 wait")
        self.addCleanup(client.close)
        self.assertEqual(client.expect(r"(.*)\n0\n")[1], b"2000")
        machine.renew()
        self.assertEqual(machine.run("/usr/bin/ps -eo comm").count("capacity"), 2001)
        client.send("\n")
        self.assertEqual(client.read_to_end(), b"")
        self.assertNotIn("capacity", machine.run("/usr/bin/ps -eo comm"))
