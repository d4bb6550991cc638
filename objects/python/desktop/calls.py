"""Calls and assignments of the inspector. They are requests of the object protocol, which enter
`_rpc` as a socket's do, so its turns, types, access rules and logging hold.

`holders` are the things on a path, from `root` on. `done(value=...)` or `done(error=...)` is called
once, in any thread. `_rpc` is loaded at the first use."""

from __future__ import annotations

import json
import os

from .limits import RESULT_MAX
from .shown import cut
from .things import Refused, Things

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

CONTAINERS = (dict, list, tuple)


def text_of(result: Any) -> str | None:
    """As `eidolon call` prints it. A browser that parsed it would round large integers."""
    return None if result is None else cut(json.dumps(result, ensure_ascii=False), RESULT_MAX)


def call(things: Things, holders: list, name: Any, function: Any, arguments: list,
         done: Callable[..., None]) -> None:
    from _rpc import access

    holder = holders[-1]
    is_entry = isinstance(holder, CONTAINERS) or things.is_directory(holder)
    if not is_entry and access.interface_of(holder).may_call(name):
        return submit(holder, holder, name, arguments, done)
    return submit(getattr(function, "__self__", function), function, "rpc.call", arguments, done)


def assign(things: Things, holders: list, key: Any, value: Any, done: Callable[..., None]) -> None:
    """An item is assigned in the turn of the object that has its list or dict."""
    from _rpc import turns

    holder = holders[-1]
    if not isinstance(holder, CONTAINERS):
        return submit(holder, holder, "rpc.set", [key, value], done)
    last = max(at for at, one in enumerate(holders) if not isinstance(one, CONTAINERS))
    owner = holders[last + things.is_directory(holders[last])]
    kind = type(holder[key])
    if turns.turn_of(owner) and kind not in (type(value), type(None)):
        raise Refused(f"This item of an application has the type {kind.__name__}.")
    return submit(owner, holder, "rpc.setitem", [key, value], done)


def submit(owner: object, target: object, method: str, params: list,
           done: Callable[..., None]) -> None:
    from _rpc import errors, limits, requests, scheduler

    async def answer() -> None:
        try:
            reply = json.loads(await requests.answer(
                requests.Caller(user, lambda: target), target, line, limits.MESSAGE_BYTES,
                lambda: None))
        except MemoryError:
            return done(error="There was no memory for the reply.")
        if "result" in reply:
            return done(value=text_of(reply["result"]))
        name = reply["error"].get("data", {}).get("type")
        return done(error=(f"{name}: " if name else "") + reply["error"]["message"])

    def run() -> None:
        if scheduler.claim(owner, is_limited=False):  # CALLS_MAX is the limit
            requests.start(answer())

    def refuse(refusal: errors.Refusal) -> None:
        done(error=str(refusal))

    line = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}).encode()
    user = os.geteuid()
    waiting = scheduler.Call(user, run, refuse)
    waiting.aim(owner)  # so that they start in order
    scheduler.submit(waiting)
