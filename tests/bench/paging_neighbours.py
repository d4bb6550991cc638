#!/usr/bin/env python3
"""What `grep -r` over more than a node's RAM costs an echo and a control task of 20 ms."""

import argparse
import contextlib
import time

from instruments import Metrics, percentile, require_host, started_cluster  # first: sets the path
import programs
from beginning import connect
from control import WORLD, inner, lateness, missed
from lab import wait_until
from report import HEAD, Results

MEMORY_MIB = 256
ECHO_PAUSE_S = 0.005
FOLDER_MIB = 16

# Half of the bytes are in files of 32 KiB, the others in files of 4 MiB.
FILL = """
import os
def fill(folder):
    os.makedirs(folder)
    text = b"".join(os.urandom(63).hex().encode() + b".\\n" for _ in range(256))
    for number, times in enumerate([1] * 256 + [128] * 2):
        with open(f"{folder}/{number}", "wb") as file:
            for _ in range(times):
                file.write(text)
"""


def fill(cluster, data_mib):
    cluster.execute(FILL)
    for number in range(-(-data_mib // FOLDER_MIB)):
        cluster.execute(f"fill('/data/{number}')")
    cluster.command("history", "keep", "filled")  # no checkpoint of it runs beside the measurement


@contextlib.contextmanager
def grep(results, cluster, name):
    folders = "$(ls -d /data/* | shuf)"  # not first those that the last phase has left in the cache
    host = cluster.wait_host()
    cluster.command("shell", "--", "sh", "-c", "trap '' HUP; "
                    f"(while grep -rF needle {folders}; [ $? = 1 ]; do :; done) >/dev/null 2>&1 &")
    time.sleep(1)
    began, before = time.monotonic(), Metrics(cluster, host)
    yield
    after, seconds = Metrics(cluster, host), time.monotonic() - began
    cluster.command("shell", "--", "killall", "grep")  # fails if it did not run any more
    require_host(cluster, host)
    reads, misses, stalls = (after.grown(before, f"paging_{what}")
                             for what in ("reads", "misses", "stalls"))
    results.add(f"grep -r {name}", 1, reads / 256 / seconds, unit="MiB/s",
                note=f"from the disk; {misses} misses, {stalls} stopped the world")


def echo_times(connection, seconds):
    times, end = [], time.monotonic() + seconds
    while time.monotonic() < end:
        time.sleep(ECHO_PAUSE_S)
        began = time.monotonic_ns()
        connection.send(b"x")
        connection.read_exactly(1)
        times.append(time.monotonic_ns() - began)
    return times


def measure_echo(results, cluster, seconds):
    cluster.execute(programs.ECHO)
    with contextlib.closing(wait_until(lambda: connect(cluster), "the echo listens")) as connection:
        idle = echo_times(connection, seconds / 2)
        with grep(results, cluster, "beside an echo"):
            beside = echo_times(connection, seconds)
        idle += echo_times(connection, seconds / 2)
    for percent in 50, 99:
        results.add(f"an echo beside grep -r, p{percent}", len(beside), percentile(beside, percent),
                    reference=percentile(idle, percent), formula="idle",
                    aim50=2 if percent == 99 else None)


def scans(cluster, seconds):
    cluster.execute("marks[20].clear()", session="plant")
    time.sleep(seconds)
    return inner(cluster.evaluate("marks[20]", session="plant"))


def measure_control(results, cluster, seconds):
    cluster.execute(WORLD, session="plant")
    idle = scans(cluster, seconds)
    with grep(results, cluster, "beside a control task"):
        marks = scans(cluster, seconds)
    results.add("a scan's delay beside grep -r", len(marks), percentile(lateness(marks), 50),
                percentile(lateness(marks), 99), reference=percentile(lateness(idle), 99),
                formula="idle p99")
    results.add("missed scans of 20 ms beside grep -r", len(marks), missed(marks, 20),
                unit="scans", note=f"without it {missed(idle, 20)} of {len(idle)}")


def measure(results, data_mib, memory_mib, seconds, nodes=3):
    size = f"{data_mib * 5 // 4 + 512}M"
    with started_cluster(nodes, memory=memory_mib, size=size) as cluster:
        fill(cluster, data_mib)
        with grep(results, cluster, "alone"):
            time.sleep(seconds)
        measure_echo(results, cluster, seconds)
        measure_control(results, cluster, seconds)


def measure_paging_neighbours(results, quick):
    measure(results, *((128, 192, 5) if quick else (2 * MEMORY_MIB, MEMORY_MIB, 20)))


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("data_mib", type=int, nargs="?", default=10 * MEMORY_MIB, help="of files")
    parser.add_argument("--memory", type=int, default=MEMORY_MIB, help="of each node, in MiB")
    parser.add_argument("--seconds", type=int, default=30, help="for each of five phases")
    parser.add_argument("--nodes", type=int, default=3, help="in the cluster")
    arguments = parser.parse_args()
    if arguments.data_mib < 1 or arguments.seconds < 2:
        parser.error("it needs at least 1 MiB of files and 2 seconds")
    print(HEAD)
    measure(Results({}), arguments.data_mib, arguments.memory, arguments.seconds, arguments.nodes)


if __name__ == "__main__":
    main()
