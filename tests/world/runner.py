"""Runs the tests of the current directory many at a time: each has a world of its own."""
import argparse
import os
import sys

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path[1:1] = [TESTS, os.path.join(TESTS, "runners")]
import harness  # noqa: E402


def main():
    kind = os.path.basename(os.getcwd())
    parser = argparse.ArgumentParser(prog=f"tests/{kind}/run", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME",
                        help="MODULE, MODULE.CLASS or MODULE.CLASS.TEST; by default all tests")
    parser.add_argument("--times", type=int, default=1, help="run each test so many times")
    parser.add_argument("--jobs", type=int, default=harness.MANY_JOBS,
                        help="so many at once (%(default)s)")
    options = parser.parse_args()
    if options.jobs < 1:
        parser.error("--jobs must be at least 1")
    tests = harness.load(kind, os.getcwd(), options.names)
    groups = [[test] for test in tests] * options.times
    return harness.run(kind, [(groups, options.jobs)], verbose=bool(options.names))


if __name__ == "__main__":
    sys.exit(main())
