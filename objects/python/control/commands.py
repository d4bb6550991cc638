"""Commands that are carried out once, however often their client sends them.

A client numbers its commands. One that is sent again, as its answer was late, is answered and not
taken a second time; one older than the last is refused. None takes the place of another, as values
of a register do: a scan gets all that came since, in their order.

A scan that raises gives back what it took, for the version before it or the next cycle. Any of
these may be why it raised. So they are handed out a second time one by one, a single one to a scan,
whatever blocks they are of. One at which a scan raises again is dropped, and told (dropped.py).
So are those that have waited through an outage: nobody may want them any more.
"""

from __future__ import annotations

from .dropped import report_dropped
from .limits import COMMANDS_MAX
from .outage import outages

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

TAKEN, OLD, BUSY = range(3)

_second_time: "list[Any]" = []  # the command that the present scan got, if it raised before


class Commands:
    """`name`: of the place where clients write them, for people."""

    def __init__(self, at: int, words: int, name: str, waiting_max: int = COMMANDS_MAX) -> None:
        self.at, self.words, self.name, self._waiting_max = at, words, name, waiting_max
        self._last: Any = None  # the sequence number and the command, as its client wrote them
        self._arrived: "list[Any]" = []
        self._ready: "list[Any]" = []
        self._returned = 0  # so many of the first that are ready were taken by a scan that raised
        self._taken: "list[Any]" = []  # by the scan that runs
        self._outages = self._ready_outages = outages.look()  # when those arrived, and were ready
        self._expired: "list[Any]" = []  # sent before an outage ended; not reported yet

    def take(self) -> "list[Any]":
        """The commands that came until this scan began: numbers, or tuples of several words."""
        count = len(self._ready)
        if self._returned:
            if _second_time:
                return []
            count = 1
            _second_time.append(self._ready[0])
        commands, self._ready = self._ready[:count], self._ready[count:]
        self._taken += commands
        return commands

    def overlaps(self, at: int, count: int) -> bool:
        return at < self.at + 1 + self.words and self.at < at + count

    def receive(self, words: "tuple[Any, ...]", sent_outages: int | None = None) -> int:
        """What becomes of a client's command. The caller holds the image's lock. `sent_outages`:
        their count at the earliest time at which it can have been sent; None: it is new."""
        if self._last is not None:
            ahead = words[0] - self._last[0] & 65535
            if ahead == 0 and words == self._last:
                return TAKEN
            if ahead == 0 or ahead > 32767:
                return OLD
        self._expire_arrived()
        if len(self._expired) + len(self._arrived) + len(self._ready) >= self._waiting_max:
            return BUSY
        self._last = words
        queue = self._arrived if sent_outages in (None, self._outages) else self._expired
        queue.append(words[1] if self.words == 1 else words[1:])
        return TAKEN

    def _expire_arrived(self) -> None:
        count = outages.look()
        if count != self._outages:
            self._expired, self._arrived, self._outages = self._expired + self._arrived, [], count

    def begin(self) -> "list[Any]":
        """Returns what is dropped, as it has waited through an outage."""
        expired: "list[Any]" = []
        if self._arrived or self._ready or self._expired:
            self._expire_arrived()
            if self._ready_outages != self._outages:
                expired, self._ready, self._returned = self._ready, [], 0
            expired, self._expired = expired + self._expired, []
        self._ready_outages = self._outages
        for command in expired:
            report_dropped(self.name, command)
        if self._returned:
            self._returned -= len(self._taken)
        self._ready += self._arrived
        self._arrived, self._taken = [], []
        _second_time.clear()
        return expired

    def undo(self) -> "list[Any]":
        """Returns what is dropped: one command at most."""
        taken, self._taken = self._taken, []
        _second_time.clear()
        if not self._returned:
            self._ready, self._returned = taken + self._ready, len(taken)
            return []
        self._returned -= len(taken)
        for command in taken:
            report_dropped(self.name, command)
        return taken
