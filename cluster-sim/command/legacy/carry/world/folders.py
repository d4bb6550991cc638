"""Directories: what hangs from `root` becomes the system's files and folders."""

from __future__ import annotations

import builtins
import os
from typing import Any

from _sessions import nodes

from .things import Things
from .told import Told


def make(things: Things, word: str, words: list[str]) -> Any:
    return vars(builtins)["Directory"]()


def fill(things: Things, directory: Any, word: str) -> None:
    for name, value in things.pairs(word, things.told.each(word)):
        directory[name] = value


def has_files(told: Told, word: str) -> bool:
    seen, waiting = {word}, [word]
    while waiting:
        entries = told.words(waiting.pop())[1::2]
        if any(told.kind(entry) in ("s", "b") for entry in entries):
            return True
        waiting += {entry for entry in entries if told.kind(entry) == "D"} - seen
        seen.update(waiting)
    return False


def folders_there(told: Told, word: str, path: str) -> dict[str, str] | None:
    """The paths of the Directories that the system has a folder for. None: it has something else
    of such a name. Calls itself as deep as the system's folders are."""
    if told.kind(word) != "D" or os.path.islink(path) or not os.path.isdir(path):
        return None
    found, there = {word: path}, os.listdir(path)
    for name, entry in told.by_name(told.words(word)).items():
        below = folders_there(told, entry, f"{path}/{name}") if name in there else {}
        if below is None:
            return None
        found = {**below, **found}
    return found


def join_system(things: Things, root: Any) -> list[str]:
    """Let a Directory with files and the name of a system's folder be that folder, so that paths go
    on working. Returns the names of those for which that cannot be: they are objects only."""
    told, apart = things.told, []
    for name, word in told.by_name(told.words("#0")).items():
        is_folder = told.kind(word) == "D" and word != "#0"
        if not (is_folder and nodes.is_of_system(name) and has_files(told, word)):
            continue
        found = None
        if name in nodes.INHABITED:
            os.makedirs("/" + name, exist_ok=True)
            found = folders_there(told, word, "/" + name)
        if found is None:
            apart.append(name)
        for one, path in (found or {}).items():
            directory = root["/" + name]
            for part in path.split("/")[2:]:
                directory = directory[part]
            things.give(one, directory)
    return apart
