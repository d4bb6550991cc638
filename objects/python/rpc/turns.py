"""Which objects belong to an application, and how users' code is run.

These are the rules for a process that has one set of modules. The interpreter of sessions replaces
the functions (objects/python/root/calls.py), so look them up at each use."""

from __future__ import annotations

import _thread
import os
import sys
import types

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any


class Turn:
    """What the calls to an application claim in place of their object."""

    program: object = None
    loop: Any = None  # for async methods, from the first one on


declared: dict[str, Turn] = {}  # by package or project directory; "" is for a prompt


def scopes_of(names: dict[str, Any]) -> list[str]:
    """Of a module: its project directory, and then its top-level package, if it has one."""
    packages = list(filter(None, str(names.get("__package__") or "").split(".")))
    if not os.path.isabs(file := names.get("__file__") or ""):
        return ["" if names.get("__name__") == "__main__" else str(names.get("__name__"))]
    return [file.rsplit("/", len(packages) + 1)[0] + "/", *packages[:1]]


def declare(names: dict[str, Any]) -> None:
    """`eidolon.application()`, called by code with these globals."""
    declared.setdefault(scopes_of(names)[-1], Turn())


def turn_of(target: Any) -> Turn | None:
    if not declared:
        return None
    target = target.__self__ if isinstance(target, types.MethodType) else target
    for definer in [target] if isinstance(target, types.FunctionType) else type(target).__mro__:
        for scope in scopes_of(getattr(sys.modules.get(definer.__module__), "__dict__", {})):
            if scope in declared:
                return declared[scope]
    return None


def program_of(target: object) -> object:
    """The set of modules that its code was imported with. None: the usual one."""
    return None


def is_lasting() -> bool:
    """Whether this process's objects outlive the program that has made them."""
    return False


def enter(program: object) -> None:
    """Gives the calling thread that program's modules."""


def start_thread(function: Callable[[], object]) -> None:
    _thread.start_new_thread(function, ())


def start_server(server: Any) -> None:
    start_thread(server.run)


def before_waiting() -> None:
    """The calling thread's call has given up its turn, and is about to block."""


def forget_plans() -> None:
    """Classes may have changed, or the applications that they belong to."""


def run_method(function: Callable[[], Any]) -> Any:
    return function()
