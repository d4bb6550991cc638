"""A disk or a card that asks for a reset gets it, and the cluster is whole again by itself."""

import programs
from clients import CounterClient
from devices import CARD, DISK, Devices
from lab import TestCase, wait_until
from sets import release

LINES = 20
RESETS = 3


@release
class OnlyDisk(TestCase):
    def test_device_reset_of_the_only_disk_keeps_the_world(self):
        devices = Devices(self.folder())
        cluster = self.cluster(nodes=1, environment=devices.environment)
        cluster.wait_ok()
        cluster.execute("root.kept = 42")
        boot = cluster.node(1)["boot"]
        for reset in range(1, RESETS + 1):
            devices.ask_for_reset(DISK)
            wait_until(lambda: cluster.node(1)["boot"] == boot + reset, "the node has restarted")
            cluster.wait_ok()
            self.assertEqual(cluster.execute("print(root.kept)").strip(), "42")


@release
class DeviceReset(TestCase):
    def setUp(self):
        """Three nodes; the devices of the one that hosts the world can be reached."""
        self.three = self.cluster()
        self.three.wait_ok()
        self.devices = Devices(self.folder())
        self.node = self.three.wait_host()
        self.three.kill(self.node)
        self.three.environment = self.devices.environment
        self.three.start_node(self.node)
        self.three.wait_ok()
        self.three.command("move", self.node)
        self.three.execute(programs.CALM_COUNTER)
        address = self.three.forward(programs.COUNTER_PORT).rsplit(":", 1)
        self.client = CounterClient((address[0], int(address[1])))
        self.addCleanup(self.client.close)
        self.client.wait_more(LINES)
        self.boot = self.three.node(self.node)["boot"]

    def assert_whole_again(self):
        self.client.wait_more(LINES)
        self.client.close()
        self.three.wait_ok()
        self.three.wait_equal_digests()

    def test_device_reset_of_a_disk_restarts_its_node_and_nothing_is_lost(self):
        self.devices.ask_for_reset(DISK)
        words = "last words of the previous boot: the disk asks for a reset"
        wait_until(lambda: words in self.three.log(self.node), "the node has restarted")
        self.assert_whole_again()
        self.assertEqual(self.three.node(self.node)["boot"], self.boot + 1)
        self.assertNotIn("corrupt", self.three.log(self.node))

    def test_device_reset_of_a_card_costs_some_frames(self):
        self.devices.ask_for_reset(CARD)
        words = "the card asks for a reset"
        wait_until(lambda: words in self.three.log(self.node), "the card is reset")
        self.assert_whole_again()
        self.assertEqual(self.three.node(self.node)["boot"], self.boot)
