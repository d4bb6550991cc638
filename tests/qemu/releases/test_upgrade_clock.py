"""`upgrade` of a world whose wall clock release 0.8.5 has set ahead."""

import time

import compat
from lab import FAILED, TestCase, wait_until
from sets import release
from test_time_server import AHEAD_S, TimeServer


@release
class ClockAhead(TestCase):
    @compat.needs_compat
    def test_it_is_reported_and_the_owner_steps_it_back(self):
        def is_ahead():
            return int(cluster.command("shell", "--", "date", "+%s")) > time.time() + AHEAD_S / 2

        server = TimeServer()
        self.addCleanup(server.close)
        cluster = compat.released_cluster(self, "--system", "small", "--ntp", server.address,
                                          release=compat.RELEASE_0_8_5)
        wait_until(is_ahead, "the old nodes take the wrong time", pause_s=1)
        cluster.command("ntp", "none")
        self.assertExit(cluster.try_command("ntp", "--step"), FAILED, "upgrade")
        cluster.wait_ok()
        cluster.command("upgrade")
        wait_until(lambda: "ahead of the nodes' time" in cluster.try_command("status").stdout,
                   "status reports it")
        cluster.command("ntp", "--step")
        self.assertFalse(is_ahead())
        cluster.stop()
        cluster.start()
        self.assertFalse(is_ahead())
