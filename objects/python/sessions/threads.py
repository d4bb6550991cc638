"""Threads that programs start belong to their jobs, and each job's own thread is a main one."""

from __future__ import annotations

import _thread
import threading
from functools import partial

import _world

from _sessions import imports, programs, session, tree, version

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

inside: Any = threading
start_plain = _thread.start_new_thread
all_threads = threading.enumerate
first_thread = threading.main_thread


def become_main() -> None:
    inside._MainThread()


def enter(job: session.Job) -> None:
    session.jobs[_thread.get_ident()] = job
    _world.enter(job.session.context)


def leave() -> None:
    _world.enter(imports.first_context)
    session.jobs.pop(_thread.get_ident(), None)
    if (thread := inside._active.pop(_thread.get_ident(), None)) is not None:
        version.end_with_caller(thread)  # a job's own, or one that has crashed


def finish() -> None:
    """Of a thread that a program has started."""
    leave()
    if session.is_interpreter():
        _world.ask(_world.DONE)  # before who waits for it goes on, and may end the session


def name_of(function: object) -> str:
    target = getattr(getattr(function, "__self__", None), "_target", None) or function
    return str(getattr(target, "__name__", ""))


def shown(function: object) -> str:
    try:
        return str(_world.exposed(repr, function))
    except BaseException:
        return "an object that could not be shown"


def run(job: session.Job, function: Callable[..., object], arguments: tuple[Any, ...],
        keywords: dict[str, Any]) -> None:
    enter(job)
    try:
        programs.say_runs(name_of(function))
        error = programs.attempt(lambda: function(*arguments, **keywords))
        if error is not None and not isinstance(error, SystemExit):
            programs.tell(error, f"Unhandled exception in thread started by {shown(function)}\n")
    finally:
        finish()


def in_job(function: Callable[..., object], arguments: tuple[Any, ...],
           keywords: dict[str, Any]) -> Callable[[], object]:
    """What a new thread must call, to work for the calling thread's job."""
    if _thread.get_ident() in tree.barred_threads:
        raise tree.Barred
    job = session.jobs.get(_thread.get_ident())
    if job is None:
        return partial(function, *arguments, **keywords)
    return partial(run, job, function, arguments, keywords)


def start(function: Callable[..., object], arguments: tuple[Any, ...],
          keywords: dict[str, Any] | None = None, /) -> int:
    """Start a thread, as `_thread.start_new_thread` does."""
    if not callable(function) or not isinstance(arguments, tuple):
        return start_plain(function, arguments, keywords or {})  # which refuses
    return start_plain(in_job(function, arguments, keywords or {}), ())


def report_exception(told: Any) -> None:
    if not isinstance(told.exc_value, SystemExit):
        name = _thread.get_ident() if told.thread is None else told.thread.name
        _world.sheltered(programs.tell, told.exc_value, f"Exception in thread {name}:\n")


def main_thread() -> threading.Thread:
    """That of the prompt or program to which the calling thread belongs."""
    job = session.jobs.get(_thread.get_ident())
    return job.thread if job is not None and session.is_interpreter() else first_thread()


def enumerate_own() -> list[threading.Thread]:
    """The living threads of the prompt or program to which the calling one belongs."""
    job = session.jobs.get(_thread.get_ident())
    return [thread for thread in all_threads()
            if thread.ident is not None and session.jobs.get(thread.ident) is job]


def install() -> None:
    vars(_thread).update(start_new_thread=start, start_new=start)
    vars(threading).update(excepthook=report_exception, main_thread=main_thread,
                           enumerate=enumerate_own, active_count=lambda: len(enumerate_own()))
    version.intercept_threads(lambda function: in_job(function, (), {}))
