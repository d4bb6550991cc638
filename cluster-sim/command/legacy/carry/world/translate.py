"""Old byte code as a code of this Python, by way of source: its compiler checks all of it.

Python has no jumps. So the pieces stand in their order, and each runs only if NEXT does not lie
behind it: a jump forwards passes over all between. Pieces between a jump backwards and its target
stand in a loop, those of a `try` or `with` in just such a statement. So exceptions, their context
and the end of generators are Python's own. Lines keep their numbers."""

from __future__ import annotations

import ast
import types
import warnings
from typing import Any

from .byte_code import GENERATOR, MORE_ARGUMENTS, MORE_KEYWORDS, Code
from .pieces import CLASS_NAMES, NEXT, PLACEHOLDER, Block, Piece, Pieces, place
from .support import OWN, source_of

CO_ITERABLE_COROUTINE = 0x100
NOT_AWAITED = ("__await__", "__iter__")  # Python refuses such a generator from them


class Source:
    """The body of one function."""

    def __init__(self, pieces: Pieces) -> None:
        self.helper = pieces.helper
        self.lines: list[tuple[int, str]] = []
        self.farthest = 0  # target of the jumps so far
        ordered = sorted(pieces.found.values(), key=lambda piece: piece.at)
        self.loops = {piece.target: piece.at for piece in ordered
                      if piece.target is not None and piece.target <= piece.at}
        self.lay(ordered, 2)

    def add(self, indent: int, line: int, *texts: str) -> None:
        self.lines += [(line, " " * indent + text) for text in texts]

    def lay(self, pieces: list[Piece], indent: int, loop: int | None = None) -> None:
        """Calls itself as deep as statements are nested. `loop`: the one that is open already."""
        at = 0
        while at < len(pieces):
            first, end = pieces[at], at + 1
            begins_loop = first.at in self.loops and first.at != loop
            last = self.loops[first.at] if begins_loop else first.at
            while end < len(pieces) and (pieces[end].at <= last
                                         or len(pieces[end].blocks) > len(first.blocks)):
                end += 1
            entry, inner = pieces[end - 1].at if begins_loop else first.at, indent
            if self.farthest > entry:
                self.add(indent, first.line, f"if {NEXT} <= {entry}:")
                inner += 1
            if begins_loop:
                self.add(inner, first.line, "while True:")
                self.lay(pieces[at:end], inner + 1, first.at)
                self.add(inner + 1, first.line, "break")
            elif first.opens is not None:
                self.lay_block(first, first.opens, pieces[at + 1:end], inner)
            else:
                for line, statement in first.statements or [(first.line, "pass")]:
                    self.add(inner, line, statement)
                self.farthest = max(self.farthest, first.target or 0)
            at = end

    def lay_block(self, first: Piece, block: Block, pieces: list[Piece], indent: int) -> None:
        body = [piece for piece in pieces if not piece.blocks[len(first.blocks)].handles]
        handler, top, line = pieces[len(body):], len(block.stack), first.line
        if block.kind == "except":
            self.add(indent, line, "try:")
            self.lay(body, indent + 1)
            self.add(indent, line, f"except {self.helper('BaseException')} as {place(top)}:",
                     f" {NEXT} = 0")
            self.lay(handler, indent + 1)
        elif block.kind == "finally":
            self.lay_finally(first, body, handler, indent)
        elif block.kind == "async with":
            self.lay_async_with(first, body, place(top), indent)
        elif any(piece.opens and "with" in piece.opens.kind for piece in body):
            # The inner one may raise amid a jump, and this one swallow that.
            self.add(indent, line, f"with {place(top)} as {place(top + 2)}:", " try:")
            self.lay(body, indent + 2)
            self.add(indent, line, f" except: {NEXT} = 0; raise")
        else:
            self.add(indent, line, f"with {place(top)} as {place(top + 2)}:")
            self.lay(body, indent + 1)

    def lay_finally(self, first: Piece, body: list[Piece], handler: list[Piece],
                    indent: int) -> None:
        kept, line, last = f"{OWN}kept{first.at}", first.line, handler[-1].at
        is_left = any((piece.target or 0) > last for piece in handler)
        if is_left:
            self.add(indent, line, "try:")
        inner = indent + is_left
        self.add(inner, line, "try:")
        self.lay(body, inner + 1)
        self.add(inner, line, "finally:", f" {kept} = {NEXT}; {NEXT} = 0")
        self.lay(handler, inner + 1)
        if is_left:
            self.add(inner + 1, line, f"if {NEXT} > {last}: raise {self.helper('Leave')}")
        self.add(inner + 1, line, f"{NEXT} = {kept}")
        if is_left:
            self.add(indent, line, f"except {self.helper('Leave')}: pass")

    def lay_async_with(self, first: Piece, body: list[Piece], manager: str, indent: int) -> None:
        """It has been entered. `leave` is None once it is called."""
        leave, error = f"{OWN}leave{first.at}", f"{OWN}error{first.at}"
        call = f"(yield from {self.helper('delegate')}({manager}(%s)))"
        raised = f"{self.helper('type')}({error}), {error}, {error}.__traceback__"
        self.add(indent, first.line, f"{leave} = {manager}.__aexit__", "try:")
        self.lay(body, indent + 1)
        self.add(indent, first.line,
                 f"except {self.helper('BaseException')} as {error}:",
                 f" {manager} = {leave}; {leave} = None; {NEXT} = 0",
                 f" if not {call % raised}: raise",
                 "finally:",
                 f" if {leave} is not None: {manager} = {leave}; {call % 'None, None, None'}")


