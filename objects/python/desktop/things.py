"""Finds things by their paths, and puts, moves and deletes them so that each action can be undone.

A path is a list of names from `root` on: entries of a Directory, attributes of an object, keys of a
dict, places in a list."""

from __future__ import annotations

from typing import Any

from .files import file, held, is_same, state
from .limits import DEPTH_MAX, NAME_BYTES_MAX, NAME_MAX, UNDO_MAX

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
    if len(name) > NAME_MAX or len(name.encode()) > NAME_BYTES_MAX:
        raise Refused(f"That name is too long: at most {NAME_MAX} characters, and {NAME_BYTES_MAX} "
                      "bytes as UTF-8.")
    if "/" in name or "\n" in name or "\0" in name:
        raise Refused("A name cannot contain a slash or a newline.")
    return name


def followed(path: list, old: list, new: list) -> list:
    """Where `path` is after a move from `old` to `new`."""
    return new + path[len(old):] if path[:len(old)] == old else path


class Step:
    """The value at `path` was `before`, and is in the state `after`. `origin`: it was moved from
    that path."""

    def __init__(self, path: list, before: Any, after: tuple, origin: list | None = None) -> None:
        self.path, self.before, self.after, self.origin = path, before, after, origin


class Action:
    """The steps that one undo takes back: those of all requests of a page with the same `name`."""

    def __init__(self, page: Any, name: Any, what: str) -> None:
        self.page, self.name, self.what, self.count = page, name, what, 1
        self.steps: list[Step] = []


