"""Nodes on hosts of their own, on a network of their user's (hosts.py): formed from the bundles
that `create` makes, with the agent that a host's service runs."""

import json
import os
import shutil
import subprocess
import sys

import hosts
import lab
import ssh_clients
from lab import eidolon, wait_until
from sets import release, slow

ECHO = """
import socket
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("", 0))
print(server.getsockname()[1], flush=True)
server.sendto(*server.recvfrom(65535))
"""
SEND = """
import socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.settimeout(60)
s.sendto(bytes(range(250)) * 16, (%r, %d))
print(s.recv(65535) == bytes(range(250)) * 16)
"""
LINES = 10000  # 3.5 MB: the client takes 2 MB ahead, and the host is to die before the end


class Hosts(lab.TestCase):
    MTU = 1500
    OPTIONS = ()  # of `create`

    def setUp(self):
        self.place = self.folder()
        self.network = hosts.Network(self.MTU)
        self.addCleanup(self.network.remove)
        self.gateway = self.network.address()
        self.hosts = [self.network.host(name) for name in ("a", "b", "c")]
        self.client = self.network.machine("client")
        self.world = self.network.address()
        self.directory = os.path.join(self.place, "plant")
        self.make()
        for host in self.hosts:
            self.start(host)
        self.addCleanup(self.show_logs)

    def make(self):
        made = eidolon("create", self.directory, *self.place_of_world(),
                       environment=self.environment_of_create())
        self.assertExit(made, lab.OK)

    def environment_of_create(self):
        return {}

    def place_of_world(self):
        """Options of `create` and `restore`."""
        names = ",".join(host.address for host in self.hosts)
        where = ["--hosts", names, "--world-address", f"{self.world}/24", "--gateway", self.gateway]
        return [*where, *self.OPTIONS]

    def show_logs(self):
        if self.has_failed():
            for host in self.hosts:
                for name in (
                    self.log(host),
                    os.path.join(self.files(host), self.node(host), "node.log"),
                ):
                    if os.path.exists(name):
                        with open(name, errors="replace") as file:
                            print(f"--- {host.name}\n{file.read()[-3000:]}")

    def bundle(self, host):
        return os.path.join(self.directory, f"{host.address}.node")

    def files(self, host):
        return os.path.join(self.place, host.name)

    def log(self, host):
        return os.path.join(self.place, f"{host.name}.log")

    def node(self, host):
        return f"node{self.hosts.index(host) + 1}"

    def start(self, host, bundle=None):
        host.run_node(bundle or self.bundle(host), self.files(host), self.log(host))

    def ssh(self, machine=None):
        """The words with which a user's own ssh comes into the world."""
        keys = os.path.join(self.directory, "ssh")
        with open(os.path.join(keys, "known_hosts")) as file:
            name = file.read().split()[0]
        settings = {
            "IdentityFile": f"{keys}/owner",
            "IdentitiesOnly": "yes",
            "HostKeyAlias": name,
            "UserKnownHostsFile": f"{keys}/known_hosts",
            "StrictHostKeyChecking": "yes",
            "ConnectTimeout": "5",
        }
        options = [word for setting in settings.items() for word in ("-o", "=".join(setting))]
        return (machine or self.client).command("ssh", "-F", "none", *options, f"main@{self.world}")

    def ask(self, source, machine=None):
        """What the world prints; None while nobody answers."""
        result = subprocess.run(
            [*self.ssh(machine), source],
            capture_output=True,
            text=True,
            timeout=120,
            stdin=subprocess.DEVNULL,
        )
        return result.stdout.strip() if result.returncode == 0 else None

    def copy(self, path, name):
        """Store a file as an object, by the user's own scp."""
        *words, world = self.ssh()
        command = ["scp" if word == "ssh" else word for word in words]
        subprocess.run(
            [*command, path, f"{world}:/{name}"],
            check=True,
            capture_output=True,
            timeout=120,
            stdin=subprocess.DEVNULL,
        )

    def status(self):
        """As the machine that made the cluster sees it."""
        result = self.client.run(lab.EIDOLON, "status", self.directory, "-o", "json", "--passive")
        return json.loads(result.stdout)

    def wait_with_agents(self, condition, what):
        def holds():
            if condition():
                return True
            for host in self.hosts:
                host.check_agent()
        wait_until(holds, what)

    def wait_state(self, state):
        self.wait_with_agents(lambda: self.status()["state"] == state, f"the cluster is {state}")

    def wait_world(self):
        self.wait_with_agents(lambda: self.ask("1") == "1", "the world answers")

    def terminal(self):
        terminal = ssh_clients.Terminal([*self.ssh(), "-tt"])
        self.addCleanup(terminal.close)
        terminal.expect(">>> ")
        return terminal

    def host_of_world(self):
        return self.hosts[int(self.ask("import eidolon; print(eidolon.node())")) - 1]


