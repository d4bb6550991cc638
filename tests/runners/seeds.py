#!/usr/bin/env python3
"""The seed of all random tests: EIDOLON_SEED if it is set. As a program, it prints the seed.

The quick set alone has a fixed seed, so its result depends only on the sources. Any other run takes
it from the commit: a failure can be repeated, and each commit still tries other cases.
"""

import os
import sys

import history

FIXED = 1


def seed():
    given = os.environ.get("EIDOLON_SEED")
    if given and not given.isdecimal():
        sys.exit(f"EIDOLON_SEED={given} is not a number; give the one that a failed run printed")
    if given:
        return int(given)
    commit = history.head()
    if not commit or os.environ.get("EIDOLON_TEST_SETS", "").split() == ["quick"]:
        return FIXED
    return int(commit[:7], 16)


if __name__ == "__main__":
    print(seed())
