"""MicroPython's view of memory as C structures, for programs of earlier releases. New ones take
`ctypes`. An address is one of the interpreter: a wrong one ends it, and with it all sessions."""

from __future__ import annotations

import ctypes
import struct as packing
from typing import Any

LITTLE_ENDIAN, BIG_ENDIAN, NATIVE = 0, 1, 2

# A field is its type, in the four highest of 31 bits, joined with its offset.
_TYPE_AT, _CODES = 27, "BbHhIiQqBbHhIifd"
(UINT8, INT8, UINT16, INT16, UINT32, INT32, UINT64, INT64, BFUINT8, BFINT8, BFUINT16, BFINT16,
 BFUINT32, BFINT32, FLOAT32, FLOAT64) = (((kind ^ 8) - 8) << _TYPE_AT for kind in range(16))
VOID, SHORT, USHORT, INT, UINT = UINT8, INT16, UINT16, INT32, UINT32
LONG, ULONG, LONGLONG, ULONGLONG = INT64, UINT64, INT64, UINT64
BF_POS, BF_LEN = 17, 22
PTR, ARRAY = 1 << 29, -(1 << 30)  # in the first part of a tuple; neither: a structure
_POINTER_BYTES = 8


def addressof(buffer: Any) -> int:
    address, size = ctypes.c_void_p(), ctypes.c_ssize_t()
    ctypes.pythonapi.PyObject_AsReadBuffer(ctypes.py_object(buffer), ctypes.byref(address),
                                           ctypes.byref(size))
    return address.value or 0


def bytes_at(address: int, size: int) -> bytes:
    return ctypes.string_at(address, size)


def bytearray_at(address: int, size: int) -> memoryview:
    return memoryview((ctypes.c_ubyte * size).from_address(address)).cast("B")


def _code(field: int) -> str:
    return _CODES[field >> _TYPE_AT & 15]


def _has_bits(field: int) -> bool:
    return BFUINT8 <= field < FLOAT32


def _offset(field: Any) -> int:
    if isinstance(field, tuple):
        return int(field[0] & (PTR - 1))
    return int(field & ((1 << (BF_POS if _has_bits(field) else _TYPE_AT)) - 1))


def _count(array: tuple[Any, ...]) -> int:
    return int(array[1] & ((1 << _TYPE_AT) - 1))


def _element(field: tuple[Any, ...]) -> Any:
    """Of an array or a pointer, as a field at offset 0."""
    return field[-1] >> _TYPE_AT << _TYPE_AT if isinstance(field[-1], int) else (0, field[-1])


def _measure(field: Any, layout: int) -> tuple[int, int]:
    """Its bytes and its alignment. Calls itself as deep as the description is nested."""
    if isinstance(field, int):
        return packing.calcsize(_code(field)), packing.calcsize(_code(field))
    if field[0] & PTR:
        return _POINTER_BYTES, _POINTER_BYTES
    if field[0] < 0:
        size, alignment = _measure(_element(field), layout)
        return size * _count(field), alignment
    end, alignment = 0, 1
    for member in field[1].values():
        size, wanted = _measure(member, layout)
        end, alignment = max(end, _offset(member) + size), max(alignment, wanted)
    return end + (-end % alignment if layout == NATIVE else 0), alignment


def sizeof(thing: Any, layout: int = NATIVE) -> int:
    if isinstance(thing, _View):
        return _measure(thing._field, thing._layout)[0]
    if isinstance(thing, (bytearray, memoryview)):
        return len(thing)
    return _measure((0, thing) if isinstance(thing, dict) else thing, layout)[0]


def _form(field: int, layout: int) -> packing.Struct:
    return packing.Struct("<>="[layout] + _code(field))


def _read(address: int, field: Any, layout: int) -> Any:
    address += _offset(field)
    if isinstance(field, int):
        form = _form(field, layout)
        value = form.unpack(bytes_at(address, form.size))[0]
        if _has_bits(field):
            return value >> (field >> BF_POS & 31) & ((1 << (field >> BF_LEN & 31)) - 1)
        return value
    if field[0] < 0 and _element(field) == UINT8:
        return bytearray_at(address, _count(field))
    if field[0] < 0 or field[0] & PTR:
        return _Row(address, field, layout)
    return struct(address, field[1], layout)


def _write(address: int, field: Any, layout: int, value: Any) -> None:
    if not isinstance(field, int):
        raise TypeError("only a number can be assigned")
    address += _offset(field)
    form = _form(field, layout)
    place = bytearray_at(address, form.size)
    if _code(field) in "fd":
        place[:] = form.pack(value)
        return
    if _has_bits(field):
        first = field >> BF_POS & 31
        mask = ((1 << (field >> BF_LEN & 31)) - 1) << first
        value = form.unpack(place)[0] & ~mask | value << first & mask
    value &= (1 << 8 * form.size) - 1
    place[:] = value.to_bytes(form.size, "big" if layout == BIG_ENDIAN else "little")


class _View:
    _address: int
    _field: Any
    _layout: int

    def __init__(self, address: int, field: Any, layout: int) -> None:
        vars(self).update(_address=address, _field=field, _layout=layout)


class _Row(_View):
    """An array, or what a pointer leads to."""

    def _place(self, index: int) -> tuple[int, Any, int]:
        first, element = self._address, _element(self._field)
        if self._field[0] & PTR:
            first = int(self)
        elif not 0 <= index < _count(self._field):
            raise IndexError("struct: index out of range")
        return first + index * _measure(element, self._layout)[0], element, self._layout

    def __int__(self) -> int:
        return int(_read(self._address, UINT64, NATIVE))

    def __getitem__(self, index: int) -> Any:
        return _read(*self._place(index))

    def __setitem__(self, index: int, value: Any) -> None:
        _write(*self._place(index), value)


class struct(_View):
    def __init__(self, address: int, description: dict[str, Any], layout: int = NATIVE) -> None:
        super().__init__(address, (0, description), layout)

    def __getattr__(self, name: str) -> Any:
        if name == "_field" or name not in self._field[1]:
            raise AttributeError(name)
        return _read(self._address, self._field[1][name], self._layout)

    def __setattr__(self, name: str, value: Any) -> None:
        _write(self._address, self._field[1][name], self._layout, value)
