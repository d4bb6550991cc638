"""Datagrams longer than a frame come and go in pieces, whatever a neighbour makes of them."""

import os
import random
import socket
import struct
import time

from wire import Tap, checksum, tcp_frame
from world import DEADLINE_S, WorldTest

WORLD_ADDRESS, NEIGHBOUR_ADDRESS, PORT = "10.0.2.15", "10.0.2.77", 8001
UDP, ICMP = 17, 1
MORE = 0x2000
PIECE_BYTES = 1480
DATAGRAM_BYTES_MAX = 65507

ECHO = f"""
import socket, _thread
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind(('', {PORT}))
def echo():
    while True:
        data, sender = s.recvfrom(65535)
        s.sendto(data, sender)
_thread.start_new_thread(echo, ())
"""


class Neighbour:
    """Makes its pieces itself, and puts together what the world sends."""

    def __init__(self, path):
        self.tap = Tap(path, NEIGHBOUR_ADDRESS)
        self.world_mac = self.tap.resolve(WORLD_ADDRESS)
        self.number = random.randrange(1 << 16)

    def piece(self, place, payload, protocol=UDP, number=None):
        """`place`: of the IPv4 header, flags and eighths of the start."""
        number = self.number if number is None else number
        total = 20 + len(payload)
        header = struct.pack("!BBHHHBBH", 0x45, 0, total, number, place, 64, protocol, 0)
        header += socket.inet_aton(NEIGHBOUR_ADDRESS) + socket.inet_aton(WORLD_ADDRESS)
        header = header[:10] + struct.pack("!H", checksum(header)) + header[12:]
        return self.world_mac + self.tap.mac + b"\x08\x00" + header + payload

    def pieces(self, data, port=PORT):
        """Of a new datagram."""
        self.number = (self.number + 1) % (1 << 16)
        packet = struct.pack("!HHHH", 5000, port, 8 + len(data), 0) + data
        starts = range(0, len(packet), PIECE_BYTES)
        return [self.piece(start // 8 | (MORE if start != starts[-1] else 0),
                           packet[start:start + PIECE_BYTES]) for start in starts]

    def send(self, frames):
        for frame in frames:
            self.tap.send(frame)

    def receive(self):
        """The data of the next datagram of the world that came whole."""
        deadline = time.monotonic() + DEADLINE_S
        datagrams = {}
        while time.monotonic() < deadline:
            frame = self.tap.receive(1)
            if not frame or frame[12:14] != b"\x08\x00" or frame[23] != UDP:
                continue
            total, number, place = struct.unpack("!HHH", frame[16:22])
            parts = datagrams.setdefault(number, {})
            parts[place % MORE * 8] = frame[34:14 + total]
            if place & MORE == 0:
                packet = b"".join(part for _, part in sorted(parts.items()))
                if len(packet) == struct.unpack("!H", packet[4:6])[0]:
                    return packet[8:]
        raise AssertionError("no datagram came whole")

    def close(self):
        self.tap.close()


