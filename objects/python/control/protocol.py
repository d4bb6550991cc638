"""Modbus' requests over a process image; no input or output of its own.

Functions as in the Modbus Application Protocol Specification 1.1b3, section 6. Addresses count from
0. Holding registers are the image's `registers`, and from 1000 on its `inputs`; input registers are
its `outputs`, and from 1000 on the account of the tasks.
"""

from __future__ import annotations

import struct

from .commands import BUSY, OLD
from .image import Image
from .limits import STATUS_REGISTERS, TABLE_ENTRIES, TASKS_MAX
from .tasks import STATES, tasks

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

ILLEGAL_FUNCTION, ILLEGAL_ADDRESS, ILLEGAL_VALUE = 1, 2, 3
SERVER_BUSY = 6


class Refusal(Exception):
    """Its argument is the code that the client gets."""


def _check(count: int, count_max: int, address: int, end: int) -> None:
    if not 1 <= count <= count_max:
        raise Refusal(ILLEGAL_VALUE)
    if address + count > end:
        raise Refusal(ILLEGAL_ADDRESS)


def _fields(request: bytes, form: str) -> Any:
    """The request's fields behind its function, which is all that it has."""
    if len(request) != 1 + struct.calcsize(form):
        raise Refusal(ILLEGAL_VALUE)
    return struct.unpack(form, request[1:])


def _data(request: bytes, at: int, size: int) -> bytes:
    """The last field: its length in a byte at `at`, then so many bytes; `size` is what is due."""
    if len(request) != at + 1 + size or request[at] != size:
        raise Refusal(ILLEGAL_VALUE)
    return request[at + 1 :]


def _bits(table: Any, request: bytes) -> bytes:
    address, count = _fields(request, ">HH")
    _check(count, 2000, address, TABLE_ENTRIES)
    packed = bytearray((count + 7) // 8)
    for i in range(count):
        if table.seen(address + i):
            packed[i // 8] |= 1 << i % 8
    return bytes([len(packed)]) + bytes(packed)


def _words(words: "list[int]") -> bytes:
    return struct.pack(">B%dH" % len(words), 2 * len(words), *words)


def _holding(image: Image, address: int) -> Any:
    if address < TABLE_ENTRIES:
        return image.registers, address
    return image.inputs, address - TABLE_ENTRIES


def _read_holding(image: Image, address: int, count: int) -> bytes:
    places = [_holding(image, address + i) for i in range(count)]
    return _words([table.seen(at) for table, at in places])


def _receive_command(image: Image, address: int, words: "tuple[int, ...]") -> None:
    """Refuses what would write a part of a block of commands, or more than the block."""
    for block in image.blocks:
        if block.overlaps(address, len(words)):
            if (address, len(words)) != (block.at, 1 + block.words):
                raise Refusal(ILLEGAL_ADDRESS)
            became = block.receive(words)
            if became in (OLD, BUSY):
                raise Refusal(ILLEGAL_VALUE if became == OLD else SERVER_BUSY)


def _write_holding(image: Image, address: int, data: bytes) -> None:
    words = struct.unpack(">%dH" % (len(data) // 2), data)
    _receive_command(image, address, words)
    for i, word in enumerate(words):
        table, at = _holding(image, address + i)
        table.write(at, word)


def _account() -> "list[int]":
    words: "list[int]" = []
    for task in tasks:
        counts = task.runs, STATES.index(task.state()), task.missed, task.failed, task.takeovers
        times = task.gap_ms, task.gap_ms_max, task.late_ms_max
        words += [count & 65535 for count in counts] + [min(ms, 65535) for ms in times]
    return words + [0] * (TASKS_MAX * STATUS_REGISTERS - len(words))


def _read_input(image: Image, request: bytes) -> bytes:
    address, count = _fields(request, ">HH")
    end = address + count
    _check(count, 125, address, TABLE_ENTRIES + TASKS_MAX * STATUS_REGISTERS)
    words = [image.outputs.seen(at) for at in range(address, min(end, TABLE_ENTRIES))]
    if end > TABLE_ENTRIES:
        words += _account()[max(address - TABLE_ENTRIES, 0) : end - TABLE_ENTRIES]
    return _words(words)


def _read(image: Image, function: int, request: bytes) -> bytes:
    if function == 1:
        return _bits(image.coils, request)
    if function == 2:
        return _bits(image.signals, request)
    if function == 4:
        return _read_input(image, request)
    address, count = _fields(request, ">HH")
    _check(count, 125, address, 2 * TABLE_ENTRIES)
    return _read_holding(image, address, count)


def _write_bits(image: Image, function: int, request: bytes) -> bytes:
    if function == 5:
        address, value = _fields(request, ">HH")
        if value not in (0, 0xFF00):
            raise Refusal(ILLEGAL_VALUE)
        count, data = 1, bytes([value != 0])
    else:
        address, count = _fields(request[:5], ">HH")
        data = _data(request, 5, (count + 7) // 8)
    _check(count, 1968, address, TABLE_ENTRIES)
    for i in range(count):
        image.coils.write(address + i, bool(data[i // 8] >> i % 8 & 1))
    return request[1:5]


def _write_words(image: Image, function: int, request: bytes) -> bytes:
    if function == 6:
        address, _ = _fields(request, ">HH")
        count, data = 1, request[3:]
    else:
        address, count = _fields(request[:5], ">HH")
        data = _data(request, 5, 2 * count)
    _check(count, 123, address, 2 * TABLE_ENTRIES)
    _write_holding(image, address, data)
    return request[1:5]


def _mask_word(image: Image, function: int, request: bytes) -> bytes:
    address, kept, put = _fields(request, ">HHH")
    _check(1, 1, address, 2 * TABLE_ENTRIES)
    table, at = _holding(image, address)
    word = table.seen(at) & kept | put & ~kept & 65535
    _write_holding(image, address, struct.pack(">H", word))
    return request[1:]


def _write_and_read(image: Image, function: int, request: bytes) -> bytes:
    read_from, read_count, address, count = _fields(request[:9], ">HHHH")
    data = _data(request, 9, 2 * count)
    _check(read_count, 125, read_from, 2 * TABLE_ENTRIES)
    _check(count, 121, address, 2 * TABLE_ENTRIES)
    _write_holding(image, address, data)
    return _read_holding(image, read_from, read_count)


_WRITES = {
    5: _write_bits,
    6: _write_words,
    15: _write_bits,
    16: _write_words,
    22: _mask_word,
    23: _write_and_read,
}


def answer(image: Image, request: bytes, may_write: bool) -> bytes:
    """The answer to `request`, both from the function's code on."""
    function = request[0]
    try:
        with image.lock:
            if 1 <= function <= 4:
                return request[:1] + _read(image, function, request)
            if function not in _WRITES or not may_write:
                raise Refusal(ILLEGAL_FUNCTION)
            return request[:1] + _WRITES[function](image, function, request)
    except Refusal as refusal:
        return bytes([function & 127 | 128, refusal.args[0]])
