"""Objects that other processes serve. The desktop shows their last descriptions, and never waits.

One thread asks the open objects for `rpc.describe`, in a *round*, whenever a program has run. A
round makes servers run, too, and that must not cause the next one:

    state       next, and when
    IDLE        ASKING: a program has run, or CONFIRM_S have passed since such a round
    ASKING      ANSWERED: all servers have answered or timed out
    ANSWERED    SETTLED: the desktop has let the servers return to their waits
    SETTLED     IDLE: `receive` has forgotten all activity so far

The confirming round finds what changed during the last one. After it no timer runs."""

from __future__ import annotations

import _thread
import contextlib
import math
import threading
import time
from typing import Any

from . import limits
from .files import file
from .plots import now_ms

IDLE, ASKING, ANSWERED, SETTLED = range(4)
NO_METHOD = -32601
VALUE_BYTES = 64  # of memory, for a value besides its text


def text_of(value: object) -> str:
    return str(value)[:limits.SERVED_TEXT_MAX].encode("utf-8", "replace").decode()


def is_name(name: object) -> bool:
    return type(name) is str and len(name) <= limits.NAME_MAX


class Summary:
    """A value that is shown only as a line of text."""

    def __init__(self, text: object) -> None:
        self._text = text_of(text)

    def __repr__(self) -> str:
        return self._text


class Reader:
    """Makes a server's JSON safe to show and small enough to keep."""

    def __init__(self) -> None:
        self.bytes_left = limits.SERVED_BYTES_MAX

    def read(self, value: Any) -> Any:
        """It recurses as deep as the protocol's nesting."""
        kind = type(value)
        if kind is float and not math.isfinite(value):
            return Summary(value)
        if kind is dict and len(value) == 1 and next(iter(value)).startswith("$"):
            (tag, content), = value.items()
            is_text = type(content) is str and tag not in ("$ref", "$bytes")
            return Summary((content if is_text else tag[1:])[:limits.LINE_MAX])
        if kind not in (str, list, dict):
            return value
        cost = len(value) * (1 if kind is str else VALUE_BYTES)
        if cost > self.bytes_left or kind is str and cost > limits.SERVED_TEXT_MAX:
            return Summary(f"{kind.__name__} of {len(value)}")
        self.bytes_left -= cost
        if kind is dict:
            return {key: self.read(item) for key, item in value.items() if is_name(key)}
        return text_of(value) if kind is str else list(map(self.read, value))


class Served:
    """What is known of one object. `proxy` is a `_rpc.client.Proxy`."""

    def __init__(self, browser: Any, proxy: Any) -> None:
        self.browser, self.proxy = browser, proxy
        self.type = "socket" if proxy._address.startswith("/") else "reference"
        self.line = ""
        self.members: dict[str, Any] = {}
        self.retry_at = self.retry_s = 0.0
        self.mark: list[int] = []  # [since when] `members` are out of date

    def method(self, name: str, parameters: object = None) -> Any:
        def call(*arguments: object) -> Any:
            try:
                return self.browser.call(self.proxy, name, arguments, limits.SERVED_CALL_S)
            except TimeoutError as error:
                if hasattr(error, "code"):  # the method's own
                    raise
                raise TimeoutError("the server does not answer; the call may still run") from None

        call.__name__ = text_of(name)
        vars(call)["_parameters"] = [text_of(one)[:limits.LINE_MAX] for one in parameters[
            :limits.ARGUMENTS_MAX]] if type(parameters) is list else None
        return call

    def describe(self) -> None:
        mark = self.mark or [now_ms()]
        try:
            self.take(self.browser.call(self.proxy, "rpc.describe", [], limits.DESCRIBE_S))
            self.retry_s = 0
        except (ConnectionRefusedError, FileNotFoundError):
            self.line, self.members = "Its server has ended.", {}
        except Exception as error:
            if isinstance(error, (TimeoutError, BlockingIOError)):
                self.line = "No answer. Open it again to retry."
            elif getattr(error, "code", None) == NO_METHOD:
                self.line = "Its server does not implement rpc.describe."
            else:
                self.line, self.members = text_of(error) or type(error).__name__, {}
            self.retry_s = 2 * self.retry_s or limits.DESCRIBE_RETRY_S
            self.retry_at = time.monotonic() + self.retry_s
        self.mark = mark if self.retry_s and self.members else []

    def take(self, description: Any) -> None:
        found = description if type(description) is dict else {}
        name, methods, values = found.get("class"), found.get("methods"), found.get("values", {})
        if (type(name), type(methods), type(values)) != (str, list, dict):
            raise ValueError("Its server's description is invalid.")
        if "value" in found:
            values = {"(value)": found["value"], **values}
        reader = Reader()
        members = {key: reader.read(values[key])
                   for key in list(values)[:limits.SERVED_NAMES_MAX] if is_name(key)}
        parameters = found["parameters"] if type(found.get("parameters")) is dict else {}
        members.update((key, self.method(key, parameters.get(key)))
                       for key in found["methods"][:limits.SERVED_NAMES_MAX] if is_name(key))
        self.type, self.line, self.members = text_of(name)[:limits.LINE_MAX], "", members


