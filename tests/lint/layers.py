#!/usr/bin/env python3
"""Checks that no #include runs against the order of folders in tests/lint/layers.

    tests/lint/layers.py

It needs no build. It also reports a folder of sources that the list lacks, and a listed folder
without sources. Exit status 1 when it finds something.
"""

import collections
import os
import re
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.append(os.path.join(ROOT, "tests", "runners"))
import history  # noqa: E402

LIST = "tests/lint/layers"
SOURCE_ENDINGS = (".c", ".h", ".S")
INCLUDE = re.compile(r'\s*#\s*include\s*(["<])([^">]+)[">]')

# Where the list names a subfolder: subfolders that are joined by `+` have the same word.
Place = collections.namedtuple("Place", "line word")


def numbered_lines(name):
    with open(os.path.join(ROOT, name), encoding="utf-8", errors="replace") as file:
        return list(enumerate(file, 1))


def read_list():
    """{folder: {part: its Place}}, and the list's errors. A folder is a path prefix."""
    sections, errors, parts = {}, [], None
    for number, line in numbered_lines(LIST):
        words = line.partition("#")[0].split()
        if words and not line[0].isspace():
            parts = sections.setdefault(words[0].rstrip("/") + "/", {})
            if words[1:]:
                errors.append(f"{LIST}:{number}: name one folder here; indent its layers below")
        elif words and parts is None:
            errors.append(f"{LIST}:{number}: a layer needs a folder above it, not indented")
        else:
            for part, word in ((name.rstrip("/"), word) for word in words
                               for name in word.split("+")):
                if part in parts:
                    errors.append(f"{LIST}:{number}: {part} is listed twice; remove one")
                parts.setdefault(part, Place(number, word))
    return {folder.removeprefix("./"): parts for folder, parts in sections.items()}, errors


def part_of(folder, path):
    """The subfolder that holds the file, `.` for the folder itself, or None outside of it."""
    if not path.startswith(folder):
        return None
    first, slash, _ = path.removeprefix(folder).partition("/")
    return first if slash else "."


def shown(folder, part):
    return f"{folder}*" if part == "." else f"{folder}{part}/"


def check_folders(sections, sources):
    for folder, parts in sections.items():
        present = {part_of(folder, source) for source in sources} - {None}
        if not present and not parts:
            yield f"{LIST}: {folder} has no sources; remove it from the list"
        for part in sorted(present - set(parts)):
            yield (f"{LIST}: {shown(folder, part)} has sources but no layer; "
                   f"add `{part}` below {folder or './'}")
        for part in sorted(set(parts) - present):
            yield (f"{LIST}:{parts[part].line}: {shown(folder, part)} has no sources; "
                   "remove it from the list")


def resolve(source, quote, name, files):
    """The files of this repository that an #include may mean; none for a library's header."""
    beside = [os.path.join(os.path.dirname(source), name)] if quote == '"' else []
    for path in map(os.path.normpath, [*beside, name]):
        if path in files:
            return [path]
    # The compiler finds it by an -I option.
    return sorted(path for path in files if path.endswith("/" + name)) if beside else []


def check_include(sections, source, header):
    for folder, parts in sections.items():
        own, other = part_of(folder, source), part_of(folder, header)
        if own not in parts or other not in parts or parts[own] == parts[other]:
            continue
        if parts[other].line <= parts[own].line:
            where = "beside" if parts[other].line == parts[own].line else "above"
            yield (f"includes {header}, but {shown(folder, other)} is {where} "
                   f"{shown(folder, own)} in {LIST}; move what it needs down, or this code up")


def findings():
    files = set(history.all_files())
    sources = sorted(name for name in files if name.endswith(SOURCE_ENDINGS))
    sections, found = read_list()
    found += check_folders(sections, sources)
    for source in sources:
        for number, line in numbered_lines(source):
            include = INCLUDE.match(line)
            for header in resolve(source, *include.groups(), files) if include else []:
                found += [f"{source}:{number}: {text}"
                          for text in check_include(sections, source, header)]
    return found


def main():
    found = findings()
    print(*found, f"layers: {len(found) or 'nothing'} found", sep="\n")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
