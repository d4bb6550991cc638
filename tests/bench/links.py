"""A call from C through an object link, relative to a committed echo of the same cluster."""
import statistics

from instruments import percentile  # first: it finds the modules of tests
import c_objects
import programs
from beginning import connect, echo_times
from lab import wait_until
from link_support import grant
from scenario import WatchedCluster

ROUNDS, CALLS = 30, 4  # a sample is the mean of so many calls, or echoes

PYTHON_COUNTER = """
class Counter:
    count = 0
    def add(self, amount):
        self.count += amount
        return self.count
root.python = Counter()
"""


def call_times(cluster, path):
    """Without the first rounds, in which the emulator translates the code."""
    printed = cluster.command("shell", "--", "object_calls", path, ROUNDS, CALLS)
    return [int(line.split()[1]) for line in printed.splitlines()[5:]]


def measure_links(results, quick):
    paths = {"C": "/counter", "Python": "/python"}
    echoes, calls = [], {language: [] for language in paths}
    with WatchedCluster(3) as near, WatchedCluster(3) as far:
        for cluster, source in (near, c_objects.CALLS), (far, c_objects.COUNTER):
            cluster.start()
            cluster.wait_ok()
            c_objects.install(cluster, source)
        far.execute(programs.ECHO + PYTHON_COUNTER)
        c_objects.serve(far, "counter", "/counter")
        for path in paths.values():
            near.command("object", "link", path, grant(far, path)[0])
        connection = wait_until(lambda: connect(far), "the echo listens")
        for _ in range(2 if quick else 4):
            single = echo_times(connection)
            echoes += map(statistics.mean, zip(*[iter(single)] * CALLS))
            for language, path in paths.items():
                calls[language] += call_times(near, path)
        connection.close()
    for language, times in calls.items():
        results.add(f"a call to a {language} object of another cluster", len(times),
                    percentile(times, 50), reference=percentile(echoes, 50),
                    formula="a committed echo", aim50=3)