@slow
class HostsDie(Hosts):
    def test_host_dies_and_a_cable_is_pulled_the_clients_connection_goes_on(self):
        self.wait_world()
        terminal = self.terminal()
        terminal.send("1 + 1\r")
        terminal.expect(r"2\r\n>>> ")
        dead = self.host_of_world()
        dead.die()
        terminal.send("20 + 1\r")
        terminal.expect(r"21\r\n>>> ")
        self.start(dead)
        cut = self.host_of_world()
        self.assertIsNot(cut, dead)
        cut.pull_cable()
        terminal.send("300 + 1\r")
        terminal.expect(r"301\r\n>>> ")
        cut.push_cable()

    @release
    def test_host_is_lost_for_good_another_one_takes_its_place(self):
        """NO-AMNESIA: the new host has an old copy of the bundle, with a first disk in it."""
        copy = os.path.join(self.place, "copy.node")
        shutil.copy(self.bundle(self.hosts[2]), copy)
        self.wait_state("ok")
        self.assertLess(os.path.getsize(self.bundle(self.hosts[2])), os.path.getsize(copy))
        self.ask("root.kept = 42")
        lost = self.hosts[2]
        lost.remove()
        self.wait_state("degraded")
        self.hosts[2] = self.network.machine("new", bridge=True, address=lost.address)
        self.start(self.hosts[2], copy)
        self.wait_state("ok")
        self.hosts[0].die()
        wait_until(lambda: self.ask("root.kept") == "42", "the other two have all")

    def test_client_is_replaced_its_address_has_a_new_card_it_comes_in(self):
        self.wait_world()
        self.assertEqual(self.ask("6 * 7"), "42")
        self.client.remove()
        self.client = self.network.machine("other", address=self.client.address)
        self.wait_world()


@release
class OwnHardwareOnly(Hosts):
    """A switch that lets no other hardware address pass than those of the nodes' cards."""

    OPTIONS = ("--node-macs-only",)

    def test_client_finds_the_world_at_its_hosts_card_and_ssh_is_the_only_door(self):
        self.wait_world()
        terminal = self.terminal()
        for number in (1, 2):
            host = self.host_of_world()
            self.assertIn(f"its card is {self.hardware()},", self.said(host))
            if number == 1:
                host.die()
            terminal.send(f"{number} + 40\r")
            terminal.expect(rf"{number + 40}\r\n>>> ")
        for port in (7000, 7080):
            source = f"import socket; socket.create_connection(('{self.world}', {port}), 60)"
            refused = self.client.run(sys.executable, "-c", source)
            self.assertIn("ConnectionRefusedError", refused.stderr)

    def hardware(self):
        """Of the world, as the client knows it."""
        words = self.client.ip("neighbour", "show", self.world).split()
        return words[words.index("lladdr") + 1]

    def said(self, host):
        with open(self.log(host)) as file:
            return file.read()


@release
class Backup(Hosts):
    def test_world_is_saved_over_the_network_and_goes_on_on_one_machine(self):
        self.wait_state("ok")
        self.ask("root.kept = list(range(100000))")
        secret, saved = (os.path.join(self.place, name) for name in ("secret", "saved"))
        with open(secret, "w") as file:
            file.write("words\n")
        options = ["--passphrase-file", secret]
        result = self.client.run(lab.EIDOLON, "backup", self.directory, saved, *options)
        self.assertExit(result, lab.OK)
        lone = lab.Cluster(os.path.join(self.place, "lone"))
        self.assertExit(eidolon("restore", saved, lone.directory, *options), lab.OK)
        self.addCleanup(self.remove_cluster, lone)
        lone.start()
        source = "print(root.kept == list(range(100000)))"
        self.assertEqual(lone.execute(source).strip(), "True")


@release
class SmallPackets(Hosts):
    MTU = 1400

    def test_paths_take_1400_bytes_much_comes_and_goes_while_a_host_dies(self):
        self.wait_world()
        client = subprocess.Popen(
            [*self.ssh(), f"for i in range({LINES}): print(i, 'abcdefghijklmnopqrstuvwxyz' * 13)"],
            stdout=subprocess.PIPE,
            stdin=subprocess.DEVNULL,
        )
        self.addCleanup(client.wait)
        self.addCleanup(client.kill)
        right = "".join(f"{i} {'abcdefghijklmnopqrstuvwxyz' * 13}\n" for i in range(LINES)).encode()
        received = client.stdout.read(len(right) // 3)
        self.host_of_world().die()
        received += client.stdout.read()
        client.stdout.close()
        self.assertEqual(client.wait(), 0)
        self.assertEqual(received, right)
        name = os.path.join(self.place, "text")
        with open(name, "w") as file:
            file.write("x" * 300_000)
        self.copy(name, "text")
        self.assertEqual(self.ask("len(root.text)"), "300000")
        echo = subprocess.Popen(
            self.client.command(sys.executable, "-c", ECHO), stdout=subprocess.PIPE
        )
        self.addCleanup(echo.wait)
        self.addCleanup(echo.kill)
        self.addCleanup(echo.stdout.close)
        sent = self.ask(SEND % (self.client.address, int(echo.stdout.readline())))
        self.assertEqual(sent, "True", "a datagram that needs pieces for such a wire")
