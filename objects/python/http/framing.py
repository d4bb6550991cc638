"""A connection that carries HTTP/1: where its requests end, and what is sent for their replies.

A request is *admitted* when its head has been checked, token included; only then is its body read.
The entrance reads a small one that is complete by itself, and continues with `prepare`.

After a refusal the rest of a request cannot be told from the next one. So the connection is
*closing*: it sends its reply, and discards its input until the client ends. Closing it at once
would reset it, and the client could lose the reply."""

from __future__ import annotations

import _socket
import contextlib
import select
import time

import _world
from _rpc import codec, errors, limits, references, requests, scheduler, server
from _rpc.errors import Refusal

from _sessions import forwarding, idempotency, routes
from _sessions.statuses import Failure, failure_reply, response

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from _sessions.statuses import Reply

HEAD_BYTES = 16 << 10
TIMEOUT_S = 60  # for a request to come or a reply to go, and a second more for each
RATE_BYTES = 8 << 10  # ... of so many bytes
CONTINUE = b"HTTP/1.1 100 Continue\r\n\r\n"
FORWARDER = limits.HTTP_USER - 1  # for the scheduler: stuck servers leave threads for our objects
VERB, PATH, TOKEN, KEY, CLOSES, HEAD_LENGTH, BODY_LENGTH, IS_CHUNKED, EXPECTS = range(9)  # heads.h


def is_foreign(token: str) -> bool:
    """Raises Failure unless it is valid here, or may be at another server."""
    if references.lookup(token) is not None:
        return False
    if codec.TOKEN.fullmatch(token) and references.server_of(token) not in references.server_names:
        return True
    raise Failure(401, "the token is unknown, or has been revoked" if token else
                  "the request lacks the header `Authorization: Bearer TOKEN`", errors.GONE)


