"""The clock that scans and waits go by: setting the date does not move it.

It goes on while the world stands: from a machine's death until another one goes on with it, and
what is said there leaves it. That time is nobody's fault who owes an answer.
"""

from __future__ import annotations

import time

import _control

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def now_ms() -> int:
    return time.monotonic_ns() // 1000000


class Standstill:
    def __init__(self) -> None:
        self._resumed = _control.resumed()
        self._epoch = 0  # the first one after it stood, until that is committed

    def was(self) -> bool:
        """Has the world stood since the last call?"""
        before, self._resumed = self._resumed, _control.resumed()
        if before != self._resumed:
            self._epoch = _control.epoch()
        elif self._epoch and _control.has_left(self._epoch):
            self._epoch = 0
            return True
        return self._epoch != 0


def patiently(step: Any, *arguments: Any) -> Any:
    """Calls `step`, and again if its time was over while the world stood."""
    standstill = Standstill()
    while True:
        try:
            return step(*arguments)
        except TimeoutError:
            if not standstill.was():
                raise
