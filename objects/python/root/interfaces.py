"""The access rules (objects/python/rpc/access.py) for a Directory and for a control loop's objects.

A Directory's files are read and written as root. So a caller never gets `root` itself, follows no
symbolic link, and uses no directory in whose path another user could put one."""

from __future__ import annotations

import os
import stat

from _rpc import access, errors, limits

from _sessions import folders, imports, nodes, tree

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from typing import Any


def is_protected(path: str) -> bool:
    """Whether only root can change this directory, and where its path leads."""
    names = path.rstrip("/").split("/")
    for count in range(1, len(names) + 1):
        status = os.lstat("/".join(names[:count]) or "/")
        is_sticky = count < len(names) and status.st_mode & stat.S_ISVTX
        if status.st_uid != 0 or status.st_mode & (stat.S_IWGRP | stat.S_IWOTH) and not is_sticky:
            return False
    return True


class Directory:
    """What a caller sees of a tree.Directory."""

    def __init__(self, directory: tree.Directory) -> None:
        self._directory = directory

    def _checked(self, name: str) -> str:
        if not access.is_public(name):
            raise errors.Refusal(errors.NO_METHOD, "a name is a string that does not begin with _")
        if os.path.islink(folders.place_of(self._directory, name) or ""):
            raise errors.Refusal(errors.DENIED, f"{name!r} is a symbolic link")
        return name

    def _file_bytes(self, name: str) -> int:
        path = folders.place_of(self._directory, name)
        return os.path.getsize(path) if path and os.path.isfile(path) else 0

    def _check_size(self, names: list[str]) -> None:
        if sum(self._file_bytes(self._checked(name)) for name in names) > limits.MESSAGE_BYTES:
            raise errors.Refusal(errors.LIMIT, f"that is more than {limits.MESSAGE_BYTES} bytes")

    def __getitem__(self, name: str) -> Any:
        self._check_size([name])
        return self._directory[name]

    def __setitem__(self, name: str, value: object) -> None:
        self._directory[self._checked(name)] = value

    def __delitem__(self, name: str) -> None:
        del self._directory[self._checked(name)]

    def __contains__(self, name: str) -> bool:
        return self._checked(name) in self._directory

    def __iter__(self) -> Iterator[str]:
        return iter(self.keys())

    def __len__(self) -> int:
        return len(self.keys())

    def keys(self) -> list[str]:
        return list(filter(access.is_public, tree.names_in(self._directory)))

    def items(self) -> list[tuple[str, Any]]:
        self._check_size(names := self.keys())
        return [(name, self._directory[name]) for name in names]

    def values(self) -> list[Any]:
        return [value for _, value in self.items()]

    def get(self, name: str, default: object = None) -> Any:
        return self[name] if name in self else default


class DirectoryInterface(access.Interface):
    def __init__(self, target: tree.Directory) -> None:
        super().__init__(Directory(target))
        self.directory = target

    def check_reachable(self) -> None:
        path = folders.path_of(self.directory)
        if self.directory is tree.root:
            raise errors.Refusal(errors.DENIED, "root is never given to a caller")
        if path is not None and not is_protected(path):
            raise errors.Refusal(errors.DENIED, "users other than root can change this directory "
                                 "or one above it, so a reference cannot lead to it")

    def check_exportable(self) -> None:
        try:
            self.check_reachable()
        except errors.Refusal as refusal:
            raise TypeError(str(refusal)) from None

    def has_items(self) -> bool:
        return True

    def may_call(self, name: str) -> bool:
        """An entry hides the method of its name, as in Python."""
        return super().may_call(name) and name not in self.directory

    def method(self, name: str) -> Any:
        subclass = access.Interface(self.directory)
        return subclass.method(name) if subclass.may_call(name) else super().method(name)

    def rpc_get(self, name: str, /) -> Any:
        if name not in self.target:
            raise self.unknown("attribute", name)
        return self.target[name]

    def rpc_set(self, name: str, value: object, /) -> None:
        self.target[name] = value

    def attribute_names(self) -> Iterable[str]:
        return list(self.target.keys())

    def shown(self, name: str) -> Any:
        if os.path.islink(folders.place_of(self.directory, name) or ""):
            return {"$summary": "symbolic link"}
        if (size := self.target._file_bytes(name)) > limits.DESCRIBED_BYTES:
            return {"$summary": f"file of {size}"}
        value = tree.look(self.directory, name)
        return access.preview(None if value is nodes.NOTHING else value)

    def describe(self, permits: Callable[[str], bool]) -> dict[str, Any]:
        description: dict[str, Any] = super().describe(permits)
        subclass = access.Interface(self.directory)
        description["class"] = subclass.kind.__name__
        description["methods"] += filter(permits, subclass.class_names()[0])
        description["parameters"].update(subclass.permitted_parameters(permits))
        return description


class RemoteInterface(access.Interface):
    """The process that has the object applies the rules."""

    def method(self, name: str) -> Any:
        do = imports.own_part("remote").do
        return lambda *arguments, **keywords: do(self.target, "rpc", name, arguments, keywords)

    def describe(self, permits: Callable[[str], bool]) -> dict[str, Any]:
        whole = self.method("rpc.describe")()
        return {"class": whole["class"], "methods": list(filter(permits, whole["methods"])),
                **{member: {name: value for name, value in whole[member].items() if permits(name)}
                   for member in ("parameters", "values")}}


access.special.update({"_sessions.tree.Directory": DirectoryInterface,
                       "_sessions.remote.Remote": RemoteInterface})
