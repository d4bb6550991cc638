"""What a caller can reach of a Python object. These are the access rules:

1. No name that begins with `_`, and none that only `__getattr__` provides.
2. Only methods of the object's class are called, never the value of an attribute.
3. Only existing attributes are assigned, and never over a method.
4. Modules, classes, frames and the like answer nothing, even if they have a socket.
5. A result becomes a reference only if its class is a user's. A library's object, such as a file or
   a database cursor, would give the caller that library with the server's permissions.
6. An item of a mapping answers calls only if it could be a reference, or is a plain container."""

from __future__ import annotations

import functools
import operator
import re
import sys
import types
from collections.abc import Mapping
from importlib.machinery import PathFinder

from _rpc import codec, errors, limits, signatures
from _rpc.records import hashable

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from typing import Any

    ClassNames = tuple[list[str], list[str], dict[str, list[str]]]

UNREACHABLE = (type, types.ModuleType, types.FrameType, types.TracebackType, types.CodeType,
               types.CellType, types.GeneratorType, types.CoroutineType, types.AsyncGeneratorType,
               types.GenericAlias, super)
METHOD_WRAPPERS = (classmethod, staticmethod, functools.partialmethod,
                   functools.singledispatchmethod)
FORMATTERS = ("format", "format_map", "vformat", "get_field")  # "{0._secret}" reads any attribute
OUR_PACKAGES = ("_rpc", "_sessions", "control", "desktop", "eidolon")
ITEM_METHODS: dict[str, Callable[..., Any]] = {
    "rpc.getitem": operator.getitem, "rpc.setitem": operator.setitem,
    "rpc.delitem": operator.delitem, "rpc.contains": operator.contains}
MISSING: Any = object()
INTEGER = re.compile("0|-?[1-9][0-9]{0,18}")


@functools.cache
def is_library(module: str) -> bool:
    top = module.partition(".")[0]
    installed = [path for path in sys.path if str(path).endswith("-packages")]
    return top != "__main__" and (top in sys.stdlib_module_names or top in OUR_PACKAGES
                                  or PathFinder.find_spec(top, installed) is not None)


def is_public(name: object) -> bool:
    return type(name) is str and not name.startswith("_")


def summary_of(value: Any) -> dict[str, str]:
    """Never its repr, which may show private attributes."""
    kind = type(value)
    is_sized = kind in (str, bytes, bytearray, *codec.MAPPINGS, *codec.SEQUENCES)
    return {"$summary": f"{kind.__name__} of {len(value)}" if is_sized else kind.__name__}


def preview(value: object) -> Any:
    try:
        return codec.Encoder(summary_of, limits.DESCRIBED_BYTES).encode(
            value, codec.ENVELOPE_LEVELS + 1)
    except ValueError:
        return summary_of(value)


def key_in(mapping: Any, key: object) -> object:
    if type(key) is str and key[:1] in "-0123456789" and INTEGER.fullmatch(key) and (
            isinstance(mapping, Mapping) and key not in mapping and int(key) in mapping):
        return int(key)
    return key


def check_item(item: object) -> None:
    if type(item) not in (*codec.MAPPINGS, *codec.SEQUENCES):
        try:
            interface_of(item).check_exportable()
        except TypeError as error:
            raise errors.Refusal(errors.DENIED, f"this item cannot be called: {error}") from None


