"""Topics that a program reads: what each may change, and what it told until a scan began.

A topic changes one value within its bounds, or adds to one list of commands. What does not fit is
refused with a reason, and changes nothing. Whoever calls holds the broker's lock, but for programs.
"""

from __future__ import annotations

import math

from .commands import BUSY, OLD, Commands
from .limits import MESSAGES_MAX
from .mqtt_protocol import REPEATED, RETAIN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

NUMBER_BYTES_MAX = 40
_BITS = {"true": True, "on": True, "1": True, "false": False, "off": False, "0": False}


def _number(text: str) -> Any:
    if len(text) > NUMBER_BYTES_MAX:
        raise ValueError
    try:
        return int(text)
    except ValueError:
        return float(text)


class Value:
    """`value`: what the topic told last before the scan began; the program may set it, too."""

    def __init__(self, topic: str) -> None:
        self.topic = topic
        self.value: Any = None
        self._arrived: Any = None
        self._kind: Any = None

    def __repr__(self) -> str:
        return "<%s: %r>" % (self.topic, self.value)

    def change(self, first: Any, low: Any, high: Any) -> None:
        kind = bool if isinstance(first, bool) else str if isinstance(first, str) else float
        self._low, self._high = low, high
        if kind != self._kind:
            self._kind, self.value, self._arrived = kind, first, None

    def arrive(self, message: bytes, first: int, sent_outages: int) -> Any:
        """Why the message is refused; None: it is not. `first`: the packet's first byte.
        `sent_outages`: see `Commands.receive`; the last set point holds however old it is."""
        try:
            text = str(message, "utf-8")
            if self._kind is str:
                value: Any = text
            elif self._kind is bool:
                value = _BITS[text.strip().lower()]
            else:
                value = _number(text)
                if not math.isfinite(value):
                    raise ValueError
        except (KeyError, ValueError, OverflowError):
            kinds = {str: "text", bool: "true or false"}
            return "%r is not %s" % (message[:NUMBER_BYTES_MAX], kinds.get(self._kind, "a number"))
        if self._kind is float:
            if self._low is not None and value < self._low:
                return "%s is below %s" % (value, self._low)
            if self._high is not None and value > self._high:
                return "%s is above %s" % (value, self._high)
        self._arrived = value
        return None

    def begin(self) -> "list[Any]":
        if self._arrived is not None:
            self.value, self._arrived = self._arrived, None
        return []

    def undo(self) -> "list[Any]":
        return []


class TopicCommands(Commands):
    """Commands by MQTT: texts. `number`: of the last one that came, None before the first."""

    def __init__(self, topic: str) -> None:
        super().__init__(0, 1, topic, MESSAGES_MAX)
        self.topic, self._is_numbered = topic, True
        self.number: Any = None

    def __repr__(self) -> str:
        return "<%s: %d wait>" % (self.topic, len(self._arrived) + len(self._ready))

    def change(self, numbered: bool) -> None:
        self._is_numbered = numbered

    def arrive(self, message: bytes, first: int, sent_outages: int) -> Any:
        """As a Value's."""
        if first & RETAIN:
            return "a retained command may be an old one"
        try:
            command = message.decode()
        except ValueError:
            return "%r is not text" % message[:NUMBER_BYTES_MAX]
        number = 0 if self.number is None else self.number + 1 & 65535
        if self._is_numbered:
            told, _, command = command.partition(" ")
            if not (told.isdigit() and len(told) <= 5 and int(told) <= 65535 and command):
                return "%r is not a number up to 65535, and a command" % message[:NUMBER_BYTES_MAX]
            number = int(told)
        became = self.receive((number, command), sent_outages)
        if became == BUSY:
            return "%d commands wait for a scan" % MESSAGES_MAX
        if became == OLD:
            # The broker repeats what it has no acknowledgement of: it was taken then.
            return None if first & REPEATED else "number %d is not a new one" % number
        self.number = number
        return None
