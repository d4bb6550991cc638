"""When a program's connection acknowledges and when it sends short pieces, by the world's clock."""

import unittest

from puppet import PuppetWorld
from test_segments import NEIGHBOUR_ADDRESS, Neighbour, Tap, segment_of
from world import wait_until

ANSWER_WAIT_MS = 40


class Acknowledgements(unittest.TestCase):
    def setUp(self):
        self.world = PuppetWorld()
        self.addCleanup(self.world.stop)
        self.tap = Tap(self.world.neighbour_path, NEIGHBOUR_ADDRESS)
        self.addCleanup(self.tap.close)

    def connect(self, before=""):
        """The program has `c`; `before` is what it does with its listener `s`."""
        port = self.world.do(f"s = create_server(('', 0))\n{before}\ns.getsockname()[1]")
        self.peer = Neighbour(self.tap, port)
        self.world.do("c = s.accept()[0]")
        self.world.pass_time(self.world.is_idle, "the world rests")
        self.said()

    def say(self, at, data):
        """Until the world has dealt with it."""
        before = self.world.stats()["frames_in"]
        self.peer.say(at, data)
        wait_until(lambda: self.world.stats()["frames_in"] > before, "the frame comes")

    def said(self):
        """The segments that the world has sent up to now."""
        self.world.rest()
        frames = iter(lambda: self.tap.receive(0), None)
        return [segment for segment in map(segment_of, frames) if segment]

    def acknowledged(self):
        return [(segment.acknowledge - self.peer.first) % (1 << 32) for segment in self.said()]

    def sent(self):
        """Without what was sent again."""
        return list({s.sequence: s.payload for s in self.said() if s.payload}.values())

    def test_a_lone_piece_is_acknowledged_in_40_ms_and_then_nothing_ticks(self):
        self.connect()
        for at in range(3):
            self.say(at, b"x")
            self.assertTrue((self.world.rest() or 0) <= ANSWER_WAIT_MS or self.world.is_idle())
            self.world.command(f"forward {ANSWER_WAIT_MS}")
            self.assertEqual(self.acknowledged(), [at + 1])
            self.assertTrue(self.world.is_idle())

    def test_with_quickack_it_is_acknowledged_at_once(self):
        self.connect()
        self.world.do("c.setsockopt(IPPROTO_TCP, TCP_QUICKACK, 1)")
        self.say(0, b"x")
        self.assertEqual(self.acknowledged(), [1])

    def test_a_short_piece_waits_for_an_earlier_one_until_nodelay_is_set(self):
        self.connect()
        self.world.do("c.send(b'a'); c.send(b'b')")
        self.assertEqual(self.sent()[0], b"a")
        self.world.do("c.send(b'c'); c.setsockopt(IPPROTO_TCP, TCP_NODELAY, 1)")
        self.assertIn(b"c", b"".join(self.sent()))

    def test_a_connection_has_the_nodelay_of_its_listener(self):
        self.connect("s.setsockopt(IPPROTO_TCP, TCP_NODELAY, 1)")
        self.world.do("c.send(b'a'); c.send(b'b'); c.send(b'c')")
        self.assertEqual(self.sent(), [b"a", b"b", b"c"])

    def test_corked_pieces_leave_together(self):
        self.connect()
        self.world.do("c.setsockopt(IPPROTO_TCP, TCP_CORK, 1); c.send(b'a'); c.send(b'b'); "
                      "c.setsockopt(IPPROTO_TCP, TCP_CORK, 0)")
        self.assertEqual(self.sent(), [b"ab"])
        self.world.do("c.setsockopt(IPPROTO_TCP, TCP_CORK, 1)")
        self.peer.received = 2
        self.say(0, b"")
        self.world.do("c.send(b'c')")
        self.world.command("forward 250")
        self.world.rest()
        self.world.command("forward 250")
        self.assertEqual(self.sent()[-1], b"c")
