"""Records the state of objects and restores it in place, so that `update` can be undone.

It follows built-in containers and the attributes of users' objects. It stops at the objects of the
standard library and of the system: a queue, a thread or a Directory has state outside Python's
attributes, and would break if only those were restored. It tells which of these have changed."""

from __future__ import annotations

import array
import gc
import itertools
import operator
import types
from collections.abc import Callable, Iterable
from typing import Any

import _world

from _sessions import contents, heap
from _sessions.contents import is_users

OPEN_MODULES = ("collections", "argparse")  # their objects have all their state in attributes
KNOWN = (tuple, frozenset, int, float, str, bytes, array.array, types.SimpleNamespace,
         BaseException, types.FunctionType, *contents.METHODS)  # all their state is recorded
UNRESTORED_MAX = 10  # that are named
DICT_BYTES, ITEM_BYTES = 72, 8  # `restore` gives each instance a __dict__, and copies items

flatten = itertools.chain.from_iterable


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


def restore_array(items: Any, saved: Any) -> None:
    items[:] = saved


def restore_fields(obj: Any, shape: Any, values: tuple[Any, ...]) -> None:
    if type(shape) is list:
        restore_slots(obj, tuple(flatten(zip(shape, values))))
    elif (names := heap.attributes(obj)).keys() >= set(shape):  # they may have another order
        for name in names.keys() - shape:
            del names[name]
        for name, value in zip(shape, values):
            names[name] = value
    else:
        restore_attributes(obj, tuple(flatten(zip(shape, values))))


class Level:
    """The state of the ordinary instances and containers among `objects`, as `_world.record`
    gives it. Its values are the objects of the next level."""

    def __init__(self, objects: heap.Private) -> None:
        self.objects, self.shapes, self.values = objects, heap.Private(), heap.Private()

    def restore(self, tables: bool) -> None:
        """Either the dicts and sets, or all else."""
        values = iter(self.values)
        for obj, shape in zip(self.objects, self.shapes):
            count = shape if type(shape) is int else len(shape or ())
            saved = tuple(itertools.islice(values, count))
            if shape is None or type(obj) is tuple or (type(obj) in (dict, set)) != tables:
                continue
            if type(shape) is int:
                restore_container(obj, saved)
            else:
                restore_fields(obj, shape, saved)


