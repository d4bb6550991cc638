"""Hosts that only a router connects, as in a public cloud. The manual's commands run as printed."""

import re
import shlex
import socket
from pathlib import Path

import host_site
import hosts
import lab
from sets import release

# The manual's addresses. Its commands are those of the first host.
HOSTS = {"a": "10.1.0.11", "b": "10.2.0.12", "c": "10.3.0.13"}
PORT = 80
CLIENT = "10.0.0.2"  # also the resolver
RECIPE = "hosts.md", "Public clouds"


def examples(page, heading):
    section = Path(lab.ROOT, "docs", page).read_text().split(f"\n### {heading}\n")[1]
    return section.split("\n#")[0].split("```")[1::2]


def inner_address(host):
    return "192.168.50." + host.address[-2:]


def for_host(host, commands):
    """The first host's commands, with this one's addresses."""
    exchange = {HOSTS["a"]: host.address, host.address: HOSTS["a"],
                "192.168.50.11": inner_address(host), ":50:11": f":50:{host.address[-2:]}"}
    return re.sub("|".join(map(re.escape, exchange)), lambda match: exchange[match[0]], commands)


@release
class Cloud(host_site.Site):
    def setUp(self):
        super().setUp()
        self.client.remove()
        self.router = self.network.space("wire")
        self.on_router("sysctl -qw net.ipv4.ip_forward=1; nft add table inet cloud; nft add chain "
                       "inet cloud ports '{ type filter hook prerouting priority 0; }'")
        self.outside = self.route(self.network.machine("outside", address=CLIENT))
        self.hosts = [self.route(self.add_host(name, bridge=False, address=address))
                      for name, address in HOSTS.items()]
        self.client = self.hosts[1]

    def on_router(self, script):
        return hosts.ip("netns", "exec", self.router, "sh", "-ec", script)

    def route(self, machine):
        """Gives it a subnet of its own, from which only its MAC address and its address pass."""
        gateway = machine.address.rpartition(".")[0] + ".1"
        mac = re.search(r"link/ether (\S+)", machine.ip("link", "show", "eth0"))[1]
        rule = f"nft add rule inet cloud ports iifname '\"{machine.name}\"'"
        self.on_router(f"ip link set dev {machine.name} nomaster; "
                       f"ip address add {gateway}/24 dev {machine.name}; "
                       f"{rule} ether saddr != {mac} drop; "
                       f"{rule} ip saddr != {machine.address} drop")
        machine.ip("route", "add", "default", "via", gateway)
        return machine

    def prepare(self, host):
        script = examples("networking.md", "Several subnets")[0] + examples(*RECIPE)[0]
        self.assertExit(host.run("sh", "-ec", for_host(host, script)), lab.OK)

    def boot(self, host):
        """A boot has lost all that `prepare` did."""
        host.ip("link", "delete", "vxlan0")
        host.ip("link", "delete", "cluster0")
        self.assertExit(host.run("nft", "flush", "ruleset"), lab.OK)
        self.prepare(host)
        self.power_on(host)

    def follow_manual(self):
        for host in self.hosts:
            self.prepare(host)
        for line in examples(*RECIPE)[1].replace("\\\n", "").strip().splitlines():
            words = shlex.split(line)[1:]
            if words[0] == "create":
                words += ["--system", "small", *host_site.PATIENT]
            self.done(*words)

    def connect(self, host):
        return self.enterContext(self.outside.inside(
            lambda: socket.create_connection((host.address, PORT), lab.DEADLINE_S)))

    def assert_echoes_full_segments(self, connection):
        data = bytes(range(256)) * 64
        connection.sendall(data)
        self.assertEqual(connection.makefile("rb").read(len(data)), data)

    def assert_world_connects_from(self, host):
        with self.outside.inside(lambda: socket.create_server((CLIENT, 0))) as server:
            server.settimeout(lab.DEADLINE_S)
            command = self.spawn("shell", "plant", "--", "nc", CLIENT, server.getsockname()[1])
            connection, peer = server.accept()
        connection.close()
        command.wait(lab.DEADLINE_S)
        self.assertEqual(peer[0], host.address)

    def assert_router_drops_foreign_source(self, host):
        def udp(machine, address):
            made = self.enterContext(machine.inside(lambda: socket.socket(type=socket.SOCK_DGRAM)))
            made.bind((address, 0))
            made.settimeout(lab.DEADLINE_S)
            return made
        receiver = udp(self.outside, CLIENT)
        for source in inner_address(host), host.address:
            udp(host, source).sendto(b"", receiver.getsockname())
        self.assertEqual(receiver.recvfrom(1)[1][0], host.address)

    def test_recipe_survives_a_reboot_and_a_dead_host_ends_only_its_connections(self):
        a, b, c = self.hosts
        self.follow_manual()
        self.wait_state("plant")
        self.shell("plant", f"setsid nc -ll -p {PORT} -e cat </dev/null >/dev/null 2>&1 & "
                            f"until nc 127.0.0.1 {PORT} </dev/null; do sleep 0.1; done")
        self.assert_router_drops_foreign_source(b)

        self.done("move", "plant", 2)
        self.assert_world_connects_from(a)
        self.power_off(a)
        self.boot(a)  # while the world remembers its gateway's MAC address
        self.wait_state("plant")
        self.assert_world_connects_from(a)

        connections = {host: self.connect(host) for host in self.hosts}
        for connection in connections.values():
            self.assert_echoes_full_segments(connection)

        self.done("move", "plant", 1)
        self.power_off(a)
        a.pull_cable()  # its kernel would still forward
        connections[a].sendall(b"lost")
        for connection in connections[b], connections[c], self.connect(b):
            self.assert_echoes_full_segments(connection)
        connections[a].setblocking(False)
        self.assertRaises(BlockingIOError, connections[a].recv, 1)
        self.assertEqual(self.shell("plant", "echo managed"), "managed\n")
