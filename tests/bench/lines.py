"""How evenly a client gets what a program says little by little."""

import time

import programs
from instruments import percentile, started_cluster
from lab import Connection

LINE_INTERVAL_NS = 10e6  # of programs.COUNTER


def measure_lines(results, quick):
    gaps = []
    with started_cluster(3) as cluster:
        cluster.execute(programs.COUNTER)
        connection = Connection("%s:%d" % cluster.address(programs.COUNTER_PORT))
        connection.wait_for(b"\n")
        came = time.monotonic_ns()
        while len(gaps) < (300 if quick else 600):
            if connection.receive(10):
                gaps.append(time.monotonic_ns() - came)
                came += gaps[-1]
        connection.close()
    results.add(
        "a line every 10 ms, between two at the client",
        len(gaps),
        percentile(gaps, 50),
        percentile(gaps, 99),
        reference=LINE_INTERVAL_NS,
        formula="10 ms",
        aim50=1.2,
    )
