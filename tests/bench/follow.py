#!/usr/bin/env python3
"""Replies and lag beside `backup --follow --every 1s`, for a polled control loop or Redis."""

import argparse
import csv
import os
import pathlib
import random
import signal
import socket
import statistics
import struct
import subprocess
import tempfile
import threading
import time

from instruments import started_cluster  # first: sets the path
import redis_world
from lab import EIDOLON
from processes import Process, wait_for

LOOP = """
from control import PID, modbus_server, task
plant = modbus_server(502)
plant.registers[0], water, pid = 500, 0, PID(kp=5, low=0, high=1000)
@task(100)
def scan(t):
    global water
    plant.outputs[0] = pid(plant.inputs[0], plant.registers[0], t.dt)
    water = max(0, water + (plant.outputs[0] / 10 - 30) * t.dt)
    plant.inputs[0] = water
"""
READ_INPUTS = struct.pack(">HHHBBHH", 1, 0, 6, 1, 4, 0, 8)


def poll_loop(address, seconds):
    """The median reply in ms, of ten polls a second."""
    waits = []
    with socket.create_connection(address) as client:
        for _ in range(10 * seconds):
            time.sleep(random.uniform(0.05, 0.15))
            began = time.perf_counter()
            client.sendall(READ_INPUTS)
            client.recv(4096)
            waits.append(time.perf_counter() - began)
    return 1000 * statistics.median(waits)


def load_redis(address, seconds):
    """The mean reply in ms, for 32 clients that set random keys."""
    printed = subprocess.run(
        ["redis-benchmark", "-h", address[0], "-p", str(address[1]), "-c", "32", "-t", "set",
         "-r", "100000", "-d", "64", "-n", str(10000 * seconds), "--csv"],
        stdout=subprocess.PIPE, text=True, check=True).stdout
    return float(next(csv.DictReader(printed.splitlines()))["avg_latency_ms"])


def cpu_s(process):
    fields = pathlib.Path(f"/proc/{process.pid}/stat").read_text().split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def measure(cluster, vault, service, work, options):
    """`status` is asked as often without the service, which is stopped then."""
    replies, lags, spent = {True: [], False: []}, [], [0, 0, 0]

    def counters():
        stored = sum(path.stat().st_size for path in vault.glob("segments/*/????????"))
        return time.monotonic(), cpu_s(service), stored

    def watch(is_over, follows):
        while not is_over.wait(random.uniform(0.5, 1.5)):
            lags.extend([cluster.status()["far_copy_behind_ms"]] * follows)

    for follows in [True, False] * options.pairs:
        service.send_signal(signal.SIGCONT if follows else signal.SIGSTOP)
        if follows:
            wait_for(service, lambda: (lag := cluster.status()["far_copy_behind_ms"]) is not None
                     and lag < 2000, "it has caught up", pause_s=0.2)
        is_over, before = threading.Event(), counters()
        threading.Thread(target=watch, args=(is_over, follows), daemon=True).start()
        replies[follows].append(work(options.seconds))
        is_over.set()
        spent = [total + (end - start) * follows
                 for total, start, end in zip(spent, before, counters())]
    ratios = [one / other for one, other in zip(replies[True], replies[False])]
    print(f"a reply: {statistics.mean(replies[False]):.2f} ms without it; with it "
          f"{statistics.mean(ratios):.3f} times that, with a standard error of "
          f"{statistics.stdev(ratios) / len(ratios) ** 0.5:.3f}")
    print(f"lag shown: median {statistics.median(lags):.0f} ms, at most {max(lags)}; "
          f"{spent[2] * 8 / spent[0] / 1000:.0f} kbit/s; "
          f"{100 * spent[1] / spent[0]:.1f} % of a core")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("load", choices=["loop", "redis"])
    parser.add_argument("--pairs", type=int, default=8)
    parser.add_argument("--seconds", type=int, default=4)
    options = parser.parse_args()
    with started_cluster(size="1G") as cluster, tempfile.TemporaryDirectory() as place:
        if options.load == "loop":
            cluster.execute(LOOP)
            forward, work = cluster.forward(502), poll_loop
        else:
            forward, work = redis_world.start(cluster), load_redis
        host, port = forward.rsplit(":", 1)
        vault, words = pathlib.Path(place, "vault"), pathlib.Path(place, "words")
        words.write_text("only for this measurement\n")
        with Process([EIDOLON, "backup", "--follow", cluster.directory, vault, "--every", "1s",
                      "--passphrase-file", words]) as service:
            measure(cluster, vault, service, lambda seconds: work((host, int(port)), seconds),
                    options)
            print(service.output(), end="")


if __name__ == "__main__":
    main()
