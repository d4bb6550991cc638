"""Clocks, sleeps and timers when no node was on for a while."""

import os
import unittest

import system_files
from linux_world import LinuxWorld
from puppet import PuppetWorld
from world import BUILD

DAY_MS = 86400 * 1000


class Outage(unittest.TestCase):
    def test_each_wait_ends_by_its_own_clock(self):
        world = LinuxWorld({"/outage": os.path.join(BUILD, "tests", "linux-alone", "outage")})
        self.addCleanup(world.stop)
        program = world.start("/outage")
        self.addCleanup(program.close)

        def ended(count):
            """Nothing but the clock wakes the world for the first `count`."""
            names = [program.expect(r"(\S+)\n").group(1).decode() for _ in range(count)]
            world.rest()
            program.send("?")
            names += program.expect(r"([^.]*)[.]\n").group(1).decode().split()
            world.rest()
            return set(names)

        self.assertEqual(ended(0), set())
        world.command(f"off {DAY_MS // 2}")
        self.assertEqual(ended(2), {"cancelled-read", "cancelled-epoll"})
        world.renew()
        self.assertEqual(ended(0), set())
        world.command(f"off {DAY_MS // 2}")
        self.assertEqual(ended(10), {
            "wall-sleep", "wall-epoll", "wall-signal", "wall-futex", "wall-queue", "tai-sleep",
            "alarm-signal", "boot-sleep", "boot-read", "boot-signal"})
        world.command(f"forward {DAY_MS}")
        self.assertEqual(ended(4), {"relative-sleep", "relative-read", "monotonic-read",
                                    "monotonic-futex"})

    def test_uptime_counts_it_and_the_boot_time_stays(self):
        world = PuppetWorld()
        self.addCleanup(world.stop)
        btime = "[line for line in open('/proc/stat') if 'btime' in line]"
        before = world.do(btime)
        world.command(f"off {DAY_MS}")
        self.assertEqual(world.do(btime), before)
        self.assertEqual(world.do("import time\ntime.monotonic() // 86400"), 0)
        self.assertEqual(world.do("time.clock_gettime(time.CLOCK_BOOTTIME) // 86400"), 1)
        self.assertEqual(world.do("float(open('/proc/uptime').read().split()[0]) // 86400"), 1)

    def test_wall_timers_follow_a_step_back_and_the_uptime_does_not(self):
        world = PuppetWorld(system_files.python("ctypes"))
        self.addCleanup(world.stop)
        world.do("""
import ctypes, os, select, struct, time
def timer(seconds):
    library = ctypes.CDLL(None)
    file = library.timerfd_create(time.CLOCK_REALTIME, 0)
    at = divmod(int((time.time() + seconds) * 1e9), 10**9)
    assert library.timerfd_settime(file, 1, struct.pack("4q", 0, 0, *at), None) == 0
    return file
waiter, old = select.epoll(), timer(3600)
waiter.register(old)""")
        self.assertEqual(world.do("len(os.read(timer(0.05), 8))"), 8)
        world.command(f"back {DAY_MS}")
        self.assertEqual(world.do("len(os.read(timer(0.05), 8))"), 8)
        self.assertEqual(world.do("time.clock_gettime(time.CLOCK_BOOTTIME) // 3600"), 0)
        for expired in 0, 1:
            world.command(f"off {DAY_MS}")
            self.assertEqual(world.do("len(waiter.poll(0))"), expired)

    def test_no_clock_can_be_set(self):
        world = PuppetWorld()
        self.addCleanup(world.stop)
        world.do("import time")
        self.assertEqual(world.do("time.clock_settime(time.CLOCK_REALTIME, 1)"), "EPERM")
        self.assertEqual(world.do("time.clock_settime(time.CLOCK_REALTIME, -1)"), "EINVAL")
        self.assertEqual(world.do("time.clock_settime(time.CLOCK_MONOTONIC, 1)"), "EINVAL")
