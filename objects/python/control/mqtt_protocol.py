"""MQTT's packets, as a client writes and reads them; no input or output of its own.

As in MQTT 3.1.1, section 3. A client that asks for no more than quality of service 1 gets five
kinds of packets; a broker that sends anything else loses its connection.
"""

from __future__ import annotations

import struct

from .limits import PACKET_BYTES_MAX

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

CONNACK, PUBLISH, PUBACK, SUBACK, PINGRESP = 0x20, 0x30, 0x40, 0x90, 0xD0  # first bytes
PINGREQ, DISCONNECT = b"\xc0\0", b"\xe0\0"
RETAIN, AT_LEAST_ONCE, REPEATED = 1, 2, 8  # bits in the first byte of PUBLISH
REFUSED = 0x80  # in place of the quality of service that a topic got

REFUSALS = {
    1: "unacceptable protocol version",
    2: "identifier rejected",
    3: "server unavailable",
    4: "bad user name or password",
    5: "not authorized",
}


def not_mqtt() -> OSError:
    return OSError("what the broker sends is not MQTT")


def _is_for_clients(first: int) -> bool:
    return first & 0xF0 == PUBLISH or first in (CONNACK, PUBACK, SUBACK, PINGRESP)


def _packet(first: int, *fields: bytes) -> bytes:
    body = b"".join(fields)
    head, length = bytearray([first]), len(body)
    while length > 127:
        head.append(length & 127 | 128)
        length >>= 7
    head.append(length)
    return bytes(head) + body


def _number(number: int) -> bytes:
    return struct.pack(">H", number)


def _field(data: bytes) -> bytes:
    return _number(len(data)) + data


def connect(
    client: bytes, is_kept: bool, keep_alive_s: int, user: Any, password: Any, will: Any
) -> bytes:
    """`is_kept`: the broker keeps topics and messages of `client` while it is away. `will`: a topic
    and a message, retained. None: there is none."""
    flags = 0 if is_kept else 2
    fields = [_field(client)]
    if will is not None:
        flags |= 0x2C
        fields += [_field(will[0]), _field(will[1])]
    for bit, text in ((0x80, user), (0x40, password)):
        if text is not None:
            flags |= bit
            fields.append(_field(text))
    return _packet(0x10, b"\0\4MQTT\4", struct.pack(">BH", flags, keep_alive_s), *fields)


def subscribe(number: int, topics: "list[bytes]") -> bytes:
    return _packet(0x82, _number(number), *[_field(topic) + b"\1" for topic in topics])


def publish(first: int, topic: bytes, message: bytes, number: int) -> bytes:
    """`number`: the packet's, which its acknowledgement names."""
    return _packet(first, _field(topic), _number(number) if first & AT_LEAST_ONCE else b"", message)


def acknowledge(number: int) -> bytes:
    return _packet(PUBACK, _number(number))


def published(first: int, body: bytes) -> "tuple[bytes, bytes, int]":
    """Topic, message and number (0: none) of what came as PUBLISH."""
    end = 2 + (struct.unpack(">H", body[:2])[0] if len(body) > 1 else 0)
    service = first >> 1 & 3
    if service > 1 or len(body) < end + 2 * service:
        raise not_mqtt()
    number = struct.unpack(">H", body[end : end + 2])[0] if service else 0
    if service and not number:
        raise not_mqtt()
    return body[2:end], body[end + 2 * service :], number


class Reader:
    """Cuts what a broker sends into packets. Of one that is too long only the beginning is kept."""

    def __init__(self) -> None:
        self._data = self._body = b""
        self._first: Any = None  # of the packet that has begun to come
        self._left = 0  # bytes of it that have not come yet

    def feed(self, data: bytes) -> None:
        self._data += data

    def take(self) -> Any:
        """The next packet: its first byte, its content, and whether that is whole. None: it has not
        come yet."""
        if self._first is None and not self._begin():
            return None
        came, self._data = self._data[: self._left], self._data[self._left :]
        self._left -= len(came)
        self._body += came[: PACKET_BYTES_MAX + 1 - len(self._body)]
        if self._left:
            return None
        packet = self._first, self._body[:PACKET_BYTES_MAX], len(self._body) <= PACKET_BYTES_MAX
        self._first, self._body = None, b""
        return packet

    def _begin(self) -> bool:
        if self._data and not _is_for_clients(self._data[0]):
            raise not_mqtt()
        length = 0
        for at in range(1, min(len(self._data), 5)):
            byte = self._data[at]
            length |= (byte & 127) << 7 * (at - 1)
            if byte < 128:
                self._first, self._left = self._data[0], length
                self._data = self._data[at + 1 :]
                return True
        if len(self._data) > 4:
            raise not_mqtt()
        return False
