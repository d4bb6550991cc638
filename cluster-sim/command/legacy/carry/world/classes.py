"""Classes and their instances. No `__new__`, `__init__` or `__init_subclass__` of a user's runs."""

from __future__ import annotations

import array
import collections
import enum
import types
from typing import Any

from . import library
from .functions import made_by
from .things import Things, name_of
from .told import Cannot, Told, text_of_word

CLASS_METHODS = ("__init_subclass__", "__class_getitem__")  # without being called so
UNCHANGING = (int, float, complex, str, bytes, tuple, frozenset)
FIELDS = "__dataclass_fields__"
FIELD_OPTIONS = "default default_factory init repr compare hash kw_only metadata".split()


def parts_of(told: Told, word: str) -> tuple[list[str], dict[str, str]]:
    """The bases and the attributes of a class."""
    _, _, count, *rest = told.words(word)
    return rest[:int(count)], told.by_name(rest[int(count):])


def library_bases(told: Told, word: str) -> list[str]:
    """Calls itself as deep as classes are derived."""
    if told.kind(word) != "C":
        return [told.library_name(word)] if told.kind(word) == "N" else []
    return [name for base in parts_of(told, word)[0] for name in library_bases(told, base)]


# --- Classes


def make_named_tuple_class(things: Things, _: str, words: list[str]) -> Any:
    end = words.index("-") if "-" in words else len(words)  # of its fields
    return collections.namedtuple(text_of_word(words[0]), things.all(words[1:end]), rename=True,
                                  defaults=things.all(words[end + 1:]), module="__main__")


def base_of(things: Things, word: str, name: str, names: dict[str, str]) -> Any:
    of_library = things.told.library_name(word)
    if of_library == "_typed.NamedTuple":
        defaults = things.whole(names["_field_defaults"]).values()
        return collections.namedtuple(name, things.need(names["_fields"]), defaults=defaults)
    if of_library == "typing.Protocol":  # and `Generic[T]`
        return type("Generic", (), {"__class_getitem__": classmethod(types.GenericAlias)})
    return dict if of_library == "_typed.TypedDict" else things.need(word)


def members_of(things: Things, names: dict[str, str]) -> dict[str, Any]:
    """The values of an enumeration."""
    told, members = things.told, {}
    for name, member in told.by_name(told.words(names["_member_map_"])).items():
        members[name] = library.Old(things, told.by_name(told.words(member)[2:]))._value_
    return members


def make_class(things: Things, word: str, words: list[str]) -> type:
    name, (old_bases, names) = text_of_word(words[0]), parts_of(things.told, word)
    bases = tuple(base_of(things, base, name, names) for base in old_bases)
    first = {key: things.get(names[key]) for key in ("__module__", "__qualname__") if key in names}
    if any(isinstance(base, enum.EnumType) for base in bases):
        first.update(members_of(things, names))

    def begin(space: dict[str, Any]) -> None:
        for key, value in first.items():
            space[key] = value

    made = types.new_class(name, bases, None, begin)
    if getattr(made, "__abstractmethods__", None):  # the old world made instances of any class
        setattr(made, "__abstractmethods__", frozenset())
    return made


def field_of(old: library.Old) -> Any:
    import dataclasses

    options = {name: old.things.get(old.words[name]) for name in FIELD_OPTIONS}
    default = options["default"]
    if type(default).__hash__ is None:  # which is refused as a default here
        options.update(default=dataclasses.MISSING, default_factory=lambda: default)
    return dataclasses.field(**options)


def make_data_class(things: Things, kind: Any, names: dict[str, str], made: set[str]) -> None:
    """`made`: the methods that the old module had given it."""
    import dataclasses

    told = things.told
    said = things.whole(names["__annotations__"]) if "__annotations__" in names else {}
    own = {name: library.Old(things, told.by_name(told.words(field)[2:]))
           for name, field in told.by_name(told.words(names[FIELDS])).items() if name in said}
    fields = {name: field_of(old) for name, old in own.items()}
    module, kind.__module__ = kind.__module__, ""  # else its names are looked for in this session
    for name, field in fields.items():
        setattr(kind, name, field)
    kind.__annotations__ = {name: dataclasses.InitVar if old.is_passed else object
                            for name, old in own.items()}
    try:
        dataclasses.dataclass(init="__init__" in made, repr="__repr__" in made,
                              eq=bool(made & {"__eq__", "__lt__"}), order="__lt__" in made,
                              frozen="__setattr__" in made, unsafe_hash="__hash__" in made)(kind)
    finally:
        kind.__module__, kind.__annotations__ = module, said
    for name, field in fields.items():
        field.type = said[name]


