"""Modbus TCP as a client speaks it: one request at a time to one device."""

from __future__ import annotations

import socket
import struct

from .clock import patiently

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable

_UNSUPPORTED = 1, 2, 3  # exceptions: illegal function, data address, data value


class Refusal(Exception):
    """The device has answered that it will not; the code is the protocol's."""


class Client:
    """Connects when it is asked something. After an OSError the next request has a new connection,
    so that no late answer is taken for that of another request."""

    def __init__(self, address: str, port: int, unit: int) -> None:
        self._address, self._port, self._unit = address, port, unit
        self._connection: Any = None
        self._transaction = 0
        self.lies = False  # it has answered what is no answer, or that it will not

    def in_turn(self, work: Callable[[], None]) -> None:
        """Calls `work`, which may open and make requests, when no other device has the line."""
        work()

    def is_open(self) -> bool:
        return self._connection is not None

    def open(self, timeout_s: float) -> None:
        """`timeout_s`: for this, and for each step of the requests that follow."""
        patiently(self._open, timeout_s)

    def _open(self, timeout_s: float) -> None:
        self.lies = False
        self._connection = socket.socket()
        try:
            self._connection.settimeout(timeout_s)
            self._connection.connect((self._address, self._port))
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        connection, self._connection = self._connection, None
        if connection is not None:
            connection.close()

    def read(self, function: int, address: int, count: int) -> "tuple[int, ...]":
        told = self._ask(struct.pack(">BHH", function, address, count))
        if len(told) != 2 + 2 * count or told[1] != 2 * count:
            raise self._lie("the device returned the wrong number of registers")
        return struct.unpack(">%dH" % count, told[2:])

    def read_bits(self, function: int, address: int, count: int) -> "list[bool]":
        told = self._ask(struct.pack(">BHH", function, address, count))
        if len(told) != 2 + (count + 7) // 8 or told[1] != len(told) - 2:
            raise self._lie("the device returned the wrong number of bits")
        return [bool(told[2 + at // 8] >> at % 8 & 1) for at in range(count)]

    def probe(self, function: int, address: int) -> None:
        """Raises unless the device answers a read. It may not support one, and say so."""
        told = self._transact(struct.pack(">BHH", function, address, 1))
        if told[0] & 128 and told[1] not in _UNSUPPORTED:
            self.lies = True
            raise Refusal("exception %d" % told[1])

    def write(self, address: int, words: "list[int]") -> None:
        head = struct.pack(">BHHB", 16, address, len(words), 2 * len(words))
        self._ask(head + struct.pack(">%dH" % len(words), *words))

    def write_one(self, address: int, word: int) -> None:
        self._ask(struct.pack(">BHH", 6, address, word))

    def write_bits(self, address: int, bits: "list[bool]") -> None:
        """One alone goes by function 5, which every device has."""
        if len(bits) == 1:
            self._ask(struct.pack(">BHH", 5, address, 0xFF00 if bits[0] else 0))
            return
        packed = bytearray((len(bits) + 7) // 8)
        for at, bit in enumerate(bits):
            packed[at // 8] |= bit << at % 8
        self._ask(struct.pack(">BHHB", 15, address, len(bits), len(packed)) + bytes(packed))

    def _ask(self, request: bytes) -> bytes:
        """The answer, from the function's code on."""
        told = self._transact(request)
        if told[0] == request[0] | 128:
            self.lies = True
            raise Refusal("exception %d" % told[1])
        if told[0] != request[0]:
            raise self._lie("the device answers another request")
        return told

    def _transact(self, request: bytes) -> bytes:
        self._transaction = self._transaction + 1 & 65535
        head = struct.pack(">HHHB", self._transaction, 0, len(request) + 1, self._unit)
        self._connection.sendall(head + request)
        transaction, protocol, length, _ = struct.unpack(">HHHB", self._receive(7))
        if (transaction, protocol) != (self._transaction, 0) or not 3 <= length <= 254:
            raise self._lie("the device's reply is not Modbus TCP, or not for this request")
        return self._receive(length - 1)

    def _lie(self, what: str) -> OSError:
        self.lies = True
        return OSError(what)

    def _receive(self, count: int) -> bytes:
        data = b""
        while len(data) < count:
            try:
                more = patiently(self._connection.recv, count - len(data))
            except TimeoutError:
                # After a plain close, TCP would deliver the request whenever the link returns.
                self._connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER,
                                            struct.pack("ii", 1, 0))
                raise
            if not more:
                raise OSError("the device closed the connection")
            data += more
        return data
