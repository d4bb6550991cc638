"""A PID controller, called once a scan."""

from __future__ import annotations

from .outage import outages

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


class PID:
    """`kp`: gain, negative where more output lowers the value. `ti`, `td`: the integral's and the
    derivative's time in seconds; 0 leaves that part out. The output stays from `low` to `high`,
    and the integral does not grow while it is held there. The derivative follows the actual value,
    so a new set point gives no kick. Neither does an outage: the loop was open then."""

    _outages = 0  # their count at the last call
    _unsettled = 0  # changes of the value that are not followed: to a safe input, to a new one

    def __init__(
        self, kp: float, ti: float = 0, td: float = 0, low: float = 0, high: float = 100
    ) -> None:
        if ti < 0 or td < 0:
            raise ValueError("ti and td are times in seconds: 0 or more")
        if low >= high:
            raise ValueError("low must be less than high")
        self.kp, self.ti, self.td, self.low, self.high = kp, ti, td, low, high
        self.integral = 0.0
        self._last: Any = None

    def __call__(self, actual: float, set_point: float, dt: float) -> float:
        """The output for `actual`; `dt`: seconds since the last call, as a task's `dt` tells."""
        if self._outages != outages.count and self._last is not None:
            dt, self._unsettled = 0, 2
        self._outages = outages.count
        if self._unsettled and actual != self._last:
            self._last, self._unsettled = actual, self._unsettled - 1
        change = 0.0 if self._last is None or dt <= 0 else (actual - self._last) / dt
        self._last = actual
        step = self.kp * (set_point - actual) * dt / self.ti if self.ti else 0.0
        wanted = self.kp * (set_point - actual - self.td * change) + self.integral
        output = min(max(wanted + step, self.low), self.high)
        if output == wanted + step or (step > 0) == (wanted + step < self.low):
            self.integral += step
        return output
