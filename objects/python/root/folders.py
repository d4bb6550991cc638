"""Keeps each Directory (`tree`) with its folder, and each object with its mark.

Others rename and remove by paths. So folders and marks are known by the numbers of their nodes, and
are looked for when a path leads elsewhere. All that changes something is called by `change`."""

from __future__ import annotations

import _thread
import _weakref
import errno
import os

import _world

from _sessions import nodes
from _sessions.nodes import LOOSE, NOTHING

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from typing import Any

    from _sessions.tree import Directory

# Beyond MARKS_MIN, marks take at most half of the free memory above SPARE_BYTES.
MARKS_MIN, MARK_BYTES, SPARE_BYTES = 2000, 600, 32 << 20

root: Directory  # `tree` sets it
changing = _thread.RLock()
begun = ended = 0  # changes: who finds a name missing knows by them that it is not amid one
by_number: dict[int, _weakref.ReferenceType[Directory]] = {}  # of its folder, and of its marks
marks: dict[int, str] = {}  # the name of each
has_marks = True  # not in a fork, whose objects are copies
copies: Any = None  # that module, once a plant has had an interpreter of its own
set_own = object.__setattr__
has_unmarked = False  # an object has got no mark, or there are alarms
is_announced: bool | None = None  # nodes.HAS_OBJECTS exists; None: this process does not keep it
marks_announced = 0


def announce_objects(has_others: bool = False) -> None:
    """Lets the Linux layer know whether a crash would take objects with it."""
    global has_unmarked, is_announced, marks_announced
    if has_others and has_marks and not has_unmarked and os.path.islink(nodes.ALL_MARKED):
        nodes.remove(nodes.ALL_MARKED)
    if is_announced is None or has_others and has_unmarked and is_announced:
        return
    with changing:
        has_unmarked, count = has_unmarked or has_others, len(marks)
        has_any = has_unmarked or count > 0 and not (copies and all(map(copies.is_safe, marks)))
        try:
            if has_any != is_announced:
                nodes.remove(nodes.HAS_OBJECTS)
                if has_any:
                    os.symlink("yes", nodes.HAS_OBJECTS)  # it needs no block
        except OSError:
            count, has_any = -1, is_announced  # the next change tries again
        is_announced, marks_announced = has_any, count


def change(function: Callable[..., Any], *arguments: Any) -> Any:
    """Call it alone, and to its end whatever interrupts."""
    global begun, ended
    with changing:
        is_first = begun == ended
        try:
            begun += 1
            return _world.sheltered(function, *arguments)
        except OSError as error:
            if error.errno not in (errno.ENOSPC, errno.ENOMEM):
                raise
        finally:
            ended = begun if is_first else ended
            if is_first and len(marks) != marks_announced:
                _world.sheltered(announce_objects)
    raise MemoryError("the world has no room for it")


def owner_of(number: int) -> Directory | None:
    known = by_number.get(number)
    return None if known is None else known()


# --- Where folders are


def known_below(directory: Directory) -> Iterator[Directory]:
    """Itself first. What the caller takes out of one meanwhile does not come."""
    waiting = [directory]
    while waiting:
        one = waiting.pop()
        yield one
        waiting += one._folders.values()


def settle(directory: Directory, path: str) -> None:
    """Its folder stands there now, with those in it."""
    set_own(directory, "_path", path)
    for one in known_below(directory):
        for name, below in one._folders.items():
            set_own(below, "_path", f"{one._path}{name}/")


def bind(directory: Directory, path: str | None) -> Directory:
    """That folder is its own from now on."""
    if owner_of(directory._number) in (None, directory):
        by_number.pop(directory._number, None)
    set_own(directory, "_path", path)
    set_own(directory, "_number", 0 if path is None else _world.number_of(path))
    if directory._number:
        by_number[directory._number] = _weakref.ref(directory)
    return directory


def at_path(path: str) -> Directory:
    """Of a folder, by a path without links."""
    directory = root
    for name in filter(None, path.split("/")):
        directory = folder_in(directory, name, f"{directory._path}{name}")
    return directory


def seek(lost: Iterable[Directory]) -> None:
    """Their folders were moved or removed, and perhaps others in them. One whose folder is gone
    keeps its objects, as if it had never had one."""
    all_lost = [one for directory in lost for one in known_below(directory)]
    found = nodes.find({one._number for one in all_lost}) if all_lost else {}
    for one in all_lost:
        leave_above(one)
    for one in all_lost:
        if one._number in found:
            at_path(found[one._number])
        else:
            bind(one, None)
    for one in all_lost:
        if one._path is None:
            follow_marks(one)


def path_of(directory: Directory) -> str | None:
    """None: it has no folder, or that was removed."""
    if directory is not root and is_lost(directory):
        change(seek, filter(is_lost, [directory]))  # whoever moved it has told by then
    return directory._path


def place_of(directory: Directory, name: str) -> str | None:
    """The path that a file of this name has; None: there can be none."""
    if not isinstance(name, str):
        raise TypeError("names in a Directory are strings")
    if not nodes.is_file_name(name) or directory is root and nodes.is_of_system(name):
        return None
    path = path_of(directory)
    return path and path + name


