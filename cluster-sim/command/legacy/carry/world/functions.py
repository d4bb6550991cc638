"""Functions and closures: from their file's source if that is there, else translated."""

from __future__ import annotations

import builtins
import operator
import types
from collections.abc import Iterator
from typing import Any

from . import library, sources
from .byte_code import Code
from .things import Things
from .told import Cannot, Told, text_of_word
from .translate import translate

# Functions that these make need nothing of their old insides.
SELF_CONTAINED = ("functools", "operator", "types")


class Function:
    """The words of one."""

    def __init__(self, told: Told, word: str) -> None:
        self.cells: list[str] = []
        if told.kind(word) == "c":
            word, *self.cells = told.words(word)
        if told.kind(word) != "f":
            raise Cannot(f"a function that {told.library_name(word)} has made")
        self.names, self.by_keyword, self.attributes, count, *rest = told.words(word)
        self.defaults, self.code = rest[:int(count)], rest[int(count):]
        self.module = self.names[1:] if self.names[0] == "g" else ""  # of the library


def made_by(told: Told, word: str) -> str:
    """The module of the library that this function is of; empty: none."""
    if told.kind(word) in ("W", "X"):
        word = told.words(word)[0]
    if told.kind(word) == "c":
        word = told.words(word)[0]
    if told.kind(word) == "N":
        return told.words(word)[0]
    return Function(told, word).module if told.kind(word) == "f" else ""


def table_of(words: Iterator[str]) -> dict[int, str]:
    return {int(next(words)): next(words) for _ in range(int(next(words)))}


class Functions:
    def __init__(self) -> None:
        self.codes: dict[tuple[str, int], types.CodeType] = {}  # many closures have the same
        self.files: dict[str, list[types.CodeType]] = {}

    def code_of(self, things: Things, function: Function) -> types.CodeType:
        words, shared = iter(function.code), len(function.cells)
        names = {number: text_of_word(word) for number, word in table_of(words).items()}
        constants = {number: things.need(word) for number, word in table_of(words).items()}
        old, source = Code(words, names), next(words, None)
        if source is not None and source not in self.files:
            self.files[source] = sources.compile_file(things.get(source), old.file)
        found = None if source is None else sources.find(self.files[source], old, shared)
        try:
            return found or translate(old, constants, shared)
        except (SyntaxError, RecursionError) as error:
            why = error.msg if isinstance(error, SyntaxError) else "it is nested too deeply"
            raise Cannot(f"the function {old.name}: {why}") from None

    def make(self, things: Things, word: str, _: list[str]) -> Any:
        function = Function(things.told, word)
        key = " ".join(function.code), len(function.cells)
        if key not in self.codes:
            self.codes[key] = self.code_of(things, function)
        code = self.codes[key]
        if (function.module, code.co_name) == ("contextlib", "make"):
            generator = things.need(things.told.words(function.cells[0])[0])
            return library.find("contextlib", "contextmanager")(generator)
        if function.module == "operator" and "_attribute" in sources.names_in(code):
            paths = things.need(things.told.words(function.cells[0])[0])
            return operator.attrgetter(*([paths] if isinstance(paths, str) else paths))
        if not function.module:
            names = things.need(function.names)
        elif library.is_ours(function.module):
            names = vars(library.find(function.module))
        elif function.module in SELF_CONTAINED:
            names = dict(vars(library.find(function.module)))
        else:
            raise Cannot(f"a function that the module {function.module} has made")
        names.setdefault("__builtins__", builtins)
        return types.FunctionType(code, names, None, None, tuple(map(things.get, function.cells)))


def fill(things: Things, made: Any, word: str) -> None:
    if not isinstance(made, types.FunctionType):  # the library has made it
        return
    function = Function(things.told, word)
    made.__kwdefaults__ = things.get(function.by_keyword)
    if not function.module:  # its names were empty when it was made
        things.at_end.append(lambda: setattr(
            made, "__module__", made.__module__ or made.__globals__.get("__name__")))
    if function.attributes != "-":
        for name, value in things.pairs(word, things.told.each(function.attributes)):
            setattr(made, name, value)
    made.__defaults__ = tuple(things.all(function.defaults)) or None
