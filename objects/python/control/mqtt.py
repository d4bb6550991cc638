"""A broker that scans tell values and messages, and that tells them set points and commands.

What a scan says goes out when it has returned, and not at all when it raised. What came until a
scan began is what it reads. A thread of the broker's own keeps the connection, and makes a new one
when it ends; scans never wait for it.

What the broker has an acknowledgement of is committed, as all that leaves the world. So it may
forget the message, whichever machine dies next.

Messages have no age. After an outage, or a disconnection of more than `bad_ms`, all count as old
until the broker has sent what it kept (mqtt_connection.py). Old commands are dropped.
"""

from __future__ import annotations

import _thread
import math
import time

import _control
import eidolon
from _control import Bell, start_thread

from .clock import Standstill, now_ms
from .image import images
from .limits import (
    BROKERS_MAX,
    MESSAGE_BYTES_MAX,
    MESSAGES_MAX,
    RECONNECT_MS,
    TOPIC_BYTES_MAX,
    TOPICS_READ_MAX,
)
from .mqtt_connection import Connection
from .mqtt_outbox import Outbox, message_bytes, topic_bytes
from .mqtt_topics import TopicCommands, Value
from .outage import outages

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_UNHEARD = "not received since an outage"
_BEHIND = -1  # no count of outages: the broker has kept messages for too long

_brokers: "dict[Any, Broker]" = {}


class Broker:
    """`quality`: of what is read, when the scan began: good, stale or bad; `error`: why it is not
    good; `dropped`: by topic, how many messages were dropped, and why the last one."""

    def __init__(self, address: str, port: int, client: str) -> None:
        self.quality = "bad"
        self.error: Any = None
        self.dropped: "dict[str, Any]" = {}
        self.name = "mqtt %s:%d" % (address, port)
        self.tables = ()  # an image has some: nothing here can be forced
        self.address, self.is_named = (address, port), bool(client)
        self.settings: Any = None  # user, password, will, keep_alive_s, bad_ms
        self.outbox, self.bell = Outbox(), Bell()
        self.unread: "list[bytes]" = []  # topics that the broker was not asked for yet
        self.waits_from_ms: Any = now_ms()  # for an answer; None: it does not
        self.heard_outages = outages.look()  # their count when the broker last had nothing kept
        self._lost_ms: Any = -math.inf  # since when there is no connection; None: there is one
        self._standstill = Standstill()
        self._topics: "dict[bytes, Any]" = {}
        self._lock = _thread.allocate_lock()  # held for what topics told
        self._is_told = False  # what is read; the broker may refuse to tell
        self._stale_ms = 0
        self._client, self._history = client.encode(), None
        self._thread: Any = None

    def __repr__(self) -> str:
        return "<%s: %s>" % (self.name, self.quality)

    def change(self, settings: Any, stale_ms: int) -> None:
        self._stale_ms = stale_ms
        if settings != self.settings:
            self.settings = settings
            self.bell.ring()

    def start(self) -> None:
        """Does nothing while its thread runs; that may have been ended from outside."""
        if self._thread not in [thread["thread"] for thread in eidolon.threads()]:
            self._thread = start_thread(self._main, ())

    # --- what programs call

    def value(self, topic: str, first: Any, low: Any = None, high: Any = None) -> Value:
        """What `topic` tells; `first` until it does, which also says what it takes: numbers, from
        `low` to `high`, True and False, or texts. Called again it gives the same value, with the
        bounds now named."""
        if not isinstance(first, (bool, int, float, str)):
            raise TypeError("a value is a number, True or False, or a string, not %r" % (first,))
        return self._read(topic, Value, (first, low, high))

    def commands(self, topic: str, numbered: bool = True) -> TopicCommands:
        """Commands that `topic` tells, each once: messages of a number and the command, such as
        "17 open". Not `numbered`: the whole message is the command, and may come twice."""
        return self._read(topic, TopicCommands, (numbered,))

    def _read(self, topic: str, kind: Any, settings: Any) -> Any:
        name = topic_bytes(topic)
        with self._lock:
            known = self._topics.get(name)
            if known is None and len(self._topics) == TOPICS_READ_MAX:
                raise RuntimeError("at most %d topics of a broker are read" % TOPICS_READ_MAX)
            if isinstance(known, kind):
                known.change(*settings)
                return known
            known = kind(topic)
            known.change(*settings)
            self._topics[name] = known
        self.unread.append(name)
        self.bell.ring()
        return known

    def report(self, topic: str, value: Any) -> None:
        """Tells a value when it has changed, retained; of several the last one counts."""
        self.outbox.report(topic, value)

    def publish(self, topic: str, message: Any, qos: int = 1, retain: bool = False) -> None:
        """Tells a message: at least once, or at most once with `qos` 0."""
        if not self.outbox.publish(topic, message, qos, retain):
            self._drop(topic, "%d messages wait for the broker" % MESSAGES_MAX)

    def _drop(self, topic: str, reason: str) -> None:
        if topic not in self.dropped and len(self.dropped) >= TOPICS_READ_MAX:
            topic = "others"
        self.dropped[topic] = self.dropped.get(topic, (0,))[0] + 1, reason

    # --- what tasks call, around each scan

    def take(self) -> None:
        self.give()  # what was said outside of scans
        now = now_ms()  # first: a failover can come between any two lines
        self.leave_out_standstill()
        from_ms = self.waits_from_ms  # the connection's thread may change it at any time
        waits_ms = 0 if from_ms is None else now - from_ms
        if self.error is _UNHEARD:
            self.error = None
        if self.heard_outages != outages.look():
            self.quality, self.error = "bad", self.error or _UNHEARD
            self.bell.ring()
        elif waits_ms > self.settings[-1] or (self.error and not self._is_told):
            self.quality = "bad"
        else:
            is_late = waits_ms > self._stale_ms or not self._is_told
            self.quality = "stale" if is_late else "good"
        with self._lock:
            for topic in self._topics.values():
                for command in topic.begin():
                    self._drop(topic.topic, "it waited through an outage: %r" % command[:40])

    def give(self) -> None:
        if self.outbox.give():
            self.bell.ring()

    def undo(self) -> None:
        self.outbox.undo()
        with self._lock:
            for topic in self._topics.values():
                for command in topic.undo():
                    self._drop(topic.topic, "the scans that read it raised: %r" % command[:40])

    def leave_out_standstill(self) -> None:
        """The time in which the world stood is not the broker's."""
        if self._standstill.was() and self.waits_from_ms is not None:
            self.waits_from_ms = now_ms()

    # --- the connection's thread

    def _main(self) -> None:
        eidolon.schedule()
        _control.name(self.name)
        try:
            while True:
                try:
                    Connection(self).talk()
                except Exception as error:
                    self.error = "%s: %s" % (type(error).__name__, error)
                    self._lose()
                    time.sleep(RECONNECT_MS / 1000)
        finally:
            self._lose()

    def _lose(self) -> None:
        if self.waits_from_ms is None:
            self.waits_from_ms = now_ms()
        if self._lost_ms is None:
            self._lost_ms = self.waits_from_ms

    def client_name(self) -> bytes:
        """A world that was restored from a backup is another client than the first one, if nobody
        gave it a name: of two with one name a broker disconnects the first."""
        if not self.is_named and (not self._client or self._history != eidolon.restored()):
            self._client = ("eidolon" + eidolon.entropy(8).hex()).encode()
            self._history = eidolon.restored()
        return self._client

    def begin(self, has_session: bool) -> None:
        """The broker has accepted the connection. `has_session`: it may have kept messages."""
        if has_session and self._lost_ms is not None:
            if now_ms() - self._lost_ms > self.settings[-1]:
                self.heard_outages = _BEHIND
        self.error = self._lost_ms = None
        self.unread = list(self._topics)
        self._is_told = self._is_told or not self.unread
        self.outbox.begin()

    def grant(self, refused: "list[bytes]") -> None:
        """The broker has answered whether it will tell some topics."""
        if refused:
            self.error = "the broker refuses a subscription to " + refused[0].decode()
        self._is_told = self.error in (None, _UNHEARD)

    def arrive(self, topic: bytes, message: Any, first: int) -> None:
        """`message`: None if it is too long."""
        known = self._topics.get(topic)
        if known is None:
            self._drop("others", "nobody reads this topic: %r" % topic)
            return
        reason = "longer than %d bytes" % MESSAGE_BYTES_MAX
        if message is not None:
            with self._lock:
                reason = known.arrive(message, first, self.heard_outages)
        if reason is not None:
            self._drop(known.topic, reason)


