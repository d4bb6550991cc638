"""A shell on the same files in a world or a Linux guest, and what its commands cost the QEMUs."""

import collections
import contextlib
import os
import re
import subprocess
import tempfile
import time

from instruments import Metrics, started_cluster  # first: it finds tests/qemu

import debian_system
from guests import SYSTEM_MEMORY_MIB, Guest
from lab import ROOT, Connection, DeadlineError, wait_until
from servers import SCRIPTS

PACKAGES = ("fonts-dejavu-core", "libreoffice-writer-nogui", "python3", "sqlite3", "xz-utils")
PORT = 9000  # of server_scripts/shell
DEADLINE_S = 900
IDLE_S = 0.3  # longer than a world waits before it discards free memory
IDLE_CORES_MAX = 0.03  # for each QEMU

# The counts are None for a Linux guest.
Cost = collections.namedtuple("Cost", "processor_s elapsed_s epochs write_faults delta_bytes",
                              defaults=[None] * 3)


@contextlib.contextmanager
def root_file_system(*parts):
    """Yields a tar with `microbench` and these parts of debian_system.FILES."""
    with tempfile.TemporaryDirectory() as directory:
        path, program = (os.path.join(directory, name) for name in ("system.tar", "microbench"))
        source = os.path.join(ROOT, "tests", "bench", "microbench.c")
        subprocess.run(["gcc", "-O2", "-pthread", "-o", program, source], check=True)
        debian_system.write_part(path, PACKAGES, ["shell", *parts],
                                 {"servers": SCRIPTS, "usr/bin/microbench": program})
        yield path


def connect(address):
    """None: the shell does not listen yet."""
    connection = Connection(address)
    try:
        connection.wait_for("ready\n", DEADLINE_S)
    except (OSError, DeadlineError):
        connection.close()
        return None
    return connection


def processor_s(pid):
    """From the clock that clock_getcpuclockid(3) returns; /proc counts only in steps of 10 ms."""
    return time.clock_gettime(~pid << 3 | 2)


class Shell:
    def __init__(self, cluster, address):
        self.cluster, self.pids = cluster, cluster.pids().values()
        self.connection = wait_until(lambda: connect(address), "the shell answers", DEADLINE_S, 1)

    def close(self):
        self.connection.close()

    def run(self, script):
        """Returns the output. What the script has written is durable by then."""
        self.connection.send(f"(set -e; {script}; sync) </dev/null; echo status $?\n")
        output = self.connection.wait_for(re.compile(rb"status \d+\n"), DEADLINE_S).decode()
        if not output.endswith("status 0\n"):
            raise AssertionError(f"{script}: {output}")
        return output

    def wait_idle(self):
        """Returns the processor time at the start and at the end of an idle interval."""
        def interval():
            start = sum(map(processor_s, self.pids))
            time.sleep(IDLE_S)
            end = sum(map(processor_s, self.pids))
            return end - start < IDLE_S * IDLE_CORES_MAX * len(self.pids) and (start, end)

        return wait_until(interval, "the QEMUs are idle", pause_s=0)

    def measure(self, script):
        """Returns output and cost. Processor time includes what follows, such as a checkpoint."""
        before, began = self.wait_idle()[1], time.monotonic()
        output = self.run(script)
        elapsed_s = time.monotonic() - began
        return output, Cost(self.wait_idle()[0] - before, elapsed_s)


class WorldShell(Shell):
    def __init__(self, cluster):
        cluster.command("shell", "--", "sh", "-c", "setsid -f /servers/shell >/log 2>&1")
        super().__init__(cluster, cluster.forward(PORT))
        self.leader = cluster.wait_host()

    def measure(self, script):
        before = Metrics(self.cluster, self.leader)
        output, cost = super().measure(script)
        after = Metrics(self.cluster, self.leader)
        counts = (after.grown(before, f"world_{name}")
                  for name in ("freezes", "write_faults", "delta_bytes"))
        return output, Cost(cost.processor_s, cost.elapsed_s, *counts)


@contextlib.contextmanager
def in_world(system, nodes=1, environment=None):
    """Slow timers keep heartbeats and failovers out of the measurement."""
    with (started_cluster(nodes, system=system, size="16G", memory=SYSTEM_MEMORY_MIB,
                          heartbeat=1000, election_timeout=5000,
                          environment=environment) as cluster,
          contextlib.closing(WorldShell(cluster)) as shell):
        yield shell


@contextlib.contextmanager
def in_guest(system):
    with Guest(system) as guest:
        guest.start()
        with contextlib.closing(Shell(guest, guest.forward(PORT, 1))) as shell:
            yield shell
