"""Runs unittest tests in worker processes: the common part of all runners in Python.

A runner finds its tests (`discover`, `load`), divides them into groups and calls `run`. The tests
of a group run one after another in one process, so they can share a fixture. Before each test
`random` is seeded from the run's seed and the test's name.

A test's times include those of the daemons that it starts. The first test of a group also bears
the making of the fixture, and the last one its removal.
"""

import contextlib
import functools
import io
import os
import random
import sys
import time
import traceback
import unittest

import results
import seeds
import sets
from reaper import processor_seconds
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
    """The selected tests of `folders` (see sets.py), in the order of their modules. A module that
    does not load hides the marks of its tests, so it fails in every set."""
    suites = [unittest.TestLoader().discover(folder, top_level_dir=folder) for folder in folders]
    tests = sorted(flatten(suites), key=lambda test: type(test).__module__)
    selected = functools.cache(sets.selected)
    return [test for test in tests if is_broken_module(test)
            or sets.set_of(test) in selected(kind, sets.directory_of(test))]


def load(kind, folder, names):
    """The tests with these names, as unittest takes them; without names, as `discover`."""
    sys.path.insert(0, folder)
    if not names:
        return discover(kind, folder)
    return list(flatten(unittest.TestLoader().loadTestsFromNames(names)))


def fixture_of(test):
    """The tests of a module with a setUpModule, or of a class with a setUpClass, share what that
    makes. Any other test stands alone."""
    case = type(test)
    if hasattr(sys.modules[case.__module__], "setUpModule"):
        return case.__module__
    shares = case.setUpClass.__func__ is not unittest.TestCase.setUpClass.__func__
    return case if shares else test.id()


def grouped(tests, key=fixture_of):
    """Tests with equal keys in one group, the largest group first."""
    groups = {}
    for test in tests:
        groups.setdefault(key(test), []).append(test)
    return sorted(groups.values(), key=len, reverse=True)


class Stopwatch:
    """For a worker: its parent is the reaper of all that it starts."""

    def __init__(self):
        self.seconds, self.cpu_seconds = time.monotonic(), processor_seconds(os.getppid())

    def charge(self, result):
        """The result, with the times since the last call added to its own."""
        before, cpu_before = self.seconds, self.cpu_seconds
        self.seconds = time.monotonic()
        # A process that is reaped during a reading can be missing from it.
        self.cpu_seconds = max(cpu_before, processor_seconds(os.getppid()))
        return result._replace(
            seconds=round(result.seconds + self.seconds - before, 2),
            cpu_seconds=round(result.cpu_seconds + self.cpu_seconds - cpu_before, 2))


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
        self.results, self.stopwatch = [], Stopwatch()
        self.current = None  # the outcome of the running test so far, and its reason
        self.of_fixture = FAILED, ""  # the same for the tests that did not start

    def startTest(self, test):
        super().startTest(test)
        random.seed(f"{self.seed} {test.id()}")
        self.current = PASSED, ""

    def stopTest(self, test):
        super().stopTest(test)
        if self.current:
            self.add(test, *self.current)
        self.current = None

    def add(self, test, outcome, reason):
        result = results.Result(outcome, 0, 0, self.kind, test.id(), reason)
        self.results.append(self.stopwatch.charge(result))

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


def run_group(kind, seed, around, tests):
    """What the tests printed, and their results."""
    result = GroupResult(kind, seed)

    def interrupt(number, frame):
        result.stop()  # unittest takes SystemExit for an error of the test, and would go on
        end_once(number, frame)

    on_ending_signals(interrupt)
    random.seed(f"{seed} {tests[0].id()} fixture")
    with contextlib.redirect_stdout(io.StringIO()) as printed, around(tests):
        try:
            unittest.TestSuite(tests).run(result)
        finally:  # unittest omits them when a signal interrupts setUpClass
            for case in {type(test) for test in tests}:
                case.doClassCleanups()
    finished = {done.name for done in result.results}
    for test in tests:
        if test.id() not in finished:
            result.add(test, *result.of_fixture)
    result.results[-1] = result.stopwatch.charge(result.results[-1])
    return printed.getvalue(), result.results


def run(kind, batches, verbose, around=contextlib.nullcontext):
    """Runs each batch, a pair of groups and how many of them run at a time, after the one before.
    Prints each result if `verbose`, otherwise the failures only. Returns the exit status.

    A worker runs each group, with its fixture, inside the context manager `around(group)`. It may
    run other groups afterwards. If that raises an exception, the group's tests fail."""
    seed = seeds.seed()
    on_ending_signals(end_once)
    all_results = []
    for groups, jobs in batches:
        running = run_in_workers(functools.partial(run_group, kind, seed, around), groups, jobs)
        with contextlib.closing(running):
            for tests, answer in running:
                if isinstance(answer, ChildProcessError):
                    answer = f"{answer}\n", [results.Result(FAILED, 0, 0, kind, test.id())
                                             for test in tests]
                report(*answer, verbose)
                all_results += answer[1]
    if results.having(FAILED, all_results):
        print(f"EIDOLON_SEED={seed} repeats the random choices of this run")
    return results.conclude(all_results)


def nothing_selected(kind):
    """Sets and directories may select no test of a kind. Returns the exit status."""
    is_narrowed = sets.selected(kind) != list(sets.SETS)
    print("0 passed, 0 failed")
    return 0 if is_narrowed else 1


def report(printed, group_results, verbose):
    if verbose or results.having(FAILED, group_results):
        print(printed, end="")
    for result in group_results:
        results.record(result)
        if verbose or result.outcome == FAILED:
            print(f"{result.outcome:7} {result.name} "
                  f"({result.seconds:.1f} s, {result.cpu_seconds:.1f} CPU-s)")
    sys.stdout.flush()
