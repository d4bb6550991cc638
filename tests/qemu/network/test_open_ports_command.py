"""`network ports`. tests/linux/test_open_ports.py has what passes the filter."""

import json
import os

import compat
import earlier_releases
import lab
from lab import OK, USAGE, TestCase, eidolon
from scenario import covers
from sets import on_qemu, slow
from wire import Tap, segment_of, tcp_frame

WORLD, FILE = "10.77.0.100", "/etc/eidolon/open-ports"
HOSTS = "--hosts 127.0.0.1 --world-address 192.0.2.100/24 --gateway none".split()


class Ports(TestCase):
    def ports(self, cluster, *words):
        result = eidolon("network", "ports", cluster.directory, *words,
                         environment=cluster.environment)
        self.assertExit(result, OK)
        return result.stdout

    def answering(self, cluster):
        """Which of two ports answer a SYN before ssh does."""
        tap = Tap(cluster.command("port").strip())
        self.addCleanup(tap.close)
        mac, ports = tap.resolve(WORLD), []
        for port in 80, 81, 22:
            source = tap.mac, tap.address, 1024 + int.from_bytes(tap.mac[4:], "big") // 2
            tap.send(tcp_frame(source, (mac, WORLD, port), 1, 0, Tap.SYN))
        while frame := tap.receive(lab.DEADLINE_S):
            segment = segment_of(frame)
            if segment and (segment.destination_ip, segment.destination_port) == source[1:]:
                if segment.source_port == 22:
                    return ports
                ports.append(segment.source_port)
        self.fail("ssh does not answer")


class List(Ports):
    def test_an_invalid_rule_is_named(self):
        directory = os.path.join(self.folder(), "c")
        self.assertExit(eidolon("create", directory, *HOSTS, environment=lab.UNBORN), OK)
        for rule, why in {"0": "1 to 65535", "9-8": "rising", "all": "only `all`", "80/": "tcp or",
                          "80@": "no IPv4", "80@10.0.0.0/33": "0 to 32", "80@10.0.0.1/8": "beyond",
                          "80@::ffff:10.0.0.1": "without", "22@10.0.0.0/8": "lock you out",
                          "1" * 99: "too long"}.items():
            self.assertExit(eidolon("network", "ports", directory, "443", rule), USAGE, rule, why)
        self.assertExit(eidolon("network", "ports", directory, *range(1, 130)), USAGE, "128")

    @covers("network ports")
    def test_rules_are_set_listed_and_removed(self):
        cluster = self.cluster(1, system="small")
        self.assertEqual((self.ports(cluster), self.answering(cluster)), ("all\n", [80, 81]))
        shown = self.ports(cluster, "80@10.77.0.77", "81-82/udp", "81@FD00:0::/8")
        self.assertEqual(shown, "80/tcp@10.77.0.77/32\n81-82/udp\n81/tcp@fd00::/8\n")
        self.assertEqual(self.ports(cluster, *shown.split()), shown)
        self.assertEqual(self.answering(cluster), [80])
        listing = json.loads(self.ports(cluster, "-o", "json"))
        self.assertEqual((listing["all_open"], listing["rules"][1]), (False, {
            "protocol": "udp", "first_port": 81, "last_port": 82, "source": None}))
        self.assertEqual(cluster.command("shell", "--", "stat", "-c", "%a %u", "/etc/eidolon",
                                         FILE), "755 0\n644 0\n")
        self.assertEqual((self.ports(cluster, "all"), self.answering(cluster)), ("all\n", [80, 81]))


@slow
@on_qemu
class Lasting(Ports):
    def test_the_list_survives_a_failover_reboots_and_a_restore(self):
        cluster = self.cluster(3, system="small")
        self.ports(cluster, "80")
        leader = cluster.host()
        cluster.kill(leader)
        cluster.wait_host(other_than=leader)
        self.assertEqual(self.answering(cluster), [80])
        cluster.start_node(leader)
        cluster.wait_ok()
        for words in [], ["--cold"]:
            cluster.command("world", "reboot", *words)
            self.assertEqual(self.answering(cluster), [80])
        place = self.folder()
        secret = "--passphrase-file", f"{place}/secret"
        with open(secret[1], "w") as file:
            file.write("a passphrase for this test")
        cluster.command("backup", f"{place}/backup", *secret)
        cluster.stop()
        self.assertExit(eidolon("restore", f"{place}/backup", f"{place}/c", *secret), OK)
        restored = lab.Cluster(f"{place}/c")
        self.addCleanup(self.remove_cluster, restored)
        restored.start()
        self.assertEqual((self.ports(restored), self.answering(restored)), ("80/tcp\n", [80]))

    @earlier_releases.needs(compat.RELEASE_0_14_1)
    def test_an_older_world_takes_a_list_after_an_upgrade(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=compat.RELEASE_0_14_1)
        cluster.command("upgrade", timeout_s=600)
        self.assertEqual((self.ports(cluster), self.answering(cluster)), ("all\n", [80, 81]))
        self.ports(cluster, "80")
        cluster.command("upgrade", timeout_s=600)
        self.assertEqual(self.answering(cluster), [80])

    def test_a_damaged_file_leaves_only_ssh_open(self):
        cluster = self.cluster(1, system="small")
        self.ports(cluster, "80")
        cluster.command("shell", "--", "sh", "-c", f"echo >{FILE}")
        cluster.command("world", "reboot")
        self.assertEqual((self.ports(cluster), self.answering(cluster)), ("22/tcp\n", []))
        self.assertIn("is damaged", cluster.log(1))
