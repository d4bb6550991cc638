"""Answers one line of a caller. It does no I/O of its own."""

from __future__ import annotations

import math
import time
import types

from _rpc import (access, client, codec, errors, failures, limits, metrics, references, scheduler,
                  turns)
from _rpc.errors import Refusal

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Coroutine, Generator
    from typing import Any

    # A common call: its object, the reference or None, its method and parameters, the text before
    # and after the JSON of its result, whether the object is an item, and the member "records".
    Aim = tuple[object, references.Reference | None, str, Any, bytes, bytes, bool, object]

ALWAYS_PERMITTED = ("rpc.describe", "rpc.reference", "rpc.grant", "rpc.release")
FOR_OWNERS = ("rpc.revoke", "rpc.handover", "rpc.retire")
CO_COROUTINE = 0x80


class Deferred(BaseException):
    """The call needs a turn that is taken. The scheduler runs it again, from its start."""


class Outcome:
    """Of a method that the entrance has run. `error` is None, or what it has raised."""

    def __init__(self, target: object, reference: references.Reference | None, result: object,
                 error: BaseException | None, began: float) -> None:
        self.target, self.reference, self.result, self.error = target, reference, result, error
        self.began = began


class Caller:
    """One connection's user and object. `find_named` returns the object, or raises Refusal."""

    def __init__(self, user: int, find_named: Callable[[], object] | None) -> None:
        self.user, self.find_named = user, find_named
        self.token = ""  # after `rpc.open`
        self.has_run = False  # whether a request may have changed something

    def is_open(self) -> bool:
        return bool(self.token or self.find_named)

    def find(self) -> object:
        if self.token:
            return references.find(self.token).target
        if self.find_named is None:
            raise Refusal(errors.DENIED, "the first request must be rpc.open, with a token")
        return self.find_named()

    def hand_over(self, identifier: object) -> object:
        """Answers `rpc.handover`. Returns the ID of the `rpc.retire` that has followed."""
        raise Refusal(errors.NO_METHOD, "this object has no server to replace; use eidolon.update")


def result_line(identifier: object, result: object, bytes_max: int = limits.MESSAGE_BYTES) -> bytes:
    return codec.serialize({"jsonrpc": "2.0", "id": identifier, "result": result}, bytes_max)


def error_line(identifier: object, error: BaseException) -> bytes:
    return codec.serialize({"jsonrpc": "2.0", "id": identifier, "error": errors.to_json(error)})


def is_identifier(value: Any) -> bool:
    return (value is None or type(value) is int or type(value) is float and math.isfinite(value)
            or type(value) is str and len(value) <= limits.ERROR_CHARACTERS)


def is_request(message: Any) -> bool:
    return (type(message) is dict and message.get("jsonrpc") == "2.0"
            and type(message.get("method")) is str and is_identifier(message.get("id"))
            and type(message.get("params", [])) in (list, dict))


def parse(line: bytes, user: int) -> Any:
    try:
        return codec.parse(line, limits.quota_of(user).values)
    except ValueError as error:
        raise Refusal(errors.PARSE, f"invalid JSON: {error}") from None
    except MemoryError:
        raise Refusal(errors.LIMIT, "the server has no memory for this request") from None


def aim(caller: Caller, message: Any) -> Aim | None:
    """None: `answer` must handle it. References that a rewind has revived must have ended."""
    if not is_request(message) or "id" not in message:
        return None
    method, identifier, reference = message["method"], message["id"], None
    if not caller.token:
        target = caller.find()
    elif (reference := references.table.get(caller.token)) and reference.permits(method):
        target = reference.target
    else:
        return None
    text = b"%d" % identifier if type(identifier) is int else codec.serialize(identifier)
    return (target, reference, method, message.get("params", []),
            b'{"jsonrpc":"2.0","id":%b,"result":' % text, b"}", False, message.get("records"))


