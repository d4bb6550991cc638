"""`root` and Directory: one tree for objects and files.

A Directory that hangs from `root` *is* a folder, and its texts and bytes are that folder's files.
It holds only its other objects itself; in the folder a *mark* has the name of each, so that no file
can hide behind it. One that never hung there holds everything. One that is taken out is *loose*:
its folder stands aside for as long as it lives. One that hangs in several places is the folder in
one of them, and an object in the others."""

from __future__ import annotations

import _thread
import _weakref
import os

import _world

from _sessions import folders, imports, nodes
from _sessions.folders import (bind, change, folder_in, forget_folders, forget_mark, is_marked,
                               is_stray, path_of, place_of, set_mark)
from _sessions.nodes import LOOSE, NOTHING

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any

DEPTH_MAX = 64  # of folders that Directories get; those below hold everything

kept: dict[int, _weakref.ReferenceType[Kept]] = {}  # by the numbers of their nodes
barred_threads: set[int] = set()  # their uses of `root` raise Barred
watchers: dict[int, Any] = {}  # by thread: a deployment's `Effects`, which may have to undo
# This interpreter began while a crash had taken the objects. Their marks stay, so that callers get
# the reason and no server takes their names, until a restore needs the names or the loss ends.
awaits_restore = has_old_marks = False
RESTORE_SESSION = "eidolon-restore"
RECOVERY_SESSIONS = (RESTORE_SESSION, "eidolon-get", "eidolon-import")  # of the command


class Barred(BaseException):
    """A thread of `barred_threads` has used `root`."""


class ObjectsLost(RuntimeError):
    """Neither an AttributeError nor a KeyError, which would pass for a missing name."""


class Kept:
    """A text or bytes that is assigned as the file which it is (the module `_kept`)."""

    def value(self) -> Any:
        raise NotImplementedError

    def give(self) -> str:
        """A loose file with its content, which the caller takes."""
        raise NotImplementedError

    def take(self, place: str) -> None:
        """Its node stands there, and is about to lose that name."""
        raise NotImplementedError

    def part(self) -> None:
        """It is a link, behind which another content is about to come."""
        raise NotImplementedError


class Directory:
    """Named things, by attribute or by key."""

    __slots__ = ("_objects", "_folders", "_marks", "_path", "_number", "_above", "_aliases",
                 "__weakref__")
    _objects: dict[str, Any]
    _folders: dict[str, Directory]  # of its folders those that were asked for
    _marks: dict[str, int]
    _path: str | None  # with a slash behind it
    _number: int
    _above: tuple[_weakref.ReferenceType[Directory], str] | None  # which has it as a folder
    _aliases: list[tuple[_weakref.ReferenceType[Directory], str]]  # where it may be an object

    def __new__(cls, *arguments: object, **keywords: object) -> Directory:
        if cls is Directory and (arguments or keywords):
            raise TypeError("Directory() takes no arguments")
        made = object.__new__(cls)
        values: tuple[object, ...] = ({}, {}, {}, None, 0, None, [])
        for name, value in zip(Directory.__slots__, values):
            object.__setattr__(made, name, value)
        return made

    def __del__(self) -> None:
        if self._number:
            change(folders.end, self)

    def __getattr__(self, name: str) -> Any:
        value = NOTHING if name in Directory.__slots__ else look(self, name)
        if value is NOTHING:
            raise AttributeError(f"'Directory' object has no attribute {name!r}")
        return value

    def __setattr__(self, name: str, value: object) -> None:
        store(self, name, value)

    def __delattr__(self, name: str) -> None:
        if not drop(self, name):
            raise AttributeError(f"'Directory' object has no attribute {name!r}")

    def __getitem__(self, name: str) -> Any:
        value = look(self, name)
        if value is NOTHING:
            raise KeyError(name)
        return value

    def __setitem__(self, name: str, value: object) -> None:
        store(self, name, value)

    def __delitem__(self, name: str) -> None:
        if not drop(self, name):
            raise KeyError(name)

    def __contains__(self, name: object) -> bool:
        return isinstance(name, str) and look(self, name, False) is not NOTHING

    def __dir__(self) -> list[str]:
        return ["get", "items", "keys", "values", *names_in(self)]

    def __bool__(self) -> bool:
        return True

    def __len__(self) -> int:
        return len(names_in(self))

    def __iter__(self) -> Iterator[str]:
        return iter(names_in(self))

    def __reduce__(self) -> tuple[Any, ...]:
        return Directory, (), None, None, iter(items_of(self))

    def __repr__(self) -> str:
        return "<root>" if self is root else f"<Directory of {len(self)}>"

    class Method:
        """An entry of the same name comes first."""

        def __init__(self, name: str, function: Any) -> None:
            self.name, self.function = name, function

        def __get__(self, directory: Directory | None, kind: object = None) -> Any:
            value = NOTHING if directory is None else look(directory, self.name)
            return self.function.__get__(directory, kind) if value is NOTHING else value

    keys = Method("keys", lambda self: names_in(self))
    values = Method("values", lambda self: [value for _, value in items_of(self)])
    items = Method("items", lambda self: items_of(self))
    get = Method("get", lambda self, name, default=None:
                 default if (value := look(self, name)) is NOTHING else value)
    del Method


