"""`eidolon.call_at`: calls at a time of the wall clock. An alarm is data, and needs no thread.

1. An alarm is *pending* while it is in `active`. It leaves that set within its turn, just before
   its method starts, or when it is cancelled. Other entries for it are skipped where they are met.
2. One that is due moves from `heap` to the *lane* of its application or object. Only the first of
   a lane is with the scheduler, so a stuck application holds up no other.
3. A new lane is opened only when the previous one has got a thread, so alarms leave threads for
   calls.
4. While its method runs, it is in `running`. If that raises, it stays in `failed` until it is
   repeated or cancelled. In both it has an `_error`, so a move delivers it as a failed one."""

from __future__ import annotations

import _thread
import collections
import contextlib
import heapq
import itertools
import math
import os
import struct
import sys
import time
from types import BuiltinFunctionType, CoroutineType, FunctionType, MethodType, ModuleType

import _world
from _rpc import errors, failures, limits, requests, scheduler, turns

from _sessions import folders, session, tree

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from typing import Any

ALARMS_MAX = 1_000_000  # pending and failed
LANES_MAX = 4 * limits.THREADS  # more than can be stuck; the scheduler's cost grows with them
SHORTAGE_S = 1  # the pause while there is no thread or memory
LATEST_S = 9e9  # in nanoseconds it fits 63 bits
ERROR_CHARACTERS = 200  # that a failed alarm keeps
PENDING = ""  # a state; that of a failed alarm is its error, and any other has None
INTERRUPTED = "it was still running when its object moved"


class Alarm:
    """A call of `getattr(target, method)(*arguments)` at the time `when`."""

    # A stored format. `_error` is usually unset.
    __slots__ = ("_when", "target", "method", "arguments", "_order", "_is_over", "_error")
    _error: str

    def __init__(self, when: float, target: object, method: str, arguments: Any) -> None:
        self._when, self.target, self.method, self.arguments = when, target, method, arguments
        self._order, self._is_over = next(orders), False

    @property
    def when(self) -> float:
        """In seconds since 1970."""
        return self._when

    @property
    def error(self) -> str | None:
        """Why it has failed; None unless it waits to be repeated or cancelled."""
        return state_of(self) or None

    def __repr__(self) -> str:
        date = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(min(max(self._when, 0), LATEST_S)))
        state = ("" if self in active else f", failed: {self.error}" if self in failed
                 else ", not pending")
        return f"<Alarm {failures.name_of(self.target, self.method)} at {date} UTC{state}>"

    def cancel(self) -> bool:
        """Returns whether it was pending or failed. If so, it never fires again."""
        check_process()
        with lock:
            was_kept = state_of(self) is not None
            if was_kept:
                change(self, None)
            self._is_over = True
            if len(heap) > 2 * len(active) or not active:
                heap[:] = [entry for entry in heap if entry[2] in active]
                heapq.heapify(heap)
                set_timer()
        return was_kept

    def repeat(self) -> bool:
        """Returns whether it had failed. If so, it is pending again, and due."""
        check_process()
        with lock:
            has_failed = self in failed
            if has_failed:
                change(self, PENDING)
        return has_failed


lock = _thread.RLock()
orders = itertools.count()
active: set[Alarm] = set()
running: set[Alarm] = set()
failed: dict[Alarm, None] = {}  # in the order of their failures
heap: list[tuple[float, int, Alarm]] = []
lanes: dict[int, collections.deque[Alarm]] = {}  # by the scheduler's key
opening: Attempt | None = None  # of the lane that waits for its first thread
not_before = 0.0
timer = -1
has_thread = False
local = _thread._local()  # `journal`: what the thread has done within `undoable`


# --- Setting and cancelling


def check_process() -> None:
    if _thread.get_ident() in tree.barred_threads:
        raise tree.Barred
    if session.PLANT or not session.is_interpreter():
        where = "a control loop's own process" if session.is_interpreter() else "a fork"
        raise RuntimeError(f"alarms exist only in the process that sessions share, and this is "
                           f"{where}; use them from another session")


def seconds_of(when: Any) -> float:
    datetime = sys.modules.get("datetime")
    if datetime is not None and isinstance(when, datetime.datetime):
        return float(when.timestamp())
    if not isinstance(when, (int, float)) or isinstance(when, bool):
        raise TypeError("the time must be a datetime or seconds since 1970, such as "
                        f"time.time() + 60, not a {type(when).__name__}")
    if not math.isfinite(when):
        raise ValueError(f"the time must be finite, not {when}")
    return float(when)


