"""`eidolon.listen`: the TCP ports at which objects answer HTTP. They move with the references."""

from __future__ import annotations

import _socket
import math
import os
import select
import time

import _world
from _rpc import limits, server

from _sessions import folders, framing, idempotency, session

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    # A stored format: the arguments of `listen`, and the keys. A closed port has no address.
    Saved = tuple[int, str | None, float, Any]

PORTS_MAX = 8
MEMORY_SHARE = 8  # a port's keys take at most this part of the world's memory
LOOK_S = 5  # between looks for slow clients

ports: dict[int, Port] = {}  # also closed ones, while they have keys
timer = -1
is_watching = False


def family_of(address: str) -> int:
    """Without an address, IPv6's socket takes both kinds of connection."""
    return _socket.AF_INET if "." in address else _socket.AF_INET6


class Port:
    def __init__(self, number: int) -> None:
        self.number, self.address, self.server = number, "", server.instance()
        self.listener: _socket.socket | None = None
        self.is_closed = True
        self.replies = idempotency.Table(0, 0)

    def open(self, address: str) -> None:
        listener = _socket.socket(family_of(address))
        try:
            listener.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
            listener.bind((address, self.number))
            listener.listen(limits.CONNECTIONS)
        except OSError as error:
            listener.close()
            raise OSError(error.errno, f"cannot listen on port {self.number} of "
                          f"{address or 'all addresses'}: {error.strerror}") from None
        self.address, self.listener, self.is_closed = address, listener, False
        self.server.listen(listener, lambda peer: framing.Connection(self, peer))

    def close(self) -> None:
        """Calls in progress still get their replies."""
        if self.listener is not None:
            self.server.remove_listener(self.listener)
        self.listener, self.is_closed = None, True
        for connection in connections():
            if connection.port is self and not connection.is_busy:
                connection.is_closing, connection.is_idle = True, False
                connection.flush()
                connection.wait()

    def watch(self) -> None:
        global is_watching
        if not is_watching:
            _world.set_timer(timer, time.time_ns() + LOOK_S * 10**9)
            is_watching = True


def connections() -> list[Any]:
    return [one for one in server.instance().connections.values() if one.is_http]


def look_for_slow_clients() -> None:
    global is_watching
    _world.set_timer(timer, 0)
    is_watching = False
    for connection in connections():
        if connection.check_time():
            connection.port.watch()


def check_process() -> None:
    if session.PLANT or not session.is_interpreter():
        raise RuntimeError("only the process that sessions share can listen, so call this in a "
                           "session without a control loop; the port also takes this one's tokens")


def port_of(number: int) -> Port:
    global timer
    if timer < 0:
        timer = _world.set_timer(timer, 0)
        server.instance().handlers[timer] = look_for_slow_clients
        server.instance().poll.register(timer, select.EPOLLIN)
        os.register_at_fork(after_in_child=ports.clear)
    for port in list(ports.values()):
        port.replies.expire()
        if port.is_closed and not port.replies.stored and not port.replies.pending:
            del ports[port.number]
    return ports.setdefault(number, Port(number))


def listen(number: int, address: str, key_seconds: float) -> None:
    check_process()
    if type(number) is not int or not 0 < number < 1 << 16:
        raise ValueError(f"a port is an integer from 1 to 65535, not {number!r}")
    if not isinstance(key_seconds, (int, float)) or not 0 < key_seconds < math.inf:
        raise ValueError(f"key_seconds must be a positive number, not {key_seconds!r}")
    try:
        _socket.inet_pton(family_of(address), address or "::")
    except OSError:
        raise ValueError(f"the address must be one like 127.0.0.1, not {address!r}") from None
    with server.instance().changed:
        port = port_of(number)
        if port.is_closed and sum(not one.is_closed for one in ports.values()) >= PORTS_MAX:
            raise RuntimeError(f"{PORTS_MAX} ports are open, which is the limit; close one with "
                               "eidolon.unlisten(PORT)")
        if port.is_closed:
            port.open(address)
        elif port.address != address:
            raise ValueError(f"port {number} is open at {port.address or 'all addresses'}; close "
                             f"it first with eidolon.unlisten({number})")
        port.replies.kept_s = key_seconds
        port.replies.bytes_max = session.fact(_world.FACT_MEMORY) // MEMORY_SHARE
    folders.announce_objects(True)


def unlisten(number: int) -> None:
    check_process()
    with server.instance().changed:
        if number not in ports or ports[number].is_closed:
            raise ValueError(f"eidolon.listen has not opened port {number!r}")
        ports[number].close()


def saved() -> list[Saved]:
    return [(port.number, None if port.is_closed else port.address, port.replies.kept_s,
             port.replies.saved()) for port in ports.values()]


def restore(number: int, address: str | None, key_seconds: float, keys: Any) -> str:
    """Returns what the user must know. No request is read before the keys are back."""
    with server.instance().changed:
        problem = ""
        try:
            if address is not None:
                listen(number, address, key_seconds)
        except (OSError, ValueError, RuntimeError) as error:
            problem = f"{error}. Run eidolon.listen({number}) again when that is solved"
        port = port_of(number)
        port.replies.kept_s = key_seconds
        port.replies.restore(keys)
    return problem
