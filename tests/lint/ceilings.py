#!/usr/bin/env python3
"""Compares the repository's sizes with those of tests/lint/ceilings.

    tests/lint/ceilings.py

Prints each size. Exit status 1 when one is above its ceiling.
"""

import os
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(os.path.join(ROOT, "tests", "runners"))
import history  # noqa: E402

LIST = "tests/lint/ceilings"
SOURCE = (".c", ".h", ".S", ".py", ".js")
MANUAL = re.compile(r"docs/[^/]*\.md|CHANGELOG\.md")
OLD_RELEASE = re.compile(
    rb"\b(earlier|older|old|former|previous) (release|kernel|agent|command|node|world|peer)s?\b"
    rb"|\b(releases?( before| of)?|before|since|until) 0\.\d", re.IGNORECASE)


def measure():
    files = {name: (ROOT / name).read_bytes() for name in history.all_files()}
    source = [name for name in files if name.endswith(SOURCE) and not name.startswith("tests/")]
    exempt = files["tests/lint/before"].decode().splitlines()

    def count_lines(names, directory=""):
        return sum(files[name].count(b"\n") for name in names if name.startswith(directory))

    return {
        "source-lines": count_lines(source),
        "command-lines": count_lines(source, "cluster-sim/command/"),
        "test-lines": count_lines(files, "tests/"),
        "manual-words": sum(len(files[name].split()) for name in files if MANUAL.fullmatch(name)),
        "old-release-lines": sum(
            bool(OLD_RELEASE.search(line)) for name in set(source) - set(exempt)
            if "/compat/" not in name for line in files[name].splitlines()),
    }


def main():
    rows = (line.partition("#")[0].split() for line in (ROOT / LIST).read_text().splitlines())
    ceilings = {row[0]: int(row[1]) for row in rows if row}
    status = 0
    for name, size in measure().items():
        print(f"{name} {size} of {ceilings[name]}")
        if size > ceilings[name]:
            print(f"{LIST}: {name} is {size - ceilings[name]} above its ceiling; remove as much, "
                  "or raise the ceiling and say why in the commit")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