async def answer(caller: Caller, target: object, line: bytes, bytes_max: int,
                 admit: Callable[[], None]) -> bytes:
    """Returns the reply without its newline; it is empty for notifications.

    `target` is the caller's object, the Refusal that each request gets, or the Outcome of its only
    one. `admit` is called before a method goes to a loop, and may raise Refusal. Run this by
    `start`. Raises Deferred."""
    try:
        message = parse(line, caller.user)
    except Refusal as refusal:
        return error_line(None, refusal)
    if type(message) is not list:
        return await Request(caller, target, message, bytes_max, admit).answer()
    if not 0 < len(message) <= limits.BATCH:
        return error_line(None, Refusal(errors.INVALID, f"a batch has 1 to {limits.BATCH} calls"))
    replies = []
    for one in message:
        request = Request(caller, target, one, bytes_max - 2, admit, in_batch=True)
        replies.append(await request.answer())
        bytes_max -= len(replies[-1]) + 1
    return b"[%s]" % b",".join(filter(None, replies)) if any(replies) else b""


def has_wrong_parameters(function: object, error: BaseException, below: object) -> bool:
    """`below` is the part of its traceback from within the function."""
    return isinstance(error, TypeError) and below is None and isinstance(
        getattr(function, "__func__", function), types.FunctionType)


def apply(function: Callable[..., Any], params: Any) -> Any:
    """Tells wrong parameters from a TypeError inside the method."""
    if type(params) is dict and not all(map(access.is_public, params)):
        raise Refusal(errors.PARAMETERS, "a parameter's name cannot begin with _")
    try:
        return function(**params) if type(params) is dict else function(*params)
    except TypeError as error:
        if has_wrong_parameters(function, error, getattr(error.__traceback__, "tb_next", None)):
            raise Refusal(errors.PARAMETERS, str(error)) from None
        raise


# --- Async methods


def start(coroutine: Coroutine[Any, None, None]) -> None:
    """Runs it in this call's thread. From a `switch_to` on, it continues on that loop."""
    try:
        loop = coroutine.send(None)
    except StopIteration:
        return
    loop.adopt(coroutine, scheduler.current())


@types.coroutine
def switch_to(turn: turns.Turn) -> Generator[object, None, None]:
    from _rpc import loops

    loop = loops.loop_of(turn)
    if scheduler.current() is not loop.call:
        yield loop


def is_async(function: object) -> bool:
    function = getattr(function, "__func__", function)
    flags = function.__code__.co_flags if isinstance(function, types.FunctionType) else 0
    return bool(flags & CO_COROUTINE)


async def complete(coroutine: Coroutine[Any, Any, Any], turn: turns.Turn | None,
                   admit: Callable[[], None] = lambda: None) -> Any:
    try:
        if turn is None:
            import asyncio

            return turns.run_method(lambda: asyncio.run(coroutine))
        admit()
        await switch_to(turn)
        return await coroutine
    finally:
        coroutine.close()  # if it has not started