def forget_folders(directory: Directory, names: Iterable[str]) -> None:
    """They are not there any more: objects in those that were moved hang where they are now."""
    gone = [directory._folders.pop(name) for name in names if name in directory._folders]
    seek(one for one in gone if any(below._objects for below in known_below(one)))


def folder_in(directory: Directory, name: str, place: str) -> Directory:
    """The Directory of the folder that is there."""
    if os.path.islink(place):
        target = at_path(os.path.realpath(place))
        forget_folders(directory, [name])
        return target
    number = _world.number_of(place)
    found = owner_of(number)
    if found is None or found is not directory._folders.get(name):
        forget_folders(directory, [name])
        found = owner_of(number)  # what was there may have moved into it
    if found is None:
        found = bind(type(root)(), place + "/")
    if found is root or found._path != place + "/" and not is_lost(found):
        return found  # it is mounted here, too
    if found._path != place + "/" and any(one is directory for one in known_below(found)):
        at_path(str(directory._path))  # it was above, and is below now
    if not nodes.is_loose(place):
        join(directory, name, found)
    if found._path != place + "/":
        settle(found, place + "/")
    return found


def is_lost(directory: Directory) -> bool:
    path = directory._path
    return path is not None and _world.node_of(path[:-1]) != directory._number


def join(directory: Directory, name: str, coming: Directory) -> None:
    leave_above(coming)
    directory._folders[name] = coming
    set_own(coming, "_above", (_weakref.ref(directory), name))


def leave_above(directory: Directory) -> tuple[Directory, str] | None:
    """Returns which one had it as a folder, and by which name."""
    above, name = (directory._above[0](), directory._above[1]) if directory._above else (None, "")
    if above is None or above._folders.get(name) is not directory:
        return None
    del above._folders[name]
    return above, name


# --- Marks


def has_room_for_mark() -> bool:
    return len(marks) < MARKS_MIN or len(marks) * MARK_BYTES + SPARE_BYTES < (
        _world.ask(_world.FACT, _world.FACT_MEMORY)
        - _world.ask(_world.FACT, _world.FACT_MEMORY_USED))


def set_mark(directory: Directory, name: str, place: str) -> None:
    if not has_marks:
        return
    try:
        if directory._marks and not has_room_for_mark():  # one keeps mv from copying the directory
            announce_objects(True)
            return os.setxattr(str(directory._path), nodes.UNLISTED, b"")
        if not marks:
            nodes.loose_place()  # by that folder a later interpreter knows that marks may be left
        os.mknod(place, nodes.MARK, nodes.MARK_DEVICE)
    except OSError:
        return announce_objects(True)  # an object needs none
    note_mark(directory, name, _world.node_of(place))
    if copies is not None:
        copies.note_assigned(directory, name)


def note_mark(directory: Directory, name: str, number: int) -> None:
    directory._marks[name] = number
    marks[number] = name
    by_number[number] = _weakref.ref(directory)


def forget_mark(directory: Directory, name: str) -> int:
    number = directory._marks.pop(name, 0)
    marks.pop(number, None)
    by_number.pop(number, None)
    return number


def is_marked(directory: Directory, name: str) -> bool:
    """Is the object still where it was put?"""
    number = directory._marks.get(name)
    if number is None or not has_marks or _world.node_of(f"{directory._path}{name}") == number:
        return True
    change(follow_marks, directory)
    return name in directory._objects


def lost_marks(directory: Directory, path: str | None) -> list[str]:
    """One pass over a large directory is cheaper than a system call for each mark."""
    if path is None:
        return list(directory._marks)
    if len(directory._marks) > MARKS_MIN:
        with os.scandir(path) as entries:
            found = sum(directory._marks.get(entry.name) == entry.inode() for entry in entries)
        if found == len(directory._marks):
            return []
    return [name for name, number in directory._marks.items()
            if _world.node_of(path + name) != number]


def follow_marks(directory: Directory) -> None:
    """An object goes where its mark was moved, and goes when that was removed."""
    path = path_of(directory)
    lost = lost_marks(directory, path) if has_marks else []
    objects = {forget_mark(directory, name): (name, directory._objects.pop(name)) for name in lost}
    found = nodes.find(set(objects)) if objects else {}
    for number, (name, value) in objects.items():
        if number in found:
            folder, name = os.path.split(found[number])
            above = at_path(folder)
            if name in above._marks:  # its own mark was replaced, or moved on
                follow_marks(above)
            above._objects[name] = value
            note_mark(above, name, number)
            note_alias(above, name, value)
        elif path is None:
            directory._objects[name] = value


def follow_stray(place: str) -> None:
    """A mark stands where no object is: that comes, or the mark goes."""
    number = _world.node_of(place)
    owner = owner_of(number)
    if owner is not None:
        follow_marks(owner)
    if number in marks or not is_stray(place) or copies is not None and copies.adopt(place, number):
        return
    if has_marks:
        os.unlink(place)