def method_name(bound: Any) -> str:
    """A decorator or a leading `__` can make it differ from the function's name."""
    owner = bound.__self__
    for cls in (owner if isinstance(owner, type) else type(owner)).__mro__:
        for name, value in vars(cls).items():
            if value is getattr(bound, "__func__", bound):
                return name
    return str(bound.__name__)


def call_at(when: object, target: Any, *arguments: Any) -> Alarm:
    check_process()
    if type(target) in (MethodType, BuiltinFunctionType) and not isinstance(
            target.__self__, (ModuleType, type(None))):
        target, method = target.__self__, method_name(target)
    elif type(target) in (FunctionType, BuiltinFunctionType):
        method = "__call__"
    elif arguments and isinstance(arguments[0], str):
        method, arguments = arguments[0], arguments[1:]
    else:
        raise TypeError("after the time, call_at() takes an object and the name of its method, or "
                        "a method or a function; then the arguments")
    if not callable(getattr(target, method)):
        raise TypeError(f"{failures.name_of(target, method)} is not a method")
    alarm = Alarm(seconds_of(when), target, method, arguments)
    folders.announce_objects(True)
    with lock:
        if len(active) + len(failed) >= ALARMS_MAX:
            raise RuntimeError(f"{ALARMS_MAX} alarms are pending or have failed, which is the "
                               "limit; cancel some")
        change(alarm, PENDING)
    return alarm


def in_order(some: Iterable[Alarm], target: object = None) -> list[Alarm]:
    """It takes no lock, so it works in a frozen copy of the world."""
    found = [alarm for alarm in list(some) if target is None or alarm.target is target]
    return sorted(found, key=lambda alarm: (alarm._when, alarm._order))


def pending(target: object = None) -> list[Alarm]:
    return in_order(active, target)


def unfinished() -> list[Alarm]:
    """Those that go with their objects: pending, running and failed ones."""
    return in_order({*active, *running, *failed})


def alarms(target: object = None, have_failed: bool = False) -> list[Alarm]:
    check_process()
    return in_order(failed if have_failed else active, target)


def schedule(loaded: Iterable[Alarm]) -> None:
    """Activates unpickled alarms, except those that are known, have returned or were cancelled."""
    check_process()
    for alarm in sorted(loaded, key=lambda alarm: alarm._order):
        folders.announce_objects(True)
        with lock:
            state = getattr(alarm, "_error", None if alarm._is_over else PENDING)
            if state is not None and state_of(alarm) is None and alarm not in running:
                alarm._order = next(orders)
                change(alarm, state)


@contextlib.contextmanager
def undoable() -> Iterator[None]:
    """If the block raises, this thread's new alarms end, and those that it cancelled return."""
    is_outermost = not hasattr(local, "journal")
    journal = vars(local).setdefault("journal", [])
    first = len(journal)
    try:
        yield
    except BaseException:
        with lock:
            while len(journal) > first:
                set_state(*journal.pop())
        raise
    finally:
        if is_outermost:
            del local.journal


# --- With the lock


def state_of(alarm: Alarm) -> str | None:
    return PENDING if alarm in active else alarm._error if alarm in failed else None


def change(alarm: Alarm, state: str | None) -> None:
    """As `set_state`, but `undoable` can take it back."""
    before = state_of(alarm)
    set_state(alarm, state)
    if hasattr(local, "journal"):
        local.journal.append((alarm, before))


def set_state(alarm: Alarm, state: str | None) -> None:
    had_failed = alarm in failed
    (add if state == PENDING else take)(alarm)
    if state:
        alarm._error, failed[alarm] = state, None
    elif had_failed:
        del failed[alarm], alarm._error
    if state or had_failed:
        tell_status()


def tell_status() -> None:
    """The notice of objects/session/notices.h. It names no error, which could hold a secret."""
    last = next(reversed(failed), None)
    name = failures.printable(failures.name_of(last.target, last.method)) if last else ""
    text = f"{len(failed)} {name}" if last else ""
    _world.ask(_world.NOTICE, 0, struct.pack("<2Q", 0, 0) + text.encode())


def add(alarm: Alarm) -> None:
    global timer, has_thread
    if not has_thread:
        timer = _world.set_timer(timer, 0)
        turns.start_thread(watch)
        has_thread = True
    heapq.heappush(heap, (alarm._when, alarm._order, alarm))
    active.add(alarm)
    alarm._is_over = False
    if heap[0][2] is alarm:
        set_timer()


