"""The names that the module `eidolon` has in every Python process."""

from __future__ import annotations

import contextlib
import os
import stat
import sys

from _rpc import access, client, codec, errors, references, sockets, turns
from _rpc.errors import CallError, Lost

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from typing import Any

__all__ = ["CallError", "Lost", "alarms", "application", "call_at", "connect", "grant", "revoke",
           "root", "serve", "token"]


def application(name: str | None = None) -> None:
    """Give the calling package or project one turn, a lasting event loop, and records by value."""
    turns.declare(sys._getframe(1).f_globals)


def call_at(*arguments: object) -> Any:
    """Alarms exist only in the process that all sessions share."""
    raise RuntimeError("alarms exist only in sessions, and this program has a process of its own; "
                       "call a method of an object below root that sets or lists them")


alarms = call_at


def connect(address: str | os.PathLike[str], timeout: float | None = None) -> Any:
    """A proxy for the object with this path or token. `timeout` bounds each call, in seconds."""
    text = os.fspath(address)
    return client.Proxy(text if codec.TOKEN.fullmatch(text) else os.path.abspath(text), timeout)


def serve(path: str | os.PathLike[str], target: object, mode: int = 0o600,
          upgrade: Callable[[Any], object] | None = None) -> None:
    """Answer calls at `path` until a new version replaces this server.

    With `upgrade`, replace a server that has the name: `upgrade(state)` gets its state first."""
    from _rpc import service

    service.serve(os.path.abspath(path), target, mode, upgrade)


def grant(target: Any, names: Iterable[str] | None = None) -> Any:
    """A new reference, which can be revoked alone. It permits only `names`, if given."""
    if isinstance(names, str):
        raise TypeError("names must be a list of strings")
    listed = None if names is None else list(names)
    if type(target) is client.Proxy:
        result = client.call(target, "rpc.grant", [] if listed is None else [listed])
        return client.Proxy(client.token_in(result))
    try:
        access.interface_of(target).check_reachable()
        return client.Proxy(references.grant(target, os.geteuid(), listed).token)
    except errors.Refusal as refusal:
        raise errors.exception_for(refusal.code, str(refusal)) from None


def token(target: object) -> str:
    """A reference as text, for `connect` or `eidolon call`. Whoever knows it can call."""
    return client.token_of(target, os.geteuid())


def revoke(target: Any = None, *, user: int | None = None) -> None:
    """End one reference, all references to an object, or all that a user ID has received here."""
    if (target is None) == (user is None):
        raise TypeError("revoke() takes a reference, an object or user=, and only one of them")
    if type(target) is str:
        target = connect(target)
    if user is not None:
        references.revoke(references.tokens_of(lambda reference: reference.user == user))
    elif type(target) is not client.Proxy:
        references.revoke(references.tokens_of(lambda reference: reference.target is target))
    elif client.is_path(target._address):
        client.call(target, "rpc.revoke", [])
    else:
        if target._address not in references.table:
            client.call(target, "rpc.release", [])
        references.revoke([target._address])


class Names:
    """A directory outside the interpreter of sessions. Its objects are proxies."""

    __slots__ = ("_path",)

    def __init__(self, path: str) -> None:
        self._path = path

    def __repr__(self) -> str:
        return f"<objects in {self._path}>"

    def __iter__(self) -> Iterator[str]:
        return iter(sorted(os.listdir(self._path)))

    def __getitem__(self, name: str) -> Any:
        path = os.path.join(self._path, name)
        try:
            mode = os.stat(path).st_mode
        except FileNotFoundError:
            if not sockets.has_unlisted_objects(self._path):
                raise KeyError(name) from None
            mode = stat.S_IFSOCK
        if not stat.S_ISDIR(mode) and not stat.S_ISSOCK(mode):
            raise TypeError(f"{path} is a file; read it with open()")
        return Names(path) if stat.S_ISDIR(mode) else client.Proxy(path)

    def __getattr__(self, name: str) -> Any:
        if not name.startswith("_"):
            with contextlib.suppress(KeyError):
                return self[name]
        raise AttributeError(f"there is no object {name!r} in this directory")


root = Names("/")
