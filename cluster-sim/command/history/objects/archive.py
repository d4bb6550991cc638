"""The body of the file of `object export` and `object import` (docs/formats.md).

It runs after restore.py, and for an export after trial.py, with the same globals. Paths in the body
are those of the exporting world. `top` is the exported one, without a final slash."""

from __future__ import annotations

import binascii
import filecmp
import functools
import io
import os
import pickle
import stat
import sys
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, NoReturn

if TYPE_CHECKING:
    from restore import (BYTE_CODE, Entry, Export, directories_to, nodes, notes,
                         objects_in_tree, past, path_in_tree, print_pieces, printable,
                         read_objects, read_other_interpreters, settle, tree, values)
    from trial import Trial


def clean_path(digits: str) -> str:
    """Empty for `/`."""
    return os.path.normpath("/" + past.path_from(digits).strip("/")).rstrip("/")


# --- In the copy


class Output(io.RawIOBase):
    def writable(self) -> bool:
        return True

    def write(self, content: Any) -> int:
        piece = bytes(content[:past.PIECE_BYTES])
        print_pieces([piece])
        return len(piece)


def files_of(top: str, entries: list[Entry]) -> Iterator[str]:
    """Parents first. `/` has only those system directories that lead to objects."""
    if top.startswith(("/proc/", "/sys/")) or top in ("/proc", "/sys"):
        sys.exit("the world generates these files; name an object, or a directory with objects")
    yield top
    yield from (entry.path for entry in nodes.below(top or "/") if not nodes.is_mark(entry))
    for path in () if top else directories_to(entry[0] for entry in entries):
        if nodes.is_of_system(path.split("/")[1]):
            if path.count("/") == 2:
                notes.append(f"of {path} only the objects are exported, not the files")
            yield path[:-1]


def write_files(output: Any, paths: Iterator[str]) -> int:
    """Returns the number of those that are not directories."""
    count = 0
    first_names: dict[tuple[int, int], str] = {}
    for path in paths:
        facts, link, size = os.lstat(path or "/"), None, 0
        if stat.S_ISLNK(facts.st_mode):
            link = os.readlink(path)
        elif stat.S_ISREG(facts.st_mode):
            first = first_names.setdefault((facts.st_dev, facts.st_ino), path)
            link, size = (None, facts.st_size) if first == path else (first, 0)
        elif not stat.S_ISDIR(facts.st_mode):
            if facts.st_ino not in past.folders.marks:
                notes.append(f"{printable(path)} is left out: it is a pipe, a special file or "
                             "another program's socket")
            continue
        names = os.listxattr(path) if path and link is None else []
        pickle.dump((path, facts.st_mode, facts.st_uid, facts.st_gid, facts.st_mtime_ns, link, size,
                     {name: os.getxattr(path, name) for name in names}), output, 5)
        if size:
            with open(path, "rb") as file:
                copy_bytes(file, output, size)
        count += not stat.S_ISDIR(facts.st_mode)
    return count


def copy_bytes(source: Any, target: Any, size: int) -> None:
    while size:
        piece = source.read(min(size, past.PIECE_BYTES))
        if not piece:
            raise EOFError("a file is shorter than its size")
        size -= target.write(piece)


def select_entries(digits: str) -> tuple[str, bool, list[Entry]]:
    """Returns `top`, whether that is an object, and the objects."""
    if reason := getattr(tree, "refusal", str)():  # since release 0.16
        sys.exit(reason)
    top, entries = clean_path(digits), list(objects_in_tree())
    value, path = past.find(top[1:], past.path_from(digits).endswith("/")) if top else (None, "")
    if value is nodes.NOTHING or path and not os.path.lexists(path):
        sys.exit(f"{printable(top)} does not exist")
    if path is None:
        place, _, name = top.rpartition("/")
        return top, True, [(place + "/", name, value)]
    if not os.path.isdir(path or "/") and not os.path.isfile(path):
        sys.exit(f"{printable(top)} is not an object of the world's Python, a file or a directory")
    top = os.path.realpath(path or "/").rstrip("/")
    return top, False, [entry for entry in entries if entry[0].startswith(top + "/")]


