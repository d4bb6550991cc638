"""How late scans begin, beside other programs of the world and beside a Linux process that does the
same; and how long none begins when the host dies or the world moves."""

import contextlib
import json
import subprocess
import sys
import time

import lab
from deaths import LEARN_S
from instruments import percentile, started_cluster
from lab import wait_until
from processes import Process, wait_for
from report import show_ns

PERIODS_MS = (100, 20)
EDGE_NS = 500_000_000  # at both ends of a measurement its own commands run in the plant's session

# What a scan does: one step of a controller and its plant.
STEP = """
def step(level, total):
    error = 500 - level
    total = max(0, min(1000, total + error * 0.02))
    return level + (5 * error + total - 300) * 0.001, total
"""

# `marks`: when each scan began, and the seconds since the one before by the grid.
WORLD = f"""
import control, time
{STEP}
plant = control.modbus_server(502)
marks = {{100: [], 20: []}}
states = {{100: (0, 0), 20: (0, 0)}}

def scan(t):
    marks[t.ms].append((time.monotonic_ns(), t.dt))
    states[t.ms] = step(*states[t.ms])
    plant.outputs[t.ms] = states[t.ms][0]

@control.task(100)
def scan_100(t): scan(t)

@control.task(20)
def scan_20(t): scan(t)

def longest_gap():
    times = [mark[0] for mark in marks[20]]
    return max(after - before for before, after in zip(times, times[1:]))
"""

# The same as a process of this machine: its arguments are the period in ms and how long in s.
LINUX = f"""
import json, sys, time
{STEP}
period_ns, end_ns = int(sys.argv[1]) * 1000000, time.monotonic_ns() + int(sys.argv[2]) * 10**9
due_ns, state, marks, periods = time.monotonic_ns(), (0, 0), [], 1
while due_ns < end_ns:
    time.sleep(max(0, due_ns - time.monotonic_ns()) / 1e9)
    now_ns = time.monotonic_ns()
    marks.append((now_ns, periods * period_ns / 1e9))
    state = step(*state)
    periods = (now_ns - due_ns) // period_ns + 1
    due_ns += periods * period_ns
print(json.dumps(marks))
"""

NEIGHBOURS = {
    "alone": "",
    "beside one that computes": "while True: pass",
    "beside one that prints": "while True: print('a line of a program that has much to say')",
    "beside one that makes garbage": """
kept = [bytes(1000) for _ in range(3000)]
while True:
    some = [bytes(100) for _ in range(1000)]
""",
    "beside one that sits in C code": "while True: sum(range(3_000_000))",
}


@contextlib.contextmanager
def neighbour(cluster, source):
    """A program of another session, with a client that reads what it prints."""
    if not source:
        yield
        return
    command = [lab.EIDOLON, "exec", cluster.directory, "--session", "other", source]
    with Process(command, stdout=subprocess.DEVNULL) as client:
        try:
            wait_for(client, lambda: "other" in cluster.command("session", "list"), "it runs")
            yield
        finally:
            cluster.try_command("session", "end", "other")


def lateness(marks):
    """How much later than by the grid each scan began, beside the most punctual one."""
    begun_ns, due_ns, late = marks[0][0], 0, []
    for now_ns, seconds in marks[1:]:
        due_ns += round(seconds * 1e9)
        late.append(now_ns - begun_ns - due_ns)
    return [value - min(late) for value in late]


def missed(marks, period_ms):
    return sum(round(seconds * 1000 / period_ms) - 1 for _, seconds in marks[1:])


def inner(marks):
    return [mark for mark in marks if marks[0][0] + EDGE_NS < mark[0] < marks[-1][0] - EDGE_NS]


def watch_scans(cluster, source, seconds):
    """By period: the marks of the world, and those of a Linux process."""
    linux = {
        ms: subprocess.Popen([sys.executable, "-c", LINUX, str(ms), str(seconds)], stdout=-1)
        for ms in PERIODS_MS
    }
    with neighbour(cluster, source):
        cluster.execute("for ms in marks: marks[ms].clear()", session="plant")
        time.sleep(seconds + 2 * EDGE_NS / 1e9)
        marks = cluster.evaluate("list(marks.items())", session="plant")
    return {ms: (inner(world), json.loads(linux[ms].communicate()[0])) for ms, world in marks}


def told(who, marks, period_ms):
    p50, p99 = (show_ns(percentile(lateness(marks), percent)) for percent in (50, 99))
    return f"{who} {p50}, p99 {p99}, missed {missed(marks, period_ms)}"


def add_lateness(results, name, ms, world, process):
    late = lateness(world)
    notes = [f"missed {missed(world, ms)}", told("a Linux process meanwhile", process, ms)]
    results.add(f"a scan of {ms} ms begins late, {name}", len(late), percentile(late, 50),
                percentile(late, 99), note="; ".join(notes))


def measure_gap(results, cluster, name, harm, mend, times):
    gaps = []
    for _ in range(times):
        time.sleep(LEARN_S)
        host = cluster.wait_host()
        cluster.execute("takeovers = scan_20.takeovers; marks[20].clear()", session="plant")
        wait_until(
            lambda: cluster.evaluate("len(marks[20]) > 1", session="plant"),
            "a scan is marked that the next node knows of",
        )
        harm(host)
        wait_until(
            lambda: cluster.evaluate("scan_20.takeovers > takeovers", session="plant"),
            "a scan has run on another node",
        )
        gaps.append(cluster.evaluate("longest_gap()", session="plant"))
        mend(host)
        cluster.wait_ok()
    note = f"the longest {max(gaps) / 1e6:.0f} ms"
    results.add(name, times, percentile(gaps, 50), percentile(gaps, 99), note=note)


def measure_scans(results, quick):
    with started_cluster(3) as cluster:
        cluster.execute(WORLD, session="plant")
        for name, source in NEIGHBOURS.items():
            for ms, marks in watch_scans(cluster, source, 2 if quick else 5).items():
                add_lateness(results, name, ms, *marks)


def measure_gaps(results, quick):
    with started_cluster(3) as cluster:
        cluster.execute(WORLD, session="plant")
        for name, harm, mend in (
            ("its host dies", cluster.kill, cluster.start_node),
            ("a move", lambda host: cluster.move(cluster.others(host)[0]), lambda host: None),
        ):
            name = f"a scan of 20 ms: from one to the next, {name}"
            measure_gap(results, cluster, name, harm, mend, 2 if quick else 3)
