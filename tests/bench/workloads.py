"""Short pieces of the benchmarks' work, for `paired`.

A workload is a generator. Each step runs one piece, and yields its times in ns by their names. It
leaves the cluster idle: work that went on would slow the other checkout's next piece.
"""

import contextlib
import functools
import itertools
import statistics
import tempfile

from instruments import Metrics, wait_steady  # first: it finds tests/qemu

import lab
import programs
import redis_world
from beginning import begin, connect
from control import WORLD, lateness
from fairness import DIRTIER
from isolation import run_requests
from language import PROGRAMS
from load import PUMP, LatencyClient, echo
from moments import keep
from pipeline import DIRTY, run_epochs
from transfers import Transfers
from ways import Plain, Ssh, Web, echo_times, timed

CHANGE = "dd if=/dev/urandom of=/changed bs=4096 count=100 conv=notrunc"
PUMP_ANEW = "source[:] = random.randbytes(len(source)); pump(2)"


@functools.cache
def serve_echo(cluster):
    cluster.execute(programs.ECHO)
    lab.wait_until(lambda: connect(cluster), "the echo listens").close()


def await_answers(client):
    enough = len(client.times) + 5
    lab.wait_until(lambda: len(client.times) >= enough, "the echo answers")


def echoes(cluster):
    serve_echo(cluster)
    with contextlib.closing(connect(cluster)) as connection:
        while True:
            yield {"round trip": statistics.median(timed(echo, connection, 1) for _ in range(7))}


def keys(cluster):
    with tempfile.NamedTemporaryFile("w") as config, contextlib.ExitStack() as stack:
        config.write(cluster.command("ssh", "main", "--config"))
        config.flush()
        openers = {"plain": (Plain, cluster), "ssh": (Ssh, ["ssh", "-F", config.name]),
                   "desktop": (Web, cluster)}
        ways = {name: stack.enter_context(contextlib.closing(kind(target)))
                for name, (kind, target) in openers.items()}
        while True:
            yield {name: statistics.median(times) for name, times in echo_times(ways, 5).items()}


def epochs(pages, cluster):
    cluster.execute(DIRTY)
    while True:
        facts = run_epochs(cluster, f"epochs({pages}, {2500 // (pages + 150)})")
        phases = {name: facts[name].mean() for name in ("freeze", "capture", "commit", "apply")}
        yield {"epoch": 1e9 / facts["per_second"], **phases}


def python(definitions, call, cluster):
    cluster.execute(definitions)
    while True:
        yield {"time": timed(cluster.execute, call)}


def shell(script, cluster):
    while True:
        yield {"time": timed(cluster.command, "shell", "--", "sh", "-ec", script)}


def commands(cluster):
    while True:
        yield {"shell": timed(cluster.command, "shell", "--", "true"),
               "status": timed(cluster.try_command, "status")}


def heavy_writer(cluster):
    cluster.command("put", DIRTIER, "--to", "/tmp/dirtier")
    runs = shell("/tmp/dirtier & sleep 1; kill $!", cluster)
    while True:
        leader = cluster.wait_host()
        before, taken = Metrics(cluster, leader), next(runs)["time"]
        mebibytes = Metrics(cluster, leader).grown(before, "world_delta_bytes") / 2**20
        yield {"a MiB": taken / mebibytes}


def transfers(cluster):
    ways = Transfers(cluster, cluster.parent, 1)
    while True:
        times = {way: timed(getattr(ways, way)) for way in ways.WAYS if "scp" not in way}
        cluster.command("shell", "--", "rm", "/put", "/copy", "/tcp")
        yield times


def scans(cluster):
    """How late the scans of a 20 ms control task begin."""
    while True:
        cluster.execute(WORLD, session="plant")
        cluster.execute("marks[20].clear(); time.sleep(1); scan_20.stop(); scan_100.stop()",
                        session="plant")
        yield {"lateness": statistics.median(lateness(cluster.evaluate("marks[20]", "plant")))}


def redis(cluster):
    address = redis_world.start(cluster)
    while True:
        yield {"INCR": run_requests(cluster, address, 320)[0]}


def move(cluster, leader):
    cluster.command("move", leader % len(cluster.nodes) + 1)


def leader_changes(change, cluster):
    """The longest wait of an echo. A killed node starts again before the other side's turn."""
    serve_echo(cluster)
    while True:
        leader, client = cluster.wait_host(), LatencyClient(cluster.address(programs.ECHO_PORT))
        await_answers(client)
        client.mark()
        change(cluster, leader)
        await_answers(client)
        client.stop()
        if leader not in cluster.pids():
            cluster.start_node(leader)
        wait_steady(cluster)
        yield {"pause": max(client.mark())}


def starts(end, cluster):
    while True:
        end(cluster)
        times = {"start": timed(cluster.start)}
        times["and an answer"] = times["start"] + timed(cluster.execute, "1")
        wait_steady(cluster)
        yield times


def creations(_):
    while True:
        *_, (all_steps, _) = begin()
        yield {"first answer": all_steps}


def catch_ups(cluster):
    while True:
        blank = cluster.others(cluster.wait_host())[0]
        cluster.kill(blank)
        cluster.lose_disk(blank)
        taken = timed(cluster.start_node, blank) + timed(cluster.wait_ok)
        wait_steady(cluster)
        yield {"blank node": taken}


def rewinds(cluster):
    cluster.command("shell", "--", "sh", "-c", CHANGE)
    for number in itertools.count():
        times = {"keep": timed(keep, cluster, f"point{number}")}
        cluster.command("shell", "--", "sh", "-c", CHANGE)
        times["rewind"] = timed(cluster.command, "rewind", f"point{number}", "--yes")
        times["and a shell"] = times["rewind"] + timed(cluster.command, "shell", "--", "true")
        cluster.command("history", "drop", f"point{number}")
        cluster.command("shell", "--", "sh", "-c", CHANGE)
        yield times


WORKLOADS = {
    "echo": echoes,
    "keys": keys,
    "commands": commands,
    "syscalls": functools.partial(shell, "dd if=/bin/sh of=/dev/null bs=64 count=5000"),
    "exec": functools.partial(shell, "for i in 1 2 3 4; do /bin/ls /; done"),
    **{f"pages-{pages}": functools.partial(epochs, pages) for pages in (16, 256)},
    "python": functools.partial(python, PROGRAMS["trees"], "count(grow(11))"),
    "throughput": functools.partial(python, PUMP, PUMP_ANEW),
    "writer": heavy_writer,
    "transfers": transfers,
    "restore-point": rewinds,
    "move": functools.partial(leader_changes, move),
    "failover": functools.partial(leader_changes, lab.Cluster.kill),
    "catch-up": catch_ups,
    "restart": functools.partial(starts, lab.Cluster.stop),
    "power-failure": functools.partial(starts, lab.Cluster.kill_all),
    "create": creations,
    "scans": scans,
    "redis": redis,  # last, since its timers would disturb the others
}
FOR_ONE_NODE = ("echo", "keys", "syscalls", "exec", "python", "throughput", "transfers", "redis")
