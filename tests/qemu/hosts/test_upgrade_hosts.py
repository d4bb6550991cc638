"""`eidolon upgrade` of a cluster whose nodes stand on hosts of their own."""

import os

import lab
import test_hosts
from sets import on_qemu, release


@on_qemu
@release
class UpgradeOnHosts(test_hosts.Hosts):
    def kernel(self, host):
        with open(os.path.join(self.files(host), self.node(host), "kernel.elf"), "rb") as file:
            return file.read()

    def test_all_hosts_get_another_kernel_and_a_session_goes_on(self):
        self.wait_state("ok")
        terminal = self.terminal()
        terminal.send("kept = 20\r")
        terminal.expect(">>> ")
        other = self.kernel(self.hosts[0]) + b"\0"  # it does the same
        path = os.path.join(self.place, "other.elf")
        with open(path, "wb") as file:
            file.write(other)
        words = (lab.EIDOLON, "upgrade", self.directory, "--to", path)
        self.assertExit(self.client.run(*words, timeout=300), lab.OK)
        self.assertEqual([self.kernel(host) == other for host in self.hosts], [True] * 3)
        terminal.send("kept + 1\r")
        terminal.expect(r"21\r\n>>> ")
        again = self.client.run(*words)
        self.assertIn("nothing to do", again.stdout)
