"""Modbus RTU over TCP: the frames of a serial line, passed on unchanged by a serial device server.

The frames are those of Modbus over Serial Line 1.02, section 2.5.1. They have no transaction
identifier, and the line is half-duplex, so all its units take turns on one connection. TCP does not
keep the pauses between frames: the length of a reply follows from its first three bytes.
"""

from __future__ import annotations

import _thread

from .client import Client, Refusal
from .limits import LATE_BYTES_MAX, LATE_REPLIES_MAX
from .outage import outages

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Callable


class NoReply(Exception):
    """Not an OSError: a new connection would not help, and the other units are waiting."""


def _crc_of_byte(value: int) -> int:
    for _ in range(8):
        value = value >> 1 ^ (0xA001 if value & 1 else 0)
    return value


_CRC_TABLE = [_crc_of_byte(byte) for byte in range(256)]


def _crc(data: bytes) -> bytes:
    value = 0xFFFF
    for byte in data:
        value = value >> 8 ^ _CRC_TABLE[(value ^ byte) & 255]
    return value.to_bytes(2, "little")


class _Line(Client):
    """The connection to a device server. Its methods need `lock`."""

    def __init__(self, address: str, port: int) -> None:
        super().__init__(address, port, 0)
        self.lock = _thread.allocate_lock()
        self.units: set[int] = set()  # that are open

    def transact(self, unit: int, request: bytes, timeout_s: float) -> bytes:
        self._discard_input()
        self._connection.settimeout(timeout_s)
        frame = bytes([unit]) + request
        self._connection.sendall(frame + _crc(frame))
        for _ in range(LATE_REPLIES_MAX):
            reply = self._receive_frame()
            if reply[0] == unit:
                return reply[1:]
        raise self._lie("other units reply; is there a second client on this line?")

    def _discard_input(self) -> None:
        """Noise, or a reply that came after its timeout."""
        self._connection.setblocking(False)
        try:
            if len(self._connection.recv(LATE_BYTES_MAX)) == LATE_BYTES_MAX:
                raise self._lie("the device sends data without a request")
        except BlockingIOError:
            pass

    def _receive_frame(self) -> bytes:
        frame = self._receive(5)  # the length of an exception, the shortest reply
        if frame[1] in (1, 2, 3, 4):
            frame += self._receive(frame[2])
        elif frame[1] in (5, 6, 15, 16):
            frame += self._receive(3)
        if _crc(frame[:-2]) != frame[-2:]:
            raise self._lie("the reply has a wrong CRC; check the baud rate, parity and framing")
        return frame[:-2]


_lines: dict[tuple[str, int], _Line] = {}


class RtuClient(Client):
    """One unit of a line. It stays open when the failure of another unit renews the connection.
    After a lost connection or an outage, all units may have lost power and need their setup."""

    def __init__(self, address: str, port: int, unit: int, reply_ms: int) -> None:
        super().__init__(address, port, unit)
        self._line = _lines.setdefault((address, port), _Line(address, port))
        self._reply_ms = reply_ms
        self._outages = outages.look()  # when it was opened

    def in_turn(self, work: Callable[[], None]) -> None:
        with self._line.lock:
            try:
                if self.is_open():
                    self._connect()
                work()
            except Refusal:
                raise
            except BaseException as error:
                self.lies |= self._line.lies
                if isinstance(error, OSError) and not self.lies:
                    self._line.units.clear()
                self._line.close()  # else requests would queue up behind a cut cable
                raise

    def is_open(self) -> bool:
        return self._unit in self._line.units and self._outages == outages.look()

    def open(self, timeout_s: float) -> None:
        self.lies, self._outages = False, outages.look()
        self._connect()
        self._line.units.add(self._unit)

    def _connect(self) -> None:
        if not self._line.is_open():
            self._line.open(self._reply_ms / 1000)

    def close(self) -> None:
        with self._line.lock:
            self._line.units.discard(self._unit)
            if not self._line.units:
                self._line.close()

    def _transact(self, request: bytes) -> bytes:
        try:
            reply = self._line.transact(self._unit, request, self._reply_ms / 1000)
        except TimeoutError:
            raise NoReply("unit %d is silent for %d ms" % (self._unit, self._reply_ms)) from None
        if reply[0] in (5, 6, 15, 16) and reply[:3] != request[:3]:
            raise self._lie("the device confirms another write")
        return reply
