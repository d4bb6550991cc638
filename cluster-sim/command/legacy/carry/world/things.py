"""Makes the objects that were told, each once, and only those that somebody has.

What can change is made empty and filled later, so objects may refer to one another in any way. A
user's `__hash__` needs whole objects: so all is filled first without such keys, and what lacks one
once more at the end. What cannot be made is None, and stands in `left_out`."""

from __future__ import annotations

import _thread
import array
import collections
import contextlib
import enum
import re
import struct
import sys
import types
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from .told import Cannot, NotYet, Told

MISSING: Any = object()
SIMPLE = {"n": None, "T": True, "F": False, "-": None}
PLAIN = (str, bytes, int, float, complex, bool, type(None), frozenset, types.FunctionType)

Maker = Callable[["Things", str, list[str]], Any]  # gets the object's own word, and its words
Filler = Callable[["Things", Any, str], None]  # gets the object and its word; may be repeated


class Things:
    def __init__(self, told: Told, makers: dict[str, Maker], fillers: dict[str, Filler]) -> None:
        self.told, self.makers, self.fillers = told, makers, fillers
        self.made: list[Any] = [MISSING] * len(told.lines)
        self.left_out: dict[int, str] = {}
        self.classes: collections.deque[str] = collections.deque()  # empty ones; bases first
        self.others: collections.deque[str] = collections.deque()
        self.again: dict[str, None] = {}
        self.hashes = False  # may be asked of any object
        self.put_off: set[str] = set()  # until then
        self.at_end: list[Callable[[], None]] = []
        for number, content in told.contents.items():
            self.made[number] = content

    # --- Making

    def get(self, word: str) -> Any:
        """It may still be empty."""
        if word[0] != "#":
            return int(word[1:]) if word[0] == "i" else SIMPLE[word]
        thing = self.made[int(word[1:])]
        return self.make(word) if thing is MISSING else thing

    def need(self, word: str) -> Any:
        """What cannot be without it is left out for the same reason."""
        thing = self.get(word)
        if thing is None and word[0] == "#":
            raise Cannot(self.left_out.get(int(word[1:]), "it needs what cannot come"))
        return thing

    def whole(self, word: str) -> Any:
        """Filled, though what is in it may be empty."""
        thing = self.need(word)
        if self.told.kind(word) in ("l", "p", "S", "q"):
            self.fill(word)
        return thing

    def give(self, word: str, thing: Any) -> None:
        """It is there, and has only to be filled."""
        self.made[int(word[1:])] = thing
        kind = self.told.kind(word)
        if kind in self.fillers:
            (self.classes if kind == "C" else self.others).append(word)

    def make(self, word: str) -> Any:
        number, kind = int(word[1:]), self.told.kind(word)
        if number in self.told.owners and kind in "lpoSq":
            self.get(f"#{self.told.owners[number]}")
        if word in self.put_off:
            raise NotYet
        if self.made[number] is MISSING:
            try:
                words = [] if kind in "lpoSDt" else self.told.words(word)
                thing = self.makers[kind](self, word, words)
            except NotYet:
                self.put_off.add(word)
                raise
            except MemoryError:
                raise
            except Exception as error:
                self.leave_out(word, error)
                self.made[number] = None
            else:
                if self.made[number] is MISSING:  # else one of its parts needed it
                    self.give(word, thing)
        return self.made[number]

    def leave_out(self, word: str, error: Exception, before: str = "") -> None:
        why = str(error) if isinstance(error, Cannot) else f"{type(error).__name__}: {error}"
        self.left_out.setdefault(int(word[1:]), before + why)

    def all(self, words: Iterable[str]) -> list[Any]:
        """Asks for each even if one is put off: all have to be filled before the first hash."""
        found, is_whole = [], True
        for word in words:
            try:
                found.append(self.get(word))
            except NotYet:
                is_whole = False
        if not is_whole:
            raise NotYet
        return found

    def key(self, thing: Any) -> Any:
        if not self.hashes and not is_plain(thing):
            raise NotYet
        return thing

    # --- Filling

    def pairs(self, owner: str, words: Iterator[str]) -> Iterator[tuple[Any, Any]]:
        """Those that can be had by now. If others cannot, `owner` is filled again."""
        for pair in zip(words, words):
            try:
                key, value = self.all(pair)
                yield self.key(key), value
            except NotYet:
                self.again[owner] = None

    def fill(self, word: str) -> None:
        try:
            self.fillers[self.told.kind(word)](self, self.made[int(word[1:])], word)
        except NotYet:
            self.again[word] = None
        except MemoryError:
            raise
        except Exception as error:
            self.leave_out(word, error, "a part of it: ")

    def fill_waiting(self) -> None:
        while self.classes or self.others:
            self.fill((self.classes or self.others).popleft())

    def fill_all(self) -> None:
        self.fill_waiting()
        self.hashes = True
        self.put_off.clear()
        classes = [word for word in self.again if self.told.kind(word) == "C"]
        # What was found later lies deeper, and may be what a hash is made of.
        others = [word for word in reversed(self.again) if self.told.kind(word) != "C"]
        for word in classes + others:
            self.fill(word)
            self.fill_waiting()
        for step in self.at_end:
            step()


