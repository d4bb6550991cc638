"""A running cluster of the previous release on hosts takes this one, and goes back."""

import os

import compat
import earlier_releases
import lab
import test_hosts
from lab import FAILED, OK
from sets import release

PREVIOUS = earlier_releases.previous()


@release
@earlier_releases.needs(PREVIOUS.commit)
class PreviousReleaseOnHosts(test_hosts.Hosts):
    def make(self):
        self.old = compat.released_command(os.path.join(self.place, "old"), PREVIOUS.commit)
        self.command(self.old, "create", "--system", "small", *self.place_of_world())

    def start(self, host, program=None):
        host.run_node(self.bundle(host), self.files(host), self.log(host),
                      command=program or self.old)

    def command(self, program, verb, *words):
        self.assertExit(self.client.run(program, verb, self.directory, *words, timeout=600), OK)

    def install(self, program):
        """As a package does: the agent is replaced, and its node runs on."""
        for host in self.hosts:
            host.agent.kill()
            host.agent.wait()
            self.start(host, program)
        self.wait_state("ok")

    def assert_counts_on(self, terminal, number, version):
        terminal.send("count += 1; count\r")
        terminal.expect(rf"\n{number}\r\n>>> ")
        self.assertEqual([node["release"] for node in self.status()["nodes"]], [version] * 3)

    def test_a_session_continues_there_and_back(self):
        self.wait_state("ok")
        self.command(self.old, "start")
        terminal = self.terminal()
        terminal.send("count = 0\r")
        self.assertExit(self.client.run(lab.EIDOLON, "resize", self.directory, "--size", "1G"),
                        FAILED, "upgrade first")
        self.command(lab.EIDOLON, "status")
        self.install(lab.EIDOLON)
        self.assert_counts_on(terminal, 1, str(PREVIOUS))
        self.command(lab.EIDOLON, "upgrade")
        self.assert_counts_on(terminal, 2, lab.eidolon("--version").stdout.split()[1])
        self.command(lab.EIDOLON, "upgrade", "--to", f"{self.directory}/kernel.before")
        self.install(self.old)
        self.command(self.old, "move", "2" if self.host_of_world() is self.hosts[0] else "1")
        self.assert_counts_on(terminal, 3, str(PREVIOUS))
