"""Texts and bytes, also long ones. A folder keeps what was written to as a file (`_kept`);
elsewhere they are plain values. Whoever looks at them here makes no copy of the whole."""

from __future__ import annotations

from typing import Any

from _kept import file, held, listing

__all__ = ["file", "held", "listing"]

LETTER_BYTES_MAX = 4


def file_of(value: Any) -> Any:
    """The text or bytes as a file, without a copy; None: it is neither."""
    if type(value) is file:
        return value
    if type(value) is bytearray:
        value = bytes(value)
    return file(value) if type(value) in (str, bytes) else None


def is_text(value: Any) -> bool:
    return type(value) is str or (type(value) is file and value.is_text())


def splits_character(text: Any, at: int) -> bool:
    """Is the place, in bytes, one within a letter?"""
    return any(byte & 0xC0 == 0x80 for byte in text.read(at, 1))


def letters(text: Any, at: int, most: int) -> str:
    """The letters that begin within so many bytes from a place on."""
    data = text.read(at, most + LETTER_BYTES_MAX - 1)
    start, end = 0, min(most, len(data))
    while start < end and data[start] & 0xC0 == 0x80:
        start += 1
    while end < len(data) and data[end] & 0xC0 == 0x80:
        end += 1
    return str(data[start:end], "utf-8")


def state(value: Any) -> tuple:
    """What tells later whether it is still the same: see is_same."""
    return value, value.changes() if type(value) is file else 0


def is_same(one: tuple, other: tuple) -> bool:
    """Of two states: the same thing, and not written to between them?"""
    return one[0] is other[0] and one[1] == other[1]
