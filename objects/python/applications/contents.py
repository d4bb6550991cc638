"""Tells whether a value has changed, by a digest of all that it reaches.

What it cannot read, such as a generator or a connection, counts as changed. Like `update`, it also
runs in a `python3` process without sessions."""

from __future__ import annotations

import collections
import enum
import gc
import itertools
import sys
import types
from typing import Any

import _blake2

from _sessions import heap

Digest = tuple[int, bytes]  # the number of parts, and their hash

PARTS_MAX = 100_000
SCALARS = frozenset({type(None), bool, int, float, str, bytes})
SYSTEM_PACKAGES = sys.stdlib_module_names | {"_sessions", "_rpc", "control", "desktop"}
# Their objects are tools, whose state is no data.
TOOL_MODULES = frozenset({"logging", "typing", "threading", "_thread", "_struct", "_contextvars",
                          "_abc", "asyncio.locks"})
METHODS = (types.MethodType, types.BuiltinMethodType, types.MethodWrapperType)
SEQUENCES = (list, tuple, collections.deque, set, frozenset)


def is_users(cls: type) -> bool:
    return str(cls.__module__).partition(".")[0] not in SYSTEM_PACKAGES


def is_native(cls: type) -> bool:
    """Whether its instances have state in C, beside their attributes."""
    return any(base.__flags__ & (heap.HEAP_TYPE | heap.IMMUTABLE_TYPE) != heap.HEAP_TYPE
               or isinstance(vars(base).get("__new__"), types.BuiltinFunctionType)
               for base in cls.__mro__[:-1])


def is_fixed(cls: type) -> bool:
    """Whether its instances are code, tools, or values such as dates: none of them gains data."""
    if cls in SCALARS or issubclass(cls, (type, types.ModuleType, enum.Enum)):
        return True
    if is_users(cls) or issubclass(cls, (*SEQUENCES, *METHODS, types.FunctionType)):
        return False
    return cls.__module__ in TOOL_MODULES or hasattr(cls, "__get__") or (
        cls.__hash__ not in (None, object.__hash__))


def is_empty(value: Any) -> bool:
    return heap.container_type(type(value)) is not None and not value


def parts_of(value: Any, count_max: int) -> list[Any] | None:
    """What it holds. None: that is unknown, or more than `count_max`."""
    cls = type(value)
    if cls in METHODS:
        return [value.__self__]
    if issubclass(cls, types.FunctionType):
        is_own = "__program__" in value.__globals__
        return [*gc.get_referents(*value.__closure__ or ()), value.__defaults__,
                value.__kwdefaults__] if is_own else []
    if issubclass(cls, types.MappingProxyType):
        return gc.get_referents(value)
    if (cls.__module__, cls.__name__) == ("_sessions.tree", "Directory") and value._path:
        return []  # its entries do not depend on this reference
    parts = [part for item in heap.attributes(value).copy().items() for part in item]
    parts += [heap.read_slot(value, slot) for slot in heap.slots(cls)]
    base: Any = next((one for one in (dict, *SEQUENCES) if issubclass(cls, one)), None)
    if base is not None:
        if base.__len__(value) > count_max:
            return None
        items = list(itertools.chain(*dict.items(value)) if base is dict else base.__iter__(value))
        if base in (set, frozenset) and SCALARS.issuperset(map(type, items)):
            items.sort(key=text_of)  # another process has other hashes
        return parts + items
    if not is_native(cls) or cls is types.SimpleNamespace:
        return parts
    if isinstance(cls.__reduce__, types.FunctionType) and is_users(cls):
        return None
    return [*parts, value.__reduce_ex__(4)]


def text_of(value: Any) -> str:
    cls = type(value)
    if issubclass(cls, (type, types.FunctionType, types.ModuleType, *METHODS)):
        return str(getattr(value, "__name__", ""))
    if issubclass(cls, enum.Enum):
        return str(value._name_)
    if cls is int:
        return hex(value)  # repr has a limit
    is_value = cls in SCALARS or is_fixed(cls) and cls.__hash__ is not object.__hash__
    return repr(value) if is_value else cls.__name__


def walk(value: object, count_max: int) -> Digest | None:
    found, hasher = heap.Private([value]), _blake2.blake2b(digest_size=16)
    seen: dict[int, int] = {}
    for one in found:
        text = text_of(one)
        parts: list[Any] | None = []
        if id(one) in seen:
            text = f"the same as {seen[id(one)]}"
        elif not is_fixed(type(one)):
            parts = parts_of(one, count_max - len(found))
            if type(one) is not tuple:  # whether equal tuples are one object is an accident
                seen[id(one)] = len(seen)
        if parts is None or len(found) + len(parts) > count_max:
            return None
        found += parts
        hasher.update(f"{len(parts)} {len(text)} {text}".encode("utf-8", "surrogatepass"))
    return len(found), hasher.digest()


def digest(value: object, count_max: int = PARTS_MAX) -> Digest | None:
    """Equal for equal contents, also in another process. None: see `parts_of`. O(count_max)."""
    try:
        return walk(value, count_max)
    except Exception:  # a part cannot be pickled, or another thread has changed it
        return None


def holds_data(value: object, initial: Digest | None) -> bool:
    """Whether it differs from what its statement gave, whose digest is `initial`."""
    return initial is None or digest(value, initial[0]) != initial


def is_same(one: object, other: object) -> bool:
    """Whether nothing is lost if `other` takes the place of `one`. O(size of `other`)."""
    return one is other or not holds_data(one, digest(other))
