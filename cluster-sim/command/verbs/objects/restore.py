"""`object restore`: all objects of a restore point come into the present world's Python.

The command (restore.c) runs this source in a copy of the restore point, where it calls `Export`,
and in the present, where it calls `Import`. It is part of the command because a world keeps the
Python with which it was created.

All objects go in one pickle, so that what they share stays shared. If that fails, each one is tried
alone, and then all go together but those that have failed. A *plan* says which step is next."""

from __future__ import annotations

import _thread
import binascii
import io
import os
import pickle
import queue
import sys
import threading
import types
from collections.abc import Iterator
from typing import Any

sessions_package: Any = __import__("_sessions")
past: Any = sessions_package.imports.own_part("past")
world: Any = __import__("_world")
eidolon: Any = __import__("eidolon")
folders, jobs, nodes, tree, values = past.folders, past.jobs, past.nodes, past.tree, past.values

Entry = tuple[str, str, Any]  # the path of a directory or the name of a session, a name, a value
Plan = list[int] | None  # all together, but for the entries with these indexes; None: each alone


def title_of(place: str, name: str) -> str:
    if not place.startswith("/"):
        return printable(f"session {place}: {name}")
    return printable("root" + place.replace("/", ".") + name)


def printable(text: str) -> str:
    return "".join(letter if letter.isprintable() else "?" for letter in text[:past.WORDS_MAX])


# --- In the copy


def path_in_tree(directory: Any) -> str | None:
    """None: it goes by value, with its files, since the present has no such directory."""
    path: str | None = folders.path_of(directory)
    return None if path is None or path.startswith(nodes.LOOSE) else path


def objects_in_tree() -> Iterator[Entry]:
    for directory in list(folders.known_below(tree.root)):
        if directory._objects:
            folders.change(folders.follow_marks, directory)  # a shell may have moved some
    unread = getattr(folders.copies, "UNREAD", nodes.NOTHING)
    for directory in list(folders.known_below(tree.root)):
        path = path_in_tree(directory) if directory._objects else None
        for name, value in list(directory._objects.items()):
            if path and value is not unread and not issubclass(type(value), past.remote.Remote):
                yield path, name, value


def variables_of(names: dict[str, Any]) -> list[tuple[str, Any]]:
    return [(name, value) for name, value in list(names.items())
            if name not in sessions_package.session.BIRTH_NAMES
            and (name != "root" or value is not tree.root)]


def read_records(copies: Any) -> Iterator[str]:
    """Takes the latest values that other interpreters have written. Yields notes on the rest."""
    for path in [entry.path for entry in nodes.of_users() if nodes.is_mark(entry)]:
        folders.change(folders.follow_stray, path)
    for directory in list(folders.known_below(tree.root)):
        for name in {*copies.names_without_marks(directory), *directory._objects}:
            key = copies.key_of(directory, name)
            record = copies.read_record(f"{nodes.SHARED}{key}")[1]
            if record is None or record[1] == 0:  # this interpreter has written it
                continue
            copy = copies.copy_of(key, directory, name)
            value = directory._objects.setdefault(name, copies.UNREAD)
            if record[2] == copies.VALUE and not copy.is_assigned and copies.is_stale(copy):
                copies.receive(copy, value, False)
            if record[2] != copies.VALUE or copies.is_remote(copy.value()):
                title = title_of(path_in_tree(directory) or "/", name)
                yield f"{title} is missing or outdated: only a control loop's process had it"


cold_notes: list[str] = []


def prepare_cold_export() -> None:
    """Prints `sessions NAME...`: those that the present needs for their variables."""
    folders.changing._at_fork_reinit()
    if folders.copies is not None:
        cold_notes.extend(read_records(folders.copies))
        cold_notes.append("control loops have ended, with the variables of their sessions")
    print("sessions", *(session for session, names in past.names_of_sessions().items()
                        if session != eidolon.session() and variables_of(names)))


class Packer(past.Packer):  # type: ignore[misc]
    def place_of(self, thing: Any) -> object:
        if type(thing) is not tree.Directory:
            return super().place_of(thing)
        path = path_in_tree(thing)
        return None if path is None else ("directory", path)


