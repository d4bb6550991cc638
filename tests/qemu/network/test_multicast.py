"""Broadcast and multicast on the LAN: the node's filter, and its reports of the world's groups."""

import socket
import struct
import time

import wire6
from lab import DEADLINE_S, TestCase
from sets import release
from wire import BROADCAST, checksum, ip_frame, udp_frame

WORLD, SUBNET, GROUP, GROUP6, PORT = "10.77.0.100", "10.77.0.255", "239.1.2.3", "ff02::123", 5353
ICMP, IGMP, MLD_REPORT, IGMP_REPORT, IGMP_LEAVE = 1, 2, 131, 0x16, 0x17
UNWANTED = 200  # frames of each kind

LISTEN = f"""
from socket import *
u = socket(AF_INET6, SOCK_DGRAM)
u.bind(("::", {PORT}))
u.setsockopt(IPPROTO_IP, IP_ADD_MEMBERSHIP, inet_aton("{GROUP}") + bytes(4))
u.setsockopt(IPPROTO_IPV6, IPV6_JOIN_GROUP, inet_pton(AF_INET6, "{GROUP6}") + bytes(4))

def frames():
    return int(open("/proc/net/dev").read().split("eth0:")[1].split()[1])
"""


def is_igmp(kind):
    return lambda frame: (frame[23] == IGMP and frame[38] == kind and
                          frame[42:46] == socket.inet_aton(GROUP) and
                          checksum(frame[14:38]) == checksum(frame[38:46]) == 0)


def is_mld_report(frame):
    if frame[12:14] != b"\x86\xdd":
        return False
    report = bytes([MLD_REPORT]) + bytes(7) + wire6.packed(GROUP6)
    return frame[62:] == wire6.with_checksum(wire6.Packet(frame).source, GROUP6, wire6.ICMP, report)


@release
class Multicast(TestCase):
    def attach(self):
        self.tap = wire6.Neighbour6(self.nodes.command("port").strip(), DEADLINE_S)
        self.addCleanup(self.tap.close)
        self.tap.resolve(WORLD)

    def python(self, source):
        return self.nodes.execute(source, session="listener").strip()

    def wait_frame(self, wanted):
        deadline = time.monotonic() + DEADLINE_S
        while frame := self.tap.receive(deadline - time.monotonic()):
            if len(frame) >= 46 and wanted(frame):
                return frame
        self.fail("the frame did not come")

    def wait_reports(self):
        for _ in range(2):  # each is repeated once
            self.wait_frame(is_igmp(IGMP_REPORT))
            self.wait_frame(is_mld_report)

    def send(self, to, port):
        data = to.encode()
        if ":" in to:
            self.tap.say(to, wire6.UDP, struct.pack("!4H", 9, port, 8 + len(data), 0) + data)
        else:
            source = self.tap.mac, self.tap.address, 9
            self.tap.send(udp_frame(source, (BROADCAST, to, port), data))

    def query(self):
        self.tap.send(ip_frame((self.tap.mac, self.tap.address), (BROADCAST, "224.0.0.1"), IGMP,
                               bytes.fromhex("1164ee9b00000000")))
        self.wait_frame(is_igmp(IGMP_REPORT))

    def assert_world_receives(self):
        for to in SUBNET, GROUP, GROUP6:
            self.send(to, PORT)
            self.assertEqual(self.python("print(u.recv(99).decode())"), to)

    def assert_echo_replies_pass(self):
        self.tap.world_mac = self.tap.resolve(WORLD)
        self.python("p = socket(AF_INET, SOCK_DGRAM, IPPROTO_ICMP)\n"
                    f"p.sendto(bytes([8]) + bytes(7), ('{self.tap.address}', 0))")
        rest = self.wait_frame(lambda frame: frame[23] == ICMP and frame[34] == 8)[38:42]
        self.tap.send(ip_frame((self.tap.mac, self.tap.address), (self.tap.world_mac, WORLD), ICMP,
                               struct.pack("!2xH", checksum(rest)) + rest))
        self.assertEqual(self.python("print(p.recv(99)[0])"), "0")
        self.python("p = socket(AF_INET6, SOCK_DGRAM, IPPROTO_ICMPV6)\n"
                    "p.sendto(bytes([128]) + bytes(7), ('ff02::1', 0))")
        sent = self.tap.wait(lambda one: one.kind == wire6.ECHO_REQUEST)
        self.tap.say(sent.source, wire6.ICMP, bytes([wire6.ECHO_REPLY, 0, 0, 0]) + sent.content[4:])
        self.assertEqual(self.python("print(p.recv(99)[0])"), str(wire6.ECHO_REPLY))

    def test_the_world_gets_only_what_it_asked_for_also_after_a_failover(self):
        self.nodes = self.cluster()
        self.attach()
        self.python(LISTEN)
        self.wait_reports()
        self.assert_world_receives()
        self.assert_echo_replies_pass()

        self.python("before = frames()")
        for _ in range(UNWANTED):
            for to in SUBNET, GROUP, GROUP6:
                self.send(to, PORT + 1)
            for to in "239.1.2.4", "ff02::124":
                self.send(to, PORT)
            self.query()
        self.assertLess(int(self.python("print(frames() - before)")), UNWANTED)

        self.attach()
        self.nodes.kill(self.nodes.host())
        self.wait_reports()
        self.assert_world_receives()
        self.python("u.close()")
        self.wait_frame(is_igmp(IGMP_LEAVE))
