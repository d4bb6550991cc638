"""A Modbus TCP server: many clients in one thread."""

from __future__ import annotations

import select
import socket
import struct
import time

import _control
import eidolon
from _control import Poll, start_thread

from .image import Image, images
from .limits import CLIENTS_MAX, RECEIVE_BYTES_MAX, SERVERS_MAX
from .protocol import answer

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

HEADER_BYTES = 7  # transaction, protocol (0), length of what follows, unit
LENGTH_MAX = 254  # the unit and a request

_servers: "dict[int, _Server]" = {}


def _number(address: str) -> int:
    parts = [int(part) if part.isdigit() else 256 for part in address.split(".")]
    if len(parts) != 4 or max(parts) > 255:
        raise ValueError("%r is not an address such as 10.1.2.3 or 10.1.2.0/24" % address)
    return parts[0] << 24 | parts[1] << 16 | parts[2] << 8 | parts[3]


def _networks(addresses: Any) -> Any:
    """Pairs of a number and the bits behind the network's; None: everybody's."""
    if addresses is None:
        return None
    if isinstance(addresses, str):
        raise TypeError("addresses are given as a list: [%r]" % addresses)
    networks = []
    for address in addresses:
        name, _, length = address.partition("/")
        if length and not (length.isdigit() and int(length) <= 32):
            raise ValueError("%r needs a prefix length from 0 to 32" % address)
        rest = 32 - int(length or 32)
        networks.append((_number(name) >> rest, rest))
    return networks


def _has(networks: Any, address: str) -> bool:
    return networks is None or any(
        _number(address) >> rest == network for network, rest in networks
    )


class _Client:
    def __init__(self, connection: Any, address: str) -> None:
        self.connection, self.address = connection, address
        self.received = self.unsent = b""
        self.heard_s = time.monotonic()

    def receive(self) -> None:
        data = self.connection.recv(RECEIVE_BYTES_MAX)
        if not data:
            raise OSError("the client closed the connection")
        self.received += data
        self.heard_s = time.monotonic()

    def send(self) -> None:
        self.unsent = self.unsent[self.connection.send(self.unsent) :]

    def take(self) -> Any:
        """The next whole request with its header; None: it has not come yet."""
        if len(self.received) < HEADER_BYTES:
            return None
        _, protocol, length, _ = struct.unpack(">HHHB", self.received[:HEADER_BYTES])
        if protocol != 0 or not 2 <= length <= LENGTH_MAX:
            raise OSError("what the client sends is not Modbus TCP")
        end = HEADER_BYTES - 1 + length
        if len(self.received) < end:
            return None
        frame, self.received = self.received[:end], self.received[end:]
        return frame


class _Server:
    def __init__(self, port: int) -> None:
        self.image, self._port = Image("port %d" % port), port
        self.may_connect: Any = None
        self.may_write: Any = None
        self._clients: "dict[int, _Client]" = {}
        self._poll: Any = None
        self._listener: Any = None
        self._thread: Any = None

    def start(self) -> None:
        """Does nothing while the server runs; its thread may have been ended from outside."""
        if self._thread in [thread["thread"] for thread in eidolon.threads()]:
            return
        self._close()
        self._poll = Poll()
        self._listener = socket.socket()
        try:
            self._listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            self._listener.bind(("0.0.0.0", self._port))
            self._listener.listen(CLIENTS_MAX)
            self._listener.setblocking(False)
            self._poll.register(self._listener, select.POLLIN)
            self._thread = start_thread(self._main, ())
        except BaseException:
            self._close()
            raise

    def _close(self) -> None:
        for client in list(self._clients.values()):
            self._end(client)
        if self._listener is not None:
            self._listener.close()
            self._listener = None

    def _main(self) -> None:
        eidolon.schedule()  # scans wait for the image while it answers
        _control.name("modbus server %d" % self._port)
        try:
            self._serve()
        finally:
            self._close()

    def _serve(self) -> None:
        while True:
            for found in self._poll.poll():
                client = self._clients.get(id(found[0]))
                try:
                    if client is not None:
                        self._go_on(client, found[1])
                    elif found[0] is self._listener:
                        self._accept()
                except BlockingIOError:
                    pass
                except OSError:
                    if client is not None:
                        self._end(client)
                except Exception as error:
                    eidolon.tell(error)
                    if client is not None:
                        self._end(client)

    def _accept(self) -> None:
        connection, peer = self._listener.accept()
        if not _has(self.may_connect, peer[0]):
            connection.close()
            return
        if len(self._clients) == CLIENTS_MAX:
            self._end(min(self._clients.values(), key=lambda client: client.heard_s))
        connection.setblocking(False)
        self._clients[id(connection)] = _Client(connection, peer[0])
        self._poll.register(connection, select.POLLIN)

    def _end(self, client: _Client) -> None:
        del self._clients[id(client.connection)]
        self._poll.unregister(client.connection)
        client.connection.close()

    def _go_on(self, client: _Client, events: int) -> None:
        if client.unsent:
            client.send()
        else:
            client.receive()
        while not client.unsent:
            frame = client.take()
            if frame is None:
                self._poll.modify(client.connection, select.POLLIN)
                return
            may_write = _has(self.may_write, client.address)
            told = answer(self.image, frame[HEADER_BYTES:], may_write)
            client.unsent = frame[:4] + struct.pack(">HB", len(told) + 1, frame[6]) + told
            try:
                client.send()
            except BlockingIOError:
                pass
        self._poll.modify(client.connection, select.POLLOUT)


def modbus_server(port: int = 502, clients: Any = None, writers: Any = None) -> Image:
    """Serves a process image by Modbus TCP. `clients`: who may connect; `writers`: who may write;
    lists of addresses and networks, such as ["10.1.2.3", "10.1.3.0/24"]; None: everybody.
    Called again for the same port it gives the same image, under the limits now named."""
    may_connect, may_write = _networks(clients), _networks(writers)
    server = _servers.get(port) or _Server(port)
    if port not in _servers and len(_servers) == SERVERS_MAX:
        raise RuntimeError("a session has at most %d Modbus servers" % SERVERS_MAX)
    server.may_connect, server.may_write = may_connect, may_write
    server.start()
    if port not in _servers:
        _servers[port] = server
        images.append(server.image)
    return server.image
