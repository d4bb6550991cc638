"""Makes the objects of a world without a system in one that has CPython. `eidolon world renew`
brings this package into the new world, and takes it away again; ../carry.c has the steps."""

from __future__ import annotations

import builtins
import sys
import types
from typing import Any

from . import classes, folders, functions, library, things
from .told import Told

OF_EACH_SESSION = ("logging", "random", "unittest", "control")  # modules


class Work:
    def __init__(self) -> None:
        self.told = Told()
        self.take = self.told.take
        self.sessions: dict[int, dict[str, Any]] = {}

    def join(self, number: int, names: dict[str, Any]) -> None:
        """Called in each session, whose names are the object `number`."""
        self.sessions[number] = names

    def make(self, most: int) -> None:
        """Prints `NUMBER WHAT` for the `most` first objects that cannot come, and `- SENTENCE`."""
        instances, make_function = classes.Instances(), functions.Functions().make
        makers: dict[str, things.Maker] = {
            **things.MAKERS, "f": make_function, "c": make_function, "D": folders.make,
            "C": classes.make_class, "K": classes.make_named_tuple_class, "I": instances.make,
            "E": classes.make_exception, "N": find, "M": find}
        fillers: dict[str, things.Filler] = {
            **things.FILLERS, "f": functions.fill, "c": functions.fill, "D": folders.fill,
            "C": classes.fill_class, "I": instances.fill, "E": classes.fill_exception}
        made, root = things.Things(self.told, makers, fillers), vars(builtins)["root"]
        made.give("#0", root)
        for number, names in self.sessions.items():
            made.give(f"#{number}", names)
        for name in folders.join_system(made, root):
            print(f"- the files of root.{name} stay in it, but are not below /{name}, which is the "
                  "system's")
        made.fill_all()
        for number, what in sorted(made.left_out.items())[:most]:
            print(number, " ".join(what.split())[:200])
        if len(made.left_out) > most:
            print(f"-   ... and {len(made.left_out) - most} more")

    def settle(self, number: int) -> None:
        """Called in each session at the end: the modules that it has by name are its own, so that
        `import` gives no second ones."""
        told, names = self.told, self.sessions[number]
        for name, word in told.by_name(told.words(f"#{number}")).items():
            value, kind = names.get(name), told.kind(word)
            if kind in ("N", "M") and value is not None:
                if told.words(word)[0].partition(".")[0] in OF_EACH_SESSION:
                    names[name] = library.find(*told.words(word))
            elif kind == "m" and isinstance(value, types.ModuleType):
                sys.modules.setdefault(value.__name__, value)
            elif kind == "I" and told.library_name(told.words(word)[0]) == "logging.Logger":
                names[name] = library.make_logger(None, names[name])


def find(made: things.Things, word: str, words: list[str]) -> Any:
    return library.find(*words)