def parameters_of(code: Code, shared: int) -> tuple[list[str], str]:
    """The names of its first variables, and what stands in the brackets of its `def`."""
    names = [f"{OWN}shared{number:03}" for number in range(shared)]  # Python sorts them
    names += [name if name.isidentifier() else f"{OWN}argument" for name in code.arguments[shared:]]
    parts = names[shared:code.positional]
    by_keyword = names[code.positional:]
    if code.flags & MORE_ARGUMENTS:
        names.append(f"{OWN}arguments")
        parts.append("*" + names[-1])
    elif by_keyword:
        parts.append("*")
    parts += by_keyword
    if code.flags & MORE_KEYWORDS:
        names.append(f"{OWN}keywords")
        parts.append("**" + names[-1])
    is_class = any(one.name == "store_name" for one in code.instructions)
    return names, CLASS_NAMES if is_class else ", ".join(parts)


def compile_lines(lines: list[tuple[int, str]], file: str) -> types.CodeType:
    """The function within the function that they define."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # of `is 1` and the like
        tree = ast.parse("\n".join(text for _, text in lines))
        for node in ast.walk(tree):
            if hasattr(node, "lineno"):
                line = lines[node.lineno - 1][0]
                vars(node).update(lineno=line, end_lineno=line, col_offset=-1, end_col_offset=-1)
        made = compile(tree, file, "exec", dont_inherit=True)
    for _ in range(2):
        made = next(one for one in made.co_consts if isinstance(one, types.CodeType))
    return made


def translate(code: Code, constants: dict[int, Any], shared: int) -> types.CodeType:
    """`shared`: how many cells it gets. Raises if it is no code, or nested too deeply."""
    variables, parameters = parameters_of(code, shared)
    pieces = Pieces(code, constants, variables, shared)
    body = Source(pieces).lines
    head = [f"def {OWN}outer():", *(f" {name} = None" for name in variables[:shared]),
            f" def {OWN}inner({parameters}):",
            *(f"  nonlocal {name}" for name in variables[:shared]),
            *(f"  global {name}" for name in pieces.assigned_globals),
            *("  " + line for line in source_of(pieces.helpers)),
            f"  {NEXT} = 0",
            *(f"  if False: {name} = None" for name in pieces.variables.values()),
            *(["  if False: yield"] if code.flags & GENERATOR else [])]
    made = compile_lines([(body[0][0], text) for text in head] + body, code.file)
    meant = {PLACEHOLDER + str(number): translate(code.inner[number], constants, cells)
             for number, cells in pieces.inner.items()}
    # The old code does not tell `async def` from a generator, so each is both.
    is_both = code.flags & GENERATOR and code.name not in NOT_AWAITED
    return made.replace(
        co_name=code.name, co_qualname=code.name,
        co_flags=made.co_flags | (CO_ITERABLE_COROUTINE if is_both else 0),
        co_consts=tuple(meant.get(one, one) if type(one) is str else one for one in made.co_consts))
