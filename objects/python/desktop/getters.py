"""Runs the code that showing an object needs, such as properties and `__repr__`, so that a slow
*getter* delays only itself.

A look that meets a getter is repeated in a worker thread. If the getter takes longer than GETTER_S,
it keeps that thread, and the look starts again in a new one. From then on looks get its last value,
and it runs in a thread of its own, at most once in each *round*, until it is quick again.

These threads do not wake `receive`, so an idle world stays idle. Callers hold `Desktop.lock`."""

from __future__ import annotations

import _queue
import _thread
import contextlib
import time

from .limits import GETTER_S, GETTERS_MAX, PAUSE_SHARE
from .plots import now_ms

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any


class Restart(BaseException):
    """Ends a look that another thread repeats."""


class Pending:
    """The value of a getter that has never returned."""

    def __repr__(self) -> str:
        return "\u2026"


class Getter:
    def __init__(self, holder: object) -> None:
        self.holder = holder  # keeps its id() in use
        self.value: Any = Pending()
        self.error: BaseException | None = None
        self.is_slow = False
        self.began = self.rest_s = 0.0
        self.since_ms = 0  # from when a newer value is due; 0: this one is current
        self.used = self.read_in = -1  # rounds

    def read(self, function: Callable[[], Any]) -> None:
        try:
            self.value, self.error = function(), None
        except (Exception, SystemExit) as error:
            self.error = error if isinstance(error, Exception) else RuntimeError(error)


class Getters:
    """`refresh` takes the desktop's lock, and shows what a slow getter has returned."""

    def __init__(self, refresh: Callable[[], None]) -> None:
        self.refresh = refresh
        self.known: dict[tuple[int, str], Getter] = {}
        self.running: set[Getter] = set()  # in threads of their own
        self.round = self.since_ms = 0
        self.is_trying = False  # a look runs outside the worker
        self.jobs: Any = None  # the worker's queue
        self.current: Getter | None = None  # what the worker runs
        self.lock = _thread.allocate_lock()  # for `current`

    def next_round(self) -> None:
        """Values may have changed."""
        self.round += 1

    def forget_unused(self) -> None:
        self.known = {key: one for key, one in self.known.items()
                      if one.used == self.round or one in self.running}

    def take_mark(self) -> list[int]:
        """[since when] the values got since the last call are out of date, or []."""
        since_ms, self.since_ms = self.since_ms, 0
        return [since_ms] if since_ms else []

    def attribute(self, holder: object, name: str, *default: object) -> Any:
        """As getattr."""
        if name in getattr(holder, "__dict__", ()) or callable(getattr(type(holder), name, None)):
            return getattr(holder, name, *default)
        try:
            return self.get(holder, name, lambda: getattr(holder, name))
        except AttributeError:
            if not default:
                raise
            return default[0]

    def get(self, holder: object, name: str, function: Callable[[], Any]) -> Any:
        key = id(holder), name
        one = self.known.get(key) or self.known.setdefault(key, Getter(holder))
        one.used, has_thread = self.round, len(self.running) < GETTERS_MAX
        if has_thread and not one.is_slow:
            # A repeated look must meet the same objects. An edit may have changed a text.
            if one.read_in != self.round or type(one.value) is str:
                self.read_here(one, function)
        elif one.read_in != self.round and one not in self.running:
            one.since_ms = one.since_ms or now_ms()
            if has_thread:
                self.start(one, function)
        self.since_ms = min(self.since_ms or one.since_ms, one.since_ms or self.since_ms)
        if one.error is not None:
            raise one.error.with_traceback(None)
        return one.value

    def read_here(self, one: Getter, function: Callable[[], Any]) -> None:
        if self.is_trying:
            raise Restart
        one.began, one.read_in, self.current = time.monotonic(), self.round, one
        one.read(function)
        with self.lock:
            if self.current is one:
                self.current, one.since_ms = None, 0
                one.is_slow = time.monotonic() - one.began > GETTER_S
                return
        self.finish(one)
        raise Restart

    def start(self, one: Getter, function: Callable[[], Any]) -> None:
        def read() -> None:
            time.sleep(one.rest_s)
            began, computed = time.monotonic(), time.thread_time()
            one.read(function)
            one.rest_s = (time.thread_time() - computed) * PAUSE_SHARE
            self.finish(one, time.monotonic() - began > GETTER_S)

        self.running.add(one)
        try:
            _thread.start_new_thread(read, ())
            one.read_in = self.round
        except (RuntimeError, MemoryError):  # it stays marked, and the next look tries again
            self.running.remove(one)

    def finish(self, one: Getter, is_slow: bool = True) -> None:
        one.since_ms, one.is_slow = 0, is_slow
        self.running.discard(one)
        self.refresh()

    def run(self, look: Callable[[], Any]) -> Any:
        """Returns look(), which may be started several times."""
        self.since_ms, self.is_trying = 0, True
        try:
            with contextlib.suppress(Restart):
                return look()
        finally:
            self.is_trying = False
        while True:
            self.since_ms, done = 0, _queue.SimpleQueue()
            if self.jobs is None:
                try:
                    _thread.start_new_thread(work, (jobs := _queue.SimpleQueue(),))
                except (RuntimeError, MemoryError):  # a full world is shown all the same
                    return look()
                self.jobs = jobs
            self.jobs.put((look, done))
            while self.jobs is not None:
                try:
                    result, error = done.get(timeout=GETTER_S)
                except _queue.Empty:
                    self.leave_if_slow()
                    continue
                if error is not None:
                    raise error
                return result

    def leave_if_slow(self) -> None:
        with self.lock:
            one = self.current
            if one is not None and time.monotonic() - one.began > GETTER_S:
                one.is_slow, one.since_ms = True, now_ms()
                self.running.add(one)
                self.current = self.jobs = None


def work(jobs: Any) -> None:
    while True:
        look, done = jobs.get()
        try:
            done.put((look(), None))
        except Restart:
            return
        except BaseException as error:
            done.put((None, error))
        del look, done  # an idle thread keeps no object alive
