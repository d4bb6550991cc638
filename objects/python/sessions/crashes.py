"""What a thread does after a fatal signal (`crashes.h`): its program ends as if it had been killed.

A prompt continues with its next line, and so do the other threads that were started there."""

from __future__ import annotations

import _signal
import _thread
import gc
import sys
import traceback

import _world

from _sessions import folders, imports, programs, session

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable
    from types import CodeType
    from typing import Any


def release_locks(job: session.Job | None) -> None:
    """Those of the interpreter that this thread holds. A half imported module goes, too."""
    own = job.session.context if job else imports.first_context
    for context in [_world.enter(imports.first_context), imports.first_context, own]:
        _world.enter(context)
        for name, reference in list(imports.bootstrap._module_locks.items()):
            lock = reference()
            if lock is None or lock.owner != _thread.get_ident():
                continue
            if getattr(getattr(sys.modules.get(name), "__spec__", None), "_initializing", False):
                del sys.modules[name]
            while lock.owner == _thread.get_ident():
                lock.release()
    changing: Any = folders.changing
    while changing._is_owned():
        folders.ended = folders.begun
        changing.release()
    update = imports.shared.get("_sessions.update")
    while update is not None and update.updating._is_owned():
        update.reservation.close()
        update.updating.release()


def report(number: int, frames: list[tuple[CodeType, int]]) -> None:
    """As an event, to the client, and for `eidolon session`."""
    shown: list[Any] = [
        (code.co_filename, line, code.co_name, None) for code, line in reversed(frames)
        if not code.co_filename.startswith((*programs.HIDDEN, "<frozen importlib"))]
    place = "{}:{} in {}".format(*shown[-1]) if shown else ""
    _world.ask(_world.CRASHED, number, place.encode("ascii", "replace"))
    try:
        programs.say_failure("".join([
            "Traceback (most recent call last):\n", *traceback.format_list(shown),
            f"Fatal Python error: {_signal.strsignal(number)} (signal {number})\n"]))
    except OSError:
        pass  # the thread belongs to no session


def job_of_native_thread(sessions: dict[int, session.Session]) -> session.Job | None:
    """The program whose extension has started the calling thread, if it can be only one."""
    try:
        own = sessions.get(session.fact(_world.FACT_SESSION))
    except OSError:
        return None
    found = {job for job in list(session.jobs.values()) if job.session is own and not job.is_prompt}
    return found.pop() if len(found) == 1 else None


def end_program(job: session.Job, number: int) -> None:
    job.fatal_signal = number
    for thread, other in list(session.jobs.items()):
        if other is job and thread != _thread.get_ident() and session.jobs.get(thread) is job:
            _signal.pthread_kill(thread, _world.SIGNAL_END)


def clean_up(number: int, frames: list[tuple[CodeType, int]],
             sessions: dict[int, session.Session]) -> session.Job | None:
    """Returns the job for which the calling thread works."""
    job = session.jobs.get(_thread.get_ident())
    release_locks(job)
    report(number, frames)
    blamed = job or job_of_native_thread(sessions)
    if blamed is not None:
        blamed.session.has_crashed = True
        if not blamed.is_prompt:
            end_program(blamed, number)
    programs.attempt(_world.release_frames)
    return job


def clear_unreachable(wanted: Iterable[object], roots: list[object]) -> None:
    """Abandoned C code still refers to the variables of a session that has ended. This empties
    the dictionaries among `wanted` that `roots` do not lead to, so that their sockets close."""
    unreached = {id(names): names for names in wanted if type(names) is dict}
    seen: set[int] = set()
    while roots and unreached:
        thing = roots.pop()
        if id(thing) not in seen:
            seen.add(id(thing))
            unreached.pop(id(thing), None)
            roots += filter(gc.is_tracked, gc.get_referents(thing))
    for names in unreached.values():
        names.clear()