def mqtt(
    address: str,
    client: str = "",
    user: Any = None,
    password: Any = None,
    will: Any = None,
    keep_alive: int = 30,
    stale_ms: int = 1000,
    bad_ms: int = 10000,
    port: int = 1883,
) -> Broker:
    """Connects with an MQTT broker. `client`: a name, by which the broker keeps messages while the
    connection is away. `will`: a topic and the message that the broker tells for this client when
    it is gone, retained. `keep_alive`: after one and a half times so many seconds without a word it
    is. Called again for the same broker and client it gives the same object, with the settings now
    named."""
    if not isinstance(client, str) or len(client.encode()) > TOPIC_BYTES_MAX:
        raise ValueError("a client's name is a string of at most %d bytes" % TOPIC_BYTES_MAX)
    if password is not None and user is None:
        raise ValueError("a password needs a user, too")
    if not 3 <= keep_alive <= 65535:
        raise ValueError("keep_alive is 3 to 65535 seconds")
    if not 0 <= stale_ms <= bad_ms or bad_ms == 0:
        raise ValueError("a broker is stale first, then bad: 0 <= stale_ms <= bad_ms")
    names = [None if text is None else message_bytes(text) for text in (user, password)]
    if will is not None:
        will = topic_bytes(will[0]), message_bytes(will[1])
    key = address, port, client
    known = _brokers.get(key) or Broker(*key)
    if key not in _brokers and len(_brokers) == BROKERS_MAX:
        raise RuntimeError("a session has at most %d brokers" % BROKERS_MAX)
    known.change((names[0], names[1], will, keep_alive, bad_ms), stale_ms)
    known.start()
    if key not in _brokers:
        _brokers[key] = known
        images.append(known)
    return known
