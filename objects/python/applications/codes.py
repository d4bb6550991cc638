"""Code objects move as their source, which the other Python compiles again (../sources.h).

The source is first compiled where the code leaves. Only if that gives the same code does it take
the place of the byte code. Pickles name `compiled` and `pick`, so these never change."""

from __future__ import annotations

import ast
import contextlib
import dis
import functools
import os
import types
import weakref
from collections.abc import Iterator
from types import CodeType
from typing import Any

import _world

from _sessions import classes, modules, revision, statements, wishes

MODULE = "<module>"

Places = dict[tuple[str, int], dict[Any, CodeType]]  # by name and first line, then by position
known_places: dict[int, tuple[Places, object]] = {}  # by the id of a compiled source


def compiled(text: str | bytes, file: str, mode: str, flags: int) -> CodeType:
    code = compile(text, file, mode, flags | ast.PyCF_ALLOW_TOP_LEVEL_AWAIT, dont_inherit=True)
    return _world.keep_source(code, text)  # type: ignore[no-any-return]


def places_in(whole: CodeType) -> Places:
    """Read once for all its functions, and kept while it lives."""
    key, indexes = id(whole), known_places
    if key not in indexes:
        places: Places = {}
        for parent in statements.with_nested([whole]):
            has_code = CodeType in map(type, parent.co_consts)
            for step in dis.get_instructions(parent) if has_code else ():
                if step.positions and type(one := step.argval) is CodeType:
                    at = step.positions.lineno, step.positions.col_offset
                    places.setdefault((one.co_name, one.co_firstlineno), {})[at] = one
        indexes[key] = places, weakref.ref(whole, lambda _: indexes.pop(key, None))
    return indexes[key][0]


def namesakes(whole: CodeType, name: str, line: int) -> list[CodeType]:
    """From left to right, since versions differ in how they nest and order their constants."""
    if name == MODULE:
        return [whole]
    found = places_in(whole).get((name, line), {})
    return [found[at] for at in sorted(found)]


def pick(whole: CodeType, name: str, line: int, index: int, outline: list[Any]) -> CodeType:
    found = namesakes(whole, name, line)
    if outline_of(found) != outline:
        raise ImportError(f"this Python compiles line {line} of {whole.co_filename} differently")
    return found[index]


def outline_of(found: list[CodeType]) -> list[Any]:
    return [revision.signature_of(one)[1:] for one in found]


def behaviour_of(code: CodeType) -> list[Any]:
    nested = statements.with_nested([code])
    return [outline_of(nested), *map(classes.instructions_of, nested)]


def texts_for(code: CodeType) -> Iterator[str | bytes | None]:
    """Those that it may be of. A library's code has kept none, nor has byte code."""
    file = code.co_filename
    yield _world.source_of(code)
    for program in list(modules.all_programs):
        yield from (one[1] for one in (program.script, *program.sources.values())
                    if one and one[0] == file)
    if os.path.isfile(file):
        yield wishes.text_of(file)
    is_frozen = file.startswith("<frozen ")
    name = file[8:-1].replace(".", "/") + ".py" if is_frozen else file.partition(".zip/")[2]
    with contextlib.suppress(OSError):
        yield name and vars(types)["__loader__"].get_data(name)  # the standard library's archive


class Whole:
    """Stands for a compiled source, so that a pickle has that once."""

    def __init__(self, *arguments: Any) -> None:
        self.arguments, self.code = arguments, None
        with contextlib.suppress(SyntaxError, ValueError):
            self.code = compiled(*arguments)

    def __reduce__(self) -> tuple[Any, ...]:
        return compiled, self.arguments


whole_of = functools.cache(Whole)  # only in a temporary copy of the world


def of_code(code: CodeType) -> tuple[Any, ...] | None:
    """For a pickler. None: it has no source."""
    name, line = code.co_name, code.co_firstlineno
    for text in filter(None, texts_for(code)):
        for mode in ("exec", "eval", "single") if name == MODULE else ("exec",):
            whole = whole_of(text, code.co_filename, mode, code.co_flags & statements.FUTURE_FLAGS)
            found = namesakes(whole.code, name, line) if whole.code else []
            same = [one for one in found if one == code] or [
                one for one in found if behaviour_of(one) == behaviour_of(code)]
            if same:
                return pick, (whole, name, line, found.index(same[0]), outline_of(found))
    return None
