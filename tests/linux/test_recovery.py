"""What TCP sends after a failover, and behind a full transmit ring."""

import math

from network_world import NetworkTest, Tap
from sets import slow
from world import wait_until

RING_SLOTS = 256
SEGMENT_BYTES = 1460
FIRST_PORT = 20000
BATCH = 50  # connections whose frames fit into the neighbour's socket

COUNT = """
def attempts():
    names, values = (line.split() for line in open('/proc/net/snmp') if line.startswith('Tcp:'))
    return sum(int(values[names.index(name)]) for name in ('OutSegs', 'RetransSegs'))
peers = []
"""


class RecoveryTest(NetworkTest):
    def setUp(self):
        super().setUp()
        self.assertIsNone(self.do(COUNT))
        self.acknowledged = {}

    def open(self, count):
        """Returns the neighbour's ports. The world has the connections in `peers`."""
        first = FIRST_PORT + len(self.acknowledged)
        ports = range(first, first + count)
        for at in range(0, count, BATCH):
            batch = ports[at:at + BATCH]
            for port in batch:
                self.send(port, 8000, 0, 0, Tap.SYN)
            for segment in self.segments():
                self.acknowledged[segment.destination_port] = segment.sequence + 1
            for port in batch:
                self.say(port, 0)
            self.do(f"peers += [server.accept()[0] for _ in range({len(batch)})]")
        return ports

    def say(self, port, offset, data=b"", flags=Tap.ACK):
        self.send(port, 8000, 1 + offset, self.acknowledged[port], flags, data)

    def sent(self):
        """All that the world has sent when it rests."""
        self.world.rest()
        return self.segments()

    def resume(self, active, outage_ms=100):
        """The last segment before the outage comes from the port `active`."""
        self.say(active, 0)
        self.world.rest()
        self.world.command(f"stand {outage_ms}")
        return self.sent()


class Resume(RecoveryTest):
    def test_data_is_retransmitted_before_any_ack(self):
        busy, active = self.open(2)
        self.do("peers[0].send(b'reply')")
        self.sent()
        first = self.resume(active)[0]
        self.assertEqual((first.destination_port, first.payload), (busy, b"reply"))

    def test_active_connections_get_duplicates_and_then_idle_ones_one_ack(self):
        active, idle = self.open(2)
        self.forward(10000)
        sent = self.resume(active, outage_ms=60000)
        self.assertEqual([one.destination_port for one in sent], [active] * 4 + [idle])

    def test_an_upload_gets_duplicates_until_its_first_short_segment(self):
        port, = self.open(1)
        self.resume(port)
        counts, offset = [], 0
        for size in SEGMENT_BYTES, SEGMENT_BYTES, 10, SEGMENT_BYTES:
            self.say(port, offset, bytes(size))
            offset += size
            counts.append(sum(one.acknowledge == 1 + offset for one in self.segments()))
        self.assertEqual([count >= 4 for count in counts], [True, True, False, False], counts)

    def test_long_requests_get_no_duplicates_after_ten_seconds(self):
        port, = self.open(1)
        self.resume(port)
        self.forward(10000)
        self.say(port, 0, bytes(1000))
        self.assertLessEqual(len(self.segments()), 1)

    def test_idle_connections_leave_half_of_the_ring_and_may_end_meanwhile(self):
        ports = self.open(300)
        self.forward(10000)
        self.segments()  # wakes the world: time that it has not seen counts as part of the outage
        self.world.command("hold")
        self.world.command("stand 100")
        self.world.rest(held=RING_SLOTS // 2)
        self.forward(1000)
        self.assertLess(self.world.stats()["held"], RING_SLOTS // 2 + 8)
        for port in ports[20:220]:  # among them the one that is next
            self.say(port, 0, flags=Tap.RST)
        self.world.rest()
        self.world.command("drop")
        self.world.command("release")
        self.forward(1000)
        self.assertEqual([one.destination_port for one in self.sent()], list(ports[19::-1]))
        self.assertTrue(self.world.is_idle())


class FullRing(RecoveryTest):
    MEMORY_MIB = 512

    @slow
    def test_a_segment_takes_two_attempts_however_many_connections_wait(self):
        count = len(self.open(4000))
        self.do("began, earlier = time.monotonic(), attempts()")
        frames = self.world.stats()["frames_out"]
        self.world.command("hold")
        self.world.puppet.send(repr("len([peer.send(b'x') for peer in peers])") + "\n")
        self.world.rest(held=RING_SLOTS)
        self.world.command("release")
        self.world.puppet.expect(f"{count}\n")
        wait_until(lambda: self.world.stats()["frames_out"] >= frames + count, "all have left")
        attempts, seconds = self.do("attempts() - earlier, time.monotonic() - began")
        ticks = math.ceil(2 * seconds)  # each may retransmit, and try what is unsent
        self.assertLess(attempts, 2 * count * (1 + ticks))