def set_in_class(things: Things, kind: Any, name: str, value: Any) -> None:
    if isinstance(value, types.FunctionType):
        if value.__qualname__ == name:
            value.__qualname__ = f"{kind.__qualname__}.{name}"
        value = (staticmethod(value) if name == "__new__"
                 else classmethod(value) if name in CLASS_METHODS else value)
    if name == "__init_subclass__":  # it has seen all heirs that come
        things.at_end.append(lambda: setattr(kind, name, value))
    else:
        setattr(kind, name_of(name), value)


def fill_class(things: Things, kind: Any, word: str) -> None:
    told, names = things.told, parts_of(things.told, word)[1]
    made = {name for name, value in names.items()
            if name.startswith("__") and made_by(told, value) in ("dataclasses", "enum")}
    not_wanted = {*made, FIELDS}
    if isinstance(kind, enum.EnumType):
        not_wanted |= {*kind.__members__, "_member_map_", "__members__"}
    if issubclass(kind, tuple) and "_typed.NamedTuple" in library_bases(told, word):
        not_wanted |= set(getattr(kind, "_fields"))
    wanted = {name: value for name, value in names.items() if name not in not_wanted}
    for name, value in zip(wanted, things.all(wanted.values())):
        set_in_class(things, kind, name, value)
    if FIELDS in names:
        make_data_class(things, kind, names, made)


# --- Instances


def make_empty(kind: type, *arguments: Any) -> Any:
    """By the first `__new__` that is written in C."""
    makers = (vars(base).get("__new__") for base in kind.__mro__)
    return next(new for new in makers if isinstance(new, types.BuiltinFunctionType))(
        kind, *arguments)


def find_member(kind: Any, old: library.Old) -> Any:
    """Flags that were put together have no name of their own."""
    return kind[old._name_] if old._name_ in kind.__members__ else kind(old._value_)


class Instances:
    def __init__(self) -> None:
        self.converted: dict[str, str] = {}

    def converted_as(self, things: Things, kind: str) -> str:
        """The class of the library whose insides its instances have; empty: they have none."""
        if kind not in self.converted:
            names = library_bases(things.told, kind)
            known = [name for name in names if name in library.MADE or name in library.FILLED]
            unknown = [name for name in names if name not in known and not library.is_ours(name)
                       and not name.startswith(library.WITHOUT_STATE)]
            made = things.get(kind) if unknown else None
            if unknown and not (isinstance(made, type)
                                and issubclass(made, (BaseException, enum.Enum))):
                raise Cannot(unknown[0])
            self.converted[kind] = known[0] if known else ""
        return self.converted[kind]

    def make(self, things: Things, _: str, words: list[str]) -> Any:
        told, native = things.told, words[1]
        name = self.converted_as(things, words[0])
        is_private = told.library_name(words[0]) in library.PRIVATE
        kind = None if is_private else things.need(words[0])
        if name in library.MADE or isinstance(kind, enum.EnumType):
            old = library.Old(things, told.by_name(words[2:]))
            return library.MADE.get(name, find_member)(kind, old)
        if not isinstance(kind, type):
            raise Cannot(name)
        if told.kind(native) == "u":
            return make_empty(kind, things.all(told.words(native)[1:]))
        if issubclass(kind, UNCHANGING) and native != "-":
            return make_empty(kind, things.need(native))
        if issubclass(kind, array.array):
            return make_empty(kind, things.need(native).typecode, things.need(native))
        thing = make_empty(kind)
        if isinstance(thing, bytearray):
            bytearray.extend(thing, things.need(native))
        elif told.kind(native) in ("l", "p", "o", "S", "q", "E"):
            things.give(native, thing)
        elif native != "-" and "io.IOBase" not in library_bases(told, words[0]):
            raise Cannot(f"an instance of {kind.__name__}, for the class that it is derived from")
        return thing

    def fill(self, things: Things, thing: Any, word: str) -> None:
        kind, _, *words = things.told.words(word)
        name, names = self.converted[kind], things.told.by_name(words)
        insides = library.INSIDES if name else []
        if name in library.FILLED:
            fill, fields = library.FILLED[name]
            fill(thing, library.Old(things, names))
            insides = fields.split()
        elif name and things.told.kind(kind) == "N" or name == "_typed.NamedTuple":
            return
        wanted = (one for pair in zip(words[::2], words[1::2]) for one in pair
                  if things.get(pair[0]) not in insides)
        for key, value in things.pairs(word, wanted):
            object.__getattribute__(thing, "__dict__")[name_of(key)] = value


def make_exception(things: Things, _: str, words: list[str]) -> Any:
    return make_empty(things.need(words[0]))


def fill_exception(things: Things, error: Any, word: str) -> None:
    error.args = arguments = tuple(things.all(things.told.words(word)[1:]))
    if isinstance(error, OSError) and arguments and type(arguments[0]) is int:
        error.errno = arguments[0]
        if len(arguments) == 2:
            error.strerror = arguments[1]
    elif isinstance(error, (StopIteration, SystemExit)) and arguments:
        setattr(error, "code" if isinstance(error, SystemExit) else "value", arguments[0])
