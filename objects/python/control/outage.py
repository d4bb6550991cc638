"""Outages: pauses of the world so long that what it knows of the plant is out of date.

A power failure, a lost quorum or a suspended machine is one if it lasts more than OUTAGE_MS. A
rewind or a restore always is. Whoever keeps something about the outside notes the count with it,
and distrusts it when the count has changed.

The world cannot see how long it was paused. It sees the time with all nodes off, and how long
nothing ran here although a scan was due. A scan may be slow by itself, so time within one counts
only if the world has resumed meanwhile. Without a resume, a few missed cycles are no outage either.
"""

from __future__ import annotations

import _control
import eidolon

from .clock import now_ms
from .limits import OUTAGE_MS, OUTAGE_PERIODS


class Outages:
    """Any thread may call `look`. Two at once may count an outage twice, but never miss it."""

    def __init__(self) -> None:
        self.count = 0  # as of the last look
        self.next_scans: dict[object, tuple[int, int]] = {}  # by task: when it is due, the period
        self.is_scanning = False
        self._restored = eidolon.restored()
        self._seen = _control.resumed(), eidolon.time_off(), now_ms()

    def look(self) -> int:
        """Returns the number of outages until now."""
        resumed_before, off_before_s, looked_ms = self._seen
        while True:  # a pause can come between any two lines
            resumed = _control.resumed()
            off_s, now = eidolon.time_off(), now_ms()
            if resumed == _control.resumed():
                break
        paused_ms = (off_s - off_before_s) * 1000
        has_resumed = resumed != resumed_before
        if has_resumed or now - looked_ms > OUTAGE_MS:
            paused_ms += self._idle_ms(looked_ms, now, has_resumed)
        restored = eidolon.restored() if has_resumed else self._restored
        if paused_ms > OUTAGE_MS or restored != self._restored:
            self.count += 1
            for task, (due_ms, _) in list(self.next_scans.items()):
                if due_ms < now:  # it comes back with its next cycle, unless its thread was killed
                    self.next_scans.pop(task, None)
        self._restored, self._seen = restored, (resumed, off_s, now)
        return self.count

    def _idle_ms(self, looked_ms: int, now: int, has_resumed: bool) -> int:
        """Since the last look, for how long nothing ran although it should have."""
        if self.is_scanning:
            return now - looked_ms if has_resumed else 0
        late = [(now - max(looked_ms, due_ms), period_ms)
                for due_ms, period_ms in list(self.next_scans.values())]
        return max([0] + [ms for ms, period_ms in late
                          if has_resumed or ms > OUTAGE_PERIODS * period_ms])


outages = Outages()
