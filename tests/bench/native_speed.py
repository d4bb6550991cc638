"""Three nodes at a real processor's speed, beside native etcd, Redis and PostgreSQL.

The nodes are QEMU's if this machine has KVM, and native ones (tests/native) otherwise. All disks
are in RAM, or on the file system of `build`. Measurements of `make bench-peers`.
"""

import contextlib
import functools
import itertools
import json
import os
import subprocess
import tempfile
import time
from unittest import mock

from instruments import Metrics, require_host, started_cluster  # first: it finds tests/qemu

import native
import native_servers
import own_time
import servers
from distance import far_away
from lab import wait_until
from report import show_ns
from servers import BUILD

PLACES = {"ram": "/dev/shm", "disk": BUILD}
ECHO_PORT = 9000
FAR_S = 0.06  # a round trip
PAUSE_US = 5000  # between the requests that are timed beside busy loops, on average
FUNCTIONS_SHOWN = int(os.environ.get("FUNCTIONS", "0"))


@functools.cache
def has_kvm():
    """As the command decides: /dev/kvm alone does not suffice."""
    with started_cluster(1, system="small") as cluster:
        is_real = cluster.node(1)["accelerator"] == "kvm"
    print("  The nodes run under KVM." if is_real else
          "  The nodes are native ones (tests/native): neither KVM nor hardware.")
    return is_real


@contextlib.contextmanager
def disks_in(place):
    nodes = {} if has_kvm() else {"EIDOLON_QEMU": native.NODE}
    with mock.patch.object(tempfile, "tempdir", PLACES[place]), mock.patch.dict(os.environ, nodes):
        yield


def client(kind, address, *options):
    port = address[1] if isinstance(address, tuple) else address.rpartition(":")[2]
    return [f"{BUILD}/round_trips", kind, *map(str, (port, *options))]


def round_trips(*how):
    return json.loads(subprocess.check_output(client(*how), timeout=servers.READY_S))


def show_functions(seconds, node, count):
    own = [(value, part, name) for (one, part, name), value in seconds.items()
           if one == node and part in (own_time.NODE, own_time.LAYER)]
    for value, part, name in sorted(own, reverse=True)[:FUNCTIONS_SHOWN]:
        print(f"      node {node} {show_ns(value / count * 1e9):>9}  {part}: {name}")


def watched(cluster, work):
    """Adds the leader's counts and times for each operation to what `work` returns."""
    leader = cluster.wait_host()
    can_sample = not has_kvm() and own_time.is_available()
    with own_time.sampled(cluster) if can_sample else contextlib.nullcontext() as seconds:
        before = Metrics(cluster, leader)
        result = work()
        after = Metrics(cluster, leader)
    require_host(cluster, leader)
    count = result["count"]
    for name in "freezes", "delta_pages", "delta_bytes", "freeze_pages":
        result[name] = after.grown(before, f"world_{name}") / count
    result["frames_dropped"] = after.grown(before, "world_frames_dropped")
    if can_sample:
        follower = cluster.others(leader)[0]
        for role, node in ("leader_s", leader), ("follower_s", follower):
            result[role] = {part: value / count
                            for part, value in own_time.by_part(seconds, node).items()}
            show_functions(seconds, node, count)
    return result


def watched_peer(primary, work, *how):
    """Adds the primary's processor time for each operation, with its time in the host's Linux."""
    before_s = own_time.processor_s([primary])
    result = work(*how)
    return result | {"primary_s": (own_time.processor_s([primary]) - before_s) / result["count"]}


def rate(result):
    return result["count"] / result["seconds"]


def add(peers, place, work, result, note=""):
    text = f"{place:<4} {work:<40} {rate(result):>7.0f} /s"
    for name in "p50", "p99":
        text += f"  {name} {show_ns(result[name + '_s'] * 1e9)}" if name + "_s" in result else ""
    text += (f"  {note}\n       each: {result['freezes']:.2f} epochs, {result['delta_pages']:.1f} "
             f"changed pages, {result['delta_bytes']:.0f} bytes; in all "
             f"{result['frames_dropped']} frames dropped")
    for role in "leader", "follower":
        parts = result.get(f"{role}_s", {})
        times = [f"{part} {show_ns(value * 1e9)}" for part, value in parts.items() if value]
        text += f"\n       {role}: {', '.join(times)}" if times else ""
    if "own_ratio" in result:
        text += (f"\n       the leader's own time {show_ns(result['own_s'] * 1e9)}, the primary's "
                 f"{show_ns(result['primary_s'] * 1e9)}: {result['own_ratio']:.1f} times as much")
    peers.add("native", text, place=place, work=work, kvm=has_kvm(), **result)


def add_beside(peers, place, work, result, peer, theirs):
    result |= {"peer_per_second": rate(theirs), "ratio": rate(result) / rate(theirs),
               "primary_s": theirs["primary_s"]}
    if "leader_s" in result:
        own_s = sum(result["leader_s"][part] for part in own_time.OWN_PARTS)
        result |= {"own_s": own_s, "own_ratio": own_s / theirs["primary_s"]}
    add(peers, place, work, result, f"{peer}: {rate(theirs):.0f} /s, ratio {result['ratio']:.2f}")


def run_s(peers):
    return 2 if peers.quick else 6


