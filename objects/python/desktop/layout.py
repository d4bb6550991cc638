"""Windows, and where icons lie: ordinary objects below `root.desktop`, so programs may change them.
Whatever those left there is read with care: what is no window is not shown."""

from __future__ import annotations

import json
from typing import Any

from .limits import PLACES_MAX, WINDOW_BYTES_MAX, WINDOWS_MAX
from .things import Refused, Things, followed


def _table(things: Things, name: str) -> dict:
    """root.desktop.NAME, made anew if it is missing or no dict."""
    if things.refusal():
        return things.spare_layout.setdefault(name, {})
    root = things.root
    if "desktop" not in root or not things.is_directory(root["desktop"]):
        root["desktop"] = things.folder()
    desktop = root["desktop"]
    if name not in desktop or not isinstance(desktop[name], dict):
        desktop[name] = {}
    return desktop[name]


def windows(things: Things) -> list:
    pairs = _table(things, "windows").items()
    return [(name, dict(w)) for name, w in pairs if isinstance(name, str) and isinstance(w, dict)]


def places(things: Things) -> list:
    pairs = _table(things, "places").items()
    return [(name, list(at)) for name, at in pairs if isinstance(at, (list, tuple))]


def set_window(things: Things, name: Any, value: Any) -> str:
    """Open (`name` None), change or close (`value` None) a window; its name."""
    table = _table(things, "windows")
    if value is None:
        table.pop(name, None)
        return name
    if not isinstance(value, dict) or len(json.dumps(value)) > WINDOW_BYTES_MAX:
        raise Refused("Invalid window.")
    if name is None:
        if len(table) >= WINDOWS_MAX:
            raise Refused("There are %d windows. Close one first." % WINDOWS_MAX)
        number = 1
        while "w%d" % number in table:
            number += 1
        name = "w%d" % number
    elif name not in table:
        raise Refused("That window is closed.")
    table[name] = dict(table.get(name, {}), **value)
    return name


def set_places(things: Things, moved: Any) -> None:
    """{name: [column, row], or None: wherever there is room}"""
    table = _table(things, "places")
    if not isinstance(moved, dict):
        raise Refused("Invalid icon positions.")
    for name, at in moved.items():
        if at is None:
            table.pop(name, None)
        elif isinstance(at, list) and len(at) == 2 and all(isinstance(n, int) for n in at):
            table[name] = at
    if len(table) > PLACES_MAX:
        for name in [name for name in table if name not in things.root]:
            del table[name]


def follow(things: Things, old: list, new: list) -> None:
    """A thing went from one path to another: its windows, and those of what is in it, go along, and
    its icon stays where it lies."""
    for window in _table(things, "windows").values():
        path = window.get("path") if isinstance(window, dict) else None
        if isinstance(path, list):
            window["path"] = followed(path, old, new)
    table = _table(things, "places")
    if len(old) == len(new) == 1 and old[0] in table:
        table[new[0]] = table.pop(old[0])
