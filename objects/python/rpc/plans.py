"""What `access`, `turns` and `building` decide about a method, once for all its calls.

The entrance (../entrance) follows a plan where a value is as the plan expects, and calls these
modules where it is not. A *step* builds one value. It is None if any will do, or else the tuple
(class, steps of fields, required fields, constructor, otherwise):

1. A value of exactly that class stays as it is.
2. A dict with only these fields and all required ones is built, and passed to the constructor.
3. Any other is passed to `otherwise`."""

from __future__ import annotations

import functools
import types

from _rpc import access, client, codec, errors, limits, metrics, records, signatures, turns

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    Step = tuple[Any, ...] | None

UNCHANGED = (int, float, str, bool)
ENCODED_BYTES = 1024  # ENTRANCE_ENCODED_BYTES of ../limits.h
BUILT_IN_ARGUMENTS = 8  # of a method in C, which has no signature


class Plan:
    def __init__(self, target: object, method: str, definer: type, function: Any) -> None:
        self.cls, self.function = type(target), function
        self.member = getattr(self.cls, method)
        self.code = getattr(function, "__code__", None)
        self.turn = turn = turns.turn_of(target)
        self.programs = turns.program_of(target), turn and turn.program
        self.series = metrics.series_of(self.cls, method)
        signature = signatures.Signature(function, True)
        names = signature.positional + signature.keyword_only
        steps = steps_of(function, definer, names) if turn else dict.fromkeys(names)
        self.positional = tuple(map(steps.get, signature.positional)) if self.code else (
            (None,) * BUILT_IN_ARGUMENTS)
        self.named = {name: step for name, step in steps.items() if access.is_public(name)}
        try:
            access.check_item(target)
            self.may_be_item = True
        except errors.Refusal:
            self.may_be_item = False

    def is_current(self, method: str) -> bool:
        """A program can assign a method, or its code, at any time."""
        return getattr(self.cls, method, None) is self.member and (
            self.code is None or self.function.__code__ is self.code)


def refuse_object(value: object) -> None:
    raise TypeError("only a Request gives out references")


def encode(value: object, has_records: bool = False, names_classes: bool = False) -> object:
    """A small part of a result."""
    return codec.Encoder(refuse_object, ENCODED_BYTES, has_records, names_classes).encode(
        value, limits.NESTING // 2)


def encode_for_python(value: object) -> object:
    return encode(value, True, True)


class Plans:
    """They keep their classes alive, so the ids stay theirs."""

    def __init__(self) -> None:
        self.by_method: dict[tuple[int, str], Plan] = {}
        self.fields: dict[type, tuple[str, ...]] = {}  # of the records that results have had

    def encode_record(self, value: object) -> object:
        """As `encode`, for an application. The entrance encodes the next of its class itself."""
        made, cls = encode(value, True), type(value)
        is_plain = cls.__bases__ == (object,) and records.is_frozen(cls)
        if is_plain and len(self.fields) < limits.PLANS:
            self.fields[cls] = tuple(records.fields_of(value))
        return made

    def make(self, target: object, method: str) -> Plan | None:
        """None: it is not an ordinary method of an ordinary object."""
        interface = access.interface_of(target)
        if (type(interface) is not access.Interface or not interface.may_call(method)
                or issubclass(type(target), (*access.UNREACHABLE, client.Proxy))):
            return None
        definer, member = interface.member(method)
        if type(member) not in (types.FunctionType, types.MethodDescriptorType):
            return None
        if len(self.by_method) >= limits.PLANS:
            self.by_method.clear()
        plan = self.by_method[id(type(target)), method] = Plan(target, method, definer, member)
        return plan


known = Plans()


def forget() -> None:
    """A call that has taken `known` before its turn must check that it is still the same."""
    global known
    known = Plans()


def steps_of(function: Any, definer: type, names: list[str]) -> dict[str, Step]:
    from _rpc import building

    def build(name: str, value: object) -> object:
        return parameters.build(building.Builder(), name, value)

    parameters = building.Parameters(function, True, definer)
    return {name: step_of(parameters.hints.get(name, object), parameters.names,
                          building.place_of(name), functools.partial(build, name))
            for name in names}


def step_of(hint: Any, names: Any, place: str, otherwise: Callable[[Any], object],
            level: int = 0) -> Step:
    """Recurses at most PLANNED_LEVELS deep."""
    from _rpc import building

    def build(name: str, value: object) -> object:
        hint, names = hints[name]
        return building.Builder().build(value, hint, names, f"{place}.{name}")

    cls = building.resolve(hint, names)
    if cls is object:
        return None
    if not records.is_frozen(cls) or level == limits.PLANNED_LEVELS:
        return cls if any(cls is one for one in UNCHANGED) else None, None, None, None, otherwise
    hints, (public, required) = building.hints_of(cls), building.fields_of(cls)
    steps = {name: step_of(*hints[name], f"{place}.{name}", functools.partial(build, name),
                           level + 1)
             for name in (field.name for field in public if field.init)}
    constructor = functools.partial(building.construct, place, cls)
    return None, steps, tuple(required), constructor, otherwise
