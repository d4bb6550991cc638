"""What a client notices when its host dies one way or another, with the timers of users."""

import contextlib
import subprocess
import time

import programs
from clients import CounterClient
from instruments import Metrics, percentile, started, started_cluster
from lab import wait_until
from load import LatencyClient
from throttle import NOTHING, WELL, ThrottledCluster

# How evenly a leader is heard is learned while there is work (consensus/timers.h).
LEARN_S = 3
# A leader that returns sooner counts as stalled, and its followers raise their timeouts.
OUTAGE_S = 2
WORK = """
import _thread, time

def work():
    kept = []
    while True:
        kept = [bytes(1000) for _ in range(300)]
        for _ in range(3000):
            pass
        time.sleep(0.001)

_thread.start_new_thread(work, ())
"""


def kill(cluster, host):
    cluster.kill(host)


def revive(cluster, host):
    cluster.start_node(host)


def pull_cable(cluster, host):
    cluster.isolate(host)


def mend_cable(cluster, host):
    time.sleep(OUTAGE_S)
    cluster.heal()


def stop_disk(cluster, host):
    cluster.throttle(host, NOTHING)


def start_disk(cluster, host):
    cluster.throttle(host, WELL)


def stay_calm(cluster, host):
    time.sleep(LEARN_S)


def go_on(cluster, host):
    """The previous leader has only just returned."""


def replace_follower(cluster, host):
    follower = cluster.others(host)[0]
    cluster.kill(follower)
    cluster.lose_disk(follower)
    cluster.start_node(follower)
    cluster.wait_ok()


# What precedes the fault, the fault, its repair, and the number of samples. The order matters:
# the first successive kill follows the last calm one.
DEATHS = {
    "killed": (stay_calm, kill, revive, 9),
    "killed just after a failover": (go_on, kill, revive, 9),
    "killed just after a node joined": (replace_follower, kill, revive, 9),
    "its cable is pulled": (stay_calm, pull_cable, mend_cable, 3),
    "its disk answers nothing": (stay_calm, stop_disk, start_disk, 3),
}


@contextlib.contextmanager
def counting(cluster, *sources):
    """A client that gets a line every 10 ms from the cluster."""
    with started(cluster):
        for source in (programs.COUNTER, *sources):
            cluster.execute(source)
        client = CounterClient(cluster.address(programs.COUNTER_PORT))
        client.wait_more(20)
        yield client
        client.close()


def measure_pauses(results, cluster, client, name, times):
    """How long the client waits each time that the host dies by DEATHS[name]."""
    prepare, harm, mend, _ = DEATHS[name]
    pauses = []
    for _ in range(times):
        prepare(cluster, client.node)
        host = client.node
        client.mark()
        harm(cluster, host)
        client.wait_other_host(host)
        pauses.append(client.longest_pause * 1e9)
        mend(cluster, host)
        cluster.wait_ok()
        client.wait_more(20)
    results.add(
        f"a client's pause, host: {name}",
        len(pauses),
        percentile(pauses, 50),
        percentile(pauses, 99),
        note=f"90 of 100 within {percentile(pauses, 90) / 1e6:.0f} ms, "
        f"the longest {max(pauses) / 1e6:.0f} ms",
    )


def measure_deaths(results, quick):
    cluster = ThrottledCluster(3)
    with counting(cluster) as client:
        for name, (*_, times) in DEATHS.items():
            measure_pauses(results, cluster, client, name, 3 if quick else times)


def measure_server_deaths(results, quick):
    """A server that runs only when it is asked, so that no dry run has translated its code."""
    pauses = []
    with started_cluster(3) as cluster:
        cluster.execute(programs.ECHO)
        client = LatencyClient(cluster.address(programs.ECHO_PORT))
        for _ in range(3 if quick else 7):
            time.sleep(LEARN_S)
            leader = cluster.wait_host()
            client.mark()
            cluster.kill(leader)
            enough = len(client.times) + 20
            wait_until(lambda: len(client.times) >= enough, "the echo answers again")
            pauses.append(max(client.mark()))
            cluster.start_node(leader)
            cluster.wait_ok()
        client.stop()
    results.add("an echo's longest wait, host: killed", len(pauses), percentile(pauses, 50),
                max(pauses))


@contextlib.contextmanager
def busy(processes):
    """So many processes that want to run all the time."""
    running = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in range(processes)]
    try:
        yield
    finally:
        for process in running:
            process.kill()
            process.wait()


def measure_false_takeovers(results, quick, long):
    minutes = 10 if long else 1
    cluster = ThrottledCluster(3)
    with counting(cluster, WORK) as client:
        for load in (0, 8) if long else (8,):
            with busy(load):
                before = len(client.hosts)
                held_up = [Metrics(cluster, node).values["held_ups"] for node in cluster.nodes]
                time.sleep(60 * minutes)
                takeovers = len(client.hosts) - before
                held_up = [
                    Metrics(cluster, node).values["held_ups"] - count
                    for node, count in zip(cluster.nodes, held_up)
                ]
            results.add(
                f"takeovers without a fault, load {load}",
                1,
                takeovers,
                unit=f"in {minutes} min",
                note=f"nodes were held up {', '.join(map(str, held_up))} times",
            )
