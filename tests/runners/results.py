"""The outcome of each test. The runners record it, and `stages` sums it up.

EIDOLON_TEST_RECORD names the file to which the runners of one stage append. A line has these
fields, separated by tabs: outcome, wall seconds, processor seconds, kind, name, the reason of a
skip or failure, and how many tests the line stands for (a unit test program has several). Without
that variable nothing is recorded.
"""

import collections
import os

PASSED, FAILED, SKIPPED = "ok", "FAILED", "skipped"

Result = collections.namedtuple("Result", "outcome seconds cpu_seconds kind name reason tests",
                                defaults=["", 1])


def record(result):
    path = os.environ.get("EIDOLON_TEST_RECORD")
    if path:
        fields = (" ".join(str(field).split()) for field in result)
        with open(path, "a", encoding="utf-8") as file:
            file.write("\t".join(fields) + "\n")


def read(path):
    if not os.path.exists(path):
        return []
    with open(path, encoding="utf-8") as file:
        results = [Result(*line.rstrip("\n").split("\t")) for line in file]
    return [result._replace(seconds=float(result.seconds), cpu_seconds=float(result.cpu_seconds),
                            tests=int(result.tests)) for result in results]


def having(outcome, results):
    return [result for result in results if result.outcome == outcome]


def minutes(seconds):
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


def skips_fail():
    return os.environ.get("CI", "").lower() not in ("", "0", "false")


def print_skips(results):
    by_reason = collections.defaultdict(list)
    for result in having(SKIPPED, results):
        by_reason[result.reason].append(f"{result.kind}:{result.name}")
    for reason, names in sorted(by_reason.items()):
        print(f"skipped, because {reason}:", *sorted(names), sep="\n    ")
    if by_reason and skips_fail():
        print("In CI a skipped test fails the run.")


def conclude(results):
    """Prints the skips and the closing line. Returns the exit status, which is 0 only if a test
    passed, none failed and, in CI, none was skipped."""
    passed, failed, skipped = (len(having(word, results)) for word in (PASSED, FAILED, SKIPPED))
    print_skips(results)
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""))
    return 1 if failed or not passed or (skipped and skips_fail()) else 0
