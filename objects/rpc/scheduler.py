"""Runs calls on a bounded pool of threads, one at a time for each object.

1. A call is *running* unless it waits for a call of its own (`suspended`). No call starts beside a
   running one of its object, so cycles cannot deadlock.
2. A suspended call resumes before any new one starts. It waits for the running one, unless that
   waits for a lock, which the suspended call may hold.
3. A call that waits for its object holds no thread."""

from __future__ import annotations

import _queue
import _thread
import contextlib
import opcode
import os
import sys
import threading
import time

from _rpc import errors, limits

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any


class Call:
    """`run` gets a thread, and must `claim` its object. Or `refuse` is called instead."""

    def __init__(self, user: int, run: Callable[[], None],
                 refuse: Callable[[errors.Refusal], None]) -> None:
        self.user, self.run, self.refuse = user, run, refuse
        self.key = 0  # the id() of its object, once that is known
        self.native_thread = 0
        self.is_running = self.is_resuming = self.is_deferred = False
        self.callee: int | None = None  # the user, if no owner, whose reference it is calling
        self.deadline = 0.0  # set while it waits for a thread


class Pool:
    def __init__(self) -> None:
        self.changed = threading.Condition()
        self.waiting: list[Call] = []
        self.started: set[Call] = set()
        self.by_thread: dict[int, Call] = {}
        self.handed: Any = _queue.SimpleQueue()
        self.idle_threads = 0
        self.has_timer = False
        self.pauses: dict[int, bool] = {}  # by thread: whether suspended calls may resume


def start_plain_thread(function: Callable[[], object]) -> None:
    _thread.start_new_thread(function, ())


pool = Pool()
start_thread = start_plain_thread  # the interpreter of sessions replaces it
os.register_at_fork(after_in_child=lambda: globals().update(pool=Pool()))


def current() -> Call | None:
    return pool.by_thread.get(_thread.get_ident())


def submit(call: Call) -> None:
    with pool.changed:
        pool.waiting.append(call)
        refused = dispatch()
    refuse_all(refused)


def claim(target: object) -> bool:
    """False: the object is busy. The caller returns, and is run again when it is free."""
    with pool.changed:
        call = pool.by_thread[_thread.get_ident()]
        if call.key == id(target):
            return True
        call.is_running, call.key = is_free(id(target)), id(target)
        if call.is_running:
            return True
        limit = limits.quota_of(call.user).queued_calls
        if sum((other.key, other.user) == (call.key, call.user) for other in pool.waiting) >= limit:
            raise errors.Refusal(errors.LIMIT, f"{limit} calls of yours wait for this object")
        call.is_deferred = True
        return False


@contextlib.contextmanager
def suspended(callee: int | None) -> Iterator[None]:
    """Lets other calls run on this thread's object meanwhile."""
    call = current()
    if call is None or not call.is_running or _thread.get_ident() in pool.pauses:
        yield
        return
    with pool.changed:
        limit = limits.OF_OTHER.threads
        if callee is not None and sum(other.callee == callee for other in pool.started) >= limit:
            raise errors.exception_for(errors.LIMIT, f"{limit} methods wait for user {callee}")
        call.is_running, call.callee = False, callee
        refused = dispatch()
    refuse_all(refused)
    try:
        yield
    finally:
        with pool.changed:
            resume(call)


@contextlib.contextmanager
def paused(drains: bool = False) -> Iterator[None]:
    """No other method runs meanwhile. With `drains`, none is suspended either.

    Raises TimeoutError if one does not return."""
    def is_quiet() -> bool:
        return all(call is own for call in pool.started if drains or call.is_running)

    own = current()
    try:
        with pool.changed:
            pool.pauses[_thread.get_ident()] = drains
            if not pool.changed.wait_for(is_quiet, limits.PAUSE_S):
                raise TimeoutError(f"a method has not returned within {limits.PAUSE_S} seconds")
        yield
    finally:
        end_pause()


def end_pause() -> None:
    with pool.changed:
        pool.pauses.pop(_thread.get_ident(), None)
        refused = dispatch()
    refuse_all(refused)


def threads_in(target: object) -> list[int]:
    """The native IDs of the threads that run a call to this object."""
    return [call.native_thread for call in list(pool.by_thread.values()) if call.key == id(target)]