def is_stray(place: str) -> bool:
    try:
        return nodes.is_mark_status(os.lstat(place))
    except OSError:
        return False


def drop_object(directory: Directory, name: str) -> bool:
    if copies is not None:
        copies.drop(directory, name)
    number = forget_mark(directory, name)
    if number and has_marks and _world.node_of(place := f"{directory._path}{name}") == number:
        os.unlink(place)
    return directory._objects.pop(name, NOTHING) is not NOTHING


# --- Directories that come and go


def carry(directory: Directory, place: str) -> None:
    is_same = nodes.move(str(directory._path)[:-1], place)
    settle(directory, place + "/")
    for one in () if is_same else known_below(directory):
        bind(one, one._path)
        for name in list(one._marks):
            forget_mark(one, name)
            note_mark(one, name, _world.node_of(f"{one._path}{name}"))


def note_alias(directory: Directory, name: str, value: object) -> None:
    if type(value) is type(root):
        value._aliases[:] = [(other, there) for other, there in value._aliases
                             if (above := other()) and above._objects.get(there) is value
                             and (above is not directory or there != name)]
        value._aliases.append((_weakref.ref(directory), name))


def find_better_place(directory: Directory) -> tuple[Directory, str, str] | None:
    """For a folder that stands aside: where its Directory is an object."""
    path = path_of(directory)
    for other, name in list(directory._aliases) if path and path.startswith(LOOSE) else ():
        above = other()
        if above is None or above._objects.get(name) is not directory or not is_marked(above, name):
            continue
        place = place_of(above, name)
        if place and path and not place.startswith(path) and (
                nodes.is_loose(path) or not place.startswith(LOOSE)):
            return above, name, place
    return None


def bring_back(first: Directory) -> None:
    """All that can be reached from `root` has its folder there: of this one, and of all in it."""
    waiting = [first]
    while waiting:
        one = waiting.pop()
        better = find_better_place(one)
        if better is not None:
            move_to(one, *better)
        waiting += one._folders.values()
        if not str(one._path).startswith(LOOSE):
            waiting += [value for value in list(one._objects.values())
                        if type(value) is type(root) and str(value._path).startswith(LOOSE)
                        and find_better_place(value)]


def move_to(coming: Directory, directory: Directory, name: str, place: str) -> None:
    """It stays an object where it was."""
    former = str(coming._path)[:-1]
    if forget_mark(directory, name):
        os.unlink(place)
    carry_from = leave_above(coming)
    try:
        carry(coming, place)
    except BaseException:
        if carry_from is not None:
            join(*carry_from, coming)
        raise
    join(directory, name, coming)
    del directory._objects[name]
    if carry_from is not None:
        carry_from[0]._objects[carry_from[1]] = coming
        note_alias(*carry_from, coming)
        set_mark(*carry_from, former)


def take_out(directory: Directory, name: str, leaving: Directory) -> None:
    for one in known_below(leaving):  # what others have moved out of it is not to end with it
        forget_folders(one, [name for name, below in one._folders.items() if is_lost(below)])
        follow_marks(one)
    carry(leaving, nodes.loose_place())
    directory._folders.pop(name, None)
    bring_back(leaving)


def end(directory: Directory) -> None:
    """Nobody has it any more. Directories in it that others have live on."""
    for name in list(directory._marks):
        forget_mark(directory, name)
    path = directory._path
    if path is not None and nodes.is_own_loose(path):
        for one in known_below(directory):
            for name, below in list(one._folders.items()):
                if owner_of(below._number) is below and not is_lost(below):
                    take_out(one, name, below)
        nodes.remove(path[:-1])
    bind(directory, None)


# --- The interpreter


def begin_fork() -> None:
    global has_marks, ended, is_announced
    has_marks, ended, is_announced = False, begun, None
    changing._at_fork_reinit()  # type: ignore[attr-defined]


def clear_marks(spares: bool = False) -> None:
    """Those of a shared interpreter that has ended. If it `spares` them, only their records go."""
    for entry in [entry for entry in nodes.of_users() if nodes.is_mark(entry, of_any_release=True)]:
        if entry.inode() in marks or copies is not None and copies.outlives(entry.inode()):
            continue
        if not spares:
            nodes.remove(entry.path)


def clear_remains(spares_marks: bool) -> None:
    """Of a shared interpreter that has ended, and its objects with it. Plants go on."""
    global is_announced
    is_announced = False
    try:
        if copies is None:  # else a plant may have an object without a mark
            os.symlink("yes", nodes.ALL_MARKED)
    except OSError:
        pass  # it exists, or the command will ask this interpreter
    if not os.path.isdir(LOOSE):
        return
    for entry in nodes.entries_of(LOOSE):
        if copies is None or not os.path.exists("/proc/" + entry.name.partition("-")[0]):
            nodes.remove(entry.path)
    clear_marks(spares_marks)
    if copies is None and not spares_marks:
        nodes.remove(LOOSE[:-1])


def install() -> None:
    os.register_at_fork(after_in_child=begin_fork)
