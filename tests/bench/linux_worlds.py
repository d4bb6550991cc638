"""Worlds of Linux programs: how much later one with a system answers at its first start, and what
Debian's servers cost while nobody asks them."""
import os
import statistics
import tempfile
import time

from instruments import Metrics, started_cluster  # first: it finds the modules of tests
import debian_system
import system_files
from lab import ROOT, wait_until
from scenario import WatchedCluster

SYSTEM_MB = 100
PACKAGES = ("redis-server", "nginx-light", "default-jre-headless")
# Each with its defaults: its port, and how it starts.
SERVERS = {"nginx": (80, "nginx"), "Redis": (6379, "redis-server"),
           "Java": (8001, "java /servers/Counter.java")}
READY_S = 300


def first_start_ns(system):
    with WatchedCluster(3, system=system) as cluster:
        began = time.monotonic_ns()
        cluster.start()
        cluster.command("shell", "--", "true")
        return time.monotonic_ns() - began


def measure_first_start(results, quick):
    with tempfile.TemporaryDirectory() as folder:
        files, took = system_files.programs(), []
        path = os.path.join(folder, "system.tar")
        for more in {}, {f"/usr/share/{n}": os.urandom(100_000) for n in range(10 * SYSTEM_MB)}:
            with open(path, "wb") as file:
                file.write(system_files.archive(files | more))
            took.append([first_start_ns(path) for _ in range(1 if quick else 2)])
    small, large = map(statistics.median, took)
    results.add(f"first start: a system of {SYSTEM_MB} MB more answers later by", len(took[0]),
                large - small, note=f"the small one after {small / 1e9:.1f} s")


def measure_rest(results, quick, long):
    rest_s = 30 if long else 3 if quick else 5
    servers = list(SERVERS.values())[:None if long else -1]  # Java takes long to come to rest
    with tempfile.TemporaryDirectory() as folder:
        system = os.path.join(folder, "system.tar")
        debian_system.write_part(system, PACKAGES, [name.lower() for name in SERVERS],
                                 {"servers": os.path.join(ROOT, "tests", "programs", "servers")})
        with started_cluster(1, system=system) as cluster:
            for count, (port, command) in enumerate(servers, 1):
                cluster.command("shell", "--", "sh", "-c", f"setsid -f {command} >/dev/null 2>&1")
                wait_until(lambda: debian_system.listens(cluster, port), command, READY_S, 1)
                time.sleep(rest_s)  # compilers and connections come to their end
                began, before = time.monotonic(), Metrics(cluster, 1)
                time.sleep(rest_s)
                after, seconds = Metrics(cluster, 1), time.monotonic() - began
                epochs, pages, delta = (after.grown(before, f"world_{name}") / seconds
                                        for name in ("freezes", "freeze_pages", "delta_bytes"))
                results.add(f"at rest: {', '.join(list(SERVERS)[:count])}", 1, epochs,
                            unit="epochs/s", note=f"{pages:.0f} pages, {delta:.0f} bytes a second")