def abandon(reason: str) -> None:
    """This thread has crashed, and runs no `finally` clause."""
    end_pause()
    call = current()
    if call is not None:
        finish(may_idle=False)
        call.refuse(errors.Refusal(errors.LOST, reason))


def finish(may_idle: bool) -> bool:
    """Ends this thread's call. Returns whether the thread must take another."""
    with pool.changed:
        call = pool.by_thread.pop(_thread.get_ident())
        pool.started.remove(call)
        if call.is_deferred:
            call.is_deferred = False
            pool.waiting.append(call)
        stays = may_idle and pool.idle_threads < limits.IDLE_THREADS + len(pool.waiting)
        pool.idle_threads += stays
        refused = dispatch()
    refuse_all(refused)
    return stays


def work() -> None:
    native_thread = _thread.get_native_id()
    while True:
        call = pool.by_thread[_thread.get_ident()] = pool.handed.get()
        call.native_thread = native_thread
        try:
            call.run()
        except BaseException:
            finish(may_idle=False)
            raise
        del call  # an idle thread keeps no object alive
        if not finish(may_idle=True):
            return


def expire() -> None:
    """Runs while calls wait for a thread."""
    is_needed = True
    while is_needed:
        time.sleep(1)
        with pool.changed:
            refused = dispatch()
            is_needed = pool.has_timer = any(call.deadline for call in pool.waiting)
        refuse_all(refused)


def refuse_all(calls: list[Call]) -> None:
    """Without the pool's lock, because the server takes its own lock first."""
    for call in calls:
        call.refuse(errors.Refusal(errors.LIMIT, "the server has no thread for this call"))


# --- With the pool's lock


def is_free(key: int) -> bool:
    return not pool.pauses and not any(
        call.key == key and (call.is_running or call.is_resuming) for call in pool.started)


def lock_wait_of(call: Call) -> object:
    """Where its thread stands, if it can wait for a lock there. Python's locks name no owner."""
    thread = next((thread for thread, one in list(pool.by_thread.items()) if one is call), 0)
    frame = sys._current_frames().get(thread)
    if frame is None:
        return None
    code = frame.f_code
    takes_lock = opcode.opname[code.co_code[frame.f_lasti]].endswith("_WITH") or (
        "acquire" in code.co_names or "__enter__" in code.co_names)
    user = frame.f_back if frame.f_globals is vars(threading) and frame.f_back else frame
    is_ours = user.f_globals.get("__package__") in ("_rpc", "_sessions", "importlib")
    return (frame, frame.f_lasti) if takes_lock and not is_ours else None


def resume(call: Call) -> None:
    call.is_resuming, call.callee = True, None
    before: list[object] = []
    seconds = limits.LOCK_LOOK_S
    while True:
        waits = [lock_wait_of(other) for other in pool.started
                 if other.key == call.key and other.is_running]
        if all(pool.pauses.values()) and (not waits or all(waits) and waits == before):
            break
        pool.changed.wait(seconds)
        before, seconds = waits, min(2 * seconds, limits.LOCK_LOOK_MAX_S)
    call.is_resuming, call.is_running = False, True


def try_start(function: Callable[[], None]) -> bool:
    try:
        start_thread(function)
    except (RuntimeError, MemoryError):
        return False
    return True


def take_thread(user: int) -> bool:
    limit = limits.THREADS if limits.is_owner(user) else limits.THREADS_FOR_OTHERS
    if len(pool.started) >= limit or (
            sum(call.user == user for call in pool.started) >= limits.quota_of(user).threads):
        return False
    if pool.idle_threads == 0:
        return try_start(work)
    pool.idle_threads -= 1
    return True


def dispatch() -> list[Call]:
    """Starts the calls that can start. Returns those that must be refused."""
    pool.changed.notify_all()
    refused = []
    busy = set()
    for call in list(pool.waiting):
        if call.key in busy or not is_free(call.key):
            busy.add(call.key)
            call.deadline = 0
        elif take_thread(call.user):
            call.deadline = 0
            pool.waiting.remove(call)
            pool.started.add(call)
            call.is_running = call.key != 0
            pool.handed.put(call)
        else:
            call.deadline = call.deadline or time.monotonic() + limits.THREAD_WAIT_S
            pool.has_timer = pool.has_timer or try_start(expire)
            if not pool.has_timer or time.monotonic() > call.deadline:
                pool.waiting.remove(call)
                refused.append(call)
    return refused
