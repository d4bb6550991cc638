"""Compares two versions of a class: their code, their state, and what their instances need.

It changes nothing. Like `update`, it also runs in a `python3` process without sessions."""

from __future__ import annotations

import _thread
import bisect
import dis
import enum
import itertools
import sys
from collections.abc import Iterable
from types import CodeType, FunctionType
from typing import Any

from _sessions import contents, heap, snapshot, version
from _sessions.heap import MISSING

shared = sys.modules  # this module is imported outside any session


def refusal(cls: type, reason: str) -> TypeError:
    return TypeError(f"cannot update {cls.__qualname__}: {reason}")


def hash_of(obj: object, cls: Any = None) -> int | None:
    """Its hash, or the one that it had as an instance of `cls`."""
    method = (type(obj) if cls is None else cls).__hash__
    try:
        return 0 if method is object.__hash__ else hash(method(obj))  # 0 needs no memory
    except (TypeError, AttributeError):
        return None


def hashes_of(objects: list[Any], types: list[Any]) -> Iterable[int | None]:
    """As `hash_of`, for one iteration. It looks at no object if their classes alone decide."""
    methods = {cls.__hash__ for cls in set(types)}
    if methods in ({None}, {object.__hash__}):
        return itertools.repeat(hash_of(None, types[0]), len(types))
    return list(map(hash_of, objects, types))


def code_of(value: Any) -> list[CodeType]:
    """Return the code of a method or property, with that of wrapped and nested functions."""
    parts: list[Any] = [value.fget, value.fset, value.fdel] if type(value) is property else [value]
    for part in parts:
        is_bound = type(part) in (classmethod, staticmethod)
        inner = part.__func__ if is_bound else heap.attributes(part).get("__wrapped__")
        if inner is not None and inner not in parts:
            parts.append(inner)
    codes = [part.__code__ for part in parts if type(part) is FunctionType]
    for code in codes:
        codes += [one for one in code.co_consts if type(one) is CodeType]
    return codes


def instructions_of(code: CodeType) -> list[Any]:
    """Without what depends on line breaks, a docstring, or the imports of its module."""
    steps = version.steps_of(code)
    offsets = [one.offset for one in steps]

    def argument_of(step: dis.Instruction) -> object:
        if step.opcode in dis.hasconst:
            constant = code.co_consts[step.arg or 0]
            return None if type(constant) is CodeType else (type(constant).__name__, constant)
        if step.opcode in dis.hasjrel:
            return bisect.bisect_left(offsets, step.argval)
        is_named = step.opcode in dis.hasname or step.opname in ("LOAD_FAST", "STORE_FAST")
        return step.argval if is_named else step.arg

    return [(one.opname, argument_of(one)) for one in steps]


def fingerprint(value: object) -> list[Any]:
    """Equal for equal code, wherever it is in its file."""
    return list(map(instructions_of, code_of(value)))


def class_fingerprint(cls: type) -> dict[str, Any]:
    state = assigned_names(cls)
    return {name: value if type(value) in contents.SCALARS else fingerprint(value)
            for name, value in vars(cls).copy().items()
            if code_of(value) or not name.endswith("_") and name not in state}


def assigned_names(cls: type, skipped_method: str = "") -> set[str]:
    """Return the attributes that methods assign through the class, as in `cls.count += 1`."""
    found = set()
    methods = [value for name, value in vars(cls).copy().items() if name != skipped_method]
    for code in snapshot.flatten(map(code_of, methods)):
        steps = version.steps_of(code)
        for at, step in enumerate(steps[:-2]):
            is_class = step.argval in (cls.__name__, "cls", "__class__") or (
                step.opname == "CALL" and steps[at - 2].argval == "type")
            first, second = steps[at + 1:at + 3]
            if is_class and first.opname == "STORE_ATTR":
                found.add(first.argval)
            elif is_class and (first.opname, second.opname) == ("COPY", "LOAD_ATTR"):
                found.add(second.argval)
    return found


