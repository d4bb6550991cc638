"""Runs calls on a bounded pool of threads, one at a time for each application or other object.

1. A call is *running* unless it waits for a call of its own (`suspended`). No call starts beside a
   running one with its key, so cycles cannot deadlock.
2. A suspended call resumes before any new one starts. It waits for the running one, unless that
   waits for a lock, which the suspended call may hold.
3. A call that waits for its turn holds no thread.
4. An event loop (`loops`) is a call that never ends, on a thread outside the pool. It never runs
   beside another call with its key, and resumes after those that have asked before it.
5. A call in a thread of the entrance (`begin_here`) counts like any other."""

from __future__ import annotations

import _queue
import _thread
import contextlib
import itertools
import opcode
import os
import sys
import threading
import time

from _rpc import errors, limits, turns

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any


class Call:
    """`run` gets a thread, and must `claim` its object. Or `refuse` is called instead."""

    target_id = 0  # once its object is known
    key = 0  # the id() of its application's Turn, or else of its object
    programs: tuple[object, ...] = (None,)  # of its object, and of the Turn
    native_thread = 0
    is_running = is_deferred = is_loop = False
    start: Callable[[Call], None] | None = None  # finds it a thread, in place of the pool
    is_stepping = False  # a loop that runs its callbacks
    is_idle = False  # a loop that is between its steps, and owes no caller a reply
    ticket = 0  # its place in line while it waits to resume
    callee: int | None = None  # the user, if no owner, whose reference it is calling
    deadline = 0.0  # set while it waits for a thread

    def __init__(self, user: int, run: Callable[[], None],
                 refuse: Callable[[errors.Refusal], None]) -> None:
        self.user, self.run, self.refuse = user, run, refuse

    def aim(self, target: object) -> None:
        turn = turns.turn_of(target)
        self.target_id, self.key = id(target), id(turn or target)
        self.programs = turns.program_of(target), turn and turn.program


class Pause:
    def __init__(self, drains: bool, program: object) -> None:
        self.thread, self.drains, self.program = _thread.get_ident(), drains, program

    def covers(self, call: Call) -> bool:
        return self.program is None or self.program in call.programs

    def waits_for(self, call: Call) -> bool:
        return self.covers(call) and (call.is_running or self.drains and not call.is_idle)


class Pool:
    def __init__(self) -> None:
        self.lock = threading.RLock()  # of `changed`, whose own `with` runs Python code
        self.changed = threading.Condition(self.lock)
        self.waiting: list[Call] = []
        self.started: set[Call] = set()
        self.by_thread: dict[int, Call] = {}
        self.handed: Any = _queue.SimpleQueue()
        self.idle_threads = 0
        self.has_timer = False
        self.changes = 0  # grows whenever a call ends or gives up its turn
        self.pauses: list[Pause] = []
        self.tickets = itertools.count(1)


pool = Pool()
os.register_at_fork(after_in_child=lambda: globals().update(pool=Pool()))


def current() -> Call | None:
    return pool.by_thread.get(_thread.get_ident())


def submit(call: Call) -> None:
    with pool.changed:
        pool.waiting.append(call)
        refused = dispatch()
    refuse_all(refused)


def claim(target: object, is_limited: bool = True) -> bool:
    """False: it is busy; the caller returns, and is run again when it is free. True: this thread
    has the turn, and the modules of the object's program."""
    refused = []
    with pool.changed:
        call = pool.by_thread[_thread.get_ident()]
        before = call.key, call.programs
        call.aim(target)
        if before != (call.key, call.programs):
            call.is_running = False
            call.is_running = is_free(call)
            refused = dispatch() if before[0] and call.is_running else []  # it has left a turn
        if not call.is_running:
            if is_limited:
                check_queue(call)
            call.is_deferred = True
            return False
    refuse_all(refused)
    turns.enter(call.programs[0])
    return True


def begin_here(call: Call) -> bool:
    """Starts an aimed call in this thread, if it is next; `finish` ends it. False: it waits like
    any other, and then gets its `start`. Raises Refusal."""
    with pool.lock:
        if not (pool.started or pool.waiting or pool.pauses) or (
                is_free(call) and may_have_thread(call.user)
                and not any(other.key == call.key for other in pool.waiting)):
            call.is_running = True
            pool.started.add(call)
            pool.by_thread[_thread.get_ident()] = call
            return True
        check_queue(call)
    submit(call)
    return False


def suspend(call: Call, callee: int | None = None) -> None:
    with pool.changed:
        limit = limits.OF_OTHER.threads
        if callee is not None and sum(other.callee == callee for other in pool.started) >= limit:
            raise errors.exception_for(errors.LIMIT, f"{limit} methods wait for user {callee}")
        call.is_running, call.callee = False, callee
        pool.changes += 1
        refused = dispatch()
    refuse_all(refused)
    turns.before_waiting()


@contextlib.contextmanager
def suspended(callee: int | None) -> Iterator[None]:
    """Lets other calls have this thread's turn meanwhile."""
    call = current()
    if call is None or not call.is_running or any(
            pause.thread == _thread.get_ident() for pause in list(pool.pauses)):
        yield
        return
    suspend(call, callee)
    try:
        yield
    finally:
        resume(call)


