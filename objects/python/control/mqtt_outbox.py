"""What a program tells a broker, from the scan that said it until the broker has it.

Each message goes out, in their order; of a value that is reported, the last one. On a new
connection all goes out again that the broker may lack: messages that it did not acknowledge, marked
as repeated, and every value.
"""

from __future__ import annotations

import json

from .limits import (
    MESSAGE_BYTES_MAX,
    MESSAGES_MAX,
    SEND_BYTES_MAX,
    TOPIC_BYTES_MAX,
    TOPICS_REPORTED_MAX,
    UNANSWERED_MAX,
)
from .mqtt_protocol import AT_LEAST_ONCE, PUBLISH, REPEATED, RETAIN, publish

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def topic_bytes(topic: Any) -> bytes:
    """Of a topic's full name, which no broker refuses."""
    if not isinstance(topic, str):
        raise TypeError("a topic is a string, such as 'tank/level', not %r" % (topic,))
    name = topic.encode()
    if not 1 <= len(name) <= TOPIC_BYTES_MAX:
        raise ValueError("a topic has 1 to %d bytes, not %d" % (TOPIC_BYTES_MAX, len(name)))
    if any(letter in topic for letter in "+#\0"):
        raise ValueError("%r names no single topic: it has one of + # and \\0" % topic)
    return name


def message_bytes(message: Any) -> bytes:
    """Texts and bytes as they are, anything else as JSON."""
    if not isinstance(message, (str, bytes)):
        message = json.dumps(message)
    if isinstance(message, str):
        message = message.encode()
    if len(message) > MESSAGE_BYTES_MAX:
        raise ValueError("a message has %d bytes at most" % MESSAGE_BYTES_MAX)
    return message


class Outbox:
    """Programs call `publish` and `report`, tasks `give` and `undo`, the connection's thread the
    rest. There is no lock: threads take turns at jumps, and each step without one is whole."""

    def __init__(self) -> None:
        # Messages are lists: first byte, topic, text, number (0: none yet).
        self._said: "list[Any]" = []  # since the last exchange
        self._messages: "list[Any]" = []  # that wait
        self._unanswered: "dict[int, Any]" = {}  # by number
        self._number = 0  # the last one given
        self._lent: "dict[int, bool]" = {}  # numbers of packets that are no messages
        self._topics: "dict[bytes, bool]" = {}  # that were ever reported on
        self._reported: "dict[bytes, bytes]" = {}  # since the last exchange
        self._values: "dict[bytes, bytes]" = {}
        self._due: "dict[bytes, bool]" = {}  # topics whose value the broker may lack

    def publish(self, topic: Any, message: Any, qos: int, retain: bool) -> bool:
        """False: too many wait, and this one is dropped."""
        if qos not in (0, 1):
            raise ValueError("qos is 0 (at most once) or 1 (at least once), not %r" % (qos,))
        first = PUBLISH | (AT_LEAST_ONCE if qos else 0) | (RETAIN if retain else 0)
        packet = [first, topic_bytes(topic), message_bytes(message), 0]
        if len(self._said) + len(self._messages) + len(self._unanswered) >= MESSAGES_MAX:
            return False
        self._said.append(packet)
        return True

    def report(self, topic: Any, value: Any) -> None:
        name, message = topic_bytes(topic), message_bytes(value)
        if name not in self._topics and len(self._topics) == TOPICS_REPORTED_MAX:
            raise RuntimeError("a broker gets reports on at most %d topics" % TOPICS_REPORTED_MAX)
        self._topics[name] = True
        self._reported[name] = message

    def give(self) -> bool:
        """A scan has ended: what it said is due. Returns whether anything is."""
        said, self._said = self._said, []
        reported, self._reported = self._reported, {}
        self._messages.extend(said)
        for topic, value in reported.items():
            if self._values.get(topic) != value:
                self._values[topic] = value
                self._due[topic] = True
        return bool(self._messages or self._due)

    def undo(self) -> None:
        self._said, self._reported = [], {}

    def begin(self) -> None:
        """On a new connection."""
        self._lent.clear()
        again = sorted(self._unanswered, key=lambda number: (self._number - number) % 65535)
        for number in again:  # the newest first, so that the oldest ends up in front
            message = self._unanswered.pop(number)
            message[0] |= REPEATED
            self._messages.insert(0, message)
        for topic in self._values.copy():
            self._due[topic] = True

    def take(self) -> bytes:
        """Packets that are due, as many as go together."""
        packets, size = [], 0
        while size < SEND_BYTES_MAX and self._messages and len(self._unanswered) < UNANSWERED_MAX:
            message = self._messages.pop(0)
            if message[0] & AT_LEAST_ONCE:
                message[3] = message[3] or self._new_number()
                self._unanswered[message[3]] = message
            packets.append(publish(*message))
            size += len(packets[-1])
        while size < SEND_BYTES_MAX and self._due:
            topic, _ = self._due.popitem()
            packets.append(publish(PUBLISH | RETAIN, topic, self._values[topic], 0))
            size += len(packets[-1])
        return b"".join(packets)

    def _new_number(self) -> int:
        while True:
            self._number = self._number % 65535 + 1
            if self._number not in self._unanswered and self._number not in self._lent:
                return self._number

    def lend_number(self) -> int:
        """For another packet that the broker answers: from the other end, so that messages are
        numbered in their order."""
        number = 65535
        while number in self._unanswered or number in self._lent:
            number -= 1
        self._lent[number] = True
        return number

    def return_number(self, number: int) -> None:
        self._lent.pop(number, None)

    def acknowledge(self, number: int) -> None:
        self._unanswered.pop(number, None)

    def waits(self) -> bool:
        """For an answer."""
        return bool(self._unanswered)
