"""`network set`, edits of DIR/cluster, and copies of the directory that have missed a change."""

import shutil
import socket

import host_site
import hosts
from lab import FAILED, OK, USAGE
from sets import release


@release
class Network(host_site.Site):
    def deploy(self, names):
        self.hosts = [self.add_host(name) for name in names]
        self.create("plant", self.hosts)
        self.done("deploy", "plant")
        self.done("start", "plant")
        self.serve_echo("plant")

    def change(self, *options):
        return self.eidolon("network", "set", "plant", *options)

    def kill_change(self, words, *options):
        process = self.spawn("network", "set", "plant", *options)
        seen = ""
        while words not in seen:
            seen += process.stdout.readline() or self.fail(seen)
        process.kill()
        process.wait()

    def test_a_list_of_open_ports_admits_by_source_and_port_forwards_work(self):
        self.deploy("a")
        connection, port = self.connect_echo("plant"), host_site.ECHO_PORT
        self.done("network", "ports", "plant", f"{port}@{self.hosts[0].address}")
        self.assertEchoes(connection)
        with self.assertRaises(TimeoutError):
            self.client.inside(lambda: socket.create_connection((self.worlds["plant"], port), 2))
        host, local_port = self.done("forward", "plant", port).split(":")
        self.assertEchoes(self.enterContext(
            self.client.inside(lambda: socket.create_connection((host, int(local_port))))))
        self.done("network", "ports", "plant", f"{port}@{self.client.address}")
        self.assertEchoes(self.connect_echo("plant"))

    def test_three_nodes_change_their_network_though_the_command_is_killed(self):
        self.deploy("abc")
        connection = self.connect_echo("plant")
        router = self.network.machine("router").address
        options = "--gateway", router, "--resolver", "192.0.2.53", "--mtu", 1400
        self.kill_change("restarts", *options)
        self.assertIn("network set", self.eidolon("status", "plant").stderr)
        self.assertExit(self.eidolon("deploy", "plant"), FAILED, "unfinished")
        self.assertExit(self.change(), OK)
        self.assertEchoes(connection)
        self.assertEqual(self.shell("plant", "cat /etc/resolv.conf"), "nameserver 192.0.2.53\n")
        self.assertIn(f"default via {router}", self.shell("plant", "ip route"))
        self.assertNotIn("restarts", self.change(*options).stderr)

        taken = f"{self.client.address}/{hosts.WIRE_PREFIX}"
        self.assertExit(self.change("--world-address", taken), FAILED, "in use by")
        self.assertEchoes(connection)

        self.worlds["plant"] = self.network.address()
        options = "--world-address", f"{self.worlds['plant']}/{hosts.WIRE_PREFIX}"
        self.kill_change("the nodes stop", *options)
        # The second host cannot write its file, so only the first gets the address.
        obstacle = next(self.files(self.hosts[1]).glob("var/eidolon/*/node2")) / "boot.conf.new"
        obstacle.mkdir()
        self.assertIn("stopped at node 2", self.change(*options).stderr)
        obstacle.rmdir()
        self.assertExit(self.eidolon("start", "plant"), FAILED, "node 2 has missed")
        self.assertExit(self.change(), OK)
        self.assertEchoes(self.connect_echo("plant"))
        self.assertIn(self.worlds["plant"], self.shell("plant", "ip address"))
        self.assertIn("42", self.done("ssh", "plant", "--", "print(6 * 7)"))

    def test_bundle_of_an_older_copy_is_refused_until_status_updates_it(self):
        self.deploy("a")
        shutil.copytree(self.place / "plant", self.place / "copy",
                        ignore=shutil.ignore_patterns("*.sock", "control", "*.pid"))
        install = f"eidolon node install {self.place}/copy/*.node --bridge br0"
        self.assertExit(self.change("--gateway", self.network.address()), OK, "does not answer")
        self.assertExit(self.on_host(self.hosts[0], install), FAILED, "another network")
        self.done("resize", "plant", "--size", "1G")
        self.done("node", "set", "plant", 1, "--lead", "prefer")
        self.assertExit(self.change("--gateway", "none", "--world-address",
                                    f"{self.network.address()}/{hosts.WIRE_PREFIX}"), OK)
        self.assertExit(self.on_host(self.hosts[0], f"{install} --force"), FAILED, "later roster")

        self.wait_state("copy")
        on_host = next(self.files(self.hosts[0]).glob("var/eidolon/*/node1/boot.conf"))
        self.assertEqual((self.place / "copy/node1/boot.conf").read_bytes(), on_host.read_bytes())
        settings = self.place / "copy/cluster"
        self.assertEqual(settings.read_text(), (self.place / "plant/cluster").read_text())
        self.shell("copy", "true")
        self.done("deploy", "copy")
        self.wait_state("plant")
        text = settings.read_text()
        for old, new, key in ("prefer", "avoid", "member"), ("disk_mib ", "disk_mib 1", "disk_mib"):
            settings.write_text(text.replace(old, new))
            self.assertExit(self.eidolon("deploy", "copy"), FAILED, f"`{key}`")

    def test_edit_that_nodes_would_ignore_is_refused_with_the_right_command(self):
        self.create("plant", [self.add_host("a")])
        settings = self.place / "plant/cluster"
        text = settings.read_text()
        for line, advice in {"resolver 192.0.2.53": "network set plant --resolver 192.0.2.53",
                             "gateway 192.0.2.1": "--gateway", "mtu 1400": "--mtu 1400",
                             "world_address 192.0.2.9/24": "--world-address",
                             "vlan 20:192.0.2.5/24": "vlan plant 20:", "node_macs_only 1": "create",
                             "world_memory_mib 999": "resize", "program_mib 17": "resize"}.items():
            settings.write_text(f"{text}{line}\n")
            for verb in "deploy", "upgrade":
                self.assertExit(self.eidolon(verb, "plant"), FAILED, f"`{line.split()[0]}`", advice)
        settings.write_text(text)
        self.assertExit(self.change("--gateway", "192.0.2.1"), USAGE, "same network")
