"""A world on hosts with a second address on a VLAN (docs/networking.md), and a device there."""

import os
import shutil
import socket
import struct
import subprocess

import lab
from sets import on_qemu, release
from test_hosts import Hosts
from vlan_port import VlanPort
from wire import BROADCAST, udp_frame

OWN, DEVICE, SUBNET = "192.168.20.5", "192.168.20.9", "192.168.20.255"
SETTING = f"20:{OWN}/24"
DEADLINE_S = 60

# Writes a counter to a Modbus register, from a network namespace on the containers' bridge.
POLL = f"""
import ctypes, fcntl, itertools, socket, struct
assert ctypes.CDLL(None).unshare(0x40000000) == 0
fcntl.ioctl(socket.socket(), 0x89e0, struct.pack("II", 2, 0))
s = socket.create_connection(("{DEVICE}", 502))
for n in itertools.count():
    request = struct.pack("!3H2B2H", n, 0, 6, 1, 6, 0, n)
    s.sendall(request)
    assert s.recv(12, socket.MSG_WAITALL) == request
"""
SOCKETS = """
import socket
u = socket.socket(type=socket.SOCK_DGRAM)
u.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
u.bind(("", 47808))
servers = [socket.create_server(("", port)) for port in (707, 4840)]
"""


class Field(Hosts):
    def setUp(self):
        super().setUp()
        self.device = self.network.host("device")
        self.port = VlanPort(self.device, 20, f"{DEVICE}/24")
        self.addCleanup(self.port.close)
        self.wait_state("ok")
        self.wait_world()

    def command(self, *words):
        result = self.client.run(lab.EIDOLON, *words, timeout=300, stdin=subprocess.DEVNULL)
        self.assertExit(result, lab.OK)
        return result

    def socket(self, machine, *kind):
        made = self.enterContext(machine.inside(lambda: socket.socket(*kind)))
        made.settimeout(DEADLINE_S)
        return made

    def start_polling(self):
        with self.device.inside(lambda: socket.create_server((DEVICE, 502))) as server:
            server.settimeout(DEADLINE_S)
            self.assertEqual(self.ask("import subprocess; poll = subprocess.Popen("
                                      f"['python3', '-c', {POLL!r}], start_new_session=True, "
                                      "stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)"), "")
            self.modbus, peer = server.accept()
        self.enterContext(self.modbus).settimeout(DEADLINE_S)
        self.assertEqual(peer[0], OWN)
        self.count = 0
        self.answer_requests()

    def answer_requests(self):
        """Each value is written once, in order."""
        for _ in range(20):
            request = self.modbus.recv(99)
            self.assertEqual(request, struct.pack("!3H2B2H", self.count, 0, 6, 1, 6, 0, self.count))
            self.modbus.sendall(request)
            self.count += 1

    def interfaces(self):
        return self.ask("import socket; print(*dict(socket.if_nameindex()).values())")


