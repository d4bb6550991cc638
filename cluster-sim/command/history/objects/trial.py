"""Pickles objects in a copy of the world and loads them there, to learn what cannot move.

It runs after restore.py, with the same globals."""

from __future__ import annotations

import gc
import io
import os
import pickle
import sys
import types
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from restore import (BYTE_CODE, Export, calls, eidolon, export_all, free_bytes, jobs, nodes,
                         notes, past, printable, read_other_interpreters, title_of, try_each,
                         values)

INTERPRETER_BYTES = 12 << 20  # without objects, while it runs restore.py
NAME_BYTES = 160  # for each object; its socket is left out if memory is short
BLOCK_BYTES = 64  # the average of Python's small allocations
REMOVED_NAMES = frozenset("micropython uctypes sleep_ms sleep_us ticks_ms ticks_us ticks_diff "
                          "utime uasyncio usocket mem_free mem_alloc ilistdir".split())


def reader_of(pieces: Iterable[bytes]) -> Any:
    file = past.Pieces()
    file.waiting.extend(pieces)
    return io.BufferedReader(file)


def at_own_place(place: Any) -> Any:
    if type(place) is not tuple:
        return place  # a dict or set that has been its own persistent ID
    kind, name = place
    return past.names_of_sessions()[name] if kind == "session" else values.directory_at(name)


class Trial:
    def __init__(self, export: Export) -> None:
        self.export = export
        self.failed: dict[int, Any] = {}  # as `try_each` returns them
        try:
            self.load([])
        except MemoryError:
            raise
        except Exception:
            file = reader_of(export.pieces_of(None))
            values.classes.clear()
            self.failed = try_each(file, at_own_place, BYTE_CODE)
            self.load(list(self.failed))
        notes.extend(f"{title_of(place, name)} cannot be copied: {reason}"
                     for place, name, reason in self.failed.values())

    def load(self, plan: list[int]) -> None:
        """Sets `pieces`, and `peak_bytes`: the memory that loading them takes."""
        self.pieces = list(self.export.pieces_of(plan))
        if self.export.error is not None:
            raise self.export.error
        values.classes.clear()  # as in another interpreter
        file = reader_of(self.pieces)
        free_before, blocks = free_bytes(), sys.getallocatedblocks()
        reader = pickle.Unpickler(file)
        setattr(reader, "persistent_load", at_own_place)
        self.loaded = [pickle.load(file)]
        while file.peek(1):
            self.loaded.append(reader.load())
        self.peak_bytes = sum(map(len, self.pieces)) + max(
            free_before - free_bytes(),
            (sys.getallocatedblocks() - blocks) * BLOCK_BYTES)  # the heap may have had room


def sessions_with_loops() -> Iterator[str]:
    for name, number in eidolon._numbers_of_sessions().items():
        own = jobs.sessions.get(number)
        if own is None and os.path.exists(f"{nodes.SHARED}python-{number}"):
            yield name
        elif own and getattr((own.context[0] or {}).get("control.tasks"), "tasks", None):
            yield name


def other_processes() -> Iterator[str]:
    """Those that run this executable, but serve no control loop."""
    for process in filter(str.isdigit, os.listdir("/proc")):
        try:
            if (int(process) != os.getpid() and nodes.read(f"/proc/{process}/comm") != "plant\n"
                    and os.path.samefile(f"/proc/{process}/exe", "/proc/self/exe")):
                yield process
        except OSError:
            continue  # it has ended


def running_programs(loops: list[str]) -> Iterator[str]:
    sessions = past.names_of_sessions().keys() - {eidolon.session(), *loops}
    for thread in eidolon.threads():
        if thread["session"] in sessions and (thread["kind"] != "prompt" or thread["runs"]):
            kind = "thread" if thread["kind"] == "thread" else "program"
            yield printable(f"session {thread['session']}: a {kind} will end: {thread['runs']}")
    for name in loops:
        yield f"session {name} will end, with its control loops and its variables"


def uses_of_removed_names() -> Iterator[str]:
    """The trial loads objects in the old Python, which still has them."""
    found: dict[str, set[str]] = {}
    for one in gc.get_objects():
        if issubclass(type(one), types.FunctionType) and (
                names := REMOVED_NAMES.intersection(one.__code__.co_names)):
            if not values.is_library(one.__globals__.get("__name__")):
                found.setdefault(one.__code__.co_filename, set()).update(names)
    for file, used in sorted(found.items()):
        yield printable(f"{file} uses {', '.join(sorted(used))}: the new Python lacks "
                        "MicroPython's names; see \"Upgrade steps\" in CHANGELOG.md")


def print_files() -> None:
    """The listing of python_files.h."""
    sha256 = __import__("_sha256").sha256  # it needs no OpenSSL
    for entry in nodes.below(sys.base_prefix):
        if entry.is_file(follow_symlinks=False) and entry.path.isprintable():
            with open(entry.path, "rb") as file:
                content = file.read()
            print("f", entry.path, sha256(content).hexdigest(), len(content))


def try_upgrade(magic: int) -> None:
    """Prints notes, files, `c SESSION` for each one to end, and `m OLD_MIB NEW_MIB PROCESSES`."""
    with open("/proc/self/status") as file:
        old_kib = next(int(line.split()[1]) for line in file if line.startswith("RssAnon:"))
    loops, others = list(sessions_with_loops()), list(other_processes())
    notes.extend(running_programs(loops))
    notes.extend(uses_of_removed_names())
    if others:
        notes.append("these processes keep the old Python until you restart them: "
                     + " ".join(others))
    read_other_interpreters()
    export = export_all([name for name in eidolon.sessions() if name not in loops], True)
    new_bytes = INTERPRETER_BYTES + Trial(export).peak_bytes + len(export.entries) * NAME_BYTES
    if magic != BYTE_CODE[0] and getattr(export.packer, "has_byte_code", True):
        sys.exit(f"this release's Python cannot run the byte code of the world's Python "
                 f"{BYTE_CODE[1]}, which some classes or functions need; nothing was changed")
    opened = [path for path, (user, _, mode, _, _) in export.permissions.items()
              if calls is None and not path.endswith("/") and (user or (mode or 0) & 0o022)]
    if opened:
        notes.append(f"other users will be able to call {len(opened)} objects, by the owner or "
                     f"mode of their sockets: {printable(' '.join(opened))}")
    if not notes and not export.left_out:
        notes.append("all objects can move, and no Python program is running")
    export.print_notes()
    for name in loops:
        print("c", name)
    print_files()
    print("m", old_kib >> 10, new_bytes >> 20, len(others))
