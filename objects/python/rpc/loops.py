"""The lasting event loop of an application. It has the turn except while it waits for events.

It refers to its Turn weakly, and ends with it. Its tasks keep the application alive."""

from __future__ import annotations

import _thread
import asyncio
import os
import sys
import time
import types
import weakref
from collections.abc import Callable, Coroutine
from typing import Any

from _rpc import errors, failures, limits, scheduler, turns

WAIT_MAX_S = 24 * 3600  # as asyncio's own
SET_POLL_S = 0.001

Base: Any = asyncio.SelectorEventLoop  # its private members are the same from Python 3.10 on


def wait_for_return(thread: int, frame: types.FrameType) -> None:
    while (active := sys._current_frames().get(thread)) is not None:
        while active is not None and active is not frame:
            active = active.f_back
        if active is None:
            return
        time.sleep(SET_POLL_S)


class Loop(Base):  # type: ignore[misc]
    def __init__(self, turn: turns.Turn) -> None:
        self.call = scheduler.Call(os.geteuid(), self.run, self.recover)
        super().__init__()
        self.call.key, self.pool = id(turn), scheduler.pool
        self.turn = weakref.ref(turn, lambda _: self._write_to_self())
        self.tasks: set[asyncio.Task[Any]] = set()
        self.calls: dict[asyncio.Task[Any], scheduler.Call] = {}  # those that have not ended

    def __reduce__(self) -> tuple[Any, ...]:
        """An Event, Lock or Queue whose loop is None takes the one on which it is next used."""
        return type(None), ()

    # --- Other threads, which plain methods, alarms and prompts use, must wake it

    def wake(self) -> None:
        if self._thread_id != _thread.get_ident():
            self._write_to_self()

    def call_soon(self, *arguments: Any, **keywords: Any) -> Any:
        # Event.set iterates over the waiters, and each removes itself when it runs. A prompt does
        # not have the turn, so they must wait for the end of that iteration.
        thread, caller = _thread.get_ident(), sys._getframe().f_back
        if thread != self._thread_id and caller and caller.f_code is asyncio.Event.set.__code__:
            super().call_soon(wait_for_return, thread, caller)
        handle = super().call_soon(*arguments, **keywords)
        self.wake()
        return handle

    def call_at(self, *arguments: Any, **keywords: Any) -> Any:
        handle = super().call_at(*arguments, **keywords)
        self.wake()
        return handle

    def _check_thread(self) -> None:
        """Debug mode would refuse them."""

    # --- Tasks

    def create_task(self, *arguments: Any, **keywords: Any) -> Any:
        task = super().create_task(*arguments, **keywords)
        self.tasks.add(task)
        task.add_done_callback(self.forget)
        return task

    def adopt(self, coroutine: Coroutine[Any, None, None], call: scheduler.Call) -> None:
        """Continues a call that has the turn."""
        self.calls[self.create_task(coroutine)] = call
        self.call.is_idle = False

    def forget(self, task: Any) -> None:
        self.tasks.discard(task)
        self.calls.pop(task, None)
        if task._log_traceback:  # it has failed, and nobody has asked for its exception yet
            self.call_later(limits.UNAWAITED_S, self.report, task)

    def report(self, task: Any) -> None:
        if task._log_traceback:
            failures.log(f"The task {getattr(task.get_coro(), '__qualname__', '')}",
                         task.exception())

    def default_exception_handler(self, context: dict[str, Any]) -> None:
        failures.log("A callback", context.get("exception") or RuntimeError(context["message"]))

    def interrupt(self, target: object, signal: Callable[[int], object]) -> bool:
        """Cancels the calls to this object. Returns whether one had not been cancelled before."""
        found = [(task, call) for task, call in list(self.calls.items())
                 if call.target_id == id(target) and not task.done()]
        for task, call in found:
            call.target_id = 0
            if task is asyncio.current_task(self):  # type: ignore[arg-type]
                signal(self.call.native_thread)
            else:
                self.call_soon_threadsafe(task.cancel, "the call was interrupted")
        return bool(found)

    # --- Its thread

    def run(self) -> None:
        while self.turn() is not None:
            try:
                self.run_forever()
            except (SystemExit, KeyboardInterrupt):
                pass  # a task has it as its exception
            except BaseException as error:
                failures.log("The event loop", error)
        self.close()

    def _run_once(self) -> None:
        """Waits without the turn, and then takes one step of asyncio's that cannot block."""
        call = self.call
        call.is_stepping, call.is_idle = False, not self.calls
        scheduler.suspend(call)
        if not self._ready:
            call.programs = call.programs if self.calls else (None,)  # a pause may wait for these
            turns.enter(None)
            self._selector.select(min(max(self._scheduled[0].when() - self.time(), 0), WAIT_MAX_S)
                                  if self._scheduled else None)
        if (turn := self.turn()) is None:
            return self.stop()  # type: ignore[no-any-return]
        call.programs = (turn.program,)
        scheduler.resume(call)
        turns.enter(turn.program)
        call.is_stepping, call.is_idle = True, False
        self.call_soon(int)
        turns.run_method(super()._run_once)

    def recover(self, refusal: errors.Refusal) -> None:
        """Its thread has crashed. The task that was running fails, and the others continue."""
        task: Any = asyncio.current_task(self)  # type: ignore[arg-type]
        self._thread_id = None
        if task is not None:
            asyncio.tasks._leave_task(self, task)  # type: ignore[arg-type]
            asyncio.Future.set_exception(task, RuntimeError(str(refusal)))
            task._log_traceback = False  # the crash is logged already
        call = self.calls.pop(task, None)
        scheduler.start_loop(self.call)
        if call is not None:
            call.refuse(refusal)


def loop_of(turn: turns.Turn) -> Loop:
    """For a call that has the turn. Raises Refusal."""
    try:
        if turn.loop is None or turn.loop.pool is not scheduler.pool:  # or it is from before a fork
            turn.loop = Loop(turn)
    except OSError as error:
        raise errors.Refusal(errors.LIMIT, f"the event loop cannot start: {error}") from None
    loop: Loop = turn.loop
    if not scheduler.start_loop(loop.call):
        raise errors.Refusal(errors.LIMIT, "the server has no thread for the event loop")
    return loop
