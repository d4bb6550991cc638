"""Tells the Linux layer of revoked tokens, and learns which of them a rewind has brought back.

include/world/withdrawals.h defines the requests. Outside a world each fails, which does no harm."""

from __future__ import annotations

import ctypes

CONTROL, ADD, MARK, TEST = 0x45494457, 0, 1, 2

prctl = ctypes.PyDLL(None).prctl
prctl.argtypes = ctypes.c_int, ctypes.c_long, ctypes.c_char_p, ctypes.c_long


def add(token: str) -> None:
    prctl(CONTROL, ADD, token.encode(), 0)


def mark() -> int:
    """Changes when tokens must be tested."""
    return max(0, int(prctl(CONTROL, MARK, None, 0)))


def must_end(token: str, tested_mark: int) -> bool:
    return bool(prctl(CONTROL, TEST, token.encode(), tested_mark) == 1)
