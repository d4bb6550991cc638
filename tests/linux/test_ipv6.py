"""IPv6 between a world and others, and what programs are told of addresses and routes.

world_run's libslirp is a router that answers when it is asked; the neighbour can be another one."""

import json
import os
import random
import shutil
import socket
import struct
import unittest

import system_files
import wire6
from puppet import PuppetWorld
from wire6 import ICMP, PIECE, TCP, UDP, Connection6, Neighbour6, address_of
from world import DEADLINE_S, wait_until

PREFIX, ROUTER, FAR = "fd00:2::", "fe80::2", "2001:db8:ffff::1"
OTHER_PREFIX = "2001:db8:7::"
DAY_MS = 86400 * 1000
IP, SS = (shutil.which(name, path="/usr/bin:/usr/sbin:/bin:/sbin") for name in ("ip", "ss"))


class Case(unittest.TestCase):
    FILES = ()
    maxDiff = None

    def setUp(self):
        self.world = PuppetWorld(system_files.programs(*self.FILES) if self.FILES else ())
        self.addCleanup(self.world.stop)
        self.do = self.world.do
        self.tap = Neighbour6(self.world.neighbour_path, DEADLINE_S)
        self.addCleanup(self.tap.close)
        self.tap.world_mac = self.mac = self.tap.resolve("10.0.2.15")
        self.near, self.own = address_of("fe80::", self.mac), address_of(PREFIX, self.mac)
        self.assertEqual(self.tap.ask_for(self.own), self.mac)

    def addresses(self):
        lines = self.do("open('/proc/net/if_inet6').readlines()")
        return {socket.inet_ntop(socket.AF_INET6, bytes.fromhex(line[:32])) for line in lines}

    def come_to_rest(self):
        def rests():
            list(self.tap.packets(0))
            return self.world.is_idle()
        self.world.pass_time(rests, "the world rests")


