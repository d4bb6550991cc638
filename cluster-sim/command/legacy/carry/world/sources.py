"""A function anew from the source of its file.

The old world has compiled that source once more, and has found the function in it as it is. What
is asked here is whether this Python makes the same of it."""

from __future__ import annotations

import __future__
import types
import warnings
from collections.abc import Iterator

from .byte_code import Code

# The old compiler makes no names of these.
UNNAMED = {"range", "__doc__", "__annotations__"}


def codes_in(code: types.CodeType) -> Iterator[types.CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from codes_in(constant)


def names_in(code: types.CodeType) -> set[str]:
    return {name for one in codes_in(code) for name in one.co_names}


def compile_file(text: str | bytes, file: str) -> list[types.CodeType]:
    """All codes in it; none if this Python does not take it. Annotations were never evaluated."""
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            flags = __future__.annotations.compiler_flag
            return list(codes_in(compile(text, file, "exec", flags, dont_inherit=True)))
    except (SyntaxError, ValueError):
        return []


def stands_at(made: types.CodeType, line: int) -> bool:
    ends = (end for _, end, _, _ in made.co_positions() if end is not None)
    return made.co_firstlineno <= line <= max(ends)


def find(codes: list[types.CodeType], old: Code, shared: int) -> types.CodeType | None:
    """None: it has to be translated. So it is where
    - several functions of that name have its line,
    - it shares more than one variable with others, as the old world does not know their names,
    - it needs names that the old one did not: of a `const`, `_Class__name`, `utime`."""
    line = old.instructions[-1].line
    found = [made for made in codes if made.co_name == old.name and stands_at(made, line)]
    if len(found) != 1 or shared > 1 or len(found[0].co_freevars) != shared:
        return None
    made = found[0]
    arguments = made.co_varnames[:made.co_argcount + made.co_kwonlyargcount]
    old_names = {one.text for one in old.all_instructions()}
    is_same = set(arguments) == set(old.arguments[shared:])
    return made if is_same and names_in(made) <= old_names | UNNAMED else None
