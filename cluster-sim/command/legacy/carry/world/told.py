"""What the old world told (keep/renewal_out.py): a line for each object, in the order of their
numbers. It has a kind and words: `n`, `F`, `T` (None, False, True), `iNUMBER`, `#OBJECT`, `xHEX`,
`-` (nothing), or a name.

    i d z      int, float, complex           s b y a    str, bytes, bytearray, array
    N M m      of the library, its module, a user's module
    k O R r    lock, object(), pattern, range
    K u        class of named tuples, such a tuple
    C I E      class, instance, exception
    f c v      function, closure, the cell of a name that functions share
    B P W X    bound method, property, staticmethod, classmethod
    t l q      tuple, list, deque            p o D      dict, OrderedDict, Directory
    S Z        set, frozenset                ?          lives only in a running program"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

CONTENTS = ("s x", "b x", "y x")
SPLIT_MAX = 1 << 16  # the words of a longer line are never there all at once


class Cannot(Exception):
    """An object cannot come along; says what it is."""


class NotYet(Exception):
    """It needs the hash of an object that is not whole yet."""


class Told:
    def __init__(self) -> None:
        self.lines: list[str] = []
        self.contents: dict[int, Any] = {}  # of texts and bytes; their lines have only the kind
        self.owners: dict[int, int] = {}  # of what is a part of a module or an instance
        self.parts: list[str] = []  # of the line that is coming
        self.content = bytearray()

    def take(self, text: str) -> None:
        """What comes next; it may end anywhere."""
        *whole, rest = text.split("\n")
        for part in whole:
            self.add(part)
            self.end_line()
        self.add(rest)

    def add(self, part: str) -> None:
        if self.parts and (len(self.parts[0]) < 3 or self.parts[0][:3] in CONTENTS):
            part = self.parts.pop() + part
        if part[:3] in CONTENTS:
            end = len(part) - (len(part) - 3) % 2
            self.content += bytes.fromhex(part[3:end])
            part = part[:3] + part[end:]
        self.parts.append(part)

    def end_line(self) -> None:
        line, number = "".join(self.parts), len(self.lines)
        self.parts.clear()
        if line in CONTENTS:
            line, content, self.content = line[0], self.content, bytearray()
            self.contents[number] = (content if line == "y" else bytes(content) if line == "b"
                                     else text_of(content))
        elif line[0] in "mI":
            part = line.split(" ", 3)[1 if line[0] == "m" else 2]
            if part[0] == "#":
                self.owners[int(part[1:])] = number
        self.lines.append(line)

    def kind(self, word: str) -> str:
        """Empty: the word is a value itself."""
        return self.lines[int(word[1:])][0] if word[0] == "#" else ""

    def each(self, word: str) -> Iterator[str]:
        line = self.lines[int(word[1:])]
        if len(line) <= SPLIT_MAX:
            return iter(line.split()[1:])
        return (found[0] for found in re.compile(r"\S+").finditer(line, 1))

    def words(self, word: str) -> list[str]:
        return list(self.each(word))

    def by_name(self, words: list[str]) -> dict[str, str]:
        """Of pairs, those whose first words are texts."""
        return {self.contents[int(name[1:])]: word for name, word in zip(words[::2], words[1::2])
                if self.kind(name) == "s"}

    def library_name(self, word: str) -> str:
        """As `queue.Queue`; empty: it is none of the library's."""
        return ".".join(self.each(word)) if self.kind(word) == "N" else ""


def text_of(content: bytes | bytearray) -> str:
    try:
        return content.decode("utf-8", "surrogatepass")
    except UnicodeDecodeError:
        return content.decode("utf-8", "surrogateescape")


def text_of_word(word: str) -> str:
    return text_of(bytes.fromhex(word[1:]))