# --- Refusals


def refusal() -> str | None:
    """Why `root` cannot be used now."""
    try:
        point = os.readlink(nodes.LOST_OBJECTS) if awaits_restore else None
    except FileNotFoundError:
        return None
    return point and (
        "the world's Python has ended, and the objects below root are not back yet. To bring them "
        f"back: eidolon object restore DIR {'MOMENT' if point == '0' else point}. To continue "
        "without them: eidolon world acknowledge DIR")


def clear_old_marks() -> None:
    global has_old_marks
    if has_old_marks:
        has_old_marks = False
        folders.clear_marks()


def check_loss_ended() -> None:
    global awaits_restore
    if awaits_restore and refusal() is None:
        change(clear_old_marks)
        awaits_restore = False


def session_name() -> str:
    name = bytearray(nodes.NAME_BYTES_MAX)
    try:
        return name[:_world.ask(_world.NAME, 0, name)].decode()
    except OSError:
        return ""  # the thread belongs to none


def admit(directory: Directory) -> None:
    if directory._path is None:
        return
    if _thread.get_ident() in barred_threads:
        raise Barred
    reason = refusal()
    if reason is None:
        check_loss_ended()
    elif (session := session_name()) not in RECOVERY_SESSIONS:
        raise ObjectsLost(reason)
    elif session == RESTORE_SESSION and has_old_marks:
        change(clear_old_marks)


def begin(is_shared: bool) -> None:
    """The interpreter is about to take its first job."""
    global awaits_restore, has_old_marks
    awaits_restore = os.path.islink(nodes.LOST_OBJECTS)
    if is_shared:
        has_old_marks = awaits_restore
        folders.clear_remains(has_old_marks)


# --- Entries


def look(directory: Directory, name: str, reads: bool = True) -> Any:
    """NOTHING: there is no such entry. Unless it `reads`, each file is None."""
    if barred_threads or awaits_restore:
        admit(directory)
    value = look_here(directory, name, reads)
    value = value if folders.copies is None else folders.copies.current(directory, name, value)
    if watchers and reads and (watcher := watchers.get(_thread.get_ident())):
        watcher.note_read(directory, name, value)
    return value


def tell_watcher(directory: Directory, name: str, value: object) -> None:
    if watcher := watchers.get(_thread.get_ident()):
        watcher.note_write(directory, name, value)


def look_here(directory: Directory, name: str, reads: bool) -> Any:
    ended = folders.ended
    value = directory._objects.get(name, NOTHING)
    if value is not NOTHING and is_marked(directory, name):
        return directory._objects.get(name, value)
    known = directory._folders.get(name)
    if known is not None and _world.node_of(f"{directory._path}{name}") == known._number:
        return NOTHING if directory is root and nodes.is_of_system(name) else known
    place = place_of(directory, name)
    if place is None:
        is_asked_for = directory is root and name[:1] == "/" and nodes.is_of_system(name[1:])
        is_there = is_asked_for and _world.number_of(name)
        return change(folder_in, root, name[1:], name) if is_there else NOTHING
    if known is None and reads and (value := nodes.read(place)) is not None:
        if value is not NOTHING or folders.begun == ended:
            return value
    if known is None and not reads and os.path.isfile(place):
        return None
    return change(look_closely, directory, name, reads)


def look_closely(directory: Directory, name: str, reads: bool) -> Any:
    place = place_of(directory, name)
    if place is not None and _world.number_of(place):
        return folder_in(directory, name, place)
    forget_folders(directory, [name])
    if place is not None and name not in directory._objects and is_stray(place):
        folders.follow_stray(place)
    if place is None or name in directory._objects or is_stray(place):
        return directory._objects.get(name, NOTHING)
    if reads and nodes.is_socket(place):
        return imports.own_module("_rpc.client").Proxy(place)
    return nodes.read(place) if reads else None if _world.node_of(place) else NOTHING


def kept_at(place: str) -> Kept | None:
    known = kept.get(_world.node_of(place)) if kept else None
    return None if known is None else known()


def spare(place: str) -> None:
    """A file that somebody has as such lives on, whatever becomes of that name."""
    if (file := kept_at(place)) is not None:
        file.take(place)


def clear_place(directory: Directory, name: str, place: str) -> bool:
    """False: no file or folder was there."""
    if os.path.isdir(place) and not os.path.islink(place):
        folders.take_out(directory, name, folder_in(directory, name, place))
        return True
    forget_folders(directory, [name])
    spare(place)
    try:
        os.unlink(place)
    except FileNotFoundError:
        return False
    return True


