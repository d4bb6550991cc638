"""What the module `control` needs of the world."""

from __future__ import annotations

import _thread
import builtins
import os
import select
import time

import _world

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

_HEAD_START_S = 0.002  # of a program: its first scan may need what it defines behind the task

_SHARED = ("control: this loop has no process of its own, as %s. So long calls of C code in other "
           "sessions hold up its scans. In a new session it may get one.\n")

_folders: Any = None  # that module of sessions: to import it each time would be much of a cycle

hurry, was_early = _world.hurry, _world.was_early  # deadlines.h


def call(function: Callable[[Any], object], argument: object, limit_ms: int | None,
         due_ms: int) -> object:
    """As deadlines.h has it. What it has done to `root` is there for others afterwards."""
    global _folders
    _folders = _folders or __import__("_sessions.folders").folders
    copies = _folders.copies
    if copies is None:
        return _world.call_within(function, argument, limit_ms, due_ms)
    return copies.call_scan(_world.call_within, function, argument, limit_ms, due_ms)


def _warn_if_shared() -> None:
    from _sessions import session

    own = session.current().session
    reason, own.why_shared = own.why_shared, ""
    if reason and not session.PLANT:
        _world.write_errors((_SHARED % reason).encode("utf-8", "replace"))


def name(text: str) -> None:
    """What the running thread does, for those who ask."""
    _world.ask(_world.RUNS, 0, text.encode("utf-8", "replace"))


def resumed() -> int:
    """How often the world went on on a node."""
    return _world.ask(_world.FACT, _world.FACT_RESUMED)


def epoch() -> int:
    return _world.ask(_world.FACT, _world.FACT_EPOCH)


def has_left(number: int) -> bool:
    """Is what was said until that epoch committed, and so has left the world?"""
    return bool(_world.ask(_world.COMMITTED, number))


def thread_number() -> int:
    """Of the running one, as `eidolon.threads` has it."""
    return _world.ask(_world.FACT, _world.FACT_THREAD)


def start_thread(function: Callable[..., object], arguments: tuple[Any, ...]) -> int:
    """Returns its number."""
    if not hasattr(builtins, "Directory"):
        raise RuntimeError("control must run in a session, not in a process of its own: run the "
                           "program without --alone")
    _warn_if_shared()
    numbers = []
    has_begun = _thread.allocate_lock()
    has_begun.acquire()

    def begin() -> None:
        try:
            numbers.append(thread_number())
        finally:
            has_begun.release()
        time.sleep(_HEAD_START_S)
        function(*arguments)

    _thread.start_new_thread(begin, ())
    has_begun.acquire()
    return numbers[0]


class Poll:
    """As `select.poll`, but it names what it has found by the objects that were registered."""

    def __init__(self) -> None:
        self._poll = select.poll()
        self._streams: dict[int, Any] = {}
        self.modify = self._poll.modify

    def register(self, stream: Any, events: int) -> None:
        self._poll.register(stream, events)
        self._streams[stream.fileno()] = stream

    def unregister(self, stream: Any) -> None:
        self._poll.unregister(stream)
        del self._streams[stream.fileno()]

    def poll(self, ms: int | None = None) -> list[tuple[Any, int]]:
        return [(self._streams[number], events) for number, events in self._poll.poll(ms)]


class Bell:
    """A Poll finds it readable from `ring` until `hush`."""

    def __init__(self) -> None:
        self._file = open(os.eventfd(0, os.EFD_CLOEXEC | os.EFD_NONBLOCK), "rb", buffering=0)
        self.fileno = self._file.fileno

    def ring(self) -> None:
        os.eventfd_write(self.fileno(), 1)

    def hush(self) -> None:
        self._file.read(8)
