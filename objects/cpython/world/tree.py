"""`root` and Directory: one tree for objects and files.

A Directory that hangs from `root` *is* a folder, and its texts and bytes are that folder's files. It
holds only its other objects itself. One that never hung there holds everything.

Others rename and remove folders by their paths. So a Directory knows its folder by the number of the
node, and looks for it when the path leads elsewhere."""

from __future__ import annotations

import _thread
import _weakref
import codecs
import itertools
import os
import stat

import _world

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

# The system's own, directly below `root`. An object may have such a name; the folder stays apart.
SYSTEM = frozenset("bin boot dev etc home lib32 lib64 libx32 media mnt opt proc root run sbin srv "
                   "sys tmp usr var".split())
SYSTEM_LIBRARIES = ("/lib/x86_64-linux-gnu", "/lib/apk")  # else `lib` is for a user's modules
LOOSE = "/usr/lib/eidolon/loose/"  # folders of those that were taken out of the tree, and live on
NAME_BYTES_MAX = 255
NOTHING: Any = object()

changing = _thread.RLock()  # the tree's form
by_number: dict[int, _weakref.ReferenceType[Directory]] = {}
new_names = itertools.count()
set_own = object.__setattr__


def is_of_system(name: str) -> bool:
    if name == "lib":
        return os.path.islink("/lib") or any(map(os.path.exists, SYSTEM_LIBRARIES))
    return name in SYSTEM


def is_file_name(name: str) -> bool:
    try:
        fits = 0 < len(os.fsencode(name)) <= NAME_BYTES_MAX
    except UnicodeEncodeError:
        return False
    return fits and "/" not in name and "\0" not in name and name not in (".", "..")


def remove_folder(path: str) -> None:
    for folder, folders, files in os.walk(path, topdown=False):
        for name in files + [name for name in folders if os.path.islink(f"{folder}/{name}")]:
            os.unlink(f"{folder}/{name}")
        os.rmdir(folder)


def find_folder(number: int) -> str | None:
    """Its path, with a slash behind it."""
    for folder, folders, _ in os.walk("/"):
        if folder == "/":
            folders[:] = [name for name in folders if not is_of_system(name)]
        elif _world.number_of(folder) == number:
            return folder + "/"
    return None


class Directory:
    """Named things, by attribute or by key."""

    __slots__ = ("_objects", "_folders", "_bytes", "_path", "_number", "_aliases", "__weakref__")
    _objects: dict[str, Any]
    _folders: dict[str, Directory]  # of its folders those that were asked for
    _bytes: dict[str, int]  # nodes of files assigned as bytes; negative: as a text with zeros
    _path: str | None  # with a slash behind it
    _number: int
    _aliases: list[tuple[_weakref.ReferenceType[Directory], str]]  # where it may hang, too

    def __init__(self) -> None:
        for name, value in zip(self.__slots__, ({}, {}, {}, None, 0, [])):
            set_own(self, name, value)

    def __del__(self) -> None:
        known = by_number.get(self._number)
        if known is not None and known() in (None, self):
            del by_number[self._number]
        if self._path is not None and os.path.dirname(self._path[:-1]) + "/" == LOOSE:
            for name in list(self._folders):
                take_out(self, name)
            remove_folder(self._path[:-1])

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
        if not isinstance(name, str) or name in self._objects:
            return isinstance(name, str)
        place = place_of(self, name)
        return place is not None and os.path.lexists(place)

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


# --- Folders


def settle(directory: Directory, path: str | None) -> None:
    """Its folder stands there now, with those in it."""
    waiting = [(directory, path)]
    while waiting:
        one, at = waiting.pop()
        set_own(one, "_path", at)
        waiting += [(below, at and f"{at}{name}/") for name, below in one._folders.items()]


def bind(directory: Directory, path: str) -> Directory:
    set_own(directory, "_path", path)
    set_own(directory, "_number", _world.number_of(path))
    by_number[directory._number] = _weakref.ref(directory)
    return directory


