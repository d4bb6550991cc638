"""What programs lose with more and more snapshots a second."""
import statistics

from instruments import Metrics, manage, require_host, started_cluster

# Each defines `work`, which returns what it has computed. They dirty memory in different ways.
PROGRAMS = {
    "queens": """
def place(rows):
    if len(rows) == 8:
        return 1
    return sum(place(rows + (row,)) for row in range(8)
               if all(abs(row - other) not in (0, len(rows) - at) for at, other in enumerate(rows)))
def work():
    return place(())
""",
    "floats": """
import math
class Point:
    def __init__(self, angle):
        self.x, self.y = math.sin(angle), math.cos(angle)
def work():
    points = [Point(angle) for angle in range(40000)]
    return round(sum(point.x * point.y for point in points), 6)
""",
    "words": """
def work():
    counts = {}
    for number in range(100000):
        word = f"word {number * 7919 % 5003}".upper()
        counts[word] = counts.get(word, 0) + 1
    return max(sorted(counts), key=counts.get)
""",
    "trees": """
def grow(depth):
    return [grow(depth - 1), grow(depth - 1)] if depth else []
def count(tree):
    return 1 + sum(map(count, tree))
def work():
    return sum(count(grow(13)) for _ in range(4))
""",
}
# It dirties nearly nothing: the stack of its thread, once an epoch at most.
SEARCH = """
haystack = bytes(4 << 20)
def work():
    return sum(haystack.find(b"\\x01") for _ in range(100))
"""
# Prints the best of some runs in ns, and the result.
TIMED = """
import time
def timed():
    began = time.monotonic_ns()
    result = work()
    return time.monotonic_ns() - began, result
print(*min(timed() for _ in range({runs})))
"""

# How old a running world's dirty pages may get. The first stands for "no snapshots".
OFF = "off (one in 10 s)"
DIRTY_AGES_US = {OFF: 10000000, "10/s": 100000, "100/s": 10000, "1,000/s": 1000}


def measure_language(results, quick):
    """All rates take turns with each program, so that the machine disturbs them alike."""
    times = {rate: {} for rate in DIRTY_AGES_US}
    epochs = dict.fromkeys(DIRTY_AGES_US, 0)
    computed = {}
    runs = 1 if quick else 2
    with started_cluster(3) as cluster:
        for name, source in {**PROGRAMS, "search": SEARCH}.items():
            cluster.execute(source)
            for rate, age_us in DIRTY_AGES_US.items():
                host = cluster.wait_host()
                manage(cluster, host, f"dirty-age {age_us}")
                before = Metrics(cluster, host)
                printed = cluster.execute(TIMED.format(runs=runs), timeout_s=300)
                taken_ns, result = printed.split(None, 1)
                times[rate][name] = int(taken_ns)
                epochs[rate] += Metrics(cluster, host).grown(before, "world_freezes")
                require_host(cluster, host)  # another one would not know the age
                if computed.setdefault(name, result) != result:
                    raise AssertionError(f"{name} computed {result}, and {computed[name]} before")
    report(results, times, epochs, runs)
    results.series["programs"] = times


def report(results, times, epochs, runs):
    off = times[OFF]
    for rate, these in times.items():
        if these is off:
            continue
        lost = {name: these[name] / off[name] for name in PROGRAMS}
        worst = max(lost, key=lost.get)
        spent = runs * sum(these.values()) / 1e9
        results.add(f"programs, snapshots {rate}", runs * len(lost),
                    statistics.geometric_mean(lost.values()), unit="of its time", reference=1,
                    formula="snapshots off", aim50={"100/s": 1.1}.get(rate),
                    note=f"geometric mean of {len(lost)} programs; worst {worst} "
                         f"{lost[worst]:.2f}; about {epochs[rate] / spent:.0f} epochs a second")
        results.add(f"a search that dirties nothing, snapshots {rate}", runs, these["search"],
                    reference=off["search"], formula="snapshots off", aim50=1.01)
