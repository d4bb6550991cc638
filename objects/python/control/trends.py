"""Trends: how a value went, as the least, the mean and the greatest of each stretch of time.

The rows of a trend have their room from the start, and the newest takes the place of the oldest.
There is a place more than rows, so that a scan never writes over a row that is to be read.
"""

from __future__ import annotations

import time
from array import array

from .limits import TREND_ROWS_MAX, TRENDS_MAX
from .outage import outages

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

ROW = 4  # numbers: when the stretch began, the least, the mean, the greatest

_trends: "dict[str, Trend]" = {}


class Trend:
    def __init__(self, name: str, seconds: float, rows: int) -> None:
        self.name, self.seconds, self.rows = name, seconds, rows
        self._numbers = array("d", bytes(8 * ROW * (rows + 1)))
        self.ended = 0  # stretches, of which the last `rows` are kept
        self._stretch: Any = None  # the one that goes on, which an outage ends; None: no value yet
        self._began = self._least = self._greatest = self._sum = 0.0
        self._count = 0

    def __call__(self, value: float) -> None:
        """To be told the value in each scan."""
        value = float(value)
        stretch = time.monotonic_ns() // round(self.seconds * 1000000000), outages.count
        if stretch != self._stretch:
            if self._stretch is not None:
                at = self.ended % (self.rows + 1) * ROW
                for i, number in enumerate(self._row()):
                    self._numbers[at + i] = number
                self.ended += 1
            self._stretch, self._began = stretch, time.time()
            self._least = self._greatest = value
            self._sum, self._count = 0.0, 0
        self._least, self._greatest = min(self._least, value), max(self._greatest, value)
        self._sum, self._count = self._sum + value, self._count + 1

    def _row(self) -> "tuple[float, ...]":
        return self._began, self._least, self._sum / self._count, self._greatest

    def read(self, rows: Any = None) -> "list[tuple[float, ...]]":
        """(began, least, mean, greatest) of the last `rows` stretches that have ended, the oldest
        first. None: of all that are kept."""
        most = self.rows if rows is None else min(rows, self.rows)
        told, first = [], max(0, self.ended - most)
        for number in range(first, self.ended):
            at = number % (self.rows + 1) * ROW
            told.append(tuple(self._numbers[at : at + ROW]))
        return told[max(0, self.ended - self.rows - first) :]  # scans may have gone on meanwhile


def trend(name: str, seconds: float = 10, rows: int = 1000) -> Trend:
    """A trend, which a scan calls with the value: `rows` stretches of so many `seconds`. Called
    again with the same name and settings it gives the same trend, with others an empty one."""
    if not 0.001 <= seconds <= 86400:
        raise ValueError("a trend's intervals are 0.001 to 86400 seconds")
    if not 1 <= rows <= TREND_ROWS_MAX:
        raise ValueError("a trend has 1 to %d rows" % TREND_ROWS_MAX)
    known = _trends.get(name)
    if known is None and len(_trends) == TRENDS_MAX:
        raise RuntimeError("a session has at most %d trends" % TRENDS_MAX)
    if known is None or (known.seconds, known.rows) != (seconds, rows):
        known = _trends[name] = Trend(name, seconds, rows)
    return known
