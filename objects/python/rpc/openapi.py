"""An object's HTTP interface as OpenAPI 3.1: arguments as `building` takes them, and results as
`codec` sends them. No default is shown, because it can be a secret."""

from __future__ import annotations

import enum
import inspect
import types
import typing
from collections import abc, defaultdict
from typing import Any
from urllib.parse import quote

from _rpc import access, building, client, codec, limits, models, records, signatures, turns

Json = dict[str, Any]
ANNOTATIONS = 20_000  # that a document expands; each further one permits any value
STRING = {"type": "string"}
PLAIN = {bool: "boolean", int: "integer", float: "number", str: "string", building.NONE: "null"}
TAGS = {**codec.TAG_OF_CLASS, **codec.TAG_OF_RECORD,
        "builtins.bytes": "$bytes", "builtins.bytearray": "$bytes"}
ERROR = {"type": "object", "required": ["error"], "properties": {"error": {
    "type": "object", "required": ["code", "message"],
    "properties": {"code": {"type": "integer"}, "message": STRING, "data": {"type": "object"}}}}}
IDEMPOTENCY = {"name": "Idempotency-Key", "in": "header", "schema": STRING}
KEY = {"name": "key", "in": "path", "required": True, "schema": STRING}


def any_of(schemas: abc.Iterable[Json]) -> Json:
    distinct = list({repr(one): one for one in schemas}.values())
    return {} if {} in distinct else distinct[0] if len(distinct) == 1 else {"anyOf": distinct}


def tagged(tag: str, content: Json = STRING) -> Json:
    """Tools take a property `$ref` for a reference of their own, so that one is not declared."""
    return fields({tag: content}, [tag], False) if tag != "$ref" else {
        **fields({}, [], content), "propertyNames": {"enum": [tag]}, "minProperties": 1}


def fields(named: Json, required: abc.Iterable[str], rest: Json | bool) -> Json:
    return {"type": "object", "properties": named, "required": list(required),
            "additionalProperties": rest}


def array(first: list[Json], required: int, rest: Json | bool = False) -> Json:
    return {"type": "array", "items": rest, "minItems": required} | (
        {"prefixItems": first} if first else {})


def content(description: str, schemas: abc.Iterable[Json]) -> Json:
    return {"description": description,
            "content": {"application/json": {"schema": any_of(schemas)}}}


def docstring(thing: Any) -> str:
    """A dataclass without one has its signature there, with the defaults."""
    is_written = type(thing.__doc__) is str and not thing.__doc__.startswith(f"{thing.__name__}(")
    return inspect.cleandoc(thing.__doc__[:limits.DESCRIBED_BYTES]) if is_written else ""


