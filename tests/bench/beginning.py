"""The small system with CPython beside a world of MicroPython, in turns: from `create` to the first
answer, and an echo."""
import resource
import statistics
import time

from instruments import ProcessorTime, percentile  # first: it finds the modules of tests
import programs
from lab import Connection, wait_until
from scenario import WatchedCluster

KINDS = {"MicroPython": {}, "CPython": {"system": "small"}}
STEPS = ("create", "start", "first answer", "all three")
ECHOES = 500  # in a row, before the other kind has its turn


def used_ns(cluster):
    """Processor time of the commands that have ended, and of the cluster's QEMUs."""
    commands = resource.getrusage(resource.RUSAGE_CHILDREN)
    nodes = 0 if cluster is None else sum(ProcessorTime(cluster).before.values())
    return (commands.ru_utime + commands.ru_stime + nodes) * 1e9


def begin(options):
    """Of each step its time and its processor time."""
    marks = [(time.monotonic_ns(), used_ns(None))]
    with WatchedCluster(3, **options) as cluster:
        marks.append((time.monotonic_ns(), used_ns(None)))
        for step in cluster.start, lambda: cluster.execute("1"):
            step()
            marks.append((time.monotonic_ns(), used_ns(cluster)))
    spans = [*zip(marks, marks[1:]), (marks[0], marks[-1])]
    return [(late[0] - early[0], late[1] - early[1]) for early, late in spans]


def measure_beginning(results, quick):
    WatchedCluster(1, **KINDS["CPython"]).remove()  # the cache has its world from now on
    rounds = [[begin(options) for options in KINDS.values()] for _ in range(1 if quick else 5)]
    for step, name in enumerate(STEPS):
        for clock, unit in enumerate(("", ", processor time")):
            micro, small = (statistics.median(one[kind][step][clock] for one in rounds)
                            for kind in range(len(KINDS)))
            results.add(f"CPython's {name}{unit}", len(rounds), small, reference=micro,
                        formula="MicroPython's", note=f"{(small - micro) / 1e9:+.2f} s")


def connect(cluster):
    """None: the server's thread does not listen yet."""
    connection = Connection("{}:{}".format(*cluster.address(programs.ECHO_PORT)))
    try:
        connection.send(b"x")
        connection.read_exactly(1)
    except ConnectionError:
        connection.close()
        return None
    return connection


def echo_times(connection):
    times = []
    for _ in range(ECHOES + 20):
        began = time.monotonic_ns()
        connection.send(b"x")
        connection.read_exactly(1)
        times.append(time.monotonic_ns() - began)
    return times[20:]


def measure_echo(results, quick):
    times = {kind: [] for kind in KINDS}
    for _ in range(1 if quick else 3):
        for kind, options in KINDS.items():
            with WatchedCluster(3, **options) as cluster:
                cluster.start()
                cluster.wait_ok()
                cluster.execute(programs.ECHO)
                connection = wait_until(lambda: connect(cluster), "the echo listens")
                times[kind] += echo_times(connection)
                connection.close()
    for percent in 50, 99:
        micro, small = (percentile(times[kind], percent) for kind in KINDS)
        results.add(f"CPython's echo, p{percent}", len(times["CPython"]), small, reference=micro,
                    formula="MicroPython's", aim50=1.2 if percent == 99 else None)