def path_of(directory: Directory) -> str | None:
    """None: it has no folder, or that was removed."""
    path = directory._path
    if path is None or _world.number_of(path) == directory._number:
        return path
    with changing:
        settle(directory, find_folder(directory._number))
        if directory._path is None:
            directory._folders.clear()
        else:
            above = root
            for name in directory._path.strip("/").split("/"):
                above = folder_in(above, name, f"{above._path}{name}")
    return directory._path


def place_of(directory: Directory, name: str) -> str | None:
    """The path that a file of this name has; None: there can be none."""
    if not isinstance(name, str):
        raise TypeError("names in a Directory are strings")
    if not is_file_name(name) or directory is root and is_of_system(name):
        return None
    path = path_of(directory)
    return path and path + name


def forget_folder(directory: Directory, name: str) -> None:
    """It is not there any more: if it was moved, its objects hang where it is now."""
    gone = directory._folders.pop(name, None)
    if gone is not None:
        path_of(gone)


def folder_in(directory: Directory, name: str, place: str) -> Directory:
    with changing:
        number = _world.number_of(place)
        known = by_number.get(number)
        found = known and known()
        if found is not directory._folders.get(name):
            forget_folder(directory, name)
        if found is None:
            forget_folder(directory, name)
            found = bind(Directory(), place + "/")
        if not os.path.islink(place):
            settle(found, place + "/")
            directory._folders[name] = found
        elif found._path == place + "/":  # it is kept, but stays where it is
            settle(found, os.path.realpath(place) + "/")
            directory._folders.pop(name, None)
        return found


def take_out(directory: Directory, name: str) -> None:
    """A folder goes where its Directory hangs, too; or it lives on for as long as that does."""
    place = f"{directory._path}{name}"
    leaving = folder_in(directory, name, place)
    del directory._folders[name]
    while leaving._aliases:
        other, other_name = leaving._aliases.pop()
        above = other()
        if above is None or above._objects.get(other_name) is not leaving:
            continue
        to = place_of(above, other_name)
        if to is not None and not to.startswith(place + "/") and not os.path.lexists(to):
            move_in(leaving, above, other_name, to)
            return
    os.makedirs(LOOSE, 0o700, exist_ok=True)
    os.rename(place, f"{LOOSE}{leaving._number}")
    settle(leaving, f"{LOOSE}{leaving._number}/")


def move_in(coming: Directory, directory: Directory, name: str, place: str) -> None:
    os.rename(str(coming._path)[:-1], place)
    settle(coming, place + "/")
    directory._folders[name] = coming
    directory._objects.pop(name, None)


def hang(directory: Directory, name: str, place: str, coming: Directory) -> None:
    path = path_of(coming)
    if path is not None and os.path.dirname(path[:-1]) + "/" == LOOSE and not place.startswith(path):
        move_in(coming, directory, name, place)
    elif path is not None:
        coming._aliases[:] = [(other, there) for other, there in coming._aliases
                              if (above := other()) and above._objects.get(there) is coming]
        if (_weakref.ref(directory), name) not in coming._aliases:
            coming._aliases.append((_weakref.ref(directory), name))
    else:
        os.mkdir(place)
        directory._folders[name] = bind(coming, place + "/")
        for below, value in list(coming._objects.items()):
            store(coming, below, value)


# --- Entries


def read(directory: Directory, name: str, place: str, most: int = -1) -> Any:
    """A text, if it is one and was not assigned as bytes. `most`: of its bytes."""
    try:
        facts = os.stat(place)
        if not stat.S_ISREG(facts.st_mode):
            return None  # a pipe or a device: reading could wait for ever
        with open(place, "rb", buffering=0) as file:
            content = file.read(most)
    except (FileNotFoundError, NotADirectoryError):
        return None if os.path.islink(place) else NOTHING
    kind = directory._bytes.get(name)
    try:
        is_bytes = kind == facts.st_ino or kind != -facts.st_ino and b"\0" in content
        return content if is_bytes else codecs.utf_8_decode(content, None, len(content) != most)[0]
    except UnicodeDecodeError:
        return content


