"""Lines, JSON and Python's values. Input is untrusted: whatever is wrong raises ValueError."""

from __future__ import annotations

import binascii
import collections.abc
import enum
import json
import math
import os
import re

from _rpc import limits, records
from _rpc.records import hashable

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    OfRecord = Callable[[records.Record], object]

TOKEN = re.compile(r"(0|[1-9][0-9]{0,9})-[0-9a-f]{16}\.[0-9a-f]{32}")
STRUCTURE = re.compile(rb'"[^"]*"|([\[{])|([\]}])|(,)')
OPENING, CLOSING, COMMA = 1, 2, 3  # its groups
SURROGATE = re.compile("[\ud800-\udfff]")  # strict parsers refuse these, and NUL in a key
MAPPINGS = (dict, collections.OrderedDict, collections.defaultdict, collections.Counter,
            records.DictCopy)
SEQUENCES = (list, tuple, set, frozenset, range, collections.deque, collections.abc.MappingView)
# By name, since importing these modules would cost every world memory.
TAG_OF_CLASS = {"decimal.Decimal": "$decimal", "datetime.date": "$date",
                "datetime.datetime": "$datetime"}
TAG_OF_RECORD = {"datetime.time": "$time", "datetime.timedelta": "$timedelta"}
ENVELOPE_LEVELS = 3  # a batch, a message, its parameters


def refuse_constant(name: str) -> None:
    raise ValueError(f'{name} is not JSON; write {{"$float": "nan"}}, "inf" or "-inf"')


decoder: Any = json.JSONDecoder(parse_constant=refuse_constant)
read_json = decoder.decode
write_json = json.JSONEncoder(ensure_ascii=False, check_circular=False, allow_nan=False,
                              separators=(",", ":")).encode


def check_structure(line: bytes, values_max: int) -> None:
    """The parser recurses on the C stack, and a program may have raised the recursion limit."""
    if line.count(b"[") + line.count(b"{") <= limits.NESTING and len(line) <= values_max:
        return
    depth = count = 0
    for match in STRUCTURE.finditer(line.replace(b"\\\\", b"").replace(b'\\"', b"")):
        depth += (match.lastindex == OPENING) - (match.lastindex == CLOSING)
        count += match.lastindex in (OPENING, COMMA)
        if depth > limits.NESTING:
            raise ValueError(f"it has more than {limits.NESTING} levels of nesting")
        if count > values_max:
            raise ValueError(f"it has more than {values_max} values")


def parse(line: bytes, values_max: int = limits.VALUES) -> Any:
    check_structure(line, values_max)
    return read_json(line.decode())


def serialize(message: object, bytes_max: int = limits.MESSAGE_BYTES) -> bytes:
    """Without a newline. A lone surrogate becomes its JSON escape."""
    line = write_json(message).encode("utf-8", "backslashreplace")
    if len(line) > bytes_max:
        raise ValueError(f"a message has at most {limits.MESSAGE_BYTES} bytes")
    return line


def is_tagged(mapping: dict[str, Any]) -> bool:
    return len(mapping) == 1 and next(iter(mapping)).startswith("$")


# --- From JSON. These recurse as deep as `parse` allows.


def decode(value: Any, of_token: Callable[[str], object], of_record: OfRecord | None = None) -> Any:
    """Without `of_record`, the tags of applications are refused."""
    if type(value) is list:
        return [decode(item, of_token, of_record) for item in value]
    if type(value) is not dict:
        return value
    if not is_tagged(value):
        return {key: decode(item, of_token, of_record) for key, item in value.items()}
    (tag, content), = value.items()
    try:
        if tag in ("$record", "$enum", "$set", "$tuple", *TAG_OF_RECORD.values()):
            if of_record is None:
                raise ValueError("the object's code has not called eidolon.application()")
            if type(content) is list and tag not in TAG_OF_RECORD.values():
                parts = decode(content, of_token, of_record)
                if tag in ("$set", "$tuple"):
                    return set(as_keys(parts)) if tag == "$set" else tuple(parts)
                return of_record(decode_record(tag, parts))
        if tag == "$map" and type(content) is list:
            return decode_map(decode(content, of_token, of_record))
        if type(content) is not str:
            raise ValueError("its content has the wrong type")
        if tag == "$ref" and TOKEN.fullmatch(content):
            return of_token(content)
        return decode_scalar(tag, content)
    except (ValueError, TypeError, ArithmeticError) as error:
        raise ValueError(f"invalid {tag[:20]}: {error}") from None


