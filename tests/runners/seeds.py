#!/usr/bin/env python3
"""The seed of all random tests: EIDOLON_SEED, or else a number taken from the commit.

So a failure can be repeated, and each commit still tries other cases. As a program, it prints it.
"""

import os
import sys

import history


def seed():
    given = os.environ.get("EIDOLON_SEED")
    if given and not given.isdecimal():
        sys.exit(f"EIDOLON_SEED={given} is not a number; give the one that a failed run printed")
    return int(given) if given else int((history.head() or "1")[:7], 16)


if __name__ == "__main__":
    print(seed())
