"""How long connect() waits for a peer that does not answer, by the world's own clock (tcp(7))."""

import math
import unittest

from puppet import PuppetWorld
from wire import Tap, segment_of, tcp_frame
from world import DEADLINE_S

WORLD, PEER = "10.0.2.15", "10.0.2.77"
SLACK_S = 0.3  # for what the world computes between two jumps of its clock


class ConnectTimeout(unittest.TestCase):
    def setUp(self):
        self.world = PuppetWorld()
        self.addCleanup(self.world.stop)
        self.do = self.world.do
        self.tap = Tap(self.world.neighbour_path, PEER)
        self.addCleanup(self.tap.close)
        self.mac = self.tap.resolve(WORLD)
        self.do("from time import monotonic")

    def connect(self, target=(PEER, 80), **options):
        self.do("c = socket(); c.setblocking(False)")
        for name, value in options.items():
            self.do(f"c.setsockopt(IPPROTO_TCP, {name}, {value})")
        self.assertEqual(self.do(f"began = monotonic()\nc.connect({target})"), "EINPROGRESS")

    def elapsed_s(self):
        return self.do("monotonic() - began")

    def forward_to(self, seconds):
        """Rounds up: the clock must not stop just short of a timer that is due at `seconds`."""
        self.world.command(f"forward {max(1, math.ceil((seconds - self.elapsed_s()) * 1000))}")
        self.world.rest()

    def next_segment(self, wait_s=DEADLINE_S):
        while frame := self.tap.receive(wait_s):
            if segment := segment_of(frame):
                return segment
        return None

    def outcome(self):
        """None while it connects."""
        return self.do("errno.errorcode.get(c.getsockopt(SOL_SOCKET, SO_ERROR), 'connected') "
                       "if select.select([], [c], [], 0)[1] else None")

    def assert_schedule(self, intervals_s, last_s):
        """After the first SYN one follows at each interval, and ETIMEDOUT `last_s` later. The clock
        also runs by itself, so what comes sooner than a jump is judged by its time."""
        self.assertEqual(self.next_segment().flags, Tap.SYN)
        least_s, seen_s = 0, self.elapsed_s()
        for interval_s in intervals_s:
            least_s += interval_s
            self.forward_to(least_s - SLACK_S)
            if self.next_segment(0) is None:
                self.forward_to(seen_s + interval_s)
                frame = self.tap.receive(0)  # the SYN, or an ARP request before it
                self.assertIsNotNone(frame)
                self.assertEqual((segment_of(frame) or self.next_segment()).flags, Tap.SYN)
            seen_s = self.elapsed_s()
            self.assertGreaterEqual(seen_s, least_s)
        self.forward_to(least_s + last_s - SLACK_S)
        if (outcome := self.outcome()) is None:
            self.forward_to(seen_s + last_s)
            outcome = self.outcome()
        self.assertEqual(outcome, "ETIMEDOUT")
        self.assertGreaterEqual(self.elapsed_s(), least_s + last_s)
        self.assertIsNone(self.next_segment(0))

    def test_syns_double_their_interval_and_it_fails_after_127_s(self):
        self.connect()
        self.assert_schedule([1, 2, 4, 8, 16, 32], 64)

    def test_tcp_syncnt_sets_the_number_of_retransmissions(self):
        self.connect(TCP_SYNCNT=2)
        self.assert_schedule([1, 2], 4)
        self.connect(TCP_SYNCNT=14)
        self.assert_schedule([1, 2, 4, 8, 16, 32, 64] + [120] * 7, 120)

    def test_tcp_user_timeout_ends_it_sooner(self):
        self.connect(TCP_USER_TIMEOUT=20000)
        self.assert_schedule([1, 2, 4, 8], 5)

    def test_failovers_and_a_long_pause_use_up_no_retries(self):
        self.connect()
        for _ in range(15):
            self.world.command("stand 600")
            self.world.rest()
        self.world.command("stand 3600000")
        self.world.rest()
        self.assertIsNone(self.outcome())

    def test_acks_of_an_older_connection_use_up_no_retries(self):
        self.connect()
        for _ in range(10):
            syn = self.next_segment()
            while syn.flags != Tap.SYN:
                syn = self.next_segment()
            self.tap.send(tcp_frame((self.tap.mac, PEER, 80), (self.mac, WORLD, syn.source_port),
                                    1, syn.sequence - 1000, Tap.ACK))
            self.assertTrue(self.next_segment().flags in (Tap.RST | Tap.ACK, Tap.SYN))
            self.world.command("forward 1000")
            self.world.rest()
            self.assertIsNone(self.outcome())
            self.world.command("resume")  # sends the SYN again

    def test_a_full_accept_queue_on_loopback_is_waited_for(self):
        port = self.do("s = create_server(('127.0.0.1', 0), backlog=0)\n"
                       "first = create_connection(s.getsockname())\ns.getsockname()[1]")
        self.connect(("127.0.0.1", port))
        for seconds in (2, 5, 10, 20):
            self.forward_to(seconds)
            self.assertIsNone(self.outcome())
        self.do("a = s.accept()")
        self.forward_to(self.elapsed_s() + 64)
        self.assertEqual(self.outcome(), "connected")

    def test_data_is_retransmitted_after_a_second_however_long_the_connect_took(self):
        self.connect()
        syn = self.next_segment()
        self.forward_to(2)
        self.tap.send(tcp_frame((self.tap.mac, PEER, 80), (self.mac, WORLD, syn.source_port),
                                1, syn.sequence + 1, Tap.SYN | Tap.ACK))
        while self.next_segment().flags != Tap.ACK:
            pass
        self.do("c.send(b'x')")
        self.assertEqual(self.next_segment().payload, b"x")
        self.forward_to(self.elapsed_s() + 1.5)
        self.assertEqual(self.next_segment().payload, b"x")