def take(alarm: Alarm) -> bool:
    was_pending, alarm._is_over = alarm in active, True
    active.discard(alarm)
    return was_pending


def may_open_lane() -> bool:
    return bool(heap) and opening is None and len(lanes) < LANES_MAX


def set_timer() -> None:
    if has_thread:
        seconds = min(max(heap[0][0], not_before, 1), LATEST_S) if may_open_lane() else 0
        _world.set_timer(timer, math.ceil(seconds * 1e9))


def move_due_alarm() -> Attempt | None:
    """Returns the attempt to submit, if it has opened a lane."""
    global opening
    alarm = heap[0][2]
    if alarm in active:
        key = id(turns.turn_of(alarm.target) or alarm.target)
        if key in lanes:
            lanes[key].append(alarm)
        else:
            lane = collections.deque([alarm])
            lanes[key], opening = lane, Attempt(key, alarm)
    heapq.heappop(heap)
    return opening


# --- Firing. Nothing is submitted with the lock, because a refusal takes that of the server.


def watch() -> None:
    while tree.refusal():  # restored alarms would fail at their first use of `root`
        time.sleep(SHORTAGE_S)
    while True:
        try:
            with lock:
                is_due = may_open_lane() and max(heap[0][0], not_before) <= time.time()
                attempt = move_due_alarm() if is_due else None
                if not is_due:
                    set_timer()
            if attempt is not None:
                attempt.submit()
                attempt = None  # this thread keeps no object alive
            elif not is_due:
                os.read(timer, 8)
        except MemoryError:
            time.sleep(SHORTAGE_S)


class Attempt:
    """To start the first alarm of a lane."""

    def __init__(self, key: int, alarm: Alarm) -> None:
        self.key, self.alarm, self.is_first = key, alarm, True
        self.is_running = False

    def submit(self) -> None:
        call = scheduler.Call(0, self.run, self.give_back)
        if opening is not self:  # it waits for the turn that this thread has
            call.aim(self.alarm.target)
        scheduler.submit(call)

    def end_opening(self) -> None:
        global opening
        if opening is self:
            opening = None
            set_timer()

    def run(self) -> None:
        has_turn = scheduler.claim(self.alarm.target, is_limited=False)
        with lock:
            self.end_opening()
        if has_turn:
            requests.start(self.fire())

    async def fire(self) -> None:
        target, method = self.alarm.target, self.alarm.method
        turn = turns.turn_of(target)
        try:
            if turn is not None and any(map(requests.is_async,
                                            (target, getattr(type(target), method, None)))):
                await requests.switch_to(turn)
            if self.advance():
                result = turns.run_method(lambda: getattr(target, method)(*self.alarm.arguments))
                if type(result) is CoroutineType:
                    await requests.complete(result, turn)
            self.end(None)
        except BaseException as error:
            if self.is_first:
                self.give_back(None)
            else:
                self.end(error)
                failures.log(f"The alarm {failures.name_of(target, method)}", error)

    def end(self, error: BaseException | None) -> None:
        """Its method has returned, raised or crashed."""
        text = None if error is None else sys.intern(failures.summary(error)[:ERROR_CHARACTERS])
        with lock:
            if self.is_running:
                self.is_running = False
                if text is None:
                    del self.alarm._error
                else:
                    set_state(self.alarm, text)
                running.remove(self.alarm)

    def advance(self) -> bool:
        """Takes the alarm, and lets the next one wait. Returns whether it was still pending."""
        with lock:
            if self.alarm in active:
                running.add(self.alarm)
                self.alarm._error, self.is_running = INTERRUPTED, True
            was_pending, lane, self.is_first = take(self.alarm), lanes[self.key], False
            while lane and lane[0] not in active:
                lane.popleft()
            following = Attempt(self.key, lane[0]) if lane else None
            if following is None:
                del lanes[self.key]
                set_timer()
        if following is not None:
            following.submit()
        return was_pending

    def give_back(self, refusal: errors.Refusal | None) -> None:
        """There was no thread, so the lane is tried again later. Or its method has crashed."""
        global not_before
        self.end(refusal)
        with lock:
            if self.is_first:
                self.is_first, not_before = False, time.time() + SHORTAGE_S
                for alarm in lanes.pop(self.key):
                    heapq.heappush(heap, (alarm._when, alarm._order, alarm))
                self.end_opening()
                set_timer()
