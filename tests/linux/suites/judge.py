"""Runs the units of a suite in worlds, and says which of their tests count as failed.

A test that does not pass in a world and is not in the suite's list is run on Linux itself. It
counts if it passes there: so does one that only a world skips, or never comes to. In a suite
that runs on a node, each such test counts."""

import collections
import os
import queue
import threading
import time
from concurrent.futures import CancelledError, ThreadPoolExecutor

from missing import Missing
from places import OnLinux, world_for
from suite import Result

HERE = os.path.dirname(os.path.abspath(__file__))
END = "end"


def verdicts(unit, in_world, on_linux, missing):
    """Counts by words, and complaints. `on_linux(tests)` gives Linux's results; None: of all."""
    doubtful = [test for test, result in in_world.items()
                if result.how != "passed" and not missing.has(f"{unit}:{test}")]
    whole = in_world[END].how == "passed"
    linux = on_linux(doubtful if whole else None) if doubtful else {}
    counts, complaints = collections.Counter(), []
    absent = {} if whole else {test: Result("failed", "it was not reached") for test in linux}
    for test, result in {**absent, **in_world}.items():
        name = f"{unit}:{test}"
        # That a unit does not end is never taken on Linux's word: it may have tested nothing.
        if result.how != "passed" and test != END and test in linux and linux[test].how != "passed":
            counts["not on Linux either"] += 1
        elif complaint := missing.complaint(name, *result):
            counts["failed"] += 1
            if test in in_world:
                is_new = linux and test not in linux and result.how != "passed"
                complaints.append(complaint + (" (Linux has no result of it)" if is_new else ""))
        elif test != END or result.how != "passed":
            counts["passed" if result.how == "passed" else "listed"] += 1
    return counts, complaints


class Judge:
    """`folder` gets the output of each unit."""

    def __init__(self, name, suite, folder):
        self.name, self.suite, self.folder = name, suite, folder
        self.missing = Missing(*(os.path.join(HERE, one + "_missing")
                                 for one in (name, *suite.MISSES_AS)))
        self.linux = OnLinux(suite.archives())
        self.worlds = set()
        self.idle = queue.SimpleQueue()  # of them, those in which nothing has failed
        self.ended = False
        self.telling = threading.Lock()
        os.makedirs(folder, exist_ok=True)

    def results(self, place, where, unit, tests=None):
        if self.ended:
            raise CancelledError
        path = os.path.join(self.folder, f"{unit.replace('/', '.')}.{where}")
        script = self.suite.script_on_linux if place is self.linux else self.suite.script
        with open(path, "wb") as log:
            trouble = place.run(script(unit, tests), log, self.suite.LIMIT_S)
        with open(path, errors="replace") as log:
            results = self.suite.results(unit, log.read())
        if not results and not trouble:
            trouble = "it told of no test"
        return {**results, END: Result("failed", trouble) if trouble else Result("passed")}

    def in_world(self, unit):
        try:
            world = self.idle.get_nowait()
        except queue.Empty:
            world = world_for(self.suite)
            self.worlds.add(world)
        results = self.results(world, "world", unit)
        # A node is slow to boot, so it outlives the failures that are expected.
        if any(result.how == "failed"
               and not (self.suite.ON_NODE and self.missing.has(f"{unit}:{test}"))
               for test, result in results.items()):
            self.worlds.remove(world)
            world.close()
        else:
            self.idle.put(world)
        return results

    def on_linux(self, unit, tests):
        return {} if self.suite.ON_NODE else self.results(self.linux, "linux", unit, tests)

    def run_unit(self, unit):
        begun = time.monotonic()
        counts, complaints = verdicts(
            unit, self.in_world(unit),
            lambda tests: self.on_linux(unit, tests), self.missing)
        with self.telling:
            print(f"{self.name} {unit}: {tell(counts)}  {time.monotonic() - begun:.0f} s",
                  *complaints, sep="\n    ", flush=True)
        return counts

    def run(self, units, jobs):
        """Counts by words."""
        pool = ThreadPoolExecutor(jobs)
        try:
            return sum(pool.map(self.run_unit, units), collections.Counter())
        finally:
            self.ended = True
            pool.shutdown(wait=False, cancel_futures=True)
            for place in [self.linux, *self.worlds]:
                place.interrupt()
            pool.shutdown()
            for place in [self.linux, *self.worlds]:
                place.close()


def tell(counts):
    others = "".join(f"{counts[word]} {word}, " for word in ("not on Linux either", "listed")
                     if counts[word])
    return f"{others}{counts['passed']} passed, {counts['failed']} failed"
