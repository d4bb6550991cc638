"""Logs the tracebacks of methods, alarms and tasks to standard error.

A caller chooses how often a method fails, and often what the message says. So the number and size
of entries are bounded, and each line of a traceback begins with a bar."""

from __future__ import annotations

import contextlib
import os
import sys
import time
import types

from _rpc import limits

OURS = (os.path.dirname(__file__) + "/", os.path.dirname(os.path.dirname(__file__)) + "/_sessions/")

periods: dict[int | None, tuple[float, int]] = {}  # by user: its end, and the failures in it


def printable(text: str) -> str:
    return text if text.isprintable() else "".join(
        letter if letter.isprintable() else ascii(letter)[1:-1] for letter in text)


def name_of(target: object, method: str) -> str:
    if isinstance(target, types.FunctionType):
        return target.__qualname__
    return f"{(target if isinstance(target, type) else type(target)).__name__}.{method}"


def summary(error: BaseException) -> str:
    """Its type and message."""
    with contextlib.suppress(Exception):  # its `__str__` may be a user's
        return f"{type(error).__name__}: {error}".removesuffix(": ")
    return type(error).__name__


def write(text: str) -> None:
    sys.stderr.write(text)
    sys.stderr.flush()


def lines_of(error: BaseException) -> list[str]:
    import traceback

    whole = traceback.TracebackException.from_exception(error, limit=-limits.LOGGED_FRAMES,
                                                        compact=True)
    whole.stack[:] = [frame for frame in whole.stack if not frame.filename.startswith(OURS)]
    lines = [line for part in whole.format()
             for line in part[:limits.ERROR_CHARACTERS].rstrip("\n").split("\n", 8)]
    return lines[-limits.LOGGED_LINES:]


def has_users_frame(error: BaseException) -> bool:
    link = error.__traceback__
    while link is not None and link.tb_frame.f_code.co_filename.startswith(OURS):
        link = link.tb_next
    return link is not None


def log(what: str, error: BaseException, user: int | None = None) -> None:
    """`user` is the caller. That one has the message already, so a bare one is not logged."""
    if user is not None and not has_users_frame(error):
        return
    end, count = periods.get(user, (0.0, 0))
    if time.monotonic() >= end:
        end, count = time.monotonic() + limits.LOGGED_PERIOD_S, 0
    periods[user] = end, count + 1
    if count >= limits.LOGGED_FAILURES:
        return
    with contextlib.suppress(Exception):  # a closed stream or a lack of memory must cost no reply
        lines = [f"{what} failed" + ("" if user is None else f" for user {user}") + ":",
                 *(f"| {line}" for line in lines_of(error))]
        if count + 1 == limits.LOGGED_FAILURES:
            whose = "alarms and tasks" if user is None else f"calls by user {user}"
            lines.append(f"Further failures of {whose} are not logged for "
                         f"{end - time.monotonic():.0f} seconds")
        write("".join(printable(line)[:limits.LOGGED_COLUMNS] + "\n" for line in lines))