@contextlib.contextmanager
def paused(drains: bool = False, program: object = None) -> Iterator[None]:
    """No other method, alarm or loop runs meanwhile; with `program`, none of that program. With
    `drains`, no call is suspended or awaits either.

    Raises TimeoutError if one does not return."""
    def is_quiet() -> bool:
        return not any(pause.waits_for(call) for call in pool.started if call is not own)

    own, pause = current(), Pause(drains, program)
    try:
        with pool.changed:
            pool.pauses.append(pause)
            if own is not None and own.is_running and drains and pause.covers(own):
                own.is_running = False  # the calls that must end need its turn
                pool.changed.notify_all()
                try:
                    pool.changed.wait_for(is_quiet, limits.PAUSE_S)
                finally:
                    own.is_running = True
            else:
                pool.changed.wait_for(is_quiet, limits.PAUSE_S)
            if not is_quiet():
                raise TimeoutError(f"a method has not returned within {limits.PAUSE_S} seconds")
        yield
    finally:
        turns.forget_plans()
        end_pauses(lambda other: other is pause)


def end_pauses(matches: Callable[[Pause], bool]) -> None:
    with pool.changed:
        pool.pauses = [pause for pause in pool.pauses if not matches(pause)]
        refused = dispatch()
    refuse_all(refused)


def interrupt(target: object, signal: Callable[[int], object]) -> bool:
    """Ends the calls to this object, or else the one that has its turn. Returns whether there were
    any. `signal` gets the native ID of each thread that is to raise an exception."""
    turn, calls = turns.turn_of(target), list(pool.by_thread.values())
    found = [call for call in calls if call.target_id == id(target)]
    has_cancelled = bool(turn and turn.loop and turn.loop.interrupt(target, signal))
    if not found and not has_cancelled:
        found = [call for call in calls if call.key == id(turn) and (
            call.is_running or call.is_loop and call.is_stepping)]
    for call in found:
        signal(call.native_thread)
    return bool(found) or has_cancelled


def start_loop(call: Call) -> bool:
    """Gives it a thread of its own, unless it has one. False: there is none."""
    def run() -> None:
        pool.by_thread[_thread.get_ident()] = call
        call.native_thread = _thread.get_native_id()
        call.run()
        finish(may_idle=False)

    with pool.changed:
        if call not in pool.started and try_start(run):
            call.is_loop, call.is_running = True, False
            pool.started.add(call)
        return call in pool.started


def abandon(reason: str) -> None:
    """This thread has crashed, and runs no `finally` clause."""
    end_pauses(lambda pause: pause.thread == _thread.get_ident())
    call = current()
    if call is not None:
        finish(may_idle=False)
        call.refuse(errors.Refusal(errors.LOST, reason))


def finish(may_idle: bool) -> bool:
    """Ends this thread's call. Returns whether the thread must take another."""
    with pool.lock:
        call = pool.by_thread.pop(_thread.get_ident())
        pool.started.remove(call)
        pool.changes += 1
        if not (may_idle or call.is_deferred or pool.started or pool.waiting or pool.pauses):
            return False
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
            turns.enter(None)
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


def is_free(call: Call) -> bool:
    return not any(pause.covers(call) for pause in pool.pauses) and not any(
        other.key == call.key and (other.is_running or other.ticket) for other in pool.started)


def check_queue(call: Call) -> None:
    limit = limits.quota_of(call.user).queued_calls
    if limit <= sum((other.key, other.user) == (call.key, call.user) for other in pool.waiting):
        raise errors.Refusal(errors.LIMIT, f"{limit} calls of yours wait for this object")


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
    polls_child = frame.f_globals.get("__name__") == "subprocess"  # it only tries its lock
    return (frame, frame.f_lasti) if takes_lock and not is_ours and not polls_child else None


def resume(call: Call) -> None:
    """Takes the pool's lock itself."""
    before: list[object] = []
    seconds = limits.LOCK_LOOK_S
    with pool.changed:
        call.ticket, call.callee = next(pool.tickets), None
        try:
            while True:
                rivals = [other for other in pool.started if other.key == call.key and (
                    other.is_running or call.is_loop and 0 < other.ticket < call.ticket)]
                waits = [not (call.is_loop or other.is_loop) and lock_wait_of(other)
                         for other in rivals]
                if (not waits or all(waits) and waits == before) and all(
                        pause.waits_for(call) for pause in pool.pauses if pause.covers(call)):
                    break
                pool.changed.wait(None if call.is_loop else seconds)
                before, seconds = waits, min(2 * seconds, limits.LOCK_LOOK_MAX_S)
            call.is_running = True
        finally:
            call.ticket = 0


def try_start(function: Callable[[], None]) -> bool:
    try:
        turns.start_thread(function)
    except (RuntimeError, MemoryError):
        return False
    return True


def may_have_thread(user: int) -> bool:
    limit = limits.THREADS if limits.is_owner(user) else limits.THREADS_FOR_OTHERS
    users = [call.user for call in pool.started if not call.is_loop]
    return len(users) < limit and users.count(user) < limits.quota_of(user).threads


def take_thread() -> bool:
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
        if call.key in busy or not is_free(call):
            busy.add(call.key)
            call.deadline = 0
        elif may_have_thread(call.user) and (call.start or take_thread()):
            call.deadline = 0
            pool.waiting.remove(call)
            pool.started.add(call)
            call.is_running = call.key != 0
            (call.start or pool.handed.put)(call)
        else:
            call.deadline = call.deadline or time.monotonic() + limits.THREAD_WAIT_S
            pool.has_timer = pool.has_timer or try_start(expire)
            if not pool.has_timer or time.monotonic() > call.deadline:
                pool.waiting.remove(call)
                refused.append(call)
    return refused