class Servers:
    def __init__(self, browser: Any) -> None:
        self.browser = browser
        self.known: dict[object, Served] = {}
        self.listed: set[object] = set()  # the keys that the current refresh has met
        self.opened: set[Served] = set()  # likewise, those whose members it has read
        self.watched: set[Served] = set()  # `opened`, as of the last complete refresh
        self.changed = threading.Condition()
        self.due: dict[Served, bool] = {}  # for the next round; False: only for its icon
        self.state, self.has_thread, self.round_s = IDLE, False, 0.0

    def find(self, value: Any, opens: bool = False) -> Served | None:
        """None unless the value is a socket or a proxy."""
        cls = type(value)
        if cls is file and (socket := value.socket()):
            key, proxy = socket, self.browser.proxy(socket[0])
        elif (cls.__module__, cls.__name__) == ("_rpc.client", "Proxy"):
            key, proxy = value._address, value
        else:
            return None
        self.listed.add(key)
        served = self.known.get(key)
        if served is None:
            served = Served(self.browser, proxy)
            if opens or len(self.known) < limits.SERVED_ICONS_MAX:
                self.known[key] = served
                self.request(served, False)
        if opens and served not in self.opened:
            self.opened.add(served)
            self.browser.heed_all()
            if served not in self.watched:
                self.watched.add(served)
                self.request(served, True)
        return served

    def request(self, served: Served, is_open: bool) -> None:
        with self.changed:
            self.due[served] = is_open
            self.changed.notify()
            if not self.has_thread:
                with contextlib.suppress(RuntimeError, MemoryError):  # the next request tries again
                    _thread.start_new_thread(self.work, ())
                    self.has_thread = True

    def request_watched(self) -> None:
        for served in list(self.watched):
            if not served.retry_s or time.monotonic() >= served.retry_at:
                self.request(served, True)

    def retry(self, value: Any) -> None:
        """A user has opened this, perhaps again."""
        if served := self.find(value):
            self.request(served, True)

    # --- Around each refresh of all that browsers watch

    def begin_refresh(self) -> bool:
        """False: skip it, because another follows at once."""
        if self.state == ANSWERED:
            time.sleep(min(max(self.round_s, limits.SETTLE_S_MIN), limits.SETTLE_S_MAX))
            self.state = SETTLED
            self.browser.poke()
            return False
        self.listed, self.opened = set(), set()
        return True

    def end_refresh(self) -> None:
        with self.changed:
            self.known = {key: one for key, one in self.known.items() if key in self.listed}
            for served in self.watched - self.opened:
                served.members = {}
            self.watched = set(self.opened)
            known = set(self.known.values())
            self.due = {one: is_open for one, is_open in self.due.items() if one in known}
            if self.state == IDLE:
                self.request_watched()
            elif self.state == SETTLED:
                self.state = IDLE
            if self.due or not self.watched:  # waking the thread counts as activity
                self.changed.notify()

    # --- The thread

    def work(self) -> None:
        try:
            while self.await_round(None):
                self.ask(self.take_due())
                while self.await_round(limits.CONFIRM_S):
                    self.ask(self.take_due())
                self.ask({one: True for one in list(self.watched) if not one.retry_s})
        except BaseException:
            self.state, self.has_thread = IDLE, False
            raise

    def await_round(self, timeout: float | None) -> bool:
        """False: none is requested. Without a timeout, the thread must then end."""
        with self.changed:
            self.changed.wait_for(
                lambda: self.state == IDLE and (self.due or not self.watched), timeout)
            self.has_thread = bool(self.due or timeout)
            return bool(self.due)

    def take_due(self) -> dict[Served, bool]:
        with self.changed:
            due, self.due, self.state = self.due, {}, ASKING
        return due

    def ask(self, due: dict[Served, bool]) -> None:
        self.state, started = ASKING, time.monotonic()
        for served, is_open in due.items():
            if is_open or self.browser.is_object(served.proxy):
                served.describe()
            if served not in self.watched:
                served.members = {}
        self.state, self.round_s = ANSWERED, time.monotonic() - started
        self.browser.poke()
