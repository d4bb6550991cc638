"""A call through an object link, relative to a committed echo of the same cluster."""
from instruments import percentile  # first: it finds the modules of tests
import programs
from beginning import connect, echo_times
from lab import wait_until
from link_support import grant, start_ledger
from scenario import WatchedCluster

CALLER = r'''
import socket, time

def call_times(path, count):
    times = []
    with socket.socket(socket.AF_UNIX) as link:
        link.connect(path)
        for _ in range(count + 20):
            began = time.monotonic_ns()
            link.send(b'{"jsonrpc":"2.0","id":1,"method":"record","params":["a","b",1]}\n')
            assert b'"result"' in link.recv(200)
            times.append(time.monotonic_ns() - began)
    return times[20:]
'''

PYTHON_LEDGER = """
class Ledger(list):
    def record(self, *entry):
        self.append(entry)
        return len(self)
root.python = Ledger()
"""


def measure_links(results, quick):
    paths = {"C": "/ledger", "Python": "/python"}
    echoes, calls = [], {language: [] for language in paths}
    with WatchedCluster(3) as near, WatchedCluster(3) as far:
        for cluster, program in (near, CALLER), (far, programs.ECHO + PYTHON_LEDGER):
            cluster.start()
            cluster.wait_ok()
            cluster.execute(program)
        start_ledger(far)
        for path in paths.values():
            near.command("object", "link", path, grant(far, path)[0])
        connection = wait_until(lambda: connect(far), "the echo listens")
        for _ in range(2 if quick else 6):
            echoes += echo_times(connection)
            for language, path in paths.items():
                calls[language] += near.evaluate(f"call_times({path!r}, 200)")
        connection.close()
    for language, times in calls.items():
        results.add(f"a call to a {language} object of another cluster", len(times),
                    percentile(times, 50), percentile(times, 99), reference=percentile(echoes, 50),
                    formula="a committed echo", aim50=3)
