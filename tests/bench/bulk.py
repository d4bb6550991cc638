"""Transfers into and out of three nodes, relative to a copy inside the world."""
import statistics
import time

from instruments import ProcessorTime, require_host, started_cluster
from images import restart_ns
from transfers import MIB, Transfers, counters

COPY_CPU_NS = 80e6  # the aim for one MiB


def measure_once(cluster, leader, transfers, way):
    """For each MiB: ns on the clock, ns of the nodes' CPU time, MiB of deltas, and epochs."""
    if way == "put":  # like the others, it replaces no file
        cluster.command("shell", "--", "rm", "-f", "/put")
    # A checkpoint, so that none of the previous way's data falls into this one.
    cluster.command("history", "keep", "before")
    cluster.command("history", "drop", "before")
    before, used = counters(cluster, leader), ProcessorTime(cluster)
    getattr(transfers, way)()
    took_ns = (time.monotonic() - used.began) * 1e9
    cpu_ns = took_ns * sum(used.share(node) for node in cluster.nodes)
    grown = {name: value - before[name] for name, value in counters(cluster, leader).items()}
    transfers.check(way)
    require_host(cluster, leader)
    return [value / transfers.mib for value in
            (took_ns, cpu_ns, grown["world_delta_bytes"] / MIB, grown["world_freezes"])]


def measure_gigabyte(results):
    """Neither a large transfer nor the start after it may disturb the cluster."""
    with started_cluster(world_memory=1536) as cluster:
        leader = cluster.wait_host()
        transfers = Transfers(cluster, cluster.parent, 1024)
        for way in "put", "get":
            results.add(f"{way} of 1 GiB: time for a MiB", 1,
                        measure_once(cluster, leader, transfers, way)[0])
        results.add("start with that GiB", 1, restart_ns(cluster))
        transfers.check("put")
        logs = "".join(cluster.log(node) for node in cluster.nodes)
    results.add("failed checkpoints meanwhile", logs.count("is durable"),
                logs.count("checkpoint failed"), unit="count")
    results.add("failovers meanwhile", 1, logs.count("hosts the world") - 2, unit="count",
                note="besides the two starts")


def measure_transfers(results, quick, long):
    if long:
        measure_gigabyte(results)
    rounds, mib = (1, 8) if quick else (3, 24)
    runs = {way: [] for way in Transfers.WAYS}
    with started_cluster(world_memory=256) as cluster:
        leader = cluster.wait_host()
        transfers = Transfers(cluster, cluster.parent, mib)
        for way in Transfers.WAYS * rounds:
            runs[way].append(measure_once(cluster, leader, transfers, way))
    medians = {way: list(map(statistics.median, zip(*rows))) for way, rows in runs.items()}
    copy_ns, copy_cpu_ns, *_ = medians.pop("copy")
    results.add("copy: time for a MiB", rounds, copy_ns)
    results.add("copy: CPU time for a MiB", rounds, copy_cpu_ns,
                note=f"the aim is {COPY_CPU_NS / 1e6:.0f} ms")
    for way, (took_ns, _, delta, epochs) in medians.items():
        times_max, delta_max, epochs_max = (3, 1.8, 12) if "scp" in way else (2, 1.3, 6)
        results.add(f"{way}: time for a MiB", rounds, took_ns, reference=copy_ns,
                    formula="the copy", aim50=times_max)
        results.add(f"{way}: delta", rounds, delta, unit="bytes", reference=1,
                    formula="a byte of payload", aim50=delta_max)
        results.add(f"{way}: epochs", rounds, epochs, unit="count", reference=1,
                    formula="one for a MiB", aim50=epochs_max)
