"""Stored objects bring their sources, and those may use MicroPython's names, which are gone.

Such objects must still load. So their imports and class definitions get the common ones, and each
error about such a name says what to do."""

from __future__ import annotations

import re
import sys
import time
from types import SimpleNamespace

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

ALIASES = {"lwip": "socket", **{"u" + name: name for name in (
    "array asyncio binascii collections errno hashlib heapq io json os platform random re select "
    "socket struct sys time").split()}}
ERRORS = (
    rf"No module named '(micropython|uctypes|{'|'.join(ALIASES)})'|name '(const|execfile)' is not"
    r"|'socket' object has no attribute '(read|readinto|readline|write)'"
    r"|(attribute|import name) '(sleep_[mu]s|ticks_(ms|us|cpu|add|diff)|print_exception|ilistdir"
    r"|mem_(free|alloc|info)|wait_for_ms|ThreadSafeFlag|awrite(str)?|heap_(un)?lock)'")
ADVICE = "MicroPython's names were removed (see CHANGELOG.md)"  # short: listings cut long lines
OF_TIME = {"sleep_ms": lambda ms: time.sleep(max(ms, 0) / 1e3),
           "sleep_us": lambda us: time.sleep(max(us, 0) / 1e6),
           "ticks_ms": lambda: time.monotonic_ns() // 1_000_000,
           "ticks_us": lambda: time.monotonic_ns() // 1000, "ticks_cpu": time.monotonic_ns,
           "ticks_add": lambda ticks, more: ticks + more,
           "ticks_diff": lambda late, early: late - early}


def is_about_removed_name(error: BaseException) -> bool:
    return type(error) in (ModuleNotFoundError, ImportError, NameError, AttributeError) and any(
        type(text) is str and re.match(f".*({ERRORS})", text) for text in error.args)


def unchanged(value: Any) -> Any:
    return value


def supply(error: Exception, names: dict[str, Any], of_time: list[str]) -> bool:
    """True: the statement that has raised can run again."""
    name, text = getattr(error, "name", None), str(error)
    if type(error) is NameError and name == "const" and name not in names:
        names[name] = unchanged
    elif "'time'" in text and (wanted := [one for one in OF_TIME.keys() - vars(time).keys()
                                          if f"'{one}'" in text]):
        of_time += wanted
        vars(time).update({one: OF_TIME[one] for one in wanted})
    elif type(error) is not ModuleNotFoundError or name in sys.modules:
        return False
    elif name in ALIASES:
        sys.modules[name] = __import__(ALIASES[name])
    elif name == "micropython":
        hints: Any = SimpleNamespace(const=unchanged, native=unchanged, viper=unchanged)
        sys.modules[name] = hints
    else:
        return False
    return True


def run_statement(run: Callable[[], None], names: dict[str, Any]) -> None:
    """Of an arriving program. All sessions share `time`, so that has its names only meanwhile."""
    of_time: list[str] = []
    try:
        while True:
            try:
                return run()
            except (ImportError, NameError, AttributeError) as error:
                if not supply(error, names, of_time):
                    raise
    finally:
        for name in of_time:
            vars(time).pop(name, None)
