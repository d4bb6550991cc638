"""What process isolation costs Redis. It is switched on and off in one running world."""
import statistics
import subprocess
import time

from instruments import ProcessorTime, started_cluster
import redis_world

CONNECTIONS = 32
REQUESTS = 4000
AIMS = {3: 1 / 0.9, 1: 1 / 0.75}  # at most 10 % and 25 % of the throughput


def run_requests(cluster, address, requests=REQUESTS):
    """For each request, in ns: the time on the clock, and the CPU time of the nodes."""
    host, _, port = address.rpartition(":")
    used = ProcessorTime(cluster)
    subprocess.run(["redis-benchmark", "-h", host, "-p", port, "-c", str(CONNECTIONS), "-n",
                    str(requests), "-t", "incr", "-q"], stdout=subprocess.DEVNULL, check=True)
    took_ns = (time.monotonic() - used.began) * 1e9 / requests
    return took_ns, took_ns * sum(used.share(node) for node in cluster.nodes)


def measure_isolation(results, quick):
    rounds = 4 if quick else 8
    for nodes, aim in AIMS.items():
        runs = {"on": [], "off": []}
        with started_cluster(nodes) as cluster:
            address = redis_world.start(cluster)
            run_requests(cluster, address)
            for number in range(rounds):
                for setting in sorted(runs, reverse=number % 2 == 1):
                    cluster.command("world", "isolation", setting)
                    runs[setting].append(run_requests(cluster, address))
        for index, what in enumerate(("time", "CPU time")):
            on, off = ([run[index] for run in runs[setting]] for setting in ("on", "off"))
            low, _, high = statistics.quantiles(one / other for one, other in zip(on, off))
            results.add(f"Redis INCR with isolation, {nodes} nodes: {what}", rounds,
                        statistics.median(on), reference=statistics.median(off),
                        formula="isolation off", aim50=aim,
                        note=f"quartiles of the rounds' ratios: {low:.2f} and {high:.2f}")
