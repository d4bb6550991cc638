"""Calls to Python's objects on nodes: the guide, a failover, idleness, and a large Directory."""

import time

import lab
import transcript
from sets import release
from transfers import counters

COUNTER = """
class Counter:
    def __init__(self, count=0):
        self.count = count
    def add(self, step):
        self.count += step
        return self.count
"""

# An ordinary user calls a `python3` server by name, and the interpreter by a reference.
CALLER = """
import os, sys, time, eidolon
os.setuid(1000)
counters = eidolon.connect("/served"), eidolon.connect(sys.argv[1])
count = 0
while not os.path.exists("/stop"):
    count += 1
    assert [counter.add(1) for counter in counters] == [count, count]
print(count)
time.sleep(1e6)
"""
IDLE_S = 5


@release
class Guide(lab.TestCase):
    def test_the_guide_prints_what_it_shows(self):
        transcript.run(self, "docs/objects.md")


@release
class Failover(lab.TestCase):
    def test_calls_count_once_and_open_connections_are_then_idle(self):
        cluster = self.cluster(system="small")
        server = COUNTER + "import eidolon; eidolon.serve('/served', Counter(), 0o666)"
        cluster.execute(COUNTER + f"""
import eidolon, subprocess, time
own = Counter()
server = subprocess.Popen(["python3", "-c", {server!r}])
while "served" not in root: time.sleep(0.05)
caller = subprocess.Popen(["python3", "-uc", {CALLER!r}, eidolon.token(own)], stdout=-1)
def advance():
    goal = own.count + 20
    while own.count < goal and caller.poll() is None: time.sleep(0.05)
advance()""")
        leader = cluster.host()
        cluster.kill(leader)
        cluster.wait_host(other_than=leader)
        told = cluster.execute("advance(); root.stop = ''\n"
                               "print(int(caller.stdout.readline()), own.count, root.served.count)")
        self.assertEqual(told.split(), told.split()[:1] * 3)

        leader = cluster.host()

        def stands_still():  # `status` would wake the world
            before = counters(cluster, leader)["world_freezes"]
            time.sleep(IDLE_S)
            return before == counters(cluster, leader)["world_freezes"]
        lab.wait_until(stands_still, "the world becomes idle")


@release
class Many(lab.TestCase):
    def test_each_of_100000_objects_has_a_socket_that_answers(self):
        cluster = self.cluster(nodes=1, system="small", world_memory=384)
        cluster.execute(COUNTER + "root.many = many = Directory()\n"
                        "for n in range(100000): many[f'o{n}'] = Counter(n)", timeout_s=900)
        for number in 0, 2000, 54321, 99999:
            self.assertEqual(cluster.command("call", f"/many/o{number}", "add", "1"),
                             f"{number + 1}\n")
        self.assertEqual(cluster.command("shell", "--", "sh", "-c", "find /many -type s | wc -l"),
                         "100000\n")
        rows = cluster.command("object", "list", "/many", timeout_s=900).splitlines()
        self.assertEqual(len(rows), 100001)
        self.assertEqual(rows[-1].split(), ["/many/o99999", "Counter", "count=100000"])
