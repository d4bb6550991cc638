#!/usr/bin/env python3
"""The three sets of tests, the marks that put a test in one, and which tests run.

`@slow` and `@release` mark a test method or a class. A test without a mark is in the set `quick`.
Subclasses inherit marks. A method's mark overrides its class's, also in a subclass; `@quick`
excepts a method or a subclass from the mark of a class.

A test runs if both of these variables select it. One that is unset or empty selects all tests.

    EIDOLON_TEST_SETS    names of sets
    EIDOLON_TEST_AREAS   names of directories: kinds of tests, or subdirectories of tests/qemu

For runners in bash, `sets.py KIND` prints the sets that are selected of that kind.
"""

import os
import pathlib
import sys
from typing import Any, Callable, Sequence, TypeVar

SETS = ("quick", "slow", "release")
KINDS = ("build", "docs", "fuzz", "linux", "qemu", "runners", "sim", "unit", "web", "world")
TESTS = pathlib.Path(__file__).resolve().parents[1]

Marked = TypeVar("Marked")


def mark(name: str) -> Callable[[Marked], Marked]:
    def decorate(test: Marked) -> Marked:
        setattr(test, "in_set", name)
        return test

    return decorate


quick, slow, release = mark("quick"), mark("slow"), mark("release")


def on_qemu(test: Marked) -> Marked:
    """A cluster test that native nodes cannot run, or must not (tests/qemu/support/native.py)."""
    setattr(test, "needs_qemu", True)
    return test


def set_of(test: Any) -> str:
    """`test` is an instance of unittest.TestCase."""
    method = getattr(test, test._testMethodName)
    return getattr(method, "in_set", getattr(test, "in_set", "quick"))


def directory_of(test: Any) -> str:
    return pathlib.Path(str(sys.modules[type(test).__module__].__file__)).parent.name


def qemu_directories() -> list[str]:
    return sorted({path.parent.name for path in TESTS.glob("qemu/*/test_*.py")})


def named_by(variable: str, known: Sequence[str], noun: str) -> list[str]:
    names = os.environ.get(variable, "").replace(",", " ").split()
    for name in names:
        if name not in known:
            sys.exit(f"There is no {noun} of tests {name!r}; choose from: {' '.join(known)}")
    return [name for name in known if name in names or not names]


def wanted_sets() -> list[str]:
    return named_by("EIDOLON_TEST_SETS", SETS, "set")


def wanted_directories() -> list[str]:
    return named_by("EIDOLON_TEST_AREAS", [*KINDS, *qemu_directories()], "directory")


def selected(*directories: str) -> list[str]:
    """The sets that run of the tests in these directories: a kind, and any subdirectory."""
    sets = wanted_sets()
    return sets if set(directories) & set(wanted_directories()) else []


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in KINDS:
        sys.exit(__doc__)
    print(*selected(sys.argv[1]))
