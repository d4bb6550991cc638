"""Waiting for a condition. Deadlines are generous, because the machine may be busy."""

import time


class DeadlineError(AssertionError):
    pass


def wait_until(condition, what, deadline_s=60, pause_s=0.05):
    """Calls `condition` until it returns a true value, and returns that."""
    end = time.monotonic() + deadline_s
    while not (value := condition()):
        if time.monotonic() > end:
            raise DeadlineError(f"not in {deadline_s} s: {what}")
        time.sleep(pause_s)
    return value
