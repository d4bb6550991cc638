"""Clusters whose disks can be slowed down or stopped while they run, by QEMU's monitor."""

import os
import socket

from lab import altered_hardware
from scenario import WatchedCluster

# Each node's QEMU with a monitor in its folder.
MONITORS = altered_hardware(
    (r"(file=node(\d)/disk\.img[^\n]*)", r"\1\n-monitor\nunix:node\2/monitor,server=on,wait=off")
)
NOTHING = "1 0 0 0 0 0"  # a byte a second
SLOW = "0 0 0 0 0 4"  # four writes a second
LAGGING = "0 5500 5500 0 0 0"  # an idle node's read or probe of its disk waits about 250 ms
WELL = "0 0 0 0 0 0"


class ThrottledCluster(WatchedCluster):
    def __init__(self, nodes=3, **options):
        super().__init__(nodes, **options)
        self.environment = MONITORS

    def throttle(self, node, how):
        # A socket's path has to be short, and the cluster's folder may be long.
        folder = os.open(os.path.join(self.directory, f"node{node}"), os.O_RDONLY)
        try:
            with socket.socket(socket.AF_UNIX) as monitor:
                monitor.settimeout(60)
                monitor.connect(f"/proc/self/fd/{folder}/monitor")
                told = b""
                for command in ("", f"block_set_io_throttle disk {how}\n"):
                    monitor.sendall(command.encode())
                    while not told.endswith(b"(qemu) "):
                        told += monitor.recv(4096)
                    if b"Error" in told:
                        raise AssertionError(f"QEMU refused `{command}`: {told!r}")
                    told = b""
        finally:
            os.close(folder)
