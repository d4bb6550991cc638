"""The world runs where clients can reach it, and takes no address that is in use."""

import subprocess

import hosts
import lab
from sets import release
from test_hosts import Hosts

SHORT_KEEPALIVE = ("import os; print(os.system('sysctl -qw net.ipv4.tcp_keepalive_time=5 "
                   "net.ipv4.tcp_keepalive_intvl=2 net.ipv4.tcp_keepalive_probes=5'))")
PORT_IS_OPEN = "print(':2328 ' in open('/proc/net/tcp').read())"  # 9000


@release
class Reach(Hosts):
    OPTIONS = ("--heartbeat", "100", "--election-timeout", "1500")  # conditions stay on one leader

    def make(self):
        self.router = self.network.machine("router", address=self.gateway)
        self.rival = self.network.machine("rival")
        self.set_rival("add")
        super().make()

    def set_rival(self, action):
        self.rival.ip("address", action, f"{self.world}/24", "dev", "eth0")

    def isolate(self, host, state):
        """The switch passes nothing between that host and the router."""
        for machine in (host, self.router):
            hosts.ip("-n", self.network.space("wire"), "link", "set", "dev", machine.name,
                     "type", "bridge_slave", "isolated", state)

    def command(self, verb, *words):
        return self.client.run(lab.EIDOLON, verb, self.directory, *words)

    def assert_reported(self, kind, text):
        def is_raised():
            return kind in [each["kind"] for each in self.status()["conditions"]]
        self.wait_with_agents(is_raised, f"status has {kind}")
        status = self.command("status")
        self.assertEqual(status.returncode, lab.DEGRADED)
        self.assertIn(text, status.stdout)
        self.assertRegex(self.command("status", "-o", "prometheus").stdout,
                         rf'eidolon_condition{{.*kind="{kind}".*}} 1')
        self.wait_with_agents(lambda: text in self.command("events").stdout, f"the event {text}")

    def test_address_in_use_lost_gateway_vanished_client_and_flapping_link(self):
        self.assert_reported("address-taken", "the world waits, as its address is in use by")
        self.assertIn("address conflict", self.command("start").stderr)
        self.set_rival("del")
        self.wait_state("ok")

        self.client, behind_switch = self.router, self.client
        self.wait_world()
        terminal, leader = self.terminal(), self.host_of_world()
        self.client = behind_switch
        self.isolate(leader, "on")
        terminal.send("20 + 1\r")
        terminal.expect(r"21\r\n>>> ")
        number = self.hosts.index(leader) + 1
        self.assert_reported("gateway-lost", f"node {number} does not reach the gateway")
        self.isolate(leader, "off")
        self.wait_state("ok")

        self.set_rival("add")
        self.assert_reported("address-conflict", "the world's address is also in use by")
        self.set_rival("del")
        self.wait_state("ok")
        terminal.send("300 + 1\r")
        terminal.expect(r"301\r\n>>> ")

        self.check_vanished_client(terminal)
        self.check_flapping_link()

    def check_vanished_client(self, terminal):
        """Keepalive frees the port of its `ssh -R`, and spares the idle client of `terminal`."""
        self.assertEqual(self.ask(SHORT_KEEPALIVE), "0")
        *ssh, world = self.ssh(self.rival)
        client = self.enterContext(subprocess.Popen([*ssh, "-NR", "9000:127.0.0.1:9", world]))
        self.addCleanup(client.kill)
        self.wait_with_agents(lambda: self.ask(PORT_IS_OPEN) == "True", "the client has its port")
        self.rival.pull_cable()
        self.wait_with_agents(lambda: self.ask(PORT_IS_OPEN) == "False", "its port is closed")
        terminal.send("4000 + 1\r")
        terminal.expect(r"4001\r\n>>> ")

    def check_flapping_link(self):
        leader = self.host_of_world()
        follower = next(host for host in self.hosts if host is not leader)

        def is_linked():
            answer = self.client.run(lab.EIDOLON, "node", "manage", self.directory,
                                     str(self.hosts.index(leader) + 1), "status").stdout
            return f"peer {self.hosts.index(follower) + 1} link 1" in answer
        for _ in range(4):
            follower.pull_cable()
            self.wait_with_agents(lambda: not is_linked(), "the link is down")
            follower.push_cable()
            self.wait_with_agents(is_linked, "the link is up")
        self.assert_reported("link-flapping", "is flapping")