class DatagramsTest(WorldTest):
    def setUp(self):
        super().setUp()
        self.run_source(ECHO)
        self.neighbour = Neighbour(self.world.neighbour_path)
        self.addCleanup(self.neighbour.close)

    def assert_echoes(self, count=4000, order=lambda frames: frames):
        data = os.urandom(count)
        self.neighbour.send(order(self.neighbour.pieces(data)))
        self.assertEqual(self.neighbour.receive(), data)

    def test_long_datagram_goes_to_linux_and_back(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
            server.bind(("127.0.0.1", 0))
            server.settimeout(DEADLINE_S)
            port = server.getsockname()[1]
            client = self.world.start_exec(
                "import socket\ns = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)\n"
                f"s.sendto(b'ping' * 1000, ('10.0.2.2', {port}))\n"
                "print(s.recvfrom(5000)[0] == b'pong' * 1000)")
            data, address = server.recvfrom(5000)
            self.assertEqual(data, b"ping" * 1000)
            server.sendto(b"pong" * 1000, address)
            client.expect("True")

    def test_every_length_up_to_the_longest_comes_back(self):
        for count in (1472, 1473, 2952, 2953, DATAGRAM_BYTES_MAX):
            self.assert_echoes(count)

    def test_pieces_may_come_in_any_order_and_twice(self):
        self.assert_echoes(order=lambda frames: frames[::-1])
        self.assert_echoes(order=lambda frames: [frames[1], frames[0], frames[1], frames[2]])

    def test_first_datagram_to_a_new_neighbour_arrives_whole(self):
        source = f"s.sendto(b'x' * {DATAGRAM_BYTES_MAX}, ('{NEIGHBOUR_ADDRESS}', 5000))"
        self.assertFalse(self.world.exec(source)[1])
        self.assertEqual(self.neighbour.receive(), b"x" * DATAGRAM_BYTES_MAX)

    def test_datagrams_are_not_lost_where_they_wait_for_room(self):
        """Of 256 frames that may wait, eleven are free: fewer than a datagram needs."""
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as others:
            others.bind(("127.0.0.1", 0))
            client = self.world.start_exec(f"""
import time
print('waits')
time.sleep(100)
for i in range(245): s.sendto(b'short', ('10.0.2.2', {others.getsockname()[1]}))
for i in range(5): s.sendto(bytes([i]) * 20000, ('{NEIGHBOUR_ADDRESS}', 5000))
""")
            client.expect("waits")
            self.world.rest()
            self.world.command("hold")
            self.world.command("forward 100000")
            self.world.rest(held=245)
            self.world.command("release")
            for i in range(5):
                self.assertEqual(self.neighbour.receive(), bytes([i]) * 20000)
            client.read_to_end()

    def test_datagram_that_misses_a_piece_is_forgotten(self):
        self.neighbour.send(self.neighbour.pieces(bytes(4000))[:-1])
        self.assert_echoes()
        self.world.pass_time(self.world.is_idle, "the world has no deadline left")
        self.assert_echoes()

    def test_datagrams_that_miss_pieces_keep_nobody_out(self):
        for _ in range(2000):
            self.neighbour.send(self.neighbour.pieces(bytes(3000))[:1])
        self.assert_echoes(DATAGRAM_BYTES_MAX)
        self.assertEqual(self.world.value("6 * 7"), "42")

    def test_connection_in_pieces_is_refused(self):
        """The kernel keeps strangers from some ports, and looks for whole headers."""
        source = (self.neighbour.tap.mac, NEIGHBOUR_ADDRESS, 5001)
        world = (self.neighbour.world_mac, WORLD_ADDRESS, 7000)
        segment = tcp_frame(source, world, 1000, 0, Tap.SYN)[34:]
        self.neighbour.send([self.neighbour.piece(MORE, segment[:8], protocol=6),
                             self.neighbour.piece(1, segment[8:], protocol=6)])
        self.neighbour.send(self.neighbour.pieces(b"after it"))
        while (frame := self.neighbour.tap.receive(DEADLINE_S))[23] != UDP:
            self.assertNotEqual(frame[23], 6, "the world answers")

    def test_pieces_that_no_datagram_has_stop_nothing(self):
        seed = random.randrange(1 << 32)
        chance = random.Random(seed)
        for _ in range(3000):
            start = chance.choice((0, 1, 2, 3, 185, 370, 8189, 8190, 8191, chance.randrange(8192)))
            count = chance.choice((0, 1, 8, 16, 24, 1480, chance.randrange(1481)))
            self.neighbour.send([self.neighbour.piece(
                start | chance.choice((0, MORE)), b"\x08" + bytes(count - 1) if count else b"",
                chance.choice((UDP, ICMP)), chance.randrange(3))])
        # A packet of more than IPv4's 65535 bytes, whose middle piece says that it is the last one.
        for start in range(0, 8192, 185):
            count = min(PIECE_BYTES, 65535 - start * 8)
            self.neighbour.send([self.neighbour.piece(start | MORE * (start != 185), bytes(count))])
        self.neighbour.send(self.neighbour.pieces(b"after it"))
        self.assertEqual(self.neighbour.receive(), b"after it", f"seed {seed}")
