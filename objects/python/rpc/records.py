"""Values in another process: an application's records without a class, and read-only copies."""

from __future__ import annotations

from _rpc import models

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, NoReturn


def hashable(key: object) -> object:
    return tuple(map(hashable, key)) if type(key) in (list, ListCopy) else key  # type: ignore


def is_frozen(kind: object) -> bool:
    """Whether it is a frozen dataclass."""
    return isinstance(kind, type) and bool(
        getattr(getattr(kind, "__dataclass_params__", None), "frozen", False))


def is_record(kind: object) -> bool:
    return is_frozen(kind) or models.is_model(kind)


class Record:
    """A record without its class. Its fields are attributes, items, and its `vars`."""

    __slots__ = ("_name", "_unset", "__dict__")
    _name: str  # MODULE:CLASS
    _unset: tuple[str, ...]  # a model's fields that have got their defaults

    def __init__(self, name: str, fields: dict[str, Any], unset: Any = ()) -> None:
        object.__setattr__(self, "_name", name)
        object.__setattr__(self, "_unset", tuple(unset))
        vars(self).update(fields)

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self._name, vars(self), *[self._unset] * bool(self._unset))

    def __repr__(self) -> str:
        fields = ", ".join(f"{name}={value!r}" for name, value in vars(self).items())
        return f"{self._name.partition(':')[2]}({fields})"

    def __eq__(self, other: Any) -> bool:
        return type(other) is type(self) and (other._name, vars(other)) == (self._name, vars(self))

    def __hash__(self) -> int:
        return hash(frozenset((name, hashable(value)) for name, value in vars(self).items()))

    def __getitem__(self, name: str) -> Any:
        return vars(self)[name]

    def __setattr__(self, name: str, value: object = None) -> None:
        raise AttributeError(f"cannot change the field {name!r} of a record, which is a copy; "
                             "call a method of the object")

    __delattr__ = __setattr__


class Member(Record):
    """An enum's member without its class. Its only field is `value`."""


def plain(record: Record) -> object:
    return record["value"] if type(record) is Member else record


def fields_of(record: Any) -> dict[str, Any]:
    """The public ones."""
    if type(record) is Record:
        return vars(record)
    if models.is_model(type(record)):
        return {name: value for name, value in models.fields_of(record).items() if name[:1] != "_"}
    import dataclasses

    return {field.name: getattr(record, field.name) for field in dataclasses.fields(record)
            if not field.name.startswith("_")}


def hidden_tuples(record: Any) -> list[str]:
    """The fields of a dataclass that hold a tuple, although their annotation does not say so."""
    fields = getattr(record, "__dataclass_fields__", {})
    return [name for name, field in fields.items() if name[:1] != "_" and type(
        getattr(record, name, None)) is tuple and "tuple" not in str(field.type).lower()]


def unset_of(record: Any) -> list[str]:
    if models.is_model(type(record)):
        return sorted(fields_of(record).keys() - models.given(record))
    return list(record._unset) if type(record) is Record else []


def name_of(value: Any) -> str:
    kind = type(value)
    return value._name if kind is Record else f"{kind.__module__}:{kind.__qualname__}"


def copy_class(base: Any, changes: str, shown: str = "") -> Any:
    def refuse(*arguments: object, **keywords: object) -> NoReturn:
        raise TypeError(f"this {shown or base.__name__} is a copy, so the object would not change; "
                        "call a method of the object, or assign a changed "
                        f"{'copy' if shown else base.__name__ + '(...)'} of it")

    return type(base.__name__, (base,), {
        "__slots__": (), "__reduce_ex__": lambda self, protocol: (base, (base(self),)),
        "__repr__": lambda self: repr(base(self)), **dict.fromkeys(changes.split(), refuse)})


ListCopy = copy_class(list, "append clear extend insert pop remove reverse sort __setitem__ "
                      "__delitem__ __iadd__ __imul__")
DictCopy = copy_class(dict, "clear pop popitem setdefault update __setitem__ __delitem__ __ior__")
FieldsCopy = copy_class(dict, "update __setitem__ __delitem__", "record")  # a model's `__dict__`
SetCopy = copy_class(set, "add clear difference_update discard intersection_update pop remove "
                     "symmetric_difference_update update __iand__ __ior__ __isub__ __ixor__")


def read_only(value: Any, originals: dict[int, object]) -> Any:
    """For a result that has just been decoded. It recurses as deep as that is nested.

    `originals` has, by id, the objects that came by reference, and so are no copies."""
    if id(value) in originals:
        return value
    if type(value) is list:
        return ListCopy([read_only(item, originals) for item in value])
    if type(value) is tuple:
        return tuple([read_only(item, originals) for item in value])
    if type(value) is dict:
        return DictCopy({key: read_only(item, originals) for key, item in value.items()})
    if models.is_model(type(value)):
        return read_only_model(value, originals)
    if type(value) is Record or is_frozen(type(value)) and not hasattr(value, "_value_"):
        for name, field in list(fields_of(value).items()):
            object.__setattr__(value, name, read_only(field, originals))
    return SetCopy(value) if type(value) is set else value


def read_only_model(model: Any, originals: dict[int, object]) -> Any:
    """pydantic assigns fields through `__dict__`. Where it does not, the model loses its class."""
    cls = type(model)
    fields = {name: read_only(value, originals) for name, value in fields_of(model).items()}
    if models.setting(cls, "validate_assignment") or models.setting(cls, "extra") == "allow":
        return Record(name_of(model), fields, unset_of(model))
    object.__setattr__(model, "__dict__", FieldsCopy(fields))
    return model
