"""Builds an application's records from decoded JSON, as annotations say, and checks the rest.

A server constructs only classes that an annotation names, whatever name a record has come with.
An argument passes its constructor, and must then equal what a Python caller has sent. A result
has passed it at the server, and is built without.

The functions recurse as deep as the value is nested, which `codec.parse` bounds."""

from __future__ import annotations

import collections
import contextlib
import enum
import functools
import sys
import types
import typing
from collections import abc
from typing import Any

from _rpc import access, client, codec, limits, models, records, signatures
from _rpc.records import Member, Record

Names = dict[str, Any]  # in which an annotation that is a string is evaluated

NONE = type(None)
ARRAYS = (list, tuple, set)
CLASS_OF_ARRAY: dict[object, Any] = {
    **{kind: kind for kind in (list, tuple, set, frozenset, collections.deque)},
    **dict.fromkeys((abc.Iterable, abc.Collection, abc.Sequence, abc.MutableSequence), list),
    **dict.fromkeys((abc.Set, abc.MutableSet), set)}
MAPPINGS = (dict, abc.Mapping, abc.MutableMapping, collections.OrderedDict, collections.Counter)
READ_ONLY_SETS = (abc.Iterable, abc.Collection, abc.Set)
ALIASES_MAX = 16  # strings that name strings


class Mismatch(ValueError):
    def __init__(self, place: str, reason: str) -> None:
        super().__init__(f"{place}: {reason}")
        self.place = place


def expected(place: str, hint: Any, value: object) -> Mismatch:
    got = value._name.partition(":")[2] if isinstance(value, Record) else type(value).__name__
    return Mismatch(place, f"expected {signatures.text_of(hint)}, got "
                    + ("None" if value is None else got))


@functools.lru_cache(maxsize=256)
def compiled(text: str) -> types.CodeType:
    return compile(text, "<annotation>", "eval")


def resolve(hint: Any, names: Names) -> Any:
    """Any, if it names what does not exist at run time."""
    for _ in range(ALIASES_MAX):
        if isinstance(hint, (str, typing.ForwardRef)):
            try:
                hint = eval(compiled(getattr(hint, "__forward_arg__", hint)), {}, names)
            except Exception:
                break
        elif typing.get_origin(hint) in (typing.Annotated, typing.Final, typing.ClassVar) or (
                getattr(typing.get_origin(hint), "_name", "") in ("Required", "NotRequired")):
            hint = typing.get_args(hint)[0]
        elif isinstance(hint, typing.NewType):
            hint = hint.__supertype__
        else:
            return NONE if hint is None else hint
    return Any


def names_of(cls: type, outer: Any = None) -> Any:
    """Those of its module, after its own name and the classes that are nested in it."""
    if outer is None:
        functions = (getattr(value, "__wrapped__", value) for value in vars(cls).values())
        outer = next((one.__globals__ for one in functions if isinstance(one, types.FunctionType)
                      and one.__globals__.get("__name__") == cls.__module__),
                     getattr(sys.modules.get(cls.__module__), "__dict__", {}))
    nested = {name: value for name, value in vars(cls).items() if isinstance(value, type)}
    return collections.ChainMap(nested, outer, {cls.__name__: cls})


def hints_of(cls: type) -> dict[str, tuple[Any, Names]]:
    import inspect

    return {name: (hint, names) for base in reversed(cls.__mro__)
            if (own := inspect.get_annotations(base))
            for names in [names_of(base)] for name, hint in own.items()}


def fields_of(cls: Any) -> tuple[list[Any], list[str]]:
    """The public fields of a dataclass, and the names of those that a caller must give."""
    import dataclasses

    public = [field for field in dataclasses.fields(cls) if access.is_public(field.name)]
    return public, [field.name for field in public if field.init and (
        field.default is field.default_factory is dataclasses.MISSING)]


def construct(place: str, function: Any, /, *arguments: object, **keywords: object) -> Any:
    try:
        return function(*arguments, **keywords)
    except (ValueError, TypeError, ArithmeticError) as error:
        raise Mismatch(place, str(error)) from None


def scalar(cls: Any, value: Any, place: str) -> Any:
    """MISSING: it is not written as this class is."""
    name, is_number = f"{cls.__module__}.{cls.__name__}", type(value) in (int, float)
    if cls is float and is_number:
        return construct(place, float, value)
    if cls is bytearray and type(value) is bytes:
        return bytearray(value)
    if name in ("decimal.Decimal", "datetime.timedelta") and is_number:
        value = str(value)
    if type(value) is not str:
        return access.MISSING
    if name == "uuid.UUID" or name.startswith("pathlib."):
        return construct(place, cls, value)
    if tag := codec.TAG_OF_CLASS.get(name) or codec.TAG_OF_RECORD.get(name):
        try:
            return codec.decode_scalar(tag, value)
        except (ValueError, ArithmeticError):
            raise Mismatch(place, f"{value[:40]!r} is not a valid {cls.__name__}") from None
    return access.MISSING


