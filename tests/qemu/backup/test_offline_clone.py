"""A local clone reaches nothing outside until it is told to, and port forwards reach it."""

import os
import socket

import lab
from lab import DEADLINE_S, OK, eidolon
from plant import PROBE, Device
from sets import slow

ALL = ["tcp", "udp", "tcp6", "udp6"]
OFFLINE, ONLINE = "network: offline", "network: online"
SERVERS = """
import socket, threading
def serve_tcp(server=socket.create_server(("", 80))):
    while True:
        server.accept()[0].sendall(b"here")
def serve_udp(server=socket.socket(type=socket.SOCK_DGRAM)):
    server.bind(("", 80))
    while True:
        server.sendto(*server.recvfrom(4))
for serve in serve_tcp, serve_udp:
    threading.Thread(target=serve).start()
"""


class Original(lab.TestCase):
    def setUp(self):
        self.devices = Device("127.0.0.1"), Device("::1")
        for device in self.devices:
            self.addCleanup(device.close)
        self.original = self.cluster(nodes=1, system="small")
        self.original.execute(SERVERS)
        self.original.command("history", "keep", "now")
        self.secret = "--passphrase-file", os.path.join(self.folder(), "secret")
        with open(self.secret[1], "w") as file:
            file.write("four words of mine\n")


@slow
class OfflineClone(lab.Shared, Original):
    def reached(self, cluster, wait_s):
        targets = self.devices[0].targets("10.77.0.2") + self.devices[1].targets("fd77::2", "6")
        return cluster.command("shell", "--", "python3", "-c", PROBE, wait_s, *targets).split()

    def assert_offline(self, cluster):
        for device in self.devices:
            device.commands.clear()
        self.assertEqual(self.reached(cluster, 0.3), [])
        self.assertEqual([device.commands for device in self.devices], [[], []])
        self.assertIn(OFFLINE, cluster.command("status"))
        self.assertEqual(cluster.status()["worlds"][0]["network"], "offline")

    def assert_online(self, cluster):
        self.assertEqual(self.reached(cluster, DEADLINE_S), ALL)
        self.assertEqual(cluster.status()["worlds"][0]["network"], "online")

    def restore(self, says, source, *options):
        copy = lab.Cluster(os.path.join(self.folder(), "copy"))
        self.addCleanup(self.remove_cluster, copy)
        self.assertExit(eidolon("restore", source, copy.directory, *options), OK, says)
        self.assertExit(copy.try_command("start"), OK, says)
        return copy

    def backup(self, cluster):
        path = os.path.join(self.folder(), "backup")
        cluster.command("backup", path, *self.secret)
        return path

    def test_only_forwards_reach_it_and_its_backup_until_it_goes_online(self):
        clone = self.restore(OFFLINE, self.original.directory, "--at", "now")
        self.assert_offline(clone)
        ping = clone.try_command("shell", "--", "ping", "-c1", "-W1", "10.77.0.2")
        self.assertIn(" 0 packets received", ping.stdout)
        self.connect(clone.forward(80)).wait_for("here")
        host, port = clone.command("forward", "80/udp").strip().removesuffix("/udp").split(":")
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(DEADLINE_S)
            client.sendto(b"here", (host, int(port)))
            self.assertEqual(client.recv(4), b"here")
        self.assert_offline(self.restore(OFFLINE, self.backup(clone), *self.secret))

        self.assertIn(ONLINE, eidolon("network", "set", clone.directory, "--online").stdout)
        self.assert_online(clone)
        self.assertIn(ONLINE, clone.command("status"))

    def test_clone_of_a_backup_is_offline_unless_told_otherwise(self):
        backup = self.backup(self.original)
        clone = self.restore(OFFLINE, backup, "--clone", *self.secret)
        self.assert_offline(clone)
        clone.command("stop")
        os.remove(os.path.join(clone.directory, "node1", "disk.img"))
        result = clone.try_command("start")
        self.assertNotEqual(result.returncode, OK)
        self.assertIn(OFFLINE, result.stderr)
        self.assert_online(self.restore(ONLINE, backup, "--clone", "--online", *self.secret))
        self.assert_online(self.original)
        self.assertNotIn("network:", self.original.command("status"))
