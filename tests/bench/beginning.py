"""A new cluster: from `create` to the first answer, and an echo. With EARLIER=COMMAND, the
`eidolon` of an earlier release, that one's clusters take turns with ours and are the reference."""
import os
import resource
import statistics
import time
from unittest import mock

from instruments import ProcessorTime, percentile  # first: it finds the modules of tests
import lab
import programs
from lab import Connection, wait_until
from scenario import WatchedCluster

EARLIER = os.environ.get("EARLIER")
COMMANDS = [lab.EIDOLON, *([os.path.abspath(EARLIER)] if EARLIER else [])]
FORMULA = "the earlier release's" if EARLIER else ""
STEPS = ("create", "start", "first answer", "all three")
ECHOES = 500  # in a row, before the other release has its turn


def using(command):
    return mock.patch.object(lab, "EIDOLON", command)


def used_ns(cluster):
    """Processor time of the commands that have ended, and of the cluster's QEMUs."""
    commands = resource.getrusage(resource.RUSAGE_CHILDREN)
    nodes = 0 if cluster is None else sum(ProcessorTime(cluster).before.values())
    return (commands.ru_utime + commands.ru_stime + nodes) * 1e9


def begin(command):
    """Of each step its time and its processor time."""
    marks = [(time.monotonic_ns(), used_ns(None))]
    with using(command), WatchedCluster(3) as cluster:
        marks.append((time.monotonic_ns(), used_ns(None)))
        for step in cluster.start, lambda: cluster.execute("1"):
            step()
            marks.append((time.monotonic_ns(), used_ns(cluster)))
    spans = [*zip(marks, marks[1:]), (marks[0], marks[-1])]
    return [(late[0] - early[0], late[1] - early[1]) for early, late in spans]


def measure_beginning(results, quick):
    for command in COMMANDS:
        with using(command):
            WatchedCluster(3).remove()  # the cache has its world from now on
    rounds = [[begin(command) for command in COMMANDS] for _ in range(1 if quick else 3)]
    for step, name in enumerate(STEPS):
        for clock, unit in enumerate(("", ", processor time")):
            ours, *earlier = (statistics.median(one[step][clock] for one in of_command)
                              for of_command in zip(*rounds))
            results.add(f"a new cluster: {name}{unit}", len(rounds), ours,
                        reference=earlier[0] if earlier else None, formula=FORMULA,
                        note=f"{(ours - earlier[0]) / 1e9:+.2f} s" if earlier else "")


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
    times = [[] for _ in COMMANDS]
    for _ in range(1 if quick else 2):
        for command, of_command in zip(COMMANDS, times):
            with using(command), WatchedCluster(3) as cluster:
                cluster.start()
                cluster.wait_ok()
                cluster.execute(programs.ECHO)
                connection = wait_until(lambda: connect(cluster), "the echo listens")
                of_command += echo_times(connection)
                connection.close()
    for percent in 50, 99:
        ours, *earlier = (percentile(of_command, percent) for of_command in times)
        results.add(f"an echo, p{percent}", len(times[0]), ours,
                    reference=earlier[0] if earlier else None, formula=FORMULA,
                    aim50=1.2 if percent == 99 else None)
