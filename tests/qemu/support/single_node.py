"""Tests of one node whose devices change between boots, or while it runs."""

import os
import socket

from devices import Monitor
from lab import TestCase, altered_hardware, wait_until

DISK = r"-device\nvirtio-blk-pci,[^\n]*"
NIC = r"virtio-net-pci,[^\n]*mac="


class SingleNode(TestCase):
    def setUp(self):
        self.one = self.cluster(nodes=1, start=False)
        self.scratch = os.path.dirname(self.one.directory)
        self.monitor = os.path.join(self.scratch, "monitor")
        self.logged = 0

    def path(self, name):
        return os.path.join(self.one.directory, "node1", name)

    def power_on(self, pattern, options):
        """Boot with `options` in the place of `pattern`. A node that runs is killed first."""
        if self.one.node(1)["pid"]:
            self.one.kill(1)
            self.logged += len(self.log())
        self.one.environment = altered_hardware(
            (pattern, "\n".join(options.split())),
            ("\n-name\n", f"\n-qmp\nunix:{self.monitor},server=on,wait=off\n-name\n"))
        self.one.start_node(1)

    def log(self):
        """Since the last power_on."""
        with open(self.path("node.log"), errors="replace") as file:
            return file.read()[self.logged:]

    def wait_log(self, text):
        wait_until(lambda: os.path.exists(self.path("node.log")) and text in self.log(),
                   f"the node logs: {text}")

    def qmp(self, command, **arguments):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(self.monitor)
            return Monitor(connection).ask(command, **arguments)

    def assert_count(self, expected):
        """Increment a counter in the world, which needs the disk and the NIC."""
        self.one.wait_ok()
        self.one.start()  # opens the ports
        printed = self.one.execute("root.n = getattr(root, 'n', 0) + 1; print(root.n)")
        self.assertEqual(int(printed), expected)
