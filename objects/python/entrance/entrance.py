"""What the entrance's loop (loop.c) asks of `rpc`: whether a call may begin, and its end."""

from __future__ import annotations

import _thread
import json.encoder
import os
import select
import time
import types

import _world
from _rpc import codec, errors, limits, plans, references, requests, scheduler, server, turns

from _sessions import folders, session

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    # The first seven are `enum begun` of loop.c. Then come the Aim, the Plan, and the time.
    Begun = tuple[Any, ...]

write = json.encoder.c_make_encoder(  # type: ignore[attr-defined]
    None, None, json.encoder.encode_basestring, None, ":", ",", False, False, False)
granted: list[scheduler.Call] = []  # they have waited, and have their turns now
bell = os.eventfd(0, os.EFD_CLOEXEC | os.EFD_NONBLOCK)  # wakes the leader


def begin(connection: Any, message: Any, thread: int) -> Begun | None:
    """Takes the turn, unless it has it. None: the request waits, or has been answered."""
    connection.used, call = time.monotonic(), scheduler.current()
    if call is None and connection.is_http and not connection.prepare():
        return None
    known, changes, plan = plans.known, scheduler.pool.changes, None
    try:
        if (aim := connection.aim(message)) is not None:
            target, _, method, params, _, _, is_item, takes_records = aim
            plan = known.by_method.get((id(type(target)), method))
            if plan is None or not plan.is_current(method):
                plan = known.make(target, method)
    except Exception:
        plan = None  # rpc will meet it again, and report it
    if plan is None or is_item and not plan.may_be_item:
        (conclude if call else type(connection).submit)(connection)
        return None
    key, has_records = id(plan.turn or target), plan.turn is not None
    if call is None:
        call = scheduler.Call(connection.user, connection.run, connection.answer)
        call.key, call.programs, call.native_thread = key, plan.programs, thread
        call.start = grant
        try:
            if not scheduler.begin_here(call):
                return None
        except errors.Refusal as refusal:
            connection.answer(refusal)
            return None
        if changes != scheduler.pool.changes or known is not plans.known:
            return begin(connection, message, thread)  # another turn has come in between
    if (call.key != key or call.programs != plan.programs or folders.copies is not None
            or takes_records is not None and takes_records is not has_records):
        conclude(connection)
        return None
    call.target_id = id(target)
    turns.enter(plan.programs[0])
    if plan.series.slow_runs >= limits.SLOW_RUNS:
        _world.relieve()
    fields, encode = (None, plans.encode_for_python) if takes_records else (
        (known.fields, known.encode_record) if has_records else (None, plans.encode))
    return (target, plan.function, plan.positional, plan.named, params, fields, encode, aim, plan,
            time.monotonic())


def end(connection: Any, begun: Begun, result: object) -> bytes | None:
    """`result` is ready for JSON. Returns the reply, unless it has sent that itself."""
    aim, plan, began = begun[7:]
    plan.series.add(time.monotonic() - began, False)
    connection.caller.has_run = True
    reply: bytes = connection.frame(aim[4] + "".join(write(result, 0)).encode() + aim[5])
    scheduler.finish(False)
    if connection.input or connection.has_ended or not connection.takes_any_request():
        return connection.deliver(reply)  # type: ignore[no-any-return]
    connection.server.large.discard(connection)
    return reply


def conclude(connection: Any, begun: Any = None,
             outcome: tuple[object, BaseException | None, bool] | None = None) -> None:
    """`rpc` continues a call that has the turn. `outcome`: its result, its exception, and whether
    its arguments had been built; None if nothing has run."""
    if outcome is None:
        connection.run()
    else:
        (result, error, is_built), ((target, reference, *_), plan, began) = outcome, begun[7:]
        if error is not None and (requests.has_wrong_parameters(
                plan.function, error, error.__traceback__) if is_built else is_mismatch(error)):
            error = errors.Refusal(errors.PARAMETERS, str(error))
        connection.answer(requests.Outcome(target, reference, result, error, began))
    scheduler.finish(False)


def is_mismatch(error: BaseException) -> bool:
    from _rpc import building

    return isinstance(error, building.Mismatch)


def recover(connection: Any, error: BaseException) -> None:
    """A hook has raised, as for a lack of memory. The caller must not wait for ever."""
    if scheduler.current() is not None:
        scheduler.finish(False)
    if connection is not None:
        connection.abort()
    if not isinstance(error, (OSError, MemoryError)):
        raise error
    time.sleep(server.SHORTAGE_S)


# --- Calls that have waited


def wake() -> None:
    if not _world.leads() and os.getpid() == session.INTERPRETER:
        os.eventfd_write(bell, 1)


def grant(call: scheduler.Call) -> None:
    """It has its turn. In a thread of the pool it would be so slow that the queue never ends."""
    granted.append(call)
    wake()


def take_granted(thread: int) -> object:
    call = scheduler.pool.by_thread[_thread.get_ident()] = granted.pop(0)
    call.native_thread = thread
    return call.run.__self__  # type: ignore[attr-defined]


def submit(connection: Any) -> None:
    """The entrance cannot run it, as when no thread could take over."""
    if (call := scheduler.current()) is not None:
        call.start, call.is_deferred = None, True
        scheduler.finish(False)
    elif connection.prepare():
        connection.submit()


# --- The start


def forget_plans() -> None:
    """The leader keeps the modules of its last call as long as the plans, since changing them costs
    more pages than a call."""
    had_plans = bool(plans.known.by_method)
    plans.forget()
    if had_plans:
        wake()


def catch_up() -> None:
    if references.table:
        references.catch_up()


def leave_modules() -> None:
    turns.enter(None)


def on_bell() -> None:
    os.eventfd_read(bell)
    leave_modules()


def start(running: Any) -> None:
    def handle(descriptor: int) -> object:
        running.handle(descriptor)
        return due.pop() if due else None

    def start_thread() -> None:
        turns.start_thread(lambda: _world.serve_calls(hooks))

    due: list[object] = []
    hooks = types.SimpleNamespace(
        poll=running.poll, connections=running.connections, acquire=running.changed.acquire,
        release=running.changed.release, start_thread=start_thread, handle=handle,
        catch_up=catch_up, submit=submit,
        granted=granted, take_granted=take_granted, scan=codec.decoder.scan_once, begin=begin,
        end=end, conclude=conclude, recover=recover, leave=leave_modules)
    running.start_call, running.handlers[bell] = due.append, on_bell
    running.poll.register(bell, select.EPOLLIN)
    vars(turns).update(before_waiting=_world.relieve, forget_plans=forget_plans)
    start_thread()