class Request:
    def __init__(self, caller: Caller, target: Any, message: Any, bytes_max: int,
                 admit: Callable[[], None], in_batch: bool = False) -> None:
        self.outcome = target if type(target) is Outcome else None
        self.caller, self.message = caller, message
        self.target = target = target if self.outcome is None else target.target
        self.bytes_max, self.admit, self.in_batch = bytes_max, admit, in_batch
        self.reference = None if self.outcome is None else self.outcome.reference
        self.new_tokens: list[str] = []
        self.turn = turns.turn_of(target)
        self.takes_records: bool | None = None  # what a Python caller believes
        self.method, self.began = "", 0.0  # the time: once the method is known to exist

    async def answer(self) -> bytes:
        message = self.message
        if not is_request(message):
            given = message.get("id") if type(message) is dict else None
            return self.failure(given if is_identifier(given) else None, Refusal(
                errors.INVALID, 'a request has "jsonrpc": "2.0", a "method", and optionally an '
                '"id" and an array or object of "params"'))
        if type(message.get("records")) is bool:
            self.takes_records = message["records"]
        try:
            result, is_json = await self.perform(message["method"], message.get("params", []))
        except Deferred:
            raise
        except BaseException as error:
            if not isinstance(error, Refusal):
                failures.log(failures.name_of(self.target, self.method), error, self.caller.user)
            self.caller.has_run |= not isinstance(error, Refusal) or error.code in errors.HAVE_RUN
            self.count(has_failed=True)
            return self.failure(message["id"], error) if "id" in message else b""
        self.caller.has_run = True
        self.count(has_failed=False)
        return self.reply(result, is_json) if "id" in message else b""

    def count(self, has_failed: bool) -> None:
        if self.began:
            metrics.series_of(type(self.target), self.method).add(time.monotonic() - self.began,
                                                                  has_failed)

    def success(self, result: object) -> bytes:
        return result_line(self.message["id"], result, self.bytes_max)

    def failure(self, identifier: object, error: BaseException) -> bytes:
        return error_line(identifier, error)

    def reply(self, result: object, is_json: bool) -> bytes:
        try:
            if not is_json:
                result = codec.Encoder(self.reference_to, self.bytes_max, self.turn is not None,
                                       bool(self.takes_records)).encode(result)
            return self.success(result)
        except Exception as error:
            references.release(self.new_tokens)
            return self.failure(self.message["id"], Refusal(
                errors.UNSENDABLE, "the call has run, but its result cannot be sent: "
                + (str(error) or type(error).__name__)))

    def reference_to(self, value: object) -> dict[str, str]:
        user, reference = self.caller.user, self.reference
        if reference is not None and value is reference.target:
            return {"$ref": reference.token}
        if reference is not None and value is self.target:  # an item, under the same limits
            return {"$ref": references.of_item(value, user, reference).token}
        is_new = type(value) is not client.Proxy and (user, id(value)) not in references.by_holder
        token = client.token_of(value, user)
        if is_new:
            self.new_tokens.append(token)
        return {"$ref": token}

    def permits(self, name: object) -> bool:
        return self.reference is None or self.reference.permits(name)

    def check(self, method: str, params: Any) -> None:
        if type(self.target) is Refusal:
            raise self.target.with_traceback(None)
        if self.caller.token:  # an earlier request of the batch may have released it
            self.reference = references.find(self.caller.token)
        if method in FOR_OWNERS and (self.reference or not limits.is_owner(self.caller.user)):
            raise Refusal(errors.DENIED, f"{method} is for the server's user, by the object's name")
        reads = method == "rpc.get" and type(params) is list and len(params) == 1
        if not (method in ALWAYS_PERMITTED or method == "rpc.item" or self.permits(method)
                or reads and self.permits(params[0])):
            raise Refusal(errors.DENIED,
                          f"this reference does not permit {params[0] if reads else method!r}")

    async def perform(self, method: str, params: Any) -> tuple[Any, bool]:
        """Returns the result, and whether that is JSON already."""
        self.method = method
        if self.outcome is not None:
            return await self.conclude(self.outcome, params), False
        if self.in_batch and method in ("rpc.open", "rpc.handover", "rpc.item"):
            raise Refusal(errors.INVALID, f"{method} cannot be part of a batch")
        if method == "rpc.open":
            return apply(self.rpc_open, params), True
        self.check(method, params)
        interface = access.interface_of(self.target)
        interface.check_reachable()
        if method in (*ALWAYS_PERMITTED, *FOR_OWNERS):
            return apply(getattr(self, method.replace(".", "_")), params), True
        if type(self.target) is client.Proxy:
            if method == "rpc.item" and self.reference is not None:  # it would pass unchecked
                raise Refusal(errors.DENIED, "this is a second name; grant at the object's server")
            return turns.run_method(lambda: self.forward(method, params)), True
        if method == "rpc.item":
            method, params = apply(self.rpc_item, params)
            interface = access.interface_of(self.target)
        function = interface.method(method)
        self.method, self.began = method, time.monotonic()
        is_users = interface.is_users_method(method)
        if self.takes_records not in (None, self.turn is not None):
            raise Refusal(errors.PARAMETERS, '"records" differs from that of rpc.describe')
        params = self.decode(params, is_users)
        if self.turn is not None and params:
            params = turns.run_method(lambda: self.build(method, params))
        result = turns.run_method(lambda: apply(function, params))
        if isinstance(result, types.CoroutineType) and (is_users or is_async(function)):
            result = await self.complete(result, function)
        return result, False

    async def conclude(self, outcome: Outcome, params: Any) -> Any:
        self.method = params[1] if self.method == "rpc.item" else self.method
        self.began = outcome.began
        if outcome.error is not None:
            raise outcome.error
        if isinstance(outcome.result, types.CoroutineType) and access.interface_of(
                self.target).is_users_method(self.method):
            function = getattr(type(self.target), self.method, None)
            return await self.complete(outcome.result, function)
        return outcome.result

    async def complete(self, coroutine: Coroutine[Any, Any, Any], function: object) -> Any:
        try:
            return await complete(coroutine, self.turn, self.admit)
        except Refusal as refusal:
            if is_async(function):
                raise
            raise Refusal(errors.UNSENDABLE, "the call has run, but its coroutine cannot: "
                          f"{refusal}") from None

    def decode(self, params: Any, for_users_code: bool) -> Any:
        def of_token(token: str) -> object:
            return client.of_token(token, self.caller.user, grant, for_users_code)

        grant = self.reference.token if self.reference and self.reference.is_grant else ""
        of_record = None if self.turn is None else lambda record: record
        try:
            if type(params) is dict:
                return {name: codec.decode(value, of_token, of_record)
                        for name, value in params.items()}
            return codec.decode(params, of_token, of_record)
        except ValueError as error:
            raise Refusal(errors.PARAMETERS, str(error)) from None

    def build(self, method: str, params: Any) -> Any:
        from _rpc import building

        try:
            return building.arguments(self.target, method, params)
        except building.Mismatch as error:
            raise Refusal(errors.PARAMETERS, str(error)) from None

    def forward(self, method: str, params: object) -> Any:
        """The object is a proxy that has been given a name."""
        try:
            return client.call(self.target, method, params, takes_records=self.takes_records)
        except errors.CallError as error:
            raise error if error.code == errors.FAILED else Refusal(error.code, str(error))

    # --- Built-in methods

    def rpc_open(self, token: object, /) -> None:
        if type(self.target) is Refusal and self.target.code == errors.REPLACED:
            raise self.target
        self.caller.token = references.find(token if type(token) is str else "").token

    def rpc_item(self, key: object, method: Any, params: object, /) -> tuple[str, Any]:
        """Makes the item this request's object, and takes its turn."""
        if type(method) is not str or method.startswith("rpc.") or type(params) not in (list, dict):
            raise Refusal(errors.PARAMETERS, "an item takes one of its own methods, and an array "
                          "or object of parameters")
        self.check(method, params)
        interface, key = access.interface_of(self.target), self.decode([key], False)[0]
        # A call that has had the item's turn meanwhile may have replaced it in a dict.
        for _ in range(1 + isinstance(self.target, dict)):
            self.target = turns.run_method(lambda: interface.item(key, method))
            self.turn = turns.turn_of(self.target)
            if not scheduler.claim(self.target):
                raise Deferred
        return method, params

    def rpc_describe(self) -> Any:
        if type(self.target) is client.Proxy:
            return self.forward("rpc.describe", [])
        paths = [path for path, one in list(references.served.items())
                 if one is self.target and self.reference is not None]
        return {**access.interface_of(self.target).describe(self.permits),
                "records": self.turn is not None, **{"path": path for path in paths}}

    def rpc_reference(self) -> dict[str, str]:
        return {"$ref": (self.reference or references.shared(self.target, self.caller.user)).token}

    def rpc_grant(self, names: object = None, /) -> dict[str, str]:
        if type(self.target) is client.Proxy:  # its results could reveal a wider reference
            raise Refusal(errors.DENIED, "this is a second name; grant at the object's own server")
        granted = references.grant(self.target, self.caller.user, names, self.reference)
        return {"$ref": granted.token}

    def rpc_release(self) -> None:
        if self.reference is None:
            raise Refusal(errors.DENIED, "rpc.release needs a reference, not a name")
        if self.caller.user != self.reference.user and not limits.is_owner(self.caller.user):
            raise Refusal(errors.DENIED, "another user has received this reference")
        if self.reference.is_grant or self.caller.user != self.reference.user:
            references.revoke([self.reference.token])
        else:  # no withdrawal: after a rewind its holder may be using it again
            references.release([self.reference.token])

    def rpc_revoke(self) -> int:
        return references.revoke(references.tokens_of(lambda one: one.target is self.target))

    def rpc_handover(self) -> None:
        self.message["id"] = self.caller.hand_over(self.message.get("id"))

    def rpc_retire(self, path: object, /) -> None:
        raise Refusal(errors.DENIED, "no handover is in progress on this connection")
