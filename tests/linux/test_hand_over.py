"""Two threads that hand over to each other (objects/core/threads.h) hold nobody up."""

import os
import statistics
import unittest

import world
from linux_world import LinuxWorld

PROGRAM = os.path.join(world.BUILD, "tests", "linux-alone", "ping_pong")
# Each of the two may be ahead in the run queue, and may be preempted in the middle of a round trip.
ROUND_TRIPS_MAX = 3


class PingPong(unittest.TestCase):
    def setUp(self):
        self.world = LinuxWorld({"/tests/ping_pong": PROGRAM})
        self.addCleanup(self.world.stop)

    def waits(self, mode):
        return list(map(int, self.world.run(f"/tests/ping_pong {mode}").split()))

    def assert_runs_in_its_turn(self, mode):
        """A stall of the host counts as computing, so then light threads rightly go first."""
        waits = self.waits(mode)
        self.assertLessEqual(statistics.median(waits), ROUND_TRIPS_MAX, waits)

    def test_a_third_thread_that_is_woken_runs_in_its_turn(self):
        self.assert_runs_in_its_turn("thread")

    def test_a_realtime_thread_that_is_woken_runs_at_once(self):
        self.assertEqual(set(self.waits("realtime")), {0})

    def test_a_sleep_ends_at_the_next_switch(self):
        self.assert_runs_in_its_turn("sleep")

    def test_a_timer_expires_at_the_next_switch(self):
        self.assert_runs_in_its_turn("timer")

    def test_frames_come_and_go_before_and_after_a_live_update(self):
        client = self.world.start("/tests/ping_pong echo")
        self.addCleanup(client.close)
        client.send("before\n")
        client.expect("before\n")
        self.world.renew()
        client.send("after\n")
        client.expect("after\n")
