"""Records the state of objects and restores it in place, so that `update` can be undone.

It follows built-in containers and the attributes of users' objects. It stops at the objects of the
standard library and of the system: a queue, a thread or a Directory has state outside Python's
attributes, and would break if only those were restored."""

from __future__ import annotations

import itertools
import operator
import sys
import types
from collections.abc import Iterable
from typing import Any

from _sessions import heap

OPAQUE_PACKAGES = sys.stdlib_module_names | {"_sessions", "_rpc", "control", "desktop"}
SCALARS = frozenset({type(None), bool, int, float, str, bytes})

flatten = itertools.chain.from_iterable


def is_users(cls: type) -> bool:
    return str(cls.__module__).partition(".")[0] not in OPAQUE_PACKAGES


def is_identical(one: tuple[Any, ...], other: tuple[Any, ...]) -> bool:
    return len(one) == len(other) and all(map(operator.is_, one, other))


def content_of(container: Any, base: Any) -> Any:
    if base is bytearray:
        return bytes(memoryview(container))
    is_mapping = issubclass(base, dict)
    return tuple(flatten(base.items(container)) if is_mapping else base.__iter__(container))


def restore_container(container: Any, saved: Any) -> None:
    base = heap.container_type(type(container))
    now = content_of(container, base)
    if not (now == saved if base is bytearray else is_identical(now, saved)):
        heap.refill(container, zip(saved[::2], saved[1::2]) if issubclass(base, dict) else saved)


def restore_attributes(obj: object, saved: tuple[Any, ...]) -> None:
    names = heap.attributes(obj)
    if not is_identical(content_of(names, dict), saved):
        for name in list(names):  # clear() would stop sharing the keys, which needs memory
            del names[name]
        for name, value in zip(saved[::2], saved[1::2]):
            names[name] = value


def restore_slots(obj: object, saved: tuple[Any, ...]) -> None:
    for slot, value in zip(saved[::2], saved[1::2]):
        if value is not heap.MISSING:
            slot.__set__(obj, value)
        elif heap.read_slot(obj, slot) is not value:
            slot.__delete__(obj)


class Snapshot:
    def __init__(self) -> None:
        self.seen: dict[int, int] = {}  # a bitmap for each page: far smaller than a set of IDs
        self.layouts: dict[int, tuple[Any, bool, list[Any]]] = {}
        # Objects alternate with their saved states.
        self.attributes, self.slots = heap.Private(), heap.Private()
        self.sequences, self.tables = heap.Private(), heap.Private()

    def layout_of(self, cls: type) -> tuple[Any, bool, list[Any]]:
        """Return what to record: the container type, whether attributes, and which slots."""
        if id(cls) not in self.layouts:
            is_open = is_users(cls) and not issubclass(cls, type) or cls is types.SimpleNamespace
            slots = [slot for slot in heap.slots(cls) if is_users(slot.__objclass__)]
            if issubclass(cls, BaseException):
                slots.append(vars(BaseException)["args"])
            self.layouts[id(cls)] = heap.container_type(cls), is_open, slots
        return self.layouts[id(cls)]

    def add(self, objects: Iterable[object]) -> None:
        """Record these and what they reach, except what is recorded already."""
        waiting: list[Any] = list(objects)
        while waiting:
            obj = waiting.pop()
            cls = type(obj)
            if cls in SCALARS or cls is dict and "__builtins__" in obj:
                continue
            page, bit = id(obj) >> 12, 1 << (id(obj) >> 4 & 255)  # objects have 16 bytes or more
            if self.seen.get(page, 0) & bit:
                continue
            self.seen[page] = self.seen.get(page, 0) | bit
            base, is_open, slots = self.layout_of(cls)
            if is_open:
                self.attributes += obj, content_of(heap.attributes(obj), dict)
                waiting += self.attributes[-1][1::2]
            if slots:
                self.slots += obj, tuple(flatten((one, heap.read_slot(obj, one)) for one in slots))
                waiting += self.slots[-1][1::2]
            if base is not None:
                content = self.add_content(obj)
                waiting += () if base is bytearray else content
            elif issubclass(cls, (tuple, frozenset)):
                waiting += content_of(obj, tuple if issubclass(cls, tuple) else frozenset)

    def add_content(self, container: Any) -> Any:
        """Record and return the items of a built-in container, but not what they reach."""
        base = heap.container_type(type(container))
        records = self.tables if issubclass(base, (dict, set)) else self.sequences
        records += container, content_of(container, base)
        return records[-1]

    def restore(self) -> None:
        """Hash tables come last, when their keys have their old hashes. It frees memory as it goes,
        and can be called again after an interruption."""
        self.seen.clear()
        for records, restore in ((self.attributes, restore_attributes), (self.slots, restore_slots),
                                 (self.sequences, restore_container),
                                 (self.tables, restore_container)):
            while records:
                restore(*records[-2:])
                del records[-2:]
