"""The process image: what a program and its clients tell one another, exchanged between scans.

What clients write waits until the next scan begins; what a scan writes is seen by clients when it
has ended, all at once. Clients see their own writes at once, as they read back what they set. Where
both wrote the same entry during one scan, the client's value stays: it came later.

What is forced lies over an entry for all who read it, from one scan's begin to another's. Below it,
writes go on as ever, and show when it is taken away.
"""

from __future__ import annotations

import _thread

from .commands import Commands
from .limits import TABLE_ENTRIES
from .notices import count, report_counts

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


scanning: "dict[int, Any]" = {}  # the task whose scan runs, by its thread's identifier


def signed(word: int) -> int:
    """A register's 16 bits as a number from -32768 to 32767."""
    return word - 65536 if word > 32767 else word


def bit(name: str, value: Any) -> Any:
    return bool(value)


def word(name: str, value: Any) -> Any:
    number = round(value)
    if not -32768 <= number <= 65535:
        raise ValueError("%s cannot be %s: a register holds -32768 to 65535" % (name, value))
    return number & 65535


class Table:
    """Entries of one kind, as the program sees them."""

    def __init__(self, name: str, kind: Any, empty: Any, entries: int = TABLE_ENTRIES) -> None:
        self.name, self._kind = name, kind
        self._program = [empty] * entries
        self._clients = [empty] * entries
        self._set: "dict[int, Any]" = {}  # by a scan since the last exchange: its task
        self._assigned: "dict[int, Any]" = {}  # by other threads since then: the value
        self._written: "dict[int, Any]" = {}  # by clients since the last scan began
        self._forced: "dict[int, Any]" = {}
        self.forced: "dict[int, Any]" = {}  # from the next scan on
        self.used: "dict[int, Any]" = {}  # entries that were ever written, and the last task

    def __len__(self) -> int:
        return len(self._program)

    def __getitem__(self, at: Any) -> Any:
        if not self._forced:
            return self._program[at]
        if isinstance(at, int):
            value = self._program[at]  # raises where there is none
            return self._forced.get(at % len(self._program), value)
        shown = list(self._program)
        for place, value in self._forced.items():
            shown[place] = value
        return shown[at]

    def checked(self, at: int, value: Any) -> Any:
        if not isinstance(at, int):
            raise TypeError("%s are set one at a time" % self.name)
        if not 0 <= at < len(self._program):
            raise IndexError("%s end at %d: no %d" % (self.name, len(self._program) - 1, at))
        return self._kind("%s[%d]" % (self.name, at), value)

    def __setitem__(self, at: int, value: Any) -> None:
        value = self.checked(at, value)
        task = scanning.get(_thread.get_ident())
        self._program[at] = value
        if task is None:
            self._assigned[at] = value
        else:
            self._set[at] = task

    def __repr__(self) -> str:
        shown = ["%d: %s" % (at, value) for at, value in enumerate(self[:]) if value]
        return "<%s {%s}>" % (self.name, ", ".join(shown))

    def force(self, at: int, value: Any) -> None:
        """From the next scan on, all read this value, whatever is written."""
        value = self.checked(at, value)
        self.used.setdefault(at, None)
        self.forced = dict(self.forced)  # a scan may begin meanwhile
        self.forced[at] = value
        report_counts()

    def unforce(self, at: Any = None) -> None:
        """From the next scan on, the entry is what was last written. None: so are all."""
        if at is not None and at not in self.forced:
            raise ValueError("%s[%s] is not forced" % (self.name, at))
        self.forced = {} if at is None else {i: self.forced[i] for i in self.forced if i != at}
        report_counts()

    def seen(self, at: int) -> Any:
        return self._forced.get(at, self._clients[at])

    def write(self, at: int, value: Any) -> None:
        """By a client. The caller holds the image's lock."""
        self._clients[at] = self._written[at] = value

    def _give(self) -> None:
        done, self._set = self._set, {}
        if self._assigned:
            assigned, self._assigned = self._assigned, {}
            done = dict.fromkeys(assigned) | done
        self.used.update(done)
        for at in done:
            if at not in self._written:
                self._clients[at] = self._program[at]

    def _take(self) -> None:
        self._give()  # what was set outside of scans, such as first values
        self._forced = self.forced
        for at in self._written:
            self.used[at] = None
            self._program[at] = self._written[at]
        self._written = {}

    def _undo(self) -> None:
        done, self._set = self._set, {}
        for at in done:
            self._restore(at)

    def _restore(self, at: int) -> None:
        # No call, not even of `get`: after one, another thread can run and assign this entry.
        self._program[at] = self._assigned[at] if at in self._assigned else self._clients[at]

    def leave_to_others(self, task: Any) -> None:
        """Takes back what `task` has just set where another one wrote last."""
        for at in [at for at in self._set if self.used.get(at) not in (None, task)]:
            del self._set[at]
            self._restore(at)


class Image:
    """The tables of a plant. Tasks exchange all images of their session."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.coils = Table("coils", bit, False)  # bits that both sides write
        self.signals = Table("signals", bit, False)  # bits that the program writes
        self.registers = Table("registers", word, 0)  # words that both sides write
        self.inputs = Table("inputs", word, 0)  # words that the plant tells: clients write them
        self.outputs = Table("outputs", word, 0)  # words that the program writes
        self.lock = _thread.allocate_lock()  # held for each request of a client, and each exchange
        self.tables = (self.coils, self.signals, self.registers, self.inputs, self.outputs)
        self.blocks: "list[Commands]" = []

    def commands(self, at: int, words: int = 1) -> Commands:
        """Makes the registers from `at` on a block of commands: a sequence number, then `words`
        that are the command. Called again for the same registers it gives the same block."""
        if not (0 <= at and 1 <= words <= 120 and at + words < TABLE_ENTRIES):
            raise ValueError("commands need 1 to 120 words within registers 0 to 999")
        for block in self.blocks:
            if (block.at, block.words) == (at, words):
                return block
            if block.overlaps(at, 1 + words):
                raise ValueError("registers from %d on are a block of commands" % block.at)
        self.blocks.append(Commands(at, words, "%s registers[%d]" % (self.name, at)))
        return self.blocks[-1]

    def take(self) -> None:
        """A scan begins: what clients wrote comes in."""
        with self.lock:
            for table in self.tables:
                table._take()
            for block in self.blocks:
                block.begin()

    def give(self) -> None:
        """A scan has ended: what it wrote goes out."""
        with self.lock:
            for table in self.tables:
                table._give()

    def undo(self) -> None:
        """A scan was broken off: nothing that it wrote goes out."""
        with self.lock:
            for table in self.tables:
                table._undo()
            for block in self.blocks:
                block.undo()


images: "list[Any]" = []  # that tasks exchange, and devices likewise


def _count_forced() -> int:
    return sum(len(table.forced) for image in images for table in image.tables)


count("forced", _count_forced)
