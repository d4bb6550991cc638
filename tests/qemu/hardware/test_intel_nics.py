"""A node serves its world through each of Intel's NICs that QEMU emulates."""

import contextlib
import os
import socket
import struct

from lab import wait_until
from sets import release
from single_node import NIC, SingleNode
from wire import Tap, udp_frame
from world_program import hash64

ADDRESS, PEER, PORT, VLAN = "192.168.20.5", "192.168.20.9", 5000, 20
WORLD = "10.77.0.100"
ICR, RXT0 = 0xc0, 0x80
TAG = struct.pack("!HH", 0x8100, VLAN)
ECHO = f"""
import socket, threading
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("", {PORT}))
threading.Thread(target=lambda: s.sendto(*s.recvfrom(2000))).start()
"""


class TaggedTap(Tap):
    """Sends with the tag, and receives only frames that have it."""

    def send(self, frame):
        super().send(frame[:12] + TAG + frame[12:])

    def receive(self, seconds):
        while frame := super().receive(seconds):
            if frame[12:16] == TAG:
                frame = frame[:12] + frame[16:]
                self._answer_arp(frame)
                break
        return frame


@release
class IntelNics(SingleNode):
    def add_vlan(self):
        """Edit struct boot_network: the command gives a VLAN only to clusters on hosts."""
        with open(self.path("boot.conf"), "r+b") as file:
            before, magic, rest = file.read().partition(b"EIDNNET")
            vlan = struct.pack("<HBx4s8x", VLAN, 24, socket.inet_aton(ADDRESS))
            network = (magic + rest)[:40] + vlan
            checksum = hash64(int.from_bytes(magic, "little"), network)
            file.seek(len(before))
            file.write(network + struct.pack("<Q", checksum))

    def check_full_tagged_frame(self):
        self.one.execute(ECHO)
        tap = TaggedTap(self.one.command("port").strip(), PEER)
        self.addCleanup(tap.close)
        payload = os.urandom(1472)
        tap.send(udp_frame((tap.mac, PEER, PORT), (tap.resolve(ADDRESS), ADDRESS, PORT), payload))
        while (frame := tap.receive(60)) and frame[12:14] != b"\x08\x00":
            pass
        self.assertEqual(frame and frame[42:], payload)

    def check_rings_wrap(self):
        for _ in range(3):
            text = os.urandom(100000).hex()
            self.assertTrue(self.one.execute(f"print('{text}')").strip() == text)

    def check_interrupts(self):
        """Timers would hide a missing interrupt, but the driver would never clear its cause."""
        nic, = (each for each in self.qmp("query-pci")[0]["devices"] if each["qdev_id"] == "nic")
        read = {"command-line": f"xp /1wx {nic['regions'][0]['address'] + ICR}"}

        def is_acknowledged():
            with contextlib.closing(Tap(self.one.command("port").strip())) as tap:
                tap.resolve(WORLD)
            return not int(self.qmp("human-monitor-command", **read).split()[-1], 16) & RXT0
        wait_until(is_acknowledged, "the driver acknowledges a frame's interrupt")

    def check(self, device, name):
        self.add_vlan()
        self.power_on(NIC, f"{device},id=nic,netdev=network,romfile=,mac=")
        self.assert_count(1)
        self.assertIn(f"net: card: {name}", self.log())
        self.check_rings_wrap()
        self.qmp("set_link", name="nic", up=False)
        self.wait_log(f"({name}) is down")
        self.qmp("set_link", name="nic", up=True)
        self.assert_count(2)
        self.check_interrupts()
        self.check_full_tagged_frame()
        self.assertNotIn("sends nothing", self.log())

    def test_intel_82540(self):
        self.check("e1000", "82540")

    def test_intel_82545(self):
        self.check("e1000-82545em", "82545")

    def test_intel_82574(self):
        self.check("e1000e", "82574")

    def test_intel_82576(self):
        self.check("igb", "82576")
