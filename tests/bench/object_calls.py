"""A call from C to C within a world, against a bare round trip on a Unix socket."""
import statistics

from instruments import started_cluster
import c_objects

CALLS = 100


def measure_object_calls(results, quick):
    rounds = 20 if quick else 100
    with started_cluster(3) as cluster:
        c_objects.install(cluster, c_objects.COUNTER, c_objects.CALLS)
        c_objects.serve(cluster, "counter", "/counter")
        token = cluster.command("call", "/counter", "rpc.reference").split('"')[3]
        for name, target in ("path", "/counter"), ("reference", token):
            printed = cluster.command("shell", "--", "object_calls", target, rounds, CALLS)
            bare, calls = zip(*(map(int, line.split()) for line in printed.splitlines()))
            low, _, high = statistics.quantiles(one / other for one, other in zip(calls, bare))
            results.add(f"call from C to C, by {name}", rounds, statistics.median(calls),
                        reference=statistics.median(bare), formula="Unix socket round trip",
                        aim50=3, note=f"quartiles of the rounds' ratios: {low:.2f} and {high:.2f}")
