"""The world's interface on a VLAN, as programs see it.

world_run adds no tags and passes all frames; tests/qemu/hosts/test_vlan_hosts.py has the node."""

import socket
import struct
import unittest

import system_files
from puppet import PuppetWorld
from test_bridge import IP, PRELUDE
from wire import BROADCAST, Tap, checksum, ip_frame, udp_frame
from world import DEADLINE_S

FIRST, CLIENT = "10.0.2.15", "10.0.2.77"
OWN, DEVICE, SUBNET, ALL = "192.168.20.5", "192.168.20.9", "192.168.20.255", "255.255.255.255"
ICMP, TCP, UDP = 1, 6, 17
LISTED = "sorted(os.listdir('/sys/class/net'))"


class Vlan(unittest.TestCase):
    def setUp(self):
        self.world = PuppetWorld({**system_files.python("ctypes", "fcntl", "subprocess"),
                                  **system_files.programs(IP)})
        self.addCleanup(self.world.stop)
        self.do = self.world.do
        self.world.command(f"vlan 20:{OWN}/24")
        self.do(PRELUDE)
        self.tap = Tap(self.world.neighbour_path, DEVICE)
        self.addCleanup(self.tap.close)
        self.mac = self.tap.resolve(OWN)

    def ip(self, words):
        return self.do(f"import subprocess\nsubprocess.check_output({[IP, words]}, text=True)")

    def sent(self, protocol):
        """Source, destination and source port of the world's next such packet."""
        while frame := self.tap.receive(DEADLINE_S):
            if frame[12:14] == b"\x08\x00" and frame[23] == protocol:
                return (socket.inet_ntoa(frame[26:30]), socket.inet_ntoa(frame[30:34]),
                        int.from_bytes(frame[34:36], "big"))
        self.fail("the world sends nothing")

    def test_it_is_listed_until_it_is_removed(self):
        self.assertIn(f"inet {OWN}/24 brd {SUBNET} scope global eth1", self.ip("address"))
        self.assertIn(f"192.168.20.0/24 dev eth1 proto kernel scope link src {OWN}",
                      self.ip("route"))
        self.assertIn(f"{DEVICE} dev eth1", self.ip("neighbour"))
        for name in "dev", "route", "arp":
            self.assertIn("eth1", self.do(f"open('/proc/net/{name}').read()"))
        self.assertEqual(self.do(f"inside(join(2), lambda: {LISTED})"), ["eth0", "lo"])
        self.assertEqual(self.do(LISTED), ["eth0", "eth1", "lo"])
        self.assertEqual(self.do("f = open('/sys/class/net/eth1/ifindex')\nf.read()"), "3\n")
        self.do(f"s = listen(world, 502); c = call(world, '{OWN}', 502)")
        self.world.command("vlan 0:0.0.0.0/0")
        self.assertEqual(self.do("c.recv(1)"), "ECONNRESET")
        self.assertEqual(self.do(LISTED), ["eth0", "lo"])
        self.assertEqual(self.do("os.pread(f.fileno(), 9, 0)"), "ENODEV")
        self.assertEqual(self.do("if_nameindex()"), [(1, "lo"), (2, "eth0")])
        self.assertEqual(self.do(f"socket().bind(('{OWN}', 0))"), "EADDRNOTAVAIL")

    def test_the_arp_cache_holds_120_devices(self):
        devices = {f"192.168.20.{host}" for host in range(100, 220)}
        for self.tap.address in devices:
            self.tap.resolve(OWN)
        for listed in self.do("open('/proc/net/arp').read()"), self.ip("neighbour"):
            self.assertLessEqual(devices, set(listed.split()))

    def test_a_listener_follows_a_new_address(self):
        self.do(f"s = listen(world, 502, '{OWN}')")
        self.world.command("vlan 21:192.168.21.5/24")
        self.assertEqual(self.do("meet(call(world, '192.168.21.5', 502), s)[1]"), "192.168.21.5")

    def test_each_address_stays_on_its_network_also_after_an_update(self):
        self.world.renew()
        for source, target in (OWN, CLIENT), (FIRST, DEVICE), (OWN, "224.0.0.251"):
            self.assertEqual(self.do(f"u = socket(type=SOCK_DGRAM); u.bind(('{source}', 0))\n"
                                     f"u.sendto(b'', ('{target}', 9))"), "ENETUNREACH")
        self.do(f"c = socket(); c.setblocking(False); c.connect_ex(('{DEVICE}', 502))")
        self.assertEqual(self.sent(TCP)[:2], (OWN, DEVICE))

    def test_broadcasts_and_devices(self):
        self.do("a, b = both = [socket(type=SOCK_DGRAM) for _ in range(2)]\n"
                "for u, name in zip(both, (b'eth0', b'eth1')):\n"
                "    u.setsockopt(SOL_SOCKET, SO_BINDTODEVICE, name); u.bind(('', 47808))\n"
                "    u.setsockopt(SOL_SOCKET, SO_BROADCAST, 1); u.setsockopt(0, 8, 1)\n0")
        for source, target in (DEVICE, OWN), (DEVICE, SUBNET), (DEVICE, ALL), (CLIENT, ALL):
            self.tap.send(udp_frame((self.tap.mac, source, 9), (BROADCAST, target, 47808), b"?"))
        self.assertEqual(self.do("a.recvfrom(9)[1][0]"), CLIENT)
        for target in OWN, SUBNET, ALL:
            info = struct.pack("I4s4s", 3, socket.inet_aton(OWN), socket.inet_aton(target))
            self.assertEqual(self.do("b.recvmsg(9, 99)[1]"), [(0, 8, info)])
        for name, source, target in ("b", OWN, SUBNET), ("b", OWN, ALL), ("a", FIRST, ALL):
            self.do(f"{name}.sendto(b'!', ('{target}', 9))")
            self.assertEqual(self.sent(UDP)[:2], (source, target))
        self.assertEqual(self.do(f"a.sendto(b'', ('{DEVICE}', 9))"), "ENETUNREACH")

    def test_an_icmp_error_concerns_only_its_own_network(self):
        for name, source, target in ("a", FIRST, CLIENT), ("b", OWN, DEVICE):
            port = self.do(f"{name} = udp(world); {name}.connect(('{target}', 9))\n"
                           f"{name}.getsockname()[1]")
            rest = bytes(4) + udp_frame((self.mac, source, port), (self.mac, target, 9), b"")[14:]
            error = struct.pack("!BBH", 3, 3, checksum(b"\3\3" + rest)) + rest
            self.tap.send(ip_frame((self.tap.mac, DEVICE), (self.mac, OWN), ICMP, error))
        self.assertEqual(self.do("b.recv(1)"), "ECONNREFUSED")
        self.assertEqual(self.do("a.recv(1, MSG_DONTWAIT)"), "EAGAIN")

    def test_a_container_reaches_devices_but_not_the_terminal(self):
        self.do(f"a = join(2); u = udp(a); u.sendto(b'?', ('{DEVICE}', 9))")
        source, _, port = self.sent(UDP)
        self.assertEqual(source, OWN)
        self.tap.send(udp_frame((self.tap.mac, DEVICE, 9), (self.mac, OWN, port), b"!"))
        self.assertEqual(self.do("u.recvfrom(9)"), (b"!", (DEVICE, 9)))
        self.assertEqual(self.do(f"call(a, '{OWN}', 7000)"), "EACCES")
