#!/usr/bin/env python3
"""Which tests run: the core, and the areas of tests/areas that EIDOLON_TEST_AREAS names.

    tests/runners/areas.py changed       the areas whose sources changed since they last passed
    tests/runners/areas.py runs TEST...  those of the tests, each KIND:NAME, that are selected

The variable holds names of areas, `core` for none, or `all`. Without it all tests run.
The word `only` among the names leaves out the core.
"""

import collections
import functools
import os
import re
import sys
from fnmatch import fnmatchcase

import history
import imports
import results

CORE = "core"
Area = collections.namedtuple("Area", "tests sources")


@functools.cache
def table():
    areas = {}
    with open(os.path.join(history.ROOT, "tests", "areas"), encoding="utf-8") as file:
        for line in file:
            words = line.partition("#")[0].split()
            if words and not line[0].isspace():
                area = areas[words[0]] = Area([], [])
            else:
                for word in words:
                    (area.tests if ":" in word else area.sources).append(word)
    return areas


def covers(pattern, test):
    """`qemu:test_past` covers `qemu:test_past.OneNode.test_x`, but not `qemu:test_past_hosts`."""
    return fnmatchcase(test, pattern) or fnmatchcase(test, pattern + ".*")


def area_of(test):
    matches = [(len(pattern), name) for name, area in table().items()
               for pattern in area.tests if covers(pattern, test)]
    return max(matches, default=(0, CORE))[1]


def wanted():
    names = os.environ.get("EIDOLON_TEST_AREAS", "all").replace(",", " ").split()
    for name in names:
        if name not in ("all", "only", *table()):
            sys.exit(f"tests/areas has no area {name!r}; choose from: all {' '.join(table())}")
    areas = set(table()) if "all" in names else {CORE, *names}
    return areas - {CORE, "only"} if "only" in names else areas


def left_out():
    """A run without the core continues earlier ones, so what passed in those is not left."""
    names = table() if CORE in wanted() else changed()
    return [name for name in names if name not in {CORE, *wanted()}]


def is_selected(test):
    return area_of(test) in wanted()


def unused_patterns(kind, tests):
    """The patterns of this kind that cover none of `tests`, which are all tests of the kind."""
    return [pattern for area in table().values() for pattern in area.tests
            if pattern.startswith(kind + ":") and not any(covers(pattern, test) for test in tests)]


def match_length(area, path):
    """Of the area's longest source that covers `path`; 0 if none does."""
    return max((len(source) for source in area.sources if fnmatchcase(path, source + "*")),
               default=0)


def naming(path):
    """The areas that have `path` among their sources. Those of the core hide shorter prefixes."""
    if path.endswith(".md"):
        return {name for name, area in table().items() if path in area.sources} | {CORE}
    least = max(1, match_length(table()[CORE], path))
    return {name for name, area in table().items() if match_length(area, path) >= least}


def with_tests_in(path):
    """The areas that have tests in this file, and the core; none if it is no test module."""
    test = re.fullmatch(r"tests/([^/]+)/(?:.*/)?(test_[^/.]*)[^/]*", path)
    if not test:
        return set()
    return {CORE} | {name for name, area in table().items() for pattern in area.tests
                     if fnmatchcase(":".join(test.groups()), pattern.partition(".")[0])}


def affected_by(path):
    """The areas that must run when this file changes."""
    owners = naming(path).union(*map(with_tests_in, imports.dependents(path)))
    return owners or set(table())


@functools.cache
def affected_since(commit):
    paths = history.changed_since(commit)
    return set(table()) if paths is None else set().union(*map(affected_by, paths))


def changed():
    commits = history.last_full_runs()
    return [name for name in table() if name == CORE or name in affected_since(commits.get(name))]


def kinds_of(name):
    return {pattern.partition(":")[0] for pattern in table()[name].tests}


def passed(record):
    """The selected areas, other than the core, of which every test passed in a run's `record`."""
    complete = {result.kind for result in results.having(results.COMPLETE, record)}
    spoiled = {area_of(f"{result.kind}:{result.name}") for result in record
               if result.outcome in (results.FAILED, results.SKIPPED)}
    return [name for name in table()
            if name in wanted() - spoiled - {CORE} and complete >= kinds_of(name)]


def main(arguments):
    if arguments == ["changed"]:
        print(*changed())
    elif arguments[:1] == ["runs"]:
        print(*filter(is_selected, arguments[1:]))
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
