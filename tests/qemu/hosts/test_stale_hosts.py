"""An older copy of a cluster's directory replaces nothing on the hosts."""

import os
import shutil

import hosts
import test_hosts
from lab import EIDOLON, FAILED, OK
from sets import on_qemu, slow


@slow
class OlderCopy(test_hosts.Hosts):
    OPTIONS = ("--system", "small", "--size", "512M")

    def setUp(self):
        self.place = self.folder()
        self.network = hosts.Network(self.MTU)
        self.addCleanup(self.network.remove)
        self.gateway = self.network.address()
        self.hosts = [self.network.host("a")]
        self.client = self.network.machine("client")
        self.world = self.network.address()
        self.directory = os.path.join(self.place, "plant")
        self.make()
        self.start(self.hosts[0])
        self.addCleanup(self.show_logs)
        self.wait_state("ok")
        ssh = os.path.join(self.place, "ssh")
        with open(ssh, "w") as file:
            file.write("#!/bin/sh\necho ssh was run >&2\n")
        os.chmod(ssh, 0o755)

    def eidolon(self, verb, *words):
        uses_ssh = verb in ("deploy", "destroy")
        path = ["env", f"PATH={self.place}:{os.environ['PATH']}"] if uses_ssh else []
        return self.client.run(*path, EIDOLON, verb, *words, timeout=300)

    def copy_directory(self, name):
        copy = os.path.join(self.place, name)
        shutil.copytree(self.directory, copy,
                        ignore=shutil.ignore_patterns("*.sock", "control", "*.pid"))
        return copy

    def on_host(self):
        """What the host keeps, by its name in the cluster's directory."""
        files = {}
        for name in ("cluster", "node1/boot.conf", "node1/kernel.elf"):
            with open(os.path.join(self.files(self.hosts[0]), name), "rb") as file:
                files[name] = file.read()
        return files

    def run_bundle(self, copy, *options):
        """It fails in any case, as the node has its agent."""
        host = self.hosts[0]
        return host.run(EIDOLON, "node", "run", os.path.join(copy, f"{host.address}.node"),
                        "--bridge", "br0", "--folder", self.files(host), *options)

    def assert_refused_until_updated(self, copy):
        before = self.on_host()
        self.assertExit(self.run_bundle(copy), FAILED, "out of date", "other sizes")
        self.assertExit(self.eidolon("deploy", copy), OK, "now has theirs", "ssh was run")
        self.assertExit(self.run_bundle(copy), FAILED, "runs on this host already")
        self.assertEqual(self.on_host(), before)

    def test_memory_of_a_stopped_node_changes(self):
        self.assertExit(self.eidolon("node", "stop", self.directory, "1"), OK)
        self.assertExit(self.eidolon("resize", self.directory, "--memory", "448"), OK)
        self.assertIn(b" 448\n", self.on_host()["cluster"])
        self.assertExit(self.eidolon("node", "start", self.directory, "1"), OK)
        self.wait_state("ok")

    def test_copy_from_before_a_resize_is_refused_until_it_is_updated(self):
        first = self.copy_directory("first")
        self.assertExit(self.eidolon("resize", self.directory, "--size", "1G"), OK)
        elsewhere = self.copy_directory("elsewhere")
        shutil.copy(os.path.join(first, "cluster"), elsewhere)
        self.assert_refused_until_updated(first)
        second, third = self.copy_directory("second"), self.copy_directory("third")
        self.assertExit(self.eidolon("resize", self.directory, "--memory", "448"), OK)
        self.assert_refused_until_updated(second)
        os.unlink(os.path.join(elsewhere, "lock"))  # so only the hosts can tell that it is a copy
        for options, code in ((), FAILED), (("--leave-hosts",), OK):
            result = self.eidolon("destroy", elsewhere, *options)
            self.assertExit(result, code, "out of date")
            self.assertNotIn("ssh was run", result.stderr)
        self.assertExit(self.eidolon("deploy", self.directory), OK, "ssh was run")
        self.assertExit(self.eidolon("deploy", third, "--force"), OK, "ssh was run")
        self.wait_state("ok")

    @on_qemu
    def test_older_kernel_and_revoked_key_do_not_come_back(self):
        self.assertExit(self.eidolon("monitor-key", self.directory), OK)
        copy = self.copy_directory("copy")
        self.assertExit(self.eidolon("monitor-key", self.directory, "--new"), OK)
        self.assertExit(self.eidolon("monitor-key", copy), FAILED, "revoked")
        self.assertExit(self.eidolon("monitor-key", self.directory), OK)

        before, release = self.on_host(), self.status()["nodes"][0]["release"]
        other = os.path.join(self.place, "other.elf")
        later = "9" + release[1:]  # of the same length
        with open(other, "wb") as file:
            file.write(before["node1/kernel.elf"].replace(f"{release}\0".encode(),
                                                          f"{later}\0".encode()))
        self.assertExit(self.eidolon("upgrade", self.directory, "--to", other), OK)
        self.assertExit(self.eidolon("deploy", copy), FAILED, "out of date", "another kernel")
        self.assertExit(self.eidolon("upgrade", copy), FAILED, f"runs release {later}")
        self.assertExit(self.run_bundle(copy), FAILED, "out of date", "another kernel")
        self.assertNotEqual(self.on_host(), before)
        self.assertExit(self.run_bundle(copy, "--force"), FAILED, "runs on this host already")
        result = self.hosts[0].run(EIDOLON, "node", "run", self.files(self.hosts[0]),
                                   "--bridge", "br0", "--force")
        self.assertExit(result, FAILED, "--force replaces nothing")
        self.assertEqual(self.on_host(), before)
