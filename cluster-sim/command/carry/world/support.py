"""What translated functions call. It stays in the new world for as long as they do."""

from __future__ import annotations

import builtins
import sys
import types
from typing import Any


class Leave(BaseException):
    """A jump out of a `finally`: it ends whatever was under way."""


def make_function(code: types.CodeType, names: dict[str, Any], defaults: Any, by_keyword: Any,
                  cells: tuple[types.CellType, ...]) -> types.FunctionType:
    function = types.FunctionType(code, names, None, defaults, cells)
    function.__kwdefaults__ = by_keyword
    return function


def build_class(body: Any, name: str, /, *bases: Any, **keywords: Any) -> type:
    def fill(names: dict[str, Any]) -> None:
        if (cell := body(names)) is not None:
            names["__classcell__"] = cell

    return types.new_class(name, bases, keywords, fill)


def delegate(thing: Any) -> Any:
    """The old code does not tell `await` from `yield from`."""
    is_awaited = hasattr(type(thing), "__await__")
    return thing.__await__() if is_awaited else thing


def import_from(module: Any, name: str) -> Any:
    try:
        return getattr(module, name)
    except AttributeError:
        whole = f"{module.__name__}.{name}"
    if whole not in sys.modules:
        raise ImportError(f"cannot import name {name!r} from {module.__name__!r}")
    return sys.modules[whole]


def attribute_by_path(thing: Any, path: str) -> Any:
    """For what the old `operator.attrgetter` has made."""
    for name in path.split("."):
        thing = getattr(thing, name)
    return thing


# A function finds them among its constants: its own names may hide those of `builtins`.
HELPERS: dict[str, Any] = {
    **{helper.__name__: helper for helper in (make_function, build_class, delegate, import_from)},
    **{name: getattr(builtins, name)
       for name in "BaseException globals isinstance iter next slice type".split()},
    "Leave": Leave,
    "import": builtins.__import__,
    "end": object(),
}
