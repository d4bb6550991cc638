"""Commands that were dropped, as two scans raised that had taken them, or after an outage.

Of each place the last one is told, as an alarm that is over, until somebody has acknowledged it.
"""

from __future__ import annotations

from .alarms import Alarm, list_alarm
from .limits import DROPPED_LETTERS_MAX
from .notices import count

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_dropped: "dict[str, Any]" = {}  # (the alarm, the command) by its place


def report_dropped(place: str, command: Any) -> None:
    before = _dropped.get(place, (None,))[0]
    text = ("%s: %s" % (place, command))[:DROPPED_LETTERS_MAX]
    alarm = Alarm("dropped command of " + text)
    alarm.times = before.times if before else 0
    alarm(True)
    alarm(False)
    list_alarm(alarm, before)
    _dropped[place] = alarm, command


def dropped() -> "dict[str, Any]":
    """The last command of each place that nobody has acknowledged."""
    return {place: told[1] for place, told in list(_dropped.items()) if told[0].state()}


def _newest() -> str:
    alarms = [alarm for alarm, _ in list(_dropped.values()) if alarm.state()]
    newest = max(alarms, key=lambda alarm: alarm.since, default=None)
    return newest.name[len("dropped command of ") :] if newest else ""


count("dropped", _newest)