class Form(codec.Encoder):
    """Encodes values so that they can be compared, even after a constructor has changed them."""

    def __init__(self) -> None:
        super().__init__(lambda value: value, has_records=True)

    def encode(self, value: Any, depth: int = 0) -> Any:
        made = super().encode(value, depth)
        return sorted(made, key=repr) if isinstance(value, (set, frozenset)) else made

    def named(self, tag: str, value: object, content: object, depth: int) -> Any:
        made = self.encode(content, depth + 1)
        return made if tag == "$enum" else (records.name_of(value).partition(":")[2], made)


def forms_of(fields: dict[str, Any], place: str) -> dict[str, Any]:
    encode = Form().encode
    return {name: construct(place, encode, value) for name, value in fields.items()}


def construct_unchanged(sent: Record, fields: dict[str, Any], make: abc.Callable[[], Any],
                        place: str) -> Any:
    """`fields` are those of `sent` as their annotations have built them."""
    as_sent, as_built = forms_of(vars(sent), place), forms_of(fields, place)
    made = make()
    as_made = forms_of(records.fields_of(made), place)
    for name in as_sent:
        if as_made.get(name, access.MISSING) not in (as_sent[name], as_built[name]):
            raise Mismatch(f"{place}.{name:.40}", f"the constructor of {type(made).__name__} "
                           "changes this field, so the record would not arrive as it was sent; "
                           "let it keep the values that it is given, or send a dict")
    return made


def validate(cls: Any, fields: dict[Any, Any], place: str) -> Any:
    """The constructor of a model. `fields` may have their names or their aliases."""
    keywords = models.keywords_of(cls)
    for name in fields:
        if not access.is_public(name) and name not in keywords.values():
            raise Mismatch(f"{place}.{name!s:.40}", f"{cls.__name__} has no such field")
    is_by_name = fields.keys() <= keywords.keys()
    try:
        return cls(**{keywords[name] if name in keywords and (
            is_by_name or keywords[name] not in fields) else name: value
            for name, value in fields.items()})
    except (ValueError, TypeError, ArithmeticError) as error:
        first: Any = error.errors()[0] if hasattr(error, "errors") else {"loc": (), "msg": error}
        raise Mismatch(".".join(map(str, (place, *first["loc"]))), str(first["msg"])) from None


