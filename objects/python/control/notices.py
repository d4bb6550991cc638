"""What `eidolon status` tells of this session: a notice for each task, and one for each thing that
is counted. The kernel tells them, so it also tells of a task that does not return.

A task renews its notice when its state has changed, else once a second: a page that changes with
each scan would cost more than it tells. Its counts are as old as that.
"""

from __future__ import annotations

import eidolon

from .limits import HANGS_MS, TASKS_MAX

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

SESSION = eidolon.session()  # the one that loaded this module, whoever calls

_counts: "list[list[Any]]" = []  # [what is counted, who counts, what was told last]


def _tell(key: int, until_ms: int, text: str) -> None:
    eidolon._notice(SESSION, key, until_ms, text)


def count(word: str, counter: Any) -> None:
    """What `counter` returns, a number or a text, is told behind `word`, unless it is nothing."""
    _counts.append([word, counter, counter()])


def report_counts() -> None:
    for at, entry in enumerate(_counts):
        number = entry[1]()
        if number != entry[2]:
            entry[2] = number
            _tell(1 + TASKS_MAX + at, 0, "%s %s" % (entry[0], number) if number else "")


class Notice:
    """Of a task; `key`: 1 to TASKS_MAX."""

    def __init__(self, key: int, task: Any) -> None:
        self._key, self._task = key, task
        self._state: Any = None
        self._until_ms = 0

    def renew(self, state: str, due_ms: int) -> None:
        """The next scan is due then. A task that runs and does not come here for HANGS_MS more, or
        twice that, is overdue."""
        ended = state == "stopped"
        if state == self._state and (ended or due_ms + HANGS_MS <= self._until_ms):
            return
        try:
            until_ms = 0 if ended else due_ms + 2 * HANGS_MS
            task = self._task
            _tell(self._key, until_ms,
                  "task %s %d %d %d %s" % (state, task.runs, task.missed, task.failed, task.name))
            self._state, self._until_ms = state, until_ms
            report_counts()
        except MemoryError:
            pass  # the next cycle may find room
