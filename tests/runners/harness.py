"""Runs unittest tests in worker processes: the common part of all runners in Python.

A runner finds its tests (`discover`, `load`), divides them into groups and calls `run`. The tests
of a group run one after another in one process, so they can share a fixture. Before each test
`random` is seeded from the run's seed and the test's name.
"""

import contextlib
import io
import os
import random
import sys
import time
import traceback
import unittest

import areas
import results
import seeds
from results import FAILED, PASSED, SKIPPED
from workers import on_ending_signals, run_in_workers

# For tests that wait most of their time.
MANY_JOBS = 4 * len(os.sched_getaffinity(0))
SUMMARY_CHARACTERS = 900


def flatten(suite):
    for item in suite:
        if isinstance(item, unittest.TestSuite):
            yield from flatten(item)
        else:
            yield item


def is_broken_module(test):
    return type(test).__module__ == "unittest.loader"


def discover(kind, *folders):
    """The tests of `folders` that are in the selected areas, in the order of their modules."""
    suites = [unittest.TestLoader().discover(folder, top_level_dir=folder) for folder in folders]
    tests = sorted(flatten(suites), key=lambda test: type(test).__module__)
    broken = [test for test in tests if is_broken_module(test)]
    unused = areas.unused_patterns(kind, [f"{kind}:{test.id()}" for test in tests])
    if unused and not broken and "EIDOLON_TEST_AREAS" in os.environ:
        sys.exit(f"tests/areas names tests that do not exist: {' '.join(unused)}")
    return [test for test in tests if areas.is_selected(f"{kind}:{test.id()}")]


def load(kind, folder, names):
    """The tests with these names, as unittest takes them; without names, as `discover`."""
    sys.path.insert(0, folder)
    if not names:
        return discover(kind, folder)
    return list(flatten(unittest.TestLoader().loadTestsFromNames(names)))


def grouped(tests, key):
    """Tests with equal keys in one group, the largest group first."""
    groups = {}
    for test in tests:
        groups.setdefault(key(test), []).append(test)
    return sorted(groups.values(), key=len, reverse=True)


def summary_of(kind, error, trace):
    """For the end of a long log, which may be all that is kept of it."""
    places = [f"{os.path.basename(frame.filename)}:{frame.lineno}"
              for frame in traceback.extract_tb(trace) if "/unittest/" not in frame.filename]
    text = f"{' > '.join(places)}: {kind.__name__}: {error}"[:SUMMARY_CHARACTERS]
    return text.encode(errors="replace").decode()


class GroupResult(unittest.TestResult):
    """Gives each test of a group one outcome, also if a fixture keeps it from starting."""

    def __init__(self, kind, seed):
        super().__init__()
        self.kind, self.seed = kind, seed
        self.results = []
        self.current = None  # the outcome of the running test so far, and its reason
        self.of_fixture = FAILED, ""  # the same for the tests that did not start

    def startTest(self, test):
        super().startTest(test)
        random.seed(f"{self.seed} {test.id()}")
        self.begun, self.current = time.monotonic(), (PASSED, "")

    def stopTest(self, test):
        super().stopTest(test)
        if self.current:
            self.add(test, *self.current, time.monotonic() - self.begun)
        self.current = None

    def add(self, test, outcome, reason, seconds=0):
        result = results.Result(outcome, round(seconds, 2), self.kind, test.id(), reason)
        self.results.append(result)

    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        if self.current is None:
            self.of_fixture = SKIPPED, reason
        elif self.current[0] == PASSED:
            self.current = SKIPPED, reason

    def note_failure(self, test, error):
        print(f"in {test.id()}:\n{''.join(traceback.format_exception(*error))}")
        if self.current is None:
            self.add(test, FAILED, summary_of(*error))
        elif self.current[0] != FAILED:
            self.current = FAILED, summary_of(*error)

    def addError(self, test, error):
        super().addError(test, error)
        self.note_failure(test, error)

    def addFailure(self, test, error):
        super().addFailure(test, error)
        self.note_failure(test, error)

    def addSubTest(self, test, subtest, error):
        super().addSubTest(test, subtest, error)
        if error is not None:
            self.note_failure(subtest, error)

    def addExpectedFailure(self, test, error):
        self.addSkip(test, "it is expected to fail")

    def addUnexpectedSuccess(self, test):
        self.current = FAILED, ""


def end_once(number, _):
    """Unwind the stack, so that clean-ups run; later signals do not interrupt them."""
    on_ending_signals(lambda *_: None)
    sys.exit(128 + number)


def run_group(kind, seed, tests):
    """What the tests printed, and their results."""
    result = GroupResult(kind, seed)

    def interrupt(number, frame):
        result.stop()  # unittest takes SystemExit for an error of the test, and would go on
        end_once(number, frame)

    on_ending_signals(interrupt)
    random.seed(f"{seed} {tests[0].id()} fixture")
    with contextlib.redirect_stdout(io.StringIO()) as printed:
        try:
            unittest.TestSuite(tests).run(result)
        finally:  # unittest omits them when a signal interrupts setUpClass
            for case in {type(test) for test in tests}:
                case.doClassCleanups()
    finished = {done.name for done in result.results}
    for test in tests:
        if test.id() not in finished:
            result.add(test, *result.of_fixture)
    return printed.getvalue(), result.results


def run(kind, batches, verbose):
    """Runs each batch, a pair of groups and how many of them run at a time, after the one before.
    Prints each result if `verbose`, otherwise the failures only. Returns the exit status."""
    seed = seeds.seed()
    on_ending_signals(end_once)
    all_results = []
    for groups, jobs in batches:
        running = run_in_workers(lambda tests: run_group(kind, seed, tests), groups, jobs)
        with contextlib.closing(running):
            for tests, answer in running:
                if isinstance(answer, ChildProcessError):
                    answer = f"{answer}\n", [results.Result(FAILED, 0, kind, test.id())
                                             for test in tests]
                report(*answer, verbose)
                all_results += answer[1]
    if is_complete(batches, all_results):
        results.record(results.Result(results.COMPLETE, 0, kind, ""))
    if results.having(FAILED, all_results):
        print(f"EIDOLON_SEED={seed} repeats the random choices of this run")
    return results.conclude(all_results)


def is_complete(batches, all_results):
    """A module that does not load hides its tests. A failed setUpClass fails its tests too, but a
    failed clean-up of a class does not."""
    names = {test.id() for groups, _ in batches for tests in groups for test in tests
             if not is_broken_module(test)}
    return all(result.name in names or result.name.startswith("setUpClass")
               for result in all_results)


def report(printed, group_results, verbose):
    if verbose or results.having(FAILED, group_results):
        print(printed, end="")
    for result in group_results:
        results.record(result)
        if verbose or result.outcome == FAILED:
            print(f"{result.outcome:7} {result.name} ({result.seconds:.1f} s)")
    sys.stdout.flush()
