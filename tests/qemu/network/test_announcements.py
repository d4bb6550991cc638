"""The leader announces the world's address each second, and the world stays idle."""

import contextlib
import os
import re
import socket

import lab
import programs
from lab import wait_until
from wire import BROADCAST, Tap

ADDRESS = bytes([10, 77, 0, 100])


class IdleWorld(lab.TestCase):
    def next_announcement(self, tap):
        def receive():
            frame = tap.receive(1) or b""
            return frame[28:42] == ADDRESS + bytes(6) + ADDRESS and frame
        while tap.receive(0):
            pass
        return wait_until(receive, "a gratuitous ARP request")

    def probe_connections(self, cluster):
        """As after a rewind. The port forward then repeats that for each new leader."""
        directory = os.open(cluster.directory, os.O_PATH)
        self.addCleanup(os.close, directory)
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(f"/proc/self/fd/{directory}/control.sock")
            control.sendall(b"rewound\n")
            self.assertEqual(control.recv(100), b"ok\n")

    def test_wrong_entry_in_the_switch_is_corrected_without_an_epoch(self):
        cluster = self.cluster(1)
        cluster.execute(programs.ECHO)
        echo = self.connect(cluster.forward(programs.ECHO_PORT))
        echo.send("before\n")
        echo.wait_for("before\n")
        self.probe_connections(cluster)
        tap = self.enterContext(contextlib.closing(Tap(cluster.command("port").strip())))

        def epoch():  # `eidolon status` would wake the world
            return re.search(r"committed (\d+)", cluster.command("node", "manage", 1, "status"))[1]

        def is_idle():
            before = epoch()
            for _ in range(3):
                self.next_announcement(tap)
            return epoch() == before
        wait_until(is_idle, "three announcements cause no epoch")
        world_mac = self.next_announcement(tap)[6:12]
        tap.send(BROADCAST + world_mac + b"\x88\xb5" + bytes(46))
        echo.send("after\n")
        echo.wait_for("after\n")
