"""`get --at --to`: one thing of a moment comes into the present, with the objects in it.

The command calls `Leaving` in the copy of that moment, which is thrown away afterwards, and
`Coming` in the present (cluster-sim/command/history/item_python.c). Newer commands call
them, too: their names and lines never change. Paths are given and told in hexadecimal digits.

The command copies the files, and all else goes as `values` has it. Both are put together
aside, and get their name last. `root`, and the names of sessions that are still there, are the
present's."""

from __future__ import annotations

import _pickle
import _thread
import binascii
import collections
import gc
import io
import os
import queue
import sys
import threading
import types

import _world
import eidolon

from _sessions import arrival, folders, jobs, joining, nodes, packing, tree, values
from _sessions import remote  # noqa: F401 (the command's scripts use it)
from _sessions.nodes import NOTHING
from _sessions.tree import Directory, root

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

PIECE_BYTES = 96 << 10  # in base64 it fits one `exec`
LISTED_MAX = 10
WORDS_MAX = 200  # of a place, and of a reason
STACK_BYTES_MIN, STACK_BYTES_MAX = 1 << 20, 256 << 20  # for objects that hang in a long chain
LEVEL_BYTES = 256  # of the stack, for each level that pickle counts
STAGED = "thing"  # its name while it stands aside


def path_from(digits: str) -> str:
    return os.fsdecode(bytes.fromhex(digits))


def digits_of(path: str) -> str:
    return os.fsencode(path).hex()


def names_of_sessions() -> dict[str, dict[str, Any]]:
    """Of those that this interpreter serves."""
    numbers = __import__("eidolon")._numbers_of_sessions()
    return {name: one.names for name, number in numbers.items()
            if (one := jobs.sessions.get(number)) is not None}


def make_bare(kind: Any) -> Any:
    return kind.__new__(kind)


# --- In the copy


def find(path: str, means_folder: bool) -> tuple[Any, str | None]:
    """The thing, and its path if it is a file or a folder. `means_folder`: the system's own, where
    an object has such a name, too."""
    thing: Any = root
    place = None
    for name in path.split("/"):
        if type(thing) is not Directory:
            return NOTHING, None
        above, thing = thing, tree.look(thing, name, False)
        if above is root and nodes.is_of_system(name) and (means_folder or thing is NOTHING):
            thing, place = tree.look(root, "/" + name), "/" + name
        else:
            place = None if name in above._objects else folders.place_of(above, name)
    if type(thing) is Directory and not (place and os.path.islink(place)):
        folder = folders.path_of(thing)
        return thing, folder and folder[:-1]
    return (thing if place is None else None), place


class Packer(packing.Packer):  # type: ignore[misc]
    def __init__(self, file: Any, top: str | None, sessions: list[str]) -> None:
        super().__init__(file, {id(names): (name, names) for name, names
                                in names_of_sessions().items() if name in sessions})
        self.top = top

    def place_of(self, thing: Any) -> object:
        if type(thing) is dict:
            return ("session", self.sessions[id(thing)]) if id(thing) in self.sessions else None
        if thing is root:
            return "root", ""
        path = folders.path_of(thing) if type(thing) is Directory and self.top else None
        is_inside = path and path.startswith(f"{self.top}/")
        return ("folder", str(path).removeprefix(str(self.top))) if is_inside else None


def parts_of(thing: Any) -> Iterator[tuple[str, object]]:
    """Each with what leads to it, as Python has that."""
    if type(thing) is Directory:
        yield from ((f".{name}", one) for name, one in (*thing._objects.items(),
                                                        *thing._folders.items()))
    elif isinstance(thing, dict):
        yield from ((f"[{key!r}]" if type(key) in values.PLAIN else "[...]", one)
                    for key, one in dict.items(thing))
    elif type(thing) in (list, tuple, collections.deque):
        yield from ((f"[{index}]", one) for index, one in enumerate(thing))
    elif isinstance(thing, types.FunctionType):
        yield from (("", one) for one in (thing.__closure__, thing.__defaults__, vars(thing)))
    elif not isinstance(thing, types.ModuleType):
        if type(thing).__dictoffset__:
            yield from ((f".{name}", one) for name, one in vars(thing).items())
        yield from (("", one) for one in gc.get_referents(thing))


