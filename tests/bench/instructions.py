"""Counts the instructions that a node executes, with QEMU's -icount.

The node's clock then advances by 8 ns for each instruction, so the count for a piece of work hardly
depends on the machine's speed. It leaves out the emulator's own work. The clocks of several such
nodes would drift apart, so the cluster has one.
"""

import contextlib
import json
import socket
import tempfile

from instruments import started_cluster  # first: it finds tests/qemu

import lab

QUERY = b'{"execute": "qmp_capabilities"}\n{"execute": "query-replay"}\n'


@contextlib.contextmanager
def counting_cluster(**options):
    with tempfile.TemporaryDirectory() as directory:
        path = f"{directory}/qmp"
        arguments = ["-nodefaults", "-icount", "shift=3", "-qmp", f"unix:{path},server=on,wait=off"]
        environment = lab.altered_hardware(("-nodefaults", "\n".join(arguments)))
        with started_cluster(1, environment=environment, **options) as cluster:
            cluster.qmp_path = path
            yield cluster


def executed(cluster):
    with socket.socket(socket.AF_UNIX) as monitor, monitor.makefile() as lines:
        monitor.settimeout(lab.DEADLINE_S)
        monitor.connect(cluster.qmp_path)
        monitor.sendall(QUERY)
        for reply in map(json.loads, lines):
            if "error" in reply:
                raise RuntimeError(f"QEMU counts no instructions: {reply['error']['desc']}")
            if "icount" in reply.get("return", ()):
                return reply["return"]["icount"]
    raise ConnectionError("QEMU has closed its monitor")


def counted(workload, cluster):
    """A workload that yields the instructions of each piece instead of its times."""
    pieces = workload(cluster)
    while True:
        before = executed(cluster)
        next(pieces)
        yield {"count": executed(cluster) - before}
