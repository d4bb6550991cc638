"""Runs the tests of this folder beside one another, as each has a world of its own; prints each failure and a closing count."""
import argparse
import io
import os
import sys
import time
import unittest

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path[1:1] = [TESTS, os.path.join(TESTS, "runners")]
import times  # noqa: E402
from beside import JOBS, run_beside  # noqa: E402

tests = []


def tests_of(suite):
    for item in suite:
        if isinstance(item, unittest.TestSuite):
            yield from tests_of(item)
        else:
            yield item


def run_test(number):
    """What became of it in a word, what there is to tell, and its seconds."""
    begun = time.monotonic()
    told = io.StringIO()
    result = unittest.TextTestRunner(stream=told, verbosity=0).run(unittest.TestSuite([tests[number]]))
    outcome = "FAILED" if not result.wasSuccessful() else "skipped" if result.skipped else "ok"
    reasons = "".join(f"{reason}\n" for _, reason in result.skipped)
    return outcome, reasons + (told.getvalue() if outcome == "FAILED" else ""), time.monotonic() - begun


def main():
    parser = argparse.ArgumentParser(prog="tests/world/run", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME",
                        help="as unittest takes them, such as test_programs.ProgramTest.test_open_is_absent; all tests when none is given")
    parser.add_argument("--times", type=int, default=1, help="run each test so many times")
    parser.add_argument("--jobs", type=int, default=JOBS, help="so many at once (%(default)s)")
    options = parser.parse_args()
    loader = unittest.TestLoader()
    suite = loader.loadTestsFromNames(options.names) if options.names else loader.discover(".", pattern="test_*.py")
    tests.extend(list(tests_of(suite)) * options.times)
    failed = 0
    for number, result in run_beside(run_test, range(len(tests)), options.jobs):
        outcome, told, seconds = result if isinstance(result, tuple) else ("FAILED", f"{result!r}\n", 0)
        failed += outcome == "FAILED"
        times.note("world", tests[number].id(), seconds)
        if options.names or outcome != "ok":
            print(f"{tests[number].id()} ... {outcome}  {seconds:.2f} s\n{told}", end="", flush=True)
    print(f"{len(tests) - failed} passed, {failed} failed")
    return 1 if failed or not tests else 0


if __name__ == "__main__":
    sys.exit(main())