def decode_record(tag: str, parts: list[Any]) -> records.Record:
    if len(parts) not in (2, 2 + (tag == "$record")) or type(parts[0]) is not str:
        raise ValueError("it must be an array of a class's name and its content")
    if tag == "$enum":
        return records.Member(parts[0], {"value": parts[1]})
    if type(parts[1]) is not dict or not all(
            type(name) is str and not name.startswith("_") for name in parts[1]):
        raise ValueError("its fields must be an object with public names")
    if parts[2:] and (type(parts[2]) is not list or any(type(one) is not str for one in parts[2])):
        raise ValueError("its unset fields must be an array of names")
    return records.Record(*parts)


def as_keys(values: list[Any]) -> list[object]:
    keys = list(map(hashable, values))
    by_hash: dict[int, list[object]] = {}
    for key in keys:
        same = by_hash.setdefault(hash(key), [])
        same += [key] * (key not in same)
        if len(same) > limits.KEYS_PER_HASH:
            raise ValueError("too many keys have the same hash")
    return keys


def decode_map(pairs: list[Any]) -> dict[object, object]:
    if not all(type(pair) is list and len(pair) == 2 for pair in pairs):
        raise ValueError("it must be an array of pairs")
    return {key: pair[1] for key, pair in zip(as_keys([key for key, _ in pairs]), pairs)}


def decode_scalar(tag: str, text: str) -> object:
    if tag in ("$bytes", "$text"):
        content = binascii.a2b_base64(text)
        if binascii.b2a_base64(content, newline=False).decode() != text:
            raise ValueError("it is not base64")
        return content if tag == "$bytes" else content.decode("utf-8", "surrogatepass")
    if len(text) > limits.DIGITS:
        raise ValueError(f"it has more than {limits.DIGITS} characters")
    if tag in ("$int", "$float"):
        return int(text) if tag == "$int" else float(text)
    if tag in ("$date", "$datetime", "$time", "$timedelta"):
        import datetime

        if tag == "$timedelta":
            seconds: Any = decode_scalar("$decimal", text)
            return datetime.timedelta(microseconds=round(seconds * 1_000_000))
        return getattr(datetime, tag[1:]).fromisoformat(text)
    if tag == "$decimal":
        import decimal

        number = decimal.Decimal(text)
        if abs(number.adjusted()) > limits.DIGITS:
            raise ValueError(f"its exponent is beyond {limits.DIGITS}")
        return number
    raise ValueError("it is not a token" if tag == "$ref" else "there is no such tag")


# --- To JSON


def is_plain_key(key: object) -> bool:
    return type(key) is str and "\0" not in key and (key.isascii() or not SURROGATE.search(key))


def is_sequence(kind: type) -> bool:
    """A user's subclass has methods and state of its own, unless it is a tuple."""
    return issubclass(kind, (tuple, records.ListCopy, records.SetCopy)) or (
        issubclass(kind, SEQUENCES) and kind.__module__.startswith(("builtins", "collections")))