@release
class Failover(Field):
    OPTIONS = ("--vlan", SETTING)

    def test_vlan_is_separate_and_its_connection_survives_the_leader(self):
        self.assertIn(f"vlan: {SETTING}\n", self.command("status", self.directory).stdout)
        self.assertEqual(self.ask(SOCKETS), "")
        self.start_polling()
        self.check_ports()
        self.check_separation()
        leader = self.host_of_world()
        self.port.received.clear()
        leader.die()
        self.answer_requests()
        announcement = socket.inet_aton(OWN) + bytes(6) + socket.inet_aton(OWN)
        self.assertIn(announcement, [frame[32:46] for frame in self.port.received])
        self.check_datagrams()

    def check_ports(self):
        self.socket(self.device).connect((OWN, 4840))
        self.socket(self.client).connect((self.world, 707))
        for port in 22, 707, 7000, 7080:
            self.assertRaises(ConnectionRefusedError, self.socket(self.device).connect, (OWN, port))

    def check_separation(self):
        """Frames keep their order, so the last one shows that the others were dropped."""
        mac, client = self.port.received[-1][6:12], self.client.address
        crossing = [(None, client, OWN), (None, DEVICE, OWN), (None, DEVICE, self.world),
                    (None, client, SUBNET), (21, DEVICE, OWN), (20, DEVICE, self.world),
                    (20, client, self.world), (20, client, OWN)]
        for case in [*crossing, (20, DEVICE, OWN)]:
            vlan, source, target = case
            frame = udp_frame((b"\2test!", source, 9),
                              (BROADCAST if target == SUBNET else mac, target, 47808),
                              repr(case).encode())
            tag = struct.pack("!HH", 0x8100, vlan) if vlan else b""
            os.write(self.port.trunk, frame[:12] + tag + frame[12:])
        self.assertEqual(self.ask("print(u.recv(99).decode())"), repr(case))

    def check_datagrams(self):
        udp = self.socket(self.device, socket.AF_INET, socket.SOCK_DGRAM)
        udp.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        udp.bind(("", 9))
        for there, back in (OWN, DEVICE), (SUBNET, SUBNET):
            data = os.urandom(4000)
            udp.sendto(data, (there, 47808))
            self.assertEqual(self.ask(f"u.sendto(u.recv(9999), ('{back}', 9))"), "4000")
            self.assertEqual(udp.recvfrom(9999), (data, (OWN, 47808)))
        self.assertEqual(max(map(len, self.port.received)), 1518)


@on_qemu
class IntelCardsAndNodeMacs(Failover):
    OPTIONS = ("--vlan", SETTING, "--node-macs-only")

    def start(self, host, bundle=None):
        qemu = os.path.join(lab.ROOT, "tests/qemu/support/board_qemu")
        host.run_node(self.bundle(host), self.files(host), self.log(host), {"EIDOLON_QEMU": qemu})


@release
class Change(Field):
    def test_vlan_is_added_kept_by_a_reboot_left_by_a_restore_and_removed(self):
        terminal = self.terminal()
        outdated = shutil.copy(self.bundle(self.hosts[0]), self.place)
        self.command("vlan", self.directory, SETTING)
        self.assertEqual(self.command("vlan", self.directory).stdout, SETTING + "\n")
        self.assertEqual([node["vlan"] for node in self.status()["nodes"]], [SETTING] * 3)
        terminal.send("20 + 1\r")
        terminal.expect(r"21\r\n>>> ")
        self.check_refused_bundles(outdated)
        self.command("world", "reboot", self.directory)
        self.start_polling()
        self.check_restore()
        self.command("vlan", self.directory, "none")
        self.assertEqual(self.interfaces(), "lo eth0")
        self.assertIsNone(self.status()["worlds"][0]["vlan"])

    def check_refused_bundles(self, outdated):
        host, unused = self.hosts[0], os.path.join(self.place, "unused")
        run = [lab.EIDOLON, "node", "run", "--bridge", "br0", "--folder"]
        self.assertExit(host.run(*run, self.files(host), outdated), lab.FAILED, "another VLAN")
        # The kernel may lack VLAN filtering. `ip netns exec` gives each command its own /sys.
        filtering = 'mount -t tmpfs none "$0" && echo 1 >"$0/vlan_filtering" && exec "$@"'
        self.assertExit(host.run("sh", "-c", filtering, "/sys/class/net/br0/bridge", *run, unused,
                                 self.bundle(host)), lab.FAILED, "filters VLANs")
        self.assertFalse(os.path.exists(unused))

    def check_restore(self):
        backup, secret, copy = (os.path.join(self.place, name) for name in ("save", "key", "copy"))
        with open(secret, "w") as file:
            file.write("a passphrase for this test\n")
        self.command("backup", self.directory, backup, "--passphrase-file", secret)
        restored = self.command("restore", backup, copy, "--clone", "--passphrase-file", secret)
        self.assertIn("had a VLAN", restored.stderr)
        self.command("start", copy)
        self.assertEqual(self.command("shell", copy, "--", "ls", "/sys/class/net").stdout.split(),
                         ["eth0", "lo"])
        self.command("stop", copy)
        self.answer_requests()