class Wire(Case):
    def test_no_program_shares_the_port_of_the_built_in_ssh_server(self):
        self.do("s = socket(AF_INET6); s.setsockopt(IPPROTO_IPV6, IPV6_V6ONLY, 1)")
        self.assertEqual(self.do("s.bind(('::', 22))"), "EADDRINUSE")

    def test_a_neighbours_address_is_taken_from_the_option_of_that_type(self):
        nonce = b"\x0e\1" + b"\2wrong"
        head = bytes([wire6.QUESTION]) + bytes(7) + wire6.packed(self.own)
        cases = (("fe80::a", b"\1\0"), ("fe80::b", nonce),
                 ("fe80::c", nonce + b"\1\1" + self.tap.mac))
        for source, options in cases:
            self.tap.say(self.own, ICMP, head + options, source=source)
        answer = self.tap.wait(lambda packet: packet.kind == wire6.ADVERTISEMENT)
        self.assertEqual(answer.target, "fe80::c")

    def test_a_connection_goes_on_after_a_takeover_and_ends_in_another_history(self):
        self.tap.ping(self.near)
        self.assertTrue(Connection6(self.tap, self.own, 7000).first.flags & self.tap.RST)
        self.do("s = create_server(('::', 80), family=AF_INET6)")
        peer = Connection6(self.tap, self.own, 80)
        self.assertEqual(self.do("c, who = s.accept()\nwho, c.getsockname()"),
                         (("fe80::77", 40000, 0, 2), (self.own, 80, 0, 0)))
        peer.say(self.tap.ACK, b"one")
        self.assertEqual(self.do("c.send(c.recv(9))"), 3)
        self.assertEqual(peer.receive(), b"one")
        self.do(f"inner = create_connection(('{self.own}', 80)); other = s.accept()[0]")
        self.come_to_rest()
        list(self.tap.packets(0))

        self.world.command("resume")
        for address in self.near, self.own:
            self.tap.wait(lambda one: one.kind == wire6.ADVERTISEMENT and one.source == address)
        for _ in range(4):  # by which a peer sends again at once
            peer.wait(lambda segment: segment.acknowledge == peer.sent)
        self.do("c.send(b'two')")
        self.assertEqual(peer.receive(), b"two")

        self.come_to_rest()
        self.world.command("history 7")
        self.world.puppet.close()
        self.world.rest()
        self.assertFalse([one for one in self.tap.packets(0) if one.protocol == TCP])
        peer.say(self.tap.ACK, b"three")
        peer.wait(lambda segment: segment.flags & self.tap.RST)
        self.assertIn(f"{wire6.packed(self.own).hex()} 02 40 00 00", self.world.run(
            f"{system_files.PYTHON} -c print(open('/proc/net/if_inet6').read())"))

    def test_datagrams_come_and_go_in_pieces_and_errors_are_told(self):
        data = random.randbytes(3000)
        self.do("u = socket(AF_INET6, SOCK_DGRAM); u.bind(('::', 53))")
        whole = wire6.with_checksum(self.tap.address6, self.near, UDP,
                                    struct.pack("!4H", 9, 53, 8 + len(data), 0) + data)
        for at in (2400, 0, 1200):
            head = struct.pack("!BxHI", UDP, at | (at < 2400), 1)
            self.tap.say(self.near, PIECE, head + whole[at:at + 1200])
        self.assertEqual(self.do("data, who = u.recvfrom(4000); u.sendto(data, who)\nwho"),
                         ("fe80::77", 9, 0, 2))
        pieces = [self.tap.wait(lambda one: one.protocol == PIECE) for _ in range(3)]
        self.assertEqual(b"".join(one.content[8:] for one in pieces)[8:], data)
        self.assertEqual(pieces[0].source, self.near)

        self.assertEqual(self.do("u.connect(who); u.send(b'a')\nu.send(b'b')"), 1)
        sent = self.tap.wait(lambda one: one.protocol == UDP)
        self.tap.say(self.near, ICMP, bytes([wire6.UNREACHABLE, 4]) + bytes(6) + sent.whole)
        self.assertEqual(self.do("u.recv(9)"), "ECONNREFUSED")

    def test_a_connection_fails_at_once_where_no_route_leads(self):
        self.tap.advertise(0, source=ROUTER)
        self.tap.ping(self.own)
        self.assertEqual(self.do(f"socket(AF_INET6).connect(('{FAR}', 80))"), "ENETUNREACH")
        self.assertEqual(self.do(f"socket(AF_INET6, SOCK_DGRAM).connect(('{FAR}', 80))"),
                         "ENETUNREACH")
        self.tap.advertise(1800)
        self.tap.ping(self.own)
        self.do(f"c = socket(AF_INET6); c.setblocking(False); c.connect_ex(('{FAR}', 80))")
        first = self.tap.wait(lambda one: one.protocol == TCP)
        self.assertEqual((first.source, first.target), (self.own, FAR))
        self.tap.say(self.own, ICMP, bytes([wire6.UNREACHABLE]) + bytes(7) + first.whole)
        self.assertEqual(self.do("select.select([], [c], []); c.recv(1)"), "ENETUNREACH")

    def test_lifetimes_wake_nobody_and_end_when_no_router_answers(self):
        other = address_of(OTHER_PREFIX, self.mac)
        self.tap.advertise(600, OTHER_PREFIX, 3600)
        self.tap.wait(lambda one: one.kind == wire6.ADVERTISEMENT and one.source == other)
        self.come_to_rest()
        self.world.command(f"forward {3 * DAY_MS}")
        self.assertEqual(self.addresses(), {"::1", self.near, self.own, other})
        self.tap.wait(lambda one: one.kind == wire6.ROUTER_QUESTION)
        self.come_to_rest()  # libslirp has answered, the neighbour has not
        self.world.command("forward 11000")
        self.assertEqual(self.addresses(), {"::1", self.near, self.own})
        self.come_to_rest()

    def test_whatever_comes_the_world_goes_on_and_comes_to_rest(self):
        seed = int(os.environ.get("SEED", random.randrange(1 << 32)))
        chance = random.Random(seed)
        self.do("s = create_server(('::', 80), family=AF_INET6)")
        Connection6(self.tap, self.own, 80)
        self.do("c = s.accept()[0]; c.send(bytes(3000))")
        quoted = self.tap.wait(lambda one: one.protocol == TCP).whole[:100]
        target, hardware = wire6.packed(self.own), b"\1\1" + self.tap.mac
        prefix = struct.pack("!4BII4x", 3, 4, 64, 0xC0, 5, 5) + wire6.packed(OTHER_PREFIX)
        models = [(ICMP, bytes([kind]) + bytes(7) + rest) for kind, rest in (
            (1, quoted), (128, b"ping"), (135, target + hardware), (136, target + hardware),
            (137, target * 2), (134, bytes(8) + hardware + prefix + b"\5\1\0\0\0\0\5\0"))]
        models += [(ICMP, struct.pack("!B3xI", 2, size) + quoted) for size in (8, 48, 1280)]
        models += [(PIECE, struct.pack("!BxHI", inner, place, 1) + b"\x80" + bytes(size))
                   for inner in (UDP, ICMP) for place in (1, 9, 16, 65520) for size in (7, 15)]
        for count in range(3000):
            protocol, content = chance.choice(models)
            content = bytearray(content[:chance.choice((999, 999, chance.randrange(4, 60)))])
            for _ in range(chance.randrange(3)):
                content[chance.randrange(len(content))] = chance.choice((0, 1, 255, count % 256))
            self.tap.say(self.own, protocol, bytes(content), source=f"fe80::{count % 50 + 9:x}")
            if count % 100 == 0:
                self.world.command(f"forward {chance.randrange(3000)}")
                list(self.tap.packets(0))
        wait_until(lambda: self.world.stats()["unread"] == 0, f"all has come; SEED={seed}")
        self.do("c.setsockopt(SOL_SOCKET, SO_LINGER, b'\\1' + bytes(7)); c.close()")
        self.come_to_rest()
        self.assertEqual(self.tap.ask_for(self.near), self.mac, f"SEED={seed}")


