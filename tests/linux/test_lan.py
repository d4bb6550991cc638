"""Broadcast, multicast, ICMP and socket options, as a neighbour on the LAN sees them.

world_run passes all frames; tests/qemu/network/test_multicast.py has the node's filter."""

import os
import struct
import unittest

import wire6
from puppet import PuppetWorld
from wire import BROADCAST, checksum, ip_frame, segment_of, tcp_frame, udp_frame
from world import DEADLINE_S

WORLD, PEER, SUBNET, GROUP = "10.0.2.15", "10.0.2.77", "10.0.2.255", "224.0.0.251"
ICMP, TCP = 1, 6


def icmp(kind, rest):
    return struct.pack("!BxH", kind, checksum(bytes([kind, 0]) + rest)) + rest


class Lan(unittest.TestCase):
    def setUp(self):
        self.world = PuppetWorld()
        self.addCleanup(self.world.stop)
        self.do = self.world.do
        self.tap = wire6.Neighbour6(self.world.neighbour_path, DEADLINE_S)
        self.addCleanup(self.tap.close)
        self.tap.address = PEER
        self.tap.world_mac = self.mac = self.tap.resolve(WORLD)

    def send(self, to, data, source=PEER):
        self.tap.send(udp_frame((self.tap.mac, source, 9), (BROADCAST, to, 5353), data))

    def next_frame(self, protocol):
        while frame := self.tap.receive(DEADLINE_S):
            if frame[12:14] == b"\x08\x00" and frame[23] == protocol:
                return frame
        self.fail("the world sends nothing")

    def test_a_socket_gets_broadcasts_and_its_groups_also_after_an_update(self):
        self.do("u = socket(AF_INET6, SOCK_DGRAM); u.bind(('::', 5353))\n"
                f"u.setsockopt(0, IP_ADD_MEMBERSHIP, inet_aton('{GROUP}') + bytes(4))\n"
                "u.setsockopt(41, IPV6_JOIN_GROUP, inet_pton(AF_INET6, 'ff02::fb') + bytes(4))")
        self.world.renew()
        self.send("224.0.0.252", b"another group")
        self.send(GROUP, b"forged", source="127.0.0.1")
        self.send(GROUP, b"group")
        self.send(SUBNET, b"subnet")
        self.send("255.255.255.255", b"as for DHCP", source="0.0.0.0")
        for group in "ff02::fc", "ff02::fb":
            self.tap.say(group, wire6.UDP, struct.pack("!4H", 9, 5353, 16, 0) + group.encode())
        self.assertEqual(self.do("[u.recv(99) for _ in range(4)]"),
                         [b"group", b"subnet", b"as for DHCP", b"ff02::fb"])

    def test_a_broadcast_comes_in_fragments_and_names_the_address_to_answer_from(self):
        self.do("u = socket(type=SOCK_DGRAM); u.bind(('', 5353)); u.setsockopt(0, 8, 1)")
        data = os.urandom(2000)
        whole = struct.pack("!4H", 9, 5353, 8 + len(data), 0) + data
        for place, piece in (0x2000, whole[:1200]), (1200 // 8, whole[1200:]):
            frame = bytearray(ip_frame((self.tap.mac, PEER), (BROADCAST, SUBNET), wire6.UDP, piece))
            frame[20:22], frame[24:26] = struct.pack("!H", place), bytes(2)
            frame[24:26] = struct.pack("!H", checksum(bytes(frame[14:34])))
            self.tap.send(frame)
        packet_info = bytes([2, 0, 0, 0, 10, 0, 2, 15, 10, 0, 2, 255])
        self.assertEqual(self.do("u.recvmsg(4000, 99)[:2]"), (data, [(0, 8, packet_info)]))

    def test_a_socket_that_is_bound_to_a_device_gets_only_its_datagrams(self):
        self.do("both = [socket(type=SOCK_DGRAM) for _ in range(2)]\n"
                "for u, name in zip(both, (b'lo', b'eth0')):\n"
                "    u.setsockopt(SOL_SOCKET, SO_BINDTODEVICE, name); u.bind(('', 5353))\n0")
        self.send(WORLD, b"one")
        self.send(SUBNET, b"all")
        self.assertEqual(self.do("both[1].recv(9), both[1].recv(9)"), (b"one", b"all"))
        self.do("both[0].sendto(b'own', ('127.0.0.1', 5353))")
        self.assertEqual(self.do("both[0].recv(9)"), b"own")
        self.assertEqual(self.do(f"both[0].sendto(b'x', ('{PEER}', 9))"), "ENETUNREACH")

    def test_an_ordinary_user_leaves_groups_to_root(self):
        self.do("kept = []\n"
                "def join():\n"
                "    u, group = socket(type=SOCK_DGRAM), bytes([239, 0, 0, len(kept)])\n"
                "    u.setsockopt(0, IP_ADD_MEMBERSHIP, group + bytes(4)); kept.append(u)\n0")
        for user, count in (1000, 28), (0, 64):
            self.assertEqual(self.do(f"os.seteuid({user})\nwhile True: join()"), "ENOBUFS")
            self.assertEqual(self.do("len(kept)"), count)
        self.assertIsNone(self.do("kept.clear()\njoin()"))

    def test_an_echo_socket_gets_replies_and_errors(self):
        request = bytes([8]) + bytes(7) + b"ping"
        self.do("p = socket(AF_INET, SOCK_DGRAM, IPPROTO_ICMP); p.setsockopt(0, 11, 1)")
        self.do(f"p.sendto({request}, ('{PEER}', 0))")
        sent = self.next_frame(ICMP)
        self.assertEqual(checksum(sent[34:]), 0)
        ends = (self.tap.mac, PEER), (self.mac, WORLD)
        self.tap.send(ip_frame(*ends, ICMP, icmp(0, bytes(4) + b"of another socket")))
        self.tap.send(ip_frame(*ends, ICMP, icmp(0, sent[38:])))
        self.assertEqual(self.do("p.recv(99)[8:]"), b"ping")
        self.tap.send(ip_frame(*ends, ICMP, icmp(11, bytes(4) + sent[14:])))
        self.assertEqual(self.do("p.recv(99)"), "EHOSTUNREACH")
        self.assertEqual(self.do("p.recv(99, MSG_ERRQUEUE)"), sent[34:])

    def test_icmpv6_sockets_get_replies(self):
        for kind in "SOCK_DGRAM", "SOCK_RAW":
            self.do(f"p = socket(AF_INET6, {kind}, IPPROTO_ICMPV6)")
            self.do("p.sendto(bytes([128]) + bytes(7) + b'ping', ('fe80::77', 0, 0, 2))")
            sent = self.tap.wait(lambda one: one.kind == wire6.ECHO_REQUEST)
            self.tap.say(sent.source, wire6.ICMP, bytes([129, 0, 0, 0]) + sent.content[4:])
            self.assertEqual(self.do("while (got := p.recv(99))[0] != 129: pass\ngot[8:]"), b"ping")

    def test_ipv6_mtu_limits_fragments(self):
        self.do("u = socket(AF_INET6, SOCK_DGRAM); u.setsockopt(41, 24, 1280)")
        self.do("u.sendto(bytes(1400), ('fe80::77', 9, 0, 2))")
        pieces = [self.tap.wait(lambda one: one.protocol == wire6.PIECE) for _ in range(2)]
        self.assertEqual([(len(one.whole), one.content[2:4].hex()) for one in pieces],
                         [(1280, "0001"), (224, "04d0")])

    def test_tcp_options_shape_segments_and_give_up_a_silent_peer(self):
        self.do("c = socket(); c.setblocking(False); c.setsockopt(0, IP_TTL, 7)\n"
                f"c.setsockopt(6, TCP_MAXSEG, 100); c.connect_ex(('{PEER}', 80))")
        first = segment_of(self.next_frame(TCP))
        self.tap.send(tcp_frame((self.tap.mac, PEER, 80), (self.mac, WORLD, first.source_port), 0,
                                first.sequence + 1, self.tap.SYN | self.tap.ACK))
        self.do("select.select([], [c], []); c.setsockopt(6, TCP_USER_TIMEOUT, 3000)\n"
                "from time import monotonic; began = monotonic()\nc.send(bytes(300))")
        while not segment_of(frame := self.next_frame(TCP)).payload:
            pass
        self.assertEqual((len(segment_of(frame).payload), frame[22]), (100, 7))
        while (result := self.do("c.recv(1)")) == "EAGAIN":
            self.assertLess(self.do("c.getsockopt(6, TCP_INFO, 8)[2]"), 5, "retransmissions")
            self.world.command("forward 500")
        self.assertEqual((result, self.do("monotonic() - began > 2.5")), ("ETIMEDOUT", True))