class Snapshot:
    def __init__(self) -> None:
        self.seen: dict[int, Any] = {}  # of `_world.record`
        self.levels: list[Level] = []
        self.reserve: list[bytes] = []  # for `restore`; its pages are never written
        self.fields: dict[int, Any] = {}  # by the id of a class
        self.layouts: dict[int, tuple[Any, bool, list[Any], bool]] = {}
        # Objects alternate with their saved states.
        self.attributes, self.slots = heap.Private(), heap.Private()
        self.sequences, self.tables = heap.Private(), heap.Private()
        self.arrays, self.cells, self.watched = heap.Private(), heap.Private(), heap.Private()
        self.is_foreign: Callable[[type], bool] = lambda cls: False  # others write to its instances
        self.titles: dict[int, str] = {}  # by the ids of objects
        self.unrestored: list[str] = []

    def layout_of(self, cls: type) -> tuple[Any, bool, list[Any], bool]:
        """Return what to record: the container type, whether attributes, and which slots; and
        whether it has a state that cannot be restored."""
        if id(cls) not in self.layouts:
            is_open = is_users(cls) and not issubclass(cls, type) or (
                cls is types.SimpleNamespace or cls.__module__ in OPEN_MODULES)
            slots = [slot for slot in heap.slots(cls) if is_users(slot.__objclass__)]
            if issubclass(cls, BaseException):
                slots.append(vars(BaseException)["args"])
            base = heap.container_type(cls)
            is_whole = base or issubclass(cls, KNOWN) or is_open and not contents.is_native(cls)
            layout = base, is_open, slots, not is_whole and not contents.is_fixed(cls)
            self.layouts[id(cls)] = (None, False, [], True) if self.is_foreign(cls) else layout
        return self.layouts[id(cls)]

    def fields_of(self, cls: type) -> Any:
        """For `_world.record`."""
        if id(cls) not in self.fields:
            _, is_open, slots, _ = self.layout_of(cls)
            is_plain = is_open and not contents.is_native(cls) and slots == heap.slots(cls)
            has_both = slots and cls.__dictoffset__
            fields = () if cls.__dictoffset__ else slots
            self.fields[id(cls)] = fields if is_plain and not has_both else None
        return self.fields[id(cls)]

    def watch(self, obj: object) -> None:
        """`restore` names it if it has changed, or if that is unknown."""
        cls = type(obj)
        if not contents.is_fixed(cls) and not str(cls.__module__).startswith("_sessions"):
            self.watched += obj, contents.digest(obj)

    def add(self, objects: Iterable[object]) -> None:
        """Record these and what they reach, except what is recorded already. A `Private` list
        is not copied, and may only grow afterwards."""
        waiting = objects if type(objects) is heap.Private else heap.Private(objects)
        while waiting:
            level = Level(waiting)
            others = _world.record(waiting, level.shapes, level.values, self.seen, self.fields_of)
            if count := len(level.shapes) - level.shapes.count(None):
                self.reserve.append(bytes(DICT_BYTES * count + ITEM_BYTES * len(level.values)))
                self.levels.append(level)
            waiting = level.values
            for obj in others:
                waiting += self.add_other(obj)

    def add_other(self, obj: Any) -> list[Any]:
        """Record one that is in no level, and return what it reaches."""
        cls, reached = type(obj), list[Any]()
        if cls is dict and "__builtins__" in obj:
            return []
        base, is_open, slots, is_watched = self.layout_of(cls)
        if is_watched:
            self.watch(obj)
        if is_open:
            self.attributes += obj, content_of(heap.attributes(obj), dict)
            reached += self.attributes[-1][1::2]
        if slots:
            self.slots += obj, tuple(flatten((one, heap.read_slot(obj, one)) for one in slots))
            reached += self.slots[-1][1::2]
        if base is not None:
            content = self.add_content(obj)
            reached += () if base is bytearray else content
        elif issubclass(cls, (tuple, frozenset)):
            reached += content_of(obj, tuple if issubclass(cls, tuple) else frozenset)
        elif issubclass(cls, array.array):
            self.arrays += obj, obj[:]
        elif cls in contents.METHODS:
            reached.append(obj.__self__)
        elif issubclass(cls, types.FunctionType) and "__program__" in obj.__globals__:
            reached += self.add_closure(obj)
        return reached

    def add_closure(self, function: Any) -> list[Any]:
        """Record its variables, and return them with its defaults."""
        values = [function.__defaults__, function.__kwdefaults__]
        for cell in function.__closure__ or ():
            for value in gc.get_referents(cell):
                self.cells += cell, value
                values.append(value)
        return values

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
        self.reserve.clear()
        for level in self.levels:
            level.restore(tables=False)
        for records, restore in ((self.attributes, restore_attributes), (self.slots, restore_slots),
                                 (self.cells, vars(types.CellType)["cell_contents"].__set__),
                                 (self.arrays, restore_array), (self.sequences, restore_container),
                                 (self.tables, restore_container)):
            while records is self.tables and self.levels:
                self.levels[-1].restore(tables=True)
                self.levels.pop()
            while records:
                restore(*records[-2:])
                del records[-2:]
        while self.watched:
            obj, before = self.watched[-2:]
            if contents.holds_data(obj, before):
                title = self.titles.get(id(obj), f"an object of {type(obj).__qualname__}")
                self.unrestored.append(title + " (if it was changed)" * (before is None))
            del self.watched[-2:]

    def describe_unrestored(self) -> str:
        titles = list(dict.fromkeys(self.unrestored))
        more = f", and {len(titles) - UNRESTORED_MAX} more" * (len(titles) > UNRESTORED_MAX)
        return f"Not restored: {', '.join(titles[:UNRESTORED_MAX])}{more}." if titles else ""