class Things:
    def __init__(self, root: Any, folder: Any) -> None:
        self.root, self.folder = root, folder
        self.servers: Any = None  # the desktop's served.Servers
        self.getters: Any = None  # and its getters.Getters
        self.on_move: Any = None  # is called with the old path and the new one
        self.actor: tuple = None, None  # the page of the current request, and its action's name
        self.undone: list[Action] = []  # what can be undone, oldest first
        self.spare_layout: dict[str, Any] = {}  # while `root` is refused

    def refusal(self) -> str:
        """Why `root` cannot be used, as after a crash of the interpreter; or empty."""
        try:
            self.root.__contains__("desktop")
        except RuntimeError as error:
            return str(error)
        return ""

    def is_directory(self, value: Any) -> bool:
        return isinstance(value, self.folder)

    def look(self, holder: Any, key: Any) -> Any:
        """What `holder` has by that name, or GONE. Runs what programs define, so it may raise."""
        if self.is_directory(holder):
            return held(holder, key) if key in holder else GONE
        if isinstance(holder, dict):
            return holder.get(key, GONE)
        if isinstance(holder, (list, tuple)):
            return holder[key] if isinstance(key, int) and 0 <= key < len(holder) else GONE
        if served := self.servers.find(holder, opens=True):
            return served.members.get(key, GONE)
        return self.getters.attribute(holder, key, GONE) if isinstance(key, str) else GONE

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

    def find_directory(self, path: Any) -> Any:
        found = self.find(path)
        if not self.is_directory(found):
            raise Refused("That is not a folder.")
        return found

    def items(self, folder: Any) -> Any:
        """What a folder has, in the order of the names."""
        for name in folder.keys():
            value = self.look(folder, name)
            if value is not GONE:
                yield name, value

    def store(self, holder: Any, key: Any, value: Any) -> None:
        if type(value) is file and not self.is_directory(holder):
            value = value.value()  # only folders keep files
        try:
            if self.is_directory(holder) or isinstance(holder, (dict, list)):
                holder[key] = value
            else:
                setattr(holder, key, value)
        except (AttributeError, TypeError) as error:
            raise Refused("That cannot be changed: %s." % error)

    def _at(self, path: list) -> Any:
        try:
            return self.find(path)
        except Refused:
            return GONE

    def _holder(self, path: list) -> Any:
        """The directory in which the last name of `path` may be changed."""
        holder, name = self.find_directory(path[:-1]), path[-1]
        if holder is self.root and name[:1] == "/" and name not in holder.keys():
            raise Refused("%s is a system folder, and cannot be moved or deleted." % name)
        return holder

    def _record(self, what: str, steps: list[Step]) -> None:
        page, name = self.actor
        known = [one for one in self.undone if name and (one.page, one.name) == self.actor]
        action = known[0] if known else Action(page, name, what)
        action.steps += steps
        if known:
            action.count += 1
            action.what = f"{what.partition(' of ')[0]} of {action.count} items"
        else:
            self.undone = [*self.undone, action][-UNDO_MAX:]

    def change(self, what: str, changes: list) -> None:
        """Carry out changes (path, value or GONE) in directories, as part of the current action."""
        steps: list[Step] = []
        holders = [self._holder(path) for path, _ in changes]
        try:
            for holder, (path, value) in zip(holders, changes):
                before = self.look(holder, path[-1])
                if value is GONE:
                    del holder[path[-1]]
                else:
                    self.store(holder, path[-1], value)
                steps.append(Step(path, before, state(self.look(holder, path[-1]))))
            for step in steps:  # the list grows by the contents of new directories
                if self.is_directory(step.after[0]):
                    steps += [Step(step.path + [name], GONE, state(value))
                              for name, value in self.items(step.after[0])]
        finally:
            if steps:
                self._record(what, steps)

    def _check_unchanged(self, step: Step, paths: set) -> None:
        """Refuse an undo that would destroy later work. `paths`: those of the action's steps."""
        now = self._at(step.path)
        if step.origin:
            self._check_move(step.path, step.origin)
            is_unchanged = now is step.after[0]
        elif self.is_directory(now) and now is step.after[0]:
            is_unchanged = all((*step.path, name) in paths for name in now.keys())
        else:
            is_unchanged = step.after[0] is GONE or is_same(state(now), step.after)
        if not is_unchanged:
            raise Refused("%s has changed since, and stays as it is." % step.path[-1])

    def undo(self) -> str:
        """Take back the page's action of the current name, or else its last one: all of it or
        nothing. Returns what it was."""
        page, name = self.actor
        own = [one for one in self.undone if one.page == page and name in (None, one.name)]
        if not own:
            raise Refused("There is nothing to undo.")
        action = own[-1]
        self.undone.remove(action)
        paths = {tuple(step.path) for step in action.steps}
        for step in action.steps:
            self._check_unchanged(step, paths)
        for step in reversed(action.steps):
            holder, name = self._at(step.path[:-1]), step.path[-1]
            if step.origin:
                self._move(step.path, step.origin)
            elif step.before is GONE:
                del holder[name]
            elif step.after[0] is not GONE:
                self.store(holder, name, step.before)
            else:  # the only copy returns even if its name is taken or its directory is gone
                holder = holder if self.is_directory(holder) else self.root
                free = self.free_name(holder, name)
                self.store(holder, free, step.before)
                action.what += f", as {free}" if free != name else ""
        return action.what

    def free_name(self, folder: Any, name: str) -> str:
        """`name`, or `name 2` and so on if that is taken: before its ending, if it has one."""
        stem, dot, ending = name.rpartition(".")
        if not stem:
            stem, dot, ending = name, "", ""
        number, free = 1, name
        while free in folder:
            number += 1
            free = "%s %d%s%s" % (stem, number, dot, ending)
            while len(free.encode()) > NAME_BYTES_MAX:
                free = free[1:]
        return free

    def _check_move(self, old: list, new: list) -> None:
        self.find(old)
        self._holder(old)
        if new[-1] in self.find_directory(new[:-1]):
            raise Refused("%s already exists." % new[-1])
        if new[:len(old)] == old:
            raise Refused("A folder cannot be moved into itself.")

    def _move(self, old: list, new: list) -> None:
        source, target, value = self.find(old[:-1]), self.find(new[:-1]), self.find(old)
        del source[old[-1]]
        try:
            self.store(target, new[-1], value)
        except BaseException:
            self.store(source, old[-1], value)
            raise
        for step in (step for action in self.undone for step in action.steps):
            step.path = followed(step.path[:-1], old, new) + step.path[-1:]
            if step.origin:
                step.origin = followed(step.origin[:-1], old, new) + step.origin[-1:]
        self.on_move(old, new)

    def move(self, path: list, into: list, name: Any) -> str:
        """Also renames."""
        name = check_name(name)
        new = into + [name]
        if new != path:
            self._check_move(path, new)
            self._move(path, new)
            what = "renaming" if into == path[:-1] else "move"
            self._record(f"{what} of {path[-1]}", [Step(new, GONE, state(self.find(new)), path)])
        return name

    def copy(self, path: list, into: list) -> str:
        value, target = self.find(path), self.find_directory(into)
        name = self.free_name(target, check_name(str(path[-1])))
        self.change("copying of %s" % path[-1], [(into + [name], self.copy_of(value, DEPTH_MAX))])
        return name

    def copy_of(self, value: Any, depth: int) -> Any:
        """Folders, lists and dicts are copied with what they hold; other objects are shared, as a
        copy of a thread or a socket means nothing."""
        if depth == 0:
            raise Refused("That is too deep to be copied.")
        if self.is_directory(value):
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
        """Several at once, as one action."""
        if not isinstance(paths, list) or not paths:
            raise Refused("Nothing is selected.")
        for path in paths:
            self.find(path)
        first = paths[0][-1] if len(paths) == 1 else "%d items" % len(paths)
        self.change("deletion of %s" % first, [(path, GONE) for path in paths])
