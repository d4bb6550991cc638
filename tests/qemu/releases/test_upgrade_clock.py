"""`upgrade` of a world whose wall clock release 0.8.5 has set ahead."""

import time

import compat
from lab import TestCase, wait_until
from sets import release
from test_time_server import AHEAD_S, TimeServer


@release
class ClockAhead(TestCase):
    @compat.needs_compat
    def test_it_is_reported_and_the_owner_steps_it_back(self):
        def is_ahead(world):
            return int(world.command("shell", "--", "date", "+%s")) > time.time() + AHEAD_S / 2

        server = TimeServer()
        self.addCleanup(server.close)
        cluster = compat.released_cluster(self, "--system", "small", "--ntp", server.address,
                                          release=compat.RELEASE_0_8_5)
        wait_until(lambda: is_ahead(cluster.old), "the old nodes take the wrong time", pause_s=1)
        cluster.old.command("ntp", "none")
        cluster.wait_ok()
        cluster.command("upgrade")
        wait_until(lambda: "ahead of the nodes' time" in cluster.try_command("status").stdout,
                   "status reports it")
        cluster.command("ntp", "--step")
        self.assertFalse(is_ahead(cluster))
        cluster.stop()
        cluster.start()
        self.assertFalse(is_ahead(cluster))
