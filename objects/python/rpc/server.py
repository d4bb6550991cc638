"""Listeners and connections. One thread waits for all of them, and never for a single caller.

A connection belongs either to that thread or, while `is_busy`, to its call. It is read only when
its last reply is sent, so a caller that does not read holds one reply and no thread."""

from __future__ import annotations

import _socket
import contextlib
import os
import select
import threading
import time

from _rpc import errors, limits, requests, scheduler, sockets, turns
from _rpc.errors import Refusal

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    Greeter = Callable[["Connection"], requests.Caller]
    Opener = Callable[[_socket.socket], "Connection"]

RECEIVE_BYTES = 64 << 10  # a connection may always buffer this much
SHORTAGE_S = 0.1  # the pause while there is no descriptor or memory


class Connection:
    """It carries lines. The entrance of the interpreter (../entrance) uses its attributes too."""

    is_http, hangup = False, select.POLLHUP

    def __init__(self, server: Server, socket: _socket.socket, user: int, greet: Greeter) -> None:
        self.server, self.socket, self.descriptor = server, socket, socket.fileno()
        socket.setblocking(False)
        self.user = user
        self.input, self.output = bytearray(), memoryview(b"")
        self.line = b""  # of the call
        self.is_busy = self.is_awaiting = self.has_ended = False
        self.used = time.monotonic()
        self.caller = greet(self)
        self.is_idle = self.takes_any_request()  # and it only waits for more input

    def takes_any_request(self) -> bool:
        return self.caller.is_open()

    def has_input(self) -> bool:
        """That `advance` has yet to look at."""
        return b"\n" in self.input

    def held_bytes(self) -> int:
        return len(self.input) + len(self.line) + memoryview(self.output.obj).nbytes

    def room_bytes(self) -> int:
        """What its user's other connections leave for this one."""
        held = sum(other.held_bytes() for other in list(self.server.large)
                   if other.user == self.user and other is not self)
        room = limits.quota_of(self.user).buffered_bytes - held
        return max(RECEIVE_BYTES, min(room, limits.MESSAGE_BYTES))

    def flush(self) -> None:
        try:
            while self.output:
                self.output = self.output[self.socket.send(self.output, _socket.MSG_NOSIGNAL):]
        except BlockingIOError:
            return
        except OSError:
            pass  # the caller has gone; what it has sent still runs
        self.output = memoryview(b"")

    def receive(self) -> bool:
        """False: nothing has come."""
        try:
            piece = self.socket.recv(RECEIVE_BYTES)
        except BlockingIOError:
            return False
        except (ConnectionError, TimeoutError):
            piece = b""
        self.input += piece
        self.has_ended = not piece
        return bool(piece)

    def wait(self) -> None:
        """EPOLLOUT also brings it back to the server's thread for input that is buffered."""
        has_work = self.output or self.has_ended or self.has_input()
        events = select.EPOLLOUT if has_work else select.EPOLLIN
        self.is_idle = not has_work and self.takes_any_request()
        self.server.account(self)
        self.server.poll.modify(self.descriptor, events | select.EPOLLONESHOT)

    def advance(self) -> None:
        self.used, self.is_idle = time.monotonic(), False
        self.flush()
        if self.output:
            return self.wait()
        if not self.has_input() and not self.has_ended:
            self.receive()
        self.take_request()

    def take_request(self) -> None:
        end = self.input.find(b"\n")
        length = len(self.input) if end < 0 else end
        limit = self.room_bytes() if self.caller.is_open() else limits.UNOPENED_BYTES
        if length > limit:
            return self.reject(f"the request is longer than {limit} bytes")
        if end < 0 and not self.has_ended:
            return self.wait()
        if not self.input:
            return self.close()
        self.line = bytes(self.input[:length]).strip()
        del self.input[:length + 1]
        if not self.line:
            return self.wait()
        self.start()

    def start(self) -> None:
        """`line` has a request."""
        self.server.account(self)
        self.is_busy = True
        self.server.start_call(self)

    def prepare(self) -> bool:
        """Before `aim` or `submit`. False: the request is answered otherwise."""
        return True

    def aim(self, message: Any) -> requests.Aim | None:
        """For the entrance, which has parsed `line`. None: it is not a common call."""
        return requests.aim(self.caller, message)

    def submit(self) -> None:
        scheduler.submit(scheduler.Call(self.user, self.run, self.answer))

    def run(self) -> None:
        try:
            target = self.caller.find()
            if not scheduler.claim(target):
                return
        except Refusal as refusal:
            target = refusal
        except Exception as error:
            target = Refusal(errors.LIMIT, f"the object cannot be looked up now: {error!r}")
        self.answer(target)

    def answer(self, target: object) -> None:
        requests.start(self.reply(target))

    async def respond(self, target: object) -> bytes:
        return self.frame(await requests.answer(self.caller, target, self.line, self.room_bytes(),
                                                self.admit))

    def frame(self, reply: bytes) -> bytes:
        """What is sent for it. The call still has its turn."""
        return reply and reply + b"\n"

    async def reply(self, target: object) -> None:
        try:
            self.deliver(await self.respond(target))
        except requests.Deferred:
            pass
        except BaseException:
            self.abort()
            raise

    def deliver(self, output: bytes) -> None:
        with self.server.changed:
            self.output = memoryview(output)
            self.line, self.is_busy, self.is_awaiting = b"", False, False
            if self.socket.fileno() >= 0:
                self.flush()
                self.wait()

    def is_abandoned(self) -> bool:
        poll = select.poll()
        poll.register(self.descriptor, self.hangup)
        return bool(poll.poll(0)) and not self.receive() and not self.input

    def admit(self) -> None:
        """Lets its call await. Calls whose callers have gone continue, but no longer count."""
        limit = limits.quota_of(self.user).awaiting_calls
        with self.server.changed:
            others = [other for other in self.server.connections.values()
                      if other.is_awaiting and other.user == self.user and other is not self]
            if len(others) >= limit:
                abandoned = list(filter(Connection.is_abandoned, others))
                if not abandoned:
                    raise Refusal(errors.LIMIT, f"{limit} async calls of yours are in progress; "
                                  "repeat this one when one of them has returned")
                for other in abandoned:
                    other.close()
            self.is_awaiting = True

    def last_words(self, refusal: Refusal) -> bytes:
        return requests.error_line(None, refusal) + b"\n"

    def reject(self, reason: str) -> None:
        self.output = memoryview(self.last_words(Refusal(errors.LIMIT, reason)))
        self.flush()
        self.close()

    def evict(self) -> None:
        """Closes it so that a client of ours repeats a request that it has just sent."""
        with contextlib.suppress(OSError):  # a TCP connection may have been reset
            self.socket.shutdown(_socket.SHUT_RD)
        while not (self.output or self.is_http or self.has_input()) and self.receive():
            pass
        if not self.output:
            refusal = Refusal(errors.REPLACED, "too many connections; this one was idle longest")
            self.output = memoryview(self.last_words(refusal))
            self.flush()
        self.close()

    def abort(self) -> None:
        """Its call will have no reply."""
        self.close()

    def close(self) -> None:
        with self.server.changed:
            if self.server.connections.get(self.descriptor) is self:
                del self.server.connections[self.descriptor]
                self.server.poll.unregister(self.descriptor)
            self.server.large.discard(self)
            self.socket.close()
            self.server.changed.notify_all()


