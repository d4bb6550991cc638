"""Stands for the C module `_world`, and for the parts of `_sessions` that need a world.

A workstation has one set of modules, no sessions, and no cluster."""

import importlib
import sys
from collections.abc import Callable
from typing import Any, NoReturn

PLANT = 0
shared = sys.modules
own_module = importlib.import_module


def __getattr__(name: str) -> str:
    """The requests of `_world`."""
    if not name.isupper():
        raise AttributeError(f"a workstation has no {name!r} of a world")
    return name


def refuse(*arguments: object, **keywords: object) -> NoReturn:
    raise RuntimeError("this needs a world: use `eidolon run`. In a test, call objects directly, "
                       "or replace this function of eidolon with monkeypatch")


def ask(request: str, argument: object = 0, *rest: object) -> int:
    """With `wait`, it lets `eidolon.commit()` return."""
    return 0 if request == "COMMIT" or argument == "FACT_EPOCH" else refuse()


wait = ask
come_first = refuse


def sheltered(function: Callable[..., Any], *arguments: object) -> Any:
    return function(*arguments)


exposed = sheltered


def sift(found: list[Any], classes: list[type], into: list[Any]) -> None:
    into += [one for one in found if any(type(one) is cls for cls in classes)]


def list_types(objects: list[Any], into: list[Any]) -> None:
    into += map(type, objects)


def record(objects: list[Any], shapes: object, values: object, seen: dict[int, Any],
           fields_of: object) -> list[Any]:
    """It leaves all to its caller."""
    others = {id(one): one for one in objects if id(one) not in seen}
    seen.update(others)
    return list(others.values())


def number_of(path: str) -> int:
    """No Directory is in the file system."""
    return 0


def set_timer(timer: int, nanoseconds: int) -> int:
    """The test's clock fires the alarms."""
    return timer


def own_part(name: str) -> Any:
    return own_module(f"_sessions.{name}")


def declare(*arguments: Any) -> None:
    own_module("_rpc.turns").declare(*arguments)


def listen(*arguments: object) -> None:
    """A test opens no port, but may run the program that does."""


unlisten = listen


def is_interpreter() -> bool:
    return True
