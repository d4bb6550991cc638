"""A neighbour that speaks IPv6 at a tap (wire.py): as little of it as tests need."""

import socket
import struct
import time

from wire import Segment, Tap, checksum

TCP, UDP, PIECE, ICMP = 6, 17, 44, 58
UNREACHABLE, TOO_BIG, ECHO_REQUEST, ECHO_REPLY = 1, 2, 128, 129
ROUTER_QUESTION, ROUTER_ADVERTISEMENT, QUESTION, ADVERTISEMENT = 133, 134, 135, 136
CHECKSUM_AT = {TCP: 16, UDP: 6, ICMP: 2}
ALL_NODES = "ff02::1"


def packed(address):
    return socket.inet_pton(socket.AF_INET6, address)


def address_of(prefix, mac):
    """The one that a machine makes of its hardware address."""
    end = bytes([mac[0] ^ 2]) + mac[1:3] + b"\xff\xfe" + mac[3:]
    return socket.inet_ntop(socket.AF_INET6, packed(prefix)[:8] + end)


def with_checksum(source, target, protocol, content):
    at = CHECKSUM_AT[protocol]
    pseudo = packed(source) + packed(target) + struct.pack("!II", len(content), protocol)
    return content[:at] + struct.pack("!H", checksum(pseudo + content) or 0xFFFF) + content[at + 2:]


class Packet:
    """`kind`: that of a message of ICMP. `whole`: from its head on."""

    def __init__(self, frame):
        self.mac, self.protocol = frame[6:12], frame[20]
        self.source, self.target = (socket.inet_ntop(socket.AF_INET6, frame[at:at + 16])
                                    for at in (22, 38))
        self.whole = frame[14:54 + struct.unpack("!H", frame[18:20])[0]]
        self.content = self.whole[40:]
        self.kind = self.content[0] if self.protocol == ICMP else None

    def segment(self):
        head = struct.pack("!BxH16x", 0x45, 20 + len(self.content))
        return Segment(bytes(14) + head + self.content)


class Neighbour6(Tap):
    """It answers who asks for it, while it waits for something."""

    def __init__(self, path, seconds, address="fe80::77"):
        super().__init__(path)
        self.address6, self.seconds, self.world_mac = address, seconds, None

    def frame(self, target, protocol, content, source=None):
        source = source or self.address6
        if protocol in CHECKSUM_AT:
            content = with_checksum(source, target, protocol, content)
        mac = b"\x33\x33" + packed(target)[12:] if target.startswith("ff") else self.world_mac
        head = struct.pack("!IHBB", 6 << 28, len(content), protocol, 255)
        return mac + self.mac + b"\x86\xdd" + head + packed(source) + packed(target) + content

    def say(self, *what, **more):
        self.send(self.frame(*what, **more))

    def packets(self, seconds):
        """Those that come in so long."""
        deadline = time.monotonic() + seconds
        while frame := self.receive(max(0, deadline - time.monotonic())):
            if frame[12:14] != b"\x86\xdd":
                continue
            packet = Packet(frame)
            if packet.kind == QUESTION and packet.content[8:24] == packed(self.address6):
                self.say(packet.source, ICMP, bytes([ADVERTISEMENT, 0, 0, 0, 0x60, 0, 0, 0]) +
                         packed(self.address6) + b"\2\1" + self.mac)
            yield packet

    def wait(self, wanted):
        for packet in self.packets(self.seconds):
            if wanted(packet):
                return packet
        raise AssertionError("the world does not say it")

    def ask_for(self, address):
        """Its hardware address."""
        group = socket.inet_ntop(socket.AF_INET6, packed("ff02::1:ff00:0")[:13] +
                                 packed(address)[13:])
        self.say(group, ICMP, bytes([QUESTION]) + bytes(7) + packed(address) + b"\1\1" + self.mac)
        answer = self.wait(lambda packet: packet.kind == ADVERTISEMENT and
                           packet.target == self.address6 and packet.source == address)
        return answer.content[26:32]

    def ping(self, address):
        self.say(address, ICMP, bytes([ECHO_REQUEST]) + bytes(7) + b"ping")
        self.wait(lambda packet: packet.kind == ECHO_REPLY and packet.source == address)

    def advertise(self, router_s, prefix=None, prefix_s=0, source=None):
        """As a router."""
        message = struct.pack("!B3xBBH8x", ROUTER_ADVERTISEMENT, 64, 0, router_s)
        message += b"\1\1" + self.mac
        if prefix:
            message += struct.pack("!4BII4x", 3, 4, 64, 0xC0, prefix_s, prefix_s) + packed(prefix)
        self.say(ALL_NODES, ICMP, message, source=source)


class Connection6:
    """Of TCP, to the world, for a few bytes at a time."""

    def __init__(self, neighbour, address, port):
        self.neighbour, self.address, self.port = neighbour, address, port
        self.sent, self.received = 1000, 0
        self.say(Tap.SYN)
        self.first = self.wait(lambda segment: segment.flags & (Tap.SYN | Tap.RST))
        self.sent, self.received = self.sent + 1, self.first.sequence + 1
        if self.first.flags & Tap.SYN:
            self.say(Tap.ACK)

    def say(self, flags, data=b""):
        head = struct.pack("!HHIIBBH4x", 40000, self.port, self.sent, self.received % (1 << 32),
                           5 << 4, flags, 65535)
        self.neighbour.say(self.address, TCP, head + data)
        self.sent += len(data)

    def wait(self, wanted):
        def is_it(packet):
            return (packet.protocol == TCP and packet.segment().source_port == self.port and
                    wanted(packet.segment()))
        return self.neighbour.wait(is_it).segment()

    def receive(self):
        segment = self.wait(lambda one: one.payload and one.sequence == self.received % (1 << 32))
        self.received += len(segment.payload)
        self.say(Tap.ACK)
        return segment.payload
