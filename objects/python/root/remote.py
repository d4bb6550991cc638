"""What stands for something of another interpreter: an object of `root` that cannot go by value,
and the panel of a plant. Each use of one waits for that interpreter."""

from __future__ import annotations

import itertools
import operator
import time

from _sessions import channel, imports, session, values

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any

LENT_MAX = 256  # parts and results that others have stand-ins for: the least used makes way
WORDS_MAX = 200
PANEL_S, PANEL_STUCK_S = 2, 0.05  # for which the desktop waits; once a plant has not answered

DOINGS: dict[str, Callable[..., Any]] = {
    "getattr": getattr, "setattr": setattr, "delattr": delattr, "getitem": operator.getitem,
    "setitem": operator.setitem, "delitem": operator.delitem, "contains": operator.contains,
    "len": len, "bool": bool, "iter": list, "call": operator.call,
    "enter": lambda thing: thing.__enter__(), "exit": lambda thing, *how: thing.__exit__(*how),
    "rpc": lambda *request: imports.own_module("_rpc.access").answer_unlimited(*request)}

lent: dict[str, object] = {}
new_keys = itertools.count()


def facts_of(value: object) -> tuple[str, bool]:
    """What `stand_in` wants to know."""
    try:
        return repr(value)[:WORDS_MAX], callable(value)
    except Exception:
        return f"<{type(value).__name__}>", callable(value)


class Remote:
    __slots__ = ("_where",)
    _where: tuple[int, object, str]  # the interpreter, its key there, what it said of itself

    def __init__(self, *where: Any) -> None:
        object.__setattr__(self, "_where", where)

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), self._where

    def __repr__(self) -> str:
        return f"<in {channel.name_of(self._where[0])}: {self._where[2]}>"

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return do(self, "getattr", name)

    def __iter__(self) -> Iterator[Any]:
        return iter(do(self, "iter"))


class RemoteCallable(Remote):
    __slots__ = ()

    def __call__(self, /, *arguments: object, **keywords: object) -> Any:
        return do(self, "call", *arguments, **keywords)


def stand_in(owner: int, key: object, words: str, is_callable: bool = False) -> Remote:
    return (RemoteCallable if is_callable else Remote)(owner, key, words)


def do(thing: Remote, doing: str, /, *arguments: object, **keywords: object) -> Any:
    owner, key, _ = thing._where
    return channel.ask(owner, "do", key, doing, values.pack((arguments, keywords)))


def method_for(doing: str) -> Callable[..., Any]:
    return lambda thing, /, *arguments, **keywords: do(thing, doing, *arguments, **keywords)


for name in DOINGS.keys() - {"getattr", "iter", "call", "rpc"}:
    setattr(Remote, f"__{name}__", method_for(name))


def lend(value: object) -> Remote:
    key = next((key for key, one in list(lent.items()) if one is value), f"#{next(new_keys)}")
    lent.pop(key, None)
    lent[key] = value
    if len(lent) > LENT_MAX:
        lent.pop(next(iter(lent)), None)
    return stand_in(session.PLANT, key, *facts_of(value))


def answer(thing: object, doing: str, packed: bytes) -> object:
    """A part of it stays here, so that it can be changed. A result goes by value if it can."""
    arguments, keywords = values.unpack(packed)
    result = DOINGS[doing](thing, *arguments, **keywords)
    is_part = doing in ("getattr", "getitem") and type(result) not in values.PLAIN
    return lend(result) if is_part or not values.can_pack(result) else result


class Panel:
    """As the module `control.panel`. A plant that is stuck is shown as it was last."""

    def __init__(self, number: int) -> None:
        self.number, self.seconds = number, float(PANEL_S)
        self.last: dict[str, Any] = {"look": [], "runs": True}
        self.silent_since_ms = 0  # since 1970; 0: it answers
        self.panel = self  # it stands for the module `control`, too

    def ask(self, function: str, *arguments: object) -> Any:
        seconds, self.seconds = self.seconds, PANEL_S
        since_ms, self.silent_since_ms = self.silent_since_ms or int(time.time() * 1000), 0
        try:
            return channel.ask(self.number, "panel", function, arguments, seconds=seconds)
        except TimeoutError:
            self.seconds, self.silent_since_ms = PANEL_STUCK_S, since_ms
            raise ValueError("the control process does not answer; it may act later") from None
        except channel.Gone:
            self.last.update(look=[], runs=False)
            raise ValueError("the control process has ended") from None

    def told(self, function: str, *arguments: object) -> Any:
        try:
            self.last[function] = self.ask(function, *arguments)
        except ValueError:
            self.last["trend_rows"] = None
        return self.last[function]

    def look(self) -> Any:
        return self.told("look") or []

    def runs(self) -> bool:
        return bool(self.told("runs"))

    def trend_rows(self, name: str, ended: int) -> Any:
        return self.told("trend_rows", name, ended)

    def __getattr__(self, name: str) -> Callable[..., Any]:
        if name not in ("see", "force", "write", "stop"):
            raise AttributeError(name)
        return lambda *arguments: self.ask(name, *arguments)
