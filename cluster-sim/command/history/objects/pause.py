"""Holds the calls and alarms of the world's Python between two turns (pause.h).

1. New calls and all alarms wait. Those in progress go on, also after an `await`.
2. These may need other calls. So calls from this process still start meanwhile, and now and then,
   if nothing runs, all that wait.
3. When none is in progress, nothing runs until `release`, a rewind, or the end of the lease."""

from __future__ import annotations

import _socket
import contextlib
import json
import os
import sys
import time
from typing import Any

LEASE_S = 30  # for the command to take its snapshot; it may have been killed
STUCK_S = 2  # after which calls in progress may be waiting for a further one
LOOK_S, LEASE_LOOK_S = 0.01, 0.2
UCRED_BYTES = 12
NAMES_MAX = 5
__holds_pause__ = True  # so the variables of this session do not move (restore.py)

imports: Any = __import__("_sessions").imports
world: Any = __import__("_world")
eidolon: Any = __import__("eidolon")
can_pause = "_sessions.modules" in imports.shared  # since release 0.16
scheduler: Any = imports.own_module("_rpc.scheduler") if can_pause else None


def calls_in_progress() -> list[Any]:
    return [one for call in list(scheduler.pool.started)
            for one in (list(call.run.__self__.calls.values()) if call.is_loop else [call])]


def calls_running() -> list[Any]:
    return [call for call in list(scheduler.pool.started) if call.is_running]


def is_deploying() -> bool:
    return any(not hasattr(pause, "token") for pause in list(scheduler.pool.pauses))


def caller_of(call: Any) -> int | None:
    """The ID of its process. None: it is an alarm, or its caller has gone."""
    with contextlib.suppress(AttributeError, OSError):
        credentials = call.run.__self__.socket.getsockopt(_socket.SOL_SOCKET, _socket.SO_PEERCRED,
                                                          UCRED_BYTES)
        return int.from_bytes(credentials[:4], sys.byteorder)
    return None


def name_of(call: Any) -> str:
    failures, source = imports.own_module("_rpc.failures"), getattr(call.run, "__self__", call)
    if hasattr(source, "alarm"):
        return f"the alarm {failures.name_of(source.alarm.target, source.alarm.method)}"
    with contextlib.suppress(Exception):  # a batch has no name, and the object may be gone
        method = (getattr(source, "method", "") or json.loads(source.line)["method"])[:80]
        return f"the call {failures.name_of(source.caller.find(), method)}"
    return "a task" if call.is_loop else "a call"


class Pause:
    """Stands among the pauses of the scheduler, which asks `covers` and `waits_for`."""

    thread = None  # it outlives the one that has made it

    def __init__(self, token: int) -> None:
        self.token, self.admitted, self.lets_resume = token, set[Any](), True
        self.is_held = False
        self.opened = time.monotonic()
        self.deadline = self.opened + scheduler.limits.PAUSE_S + STUCK_S + LEASE_S

    def covers(self, call: Any) -> bool:
        return call not in self.admitted

    def waits_for(self, call: Any) -> bool:
        return self.lets_resume

    def begin(self) -> None:
        with scheduler.pool.changed:
            restored = eidolon.restored()
            scheduler.turns.start_thread(lambda: self.expire(restored))
            scheduler.pool.pauses.append(self)

    def expire(self, restored: float | None) -> None:
        try:
            time.sleep(LEASE_LOOK_S)
            while time.monotonic() < self.deadline and eidolon.restored() == restored:
                with scheduler.pool.changed:
                    if self not in scheduler.pool.pauses:
                        return
                time.sleep(LEASE_LOOK_S)
        finally:
            release(self.token)

    def look(self, drains: bool) -> bool:
        """Returns whether it has got its quiet. Without `drains`, calls may be left suspended."""
        with scheduler.pool.changed:
            self.lets_resume = drains and bool(calls_in_progress())
            if not self.lets_resume:
                self.admitted.clear()
                return not calls_running() and not is_deploying()
            is_stalled = not calls_running() and time.monotonic() > self.opened + STUCK_S
            self.opened = time.monotonic() if is_stalled else self.opened
            may_need = any(not call.is_running for call in scheduler.pool.started)
            self.admitted.update(call for call in scheduler.pool.waiting if may_need and (
                (caller := caller_of(call)) == os.getpid() or is_stalled and caller is not None))
            refused = scheduler.dispatch()
        scheduler.refuse_all(refused)
        return False

    def wait(self, seconds: float, drains: bool) -> bool:
        end = time.monotonic() + seconds
        while not (is_quiet := world.sheltered(self.look, drains)) and time.monotonic() < end:
            time.sleep(LOOK_S)
        return bool(is_quiet)


def hold(token: int, is_forced: bool) -> None:
    """Prints `held`, or `busy NAMES`. The pause lasts then only if it is forced."""
    if not can_pause:
        return print("held")
    pause = Pause(token)
    try:
        world.sheltered(pause.begin)
        is_quiet = pause.wait(scheduler.limits.PAUSE_S, drains=True)
        if is_forced and not is_quiet:
            pause.wait(STUCK_S, drains=False)
        busy = calls_in_progress() or calls_running()
        names = sorted({*map(name_of, busy), *["a deployment"] * is_deploying()})
        more = ", and more" * (len(names) > NAMES_MAX)
        print("held" if is_quiet else f"busy {', '.join(names[:NAMES_MAX]) or 'a call'}{more}")
        pause.deadline, pause.is_held = time.monotonic() + LEASE_S, is_quiet or is_forced
    finally:
        if not pause.is_held:
            release(token)


def release(token: int) -> None:
    if can_pause:
        world.sheltered(scheduler.end_pauses, lambda pause: getattr(pause, "token", None) == token)


def confirm(token: int) -> None:
    """In a copy of the world: prints `held` if that was taken during this pause."""
    if not can_pause or not is_deploying() and any(
            pause.token == token for pause in scheduler.pool.pauses):
        print("held")
