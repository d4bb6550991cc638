"""On hosts, the nodes keep a clone offline. tests/unit/drivers/test_world_port.c has all frames."""

import socket

from host_site import ECHO_PORT, Site
from lab import DEADLINE_S, OK
from plant import PROBE, Device
from sets import release, slow

OFFLINE = "network: offline"


class Clone(Site):
    def setUp(self):
        super().setUp()
        self.host = self.add_host("a")
        self.device = self.client.inside(lambda: Device(self.client.address))
        self.addCleanup(self.device.close)
        self.done("create", "plant", "--system", "small", "--nodes", 1)
        self.addCleanup(self.eidolon, "destroy", "plant")
        self.done("start", "plant")
        self.serve_echo("plant")
        self.done("history", "keep", "plant", "now")
        self.done("stop", "plant")
        self.addCleanup(self.eidolon, "destroy", "copy")

    def reached(self, wait_s):
        return self.done("shell", "copy", "--", "python3", "-c", PROBE, wait_s,
                         *self.device.targets(self.client.address)).split()

    def assert_offline_until_told(self):
        self.assertExit(self.eidolon("start", "copy"), OK, OFFLINE)
        self.assertEqual((self.reached(0.3), self.device.commands), ([], []))
        self.assertIn(OFFLINE, self.done("status", "copy"))
        with self.assertRaises(TimeoutError):
            self.client.inside(
                lambda: socket.create_connection((self.worlds["copy"], ECHO_PORT), 0.5))
        forward = self.done("forward", "copy", ECHO_PORT).strip().split(":")
        self.assertEchoes(self.enterContext(
            self.client.inside(lambda: socket.create_connection(forward, DEADLINE_S))))

        self.assertIn("network: online", self.done("network", "set", "copy", "--online"))
        self.assertEqual(self.reached(DEADLINE_S), ["tcp", "udp"])
        self.assertEchoes(self.connect_echo("copy"))
        self.assertEqual(self.status("copy")["worlds"][0]["network"], "online")


@slow
class RestoredOntoHosts(Clone):
    def test_only_forwards_reach_it_until_it_goes_online(self):
        self.assertExit(self.eidolon("restore", "plant", "copy", "--at", "now",
                                     *self.place_options("copy", [self.host])), OK, OFFLINE)
        self.done("deploy", "copy")
        self.assert_offline_until_told()


@release
class Migrated(Clone):
    def test_it_stays_offline(self):
        self.done("restore", "plant", "copy", "--at", "now")
        self.assertExit(self.eidolon("migrate", "copy", *self.place_options("copy", [self.host])),
                        OK, OFFLINE)
        self.assert_offline_until_told()