def write_archive(digits: str) -> None:
    """Prints lines `p PIECE`, `- TEXT` for the user, and `! incomplete`."""
    def locate(directory: Any) -> object:
        path = path_in_tree(directory)
        if path and path != "/" and not is_object and path.startswith(top + "/"):
            return "directory", path
        return ("system", path) if path == "/" or path and nodes.is_of_system(path[1:-1]) else None

    read_other_interpreters()
    top, is_object, entries = select_entries(digits)
    with io.BufferedWriter(Output(), past.PIECE_BYTES) as output:
        pickle.dump((BYTE_CODE, top, is_object), output, 5)
        files = 0 if is_object else write_files(output, files_of(top, entries))
        pickle.dump(None, output, 5)
    export = Export(entries, [], locate, {}, takes_all=not top)
    trial = Trial(export)
    if is_object and (failure := trial.failed.get(0) or export.left_out.get(id(entries[0][2]))):
        sys.exit(f"{printable(top)} cannot be copied: {printable(failure[-1])}")
    print_pieces(trial.pieces)
    if top and export.alarms_left():
        notes.append(f"{export.alarms_left()} alarms of other objects are not exported")
    is_lossy = export.print_notes()
    print(f"- exported {len(entries) - len(trial.failed)} objects and {files} files")
    if trial.failed and not is_lossy:
        print("! incomplete")


# --- In the present


REFUSED = "; nothing was imported"


def refuse(why: str) -> NoReturn:
    sys.exit(printable(why) + REFUSED)


def is_same_file(one: str, other: str) -> bool:
    if os.path.islink(one) and os.path.islink(other):
        return os.readlink(one) == os.readlink(other)
    return os.path.isfile(one) and os.path.isfile(other) and filecmp.cmp(one, other, False)


