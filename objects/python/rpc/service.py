"""`eidolon.serve`: an object under a name of its own, and its handover to a new version."""

from __future__ import annotations

import _socket
import contextlib
import errno
import os
import stat
import threading
import time

from _rpc import client, codec, errors, limits, references, requests, scheduler, server, sockets
from _rpc.errors import Refusal

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

ACL = "system.posix_acl_access"


class Service:
    def __init__(self, path: str, target: object) -> None:
        self.path, self.target = path, target
        self.ended = threading.Event()

    def find(self) -> object:
        if self.ended.is_set():
            raise Refusal(errors.REPLACED, "this server has ended; connect again")
        return self.target

    def end(self) -> None:
        references.release(references.tokens_of(lambda reference: reference.target is self.target))
        self.ended.set()

    def connections(self) -> list[server.Connection]:
        return [connection for connection in server.instance().connections.values()
                if connection.caller.find_named == self.find]

    def drain(self) -> None:
        """Returns when the requests that were sent already have their answers."""
        with server.instance().changed:
            for connection in self.connections():
                connection.socket.shutdown(_socket.SHUT_RD)
            server.instance().changed.wait_for(lambda: not self.connections(), limits.PAUSE_S)


def foreign_reference(value: object) -> dict[str, str]:
    if type(value) is not client.Proxy:
        raise TypeError(f"the state holds a {type(value).__name__}, which would end with this "
                        "server; __getstate__ must return plain values")
    return {"$ref": client.token_of(value, os.geteuid())}


class Caller(requests.Caller):
    def __init__(self, service: Service, connection: server.Connection) -> None:
        super().__init__(connection.user, service.find)
        self.service, self.socket = service, connection.socket

    def hand_over(self, identifier: object) -> object:
        target: Any = self.service.target
        with scheduler.paused(drains=True):
            state = target.__getstate__() if hasattr(target, "__getstate__") else vars(target)
            offer = {"state": codec.Encoder(foreign_reference).encode(state)}
            request = self.converse(requests.result_line(identifier, offer) + b"\n")
            if not requests.is_request(request) or request["method"] != "rpc.retire":
                raise Refusal(errors.INVALID, "rpc.retire must follow rpc.handover")
            requests.apply(self.retire, request.get("params", []))
        return request.get("id")

    def converse(self, line: bytes) -> Any:
        deadline = time.monotonic() + limits.HANDOVER_S
        try:
            self.socket.settimeout(limits.HANDOVER_S)
            self.socket.sendall(line, _socket.MSG_NOSIGNAL)
            return client.receive(self.socket, deadline)
        finally:
            self.socket.setblocking(False)

    def retire(self, path: str, /) -> None:
        if not stat.S_ISSOCK(os.lstat(path).st_mode):
            raise Refusal(errors.PARAMETERS, "rpc.retire takes the path of the new socket")
        os.rename(path, self.service.path)
        self.service.end()


def copy_permissions(source: str, destination: str) -> None:
    with sockets.pinned(source) as old, sockets.pinned(destination) as new:
        status = os.stat(old)
        os.chown(new, status.st_uid, status.st_gid)
        if ACL in os.listxattr(old):
            os.setxattr(new, ACL, os.getxattr(old, ACL))
        elif ACL in os.listxattr(new):
            os.removexattr(new, ACL)
        os.chmod(new, stat.S_IMODE(status.st_mode))


def take_over(path: str, temporary: str, upgrade: Callable[[Any], object]) -> None:
    copy_permissions(path, temporary)
    deadline = time.monotonic() + limits.HANDOVER_S
    old = client.Connection(path, None, deadline)
    with contextlib.closing(old.socket):
        offer = old.exchange(client.request_line("rpc.handover", []), deadline)
        upgrade(codec.decode(offer["state"], client.Proxy))
        try:
            old.exchange(client.request_line("rpc.retire", [temporary]), None)
        except errors.CallError:
            if os.path.lexists(temporary):  # otherwise only the reply was lost
                raise


def take_name(path: str, temporary: str, upgrade: Callable[[Any], object] | None) -> None:
    if sockets.is_dead(path) and os.lstat(path).st_rdev == 0:  # not an object of the interpreter
        os.unlink(path)
    try:
        os.link(temporary, path, follow_symlinks=False)
    except FileExistsError:
        if upgrade is None or not stat.S_ISSOCK(os.lstat(path).st_mode):
            raise FileExistsError(errno.EEXIST, "The name is in use (upgrade= replaces a server)",
                                  path) from None
        take_over(path, temporary, upgrade)


def serve(path: str, target: object, mode: int, upgrade: Callable[[Any], object] | None) -> None:
    service, running = Service(path, target), server.instance()
    is_new = not os.path.lexists(path) or sockets.is_dead(path)
    listener, temporary = sockets.listen_beside(path, mode if is_new else 0o600)
    with contextlib.closing(listener):
        own = os.lstat(temporary)
        try:
            take_name(path, temporary, upgrade)
        finally:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(temporary)
        running.add_listener(listener, lambda connection: Caller(service, connection))
        references.served[path] = target
        try:
            service.ended.wait()
        finally:
            if references.served.get(path) is target:
                references.served.pop(path, None)
            service.end()
            with contextlib.suppress(FileNotFoundError):
                if os.path.samestat(own, os.lstat(path)):
                    os.unlink(path)
            running.remove_listener(listener)
            service.drain()
