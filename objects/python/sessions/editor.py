"""The line editor: keys of terminals, whole lines of other viewers.

It knows characters, their widths, and lines that are longer than the terminal is wide. A *place* is
a count of characters behind the prompt, a *position* a row and a column from its beginning."""

from __future__ import annotations

import _thread
import codecs
import os
import re
import unicodedata

import _world

from _sessions import session

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable

    Position = tuple[int, int]

LINE_BYTES_MAX = 8192  # VIEWER_LINE_BYTES_MAX
HISTORY_LINES = 50
ESCAPE_BYTES_MAX = 16
INDENT = "    "
INTERRUPT, END, PASTE = "\x03", "\x04", "\x05"
COLOURS = re.compile(r"\x1b[^A-Za-z]*[A-Za-z]|[\x01\x02]")


class Ended(Exception):
    """A key that gives no line; it is the argument."""


def show(text: str) -> None:
    _world.show(text.encode("utf-8", "replace"))


def take(keys: bool) -> tuple[int, bytes]:
    buffer = bytearray(1 + LINE_BYTES_MAX)
    count = _world.wait(_world.TYPED, keys, buffer)
    return buffer[0], bytes(buffer[1:count])


def width_of(character: str) -> int:
    if character < "\u0300":
        return int(character >= " ")
    if unicodedata.category(character) in ("Mn", "Me", "Cf"):
        return 0
    return 2 if unicodedata.east_asian_width(character) in "WF" else 1


class Line:
    """One that is being edited, as it stands on the screen."""

    def __init__(self, prompt: str) -> None:
        self.prompt, self.text, self.at = prompt, "", 0
        self.columns = max(session.fact(_world.FACT_COLUMNS), 2)
        self.cursor = self.end = self.position_of(0)

    def advance(self, position: Position, text: str) -> Position:
        """A full row ends at the beginning of the next one."""
        row, column = position
        for character in text:
            width = width_of(character)
            if character == "\n" or column + width > self.columns:
                row, column = row + 1, 0
            column += width
        return (row, column) if column < self.columns else (row + 1, 0)

    def position_of(self, place: int) -> Position:
        return self.advance((0, 0), COLOURS.sub("", self.prompt) + self.text[:place])

    def move(self, place: int) -> None:
        place = max(0, min(place, len(self.text)))
        if place == self.at:
            return
        (row, column), self.cursor, self.at = self.cursor, self.position_of(place), place
        down, right = self.cursor[0] - row, self.cursor[1] - column
        steps = zip("ABDC", (-down, down, -right, right))
        show("\b" * -right if down == 0 and -4 <= right <= 0
             else "".join(f"\x1b[{count}{way}" for way, count in steps if count > 0))

    def draw_rest(self) -> None:
        """From the cursor on; what stood behind the line's end is wiped."""
        rest = self.text[self.at:]
        self.cursor, self.at = self.advance(self.cursor, rest), len(self.text)
        if rest and self.cursor[1] == 0 and self.cursor[0] > 0:
            rest += "\r\n"  # the terminal waits behind the last column
        if self.end > self.cursor:
            rest += "\x1b[J" if self.end[0] > self.cursor[0] else "\x1b[K"
        self.end = self.cursor
        show(rest)

    def replace(self, first: int, end: int, text: str = "") -> None:
        first = max(first, 0)
        self.move(first)
        self.text = self.text[:first] + text + self.text[end:]
        self.draw_rest()
        self.move(first + len(text))

    def redraw(self, before: str) -> None:
        place, self.at = self.at, 0
        show(before + self.prompt.replace("\n", "\r\n"))
        self.cursor = self.end = self.position_of(0)
        self.draw_rest()
        self.move(place)

    def leave(self) -> None:
        if self.cursor[0] < self.end[0]:
            self.move(len(self.text))
        show("\r\n")

    def word_before(self) -> int:
        return len(re.sub(r"\w*\W*\Z", "", self.text[:self.at], count=1))

    def word_behind(self) -> int:
        return len(self.text) - len(re.sub(r"\A\W*\w*", "", self.text[self.at:]))