class Connection(server.Connection):
    is_http, hangup = True, select.POLLRDHUP

    def __init__(self, port: Any, peer: _socket.socket) -> None:
        self.port = port
        self.head: Any = None
        self.route: routes.Route | None = None  # once it is known
        self.pending: idempotency.Pending | None = None
        self.chunks: bytearray | None = None  # the state of their decoder
        self.body = bytearray()  # of those so far
        self.is_admitted = self.is_closing = False
        self.examined = 0  # bytes of the input
        self.waits_since = 0.0  # for the client, during a request or a reply
        peer.setsockopt(_socket.IPPROTO_TCP, _socket.TCP_NODELAY, 1)
        super().__init__(port.server, peer, limits.HTTP_USER,
                         lambda _: requests.Caller(limits.HTTP_USER, None))

    @property
    def method(self) -> str:
        """For messages."""
        return self.route[1] if self.route else ""

    # --- Waiting

    def takes_any_request(self) -> bool:
        return self.chunks is None and not self.is_closing

    def has_input(self) -> bool:
        return len(self.input) > self.examined

    def held_bytes(self) -> int:
        return super().held_bytes() + len(self.body)

    def flush(self) -> None:
        super().flush()
        if self.is_closing and not self.output:
            with contextlib.suppress(OSError):
                self.socket.shutdown(_socket.SHUT_WR)

    def wait(self) -> None:
        if self.output or self.input or not self.takes_any_request():
            self.waits_since = self.waits_since or time.monotonic()
            self.port.watch()
        else:
            self.waits_since = 0.0
        super().wait()

    def check_time(self) -> bool:
        """With the server's lock. Returns whether it must be checked again."""
        if self.is_busy or not self.waits_since:
            return False
        if time.monotonic() < self.waits_since + TIMEOUT_S + self.held_bytes() / RATE_BYTES:
            return True
        if self.output or self.is_closing:
            self.close()
        else:
            self.refuse(Failure(408, f"the request has not come within {TIMEOUT_S} seconds",
                                errors.LIMIT))
        return False

    # --- Reading

    def take_request(self) -> None:
        try:
            if self.is_closing:
                self.input.clear()
            elif self.admit_head() and self.read_body():
                return self.start()
        except Failure as failure:
            return self.refuse(failure)
        if self.has_ended and not self.is_busy and not self.output:
            self.close()
        elif not self.is_busy:
            self.examined = len(self.input)
            self.wait()

    def admit_head(self) -> bool:
        if self.is_admitted:
            return True
        try:
            head = self.head = _world.read_head(self.input)
        except ValueError:
            raise Failure(400, "this is no HTTP/1.1 request with at most 64 valid headers, and "
                          "with either one Content-Length or chunks") from None
        if (head[HEAD_LENGTH] if head else len(self.input)) > HEAD_BYTES:
            raise Failure(431, f"the headers have more than {HEAD_BYTES} bytes", errors.LIMIT)
        if head is None:
            return False
        if not head[VERB]:
            raise Failure(405, "use POST for a call, and GET for /metrics and /NAME/openapi.json")
        needs_check = is_foreign(head[TOKEN])
        self.check_length(head[BODY_LENGTH])
        is_whole = not head[IS_CHUNKED] and len(self.input) >= head[HEAD_LENGTH] + head[BODY_LENGTH]
        if needs_check and not is_whole:
            self.is_busy = True
            scheduler.submit(scheduler.Call(FORWARDER, self.check_foreign, self.refuse))
            return False
        self.is_admitted, self.caller.token = True, head[TOKEN]
        if head[EXPECTS] and not is_whole:
            self.output = memoryview(CONTINUE)
            self.flush()
        return True

    def check_foreign(self) -> None:
        try:
            forwarding.Peer(self.head[TOKEN]).close()
        except Exception as error:
            return self.refuse(forwarding.refusal_of(error))
        self.is_admitted, self.examined = True, 0
        self.deliver(CONTINUE if self.head[EXPECTS] else b"")

    def check_length(self, body_bytes: int) -> None:
        if body_bytes > limits.MESSAGE_BYTES:
            raise Failure(413, f"a body has at most {limits.MESSAGE_BYTES} bytes", errors.LIMIT)
        if body_bytes > self.room_bytes():
            raise Failure(429, "other requests and replies fill the buffers; repeat this one later",
                          errors.LIMIT)

    def read_body(self) -> bool:
        """Into `line`, if it is complete."""
        first, end = self.head[HEAD_LENGTH], self.head[HEAD_LENGTH] + self.head[BODY_LENGTH]
        if self.head[IS_CHUNKED]:
            return self.read_chunks(first)
        self.check_length(min(len(self.input), end) - first)
        if len(self.input) >= end:
            self.line = bytes(self.input[first:end])
            del self.input[:end]
            return True
        return False

    def read_chunks(self, head_bytes: int) -> bool:
        if self.chunks is None:
            self.chunks = bytearray()
            del self.input[:head_bytes]
        try:
            data_bytes, rest_bytes = _world.read_chunks(self.chunks, self.input)
        except ValueError:
            raise Failure(400, "the body's chunks are malformed") from None
        self.body += self.input[:data_bytes]
        self.input[:] = self.input[data_bytes:data_bytes + (rest_bytes or 0)]
        self.check_length(len(self.body))
        if rest_bytes is not None:
            self.line, self.chunks = bytes(self.body), None
            self.body.clear()
        return rest_bytes is not None

    # --- Calling

    def prepare(self) -> bool:
        """The request is complete. False: it needs no object of this process."""
        self.is_admitted, self.examined, self.waits_since, self.route = False, 0, 0.0, None
        head, caller = self.head, self.caller
        try:
            needs_forwarding = head[TOKEN] not in references.table and is_foreign(head[TOKEN])
        except Failure as failure:
            self.refuse(failure)
            return False
        caller.token, caller.has_run = head[TOKEN], False
        if needs_forwarding:
            scheduler.submit(scheduler.Call(FORWARDER, self.forward, self.fail))
            return False
        return not head[KEY] or self.use_key()

    def use_key(self) -> bool:
        """False: an earlier request with this key gives the reply."""
        head = self.head
        if not head[KEY] or head[VERB] != "POST":
            return True
        try:
            with self.server.changed:
                self.pending = self.port.replies.begin(head[TOKEN], head[KEY], head[PATH],
                                                       self.line, self)
                return self.pending is not None  # after a reply, the next request may set it
        except Failure as failure:
            self.fail(failure)
            return False

    def has_begun(self) -> bool:
        return self.is_awaiting or any(getattr(call.run, "__self__", None) is self
                                       for call in list(scheduler.pool.started))

    def aim(self, message: Any) -> requests.Aim | None:
        if self.head[VERB] != "POST":
            return None
        if self.head[PATH] == "/":
            return requests.aim(self.caller, message)
        reference = references.table[self.caller.token]
        self.route = self.route or routes.route_to(reference.target, self.head[PATH])
        return routes.aim(reference, self.route, message if self.line else [])

    async def respond(self, target: Any) -> bytes:
        verb, path = self.head[:TOKEN]
        if (verb, path) == ("POST", "/"):
            return await super().respond(target)
        try:
            if type(target) is Refusal:
                self.caller.has_run |= target.code in errors.HAVE_RUN
                raise target
            if verb == "GET":
                return self.frame(*routes.document(references.find(self.caller.token), path))
            self.route = self.route or routes.route_to(target, path)
            reply = await routes.call(self.caller, target, self.route, self.line,
                                      self.room_bytes(), self.admit)
        except Exception as error:
            reply = failure_reply(error)
        return self.frame(*reply)

    def forward(self) -> None:
        try:
            peer = forwarding.Peer(self.caller.token)
        except Exception as error:
            return self.refuse(forwarding.refusal_of(error))
        try:
            if self.use_key():
                self.send(peer.answer(self.caller, self.head[VERB], self.head[PATH], self.line))
        except Exception as error:
            self.fail(forwarding.refusal_of(error, self.caller.has_run))
        finally:
            peer.close()

    # --- Replying

    def frame(self, reply: bytes, status: int = 200) -> bytes:
        if self.pending is not None:
            with self.server.changed:
                pending, self.pending = self.pending, None
                self.port.replies.end(pending, (reply, status), self.caller.has_run)
        self.is_closing = self.is_closing or self.head[CLOSES] or self.port.is_closed
        return response(reply, status, self.is_closing)

    def send(self, reply: Reply) -> None:
        self.deliver(self.frame(*reply))

    def fail(self, refusal: Refusal) -> None:
        self.send(failure_reply(refusal))

    def refuse(self, refusal: Refusal) -> None:
        with self.server.changed:
            self.is_closing, self.waits_since, self.examined = True, 0.0, 0
            self.caller.token = ""  # so it is the first to make way
            self.input.clear()
            self.body.clear()
            self.deliver(self.last_words(refusal))

    def last_words(self, refusal: Refusal) -> bytes:
        return response(*failure_reply(refusal), True)

    def abort(self) -> None:
        """Its method may have run."""
        try:
            if self.pending is not None:
                self.caller.has_run = True
                self.frame(*idempotency.LOST)
        finally:
            self.close()
