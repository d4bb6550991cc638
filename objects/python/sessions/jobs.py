"""The interpreter's first thread: it takes jobs from the personality, and gives each a thread."""

from __future__ import annotations

import _thread
import builtins
import errno
import gc
import os
import sys
import time

import _world

from _sessions import (calls, crashes, folders, imports, listing, modules, nodes, process,
                       programs, prompt, session, threads, tree)

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from types import CodeType
    from typing import Any

JOB_WORDS = 8  # struct python_job
FORGETTING_S = 1  # for which new jobs wait until an ended session's sockets are closed
NO_THREAD = b"MemoryError: no thread for this program; `eidolon session list DIR` shows what runs\n"

sessions: dict[int, session.Session] = {}


def converse(own: session.Session) -> int:
    with own.prompt_runs:
        own.prompt_thread = _thread.get_ident()
        prompt.converse()
    return 0


def end_program(own: session.Session, status: int) -> int:
    process.set_timer(0, 0)
    if session.is_interpreter():
        _world.ask(_world.HAS_NAMES, own.has_names())
    fatal_signal = session.current().fatal_signal
    return 128 + fatal_signal if fatal_signal else status


def work(own: session.Session, kind: int, number: int, source: bytearray, is_own: bool) -> int:
    """Returns the exit status."""
    _world.ask(_world.JOIN, number, source)
    threads.become_main()
    threads.enter(session.Job(own, kind == _world.JOB_PROMPT))
    if own.is_new:
        own.is_new = False
        imports.make_way()
    if kind == _world.JOB_PROMPT:
        return converse(own)
    arrived = own.take_arrived()
    status = programs.run_source(bytes(source) if arrived is None else arrived[0])
    if is_own and not programs.is_killed():
        process.set_timer(0, 0)
        programs.run_exit_functions()
    return end_program(own, status)


def do(function: Callable[..., int], own: session.Session, *arguments: Any) -> None:
    """The job is done when the function returns, with that exit status."""
    status = 1
    try:
        status = function(own, *arguments)
    except session.Parted:
        for of_session in [key for key, one in list(sessions.items()) if one is own]:
            del sessions[of_session]
    except SystemExit as leaving:  # of a forked prompt
        status = programs.status_of(leaving)
    except BaseException as error:
        if not isinstance(error, OSError) or error.errno not in (errno.ENXIO, errno.ESRCH):
            programs.tell(error)
    finally:
        if not session.is_interpreter():
            os._exit(status)
        threads.leave()
        try:
            _world.ask(_world.DONE, status)
        except ProcessLookupError:
            pass  # its session has ended
        _world.tidy()


def recover(number: int, frames: list[tuple[CodeType, int]]) -> None:
    """The calling thread has got this fatal signal, and has abandoned all that it was doing."""
    job = crashes.clean_up(number, frames, sessions)
    calls.recover(number)
    if job is None:
        threads.leave()
    elif job.thread.ident != _thread.get_ident():
        threads.finish()
    elif job.is_prompt:
        job.session.prompt_runs.release()
        do(converse, job.session)
    else:
        do(end_program, job.session, 1)


def begin(kind: int, number: int, of_session: int, source_bytes: int, is_own: int) -> None:
    try:
        if of_session not in sessions:
            sessions[of_session] = session.Session()
        threads.start_plain(do, (work, sessions[of_session], kind, number,
                                 bytearray(source_bytes), bool(is_own)))
    except (MemoryError, RuntimeError):
        _world.ask(_world.JOIN, number)
        _world.write_errors(NO_THREAD)
        _world.ask(_world.DONE, 1)


def objects_of(own: session.Session) -> list[object]:
    """Of one that has ended: its names, its own modules with their names, and itself."""
    found = [module for name, module in list(own.program.modules.items())
             if type(module) is type(sys) and module is not imports.shared.get(name)]
    own.program.end_session()
    return [own.names, *map(vars, found), *found, own]


def collect(of_session: int, done: _thread.LockType) -> None:
    """What is collected may run a user's code, which may never return."""
    try:
        if of_session in sessions:
            sessions[of_session].prompt_runs.acquire()
            if sessions[of_session].has_crashed:
                crashes.clear_unreachable(objects_of(sessions.pop(of_session)),
                                          [tree.root, imports.shared, sessions, session.jobs])
        if of_session in sessions:
            gc.collect(1)
            if _world.collect_from(objects_of(sessions.pop(of_session))):
                return
        gc.collect()
    finally:
        done.release()


def forget(of_session: int) -> None:
    done = _thread.allocate_lock()
    done.acquire()
    try:
        threads.start_plain(collect, (of_session, done))
    except (MemoryError, RuntimeError):
        collect(of_session, done)
    done.acquire(timeout=FORGETTING_S)


def end_plant() -> None:
    """Its session has ended. Its ports are to be free before another one asks for them."""
    _world.come_first()
    try:
        folders.copies.send_last()
        forget(session.PLANT)
    finally:
        imports.own_part("plants").leave()


def join_others() -> None:
    """Interpreters that run already, or have."""
    session.PLANT = session.fact(_world.FACT_PLANT)
    if os.path.isdir(nodes.SHARED):
        imports.own_part("copies").install()
    tree.begin(not session.PLANT)
    if session.PLANT:
        sessions[session.PLANT] = imports.own_part("plants").arrive()
    else:
        _world.contain_crashes(recover)
        calls.listen()


def reseed() -> None:
    """The world lives a second time: it must not draw what it drew in the first."""
    for one in (imports.shared, *(program.modules for program in list(modules.all_programs))):
        generator = getattr(one.get("random"), "_inst", None)
        if generator is not None:
            generator.seed()


def install() -> None:
    sys.dont_write_bytecode = True  # it would stand in `root`
    sys.displayhook = prompt.display
    leave = programs.Exit()
    vars(builtins).update(root=tree.root, Directory=tree.Directory, ls=listing.ls, exit=leave,
                          quit=leave, input=prompt.read_input, print=_world.gathering(print))
    folders.install()
    process.install()
    threads.install()
    calls.install(sessions)
    modules.install()
    imports.install(_world.slots(session.SLOTS))
    gc.collect()
    gc.freeze()
    _world.watch_garbage()


def take_jobs() -> None:
    told = bytearray(4 * JOB_WORDS)
    while True:
        _world.wait(_world.TAKE, 0, told)
        kind, number, of_session, source_bytes, is_own = memoryview(told).cast("I")[:5]
        try:
            if kind == _world.JOB_FORGET and session.PLANT:
                end_plant()
            elif kind == _world.JOB_FORGET:
                forget(of_session)
            elif kind == _world.JOB_HISTORY:
                reseed()
            elif kind == _world.JOB_LOSS_ENDS:
                tree.check_loss_ended()
            else:
                begin(kind, number, of_session, source_bytes, is_own)
        except (OSError, MemoryError):
            pass  # its session has ended meanwhile


def serve() -> None:
    install()
    if _world.await_world():
        time.tzset()
    join_others()
    try:
        take_jobs()
    finally:
        os._exit(1)  # finalization would destroy the objects before a restore point has them
