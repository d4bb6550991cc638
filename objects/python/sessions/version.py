"""All that sessions do differently in Python 3.11 and 3.13. `version.h` does this for C."""

from __future__ import annotations

import _thread
import sys
import threading

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

HAS_HANDLES = sys.version_info >= (3, 13)  # of threads, which `join` waits for
own = _thread._local()


class Ending:
    def __init__(self, handle: Any) -> None:
        self.handle = handle

    def __del__(self) -> None:
        self.handle._set_done()


def end_with_caller(thread: Any) -> None:
    """The `Thread` counts as ended when the calling thread has."""
    if HAS_HANDLES:
        own.ending = Ending(thread._handle)


def intercept_threads(wrap: Callable[[Callable[[], object]], Callable[[], object]]) -> None:
    """A `Thread` runs what `wrap` returns, which is called in the thread that starts it."""
    name = "_start_joinable_thread" if HAS_HANDLES else "_start_new_thread"
    plain = getattr(threading, name)
    setattr(threading, name, lambda function, *more, **how: plain(wrap(function), *more, **how))
