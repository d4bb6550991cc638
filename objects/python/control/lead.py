"""How long before its due time a cycle is begun, so that its scan begins at that time.

The way from a timer to a scan takes some microseconds on a processor, and milliseconds under
emulation, now more and now less. So it is gone ahead of time, and what is left is waited out
awake. The lead follows that way's length: nine of ten cycles are ready in time.

All tasks of a session have the same lead, so they run in the order of their due times."""

from __future__ import annotations

import time

from .limits import LEAD_PERIOD_SHARE, LEAD_US_MAX, LEAD_US_MIN

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable


class Lead:
    def __init__(self) -> None:
        self.us = LEAD_US_MIN
        self._free_ns = 0  # when the last cycle ended

    def forget(self) -> None:
        """A period may be shorter from now on."""
        self.us = LEAD_US_MIN

    def learn(self, due_ms: int, was_early: bool, shortest_ms: Callable[[], int]) -> None:
        """A cycle has ended. One that had to wait for another tells nothing of the way."""
        if was_early:
            self.us = max(LEAD_US_MIN, self.us - self.us // 40)
        elif self._free_ns <= (due_ms * 1000 - self.us) * 1000:
            most = min(LEAD_US_MAX, shortest_ms() * 1000 // LEAD_PERIOD_SHARE)
            self.us = min(self.us + self.us // 4, most)
        self._free_ns = time.monotonic_ns()


lead = Lead()
