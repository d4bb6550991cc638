"""Installed machines join, leave and get new settings and keys, under one connection."""

import pathlib
import socket

import lab
import metal
from host_site import ECHO_PORT, PATIENT
from sets import release

SEED = slice(88, 120)  # in struct boot_config


@release
class Members(metal.TestCase):
    def done(self, noun, verb, *words):
        result = lab.eidolon(noun, verb, self.plant.directory, *words, timeout_s=600)
        self.assertExit(result, lab.OK)
        self.assertEchoes()

    def assertEchoes(self):
        self.connection.sendall(b"e")
        self.assertEqual(self.connection.recv(1), b"e")

    def shell(self, script):
        return self.plant.command("shell", "--", "sh", "-c", script)

    def installer(self, machine):
        address, code = self.boot_installer(machine)
        return "--address", address, "--code", code

    def seeds(self):
        return {path.read_bytes()[SEED]
                for path in pathlib.Path(self.plant.directory).glob("node?/boot.conf")}

    def test_machines_are_replaced_added_renewed_and_removed(self):
        self.serve_dhcp()
        self.plant = self.create("--system", "small", *PATIENT)
        first, second = self.machine(), self.machine()
        self.write_installed_disk(self.plant, metal.ADDRESSES[0], first)
        first.power_on()
        first.wait_log("net: node")
        self.plant.start()
        self.shell(f"setsid nc -ll -p {ECHO_PORT} -e cat </dev/null >/dev/null 2>&1 & "
                   f"until nc 127.0.0.1 {ECHO_PORT} </dev/null; do sleep 0.1; done")
        self.connection = self.enterContext(
            socket.create_connection((metal.WORLD, ECHO_PORT), metal.BOOT_S))

        self.done("node", "replace", 1, metal.ADDRESSES[1], *self.installer(second))
        first.pull_plug()  # it was erased, or the installer would refuse its disk
        self.done("node", "add", metal.ADDRESSES[2], "--spare", *self.installer(first))

        self.done("network", "set", "--gateway", metal.WORKSTATION, "--resolver", "192.0.2.53")
        before = self.seeds()
        self.done("keys", "rotate", "--nodes")
        self.assertEqual(len(self.seeds() - before), 2)

        for machine in first, second:
            machine.pull_plug()
        second.power_on()
        self.assertEchoes()
        self.assertEqual(self.shell("cat /etc/resolv.conf"), "nameserver 192.0.2.53\n")
        self.assertIn(f"default via {metal.WORKSTATION}", self.shell("ip route"))

        self.done("node", "remove", metal.ADDRESSES[2], "--yes")
        first.power_on()
        first.wait_log("is ended: it was removed")
        first.pull_plug()
        first.power_on()
        first.wait_log("maintenance mode: it was removed")
        self.assertEchoes()
        self.plant.wait_ok()
        self.assertEqual([node["host"] for node in self.plant.status()["nodes"]],
                         [metal.ADDRESSES[1]])
