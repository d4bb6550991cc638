"""Finds the object that a connection to the interpreter is for. See `calls`."""

from __future__ import annotations

import functools
import json
import os

from _rpc import access, client, errors, limits, requests, server

from _sessions import folders, nodes, tree

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

PAGE_BYTES = limits.MESSAGE_BYTES // 32


def gone() -> errors.Refusal:
    return errors.Refusal(errors.GONE, "there is no such object")


def require_objects() -> None:
    if reason := tree.refusal():
        raise errors.Refusal(errors.GONE, reason)


def entry_of(inode: int) -> tuple[tree.Directory, str] | None:
    """Follows a socket that has been renamed, or that a control loop has made."""
    directory = folders.owner_of(inode)
    if directory is not None and inode in folders.marks:
        folders.is_marked(directory, folders.marks[inode])
    elif folders.copies is not None and folders.copies.has_record(inode):
        for path in nodes.find({inode}).values():
            folders.follow_stray(path)
    directory = folders.owner_of(inode)
    return (directory, folders.marks[inode]) if directory and inode in folders.marks else None


def object_in(directory: tree.Directory | None, name: str) -> object:
    """It does not look the name up again, since a user may have renamed sockets meanwhile."""
    value = directory._objects.get(name, nodes.NOTHING) if directory else nodes.NOTHING
    if value is nodes.NOTHING:
        raise gone()
    return value


def find_by_socket(inode: int) -> object:
    def find() -> tuple[tree.Directory, str, object]:
        entry = entry_of(inode)
        if entry is None:
            raise gone()
        return *entry, object_in(*entry)

    require_objects()
    directory, name, value = folders.change(find)
    if folders.copies is not None:
        value = folders.copies.current(directory, name, value)
    if value is nodes.NOTHING or directory._marks.get(name) != inode:
        raise gone()
    return value


def find_by_name(directory_inode: int, name: str) -> object:
    """An object that has no socket."""
    require_objects()
    directory = folders.owner_of(directory_inode)
    if directory is not None:
        folders.is_marked(directory, name)
    return object_in(directory, name)


def descriptions_below(top: str) -> Iterator[str]:
    """Each as JSON. It leaves out what would have to wait for another process."""
    top = os.path.join(top, "")
    known_classes: dict[type, Any] = {}
    for directory in folders.change(lambda: list(folders.known_below(tree.root))):
        path = folders.path_of(directory) if directory._objects else None
        if path is None or not path.startswith(top):
            continue
        folders.change(folders.follow_marks, directory)
        for name in sorted(directory._objects):
            value = directory._objects.get(name, nodes.NOTHING)
            is_shared = folders.copies and directory._marks.get(name) in folders.copies.known
            if value is nodes.NOTHING or type(value) is client.Proxy or is_shared:
                continue
            try:
                interface = access.interface_of(value)
                interface.check_reachable()
                if type(interface) is access.Interface:
                    interface.known_classes = known_classes
                description = interface.describe(lambda name: True)
            except Exception as error:
                description = {"error": errors.to_json(error)["message"]}
            yield json.dumps({"path": path + name, **description})


class Catalog:
    """The object of the listener's own name, for `eidolon object list`."""

    _rest: Iterator[str] = iter(())

    def first_page(self, directory: str) -> list[str]:
        require_objects()
        self._rest = descriptions_below(directory)
        return self.next_page()

    def next_page(self) -> list[str]:
        page, size = [], 0
        while size < PAGE_BYTES and (description := next(self._rest, "")):
            page.append(description)
            size += len(description)
        return page


def greet(connection: Any) -> Any:
    address = connection.socket.getsockname()
    if isinstance(address, str):
        catalog = Catalog()
        return requests.Caller(connection.user, lambda: catalog)
    inode, _, name = os.fsdecode(address[1:]).partition("/")
    return requests.Caller(connection.user, functools.partial(find_by_name, int(inode), name)
                           if name else functools.partial(find_by_socket, int(inode)))


def serve(listener: Any) -> None:
    server.instance().add_listener(listener, greet)