@contextlib.contextmanager
def echo_server():
    """Yields the cluster, and a function that makes round trips."""
    with started_cluster(3, system="small", world_memory=512) as cluster:
        cluster.command("put", f"{BUILD}/round_trips", "--to", "/round_trips")
        cluster.command("shell", "--", "/round_trips", "serve", ECHO_PORT)
        address = cluster.forward(ECHO_PORT)
        round_trips("echo", address, 1, 1)
        yield cluster, lambda *how: watched(cluster, lambda: round_trips("echo", address, *how))


def measure_echo(peers, place):
    seconds = run_s(peers)
    with disks_in(place):
        with native_servers.etcd() as (put, leader):
            puts = {case: watched_peer(leader, put, case, seconds) for case in (1, 32)}
        with echo_server() as (_, echo):
            for connections, theirs in puts.items():
                add_beside(peers, place, f"echo, {connections} connections",
                           echo(connections, seconds), "etcd's puts", theirs)
            add(peers, place, "echo, 1000 connections", echo(1000, seconds))
            for kib in 40, 60, 1024:
                add(peers, place, f"replies of {kib} KiB", echo(1, seconds, kib << 10))


def measure_busy_loops(peers, place):
    how = 1, run_s(peers), 12, PAUSE_US
    with disks_in(place), echo_server() as (cluster, echo):
        idle = echo(*how)
        add(peers, place, "echo with pauses", idle)
        for loops, more in (1, 1), (16, 15):
            cluster.command("shell", "--", "sh", "-c", f"for i in $(seq {more}); do "
                            "(while :; do :; done) >/dev/null 2>&1 & done")
            busy = echo(*how)
            busy["ratio"] = busy["p50_s"] / idle["p50_s"]
            add(peers, place, f"... beside {loops} busy loops", busy,
                f"{busy['ratio']:.1f} times as long")


def measure_distance(peers, place):
    """A fourth node is far away, and becomes a voter together with a fifth."""
    with (disks_in(place), echo_server() as (cluster, _),
          far_away(cluster, 4, FAR_S) as delayed,
          subprocess.Popen(client("echo", cluster.forward(ECHO_PORT), 1, servers.READY_S),
                           stdout=subprocess.DEVNULL) as load):
        try:
            began = time.monotonic()
            delayed.command("node", "add", "--spare")
            cluster.command("node", "add")
            added = time.monotonic()
            cluster.command("move", 4)
            moved = time.monotonic()
            if load.poll() is not None:
                raise AssertionError("the client has ended")
        finally:
            load.kill()
    peers.add("native", f"{place:<4} a node {FAR_S * 1000:.0f} ms away, under load: it votes after "
              f"{added - began:.1f} s; a move to it takes {moved - added:.1f} s",
              place=place, work="distance", add_s=added - began, move_s=moved - added)


def measure_redis(peers, place):
    seconds, cases = run_s(peers), (1, 32)
    with disks_in(place):
        with native_servers.redis() as (address, primary):
            theirs = {case: watched_peer(primary, round_trips, "incr-wait", address, case, seconds)
                      for case in cases}
        with servers.in_world("redis", 3) as (cluster, address):
            wait_until(lambda: servers.redis_replicas(address) == 0, "Redis answers")
            round_trips("incr", address, 1, 1)
            for case in cases:
                ours = watched(cluster,
                               lambda case=case: round_trips("incr", address, case, seconds))
                add_beside(peers, place, f"Redis INCR, {case} connections", ours,
                           "its own replication", theirs[case])


def transactions(runs):
    """Of the time of this call: pgbench's reports also cover the time in which `perf` started."""
    began = time.monotonic()
    count, reported_s = next(runs)
    seconds = time.monotonic() - began
    return {"count": count / reported_s * seconds, "seconds": seconds}


def add_page_cost(peers, place, result):
    pages = round(result["delta_pages"] / result["freezes"])
    limit_s = float(subprocess.check_output([f"{BUILD}/page_limit", str(pages)]))
    own_s = result["leader_s"][own_time.NODE] / result["delta_pages"]
    peers.add("native", f"       the leader's node for a changed page: {show_ns(own_s * 1e9)}, "
              f"{own_s / limit_s:.1f} times a plain loop over {pages} pages",
              place=place, work="a changed page", own_s=own_s, limit_s=limit_s)


def measure_postgres(peers, place):
    how = 2, run_s(peers), list(itertools.product(servers.PGBENCH_SCRIPTS, (1, 32)))
    with disks_in(place):
        with native_servers.postgres() as (address, primary):
            runs = servers.load_postgres(address, 2, *how)
            theirs = {case: watched_peer(primary, transactions, runs) for case in runs}
        with servers.in_world("postgres", 3) as (cluster, address):
            runs = servers.load_postgres(address, 0, *how)
            for case in runs:
                ours = watched(cluster, lambda: transactions(runs))
                add_beside(peers, place, "PostgreSQL {}, {} connections".format(*case), ours,
                           "its own replication", theirs[case])
                if case == ("simple-update", 32) and "leader_s" in ours:
                    add_page_cost(peers, place, ours)


MEASUREMENTS = [(f"native-{place}-{name}", measure, place) for place in PLACES
                for name, measure in (("echo", measure_echo), ("loops", measure_busy_loops),
                                      ("distance", measure_distance), ("redis", measure_redis),
                                      ("postgres", measure_postgres))]
