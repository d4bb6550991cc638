"""Runs calls on a bounded pool of threads, one at a time for each object.

1. `running` has at most one call for each object. A call leaves it while it waits for a call of its
   own (`suspended`), so cycles cannot deadlock, and returns before any new call starts.
2. A call that waits for its object holds no thread.
3. No timer runs unless a call waits for a thread."""

from __future__ import annotations

import _queue
import _thread
import contextlib
import os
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
        self.is_resuming = self.is_deferred = False
        self.deadline = 0.0  # set while it waits for a thread


class Pool:
    def __init__(self) -> None:
        self.changed = threading.Condition()
        self.waiting: list[Call] = []
        self.started: set[Call] = set()
        self.running: dict[int, Call] = {}
        self.by_thread: dict[int, Call] = {}
        self.handed: Any = _queue.SimpleQueue()
        self.idle_threads = 0
        self.has_timer = False
        self.pauses: list[bool] = []  # for each, whether suspended calls may resume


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
        release(call)
        call.key = id(target)
        if is_free(call.key):
            pool.running[call.key] = call
            return True
        if sum(other.key == call.key for other in pool.waiting) >= limits.QUEUED_CALLS:
            raise errors.Refusal(errors.LIMIT, f"{limits.QUEUED_CALLS} calls wait for this object")
        call.is_deferred = True
        return False


@contextlib.contextmanager
def suspended() -> Iterator[None]:
    """Lets other calls run on this thread's object meanwhile."""
    call = current()
    if call is None or pool.running.get(call.key) is not call:
        yield
        return
    with pool.changed:
        release(call)
        refused = dispatch()
    refuse_all(refused)
    try:
        yield
    finally:
        with pool.changed:
            call.is_resuming = True
            while call.key in pool.running or not all(pool.pauses):
                pool.changed.wait()
            call.is_resuming = False
            pool.running[call.key] = call


@contextlib.contextmanager
def paused(drains: bool = False) -> Iterator[None]:
    """No other method runs meanwhile. With `drains`, none is suspended either.

    Raises TimeoutError if one does not return."""
    def is_quiet() -> bool:
        return all(call is own for call in (pool.started if drains else pool.running.values()))

    own = pool.by_thread.pop(_thread.get_ident(), None)  # it must not wait for its own pause
    pool.pauses.append(drains)
    try:
        with pool.changed:
            if not pool.changed.wait_for(is_quiet, limits.PAUSE_S):
                raise TimeoutError(f"a method has not returned within {limits.PAUSE_S} seconds")
        yield
    finally:
        with pool.changed:
            if own is not None:
                pool.by_thread[_thread.get_ident()] = own
            pool.pauses.remove(drains)
            refused = dispatch()
        refuse_all(refused)


def threads_in(target: object) -> list[int]:
    """The native IDs of the threads that run a call to this object."""
    return [call.native_thread for call in list(pool.by_thread.values()) if call.key == id(target)]


def abandon(reason: str) -> None:
    """This thread has crashed, and does not return to `work`."""
    call = current()
    if call is not None:
        finish(may_idle=False)
        call.refuse(errors.Refusal(errors.LOST, reason))


def finish(may_idle: bool) -> bool:
    """Ends this thread's call. Returns whether the thread must take another."""
    with pool.changed:
        call = pool.by_thread.pop(_thread.get_ident())
        pool.started.remove(call)
        release(call)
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


def release(call: Call) -> None:
    if pool.running.get(call.key) is call:
        del pool.running[call.key]


def is_free(key: int) -> bool:
    return key not in pool.running and not pool.pauses and not any(
        call.is_resuming and call.key == key for call in pool.started)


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
    for call in list(pool.waiting):
        if not is_free(call.key):
            call.deadline = 0
        elif take_thread(call.user):
            call.deadline = 0
            pool.waiting.remove(call)
            pool.started.add(call)
            if call.key:
                pool.running[call.key] = call
            pool.handed.put(call)
        else:
            call.deadline = call.deadline or time.monotonic() + limits.THREAD_WAIT_S
            pool.has_timer = pool.has_timer or try_start(expire)
            if not pool.has_timer or time.monotonic() > call.deadline:
                pool.waiting.remove(call)
                refused.append(call)
    return refused