class Editor(Line):
    def __init__(self, prompt: str, indent: str) -> None:
        super().__init__(prompt)
        self.history = session.current().session.history
        self.back = 0  # lines of the history
        self.begun = ""  # an escape sequence
        self.decoder = codecs.getincrementaldecoder("utf-8")("ignore")
        self.replace(0, 0, indent)
        self.is_indented = bool(indent)  # by us, and no key has come since
        self.indents_itself = False

    def recall(self, step: int) -> None:
        if 0 <= self.back + step <= len(self.history):
            self.back += step
            self.replace(0, len(self.text), self.history[-self.back] if self.back else "")

    def rub_out(self) -> None:
        before = self.text[:self.at]
        count = len(INDENT) if before.endswith(INDENT) and before.isspace() else 1
        self.replace(self.at - count, self.at)

    def complete(self) -> None:
        import rlcompleter

        word = re.split(r"[^\w.]", self.text[:self.at])[-1]
        if not word:
            self.replace(self.at, self.at, INDENT)
            return
        completer = rlcompleter.Completer(session.current().session.names)
        matches = completer.attr_matches(word) if "." in word else completer.global_matches(word)
        found = sorted({match.rstrip("(): ") for match in matches})
        common = os.path.commonprefix(found)
        if len(common) > len(word):
            self.replace(self.at, self.at, common[len(word):])
        elif len(found) > 1:
            place = self.at
            self.leave()
            self.at = place
            self.redraw("  ".join(name.rpartition(".")[2] for name in found) + "\r\n")

    def key_of(self, byte: bytes) -> str:
        """Empty while it is not whole."""
        key = self.begun + self.decoder.decode(byte)
        is_open = re.fullmatch(r"\x1b(O|\[[0-9;]*)?", key) and len(key) < ESCAPE_BYTES_MAX
        self.begun = key if is_open else ""
        return "" if is_open else key

    def press(self, key: str) -> None:
        is_indented, self.is_indented = self.is_indented, False
        if key == INTERRUPT or key in (END, PASTE) and not self.text:
            self.leave()
            raise Ended(key)
        if key == " " and is_indented:  # a paste, whose lines came one by one
            self.replace(0, self.at)
            self.indents_itself = True
        if key in KEYS:
            KEYS[key](self)
        elif key >= " ":
            self.replace(self.at, self.at, key)

    def read(self) -> str:
        while True:
            kind, content = take(keys=False)
            if kind == ord("t"):
                raise ValueError(f"the line is too long (more than {LINE_BYTES_MAX} bytes)")
            if kind == ord("l"):
                return self.remember(content.decode("utf-8", "surrogateescape"))
            if content in b"\r\n":
                self.leave()
                return self.remember(self.text)
            if key := self.key_of(content):
                self.press(key)

    def remember(self, text: str) -> str:
        if text.strip() and self.history[-1:] != [text]:
            self.history[:] = [*self.history[1 - HISTORY_LINES:], text]
        return text


ACTIONS: dict[str, Callable[[Editor], object]] = {
    "\x7f \b": Editor.rub_out,
    "\t": Editor.complete,
    "\x1b[D \x1bOD \x02": lambda line: line.move(line.at - 1),
    "\x1b[C \x1bOC \x06": lambda line: line.move(line.at + 1),
    "\x1b[H \x1bOH \x1b[1~ \x1b[7~ \x01": lambda line: line.move(0),
    "\x1b[F \x1bOF \x1b[4~ \x1b[8~ \x05": lambda line: line.move(len(line.text)),
    "\x1b[1;5D \x1bb": lambda line: line.move(line.word_before()),
    "\x1b[1;5C \x1bf": lambda line: line.move(line.word_behind()),
    "\x1b[A \x1bOA \x10": lambda line: line.recall(1),
    "\x1b[B \x1bOB \x0e": lambda line: line.recall(-1),
    "\x1b[3~ \x04": lambda line: line.replace(line.at, line.at + 1),
    "\x0b": lambda line: line.replace(line.at, len(line.text)),
    "\x15": lambda line: line.replace(0, line.at),
    "\x17 \x1b\x7f": lambda line: line.replace(line.word_before(), line.at),
    "\x1bd": lambda line: line.replace(line.at, line.word_behind()),
    "\x0c": lambda line: line.redraw("\x1b[H\x1b[2J"),
}
KEYS = {key: action for keys, action in ACTIONS.items() for key in keys.split(" ")}


def read_line(prompt: str, indent: str = "", is_shown: bool = False) -> tuple[str, bool]:
    """With whether the next line of a block is to be indented for who types it. Raises Ended.

    Threads of a session read in the order in which they come: the prompt, which comes back again
    and again, keeps the editor from nobody."""
    readers, turn = session.current().session.readers, _thread.allocate_lock()
    turn.acquire()
    try:
        readers.append(turn)
        if readers[0] is not turn:
            turn.acquire()
        if not is_shown:
            show(prompt)
        is_pasted = session.fact(_world.FACT_TYPED_AHEAD)
        is_typed = session.fact(_world.FACT_HAS_TERMINAL) and not is_pasted
        editor = Editor(prompt, indent if is_typed else "")
        return editor.read(), bool(is_typed) and not editor.indents_itself
    finally:
        _world.sheltered(hand_on, readers, turn)


def hand_on(readers: list[_thread.LockType], turn: _thread.LockType) -> None:
    """It allocates nothing: a turn that stayed would block all later readers."""
    had_it = bool(readers) and readers[0] is turn
    if turn in readers:
        readers.remove(turn)
    if had_it and readers and readers[0].locked():
        readers[0].release()
