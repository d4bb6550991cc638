"""Nodes on a wire for small packets only, as in a tunnel: nothing larger leaves a node."""

import os

import programs
from lab import TestCase, altered_hardware
from sets import release
from wire import capture_frames

PACKET_BYTES_MAX = 1400
HEADER_BYTES = 14
BALLAST_MIB = 8
ECHO_BYTES = 100_000


@release
class SmallWire(TestCase):
    def test_small_wire_carries_epochs_and_streams_in_packets_that_fit(self):
        smaller = altered_hardware((r"host_mtu=\d+", f"host_mtu={PACKET_BYTES_MAX}"))
        cluster = self.cluster(environment=smaller)
        cluster.wait_ok()
        self.assertIn(f"packets of {PACKET_BYTES_MAX} bytes", cluster.log(1))
        capture = os.path.join(self.folder(), "wire.pcap")
        cluster.command("capture", capture)
        cluster.execute(programs.ballast("ballast", BALLAST_MIB))
        cluster.execute(programs.ECHO)
        client = self.connect(cluster.forward(programs.ECHO_PORT))
        sent = os.urandom(ECHO_BYTES)
        client.send(sent)
        self.assertEqual(client.read_exactly(ECHO_BYTES), sent)
        cluster.command("capture", "--stop")
        sizes = [len(frame) for frame in capture_frames(capture)]
        self.assertEqual(max(sizes), HEADER_BYTES + PACKET_BYTES_MAX)
        for node in (1, 2, 3):
            self.assertNotIn("out of segments", cluster.log(node))
            self.assertNotIn("larger than this node's wire takes", cluster.log(node))
