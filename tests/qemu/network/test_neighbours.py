"""Machines on the world's own wire that are replaced: another card answers for the same address."""

from lab import TestCase
from sets import release
from wire import Tap

WORLD = "10.77.0.100"
PORT = 7000


@release
class Neighbours(TestCase):
    def test_neighbours_card_may_change(self):
        cluster = self.cluster(nodes=1)
        socket = cluster.command("port").strip()
        for _ in range(3):
            tap = Tap(socket)  # each with a card of its own
            self.addCleanup(tap.close)
            self.assertEqual(tap.open_ports(WORLD, [PORT]), [PORT])