class Told(Case):
    FILES = (IP, SS)

    def ip(self, words, *keys):
        return [tuple(map(one.get, keys)) for one in json.loads(self.world.run(f"{IP} -j {words}"))]

    def test_programs_are_told_of_links_addresses_routes_and_sockets(self):
        self.assertEqual(self.ip("link", "ifindex", "ifname", "mtu", "address"),
                         [(1, "lo", 65536, "00:00:00:00:00:00"),
                          (2, "eth0", 1500, self.mac.hex(":"))])
        [(addresses,)] = self.ip("address show eth0", "addr_info")
        self.assertEqual([(one["local"], one["prefixlen"], one["scope"]) for one in addresses],
                         [("10.0.2.15", 24, "global"), (self.own, 64, "global"),
                          (self.near, 64, "link")])
        self.assertCountEqual(self.ip("route", "dst", "gateway"),
                              [("default", "10.0.2.2"), ("10.0.2.0/24", None)])
        self.assertCountEqual(self.ip("-6 route", "dst", "gateway"), [
            ("::1", None), (PREFIX + "/64", None), ("fe80::/64", None), ("default", ROUTER)])
        self.assertEqual(self.ip(f"route get {FAR}", "gateway", "prefsrc"), [(ROUTER, self.own)])
        self.assertIn("Operation not permitted", self.world.run(f"{IP} address add ::7 dev lo"))
        self.assertIn("does not exist", self.world.run(f"{IP} link show eth1"))
        self.assertEqual(self.do("if_nameindex()"), [(1, "lo"), (2, "eth0")])
        self.assertEqual(self.do("sorted(one[4][0] for one in "
                                 "getaddrinfo(None, 1, type=SOCK_STREAM, flags=AI_ADDRCONFIG))"),
                         ["127.0.0.1", "::1"])
        number = self.do("s = create_server(('::1', 80), family=AF_INET6)\ns.fileno()")
        self.assertRegex(self.world.run(f"{SS} -Hltnp"),
                         rf'^LISTEN +0 +0 +\[::1\]:80 .*"python3",pid=\d+,fd={number}\)\) *\n$')

    def test_a_datagram_to_another_machine_tells_its_source_and_is_no_failure(self):
        self.assertEqual(self.do("u = socket(AF_INET, SOCK_DGRAM); u.connect(('10.0.2.77', 9))\n"
                                 "u.send(b'a'), u.send(b'b'), u.getsockname()[0]"),
                         (1, 1, "10.0.2.15"))
