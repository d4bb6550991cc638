"""What the entrance's loop (loop.c) asks of `rpc`: whether a call may begin, and its end."""

from __future__ import annotations

import json.encoder
import time
import types

import _world
from _rpc import codec, errors, limits, plans, references, requests, scheduler, server, turns

from _sessions import folders

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    # The first seven are `enum begun` of loop.c. Then come the Aim, the Plan, and the time.
    Begun = tuple[Any, ...]

write = json.encoder.c_make_encoder(  # type: ignore[attr-defined]
    None, None, json.encoder.encode_basestring, None, ":", ",", False, False, False)


def begin(connection: Any, message: Any, thread: int) -> Begun | None:
    """Takes the turn. None: the request is with the scheduler, or has been answered."""
    connection.used = time.monotonic()
    if connection.is_http and not connection.prepare():
        return None
    known, changes = plans.known, scheduler.pool.changes
    try:
        aim = connection.aim(message)
        if aim is not None:
            target, reference, method, params, _, _, is_item, takes_records = aim
            plan = known.by_method.get((id(type(target)), method))
            if plan is None or not plan.is_current(method):
                plan = known.make(target, method)
    except Exception:
        aim = None  # rpc will meet it again, and report it
    if aim is None or plan is None or plan.series.slow_runs >= limits.SLOW_RUNS or (
            is_item and not plan.may_be_item):
        return connection.submit()  # type: ignore[no-any-return]
    call = scheduler.Call(connection.user, connection.run, connection.answer)
    call.target_id, call.key, call.programs = id(target), id(plan.turn or target), plan.programs
    call.native_thread = thread
    if not scheduler.begin_here(call, _world.unrelieved):
        return connection.submit()  # type: ignore[no-any-return]
    has_records = plan.turn is not None
    if (known is not plans.known or folders.copies is not None  # control loops need `run_method`
            or takes_records is not None and takes_records is not has_records
            or changes != scheduler.pool.changes and not still_aims(connection, message, target)):
        return conclude(connection)
    turns.enter(plan.programs[0])
    fields, encode = (None, plans.encode_for_python) if takes_records else (
        (known.fields, known.encode_record) if has_records else (None, plans.encode))
    return (target, plan.function, plan.positional, plan.named, params, fields, encode, aim, plan,
            time.monotonic())


def still_aims(connection: Any, message: Any, target: object) -> bool:
    """The call that had the turn may have revoked the token, or replaced the object."""
    try:
        return connection.aim(message)[0] is target
    except Exception:
        return False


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
        catch_up=lambda: references.table and references.catch_up(),
        submit=lambda connection: connection.prepare() and connection.submit(),
        scan=codec.decoder.scan_once, begin=begin, end=end, conclude=conclude,
        recover=recover, rest=lambda: turns.enter(None))
    running.start_call = due.append
    vars(turns).update(before_waiting=_world.relieve, forget_plans=plans.forget)
    start_thread()