class Schemas:
    """Of one document. `has_records` holds for an application, and `is_built` for its arguments."""

    def __init__(self) -> None:
        self.components: dict[str, Json] = {"Error": ERROR}
        self.names: dict[tuple[type, bool, bool], str] = {}
        self.steps_left, self.has_records, self.is_built = ANNOTATIONS, False, False

    def of(self, hint: Any, names: building.Names, outer: tuple[Any, ...] = ()) -> Json:
        """`outer` has the annotations around this one. Their number bounds the recursion."""
        hint = building.resolve(hint, names)
        origin, parts = typing.get_origin(hint) or hint, typing.get_args(hint)
        self.steps_left -= 1
        if self.steps_left < 0 or len(outer) >= limits.NESTING or parts and hint in outer:
            return {}
        if origin is typing.Literal or isinstance(origin, enum.EnumMeta):
            return {"type": "integer"} if not parts and issubclass(origin, enum.Flag) else {
                "enum": list(map(access.preview, parts or origin))}
        inner = [self.of(part, names, (*outer, hint)) for part in parts if part is not ...]
        if origin in (typing.Union, types.UnionType):
            return any_of(inner)
        if origin is tuple and parts and parts[-1] is not ...:
            return array(inner, len(inner))
        if not isinstance(origin, type) or getattr(origin, "_is_protocol", False):
            return {}
        if origin in building.CLASS_OF_ARRAY:
            return array([], 0, inner[0] if inner else {})
        if origin in building.MAPPINGS:
            key, item = (inner + [{}, {}])[:2]
            plain, pairs = fields({}, [], item), tagged("$map", array([], 0, array([key, item], 2)))
            is_number = self.is_built and key == {"type": "integer"}
            return plain if key == STRING else any_of([
                {**plain, "propertyNames": {"pattern": "^-?[0-9]+$"} if is_number else key}, pairs])
        if hasattr(origin, "_field_defaults") or typing.is_typeddict(origin) or (
                self.has_records and records.is_record(origin)):
            return self.reference(origin, (*outer, hint))
        return self.scalar(origin)

    def scalar(self, cls: type) -> Json:
        name = f"{cls.__module__}.{cls.__name__}"
        if tag := TAGS.get(name):
            bare: Json = {"type": ["string", *["number"] * (tag in ("$decimal", "$timedelta"))]}
            return any_of([*[bare] * (self.is_built and tag != "$bytes"), tagged(tag)])
        if name == "uuid.UUID" or name.startswith("pathlib."):
            return STRING
        if kind := next((PLAIN[base] for base in cls.__mro__ if base in PLAIN), None):
            return {"type": kind}
        return {} if access.is_library(cls.__module__) else tagged("$ref")

    def reference(self, cls: type, outer: tuple[Any, ...]) -> Json:
        if (key := (cls, self.has_records, self.is_built)) not in self.names:
            name = quote(cls.__name__).replace("%", "_") + ("-Output", "-Input")[self.is_built]
            name = self.names[key] = name + f"-{len(self.names)}" * (name in self.components)
            self.components[name] = {"description": docstring(cls)}
            self.components[name].update(self.record(cls, outer))
        return {"$ref": f"#/components/schemas/{self.names[key]}"}

    def record(self, cls: Any, outer: tuple[Any, ...]) -> Json:
        hints, is_model = building.hints_of(cls), models.is_model(cls)
        if typing.is_typeddict(cls):
            needed = {name: name in cls.__required_keys__ for name in cls.__annotations__}
        elif is_model:
            needed = {name: one.is_required() if models.is_version_2(cls) else one.required
                      for name, one in models.declared(cls).items()}
        elif issubclass(cls, tuple):
            needed = {name: name not in cls._field_defaults for name in cls._fields}
        else:
            public, required = building.fields_of(cls)
            needed = {one.name: one.name in required for one in public}
        keys = models.keywords_of(cls) if is_model and self.is_built else {}
        named = {keys.get(name, name): self.of(*hints.get(name, (Any, {})), outer)
                 for name in needed}
        required = [key for key, is_needed in zip(named, needed.values())
                    if is_needed or not (self.is_built or typing.is_typeddict(cls))]
        is_open = not self.is_built or is_model and models.setting(cls, "extra") != "forbid"
        return array(list(named.values()), len(required)) if issubclass(cls, tuple) else fields(
            named, required, is_open)

    def method(self, cls: type, name: str) -> tuple[Json, Json, str]:
        """The schemas of the body and of the result, and the docstring."""
        definer, member = interface_of_class(cls).member(name)
        signature = signatures.Signature(member, type(member) is not staticmethod)
        if (function := signature.function) is None:
            return {"type": ["array", "object"]}, {}, ""
        names, hints = building.names_of(definer, function.__globals__), function.__annotations__
        self.has_records, self.is_built = turns.turn_of(cls) is not None, False
        result = self.of(hints.get("return", Any), names)
        self.is_built, given = self.has_records, inspect.signature(function).parameters
        schemas = {one.name: any_of([self.of(hints.get(one.name, Any), names),
                                     *[{"type": "null"}] * (one.default is None)])
                   for one in given.values() if access.is_public(one.name)}
        listed = [given[one] for one in signature.positional + signature.keyword_only]
        required = [one.name for one in listed if one.default is one.empty]
        named = {one.name: schemas[one.name] for one in listed
                 if one.name in schemas and one.kind is not one.POSITIONAL_ONLY}
        first = {one: schemas.get(one, {}) for one in signature.positional}
        rest = schemas.get(signature.rest, False)
        forms = ((named, fields(named, required, schemas.get(signature.rest_by_name, False))),
                 (first, array([*first.values()], len(required), rest)))
        usable = [form for covered, form in forms if set(required) <= set(covered)]
        return any_of(usable or [{"not": {}}]), result, docstring(function)


def interface_of_class(cls: type) -> access.Interface:
    interface = access.Interface(None)
    interface.kind = cls
    return interface


def item_classes(cls: type, sampled: abc.Iterable[type]) -> list[type]:
    """Those of users: as `__getitem__` or a base such as `dict[str, Item]` declares them."""
    getter = building.Parameters(interface_of_class(cls).member("__getitem__")[1], True, cls)
    bases = [typing.get_args(one) for one in getattr(cls, "__orig_bases__", ())]
    of_base = next((parts[1] for parts in bases if len(parts) == 2), Any)
    hint = building.resolve(getter.hints.get("return", of_base),
                            getter.names if getter.hints else building.names_of(cls))
    is_union = typing.get_origin(hint) in (typing.Union, types.UnionType)
    declared, present = ([one for one in dict.fromkeys(hints)
                          if isinstance(one, type) and not access.is_library(one.__module__)]
                         for hints in (typing.get_args(hint) if is_union else [hint], sampled))
    return (declared or present) if hasattr(cls, "__getitem__") else []


def document(name: str, target: Any, permitted: abc.Container[str] | None = None,
             sampled: abc.Iterable[type] = ()) -> Json:
    """`name` is the object's path without the first slash. `sampled` are classes of its items."""
    own = client.call(target, "rpc.describe", []) if type(target) is client.Proxy else (
        access.interface_of(target).describe(lambda method: True))
    places = [(f"/{quote(name)}", type(target), own["methods"])] + [
        (f"/{quote(name)}/{{key}}", cls, interface_of_class(cls).class_names()[0])
        for cls in item_classes(type(target), sampled)]
    schemas, found, paths = Schemas(), defaultdict(list), {}
    for place, cls, methods in places:
        for method in (one for one in methods if permitted is None or one in permitted):
            found[f"{place}/{quote(method)}"].append(schemas.method(cls, method))
    for path, alternatives in found.items():
        bodies, results, texts = zip(*alternatives)
        paths[path] = {"post": {
            "description": texts[0], "parameters": [KEY] * ("{key}" in path) + [IDEMPOTENCY],
            "requestBody": content("The arguments, by name or by position.", bodies),
            "responses": {"200": content("The result.", results), **dict.fromkeys(
                ["4XX", "5XX"], content("An error.", [{"$ref": "#/components/schemas/Error"}]))}}}
    return {"openapi": "3.1.0", "paths": paths, "security": [{"token": []}],
            "info": {"title": name, "version": "1", "description": docstring(type(target))},
            "components": {"schemas": schemas.components,
                           "securitySchemes": {"token": {"type": "http", "scheme": "bearer"}}}}
