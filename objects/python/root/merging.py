"""What another process has changed in its copy of an object is done to ours, in place: so names for
it stay good, and what was changed here meanwhile stays, too. Of two changes to one entry theirs
counts."""

from __future__ import annotations

import collections

from _sessions import values

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

DEPTH_MAX = 32


def is_same(one: Any, other: Any) -> bool:
    if type(one) is not type(other):
        return False
    if one is other or type(one) in values.PLAIN:
        return bool(one is other or one == other)
    try:
        return (one == other) is True or values.pack(one) == values.pack(other)
    except Exception:
        return False


def begins_with(items: list[Any], first: list[Any]) -> bool:
    return len(items) >= len(first) and all(map(is_same, items, first))


def merged_items(mine: list[Any], base: list[Any], theirs: list[Any]) -> list[Any]:
    if len(mine) == len(base) == len(theirs):
        return [own if is_same(old, new) else new for own, old, new in zip(mine, base, theirs)]
    if begins_with(theirs, base):
        return mine + theirs[len(base):]
    return theirs + mine[len(base):] if begins_with(mine, base) else theirs


def has_only_attributes(kind: type) -> bool:
    return all(one.__flags__ & values.HEAP_TYPE and not {
        "__slots__", "__reduce__", "__reduce_ex__", "__getstate__"} & vars(one).keys()
        for one in kind.__mro__[:-1]) or kind.__name__ == "SimpleNamespace"


def merge_entries(mine: Any, base: Any, theirs: Any, seen: set[int], depth: int) -> None:
    for key in [key for key in base if key not in theirs]:
        mine.pop(key, None)
    for key, new in theirs.items():
        if key in mine and key in base:
            mine[key] = merged(mine[key], base[key], new, seen, depth + 1)
        elif key not in base or not is_same(base[key], new):
            mine[key] = new
    for key in theirs if base is mine and list(mine) != list(theirs) else ():
        mine[key] = mine.pop(key)


def merged(mine: Any, base: Any, theirs: Any, seen: set[int], depth: int = 0) -> Any:
    """`mine`, or what takes its place. `base`: what both were, perhaps `mine` itself. Calls itself
    DEPTH_MAX deep."""
    kind = type(mine)
    if values.is_fixed(mine) or {type(base), type(theirs)} != {kind} or depth > DEPTH_MAX:
        return mine if is_same(base, theirs) else theirs
    if id(mine) in seen:  # it has two places, and is as the first one wants it
        return mine if is_same(mine, theirs) else theirs
    seen.add(id(mine))
    if isinstance(mine, dict) and kind.__module__ in ("builtins", "collections"):
        merge_entries(mine, base, theirs, seen, depth)
    elif kind in (list, bytearray):
        mine[:] = merged_items(list(mine), list(base), list(theirs))
    elif kind is collections.deque:
        items = merged_items(list(mine), list(base), list(theirs))
        mine.clear()
        mine.extend(items)
    elif kind is set:
        gone, new = base - theirs, theirs - base
        mine -= gone
        mine |= new
    elif hasattr(mine, "__dict__") and has_only_attributes(kind):
        merge_entries(vars(mine), vars(base), vars(theirs), seen, depth)
    else:
        return mine if is_same(base, theirs) else theirs
    return mine
