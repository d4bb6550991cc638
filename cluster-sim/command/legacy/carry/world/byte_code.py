"""Reads the byte code of the worlds without a system, which is that of MicroPython 1.25.

All releases have the same. Each number is checked by its use: nothing here trusts the old world,
and what is no byte code raises."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

GENERATOR, MORE_KEYWORDS, MORE_ARGUMENTS = 1, 2, 4  # of a function's flags

# The first operation of each row, and the names of those that follow it.
ROWS = {
    0x10: "text load_name load_global load_attribute load_method load_super_method store_name "
          "store_global store_attribute delete_name delete_global import_name import_from",
    0x20: "closure closure_with_defaults number constant load_fast load_cell store_fast store_fast "
          "delete_fast delete_fast tuple list dict set slice store_comprehension",
    0x30: "unpack unpack_around function function_with_defaults call call_with_stars "
          "call_method call_method_with_stars",
    0x40: "unwind_jump",
    0x42: "jump jump_if_true jump_if_false or and setup_with setup_except setup_finally "
          "pop_except_jump for",
    0x50: "false none true null build_class load_item store_item duplicate duplicate_two pop "
          "rotate_two rotate_three with_cleanup end_finally iterator iterator_on_stack",
    0x62: "store_pair return raise_again raise raise_from yield yield_from",
}
NAMES = {first + at: name for first, row in ROWS.items() for at, name in enumerate(row.split())}
# Operations that have their argument in themselves: the first one, its name and its argument.
SHORT = ((0xD7, "binary", 0), (0xD0, "unary", 0), (0xC0, "store_fast", 0), (0xB0, "load_fast", 0),
         (0x70, "number", -16))
# Second names that the old world had for modules.
MODULES = {"u" + name: name for name in "array asyncio binascii collections errno hashlib heapq io "
           "json os platform random re select socket struct sys time".split()}
WITH_A_BYTE_MORE = (0x20, 0x21, 0x40)


class Instruction(NamedTuple):
    at: int
    name: str
    number: int  # its argument; of a jump, where it goes
    text: str  # its argument, if that is a name
    extra: int
    end: int
    line: int


class Reader:
    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def byte(self) -> int:
        self.at += 1
        return self.data[self.at - 1]

    def series(self) -> Iterator[int]:
        """Bytes up to one whose highest bit is clear."""
        while (byte := self.byte()) & 128:
            yield byte
        yield byte

    def number(self, signed: bool = False) -> int:
        value = -1 if signed and self.data[self.at] & 64 else 0
        for byte in self.series():
            value = value << 7 | byte & 127
        return value

    def target(self, signed: bool) -> int:
        offset, middle = self.byte(), 0x40
        if offset & 128:
            offset, middle = offset & 127 | self.byte() << 7, 0x4000
        return self.at + offset - (middle if signed else 0)


class Code:
    """A function, a class's body or a comprehension, from the words that tell it.

    Its variables have numbers: first those that it shares with the function around it, then the
    positional arguments, those by keyword, `*` and `**`, then the others."""

    def __init__(self, words: Iterator[str], names: dict[int, str]) -> None:
        data = next(words)
        if data == "-":
            raise ValueError("it is machine code")
        reader = Reader(bytes.fromhex(data[1:]))
        self.flags = GENERATOR if next(words) == "1" else 0
        self.inner = [Code(words, names) for _ in range(int(next(words)))]
        self.file = names[0]
        self.positional = self.by_keyword = 0
        self.read_signature(reader)
        sizes = list(reader.series())
        cells_at = reader.at + sum((byte >> 1 & 63) << 6 * at for at, byte in enumerate(sizes))
        begin = cells_at + sum((byte & 1) << at for at, byte in enumerate(sizes))
        self.name = names[reader.number()]
        self.arguments = [names[reader.number()] for _ in range(self.positional + self.by_keyword)]
        self.cells = set(reader.data[cells_at:begin])
        lines = read_lines(reader, cells_at, begin)
        reader.at = begin
        self.instructions = list(read_instructions(reader, names, lines))

    def read_signature(self, reader: Reader) -> None:
        first, *more = reader.series()
        self.positional = first & 3
        for step, byte in enumerate(more):
            self.flags |= (byte >> 6 & 1) << step
            self.positional |= (byte & 4) << step
            self.by_keyword |= (byte >> 3 & 1) << step

    def all_instructions(self) -> Iterator[Instruction]:
        """With those of the functions in it."""
        yield from self.instructions
        for code in self.inner:
            yield from code.all_instructions()


def read_lines(reader: Reader, end: int, at: int) -> dict[int, int]:
    """The lines of the source, by the places at which they begin."""
    lines, line = {}, 1
    while reader.at < end:
        byte = reader.byte()
        at += byte & (15 if byte & 128 else 31)
        line += byte << 4 & 0x700 | reader.byte() if byte & 128 else byte >> 5
        lines[at] = line
    return lines


def read_instructions(reader: Reader, names: dict[int, str],
                      lines: dict[int, int]) -> Iterator[Instruction]:
    line = 1
    while reader.at < len(reader.data):
        at, operation = reader.at, reader.byte()
        name, number, text = NAMES.get(operation), 0, ""
        if operation >= 0x70:
            first, name, number = next(short for short in SHORT if operation >= short[0])
            number += operation - first
        elif name is None:
            raise ValueError(f"its code has the unknown operation {operation:#x}")
        elif operation < 0x20:
            text = names[reader.number()]
            text = MODULES.get(text, text) if name == "import_name" else text
        elif operation < 0x40:
            number = reader.number(signed=name == "number")
        elif operation < 0x50:
            number = reader.target(signed=operation <= 0x44)
        extra = reader.byte() if operation in WITH_A_BYTE_MORE else 0
        line = lines.get(at, line)
        yield Instruction(at, name, number, text, extra, reader.at, line)
