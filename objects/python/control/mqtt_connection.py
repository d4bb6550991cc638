"""One connection to a broker, from its beginning to its end, in the broker's own thread.

A connection whose broker owes an answer and says nothing for too long is given up, and so is one
whose broker sends what is not MQTT. What was said and read stays with the Broker (mqtt.py).

Pings find the end of what a broker has kept. A broker sends only a window of unacknowledged
messages, of unknown size. Each ping follows the acknowledgements of all that has come, so the
messages between it and its answer are those in that window. If there are none, or fewer than at an
earlier ping, the window was not full, and nothing waits behind it.
"""

from __future__ import annotations

import select
import socket

from _control import Poll

from .clock import now_ms
from .limits import BROKER_RECEIVE_BYTES_MAX, LEAVE_S
from .mqtt_protocol import (
    CONNACK,
    DISCONNECT,
    PINGREQ,
    PINGRESP,
    PUBACK,
    PUBLISH,
    REFUSALS,
    REFUSED,
    SUBACK,
    Reader,
    acknowledge,
    connect,
    not_mqtt,
    published,
    subscribe,
)
from .outage import outages

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class Connection:
    def __init__(self, broker: Any) -> None:
        self._broker, self._settings = broker, broker.settings
        self._user, self._password, self._will, self._keep_alive_s, self._bad_ms = self._settings
        self._socket = socket.socket()
        self._poll = Poll()
        self._reader = Reader()
        self._unsent = b""
        self._acknowledgements: "list[bytes]" = []
        self._is_accepted = False
        self._subscribed: "dict[int, Any]" = {}  # topics without an answer yet, by number
        self._received = 0  # messages that need an acknowledgement
        # Without an answer yet: the count of outages at each, and `_received`.
        self._pings: "list[tuple[int, int]]" = []
        self._window = 0  # the most messages that came between a ping and its answer
        self._ping_ms = 0  # when the next one is due

    def talk(self) -> None:
        """Returns when the settings are others, and raises when the connection has ended."""
        try:
            self._socket.settimeout(self._bad_ms / 1000)
            self._socket.connect(self._broker.address)
            self._socket.setblocking(False)
            self._poll.register(self._socket, select.POLLIN)
            self._poll.register(self._broker.bell, select.POLLIN)
            self._begun_ms = now_ms()
            self._unsent = connect(
                self._broker.client_name(),
                self._broker.is_named,
                self._keep_alive_s,
                self._user,
                self._password,
                self._will,
            )
            self._account(False)
            while self._broker.settings is self._settings:
                self._go_on()
            if self._is_accepted:
                self._leave()
        finally:
            self._socket.close()

    def _leave(self) -> None:
        """In order: else the broker would publish the will. It ends the connection then."""
        try:
            self._socket.settimeout(LEAVE_S)
            self._socket.sendall(self._unsent + DISCONNECT)
            while self._socket.recv(BROKER_RECEIVE_BYTES_MAX):
                pass  # what it still sends it keeps until there is an acknowledgement
        except OSError:
            pass

    def _go_on(self) -> None:
        self._broker.bell.hush()
        self._send()
        self._poll.modify(self._socket, select.POLLIN | (select.POLLOUT if self._unsent else 0))
        found = self._poll.poll(max(0, self._next_ms() - now_ms()))
        if any(stream is self._socket and events & ~select.POLLOUT for stream, events in found):
            self._receive()
            return
        now = now_ms()  # first: a failover can come between any two lines
        self._broker.leave_out_standstill()
        if self._broker.waits_from_ms is not None and now >= self._overdue_ms():
            raise OSError("the broker does not answer")

    def _overdue_ms(self) -> int:
        return max(self._broker.waits_from_ms, self._begun_ms) + self._bad_ms

    def _next_ms(self) -> int:
        """When there is something to do though nothing comes."""
        if self._broker.waits_from_ms is None:
            return self._ping_ms
        return min(self._ping_ms, self._overdue_ms()) if self._is_accepted else self._overdue_ms()

    def _account(self, has_heard: bool) -> None:
        """Since when the broker owes an answer, and says nothing."""
        owes = not self._is_accepted or self._subscribed or self._pings
        if not owes and not self._broker.outbox.waits():
            self._broker.waits_from_ms = None
        elif has_heard or self._broker.waits_from_ms is None:
            self._broker.waits_from_ms = now_ms()

    # --- what goes out

    def _send(self) -> None:
        while True:
            self._unsent = self._unsent or self._due()
            if not self._unsent:
                return
            try:
                self._unsent = self._unsent[self._socket.send(self._unsent) :]
            except BlockingIOError:
                return

    def _due(self) -> bytes:
        if not self._is_accepted:
            return b""
        packets, self._acknowledgements = self._acknowledgements, []
        topics, self._broker.unread = self._broker.unread, []
        if topics:
            number = self._broker.outbox.lend_number()
            self._subscribed[number] = topics
            packets.append(subscribe(number, topics))
        count = outages.look()
        asked = [self._broker.heard_outages] + [ping[0] for ping in self._pings]
        if now_ms() >= self._ping_ms or count not in asked:
            self._ping_ms = now_ms() + self._keep_alive_s * 1000 // 3
            self._pings.append((count, self._received))
            packets.append(PINGREQ)
        packets.append(self._broker.outbox.take())
        self._account(False)
        return b"".join(packets)

    # --- what comes in

    def _receive(self) -> None:
        data = self._socket.recv(BROKER_RECEIVE_BYTES_MAX)
        if not data:
            raise OSError("the broker closed the connection")
        self._reader.feed(data)
        while True:
            packet = self._reader.take()
            if packet is None:
                break
            self._take(*packet)
        self._account(True)

    def _take(self, first: int, body: bytes, is_whole: bool) -> None:
        if not self._is_accepted:
            self._accept(first, body)
        elif first & 0xF0 == PUBLISH:
            topic, message, number = published(first, body)
            self._broker.arrive(topic, message if is_whole else None, first)
            if number:
                self._received += 1
                self._acknowledgements.append(acknowledge(number))
        elif first == PUBACK and len(body) == 2:
            self._broker.outbox.acknowledge(body[0] << 8 | body[1])
        elif first == PINGRESP and not body and self._pings:
            self._take_ping_answer()
        elif first == SUBACK and len(body) > 2:
            topics = self._subscribed.pop(body[0] << 8 | body[1], [])
            self._broker.outbox.return_number(body[0] << 8 | body[1])
            if len(topics) != len(body) - 2:
                raise not_mqtt()
            self._broker.grant([topic for topic, code in zip(topics, body[2:]) if code == REFUSED])
        else:
            raise not_mqtt()

    def _take_ping_answer(self) -> None:
        count, received_before = self._pings.pop(0)
        in_flight = self._received - received_before
        if in_flight == 0 or in_flight < self._window:
            self._broker.heard_outages = count
        self._window = max(self._window, in_flight)

    def _accept(self, first: int, body: bytes) -> None:
        if first != CONNACK or len(body) != 2:
            raise not_mqtt()
        if body[1]:
            raise OSError("the broker refuses: " + REFUSALS.get(body[1], "code %d" % body[1]))
        self._is_accepted = True
        self._ping_ms = now_ms() + self._keep_alive_s * 1000 // 3
        self._broker.begin(has_session=bool(body[0] & 1))
