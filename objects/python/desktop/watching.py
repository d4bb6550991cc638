"""What browsers watch, and what of it they are still to be told.

A watched thing is a table of keys and values, and `head`, what it is itself. What differs when it
is looked at is to be told to each who watches it. Nothing queues up here: who takes no more now is
told later, what is true then."""

from __future__ import annotations

from __future__ import annotations

import json

from .files import file_of, is_same, state
from .limits import FRAME_BYTES_MAX, WATCHED_MAX
from .plots import now_ms
from .shown import bytes_of
from .things import Refused

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

FRAME_REST_BYTES_MAX = 1000  # of a frame besides its head and its items


def _json(truth: bool) -> str:
    return "true" if truth else "false"


def _is_same_text(old: Any, new: Any) -> bool:
    """Also when another object holds it now."""
    if old is None or new is None:
        return old is new
    if is_same(old, new):
        return True
    return is_same(state(old[0]), old) and file_of(old[0]) == file_of(new[0])


class _Client:
    """What one browser is still to be told of one thing."""

    def __init__(self) -> None:
        self.anew = True  # forget what you know of it
        self.keys: dict[Any, bool] = {}


class Watched:
    def __init__(self, path: Any) -> None:
        self.path, self.rev = path, 0
        self.clients: dict[int, _Client] = {}
        self.head: Any = None
        self.items: dict[Any, Any] = {}
        self.text: Any = None  # its state, to see whether it is still the same; None: no text


class Watching:
    """`look(path)` gives (head, items, text's state or None) of a path, whatever became of it."""

    def __init__(self, send: Any, look: Any) -> None:
        self.send, self.look = send, look
        self.watched: dict[str, Watched] = {}
        self.rev = 0

    def begin(self, client: int, path: Any) -> None:
        if sum(client in watched.clients for watched in self.watched.values()) >= WATCHED_MAX:
            raise Refused("This page watches too much at once. Close some windows.")
        watched = self.watched.setdefault(json.dumps(path), Watched(path))
        self.refresh(watched)
        told = watched.clients[client] = _Client()
        told.keys = {key: True for key in watched.items}
        self._tell(client, watched, {})

    def end(self, client: int, path: Any) -> None:
        self._leave(client, json.dumps(path))

    def _leave(self, client: int, key: str) -> None:
        watched = self.watched.get(key)
        if watched:
            watched.clients.pop(client, None)
            if not watched.clients:
                del self.watched[key]

    def gone(self, client: int) -> None:
        for key in list(self.watched):
            self._leave(client, key)

    def ready(self, client: int) -> None:
        """The browser takes frames again."""
        for watched in list(self.watched.values()):
            told = watched.clients.get(client)
            if told and (told.anew or told.keys) and not self._tell(client, watched, {}):
                return

    def refresh(self, watched: Watched, edit: Any = None, editor: Any = None) -> None:
        """Look, and tell what has changed. `edit`: how its text became what it is now, by `editor`,
        who knows."""
        head, items, text = self.look(watched.path)
        old = watched.items
        changed = [key for key, item in items.items() if old.get(key) != item]
        changed += [key for key in old if key not in items]
        same = not edit and _is_same_text(watched.text, text)
        if same and not changed and head == watched.head:
            watched.text = text
            return
        self.rev += 1
        extra = {"edit": edit, "was": watched.rev} if edit else {}
        watched.rev = self.rev
        watched.head, watched.items, watched.text = head, items, text
        for client in list(watched.clients):
            told = watched.clients[client]
            if client == editor:
                continue
            complete = not told.anew and not told.keys
            for key in changed:
                told.keys[key] = True
            if not self._tell(client, watched, extra if complete else {}):
                told.anew = True

    def _tell(self, client: int, watched: Watched, extra: dict) -> bool:
        """In as many frames as it takes. False: the browser takes no more now."""
        told = watched.clients[client]
        while True:
            message = {"path": watched.path, "rev": watched.rev, "head": watched.head,
                       "now": now_ms()}
            head = json.dumps(dict(message, **extra))
            if len(bytes_of(head)) > FRAME_BYTES_MAX - FRAME_REST_BYTES_MAX:
                head = json.dumps(message)  # who is not told the edit reads the text anew
            letters: list[str] = []
            keys: list[Any] = []
            size = len(bytes_of(head)) + FRAME_REST_BYTES_MAX
            for key in told.keys:
                item = json.dumps([key, watched.items.get(key)])
                size += len(bytes_of(item)) + 2
                if size > FRAME_BYTES_MAX and keys:
                    break
                letters.append(item)
                keys.append(key)
            more = len(keys) < len(told.keys)
            rest = ', "more": %s, "all": %s, "items": [' % (_json(more), _json(told.anew))
            if not self.send(client, head[:-1] + rest + ", ".join(letters) + "]}"):
                return False
            told.anew = False
            for key in keys:
                del told.keys[key]
            if not more:
                return True

    def refresh_all(self) -> None:
        for watched in list(self.watched.values()):
            self.refresh(watched)

    def touched(self, path: list) -> None:
        """The thing at `path` was changed: look at it, and at what it is in."""
        for key in (json.dumps(path), json.dumps(path[:-1])):
            if key in self.watched:
                self.refresh(self.watched[key])