def places_of(wanted: set[int], top: object, name: str) -> dict[int, str]:
    """By the shortest ways. Some are not found."""
    places: dict[int, str] = {}
    seen = {id(root), id(top), *map(id, names_of_sessions().values())}
    waiting = collections.deque([(name, top)])
    while waiting and len(places) < len(wanted):
        place, thing = waiting.popleft()
        if id(thing) in wanted:
            places[id(thing)] = place
            continue
        for step, part in parts_of(thing):
            if type(part) not in values.PLAIN and id(part) not in seen:
                seen.add(id(part))
                waiting.append(((place + step)[:WORDS_MAX], part))
    return places


class Leaving:
    """Prints `files`: it is no more than those, or is not there; `object`; or `both PATH`."""

    def __init__(self, digits: str, to: str, means_folder: bool, wants_whole: bool) -> None:
        """`wants_whole`: a folder of mere files, too, is to be put together aside, unless it goes
        to a folder of the system."""
        folders.changing._at_fork_reinit()  # type: ignore[attr-defined]  # who has it stands still
        self.path = path_from(digits)
        self.thing, self.top = find(self.path, means_folder)
        self.objects: list[tuple[str, str, object]] = []  # each with its folder, from the top
        self.kinds: list[tuple[str, bytes]] = []  # of files; `tar` does not keep them
        self.marks: list[str] = []
        self.pieces: queue.Queue[bytes | BaseException | None] = queue.Queue(1)
        if self.top is None:
            print("files" if self.thing is NOTHING else "object")
            return
        is_folder = type(self.thing) is Directory
        self.note_kind(self.top)
        if is_folder:
            self.look_through(self.top)
        wants_whole = wants_whole and not nodes.is_of_system(path_from(to).partition("/")[0])
        is_more = self.objects or self.kinds or wants_whole and is_folder
        print(f"both {digits_of(self.top[1:])}" if is_more else "files")

    def note_kind(self, path: str) -> None:
        if not os.path.islink(path) and (kind := nodes.kind_of(path)):
            self.kinds.append((path.removeprefix(str(self.top)), kind))

    def look_through(self, top: str) -> None:
        for entry in nodes.below(top):
            if nodes.is_mark(entry):
                self.marks.append(entry.path)
            else:
                self.note_kind(entry.path)
        for folder in {os.path.dirname(mark) for mark in self.marks}:
            tree.names_in(values.directory_at(folder))  # objects follow their marks
        for one in folders.known_below(self.thing):
            names, path = tree.names_in(one), str(folders.path_of(one))
            self.objects += [(path.removeprefix(top), name, value) for name in names
                             if name in one._objects and path.startswith(top + "/")
                             and (value := tree.look(one, name)) is not NOTHING]

    def write(self, content: Any) -> None:
        whole = _pickle.PickleBuffer(content).raw()
        for at in range(0, len(whole), PIECE_BYTES):
            self.pieces.put(bytes(whole[at:at + PIECE_BYTES]))

    def dump(self, packer: Packer) -> None:
        try:
            packer.dump((self.objects, self.kinds) if self.top else self.thing)
            self.pieces.put(None)
        except BaseException as error:
            self.pieces.put(error)

    def pack(self, sessions: str) -> None:
        """Prints lines `p PIECE` for `Coming.take`, and `- TEXT` for the user."""
        values.tokens.clear()  # classes are those of then, whatever has become of them
        packer = Packer(self, self.top, sessions.split())
        total, used = eidolon.memory()[:2]
        stack_bytes = min(max(total - used >> 22 << 20, STACK_BYTES_MIN), STACK_BYTES_MAX)
        sys.setrecursionlimit(stack_bytes // LEVEL_BYTES)
        threading.stack_size(stack_bytes)
        _thread.start_new_thread(self.dump, (packer,))
        while (piece := self.pieces.get()) is not None:
            if isinstance(piece, BaseException):
                raise piece.with_traceback(None)
            print("p", binascii.b2a_base64(piece, newline=False).decode())
        self.tell(packer.left_out)
        for mark in self.marks:  # `tar` would speak of each
            nodes.remove(mark)

    def tell(self, left_out: dict[int, tuple[object, str]]) -> None:
        if not left_out:
            return
        listed, name = list(left_out)[:LISTED_MAX], "root." + self.path.replace("/", ".")
        places = places_of(set(listed), self.thing, name)
        print(f"- {len(left_out)} objects in it live only in a running program, and are None:")
        for key in listed:
            line = f"{places.get(key, name + '...')}: {left_out[key][1][:WORDS_MAX]}"
            print("-  ", "".join(letter if letter.isprintable() else "?" for letter in line))
        if len(left_out) > len(listed):
            print(f"-   ... and {len(left_out) - len(listed)} more")


# --- In the present


class Pieces(io.RawIOBase):
    """Each is given up when it was read."""

    def __init__(self) -> None:
        self.waiting: collections.deque[bytes] = collections.deque()

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        piece = self.waiting.popleft() if self.waiting else b""
        count = min(len(piece), len(buffer))
        buffer[:count] = piece[:count]
        if count < len(piece):
            self.waiting.appendleft(piece[count:])
        return count


def is_free(directory: Directory, name: str) -> bool:
    there = tree.look(directory, name, False)
    return there is NOTHING or type(there) is Directory and len(there) == 0


class Coming:
    """Prints where files are to be unpacked, and the names of the sessions. What has not got its
    name goes with this object."""

    def __init__(self) -> None:
        aside = nodes.loose_place()
        os.mkdir(aside)
        self.aside = folders.bind(Directory(), aside + "/")
        self.top = f"{aside}/{STAGED}"
        self.pieces = Pieces()
        self.arrived: list[Any] = []
        self.discards: list[str] = []  # the command sets it
        self.objects: list[Any] = []
        self.sessions = names_of_sessions()
        del self.sessions[__import__("eidolon").session()]
        print(digits_of(self.top[1:]), *self.sessions)

    def take(self, piece: str) -> None:
        self.pieces.waiting.append(binascii.a2b_base64(piece))

    def at_place(self, place: tuple[str, str]) -> Any:
        kind, name = place
        if kind == "folder":
            return self.folder_at(name)
        return root if kind == "root" else self.sessions[name]

    def folder_at(self, path: str) -> Any:
        folder = self.aside[STAGED]
        for name in filter(None, path.split("/")):
            folder = folder[name]
        return folder

    def make(self) -> Any:
        """NOTHING: it is the file that stands aside."""
        made = values.read(io.BufferedReader(self.pieces), self.at_place, self.arrived, True)
        if not os.path.lexists(self.top):
            self.objects = [made]
            return made
        objects, kinds = made
        self.objects = [value for _, _, value in objects]
        for path, kind in kinds:
            os.setxattr(self.top + path, nodes.KIND, kind)
        for path, name, value in objects:
            self.folder_at(path)[name] = value
        is_folder = os.path.isdir(self.top) and not os.path.islink(self.top)
        return self.aside[STAGED] if is_folder else NOTHING

    def finish(self, digits: str) -> None:
        joint = joining.Joining(self.arrived, self.discards)
        thing, names = self.make(), path_from(digits).split("/")
        folder = root
        if len(names) > 1 and nodes.is_of_system(names[0]) and names[0] not in root:
            os.makedirs("/" + names[0], exist_ok=True)
            folder = root["/" + names.pop(0)]
        while len(names) > 1 and type(tree.look(folder, names[0], False)) is Directory:
            folder = folder[names.pop(0)]
        if not is_free(folder, names[0]):
            raise FileExistsError("something else has that name")
        joint.commit(self.objects, lambda: _world.sheltered(self.name, folder, names, thing))
        for note in arrival.settle(self.arrived, False):
            print(note)

    def name(self, top: Directory, names: list[str], thing: Any) -> None:
        """The first of `names` is free in `top`."""
        folder, was_there = top, names[0] in top
        try:
            for name in names[:-1]:
                folder[name] = Directory()
                folder = folder[name]
            place = folders.place_of(folder, names[-1])
            if thing is NOTHING and place is not None:
                tree.drop(folder, names[-1])
                nodes.move(self.top, place)
            else:
                folder[names[-1]] = self.aside[STAGED] if thing is NOTHING else thing
        except BaseException:
            if not was_there:
                tree.drop(top, names[0])
            raise