class ArchiveImport:
    """Builds everything in a directory outside the tree, checks all names, then moves it in."""

    def __init__(self, digits: str) -> None:
        parent, _, name = clean_path(digits).rpartition("/")
        if not os.path.isdir(parent + "/"):
            refuse(f"the directory {parent} does not exist, so create it first")
        self.target = os.path.join(os.path.realpath(parent + "/"), name).rstrip("/")
        self.pieces = past.Pieces()
        aside = nodes.loose_place()
        os.mkdir(aside)
        self.aside = past.folders.bind(tree.Directory(), aside + "/")  # removed with this object
        self.staged = f"{aside}/{past.STAGED}"
        self.top = ""
        self.arrived: list[Any] = []
        self.directories: dict[str, Any] = {}

    def take(self, piece: str) -> None:
        self.pieces.waiting.append(binascii.a2b_base64(piece))

    def read_files(self, file: Any) -> int:
        records = []
        while (record := pickle.load(file)) is not None:
            name, mode, _, _, _, link, size, _ = record
            path = self.staged + name.removeprefix(self.top)
            if stat.S_ISDIR(mode):
                os.mkdir(path)
            elif stat.S_ISLNK(mode):
                os.symlink(link, path)
            elif link is not None:
                os.link(self.staged + link.removeprefix(self.top), path)
            else:
                with open(path, "xb") as new:
                    copy_bytes(file, new, size)
            records.append((path, *record[1:]))
        for path, mode, user, group, mtime_ns, link, _, attributes in reversed(records):
            os.lchown(path, user, group)
            for name, value in attributes.items():
                os.setxattr(path, name, value)
            if link is None:
                os.chmod(path, stat.S_IMODE(mode))
            os.utime(path, ns=(mtime_ns, mtime_ns), follow_symlinks=False)
        return sum(not stat.S_ISDIR(record[1]) for record in records)

    def staged_directory(self, below: str) -> Any:
        os.makedirs(self.staged + below, exist_ok=True)
        directory = self.aside[past.STAGED]
        for name in filter(None, below.split("/")):
            directory = directory[name]
        return directory

    def directory_for(self, path: str) -> Any:
        """The one that is at the destination, or else the one that will move there."""
        if path not in self.directories:
            below = path.removeprefix(self.top)
            self.directories[path] = (values.directory_at(self.target + below)
                                      if os.path.isdir(self.target + below)
                                      else self.staged_directory(below))
        return self.directories[path]

    def at_place(self, place: tuple[str, str]) -> Any:
        kind, path = place
        if kind == "directory":
            return self.directory_for(path)
        return tree.root if path == "/" else tree.root[path[:-1]]

    def plan_moves(self) -> Iterator[str]:
        """Paths below `staged`. Directories merge, but no symbolic link is followed."""
        waiting = [""] if os.path.lexists(self.staged) else []
        while waiting:
            below = waiting.pop()
            source, target = self.staged + below, self.target + below or "/"
            parent, name = os.path.split(target)
            if all(os.path.isdir(one) and not os.path.islink(one) for one in (source, target)):
                if os.stat(target).st_mode & ~os.stat(source).st_mode & 0o055:
                    refuse(f"{target} exists, and more users can read it than the exported one")
                waiting += [f"{below}/{name}" for name in os.listdir(source)]
            elif not os.path.lexists(target) and name not in values.directory_at(parent):
                yield below
            elif not is_same_file(source, target):
                refuse(f"{target} exists, so choose another path")

    def move(self, below: str) -> None:
        source, target = self.staged + below, self.target + below
        if os.path.islink(source) or not os.path.isdir(source):
            nodes.move(source, target)
            return
        directory, (parent, name) = self.staged_directory(below), os.path.split(target)
        past.folders.carry(directory, target)
        past.folders.join(values.directory_at(parent), name, directory)

    def commit(self, objects: list[tuple[Any, str, Any]]) -> None:
        """All or nothing."""
        moves = list(self.plan_moves())
        for directory, name, _ in objects:
            if name in directory:
                path = directory._path.replace(self.staged, self.target) + name
                refuse(f"{path} exists, so choose another path")
        moved, named = [], []
        try:
            for below in moves:
                self.move(below)
                moved.append(self.target + below)
            for directory, name, value in objects:
                named.append((directory, name))
                directory[name] = value
        except BaseException:
            for directory, name in named:
                tree.drop(directory, name)
            for path in moved:
                nodes.remove(path)
            raise

    def read_objects(self, file: Any) -> Any:
        known = set(values.classes)
        try:
            return read_objects(file, self.at_place, pickle.load(file)[0], self.arrived)
        except MemoryError:
            raise
        except Exception as error:
            refuse(f"this world cannot load the objects: {error!r}")
        finally:  # a later import must not get a class that has been changed since
            for token in set(values.classes) - known:
                values.tokens.pop(values.classes.pop(token, object), None)

    def finish(self, discards: list[str]) -> None:
        file = io.BufferedReader(self.pieces)
        _, self.top, is_object = pickle.load(file)
        parent, name = os.path.split(self.target)
        if is_object and (not name or name in values.directory_at(parent)):
            refuse(f"{self.target or '/'} exists, so choose another path")
        # An earlier Python keeps the objects' own copy of an application.
        joint = hasattr(past, "joining") and past.joining.Joining(self.arrived, discards)
        files = self.read_files(file)
        objects = [(values.directory_at(parent), name, value) if is_object
                   else (self.directory_for(place), own_name, value)
                   for place, own_name, value in self.read_objects(file)]
        commit = functools.partial(past.folders.change, self.commit, objects)
        try:
            joint.commit([value for _, _, value in objects], commit) if joint else commit()
        except SystemExit as reason:
            refuse(str(reason).removesuffix(REFUSED))
        for note in settle(self.arrived, False):
            print(note)
        print(f"imported {len(objects)} objects and {files} files at",
              printable(self.target or "/"))
