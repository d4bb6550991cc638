#!/usr/bin/env python3
"""Times of a start, of `get --at` and of a failover: with an empty world, then with data in it."""

import argparse
import os
import statistics
import sys
import time

sys.path.append(os.path.join(sys.path[0], "../support"))
import search_path  # noqa: E402, F401
import faults  # noqa: E402
import lab  # noqa: E402
import large_files  # noqa: E402

ECHO_PORT = 8000
ECHO = f"""
import socket, threading
def serve(listener):
    while True:
        with listener.accept()[0] as client:
            while data := client.recv(64):
                client.sendall(data)
threading.Thread(target=serve, args=[socket.create_server(("", {ECHO_PORT}))]).start()
"""
WARM_S = 3  # the leader tells its followers each second which pages it uses


def time_start(_, cluster):
    """Until a program has read a file."""
    cluster.stop()
    began = time.monotonic()
    cluster.start()
    cluster.command("shell", "--", "cat", "/small")
    return time.monotonic() - began


def time_get(case, cluster):
    began = time.monotonic()
    cluster.command("get", "/small", os.path.join(case.folder(), "small"), "--at", "measured")
    return time.monotonic() - began


def time_failover(case, cluster):
    """The longest that an echo takes across a kill of the leader."""
    connection = case.connect(cluster.forward(ECHO_PORT))

    def ask(_):
        connection.send("x")
        connection.read_exactly(1)
    client = faults.Client("echo", ask, 0.002)
    time.sleep(WARM_S)
    leader = cluster.wait_host()
    faults.wait_answers([client], 10)
    cluster.kill(leader)
    longest_s = faults.wait_answers([client], 10)
    client.close()
    connection.close()
    cluster.start_node(leader)
    return longest_s


def measure(case, cluster, rounds):
    """The restore point leaves a short log, so that starts differ only by the stored data."""
    medians = {}
    cluster.wait_ok()
    large_files.keep(cluster, "measured")
    for name, once in ("start", time_start), ("get --at", time_get), ("failover", time_failover):
        times = []
        for _ in range(rounds):
            times.append(once(case, cluster))
            cluster.wait_ok()
        print(f"  {name}: " + " ".join(f"{taken:.3f}" for taken in times) + " s", flush=True)
        medians[name] = statistics.median(times)
    cluster.command("history", "drop", "measured")
    return medians


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("gib", type=float, nargs="?", default=8, help="of data (default: 8)")
    parser.add_argument("--memory", type=int, default=256, help="MiB of a node (default: 256)")
    parser.add_argument("--rounds", type=int, default=5, help="of each measurement (default: 5)")
    options = parser.parse_args()
    mib, case = int(options.gib * 1024), lab.TestCase()
    try:
        cluster = case.cluster(size=f"{max(2 * mib, 16384)}M", memory=options.memory)
        cluster.execute(ECHO)
        cluster.command("shell", "--", "sh", "-c", "echo small >/small")
        print("empty", flush=True)
        empty = measure(case, cluster, options.rounds)
        began = time.monotonic()
        large_files.write(cluster, "/large", mib)
        print(f"{mib} MiB, written at {mib / (time.monotonic() - began):.1f} MiB/s", flush=True)
        full = measure(case, cluster, options.rounds)
    finally:
        case.doCleanups()
    print(f"{'median, s':10} {'empty':>8} {'full':>8} {'ratio':>6}")
    for name, before in empty.items():
        print(f"{name:10} {before:8.3f} {full[name]:8.3f} {full[name] / before:6.2f}")


if __name__ == "__main__":
    main()
