#!/usr/bin/env python3
"""Checks that tests/lint/in_place lists each use of programs' memory in place.

    tests/lint/in_place.py
"""

import pathlib
import re
import sys

LIST = pathlib.Path(__file__).resolve().with_suffix("")
OBJECTS = LIST.parents[2] / "objects"
USE = re.compile(r"\b(?:program_(?:read|write|pointer)|cursor_(?:read|room))\(|\.tolerates_races\b")


def main():
    rows = [line.split() for line in LIST.read_text().splitlines() if line and line[0] != "#"]
    listed = {row[0]: int(row[1]) for row in rows}
    found = {str(path.relative_to(OBJECTS)): len(USE.findall(path.read_text()))
             for path in OBJECTS.rglob("*.c")}
    wrong = [name for name in sorted(found) if found[name] != listed.get(name, 0)]
    for name in wrong:
        print(f"objects/{name}: {found[name]} uses of programs' memory in place, but "
              f"tests/lint/in_place has {listed.get(name, 0)}; copy first, or say there why not")
    return 1 if wrong else 0


sys.exit(main())
