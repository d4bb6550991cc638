"""A coupler in the field, whose watchdog measures the time since the last commit (GATE)."""

import time

from coupler import SAFE, Coupler
from lab import wait_until
from scenario import Scenario
from sets import release

WATCHDOG_MS = 5000  # longer than a takeover on a busy machine

PROGRAM = """
import control
rack = control.device("10.77.0.2", read=(0, 2), write=(100, 2), heartbeat=200,
                      setup=[(300, 1)], port=%d)
@control.task(100)
def scan(t): rack.outputs[0] = t.runs & 65535
"""


@release
class ControlQuorum(Scenario):
    def setUp(self):
        super().setUp()
        self.coupler = Coupler(WATCHDOG_MS, lambda: time.monotonic_ns() // 1000000)
        self.addCleanup(self.coupler.stop)
        self.cluster.execute(PROGRAM % self.coupler.port)

    def wait_news(self):
        """Wait until the program drives the outputs."""
        before = self.coupler.outputs()
        wait_until(lambda: self.coupler.outputs() not in (before, SAFE), "outputs change")

    def test_coupler_falls_back_without_a_majority_never_before_and_goes_on_with_one(self):
        self.wait_news()
        killed = self.cluster.wait_host()
        self.cluster.kill(killed)
        host = self.cluster.wait_host(other_than=killed)
        self.wait_news()
        (last,) = set(self.cluster.others(host)) - {killed}
        self.assertEqual(self.coupler.trips, 0)
        self.cluster.isolate(last)  # the host still reaches the coupler
        wait_until(lambda: self.coupler.outputs() == SAFE, "the coupler falls back")
        self.cluster.heal()
        self.wait_news()
        self.cluster.start_node(killed)
        self.cluster.wait_ok()
        self.wait_news()
        self.assertEqual(self.coupler.trips, 1)
