"""Counts and times of the calls to each method of each class, and Prometheus's text for them."""

from __future__ import annotations

import bisect
import itertools

from _rpc import limits

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

BOUNDS_S = (0.0001, 0.00025, 0.001, 0.0025, 0.01, 0.025, 0.1, 0.25, 1, 2.5, 10)
ESCAPES = str.maketrans({"\\": r"\\", '"': r"\"", "\n": r"\n"})


class Series:
    def __init__(self) -> None:
        self.buckets = [0] * (len(BOUNDS_S) + 1)
        self.errors, self.seconds = 0, 0.0
        self.slow_runs = 0  # in a row

    def add(self, seconds: float, has_failed: bool) -> None:
        self.buckets[bisect.bisect_left(BOUNDS_S, seconds)] += 1
        self.errors += has_failed
        self.seconds += seconds
        self.slow_runs = self.slow_runs + 1 if seconds > limits.SLOW_S else 0


table: dict[tuple[str, str], Series] = {}  # by names, so it outlives a class and keeps none alive


def name_of(cls: type) -> str:
    return f"{cls.__module__}.{cls.__qualname__}"


def series_of(cls: type | str, method: str) -> Series:
    """Beyond the limit, one that is not kept."""
    key = cls if isinstance(cls, str) else name_of(cls), method
    return table.get(key) or (table if len(table) < limits.SERIES else {}).setdefault(key, Series())


def text(is_shown: Callable[[str, str], bool]) -> str:
    """`is_shown` gets the name of a class and that of a method."""
    rows = [(f'class="{cls.translate(ESCAPES)}",method="{method.translate(ESCAPES)}"',
             list(itertools.accumulate(series.buckets)), series)
            for (cls, method), series in sorted(table.copy().items()) if is_shown(cls, method)]
    calls, errors, times = (f"eidolon_object_call{end}"
                            for end in ("s_total", "_errors_total", "_duration_seconds"))
    lines = [f"# HELP {calls} Calls that have ended.", f"# TYPE {calls} counter",
             *(f"{calls}{{{labels}}} {counts[-1]}" for labels, counts, _ in rows),
             f"# HELP {errors} Calls with wrong arguments, or whose method has raised.",
             f"# TYPE {errors} counter",
             *(f"{errors}{{{labels}}} {series.errors}" for labels, _, series in rows),
             f"# HELP {times} From the start of a call's turn to its result.",
             f"# TYPE {times} histogram"]
    for labels, counts, series in rows:
        lines += [f'{times}_bucket{{{labels},le="{bound}"}} {count}'
                  for bound, count in zip((*BOUNDS_S, "+Inf"), counts)]
        lines += [f"{times}_sum{{{labels}}} {series.seconds}",
                  f"{times}_count{{{labels}}} {counts[-1]}"]
    return "\n".join(lines) + "\n"