def state_names(old: type, new: type) -> list[str]:
    """Return the class attributes whose values the new class takes over."""
    names = vars(new).get("__keep__")
    if names is not None:
        if type(names) not in (tuple, list) or not all(type(name) is str for name in names):
            raise refusal(new, "__keep__ must be a tuple of attribute names")
        for name in names:
            if name not in vars(old) and name not in vars(new):
                raise refusal(new, f"__keep__ names {name!r}, which neither version has")
        return [name for name in names if name in vars(old)]
    assigned = assigned_names(old)

    def is_state(name: str, value: object) -> bool:
        fresh = vars(new).get(name, MISSING)
        if name[:1] == name[-1:] == "_" or any(hasattr(type(one), "__get__")
                                               for one in (value, fresh)):
            return False
        if fresh is MISSING:
            return name != "_abc_impl" and (name in assigned or not hasattr(new, name))
        is_empty = type(fresh) is type(value) and hasattr(fresh, "clear") and not fresh
        return name in assigned or is_empty or type(fresh) in (
            itertools.count, _thread.LockType, type(_thread.RLock()))

    return [name for name, value in vars(old).copy().items() if is_state(name, value)]


def fields_of(cls: type) -> dict[str, Any]:
    if not hasattr(cls, "__dataclass_fields__"):
        return {}
    return {field.name: field for field in shared["dataclasses"].fields(cls)}


def version_of(cls: type) -> int | None:
    version = vars(cls).get("__version__")
    return version if type(version) is int else None


def check_version(old: type, new: type) -> None:
    before, after = version_of(old), version_of(new)
    if before is not None and (after is None or after < before):
        raise refusal(new, f"its objects have __version__ {before}, which cannot go back. Use that "
                      "or a higher one, or return to a restore point with `eidolon rewind`")


def conversion_for(cls: type, old: type, new: type) -> tuple[Any, ...] | None:
    """Return the function that converts the instances of `cls`, which is or derives from `old`;
    and its further arguments."""
    definer = next((base for base in new.__mro__ if "__upgrade__" in vars(base)), None)
    before, after = version_of(old), version_of(new)
    if definer is None:
        return None
    upgrade = getattr(new, "__upgrade__")
    if before is None:
        code = fingerprint(upgrade)
        if code and any(fingerprint(vars(base).get("__upgrade__")) == code for base in cls.__mro__):
            return None
    elif after is None or after <= before or (
            definer is not new and version_of(definer) is not None):
        return None
    takes_version = type(upgrade) is FunctionType and (
        upgrade.__code__.co_argcount - len(upgrade.__defaults__ or ()) == 2)
    return (upgrade, before or 0) if takes_version else (upgrade,)


def fields_to_store(cls: type, new: type) -> dict[str, Any]:
    """Return the dataclass fields that instances of `cls` may lack, or read from their class,
    each with what gives its value: the old default if the field is not new."""
    before = fields_of(cls)
    return {name: before.get(name, field) for name, field in fields_of(new).items()
            if name not in before or before[name].default is not shared["dataclasses"].MISSING
            and not is_equal(before[name].default, field.default)}


def is_equal(one: object, other: object) -> bool:
    """Only hashable values are compared: others have a state or an identity of their own."""
    return one is other or type(one) is type(other) and None not in map(hash_of, (one, other)) and (
        (one == other) is True)


def check_compatible(old: Any, new: Any) -> None:
    """Python itself checks the memory layout."""
    if missing := getattr(new, "__abstractmethods__", None):
        raise refusal(new, f"it has instances, so it must implement {', '.join(sorted(missing))}")
    if issubclass(old, tuple) and getattr(old, "_fields", ()) != getattr(new, "_fields", ()):
        raise refusal(new, "the fields of existing tuples cannot change. Use a new class name")
    if issubclass(old, enum.Enum) != issubclass(new, enum.Enum):
        raise refusal(new, "only one of its versions is an enum. Use a new class name")
    for name, member in old.__members__.items() if issubclass(old, enum.Enum) else ():
        if name not in new.__members__ or new[name].value != member.value:
            raise refusal(new, f"objects may hold its member {name}. Keep that, with its value")
