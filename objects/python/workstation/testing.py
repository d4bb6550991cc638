"""A plugin for pytest: each test gets an empty `root`, no alarms, and a `clock` that it advances.

Put `pytest_plugins = ["eidolon.testing"]` into conftest.py."""

from __future__ import annotations

import asyncio
import builtins
import ctypes
import datetime
import gc
import heapq
import inspect
import math
import time
from collections.abc import Coroutine, Iterator
from typing import Any, TypeVar

import pytest

from _sessions import alarms, folders, tree

STEPS_AT_ONE_TIME_MAX = 100_000  # beyond the alarms that were pending at that time

Result = TypeVar("Result")
real_time, real_time_ns = time.time, time.time_ns
current: Clock | None = None


class Clock:
    """The time of `time.time`, `datetime.now` and the tasks. Only `advance` moves it."""

    def __init__(self) -> None:
        self._start = self._now = float(int(real_time()))
        self._loop: Any = asyncio.SelectorEventLoop()
        self._loop.time = lambda: self._now - self._start
        self._loop._clock_resolution = 1e-6  # that of `_now`
        self._alarm_tasks: list[asyncio.Future[Any]] = []

    def advance(self, duration: float | datetime.timedelta = 0) -> None:
        """Let so many seconds pass. Each alarm fires at its time; one that fails raises here."""
        seconds = duration.total_seconds() if isinstance(duration, datetime.timedelta) else duration
        if not 0 <= seconds < math.inf:
            raise ValueError(f"the clock advances by 0 or more seconds, not by {duration}")
        end = self._now + seconds
        while (when := self._next_time()) <= end:
            self._now = max(when, self._now)
            for _ in range(len(alarms.active) + STEPS_AT_ONE_TIME_MAX):
                self._step()
                if self._next_time() > self._now:
                    break
            else:
                raise RuntimeError("an alarm or task repeats without letting any time pass")
        self._now = end

    def start(self, call: Coroutine[Any, Any, Result]) -> asyncio.Task[Result]:
        """Run an async method until it waits. It continues in `advance`."""
        task: asyncio.Task[Result] = self._loop.create_task(call)
        self.advance()
        return task

    def _next_time(self) -> float:
        if self._loop._ready:
            return self._now
        return float(min([self._start + timer.when() for timer in self._loop._scheduled[:1]]
                         + [entry[0] for entry in alarms.heap[:1]], default=math.inf))

    def _step(self) -> None:
        """One alarm, or else one round of the tasks."""
        if alarms.heap and alarms.heap[0][0] <= self._now and not self._loop._ready:
            alarm = heapq.heappop(alarms.heap)[2]
            if alarm.cancel():
                result = getattr(alarm.target, alarm.method)(*alarm.arguments)
                if inspect.iscoroutine(result):
                    self._alarm_tasks.append(self._loop.create_task(result))
            return
        self._loop.stop()
        self._loop.run_forever()
        for task in [task for task in self._alarm_tasks if task.done()]:
            self._alarm_tasks.remove(task)
            if not task.cancelled():
                task.result()

    def _end(self) -> None:
        for task in asyncio.all_tasks(self._loop):
            task.cancel()
        self._loop.stop()
        self._loop.run_forever()
        self._loop.close()


@pytest.fixture(autouse=True)
def clock() -> Iterator[Clock]:
    """`root` stays the same object, since modules have imported it."""
    global current
    tree.root._objects.clear()
    for alarm in alarms.pending():
        alarm.cancel()
    current = Clock()
    try:
        yield current
        current._end()
    finally:
        current = None


def replace_time() -> None:
    """For good, and before the application is imported: it may say `from time import time`."""
    def now(cls: Any, tz: datetime.tzinfo | None = None) -> Any:
        return cls.fromtimestamp(time.time(), tz)

    time.time = lambda: current._now if current else real_time()
    time.time_ns = lambda: round(current._now * 1e6) * 1000 if current else real_time_ns()
    # A subclass would miss `from datetime import datetime`, and change the type of its results.
    gc.get_referents(vars(datetime.datetime))[0].update(
        now=classmethod(now),
        utcnow=classmethod(lambda cls: now(cls, datetime.timezone.utc).replace(tzinfo=None)))
    ctypes.pythonapi.PyType_Modified(ctypes.py_object(datetime.datetime))


replace_time()
folders.bind(tree.root, None)  # it is not the workstation's `/`
folders.has_marks = False
alarms.has_thread = True  # so none is started
vars(builtins).update(root=tree.root, Directory=tree.Directory)  # as in a session