class Interface:
    def __init__(self, target: Any) -> None:
        self.target, self.kind = target, type(target)
        self.known_classes: dict[type, ClassNames] = {}  # a listing shares it

    def check_reachable(self) -> None:
        if issubclass(self.kind, UNREACHABLE):
            raise errors.Refusal(errors.DENIED, f"a {self.kind.__name__} cannot be called")

    def check_exportable(self) -> None:
        if issubclass(self.kind, UNREACHABLE) or is_library(str(self.kind.__module__)):
            raise TypeError(f"a {self.kind.__name__} is neither a plain value nor an instance of "
                            "a user's class")

    def unknown(self, what: str, name: object) -> errors.Refusal:
        return errors.Refusal(errors.NO_METHOD,
                              f"{self.kind.__name__} has no public {what} {preview(name)!r}")

    def member(self, name: str) -> tuple[type, Any]:
        """With the class that defines it. No code of the object runs."""
        return next(((base, vars(base)[name]) for base in self.kind.__mro__ if name in vars(base)),
                    (object, MISSING))

    def own_attributes(self) -> dict[str, Any]:
        return vars(self.target) if self.kind.__dictoffset__ else {}

    def is_method(self, name: str) -> bool:
        member = self.member(name)[1]
        kind = type(member)
        return issubclass(kind, METHOD_WRAPPERS) or (
            callable(member) and hasattr(kind, "__get__") and not hasattr(kind, "__set__"))

    def may_call(self, name: str) -> bool:
        return is_public(name) and self.is_method(name) and not (
            name in FORMATTERS and not self.is_users_method(name))

    def is_users_method(self, name: str) -> bool:
        definer = self.target if name == "rpc.call" else self.member(name)[0]
        return not is_library(getattr(definer, "__module__", None) or "builtins")

    def method(self, name: str) -> Any:
        if name in ITEM_METHODS:
            return lambda key, *value: ITEM_METHODS[name](self.target, hashable(key), *value)
        if name == "rpc.call" and callable(self.target):
            return self.target
        if name in ("rpc.get", "rpc.set", "rpc.len", "rpc.iter"):
            return getattr(self, name.replace(".", "_"))
        if not self.may_call(name):
            raise self.unknown("method", name)
        return self.member(name)[1].__get__(self.target, self.kind)

    def item(self, key: Any, method: str) -> object:
        """For `rpc.item`. A URL has only text, so digits also select an integer key."""
        mapping = self.target
        if not isinstance(mapping, Mapping) and not self.has_items():
            raise errors.Refusal(errors.NO_METHOD, f"a {self.kind.__name__} is not a mapping")
        key, factory = key_in(mapping, hashable(key)), getattr(mapping, "default_factory", None)
        if isinstance(factory, type) and not hasattr(factory, method) and key not in mapping:
            raise self.unknown("item", key)  # and none is created for a call that must fail
        try:
            item = mapping[key]
        except KeyError:
            raise self.unknown("item", key) from None
        check_item(item)
        return item

    def has_items(self) -> bool:
        return self.is_users_method("__getitem__")

    def check_attribute(self, name: str) -> None:
        if not is_public(name) or self.is_method(name) or (
                name not in self.own_attributes() and self.member(name)[1] is MISSING):
            raise self.unknown("attribute", name)

    def rpc_get(self, name: str, /) -> Any:
        self.check_attribute(name)
        return getattr(self.target, name)

    def rpc_set(self, name: str, value: object, /) -> None:
        self.check_attribute(name)
        setattr(self.target, name, value)

    def rpc_len(self) -> int:
        return len(self.target)

    def rpc_iter(self) -> list[Any]:
        """One item too many makes the result fail, also for an endless iterator."""
        return [item for _, item in zip(range(limits.VALUES + 1), self.target)]

    def parameters(self, name: str) -> list[str] | None:
        definer, member = self.member(name)
        if definer.__module__ == "builtins":
            return None
        return signatures.Signature(member, type(member) is not staticmethod).texts()

    def class_names(self) -> ClassNames:
        """Its public methods, its public attributes, and the methods' parameters where known."""
        if self.kind not in self.known_classes:
            names = sorted({name for base in self.kind.__mro__ for name in vars(base)
                            if is_public(name)})
            methods = list(filter(self.may_call, names))
            self.known_classes[self.kind] = methods, [
                name for name in names
                if not self.is_method(name) and self.member(name)[0].__module__ != "builtins"], {
                name: texts for name in methods if (texts := self.parameters(name)) is not None}
        return self.known_classes[self.kind]

    def permitted_parameters(self, permits: Callable[[str], bool]) -> dict[str, list[str]]:
        found = dict(self.class_names()[2])
        if self.kind in (types.FunctionType, types.MethodType):
            texts = signatures.Signature(self.target, hasattr(self.target, "__self__")).texts()
        else:
            texts = self.parameters("__call__")
        found.update({} if texts is None else {"rpc.call": texts})
        return {name: texts for name, texts in found.items() if permits(name)}

    def attribute_names(self) -> Iterable[str]:
        return dict.fromkeys([*self.own_attributes(), *self.class_names()[1]])

    def shown(self, name: str) -> Any:
        """A property is not evaluated: proxies ask for descriptions on their own."""
        member = self.member(name)[1]
        if isinstance(member, types.MemberDescriptorType):
            return preview(getattr(self.target, name, member))
        if hasattr(type(member), "__set__"):
            return {"$summary": "property"}
        return preview(self.own_attributes().get(name, member))

    def describe(self, permits: Callable[[str], bool]) -> dict[str, Any]:
        names = [name for name in self.attribute_names()
                 if is_public(name) and codec.is_plain_key(name)
                 and (permits(name) or permits("rpc.get"))]
        description: dict[str, Any] = {
            "class": self.kind.__name__,
            "methods": list(filter(permits, self.class_names()[0])),
            "parameters": self.permitted_parameters(permits),
            "values": {name: self.shown(name) for name in names[:limits.DESCRIBED_NAMES]}}
        if len(names) > limits.DESCRIBED_NAMES:
            description["omitted"] = len(names) - limits.DESCRIBED_NAMES
        value = preview(self.target)
        if permits("rpc.getitem") and value != {"$summary": self.kind.__name__}:
            description["value"] = value
        return description


special: dict[str, type[Interface]] = {}  # by class name; the interpreter of sessions fills it


def interface_of(target: object) -> Interface:
    names = (f"{base.__module__}.{base.__name__}" for base in type(target).__mro__)
    return next((special[name] for name in names if name in special), Interface)(target)


def answer_unlimited(target: object, name: str, arguments: Any, keywords: Any) -> Any:
    """For a call that another interpreter has received, and has checked against its reference."""
    interface = interface_of(target)
    interface.check_reachable()
    if name == "rpc.describe":
        return interface.describe(lambda name: True)
    return interface.method(name)(*arguments, **keywords)