class Builder:
    """For one call, since a deployment changes classes in place."""

    def __init__(self, is_result: bool = False) -> None:
        self.is_result, self.steps_left = is_result, limits.BUILDING_STEPS
        self.known: dict[type, dict[str, tuple[Any, Names]]] = {}

    def build(self, value: Any, hint: Any, names: Names, place: str) -> Any:
        self.steps_left -= 1
        if self.steps_left < 0:
            raise Mismatch(place, "too many alternatives of unions have been tried")
        hint = resolve(hint, names)
        origin, parts = typing.get_origin(hint) or hint, typing.get_args(hint)
        if origin in (typing.Union, types.UnionType):
            return self.one_of(value, hint, names, place)
        if origin is typing.Literal:
            for part in parts:
                with contextlib.suppress(Mismatch):
                    if self.build(value, type(part), names, place) == part:
                        return part
            raise Mismatch(place, f"expected one of {', '.join(map(repr, parts))}")
        if origin in (Any, object) or not isinstance(origin, type):
            return self.unannotated(value, place)
        if origin in CLASS_OF_ARRAY and type(value) in ARRAYS:
            return self.array(value, origin, parts, names, place)
        if origin in MAPPINGS and type(value) is dict:
            of_key, of_item, *_ = *parts, Any, Any
            made = self.mapping(value, of_key, of_item, names, place)
            return made if origin.__module__ != "collections" else origin(made)
        return self.instance(value, origin, place)

    def unannotated(self, value: Any, place: str) -> Any:
        if isinstance(value, Record) and not self.is_result:
            raise Mismatch(place, f"no annotation names a class for this "
                           f"{value._name.partition(':')[2]}; annotate it with a class that the "
                           "server's module defines or imports")
        if type(value) in (*ARRAYS, dict):
            for item in [*value, *value.values()] if type(value) is dict else value:
                self.unannotated(item, place)
        return value

    def one_of(self, value: Any, hint: Any, names: Names, place: str) -> Any:
        """The alternative that has the value's class, or else the first that fits."""
        name = value._name if isinstance(value, Record) else records.name_of(value)
        parts = [resolve(part, names) for part in typing.get_args(hint)]
        own = [part for part in parts
               if getattr(part, "__qualname__", "") == name.partition(":")[2]]
        parts = own + [part for part in parts if part not in own]
        if own and type(value) is Record:  # if its own class refuses it, it becomes no other
            parts = own
        failures = []
        for part in parts:
            try:
                return self.build(value, part, names, place)
            except Mismatch as failure:
                failures += [failure] * (part is not NONE)
        deepest = max(failures, key=lambda failure: len(failure.place))
        is_telling = len(failures) == 1 or deepest.place != place
        raise deepest if is_telling else expected(place, hint, value)

    def array(self, value: Any, origin: type, parts: Any, names: Names, place: str) -> Any:
        if origin is not tuple or not parts or parts[-1] is ...:
            parts = [parts[0] if parts else Any] * len(value)
        elif len(parts) != len(value):
            raise Mismatch(place, f"expected {len(parts)} items, got {len(value)}")
        items = [self.build(item, part, names, f"{place}[{index}]")
                 for index, (item, part) in enumerate(zip(value, parts))]
        cls = CLASS_OF_ARRAY[origin]
        if self.is_result and cls is list and type(value) is tuple:
            cls = tuple
        elif self.is_result and type(value) is set and origin in READ_ONLY_SETS:
            cls = frozenset
        return cls(construct(place, codec.as_keys, items) if cls in (set, frozenset) else items)

    def mapping(self, value: Any, of_key: Any, of_item: Any, names: Names, place: str) -> Any:
        pairs = []
        for key, item in value.items():
            inner = f"{place}[{key!r:.40}]"
            if type(key) is str and resolve(of_key, names) is int:  # JSON has no other keys
                key = construct(inner, int, key)
            pairs.append([self.build(key, of_key, names, inner),
                          self.build(item, of_item, names, inner)])
        return construct(place, codec.decode_map, pairs)

    def instance(self, value: Any, cls: Any, place: str) -> Any:
        if issubclass(cls, enum.Enum) and not isinstance(value, cls):
            return self.member(value["value"] if type(value) is Member else value, cls, place)
        if type(value) is Member:
            return self.instance(value["value"], cls, place)
        if type(value) in (dict, Record) and records.is_frozen(cls):
            return self.dataclass(value, cls, place)
        if type(value) in (dict, Record) and models.is_model(cls):
            return self.model(value, cls, place)
        if typing.is_typeddict(cls) and type(value) is dict:
            return self.fields(value, cls, list(cls.__annotations__), cls.__required_keys__, place)
        if issubclass(cls, tuple) and hasattr(cls, "_fields") and type(value) in (list, tuple):
            if len(value) > len(cls._fields):
                raise Mismatch(place, f"expected {len(cls._fields)} items, got {len(value)}")
            fields = self.fields(dict(zip(cls._fields, value)), cls, cls._fields, (), place)
            if self.is_result and len(fields) == len(cls._fields):
                return tuple.__new__(cls, fields.values())
            return construct(place, cls, **fields)
        if (made := scalar(cls, value, place)) is not access.MISSING:
            return made
        if getattr(cls, "_is_protocol", False) or cls is collections.defaultdict:
            return self.unannotated(value, place)
        is_reference = type(value) is client.Proxy and not records.is_record(cls) and (
            cls.__module__ not in ("builtins", "datetime", "decimal"))
        if is_reference or not typing.is_typeddict(cls) and isinstance(value, cls) and (
                cls is not int or type(value) is not bool):
            return self.unannotated(value, place)
        if type(value) in (dict, Record) and hasattr(cls, "__dataclass_fields__"):
            raise Mismatch(place, f"{cls.__name__} cannot go by value, because it is not frozen; "
                           "use @dataclass(frozen=True)")
        raise expected(place, cls, value)

    def member(self, value: Any, cls: Any, place: str) -> Any:
        for form in value, records.hashable(value):
            with contextlib.suppress(ValueError, TypeError):
                return cls(form)
        raise Mismatch(place, f"expected a value of {cls.__name__}: " + ", ".join(
            repr(access.preview(one)) for one in list(cls)[:20]))

    def dataclass(self, value: Any, cls: Any, place: str) -> Any:
        import dataclasses

        public, required = fields_of(cls)
        fields = self.fields(value if type(value) is dict else vars(value), cls,
                             [field.name for field in public], required, place)
        if not self.is_result:
            make = functools.partial(construct, place, cls, **{
                field.name: fields[field.name] for field in public
                if field.init and field.name in fields})
            return make() if type(value) is dict else construct_unchanged(
                value, fields, make, place)
        made = object.__new__(cls)
        for field in dataclasses.fields(cls):
            if field.name not in fields and field.default_factory is not dataclasses.MISSING:
                fields[field.name] = field.default_factory()
            if fields.setdefault(field.name, field.default) is dataclasses.MISSING:
                raise Mismatch(f"{place}.{field.name}", "only the constructor gives it a value")
            object.__setattr__(made, field.name, fields[field.name])
        return made

    def model(self, value: Any, cls: Any, place: str) -> Any:
        """pydantic judges the fields. It gets plain JSON as that is, for its own conversions."""
        hints, names = models.hints_of(cls), names_of(cls)
        given = value if type(value) is dict else vars(value)
        fields = {name: self.field_of_model(item, hints.get(name, Any), names, f"{place}.{name}",
                                            is_json=given is value and not self.is_result)
                  for name, item in given.items()}
        if self.is_result:
            takes_extra = models.setting(cls, "extra") == "allow"
            if hints.keys() - fields.keys() or fields.keys() - hints.keys() and not takes_extra:
                raise Mismatch(place, f"{cls.__name__} has other fields")
            made = models.without_constructor(cls, fields)
        elif given is value:
            return validate(cls, fields, place)
        else:
            made = construct_unchanged(value, fields, lambda: validate(cls, fields, place), place)
        models.given(made).difference_update(getattr(value, "_unset", ()))
        return made

    def field_of_model(self, value: Any, hint: Any, names: Names, place: str, is_json: bool) -> Any:
        """As it has come, if it has no record in it and is JSON or does not fit its annotation."""
        try:
            return self.unannotated(value, place) if is_json else self.build(
                value, hint, names, place)
        except Mismatch as mismatch:
            if is_json:
                return self.build(value, hint, names, place)
            with contextlib.suppress(Mismatch):
                return self.unannotated(value, place)
            raise mismatch

    def fields(self, given: dict[Any, Any], cls: type, permitted: abc.Sequence[str],
               required: abc.Iterable[str], place: str) -> dict[str, Any]:
        for name in given:
            if name not in permitted:
                raise Mismatch(f"{place}.{name!s:.40}", f"{cls.__name__} has no such field; it has "
                               + ", ".join(permitted))
        for name in required:
            if name not in given:
                raise Mismatch(f"{place}.{name}", f"this field of {cls.__name__} is missing")
        hints = self.known.get(cls) or self.known.setdefault(cls, hints_of(cls))
        return {name: self.build(value, *hints.get(name, (Any, {})), f"{place}.{name}")
                for name, value in given.items()}