class Server:
    def __init__(self) -> None:
        self.changed = threading.Condition()
        self.poll = select.epoll()
        self.listeners: dict[int, tuple[Any, Opener]] = {}
        self.handlers: dict[int, Callable[[], None]] = {}  # of other descriptors
        self.connections: dict[int, Connection] = {}
        self.large: set[Connection] = set()  # those that count towards their users' quotas
        self.start_call: Callable[[Connection], None] = lambda connection: connection.submit()
        turns.start_server(self)

    def add_listener(self, listener: _socket.socket, greet: Greeter) -> None:
        self.listen(listener, lambda peer: Connection(self, peer, sockets.peer_user(peer), greet))

    def listen(self, listener: _socket.socket, opener: Opener) -> None:
        with self.changed:
            listener.setblocking(False)
            self.poll.register(listener, select.EPOLLIN)
            self.listeners[listener.fileno()] = listener, opener

    def remove_listener(self, listener: _socket.socket) -> None:
        """Accepts those that have connected already, and closes it."""
        with self.changed, contextlib.closing(listener):
            self.poll.unregister(listener)
            opener = self.listeners.pop(listener.fileno())[1]
            for _ in range(limits.CONNECTIONS + 1):
                if not self.accept(listener, opener):
                    break

    def account(self, connection: Connection) -> None:
        is_large = connection.held_bytes() > RECEIVE_BYTES
        (self.large.add if is_large else self.large.discard)(connection)

    def make_room(self, user: int) -> bool:
        """At the cost of this user, or of the one who has the most connections."""
        limit = limits.quota_of(user).connections
        if len(self.connections) < limit:
            return True
        by_user: dict[int, list[Connection]] = {user: []}
        for connection in self.connections.values():
            by_user.setdefault(connection.user, []).append(connection)
        if len(by_user[user]) < limit and len(self.connections) < limits.CONNECTIONS:
            return True
        crowd = by_user[user] if len(by_user[user]) >= limit else max(by_user.values(), key=len)
        idle = [connection for connection in crowd if not connection.is_busy]
        if idle:
            min(idle, key=lambda one: (one.is_http and bool(one.caller.token), one.used)).evict()
        return bool(idle)

    def accept(self, listener: Any, opener: Opener) -> bool:
        try:
            connection = opener(_socket.socket(fileno=listener._accept()[0]))
        except BlockingIOError:
            return False
        if self.make_room(connection.user):
            self.poll.register(connection.descriptor, select.EPOLLIN | select.EPOLLONESHOT)
            self.connections[connection.descriptor] = connection
        else:
            connection.reject("too many calls are in progress")
        return True

    def handle(self, descriptor: int) -> None:
        connection = self.connections.get(descriptor)
        if descriptor in self.listeners:
            self.accept(*self.listeners[descriptor])
        elif descriptor in self.handlers:
            self.handlers[descriptor]()
        elif connection is not None and not connection.is_busy:
            try:
                connection.advance()
            except BaseException:
                connection.close()
                raise

    def run(self) -> None:
        while True:
            try:
                for descriptor, _ in self.poll.poll(maxevents=1):  # an error loses no other event
                    with self.changed:
                        self.handle(descriptor)
            except (OSError, MemoryError):
                time.sleep(SHORTAGE_S)


started: Server | None = None
starting = threading.Lock()


def instance() -> Server:
    global started
    with starting:
        started = started or Server()
        return started


def close_in_child() -> None:
    """Otherwise callers would not notice when the parent closes a connection or ends."""
    global started, starting
    if started is not None:
        for connection in started.connections.values():
            connection.socket.close()
        for listener, _ in started.listeners.values():
            listener.close()
        started.poll.close()
    started, starting = None, threading.Lock()


os.register_at_fork(after_in_child=close_in_child)


def listen_for_references(name: str) -> None:
    """Also removes the sockets that this user's dead servers have left."""
    directory = sockets.references_directory()
    listener, temporary = sockets.listen_beside(f"{directory}/{name}", 0o666)
    os.rename(temporary, f"{directory}/{name}")
    instance().add_listener(listener, lambda connection: requests.Caller(connection.user, None))
    for other in os.listdir(directory):
        if other.startswith(f"{os.geteuid()}-") and sockets.is_dead(f"{directory}/{other}"):
            with contextlib.suppress(OSError):  # another server was faster, or it is not ours
                os.unlink(f"{directory}/{other}")
