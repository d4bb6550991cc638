"""What a program that dirties memory at full speed costs a shell and a control task of 20 ms, and
which rate it keeps itself."""

import contextlib
import os
import time

from instruments import Metrics, percentile, started_cluster  # first: it finds the modules of tests
from control import WORLD, missed
from lab import ROOT

DIRTIER = os.path.join(ROOT, "build", "tests", "linux-alone", "dirtier")
PAUSE_S = 1  # after which the writer has its full rate again


def shell_ns(cluster, pause_s=0):
    time.sleep(pause_s)
    began = time.monotonic_ns()
    cluster.command("shell", "--", "true")
    return time.monotonic_ns() - began


@contextlib.contextmanager
def writer(cluster):
    pid = cluster.command("shell", "--", "sh", "-c",
                          "trap '' HUP; /tmp/dirtier >/dev/null 2>&1 & echo $!")
    time.sleep(PAUSE_S)
    yield
    cluster.command("shell", "--", "sh", "-c", f"kill {pid}")


@contextlib.contextmanager
def writer_rate(results, cluster, name):
    host = cluster.wait_host()
    began, before = time.monotonic(), Metrics(cluster, host)
    yield
    after, seconds = Metrics(cluster, host), time.monotonic() - began
    epochs, delta = (after.grown(before, f"world_{what}") for what in ("freezes", "delta_bytes"))
    results.add(f"a heavy writer {name}", 1, delta / seconds / 2**20, unit="MiB/s",
                note=f"{delta / max(epochs, 1) / 1024:.0f} KiB an epoch")


def scans(cluster, seconds):
    cluster.execute("marks[20].clear()", session="plant")
    time.sleep(seconds)
    return cluster.evaluate("marks[20]", session="plant")


def measure_fairness(results, quick):
    count, seconds = (3, 3) if quick else (7, 5)
    with started_cluster(3, world_memory=256) as cluster:
        cluster.command("put", DIRTIER, "--to", "/tmp/dirtier")
        idle_ns = percentile([shell_ns(cluster) for _ in range(count)], 50)
        with writer(cluster):
            with writer_rate(results, cluster, "alone"):
                time.sleep(seconds)
            for name, pause_s in ("the first shell", PAUSE_S), ("a further shell", 0):
                took = [shell_ns(cluster, pause_s) for _ in range(count)]
                results.add(f"{name} beside a heavy writer", count, percentile(took, 50),
                            percentile(took, 99), reference=idle_ns, formula="idle", aim50=10)
        cluster.execute(WORLD, session="plant")
        idle = scans(cluster, seconds)
        with writer(cluster), writer_rate(results, cluster, "beside a control task"):
            marks = scans(cluster, 4 * seconds)
        results.add("missed scans of 20 ms beside a heavy writer", len(marks), missed(marks, 20),
                    unit="scans", note=f"without it {missed(idle, 20)}, and {len(idle)} ran")
