"""Numbers as they changed, for windows that plot them: kept here, so that a page that comes later,
and another browser, show the same."""

from __future__ import annotations

from __future__ import annotations

import time

from .limits import POINTS_MAX

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def now_ms() -> int:
    return int(time.time() * 1000)


def is_strange(number: Any) -> bool:
    """No number, or without end: JSON has none of them."""
    return number - number != 0


class Plots:
    def __init__(self) -> None:
        self.points: dict[str, dict[int, Any]] = {}  # of a window: {number: [at_ms, value]}
        self.next = 0
        self.still: dict[str, int] = {}  # when the value was last seen unchanged

    def add(self, window: str, value: Any) -> None:
        """A point, if the value is a number and another one than last time."""
        if isinstance(value, bool) or not isinstance(value, (int, float)) or is_strange(value):
            return
        points, now = self.points.setdefault(window, {}), now_ms()
        last = points[max(points)] if points else None
        if last and last[1] == value:
            self.still[window] = now
            return
        if last and self.still.get(window, 0) > last[0]:
            self.next += 1
            points[self.next] = [self.still[window], last[1]]
        self.next += 1
        points[self.next] = [now, value]
        if len(points) > POINTS_MAX:
            for number in list(points)[1:-1:2]:
                del points[number]

    def keep(self, windows: list) -> None:
        """Forget those of windows that are closed."""
        for window in [window for window in self.points if window not in windows]:
            del self.points[window]
            self.still.pop(window, None)
