"""Passes a request on to the server that has given out its token. That one checks it.

Any user can run such a server, so its replies are untrusted, and bounded in size and time."""

from __future__ import annotations

import _socket
import os
import time

import _world
from _rpc import client, codec, errors, limits, metrics, requests
from _rpc.errors import Refusal

from _sessions import routes, statuses

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from _sessions.statuses import Reply

TIMEOUT_S = 60
NAME_CHARACTERS = 200  # of a class or method with metrics


def refusal_of(error: Exception, has_run: bool = False) -> Refusal:
    if isinstance(error, Refusal):
        return error
    if has_run:
        return Refusal(errors.UNSENDABLE, f"the call has run, but its result is invalid: {error}")
    if isinstance(error, errors.CallError) and error.code in (errors.GONE, errors.LIMIT):
        return Refusal(error.code, str(error))
    return statuses.Failure(503, f"the object's server does not answer: {error}", errors.LIMIT)


def has_id(message: Any) -> bool:
    return any(type(one) is not dict or "id" in one
               for one in (message if type(message) is list else [message]))


class Peer:
    """A connection that leads to the token's object. The server sees an ordinary user."""

    def __init__(self, token: str) -> None:
        self.token, self.deadline, own = token, time.monotonic() + TIMEOUT_S, os.geteuid()
        _world.appear_as(limits.HTTP_USER)
        try:
            self.connection = client.open_reference(token, None, self.deadline)
        finally:
            _world.appear_as(own)

    def close(self) -> None:
        self.connection.socket.close()

    def answer(self, caller: requests.Caller, verb: str, path: str, body: bytes) -> Reply:
        description = self.connection.exchange(client.request_line("rpc.describe", []),
                                               self.deadline)
        cls = f"{client.user_of(self.token)}:{description['class']!s:.{NAME_CHARACTERS}}"
        if (verb, path) == ("GET", "/metrics"):
            return routes.metrics_reply({cls}, lambda method: method in description["methods"])
        if path == "/" and verb == "POST":
            try:
                message = requests.parse(body, caller.user)
            except Refusal as refusal:
                return requests.error_line(None, refusal), 200
            return self.relay(caller, body.replace(b"\n", b"\r"), message, cls)[0], 200
        names, own = routes.names_in(path), str(description.get("path")).split("/")[1:]
        route = routes.route_of(names[len(own):] if own and names[:len(own)] == own else [])
        if verb == "GET":
            return routes.openapi_reply(path, route, client.Proxy(self.token, TIMEOUT_S), None)
        message = routes.request_of(route, body, caller.user)
        line = codec.serialize(message)
        reply = self.relay(caller, line, {**message, "method": route[1]}, cls)[1]
        if type(reply) is dict and reply.get("error") is None and "result" in reply:
            return codec.serialize(reply["result"]), 200
        error = errors.from_json(reply.get("error") if type(reply) is dict else None)
        return statuses.error_reply({**errors.to_json(error), "code": error.code})

    def relay(self, caller: requests.Caller, line: bytes, message: Any,
              cls: str) -> tuple[bytes, Any]:
        """Returns the reply, also parsed. It is empty for notifications."""
        caller.has_run, began = True, time.monotonic()
        try:
            text = self.exchange(line).strip()
            reply = codec.parse(text) if text or has_id(message) else None
        except (OSError, ValueError) as error:
            raise Refusal(errors.LOST, f"its server gave no valid reply: {error}") from None
        failure = reply.get("error") if type(reply) is dict else None
        code = None if failure is None else errors.from_json(failure).code
        caller.has_run = code is None or code in errors.HAVE_RUN
        if requests.is_request(message) and (caller.has_run or code == errors.PARAMETERS):
            metrics.series_of(cls, message["method"][:NAME_CHARACTERS]).add(
                time.monotonic() - began, code is not None)
        return text, reply

    def exchange(self, line: bytes) -> bytes:
        socket = self.connection.socket
        client.set_deadline(socket, self.deadline)
        socket.sendall(line + b"\n", _socket.MSG_NOSIGNAL)
        socket.shutdown(_socket.SHUT_WR)
        return bytes(client.receive_line(socket, self.deadline))