class Export:
    def __init__(self, sessions: str) -> None:
        """`sessions`: the names of those that the present has."""
        folders.changing._at_fork_reinit()  # its holder never runs again
        values.tokens.clear()
        self.sessions = [name for name in sessions.split() if name != eidolon.session()]
        self.entries = list(objects_in_tree())
        self.notes = list(cold_notes)
        for session, names in past.names_of_sessions().items():
            if session in self.sessions:
                self.entries += [(session, *variable) for variable in variables_of(names)]
            elif session != eidolon.session() and variables_of(names):
                self.notes.append(f"the session {session} has ended, so its variables are left out")
        self.pieces: queue.Queue[bytes | None] = queue.Queue(1)
        self.left_out: dict[int, tuple[object, str]] = {}

    def write(self, content: Any) -> None:
        whole = pickle.PickleBuffer(content).raw()
        for at in range(0, len(whole), past.PIECE_BYTES):
            self.pieces.put(bytes(whole[at:at + past.PIECE_BYTES]))

    def dump_alone(self, place: str, name: str, value: Any) -> None:
        file, reason = io.BytesIO(), ""
        try:
            Packer(file, None, self.sessions).dump(value)
        except BaseException as error:
            file, reason = io.BytesIO(), repr(error)
        pickle.dump((place, name, reason, file.getvalue()), self, 5)

    def dump(self, plan: Plan) -> None:
        """A failure leaves the pickle incomplete, which the present notices."""
        try:
            if plan is None:
                for entry in self.entries:
                    self.dump_alone(*entry)
                pickle.dump(None, self, 5)
            else:
                packer, skipped = Packer(self, None, self.sessions), set(plan)
                self.left_out = packer.left_out
                packer.dump([one for at, one in enumerate(self.entries) if at not in skipped])
        finally:
            self.pieces.put(None)

    def send(self, plan: Plan) -> None:
        """Prints lines `p PIECE` for `Import.take`, and `- TEXT` for the user."""
        stack_bytes = min(max(past.former.free_bytes() >> 22 << 20, past.STACK_BYTES_MIN),
                          past.STACK_BYTES_MAX)
        sys.setrecursionlimit(stack_bytes // past.LEVEL_BYTES)
        threading.stack_size(stack_bytes)
        _thread.start_new_thread(self.dump, (plan,))
        while (piece := self.pieces.get()) is not None:
            print("p", binascii.b2a_base64(piece, newline=False).decode())
        for note in (*self.notes, *self.notes_on_left_out()):
            print("-", note)

    def notes_on_left_out(self) -> Iterator[str]:
        if not self.left_out:
            return
        listed = list(self.left_out)[:past.LISTED_MAX]
        top = types.SimpleNamespace(**{title_of(*one[:2]): one[2] for one in self.entries})
        places = past.places_of(set(listed), top, "")
        yield f"what lives only in a running program is None ({len(self.left_out)} in all):"
        for key in listed:
            yield "  " + printable(f"{places.get(key, '....')[1:]}: {self.left_out[key][1]}")
        if len(self.left_out) > len(listed):
            yield f"  ... and {len(self.left_out) - len(listed)} more"


# --- In the present


def is_directory(above: Any, name: str) -> bool:
    return type(tree.look(above, name, False)) is tree.Directory


class Import:
    """Its last line of output is `sessions NAME...`, `again PLAN`, `complete` or `incomplete`."""

    def __init__(self, number: int) -> None:
        self.number = number
        self.pieces = past.Pieces()
        self.sessions: dict[str, int] = eidolon._numbers_of_sessions()
        self.failures: list[str] = []
        self.lacks_objects = False  # below root
        self.outcomes: dict[int, str] = vars(jobs).setdefault("restore_outcomes", {})
        if number in self.outcomes:
            print(f"the objects of restore point {number} are already back; nothing was changed")
        print(self.outcomes.get(number) or " ".join(["sessions", *self.sessions]))

    def take(self, piece: str) -> None:
        self.pieces.waiting.append(binascii.a2b_base64(piece))

    def names_of(self, session: str) -> dict[str, Any]:
        """The interpreter may not have met that session yet."""
        context = world.enter(sessions_package.imports.first_context)
        try:
            number = self.sessions[session]
            own = jobs.sessions.get(number) or jobs.sessions.setdefault(
                number, sessions_package.session.Session())
        finally:
            world.enter(context)
        names: dict[str, Any] = own.names
        return names

    def directory_at(self, path: str) -> Any:
        """It is created again if it has been deleted since."""
        directory, names = tree.root, path.split("/")[1:-1]
        if names and nodes.is_of_system(names[0]):
            os.makedirs("/" + names[0], exist_ok=True)
            directory = tree.root["/" + names.pop(0)]
        for name in names:
            while name in directory and not is_directory(directory, name):
                name += f"_at_{self.number}"
            if name not in directory:
                directory[name] = tree.Directory()
            directory = directory[name]
        return directory

    def at_place(self, place: tuple[str, str]) -> Any:
        return self.directory_at(place[1]) if place[0] == "directory" else self.names_of(place[1])

    def try_each(self, file: Any) -> list[int]:
        """Returns the indexes of those that fail."""
        failed = []
        entries: Iterator[Any] = iter(lambda: pickle.load(file), None)
        for index, (place, name, reason, content) in enumerate(entries):
            try:
                if not reason:
                    values.read(io.BytesIO(content), self.at_place)
            except Exception as error:
                reason = repr(error)
            if reason:
                failed.append(index)
                title = title_of(place, name)
                self.failures.append(f"{title} is not restored: {printable(reason)}")
                self.lacks_objects |= place.startswith("/")
        return failed

    def put(self, place: str, name: str, value: Any) -> None:
        """Whatever has the name now keeps it."""
        is_variable = not place.startswith("/")
        into = self.names_of(place) if is_variable else self.directory_at(place)
        if is_variable and into.get(name, nodes.NOTHING) is value:
            return
        free = name
        while free in into:
            free += f"_at_{self.number}"
        into[free] = value
        if free != name:
            print(f"{title_of(place, name)} exists, so the restored one is named {printable(free)}")

    def announce(self, session: str) -> None:
        """By an empty program the Linux layer learns that the session has variables."""
        request = bytearray(f"{session}\0pass".encode() + bytes(past.WORDS_MAX))
        world.ask(world.BEGIN, world.BEGIN_BESIDE, request)

    def put_all(self, entries: list[Entry]) -> None:
        for entry in entries:
            self.put(*entry)
        self.outcomes[self.number] = "incomplete" if self.lacks_objects else "complete"
        variables = [place for place, _, _ in entries if not place.startswith("/")]
        for session in set(variables):
            self.announce(session)
        print(f"restored from restore point {self.number}: {len(entries) - len(variables)} objects "
              f"below root, and {len(variables)} variables of sessions; files are unchanged")
        print(*self.failures, self.outcomes[self.number], sep="\n")

    def finish(self, plan: Plan, is_first: bool) -> None:
        file, self.pieces = io.BufferedReader(self.pieces), past.Pieces()
        if plan is None:
            print("again", self.try_each(file))
            return
        try:
            entries = values.read(file, self.at_place)
        except Exception:
            if not is_first:
                raise
            print("again None")
            return
        self.put_all(entries)
