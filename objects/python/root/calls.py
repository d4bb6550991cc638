"""Calls from other processes to the objects of the shared interpreter.

The Linux layer leads a connection to any object's socket to one listener, and names the object in
the local address (objects/linux/sockets/unix_objects.h). So an object costs no descriptor or
thread. Until the first call, one thread waits for it, and no server is loaded."""

from __future__ import annotations

import _signal
import _socket
import os
import select
import time

import _world

from _sessions import folders, imports, modules, nodes, session, threads

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

BACKLOG = 1024
SHORTAGE_S = 0.1
SESSION_KEY = -1  # among the sessions, of the one in whose context methods run


def start_thread(function: Callable[[], object], context: list[object]) -> None:
    """The thread belongs to no session, so it outlives the one that happens to start it."""
    def run() -> None:
        try:
            _world.ask(_world.DONE)
        except ProcessLookupError:
            pass  # its creator had no session either
        _world.name_calls_thread()
        _world.enter(context)
        try:
            function()
        finally:
            threads.leave()

    threads.start_plain(run, ())


def run_method(function: Callable[[], Any]) -> Any:
    """As a line at a prompt: it can be interrupted, and others then see its changes."""
    try:
        _world.forget_interrupts()
        if folders.copies is not None:
            folders.copies.take_news()
        return _world.exposed(function)
    finally:
        if folders.copies is not None:
            folders.copies.end_program()
        try:
            _world.ask(_world.POKE)
        except FileNotFoundError:
            pass  # there is no desktop


def start_server(server: Any) -> None:
    if session.is_interpreter() and not session.PLANT:
        imports.own_part("entrance").start(server)
    else:
        imports.shared["_rpc.turns"].start_thread(server.run)


def adapt_turns(turns: Any, sessions: dict[int, session.Session]) -> None:
    usual = sessions.setdefault(SESSION_KEY, session.Session()).program
    _world.spare_callers()
    vars(turns).update(
        turn_of=modules.turn_of, program_of=modules.program_of, declare=modules.declare,
        enter=lambda program: _world.enter((program or usual).context), run_method=run_method,
        start_server=start_server,
        is_lasting=lambda: session.is_interpreter() and not session.PLANT,
        start_thread=lambda function: start_thread(function, usual.context))


def await_first_call(listener: _socket.socket) -> None:
    poll = select.poll()
    poll.register(listener, select.POLLIN)
    while poll.poll():
        try:
            imports.own_part("targets").serve(listener)
            return
        except (OSError, MemoryError, RuntimeError, ImportError):
            time.sleep(SHORTAGE_S)  # the caller waits until there is memory


def install(sessions: dict[int, session.Session]) -> None:
    """In every interpreter, since each can give out references."""
    imports.after_import.update({
        "_rpc.turns": lambda turns: adapt_turns(turns, sessions),
        "_rpc.access": lambda access: imports.own_part("interfaces")})


def listen() -> None:
    listener = _socket.socket(_socket.AF_UNIX)
    try:
        nodes.remove(nodes.CALLS_SOCKET)
        listener.bind(nodes.CALLS_SOCKET)
        os.chmod(nodes.CALLS_SOCKET, 0o600)
        listener.listen(BACKLOG)
        os.register_at_fork(after_in_child=listener.close)
        start_thread(lambda: await_first_call(listener), imports.first_context)
    except (OSError, RuntimeError) as error:  # a full world must still get its prompt
        listener.close()
        _world.write_errors(f"Python's objects cannot be called: {error}\n".encode())


def interrupt(target: object) -> None:
    scheduler = imports.shared.get("_rpc.scheduler")
    if not scheduler or not scheduler.interrupt(
            target, lambda thread: _world.send(thread, _signal.SIGINT)):
        raise ValueError("no call runs on this object")


def recover(number: int) -> None:
    """Ends the call or the pause, if any, in which this thread has got a fatal signal."""
    scheduler = imports.shared.get("_rpc.scheduler")
    if scheduler is not None:
        scheduler.abandon(f"the method has crashed: {_signal.strsignal(number)}")


def saved_references() -> object:
    """With the ports of HTTP, for a pickle that also holds the objects. None: there are none."""
    references = imports.shared.get("_rpc.references")
    if references and references.table:
        references.catch_up()
    ports = imports.shared.get("_sessions.ports")
    return [*(references.table.values() if references else ()),
            *(ports.saved() if ports else ())] or None


def restore_references(saved: Any) -> list[str]:
    """Returns what the user must know."""
    if not saved:
        return []
    imports.own_module("_rpc.references").restore(one for one in saved if type(one) is not tuple)
    problems = (imports.own_part("ports").restore(*one) for one in saved if type(one) is tuple)
    return list(filter(None, problems))