def arguments(target: Any, method: str, params: Any) -> Any:
    """For a request to an application. Raises Mismatch."""
    builder, interface = Builder(), access.Interface(target)
    is_function = method == "rpc.call" and type(target) in (types.FunctionType, types.MethodType)
    definer, member = interface.member(f"__{method[4:]}__" if method.startswith("rpc.") else method)
    if method == "rpc.set" and type(params) is list and len(params) == 2:
        interface.check_attribute(name := params[0])
        definer, member = interface.member(name)
        if not isinstance(member, property):
            hint, names = hints_of(type(target)).get(name, (Any, {}))
            return [name, builder.build(params[1], hint, names, f"attribute {name}")]
        return [name, *by_signature(builder, member.fset, True, definer, params[1:])]
    if is_function:
        return by_signature(builder, target, isinstance(target, types.MethodType), object, params)
    return by_signature(builder, member, type(member) is not staticmethod, definer, params)


class Parameters:
    def __init__(self, method: Any, is_bound: bool, definer: type) -> None:
        self.signature = signatures.Signature(method, is_bound)
        function: Any = self.signature.function or (lambda: None)
        self.hints, self.names = function.__annotations__, names_of(definer, function.__globals__)
        self.defaults = dict(zip(self.signature.positional[::-1],
                                 (function.__defaults__ or ())[::-1]),
                             **function.__kwdefaults__ or {})

    def build(self, builder: Builder, name: str, value: object) -> Any:
        if value is None and self.defaults.get(name, ...) is None:  # as in `note: str = None`
            return None
        return builder.build(value, self.hints.get(name, Any), self.names, place_of(name))


def place_of(parameter: str) -> str:
    return f"parameter {parameter}".rstrip()


def by_signature(builder: Builder, method: Any, is_bound: bool, definer: type, params: Any) -> Any:
    parameters = Parameters(method, is_bound, definer)
    signature, build = parameters.signature, functools.partial(parameters.build, builder)
    if type(params) is list:
        return list(map(build, signature.positional + [signature.rest] * len(params), params))
    named = signature.positional + signature.keyword_only
    return {name: build(name if name in named else signature.rest_by_name, value)
            for name, value in params.items()}


def of_result(record: Record) -> object:
    """An instance of the caller's own class of that name, if it has imported one that fits."""
    module, _, name = record._name.partition(":")
    with contextlib.suppress(Mismatch, KeyError, TypeError):
        cls: Any = sys.modules[module]
        for part in name.split("."):
            cls = vars(cls)[part]
        if isinstance(cls, enum.EnumMeta) if type(record) is Member else (
                records.is_record(cls) and not access.is_library(cls.__module__)):
            return Builder(is_result=True).instance(record, cls, name)
    return records.plain(record)
