#!/usr/bin/env python3
"""The speed of one node with two cores, relative to one with a single core. They take turns."""

import argparse
import functools
import os
import pathlib
import statistics
import subprocess
import sys
import time

sys.path.append(os.path.join(sys.path[0], "../support"))
import search_path  # noqa: E402, F401
import parallel  # noqa: E402
import redis_world  # noqa: E402
import runtimes  # noqa: E402

COMPUTE = "/app/checksums processes 1 20000 20000 4 none 1"
CALL = "/app/checksums processes 1 300000 10 4 getppid 1"
COPY = "[ -e /a ] || dd if=/dev/urandom of=/a bs=64k count=512; cp /a /b; cp /a /c; rm /b /c"
GZIP = "cat /app/checksums /app/checksums | gzip -9 | md5sum"
PYTHON = "python3 -c 'print(sum(len(str(i)) for i in range(600000)))'"
REDIS_CLIENT = "redis-benchmark -q -c 8 -t incr -n 5000"
MAKEFILE = "all: 1.o 2.o 3.o 4.o\n%.o:\n\tgcc -O2 -c source.i -o $@\n"


def together(one, other):
    return f"{{ {one} & {other}; wait $!; }} >/tmp/printed; sort /tmp/printed"


@functools.cache
def redis_port(cluster):
    return redis_world.start(cluster).rpartition(":")[2]


def redis_from_outside(cluster):
    subprocess.run([*REDIS_CLIENT.split(), "-p", redis_port(cluster)], check=True,
                   stdout=subprocess.DEVNULL)


def redis_from_inside(cluster):
    redis_port(cluster)
    parallel.shell(cluster, REDIS_CLIENT)


# A name, the target, and a script or a function.
LOADS = [
    ("computing processes", 1.8, together(COMPUTE, COMPUTE)),
    ("computing threads", 1.8, "/app/checksums threads 2 20000 20000 4 none 1"),
    ("computing in 200 pages each", 1.8, "/app/checksums threads 2 20000 20000 200 none 1"),
    ("a computation beside calls", 0.9, together(COMPUTE, CALL)),
    ("two of gzip", 1.5, together(GZIP, GZIP)),
    ("two of python", 0.9, together(PYTHON, PYTHON)),
    ("make -j2", 1.5, "cd /app; make -rsBj2; md5sum *.o"),
    ("a call each 400,000 steps", 0.9, "/app/checksums threads 2 600 400000 4 getppid 1"),
    ("a call each 80,000 steps", 0.9, "/app/checksums threads 2 3000 80000 4 getppid 1"),
    ("a call each 20,000 steps", 0.9, "/app/checksums threads 2 12000 20000 4 getppid 1"),
    ("only calls", 0.9, together(CALL, CALL)),
    ("starting programs", 0.9, "seq 300 | xargs -n1 -P2 /bin/true"),
    ("writers of 2,000 pages each", 0.9, "/app/checksums threads 2 20000 5000 2000 none 1"),
    ("copies of a large file", 1.25, COPY),
    ("redis, client outside", 0.9, redis_from_outside),
    ("redis, client inside", 0.9, redis_from_inside),
]


def run(cluster, load):
    """The seconds that it took, and what it printed."""
    began = time.monotonic()
    printed = load(cluster) if callable(load) else parallel.shell(cluster, load)
    return time.monotonic() - began, printed


def measure(clusters, name, target, load, rounds):
    """The first round only warms the emulator."""
    pairs = [[run(cluster, load) for cluster in clusters] for _ in range(1 + rounds)]
    if len({printed for pair in pairs for _, printed in pair}) != 1:
        sys.exit(f"{name}: the results differ: {pairs}")
    ratios = [one / two for (one, _), (two, _) in pairs[1:]]
    print(f"{name:28} {pairs[-1][0][0]:5.2f} s  {statistics.median(ratios):.2f} "
          f"({min(ratios):.2f} to {max(ratios):.2f}), target {target}", flush=True)


def start_clusters(case):
    case.setUp()
    case.compile("checksums")
    subprocess.run(["gcc", "-E", f"{parallel.SOURCES}/races.c", "-o", f"{case.app}/source.i"],
                   check=True)
    pathlib.Path(case.app, "Makefile").write_text(MAKEFILE)
    paths = runtimes.gcc() | runtimes.files("/usr/bin/make", "/usr/bin/redis-benchmark")
    return [case.world(paths, nodes=1, cores=cores, memory=1024) for cores in (1, 2)]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("words", nargs="*", default=[""], help="of the loads' names (default: all)")
    parser.add_argument("--rounds", type=int, default=5, help="of each load (default: 5)")
    options = parser.parse_args()
    loads = [load for load in LOADS if any(word in load[0] for word in options.words)]
    if not loads:
        parser.error("no load has such a name")
    case = parallel.ParallelCase()
    try:
        clusters = start_clusters(case)
        print(f"{'load':28}  1 core  speed with 2 cores: median (range)")
        for load in loads:
            measure(clusters, *load, options.rounds)
    finally:
        case.doCleanups()


if __name__ == "__main__":
    main()
