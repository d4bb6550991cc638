"""What programs for MicroPython ask of their compiler. Here it changes nothing."""

from collections.abc import Callable
from typing import TypeVar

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
