"""Texts and bytes as the files that they are, for the desktop. It shows and changes parts of them,
while the whole value of a long one would cost as much again. Programs get values, and have `open`.

    held(folder, name)  what is there; of a file, that file: the same object while somebody has it
    file(value)         one that holds the str or bytes, and is in no folder
    listing(directory, most)    its first names, and how many it has

A file that is assigned in a Directory becomes one there. One that is deleted or replaced by way of
a Directory lives on for who has it, and can be put back as it was. A pipe, a device or a link that
leads nowhere is a file without content."""

from __future__ import annotations

import _weakref
import codecs
import os
import stat
import struct

import _world

from _sessions import folders, nodes, tree

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any

PIECE_BYTES = 1 << 16
VERDICTS_MAX = 4096  # more than a window shows
LISTINGS_MAX = 32  # one for each window
APPENDED_BYTES = 1 << 20  # of a longer text that has grown only what is new is judged
AT_FDCWD, STATX_BTIME, STATX_BYTES = -100, 0x800, 256

verdicts: dict[int, tuple[tuple[int, int], bool]] = {}  # of nodes: their changes, and is it a text?
listings: dict[int, tuple[object, list[str], int]] = {}  # by inode: a version, names, their count
# Hears of each folder before it is looked into (True) or counted (False).
notice: Callable[[str, bool], None] | None = None


def is_inside_character(piece: bytes) -> bool:
    return any(byte & 0xC0 == 0x80 for byte in piece)


def write_at(number: int, at: int, data: bytes) -> None:
    rest = memoryview(data)
    while rest:
        done = os.pwrite(number, rest, at)
        rest, at = rest[done:], at + done


def splice(place: str, at: int, remove: int, data: bytes) -> None:
    """Nothing is changed if there is no room. Only a change of its length moves what is behind."""
    number = nodes.open_regular(place, os.O_RDWR)
    if number < 0:
        raise ValueError("not a file")
    with open(number, "r+b", buffering=0):
        size, more = os.fstat(number).st_size, len(data) - remove
        try:
            write_at(number, size, bytes(max(more, 0)))
        except OSError:
            os.ftruncate(number, size)
            raise
        starts = range(at + remove, size, PIECE_BYTES) if more else range(0)
        for start in reversed(starts) if more > 0 else starts:
            write_at(number, start + more, os.pread(number, min(PIECE_BYTES, size - start), start))
        write_at(number, at, data)
        if more < 0:
            os.ftruncate(number, size + more)


