"""Finds things by their paths, and puts, moves and deletes them so that each step can be undone.

A path is a list of names from `root` on: entries of a Directory, attributes of an object, keys of a
dict, places in a list."""

from __future__ import annotations

from __future__ import annotations

from .files import file, held, is_same, state
from .limits import DEPTH_MAX, NAME_MAX, UNDO_MAX

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

GONE = object()  # stands for: nothing has that name


class Refused(Exception):
    """What a user asked for cannot be done, in a sentence for that user."""


def check_path(path: Any) -> list:
    if not isinstance(path, list) or len(path) > DEPTH_MAX:
        raise Refused("Invalid path.")
    for key in path:
        if not isinstance(key, (str, int)):
            raise Refused("Invalid path.")
    return path


def check_name(name: Any) -> str:
    """A name that users may give: one that is also a file's."""
    name = name.strip() if isinstance(name, str) else ""
    if not name or name in (".", ".."):
        raise Refused("Give it a name.")
    if len(name) > NAME_MAX:
        raise Refused("That name is too long: %d characters at most." % NAME_MAX)
    if "/" in name or "\n" in name or "\0" in name:
        raise Refused("A name cannot contain a slash or a newline.")
    return name


class Things:
    def __init__(self, root: Any, folder: Any) -> None:
        self.root, self.folder = root, folder
        self.servers: Any = None  # the desktop's served.Servers
        # What undo puts back: (what, steps, (old path, new path) or None). A step is (folder, name,
        # value before, state after).
        self.undone: list[Any] = []
        self.spare_layout: dict[str, Any] = {}  # while `root` is refused

    def refusal(self) -> str:
        """Why `root` cannot be used, as after a crash of the interpreter; or empty."""
        try:
            self.root.__contains__("desktop")
        except RuntimeError as error:
            return str(error)
        return ""

    def is_folder(self, value: Any) -> bool:
        return isinstance(value, self.folder)

    def look(self, holder: Any, key: Any) -> Any:
        """What `holder` has by that name, or GONE. Runs what programs define, so it may raise."""
        if self.is_folder(holder):
            return held(holder, key) if key in holder else GONE
        if isinstance(holder, dict):
            return holder.get(key, GONE)
        if isinstance(holder, (list, tuple)):
            return holder[key] if isinstance(key, int) and 0 <= key < len(holder) else GONE
        if served := self.servers.find(holder, opens=True):
            return served.members.get(key, GONE)
        return getattr(holder, key, GONE) if isinstance(key, str) else GONE

    def find(self, path: Any) -> Any:
        value = self.root
        for key in check_path(path):
            value = self.look(value, key)
            if value is GONE:
                raise Refused("%s no longer exists." % key)
        return value

    def check_local(self, path: list) -> None:
        """Refuse to change what is only a copy of another process's value."""
        if any(self.servers.find(self.find(path[:end])) for end in range(1, len(path))):
            raise Refused("That belongs to another process. Change it by calling a method.")

    def find_folder(self, path: Any) -> Any:
        folder = self.find(path)
        if not self.is_folder(folder):
            raise Refused("That is not a folder.")
        return folder

    def items(self, folder: Any) -> Any:
        """What a folder has, in the order of the names."""
        for name in folder.keys():
            value = self.look(folder, name)
            if value is not GONE:
                yield name, value

    def store(self, holder: Any, key: Any, value: Any) -> None:
        if type(value) is file and not self.is_folder(holder):
            value = value.value()  # only folders keep files
        try:
            if self.is_folder(holder) or isinstance(holder, (dict, list)):
                holder[key] = value
            else:
                setattr(holder, key, value)
        except (AttributeError, TypeError) as error:
            raise Refused("That cannot be changed: %s." % error)

    def change(self, what: str, steps: list, moved: Any = None) -> None:
        """Carry out steps (folder, name, value or GONE), which one undo takes back together.
        `moved`: the old path and the new one, where a thing only went elsewhere."""
        for holder, name, _ in steps:
            if holder is self.root and name[:1] == "/" and name not in holder.keys():
                raise Refused("%s is a system folder, and cannot be moved or deleted." % name)
        record = []
        for holder, name, value in steps:
            before = self.look(holder, name)
            if value is GONE:
                del holder[name]
            else:
                self.store(holder, name, value)
            record.append((holder, name, before, state(self.look(holder, name))))
        self.undone.append((what, record, moved))
        del self.undone[:-UNDO_MAX]

    def undo(self) -> tuple:
        """Take the last step back; what it was, and `moved` of it."""
        if not self.undone:
            raise Refused("There is nothing to undo.")
        what, record, moved = self.undone[-1]
        for holder, name, before, after in record:
            if not is_same(state(self.look(holder, name)), after):
                self.undone.pop()
                raise Refused("%s has changed since, and stays as it is." % name)
        self.undone.pop()
        for holder, name, before, after in reversed(record):
            if before is not GONE:
                self.store(holder, name, before)
            elif name in holder:
                del holder[name]
        return what, moved

    def free_name(self, folder: Any, name: str) -> str:
        """`name`, or `name 2` and so on if that is taken: before its ending, if it has one."""
        stem, dot, ending = name.rpartition(".")
        if not stem:
            stem, dot, ending = name, "", ""
        number, free = 1, name
        while free in folder:
            number += 1
            free = "%s %d%s%s" % (stem, number, dot, ending)
        return free

    def move(self, path: list, into: Any, name: Any) -> str:
        """Also renames. A folder never goes into itself."""
        name, source, target = check_name(name), self.find_folder(path[:-1]), self.find_folder(into)
        value = self.find(path)
        if source is target and name == path[-1]:
            return name
        if name in target:
            raise Refused("%s already exists." % name)
        if self.is_folder(value) and into[: len(path)] == path:
            raise Refused("A folder cannot be moved into itself.")
        steps = [(source, path[-1], GONE), (target, name, value)]
        what = "renaming" if source is target else "move"
        self.change("%s of %s" % (what, path[-1]), steps, (path, into + [name]))
        return name

    def copy(self, path: list, into: Any) -> str:
        value, target = self.find(path), self.find_folder(into)
        name = self.free_name(target, check_name(str(path[-1])))
        self.change("copying of %s" % path[-1], [(target, name, self.copy_of(value, DEPTH_MAX))])
        return name

    def copy_of(self, value: Any, depth: int) -> Any:
        """Folders, lists and dicts are copied with what they hold; other objects are shared, as a
        copy of a thread or a socket means nothing."""
        if depth == 0:
            raise Refused("That is too deep to be copied.")
        if self.is_folder(value):
            made = self.folder()
            for name, thing in self.items(value):
                made[name] = self.copy_of(thing, depth - 1)
            return made
        if type(value) is file:
            return self.servers.find(value).proxy if value.socket() else value.copy()
        if type(value) is list:
            return [self.copy_of(thing, depth - 1) for thing in value]
        if type(value) is dict:
            return {name: self.copy_of(thing, depth - 1) for name, thing in value.items()}
        return value

    def delete(self, paths: Any) -> None:
        """Several at once, as one step."""
        if not isinstance(paths, list) or not paths:
            raise Refused("Nothing is selected.")
        steps = []
        for path in paths:
            self.find(path)
            steps.append((self.find_folder(path[:-1]), path[-1], GONE))
        first = paths[0][-1] if len(paths) == 1 else "%d items" % len(paths)
        self.change("deletion of %s" % first, steps)
