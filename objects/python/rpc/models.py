"""pydantic's models, of versions 1 and 2, as records. pydantic itself is never imported."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

UNDEFINED = ("UndefinedType", "PydanticUndefinedType")  # the classes of "there is no default"


def is_model(kind: Any) -> bool:
    """Not one of version 1 with a custom root: its only field is private."""
    return isinstance(kind, type) and any(
        base.__name__ == "BaseModel" and base.__module__ in ("pydantic.main", "pydantic.v1.main")
        for base in kind.__mro__[1:]) and not getattr(kind, "__custom_root_type__", False)


def is_version_2(cls: Any) -> bool:
    return hasattr(cls, "__pydantic_validator__")


def declared(cls: Any) -> dict[str, Any]:
    fields: dict[str, Any] = cls.model_fields if is_version_2(cls) else cls.__fields__
    return fields


def setting(cls: Any, name: str) -> Any:
    return cls.model_config.get(name) if is_version_2(cls) else getattr(cls.__config__, name)


def hints_of(cls: Any) -> dict[str, Any]:
    return {name: field.annotation if is_version_2(cls) else field.outer_type_
            for name, field in declared(cls).items()}


def keywords_of(cls: Any) -> dict[str, str]:
    """For each field, the name under which the constructor takes it."""
    def keyword(name: str, field: Any) -> str:
        alias = getattr(field, "validation_alias", None) or field.alias
        return next((one for one in getattr(alias, "choices", [alias]) if type(one) is str), name)

    return {name: keyword(name, field) for name, field in declared(cls).items()}


def fields_of(model: Any) -> dict[str, Any]:
    """With the extra ones, but without the values of cached properties."""
    cls = type(model)
    if not is_version_2(cls):
        return {name: value for name, value in vars(model).items()
                if name in cls.__fields__ or name in model.__fields_set__}
    return {name: value for name, value in vars(model).items() if name in cls.model_fields} | (
        model.__pydantic_extra__ or {})


def name_of_given(cls: Any) -> str:
    """The attribute with the names of the fields that were set, which `exclude_unset` reads."""
    return "__pydantic_fields_set__" if is_version_2(cls) else "__fields_set__"


def given(model: Any) -> set[str]:
    names: set[str] = getattr(model, name_of_given(type(model)))
    return names


def without_constructor(cls: Any, fields: dict[str, Any]) -> Any:
    """As pickle makes one. pydantic's own `construct` would call `model_post_init`."""
    import copy

    private = {name: one.default_factory() if one.default_factory else copy.deepcopy(one.default)
               for name, one in cls.__private_attributes__.items()
               if one.default_factory or type(one.default).__name__ not in UNDEFINED}
    state: dict[str, Any] = {"__dict__": dict(fields), name_of_given(cls): set(fields)}
    if is_version_2(cls):
        extra = {name: state["__dict__"].pop(name) for name in fields.keys() - cls.model_fields}
        state.update(__pydantic_extra__=extra if setting(cls, "extra") == "allow" else None,
                     __pydantic_private__=private if cls.__pydantic_post_init__ else None)
    else:
        state.update(__private_attribute_values__=private)
    model = cls.__new__(cls)
    model.__setstate__(state)
    return model