class file(tree.Kept):
    """len() counts bytes, and == tells whether two hold the same."""

    _number = 0  # of its node; 0: it holds `_data`
    _entry: tuple[tree.Directory, str] | None = None  # where that was seen last
    _loose: str | None = None  # where it stands else
    _rights: int | None = None  # of the file of which it is a copy

    def __init__(self, value: str | bytes) -> None:
        if type(value) not in (str, bytes):
            raise TypeError("a file holds a str or bytes")
        self._data: Any = value.encode() if isinstance(value, str) else value
        self._is_text, self._count = isinstance(value, str), 0

    def __del__(self) -> None:
        known = tree.kept.get(self._number)
        if known is not None and known() in (None, self):
            del tree.kept[self._number]
        self._stand(None)

    def __bool__(self) -> bool:
        return True

    def __len__(self) -> int:
        return self.changes()[1]

    def __eq__(self, other: object) -> bool:
        if self is other or not isinstance(other, file) or len(self) != len(other):
            return self is other
        return all(one == two for one, two in zip(self._pieces(0), other._pieces(0)))

    # --- Where it is

    def _stand(self, entry: tuple[tree.Directory, str] | None) -> None:
        if self._loose is not None and nodes.is_own_loose(self._loose):
            nodes.remove(self._loose)
        self._entry, self._loose = entry, None

    def _place(self) -> str:
        """Empty: others have removed it."""
        place = self._loose if self._entry is None else folders.place_of(*self._entry)
        return place if place is not None and _world.node_of(place) == self._number else ""

    def take(self, place: str) -> None:
        if self._loose is not None:
            return
        loose = nodes.loose_place()
        if not link_or_copy(place, loose):
            tree.kept.pop(self._number, None)
            self._number = _world.node_of(loose)
            tree.kept[self._number] = _weakref.ref(self)
        self._entry, self._loose = None, loose

    def part(self) -> None:
        made = self.copy()
        del tree.kept[self._number]
        self._number, self._entry = 0, None
        self._data, self._is_text = made._data, made._is_text

    def give(self) -> str:
        if self._loose is not None:
            new, self._loose = self._loose, None
            return new
        if self._number:
            return self.copy().give()
        new = nodes.write_loose(self._data, self._is_text)
        if self._rights is not None:
            os.chmod(new, self._rights)
        return new

    def socket(self) -> tuple[str, int] | None:
        """Its path and inode, if it is a socket."""
        place = self._place()
        return (place, self._number) if nodes.is_socket(place) else None

    def created(self) -> float | None:
        """Its birth time, which only statx reports; None if that is unknown."""
        import ctypes

        path, facts = os.fsencode(self._place()), ctypes.create_string_buffer(STATX_BYTES)
        failed = ctypes.CDLL(None).statx(AT_FDCWD, path, 0, STATX_BTIME, facts)
        mask, seconds, nanoseconds = struct.unpack_from("<I76xqI", facts)
        return seconds + nanoseconds / 1e9 if not failed and mask & STATX_BTIME else None

    # --- Content

    def changes(self) -> tuple[int, int]:
        """Another one once it was written to. The second is its length."""
        if not self._number:
            return self._count, len(self._data)
        try:
            facts = os.stat(self._place())
        except OSError:
            return 0, 0
        return facts.st_mtime_ns, facts.st_size if stat.S_ISREG(facts.st_mode) else 0

    def read(self, at: int, most: int) -> bytes:
        if at < 0 or most < 0:
            raise ValueError("a file offset must not be negative")
        if not self._number:
            return bytes(self._data[at:at + most])
        number = nodes.open_regular(self._place())
        if number < 0:
            return b""
        try:
            return os.pread(number, max(min(most, os.fstat(number).st_size - at), 0), at)
        finally:
            os.close(number)

    def _pieces(self, start: int) -> Iterator[bytes]:
        return (self.read(at, PIECE_BYTES) for at in range(start, len(self), PIECE_BYTES))

    def value(self) -> str | bytes:
        content = self.read(0, len(self))
        text = nodes.text_of(content) if self.is_text() else None
        return content if text is None else text

    def copy(self) -> file:
        """As it is now, whatever is written to it later."""
        made = file(self.read(0, len(self)))
        made._is_text, made._rights = self.is_text(), self._rights
        if self._number and os.path.isfile(place := self._place()):
            made._rights = os.stat(place).st_mode
        return made

    def replace(self, at: int, remove: int, data: str | bytes) -> None:
        """`data` in place of `remove` bytes."""
        if at < 0 or remove < 0 or at + remove > len(self):
            raise ValueError("the offset is outside the file")
        data = data.encode() if isinstance(data, str) else data
        was_text = self.is_text()
        stays_text = was_text and nodes.text_of(data) is not None and not is_inside_character(
            self.read(at, 1) + self.read(at + remove, 1))
        if self._number:
            folders.change(splice, self._place(), at, remove, data)
            if stays_text and b"\0" in data:
                os.setxattr(self._place(), nodes.KIND, nodes.TEXT)
            verdicts.pop(self._number, None)
            if stays_text:
                verdicts[self._number] = self.changes(), True
            return
        if type(self._data) is bytes:
            self._data = bytearray(self._data)
        self._data[at:at + remove] = data
        self._count += 1
        self._is_text = stays_text or was_text and self._is_letters(0, True)

    # --- Text or bytes

    def _is_letters(self, start: int, with_zeros: bool) -> bool:
        decoder = codecs.getincrementaldecoder("utf-8")()
        try:
            for piece in self._pieces(start):
                if not with_zeros and b"\0" in piece:
                    return False
                decoder.decode(piece)
            decoder.decode(b"", True)
        except UnicodeDecodeError:
            return False
        return True

    def is_text(self) -> bool:
        if not self._number:
            return self._is_text
        now, (before, verdict) = self.changes(), verdicts.get(self._number, ((-1, 0), False))
        if now != before:
            place = self._place()
            kind = nodes.kind_of(place) if os.path.isfile(place) else nodes.BYTES
            start = before[1] if verdict and APPENDED_BYTES < before[1] < now[1] else 0
            verdict = kind != nodes.BYTES and self._is_letters(start, kind == nodes.TEXT)
            if len(verdicts) >= VERDICTS_MAX:
                verdicts.clear()
            verdicts[self._number] = now, verdict
        return verdict

    def judge(self) -> None:
        """One that is in no folder becomes a text if it can be one."""
        self._is_text = self._is_letters(0, False)


def link_or_copy(place: str, loose: str) -> bool:
    """False: it is a copy, as that is another volume."""
    try:
        os.link(place, loose, follow_symlinks=False)
        return True
    except OSError:
        try:
            nodes.copy(place, loose)
        except BaseException:
            nodes.remove(loose)
            raise
        return False


def tell_of(directory: tree.Directory, is_looked_into: bool) -> None:
    if notice is not None and directory._path is not None:
        notice(directory._path, is_looked_into)


def listing(directory: tree.Directory, most: int) -> tuple[list[str], int]:
    """A large directory is read again only when it has changed."""
    count, version = len(directory._objects), None
    if count > most and count == len(directory._marks) and (path := folders.path_of(directory)):
        version = os.stat(path).st_ctime_ns, count, most
    known = listings.get(directory._number)
    if known is None or known[0] != version:
        names = tree.names_in(directory)
        known = version, names[:most], len(names)
        if len(listings) >= LISTINGS_MAX:
            listings.clear()
        if version is not None:
            listings[directory._number] = known
    return known[1:]


def held(folder: tree.Directory, name: str) -> Any:
    if not isinstance(folder, tree.Directory):
        raise TypeError("not a Directory")
    tell_of(folder, True)
    value = tree.look(folder, name, False)
    if type(value) is tree.Directory:
        tell_of(value, False)
    if value is nodes.NOTHING:
        raise KeyError(name)
    is_file = value is None and name not in folder._objects
    place = folders.place_of(folder, name) if is_file else None
    number = 0 if place is None else _world.node_of(place)
    if place is None or not number:
        return value
    if notice is not None and os.path.islink(place):
        notice(place, True)
    known = tree.kept.get(number)
    found: Any = None if known is None else known()
    if found is None:
        found = file(b"")
        found._number, tree.kept[number] = number, _weakref.ref(found)
    found._stand((folder, name))
    return found
