"""What programs for MicroPython ask of their compiler. Here it changes nothing."""

from collections.abc import Callable
from typing import TypeVar

import eidolon

Thing = TypeVar("Thing")


def const(value: Thing) -> Thing:
    return value


native = viper = const


def schedule(function: Callable[[Thing], object], argument: Thing) -> None:
    """It is called at once: no code runs here that may not call it."""
    function(argument)


def heap_lock() -> int:
    """Nothing is refused for it: CPython allocates at every step."""
    return 0


heap_unlock = heap_lock


def alloc_emergency_exception_buf(size: int) -> None:
    """CPython always has a MemoryError at hand."""


def opt_level(level: int | None = None, /) -> int | None:
    """It stays 0: an `assert` is always made."""
    return 0 if level is None else None


def mem_info(verbose: object = None, /) -> None:
    total, used = eidolon.memory()[:2]
    print(f"GC: total: {total}, used: {used}, free: {total - used}")