def is_plain(thing: Any) -> bool:
    """Its hash needs no code of a user's."""
    waiting = [thing]
    while waiting:
        one = waiting.pop()
        if type(one) is tuple:
            waiting += one
        elif type(one) not in PLAIN and not isinstance(one, (type, enum.Enum)):
            return False
    return True


def name_of(key: Any) -> Any:
    """As this compiler spells it: there is more than one `µ`."""
    if type(key) is not str:
        return key
    if key.isascii() or not key.isidentifier():
        return sys.intern(key)
    import unicodedata

    return unicodedata.normalize("NFKC", key)


# --- Values and containers


def make_tuple(things: Things, word: str, _: list[str]) -> tuple[Any, ...]:
    """Tuples may be nested to any depth, so the innermost are made first."""
    told, way = things.told, [(word, things.told.each(word))]
    while True:
        inner = next((one for one in way[-1][1] if told.kind(one) == "t"
                      and things.made[int(one[1:])] is MISSING and one not in things.put_off), None)
        if inner is not None and len(way) > len(told.lines):
            raise Cannot("a tuple that is in itself")
        if inner is not None:
            way.append((inner, told.each(inner)))
            continue
        last = way.pop()[0]
        if not way:
            return tuple(things.all(told.each(last)))
        with contextlib.suppress(NotYet):
            things.get(last)


def make_module(things: Things, _: str, words: list[str]) -> types.ModuleType:
    module = types.ModuleType("")
    things.give(words[0], vars(module))

    def mend() -> None:
        if isinstance(getattr(module, "__path__", None), str):
            vars(module).update(__path__=[module.__path__], __package__=module.__name__)

    things.at_end.append(mend)
    return module


def make_method(things: Things, _: str, words: list[str]) -> Any:
    name, owner = things.told.library_name(words[0]), things.need(words[1])
    if name:
        return getattr(owner, name.rpartition(".")[2])
    return types.MethodType(things.need(words[0]), owner)


def refuse(things: Things, _: str, words: list[str]) -> None:
    raise Cannot(" ".join(words))


def unpacked(form: str, word: str) -> tuple[Any, ...]:
    return struct.unpack(form, bytes.fromhex(word[1:]))


MAKERS: dict[str, Maker] = {
    "i": lambda things, _, words: int(words[0], 16),
    "d": lambda things, _, words: unpacked("<d", words[0])[0],
    "z": lambda things, _, words: complex(*unpacked("<dd", words[0])),
    "a": lambda things, _, words: array.array(words[0], bytes.fromhex(words[1][1:])),
    "k": lambda things, _, words: _thread.allocate_lock(),
    "O": lambda things, _, words: object(),
    "R": lambda things, _, words: re.compile(*map(things.get, words)),
    "r": lambda things, _, words: range(*map(things.get, words)),
    "v": lambda things, _, words: types.CellType(),
    "P": lambda things, _, words: property(*map(things.get, words)),
    "W": lambda things, _, words: staticmethod(things.need(words[0])),
    "X": lambda things, _, words: classmethod(things.need(words[0])),
    "u": lambda things, _, words: things.need(words[0])(*things.all(words[1:])),
    "Z": lambda things, _, words: frozenset(map(things.key, things.all(words))),
    "l": lambda things, _, words: [],
    "p": lambda things, _, words: {},
    "o": lambda things, _, words: collections.OrderedDict(),
    "S": lambda things, _, words: set(),
    "q": lambda things, _, words: collections.deque(),
    "t": make_tuple, "m": make_module, "B": make_method, "?": refuse,
}


# Each goes around what a class of the user's has made of it.


def fill_list(things: Things, thing: Any, word: str) -> None:
    list.__init__(thing, things.all(things.told.each(word)))


def fill_deque(things: Things, thing: Any, word: str) -> None:
    words = things.told.each(word)
    most = things.get(next(words))
    collections.deque.__init__(thing, things.all(words), most)


def fill_set(things: Things, thing: Any, word: str) -> None:
    set.__init__(thing, map(things.key, things.all(things.told.each(word))))


def fill_dict(things: Things, thing: Any, word: str) -> None:
    """The names of a session or a module have some of their own, which stay."""
    kind: Any = collections.OrderedDict if isinstance(thing, collections.OrderedDict) else dict
    are_names = dict.__contains__(thing, "__spec__")
    for key, value in things.pairs(word, things.told.each(word)):
        key = name_of(key) if are_names else key
        if things.hashes:  # it is filled again, and gets its order
            kind.pop(thing, key, None)
        kind.__setitem__(thing, key, value)


def fill_cell(things: Things, cell: Any, word: str) -> None:
    content = things.told.words(word)[0]
    if content != "-":
        cell.cell_contents = things.get(content)


FILLERS: dict[str, Filler] = {"l": fill_list, "q": fill_deque, "S": fill_set, "p": fill_dict,
                              "o": fill_dict, "v": fill_cell}
