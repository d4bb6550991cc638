"""The list of open ports, as a neighbour on the LAN sees it.

tests/qemu/network/test_open_ports_command.py has the command, failovers and restores."""

import ipaddress
import struct
import unittest

import system_files
import test_bridge
import wire6
from puppet import PuppetWorld
from wire import BROADCAST, Tap, checksum, ip_frame, segment_of
from wire6 import PIECE, TCP, UDP
from world import DEADLINE_S

WORLD, PEER, OTHER, SUBNET = "10.0.2.15", "10.0.2.77", "10.0.2.88", "10.0.2.255"
PEER6, OTHER6 = "fe80::77", "fe80::88"
FILE, ICMP, MORE = "/etc/eidolon/open-ports", 1, 0x2000
HELPERS = """
def udp(port):
    one = socket(AF_INET6, SOCK_DGRAM | SOCK_NONBLOCK)
    one.bind(("::", port))
    return one
def tcp(port):
    return create_server(("::", port), family=AF_INET6, dualstack_ipv6=True)
def drain(one):
    return [one.recv(9999)] + drain(one) if select.select([one], [], [], 0)[0] else []
None"""


def rule(protocol, first, last=None, source=None):
    network = source and ipaddress.ip_network(source)
    address, bits = (network.network_address.packed, network.prefixlen) if source else (b"", 0)
    return struct.pack("<16sHHBBBx", address, first, last or first, protocol, len(address), bits)


def stored(*rules, filters=True):
    return (b"ORT1" + struct.pack("<HH", filters, len(rules)) + b"".join(rules)).ljust(3080, b"\0")


def datagram(source_port, port, data):
    return struct.pack("!4H", source_port, port, 8 + len(data), 0) + data


