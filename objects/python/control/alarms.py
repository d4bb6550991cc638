"""Alarms: what is wrong with the plant, until somebody has seen it.

A state in words: `active`: the condition holds; `acknowledged`: it holds, and somebody has seen it;
`latched`: it is over, and nobody has seen it yet. An alarm in none of these is not listed. A scan
that raises does not take back what it said of alarms: it was so.
"""

from __future__ import annotations

import time

from .limits import ALARMS_MAX
from .notices import count, report_counts

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_alarms: "dict[str, Alarm]" = {}


class Alarm:
    """`since`: when it last came, as time.time() has it; `times`: how often it came."""

    def __init__(self, name: str) -> None:
        self.name, self.latches = name, True
        self.since, self.times = 0.0, 0
        self._holds, self._seen = False, True

    def __call__(self, condition: Any) -> bool:
        """To be told in each scan whether the alarm's condition holds; returns that."""
        holds = bool(condition)
        if holds and not self._holds:
            self.since, self.times, self._seen = time.time(), self.times + 1, False
        self._holds = holds
        return holds

    def __repr__(self) -> str:
        return "<alarm %s: %s>" % (self.name, self.state() or "none")

    def state(self) -> Any:
        """A state's word; None: there is nothing to tell."""
        if self._holds:
            return "acknowledged" if self._seen else "active"
        return "latched" if self.latches and not self._seen else None

    def acknowledge(self) -> None:
        self._seen = True
        report_counts()


def alarm(name: str, latches: bool = True) -> Alarm:
    """An alarm, which a scan calls with its condition. `latches`: it stays listed until it is
    acknowledged. Called again for the same name it gives the same alarm."""
    known = _alarms.get(name)
    if known is None:
        if len(_alarms) >= ALARMS_MAX:
            raise RuntimeError("a session has at most %d alarms" % ALARMS_MAX)
        known = _alarms[name] = Alarm(name)
    known.latches = latches
    return known


def alarms() -> "list[dict[str, Any]]":
    """What there is to tell, the newest first."""
    told = [(known, known.state()) for known in list(_alarms.values())]
    listed = [
        {"name": known.name, "state": state, "since": known.since, "times": known.times}
        for known, state in told
        if state
    ]
    return sorted(listed, key=lambda entry: entry["since"], reverse=True)


def list_alarm(known: Alarm, before: Any) -> None:
    """The module's own, in the place of the one before it."""
    if before is not None:
        _alarms.pop(before.name, None)
    _alarms[known.name] = known


def acknowledge() -> None:
    """Acknowledges all alarms."""
    for known in list(_alarms.values()):
        known._seen = True
    report_counts()


def _count_unseen() -> int:
    return sum(known.state() in ("active", "latched") for known in list(_alarms.values()))


count("alarms", _count_unseen)
