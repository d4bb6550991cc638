#!/usr/bin/env python3
"""Rejects the retired words of tests/lint/words in lines and paths added since that list was.

    tests/lint/words.py

A word may stay in a line that is edited or moved. It is also allowed between backquotes, and in the
files of tests/lint/before and the identifiers that they use. Exit status 1 when it finds something.
"""

import os
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(os.path.join(ROOT, "tests", "runners"))
import history  # noqa: E402

LIST = "tests/lint/words"
GENERATED = "objects/world/update/forms/layout"
IDENTIFIER = re.compile(r"\b(?:struct \w+|\w*_\w+)")


def text_of(name):
    data = (ROOT / name).read_bytes() if (ROOT / name).is_file() else b""
    return "" if b"\0" in data else data.decode(errors="replace")


class Vocabulary:
    def __init__(self, exempt_files):
        rules = [line.split(": ", 1) for line in text_of(LIST).splitlines()
                 if line and not line.startswith("#")]
        self.kept = "|".join(["`[^`]*`", *(text for word, text in rules if word == "kept")])
        self.retired = {word: advice for word, advice in rules if word != "kept"}
        self.identifiers = {identifier for name in exempt_files
                            for identifier in IDENTIFIER.findall(text_of(name))}

    def retired_in(self, text):
        """{the advice: the word}"""
        text = IDENTIFIER.sub(lambda match: "-" if match[0] in self.identifiers else match[0],
                              re.sub(self.kept, "-", text))
        text = re.sub(r"_|(?<=[a-z])(?=[A-Z])", " ", text).lower()
        return {advice: match[0] for word, advice in self.retired.items()
                if (match := re.search(rf"\b({word})\b", text))}


def hunks_since(commit):
    """Each as its file, its first line's number, its removed lines and its added lines."""
    hunks = [(name, 1, [], text_of(name).splitlines()) for name in sorted(history.new_files())]
    for line in history.patch_since(commit):
        if line.startswith("+++ "):
            name = line.removeprefix("+++ ")
        elif match := re.match(r"@@ \S+ \+(\d+)", line):
            hunks.append((name, int(match[1]), [], []))
        elif line.startswith(("<", ">")):
            hunks[-1][2 if line[0] == "<" else 3].append(line[1:])
    return hunks


def findings():
    added_by = history.git("log", "--diff-filter=A", "--format=%H", "--", LIST)
    if not added_by:
        sys.exit(f"git knows no commit that added {LIST}; run this in a clone of the repository")
    commit = added_by.split()[0]
    exempt = set(text_of("tests/lint/before").splitlines())
    vocabulary = Vocabulary(exempt)
    old_paths = history.git("ls-tree", "-r", "-z", "--name-only", commit).split("\0")
    for name in sorted(set(history.all_files()) - set(old_paths) - exempt):
        for advice, word in vocabulary.retired_in(name).items():
            yield f"{name}: `{word}` is retired; write {advice}"
    hunks = hunks_since(commit)
    moved = {line.strip() for _, _, removed, _ in hunks for line in removed}
    for name, first, removed, added in hunks:
        if name in exempt or name in (LIST, GENERATED):
            continue
        before = vocabulary.retired_in("\n".join(removed))
        for number, line in enumerate(added, first):
            for advice, word in vocabulary.retired_in(line).items():
                if advice not in before and line.strip() not in moved:
                    yield f"{name}:{number}: `{word}` is retired; write {advice}"


def main():
    found = list(findings())
    print(*found, f"words: {len(found) or 'nothing'} found", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