def drop_entry(directory: Directory, name: str) -> bool:
    place = place_of(directory, name)
    if place is not None and look_here(directory, name, False) is NOTHING:
        return False
    had_object = folders.drop_object(directory, name)
    return had_object or place is not None and clear_place(directory, name, place)


def change_entry(function: Callable[..., Any], directory: Directory, name: str, *rest: Any) -> Any:
    """The end of what was there may run a user's code: that is not to be sheltered."""
    before = directory._objects.get(name), directory._folders.get(name)
    result = change(function, directory, name, *rest)
    del before
    return result


def drop(directory: Directory, name: str) -> bool:
    if barred_threads or awaits_restore:
        admit(directory)
    if watchers:
        tell_watcher(directory, name, NOTHING)
    if folders.copies is not None and place_of(directory, name) is None:
        look(directory, name, False)  # another interpreter may have it
    return bool(change_entry(drop_entry, directory, name))


def is_content(value: object) -> bool:
    """A text with half a character is none."""
    if type(value) is not str:
        return type(value) is bytes or isinstance(value, Kept)
    return value.isascii() or not any("\ud800" <= letter <= "\udfff" for letter in set(value))


def put_file(directory: Directory, name: str, place: str, value: str | bytes | Kept) -> None:
    """Whole, or not at all."""
    new = value.give() if isinstance(value, Kept) else nodes.write_loose(value, type(value) is str)
    try:
        if os.path.isdir(place):
            clear_place(directory, name, place)
        if not os.path.islink(new):
            named, place = place, nodes.succeed(new, place)
            if named != place and (link := kept_at(named)) is not None:
                link.part()
        spare(place)
        nodes.move(new, place)
    except BaseException:
        spare(new)
        nodes.remove(new)
        raise
    forget_mark(directory, name)
    directory._objects.pop(name, None)


def hang(directory: Directory, name: str, place: str, coming: Directory) -> None:
    """It is an object there already."""
    if path_of(coming) is not None or place.count("/") > DEPTH_MAX:
        folders.note_alias(directory, name, coming)
        set_mark(directory, name, place)
        if str(coming._path).startswith(LOOSE):
            folders.bring_back(coming)
        return
    os.mkdir(place)
    folders.join(directory, name, bind(coming, place + "/"))
    del directory._objects[name]
    for below, value in list(coming._objects.items()):
        put(coming, below, value)


def put(directory: Directory, name: str, value: Any) -> None:
    place = place_of(directory, name)
    if place and is_marked(directory, name) and _world.node_of(place) and is_stray(place):
        folders.follow_stray(place)
    if place is None:
        directory._objects[name] = value.value() if isinstance(value, Kept) else value
        if directory._path is not None:
            folders.announce_objects(True)
        if folders.copies is not None:
            folders.copies.note_assigned(directory, name)
    elif is_content(value):
        put_file(directory, name, place, value)
    elif type(value) is not Directory or path_of(value) != place + "/":
        directory._objects[name] = value  # the entry is never missing
        try:
            forget_mark(directory, name)
            if name in directory._folders or _world.node_of(place):
                clear_place(directory, name, place)
        except BaseException:
            del directory._objects[name]
            raise
        if type(value) is not Directory:
            set_mark(directory, name, place)
        elif directory._objects.get(name) is value:
            hang(directory, name, place, value)


def store(directory: Directory, name: str, value: Any) -> None:
    if barred_threads or awaits_restore:
        admit(directory)
    if watchers:
        tell_watcher(directory, name, value)
    is_object = type(value) is not Directory and not is_content(value)
    copies = folders.copies
    if is_object and copies is not None and name not in directory._objects:
        look_here(directory, name, False)  # the mark of another interpreter's object stays
    if not is_object or name not in directory._objects or not is_marked(directory, name):
        change_entry(put, directory, name, value)
    elif copies is None:
        directory._objects[name] = value
    else:
        copies.replace(directory, name, value)
    if folders.copies is not None:
        folders.copies.send_assigned()


def list_names(directory: Directory) -> list[str]:
    folders.follow_marks(directory)
    files = set()
    for entry in nodes.entries_of(directory._path, directory._marks) if directory._path else ():
        if entry.name in directory._marks or directory is root and nodes.is_of_system(entry.name):
            continue
        if nodes.is_mark(entry):
            folders.follow_stray(entry.path)
        else:
            files.add(entry.name)
    forget_folders(directory, [name for name in directory._folders.keys() - files
                               if directory is not root or not nodes.is_of_system(name)])
    if folders.copies is not None:
        files |= folders.copies.names_without_marks(directory)
    return sorted(files | directory._objects.keys())


def names_in(directory: Directory) -> list[str]:
    if barred_threads or awaits_restore:
        admit(directory)
    names: list[str] = change(list_names, directory)
    return names


def items_of(directory: Directory) -> list[tuple[str, Any]]:
    found = ((name, look(directory, name)) for name in names_in(directory))
    return [(name, value) for name, value in found if value is not NOTHING]


root = folders.root = bind(Directory(), "/")