def time_as_text(value: Any) -> str:
    """A time as ISO 8601, and a timedelta as exact seconds."""
    if not hasattr(value, "days"):
        return str(value)
    seconds, rest = divmod(abs(value) // value.resolution, 1_000_000)
    return f"{'-' * (value.days < 0)}{seconds}.{rest:06}".rstrip("0").rstrip(".")


class Encoder:
    """`of_object` gives the JSON for what does not go by value, or raises TypeError.

    `has_records` is for an application's values. `names_classes` is for a Python peer of one."""

    def __init__(self, of_object: Callable[[Any], object], bytes_max: int = limits.MESSAGE_BYTES,
                 has_records: bool = False, names_classes: bool = False) -> None:
        self.of_object, self.has_records, self.names_classes = of_object, has_records, names_classes
        self.bytes_left, self.values_left = bytes_max, limits.VALUES

    def spend(self, characters: int, values: int = 0) -> None:
        """Before anything is copied: shared parts can make a small object's JSON huge."""
        self.bytes_left -= characters + 2 * values
        self.values_left -= values
        if self.bytes_left < 0 or self.values_left < 0:
            raise ValueError(f"a message has at most {limits.MESSAGE_BYTES} bytes and "
                             f"{limits.VALUES} values")

    def encode(self, value: Any, depth: int = ENVELOPE_LEVELS) -> Any:
        kind = type(value)
        if value is None or kind is bool:
            return value
        if depth >= limits.NESTING:
            raise ValueError(f"it contains itself, or has more than {limits.NESTING} levels")
        if issubclass(kind, enum.Enum):
            return self.named("$enum", value, value.value, depth)
        if issubclass(kind, str):
            if not value.isascii() and SURROGATE.search(value):
                return {"$text": self.encode(value.encode("utf-8", "surrogatepass"))["$bytes"]}
            self.spend(len(value))
            return value
        if issubclass(kind, int):
            return value if -1 << 63 <= value < 1 << 63 else self.tagged("$int", str(int(value)))
        if issubclass(kind, float):
            return value if math.isfinite(value) else {"$float": str(float(value))}
        if issubclass(kind, (bytes, bytearray)):
            self.spend(len(value) * 4 // 3)
            return {"$bytes": binascii.b2a_base64(value, newline=False).decode()}
        if kind in MAPPINGS:
            return self.encode_mapping(value, depth)
        if is_sequence(kind):
            self.spend(0, len(value))
            if self.names_classes and issubclass(kind, (set, frozenset)):
                return {"$set": [self.encode(item, depth + 2) for item in list(value)]}
            return [self.encode(item, depth + 1) for item in list(value)]
        name = f"{kind.__module__}.{kind.__name__}"
        if name in TAG_OF_CLASS:
            return self.tagged(TAG_OF_CLASS[name], str(value).replace(" ", "T"))
        if name == "uuid.UUID" or name.startswith("pathlib.") and issubclass(kind, os.PathLike):
            return self.encode(str(value), depth)
        if self.has_records and name in TAG_OF_RECORD:
            return self.tagged(TAG_OF_RECORD[name], time_as_text(value))
        if self.has_records and (kind is records.Record or records.is_record(kind)):
            return self.named("$record", value, records.fields_of(value), depth)
        return self.of_object(value)

    def named(self, tag: str, value: object, content: object, depth: int) -> Any:
        if not self.names_classes:
            return self.encode(content, depth + 1)
        unset = records.unset_of(value)
        parts = self.encode([records.name_of(value), content, *[unset] * bool(unset)], depth + 1)
        for name in records.hidden_tuples(value) if tag == "$record" else ():
            if name in parts[1]:  # not a ClassVar
                parts[1][name] = {"$tuple": parts[1][name]}
        return {tag: parts}

    def tagged(self, tag: str, text: str) -> dict[str, str]:
        self.spend(len(text))
        return {tag: text}

    def encode_mapping(self, mapping: dict[Any, Any], depth: int) -> dict[str, Any]:
        self.spend(0, len(mapping))
        mapping = dict(mapping)  # other threads may change it
        if not all(map(is_plain_key, mapping)) or is_tagged(mapping):
            return {"$map": [self.encode(pair, depth + 2) for pair in mapping.items()]}
        self.spend(sum(map(len, mapping)))
        return {key: self.encode(item, depth + 1) for key, item in mapping.items()}