class OpenPorts(unittest.TestCase):
    def setUp(self):
        self.world = PuppetWorld(system_files.python("ctypes", "fcntl"))
        self.addCleanup(self.world.stop)
        self.do = self.world.do
        self.do(HELPERS)
        self.tap = wire6.Neighbour6(self.world.neighbour_path, DEADLINE_S)
        self.addCleanup(self.tap.close)
        self.tap.address = PEER
        self.tap.world_mac = self.tap.resolve(WORLD)
        self.world6 = wire6.address_of("fe80::", self.tap.world_mac)
        self.tap.ask_for(self.world6)
        self.tap.ping(self.world6)
        self.source_port = 20000

    def request(self, data):
        client = self.world.connect(first=data)
        self.addCleanup(client.close)
        return client.read_to_end()

    def upload(self, content):
        tar = system_files.archive({f"{FILE}.next": content})
        self.request(b"files %d\n" % len(tar) + tar)
        return self.request(b"set open-ports-next\n")

    def allow(self, *rules, **more):
        self.assertEqual(self.upload(stored(*rules, **more)), b"p 1\nx 0\n")

    def send(self, source, protocol, content, fragment=0, to=WORLD):
        if ":" in source:
            return self.tap.say(self.world6, protocol, content, source=source)
        mac = self.tap.world_mac if to == WORLD else BROADCAST
        frame = bytearray(ip_frame((self.tap.mac, source), (mac, to), protocol, content))
        frame[20:22], frame[24:26] = struct.pack("!H", fragment), bytes(2)
        frame[24:26] = struct.pack("!H", checksum(bytes(frame[14:34])))
        if protocol == TCP:
            pseudo = bytes(frame[26:34]) + struct.pack("!HH", TCP, len(content))
            frame[50:52] = struct.pack("!H", checksum(pseudo + content))
        return self.tap.send(frame)

    def settle(self):
        """What the world sends before it answers a ping, and so has taken all earlier frames."""
        self.send(PEER, ICMP, b"\x08\0\xf7\xff" + bytes(4))
        frames = []
        while frame := self.tap.receive(DEADLINE_S):
            if frame[12:14] == b"\x08\0" and frame[23] == ICMP and frame[34] == 0:
                return frames
            frames.append(frame)
        self.fail("the world answers no ping")

    def answers(self, source, port):
        """Whether a SYN gets any answer, a reset too."""
        self.source_port += 1
        self.send(source, TCP, struct.pack("!HH8xBBH4x", self.source_port, port, 80, Tap.SYN, 999))
        segments = [wire6.Packet(frame).segment() if frame[12] == 0x86 and frame[20] == TCP
                    else segment_of(frame) for frame in self.settle()]
        return any(each and each.destination_port == self.source_port for each in segments)

    def received(self, name="u"):
        self.settle()
        return self.do(f"drain({name})")

    def test_tcp_is_open_by_port_range_and_source(self):
        self.do("servers = [tcp(port) for port in (80, 81, 50000)]")
        self.allow(rule(TCP, 80), rule(UDP, 81), rule(TCP, 90, 92),
                   rule(TCP, 100, source="10.0.2.76/31"), rule(TCP, 101, source="10.0.2.78/31"),
                   rule(TCP, 102, source="fe80::70/125"), rule(TCP, 103, source="fe80::78/125"),
                   rule(TCP, 104, source="0.0.0.0/0"), rule(TCP, 105, source="::/0"))
        self.world.renew()
        ports = [22, 80, 81, *range(89, 94), *range(100, 106), 50000]
        for source, wanted in (PEER, [100, 104]), (PEER6, [102, 105]):
            self.assertEqual([port for port in ports if self.answers(source, port)],
                             [22, 80, 90, 91, 92, *wanted])
        self.allow(filters=False)
        self.assertTrue(self.answers(PEER, 50000))

    def test_established_and_local_connections_work_on_a_closed_port(self):
        self.do("server = tcp(81)")
        connection = wire6.Connection6(self.tap, self.world6, 81)
        self.do("accepted = server.accept()[0]")
        self.allow()
        self.assertFalse(self.answers(PEER6, 81))
        connection.say(Tap.ACK, b"still here")
        self.assertEqual(self.do("accepted.recv(99)"), b"still here")
        self.assertIsNone(self.do(f"for to in '127.0.0.1', '::1', '{WORLD}': "
                                  "create_connection((to, 81))"))

    def test_udp_is_open_by_rule_and_an_ephemeral_port_is_not(self):
        self.do("u, high = udp(53), udp(0)")
        port = self.do("high.getsockname()[1]")
        self.allow(rule(UDP, 53, source=PEER), rule(UDP, 53, source=PEER6), rule(TCP, port))
        for source in PEER, OTHER, PEER6, OTHER6:
            for to in 53, port:
                self.send(source, UDP, datagram(53, to, source.encode()))
        self.send(OTHER, UDP, datagram(9, 53, b"broadcast"), to=SUBNET)
        self.assertEqual(self.received(), [PEER.encode(), PEER6.encode()])
        self.assertEqual(self.received("high"), [])

    def test_only_the_peer_replies_to_a_datagram_and_not_for_ever(self):
        self.allow()
        self.do("u = udp(123)")
        for peer, other, prefix in (PEER, OTHER, "::ffff:"), (PEER6, OTHER6, ""):
            self.do(f"u.sendto(bytes(2000), ('{prefix}{peer}', 123, 0, 2))")
            self.settle()
            for source, port in (peer, 123), (peer, 124), (other, 123):
                self.send(source, UDP, datagram(port, 123, f"{source} {port}".encode()))
            self.assertEqual(self.received(), [f"{peer} 123".encode()])
        self.do(f"c = udp(124); c.connect(('::ffff:{PEER}', 123))")
        self.world.command("forward 181000")
        for port in 123, 124:
            self.send(PEER, UDP, datagram(123, port, b"late"))
        self.assertEqual((self.received(), self.received("c")), ([], [b"late"]))

    def test_a_container_gets_replies_and_its_published_port_needs_a_rule(self):
        self.allow(rule(TCP, 8080))
        self.do(test_bridge.PRELUDE)
        self.do("a = join(2); server, u = listen(a, 80), udp(a)\n"
                f"publish(a, 8080, 80); publish(a, 8081, 80); u.sendto(b'?', ('{PEER}', 53))\n"
                f"meet(call(world, '{WORLD}', 8081), server)")
        port, = struct.unpack("!H", self.settle()[-1][34:36])
        self.send(PEER, UDP, datagram(53, port, b"reply"))
        self.assertEqual(self.received(), [b"reply"])
        self.assertEqual((self.answers(PEER, 8080), self.answers(PEER, 8081)), (True, False))

    def test_a_client_s_broadcast_gets_replies_but_a_server_s_opens_nothing(self):
        self.allow()
        self.do("u, client = udp(137), udp(0)\nfor one in u, client:\n"
                "    one.setsockopt(SOL_SOCKET, SO_BROADCAST, 1)\n"
                f"    one.sendto(b'?', ('::ffff:{SUBNET}', 9))\nNone")
        for port in 137, self.do("client.getsockname()[1]"):
            self.send(OTHER, UDP, datagram(10, port, b"here"))
        self.assertEqual((self.received(), self.received("client")), ([], [b"here"]))

    def test_fragments_and_extension_headers_reach_only_open_ports(self):
        self.do("u, closed = udp(53), udp(54)")
        self.allow(rule(UDP, 53))
        for port in 53, 54:
            whole = datagram(0x8000, port, bytes(24))  # it also reads as an echo request
            whole6 = wire6.with_checksum(PEER6, self.world6, UDP, whole)
            self.send(PEER, UDP, whole[16:], 2)
            self.send(PEER, UDP, whole[:16], MORE)
            for number, first in enumerate((UDP, wire6.ICMP)):
                self.send(PEER6, PIECE, struct.pack("!BxHHH", UDP, 16, port, number) + whole6[16:])
                self.send(PEER6, PIECE, struct.pack("!BxHHH", first, 1, port, number) + whole6[:16])
            self.send(PEER6, 60, bytes([UDP, 0, 1, 4, 0, 0, 0, 0]) + whole6)
        self.assertEqual((self.received(), self.received("closed")), ([bytes(24)] * 2, []))

    def test_an_invalid_list_changes_nothing(self):
        self.allow(rule(TCP, 80))
        too_long = rule(TCP, 81, source=PEER)[:-2] + bytes([33, 0])
        for content in b"", bytes(3080), stored(too_long), stored()[:6] + b"\x81" + bytes(3073):
            self.assertIn(b"has not arrived", self.upload(content))
        self.assertEqual(self.request(b"set open-ports\n"), b"p 1\nx 0\n" + stored(rule(TCP, 80)))
