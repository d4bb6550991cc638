"""Hosts join, leave and are replaced under one connection, and a replaced one stays out."""

import os
import re
import select
import shutil

import hosts
import lab
from host_site import Site
from lab import FAILED, OK
from sets import release, slow


@slow
class Hosts(Site):
    def begin(self, *machines):
        self.create("plant", machines)
        self.done("deploy", "plant")
        self.wait_state("plant")
        self.serve_echo("plant")
        self.connection = self.connect_echo("plant")
        self.assertEchoes(self.connection)

    def assert_hosts(self, *machines, name="plant"):
        self.wait_state(name)
        self.assertEqual([node["host"] for node in self.status(name)["nodes"]],
                         [host.address for host in machines])
        self.assertEchoes(self.connection)

    def disks(self, host):
        return list(self.files(host).glob("var/eidolon/*/node*/disk.img"))

    def readdress(self, host, address):
        """ssh to `address` then leads to `host`, too."""
        home = self.files(host).resolve()
        host.ip("address", "flush", "dev", "br0")
        host.ip("address", "add", f"{address}/{hosts.WIRE_PREFIX}", "dev", "br0")
        host.address = address
        self.files(host).unlink(missing_ok=True)
        self.files(host).symlink_to(home)
        self.client.ip("neighbour", "flush", "all")

    def test_cluster_grows_replaces_a_dead_host_and_shrinks(self):
        a, b, c, d = map(self.add_host, "abcd")
        self.begin(a)
        add = "node", "add", "plant", b.address, c.address
        self.assertExit(self.eidolon(*add, "--bridge", "br9"), FAILED, "has no bridge br9")
        self.assert_hosts(a)
        self.done(*add)
        self.assertIn("nothing to do", self.done(*add))
        self.assert_hosts(a, b, c)
        shutil.copytree(self.place / "plant", self.place / "copy",
                        ignore=shutil.ignore_patterns("*.sock", "control", "*.pid"))

        self.power_off(a)
        self.assertExit(self.eidolon("node", "replace", "plant", a.address, d.address), OK,
                        "still has node 1", "keys rotate")
        self.assert_hosts(d, b, c)

        self.done("node", "remove", "copy", b.address, c.address, "--yes")
        self.assertEqual(self.disks(b) + self.disks(c) + b.processes() + c.processes(), [])
        self.assert_hosts(d)

        background = os.pidfd_open(int((self.place / "copy/switch.pid").read_text().split()[0]))
        self.addCleanup(os.close, background)
        shutil.rmtree(self.place / "copy")
        self.assertTrue(select.select([background], [], [], lab.DEADLINE_S)[0],
                        "the background process of a deleted copy ends")
        self.assert_hosts(d)

    @release
    def test_two_dead_hosts_are_replaced_after_recover(self):
        a, b, c, d, e = map(self.add_host, "abcde")
        self.begin(a, b, c)
        self.power_off(a)
        self.power_off(b)
        self.assertExit(self.eidolon("recover", "plant", "--yes"), OK, "node replace")
        self.serve_echo("plant")
        self.connection = self.connect_echo("plant")
        self.assertExit(self.eidolon("node", "replace", "plant", a.address, d.address), OK,
                        "node 1 has all data")
        lab.wait_until(lambda: "copies: 2 of 3" in self.eidolon("status", "plant").stdout,
                       "the new node counts as a copy")
        self.assertNotIn("by itself", self.eidolon("status", "plant").stdout)

        for kernel in self.place.glob("plant/node*/kernel.elf"):  # as if upgraded from a copy
            kernel.unlink()
            kernel.write_text("the kernel of an earlier release")
        self.done("node", "replace", "plant", b.address, e.address)
        self.assert_hosts(d, e, c)

    def back_up_on(self, host, code, name, *options):
        """Returns the file /ledger of a cluster that is restored from that backup."""
        phrase = self.place / "phrase"
        phrase.write_text("words of a test\n")
        save = self.place / f"{name}.save"
        self.assertExit(self.on_host(host, f"eidolon backup /var/lib/eidolon/* {save} "
                                     f"--passphrase-file {phrase} {' '.join(options)}"), code)
        cluster = lab.Cluster(str(self.place / name))
        self.addCleanup(self.remove_cluster, cluster)
        result = lab.eidolon("restore", save, cluster.directory, "--passphrase-file", phrase)
        self.assertExit(result, OK)
        cluster.start()
        return cluster.command("shell", "--", "cat", "/ledger")

    @release
    def test_root_on_the_host_starts_and_backs_up_without_the_directory(self):
        a = self.add_host("a")
        self.begin(a)
        self.shell("plant", "echo old >/ledger")
        self.done("history", "keep", "plant", "old")
        self.shell("plant", "echo new >/ledger")
        self.done("stop", "plant")
        shutil.rmtree(self.place / "plant")
        self.assertEqual(self.back_up_on(a, OK, "stopped"), "new\n")
        self.assertEqual(self.back_up_on(a, OK, "past", "--at", "old"), "old\n")
        self.assertExit(self.eidolon("admin", "recover", "plant", a.address), lab.NO_QUORUM,
                        "node start")
        self.assertExit(self.on_host(a, "eidolon node start /var/lib/eidolon/* 1"), OK)
        self.done("admin", "recover", "plant", a.address)
        self.shell("plant", "echo newer >>/ledger")
        self.assertEqual(self.back_up_on(a, OK, "running"), "new\nnewer\n")

    def test_root_on_the_only_surviving_host_saves_the_world(self):
        a, b, c = map(self.add_host, "abc")
        self.begin(a, b, c)
        self.done("keys", "rotate", "plant")
        self.power_off(a)
        self.wait_state("plant", "degraded")
        self.shell("plant", "echo precious >/ledger")  # the quorum needs c
        self.power_off(b)
        self.assertExit(self.on_host(c, "eidolon node start /var/lib/eidolon/* 1"), FAILED, "alone")
        self.assertExit(self.eidolon("admin", "recover", "other", c.address), lab.NO_QUORUM,
                        "eidolon backup")
        self.assertEqual(self.back_up_on(c, lab.DEGRADED, "saved"), "precious\n")

    @release
    def test_renamed_host_is_replaced_and_comes_back_as_a_spare(self):
        a, b = map(self.add_host, "ab")
        self.begin(a)
        self.assertExit(self.eidolon("node", "set", "plant", 1, "--host", b.address), FAILED,
                        "does not answer")
        self.readdress(a, self.network.address())
        self.done("node", "set", "plant", 1, "--host", a.address)
        self.done("node", "set", "plant", 1, "--memory", 300)
        self.done("node", "replace", "plant", 1, b.address)
        self.assertEqual(self.disks(a), [])
        self.assert_hosts(b)
        self.assertIn("-m 300 ", b.run("ps", "ww", *b.processes()).stdout)

        self.done("node", "add", "plant", a.address, "--spare")
        self.assertExit(self.eidolon("node", "replace", "plant", a.address), OK, "with a new key")
        self.assert_hosts(a, b)

    @release
    def test_old_host_stays_out_after_deploy_to_a_blank_one(self):
        a, b, c, d = map(self.add_host, "abcd")
        shared = self.network.address()
        self.readdress(c, shared)
        self.begin(a, b, c)
        self.done("monitor-key", "plant", "eyes")
        self.power_off(c)
        self.readdress(c, self.network.address())
        self.readdress(d, shared)
        self.assertExit(self.eidolon("deploy", "plant", shared), OK, "node 3 has a new key")
        self.assert_hosts(a, b, d)
        self.assert_hosts(a, b, d, name="eyes")

        def third_voter():
            lines = self.done("node", "manage", "plant", 1, "status")
            return re.search(r"\npeer 3 .* raft_id (\w+) role voter", lines)[1]

        successor = third_voter()
        self.power_off(d)
        self.power_on(c)
        lab.wait_until(lambda: "removed" in self.on_host(
            c, "eidolon status /var/lib/eidolon/*-node3").stdout, "the old host has halted")
        self.assertEqual(third_voter(), successor)
        self.assertExit(self.eidolon("node", "add", "plant", c.address, "--spare"), FAILED,
                        "has node 3 of this cluster already")
        self.assertEqual(len(self.disks(c)), 1)
        self.assertEchoes(self.connection)
