"""Pickles objects in a copy of the world and loads them there, to learn what cannot move.

It runs after restore.py, with the same globals. For another version of Python, the command then
installs that in the copy, and calls `finish_trial` in it."""

from __future__ import annotations

import dis
import functools
import gc
import io
import os
import pickle
import sys
import types
from collections.abc import Iterable, Iterator
from importlib.machinery import EXTENSION_SUFFIXES, PathFinder
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from restore import (BYTE_CODE, Export, Import, calls, eidolon, export_all, free_bytes, jobs,
                         nodes, notes, past, printable, read_objects, read_other_interpreters,
                         title_of, try_each, values)

INTERPRETER_BYTES = 13 << 20  # without objects, while it runs restore.py
NAME_BYTES = 160  # for each object; its socket is left out if memory is short
BLOCK_BYTES = 64  # the average of Python's small allocations
TRIAL_FILE = "/usr/lib/eidolon/trial"  # only in the copy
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


def users_functions() -> Iterator[Any]:
    is_library = functools.cache(values.is_library)
    return (one for one in gc.get_objects() if issubclass(type(one), types.FunctionType)
            and not is_library(str(one.__globals__.get("__name__"))))


def uses_of_removed_names() -> Iterator[str]:
    """The trial loads objects in the old Python, which still has them."""
    found: dict[str, set[str]] = {}
    for one in users_functions():
        if names := REMOVED_NAMES.intersection(one.__code__.co_names):
            found.setdefault(one.__code__.co_filename, set()).update(names)
    for file, used in sorted(found.items()):
        yield printable(f"{file} uses {', '.join(sorted(used))}: the new Python lacks "
                        "MicroPython's names; see \"Upgrade steps\" in CHANGELOG.md")


def needed_modules(export: Export) -> dict[str, str]:
    """Those of the standard library that no pickle may name, each with who needs it."""
    found = {value.__name__: title_of(place, name) for place, name, value in export.entries
             if type(value) is type(sys) and values.is_library(value.__name__)}
    gc.collect()
    codes = list({one.__code__ for one in users_functions()})
    for code in codes:  # which grow
        codes += [one for one in code.co_consts if isinstance(one, types.CodeType)]
        if not sys.stdlib_module_names.isdisjoint(one.partition(".")[0] for one in code.co_names):
            steps = [one for one in dis.get_instructions(code) if one.opname != "EXTENDED_ARG"]
            is_optional = {"ImportError", "ModuleNotFoundError"} & set(code.co_names)
            found.update((step.argval, f"{code.co_qualname} of {code.co_filename}")
                         for level, step in zip(steps, steps[2:])
                         if step.opname == "IMPORT_NAME" and not level.argval and not is_optional)
    own = {one.__globals__.get("__name__") for one in gc.get_objects()
           if issubclass(type(one), types.FunctionType) and "__program__" in one.__globals__}
    return {top: user for name, user in found.items()
            if (top := name.partition(".")[0]) not in own and is_standard(top)}


def is_standard(name: str) -> bool:
    path = [one for one in sys.path if one.startswith(sys.base_prefix)]
    return name in sys.builtin_module_names or bool(PathFinder.find_spec(name, path))


def installed_packages() -> set[str]:
    """Those of `apt` and `pip` that this Python can import, by their top-level names."""
    found = set()
    for directory in filter(os.path.isdir, [one for one in sys.path if one.endswith("-packages")]):
        for entry in os.scandir(directory):
            files = nodes.below(entry.path) if entry.is_dir() else [entry]
            suffixes = {"." + one.name.partition(".")[2] for one in files}
            is_built = any(one.startswith(".cpython-") and one.endswith(".so") for one in suffixes)
            if suffixes & ({EXTENSION_SUFFIXES[0]} if is_built else {".py", *EXTENSION_SUFFIXES}):
                found.add(entry.name.partition(".")[0])
    return {name for name in found if name.isidentifier()} - {"eidolon"}


def prepare_change(trial: Trial) -> None:
    """Prints `r REASON` for each loss, and leaves what `finish_trial` needs."""
    export = trial.export
    if export.packer.byte_code:
        print("r", "some code has no source; define its class or function again" if hasattr(
            values, "make_code") else "this Python keeps no sources; first run `object upgrade "
            f"--python {BYTE_CODE[1]}`, and define again what that still lists")
    for place, name, _ in trial.failed.values():
        print("r", title_of(place, name), "would be lost; repair or delete it")
    for loss in export.losses():
        print("r", loss)
    with open(TRIAL_FILE, "wb") as file:
        pickle.dump((installed_packages(), needed_modules(export)), file)
        file.writelines(trial.pieces)


def finish_trial() -> None:
    """In the new Python. Prints `r REASON` for each loss, and `- TEXT` for the user."""
    python, arrived = f"Python {BYTE_CODE[1]}", list[Any]()
    with open(TRIAL_FILE, "rb") as file:
        (packages, modules), (byte_code, _) = pickle.load(file), pickle.load(file)
        if byte_code == BYTE_CODE:
            sys.exit("the copy has not started the new Python; nothing was changed")
        if lost := " ".join(sorted(packages - installed_packages())):
            print("r", printable(f"{python} lacks these packages; install or remove them: {lost}"))
        for name in sorted(modules.keys() - installed_packages()):
            if not is_standard(name):
                print("r", printable(f"{python} has no module {name}, which {modules[name]} needs"))
        try:
            read_objects(file, Import(0, 0, True, True).at_place, byte_code, arrived)
        except (Exception, SystemExit) as error:
            print("r", printable(f"{python} cannot load the objects: {error!r}"))
    for _, text in (one for program in arrived for one in getattr(program, "errors", ())):
        print("-", printable(f"{python} will skip: {text}"))


def try_upgrade(magic: int) -> None:
    """Prints notes, `c SESSION` for each one to end, `m OLD_MIB NEW_MIB`, and the lines of
    `prepare_change`. `magic`: of the new Python's byte code."""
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
    trial = Trial(export)
    new_bytes = INTERPRETER_BYTES + trial.peak_bytes + len(export.entries) * NAME_BYTES
    if magic != BYTE_CODE[0]:
        new_bytes += trial.peak_bytes  # `values.read` then lists all objects
        prepare_change(trial)
    opened = [path for path, (user, _, mode, _, _) in export.permissions.items()
              if calls is None and not path.endswith("/") and (user or (mode or 0) & 0o022)]
    if opened:
        notes.append(f"other users will be able to call {len(opened)} objects, by the owner or "
                     f"mode of their sockets: {printable(' '.join(opened))}")
    notes.extend(export.notes_on_byte_code())
    if not notes and not export.left_out and magic == BYTE_CODE[0]:
        notes.append("all objects can move, and no Python program is running")
    export.print_notes()
    for name in loops:
        print("c", name)
    print("m", old_kib >> 10, new_bytes >> 20)
