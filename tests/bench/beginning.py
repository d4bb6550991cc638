"""A new cluster: from `create` to the first answer, and an echo."""
import resource
import statistics
import time

from instruments import ProcessorTime, percentile  # first: it finds the modules of tests
import programs
from lab import Connection, wait_until
from scenario import WatchedCluster

STEPS = ("create", "start", "first answer", "all three")
ECHOES = 500


def used_ns(cluster):
    """Processor time of the commands that have ended, and of the cluster's QEMUs."""
    commands = resource.getrusage(resource.RUSAGE_CHILDREN)
    nodes = 0 if cluster is None else sum(ProcessorTime(cluster).before.values())
    return (commands.ru_utime + commands.ru_stime + nodes) * 1e9


def begin():
    """Of each step its time and its processor time."""
    marks = [(time.monotonic_ns(), used_ns(None))]
    with WatchedCluster(3) as cluster:
        marks.append((time.monotonic_ns(), used_ns(None)))
        for step in cluster.start, lambda: cluster.execute("1"):
            step()
            marks.append((time.monotonic_ns(), used_ns(cluster)))
    spans = [*zip(marks, marks[1:]), (marks[0], marks[-1])]
    return [(late[0] - early[0], late[1] - early[1]) for early, late in spans]


def measure_beginning(results, quick):
    WatchedCluster(3).remove()  # the cache has its world from now on
    rounds = [begin() for _ in range(1 if quick else 3)]
    for step, name in enumerate(STEPS):
        for clock, unit in enumerate(("", ", processor time")):
            results.add(f"a new cluster: {name}{unit}", len(rounds),
                        statistics.median(one[step][clock] for one in rounds))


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
    times = []
    for _ in range(1 if quick else 2):
        with WatchedCluster(3) as cluster:
            cluster.start()
            cluster.wait_ok()
            cluster.execute(programs.ECHO)
            connection = wait_until(lambda: connect(cluster), "the echo listens")
            times += echo_times(connection)
            connection.close()
    for percent in 50, 99:
        results.add(f"an echo, p{percent}", len(times), percentile(times, percent))