def write(directory: Directory, name: str, place: str, value: str | bytes) -> None:
    """Whole, or not at all."""
    content = value if isinstance(value, bytes) else value.encode()
    os.makedirs(LOOSE, 0o700, exist_ok=True)
    new = f"{LOOSE}new-{os.getpid()}-{next(new_names)}"
    try:
        with open(new, "wb") as file:
            file.write(content)
        if os.path.isfile(place):
            os.chmod(new, os.stat(place).st_mode)
        number = os.stat(new).st_ino
        with changing:
            if os.path.isdir(place):
                drop_file(directory, name, place)
            os.rename(new, place)
    except BaseException:
        if os.path.exists(new):
            os.unlink(new)
        raise
    directory._objects.pop(name, None)
    if isinstance(value, bytes) or b"\0" in content:
        directory._bytes[name] = number if isinstance(value, bytes) else -number


def look(directory: Directory, name: str) -> Any:
    value = directory._objects.get(name, NOTHING)
    if value is not NOTHING:
        return value
    known = directory._folders.get(name)
    if known is not None and _world.number_of(f"{directory._path}{name}") == known._number:
        return known
    place = place_of(directory, name)
    if place is None:
        is_asked_for = directory is root and name[:1] == "/" and is_of_system(name[1:])
        return folder_in(root, name[1:], name) if is_asked_for and os.path.isdir(name) else NOTHING
    if _world.number_of(place):
        return folder_in(directory, name, place)
    forget_folder(directory, name)
    return read(directory, name, place)


def drop_file(directory: Directory, name: str, place: str) -> bool:
    directory._bytes.pop(name, None)
    if os.path.isdir(place) and not os.path.islink(place):
        take_out(directory, name)
        return True
    forget_folder(directory, name)
    try:
        os.unlink(place)
    except FileNotFoundError:
        return False
    return True


def drop(directory: Directory, name: str) -> bool:
    with changing:
        place = place_of(directory, name)
        had_object = directory._objects.pop(name, NOTHING) is not NOTHING
        return had_object or place is not None and drop_file(directory, name, place)


def is_content(value: object) -> bool:
    """A text with half a character is none."""
    if type(value) is not str:
        return type(value) is bytes
    return value.isascii() or not any("\ud800" <= letter <= "\udfff" for letter in set(value))


def store(directory: Directory, name: str, value: Any) -> None:
    is_file = type(value) is Directory or is_content(value)
    if not is_file and name in directory._objects:
        directory._objects[name] = value
        return
    place = place_of(directory, name)
    if place is None:
        directory._objects[name] = value
    elif is_file and type(value) is not Directory:
        write(directory, name, place, value)
    else:
        with changing:
            if type(value) is Directory and path_of(value) == place + "/":
                return
            directory._objects[name] = value  # the entry is never missing
            drop_file(directory, name, place)
            if type(value) is Directory and directory._objects.get(name) is value:
                hang(directory, name, place, value)
                if directory._folders.get(name) is value:
                    directory._objects.pop(name, None)


def names_in(directory: Directory) -> list[str]:
    path = path_of(directory)
    files = set() if path is None else set(os.listdir(path))
    for name in directory._folders.keys() - files:
        forget_folder(directory, name)
    if directory is root:
        files = {name for name in files if not is_of_system(name)}
    return sorted(files | directory._objects.keys())


def items_of(directory: Directory) -> list[tuple[str, Any]]:
    found = ((name, look(directory, name)) for name in names_in(directory))
    return [(name, value) for name, value in found if value is not NOTHING]


root = bind(Directory(), "/")
