"""Turns byte code into pieces of Python source, each of which runs from its first line to its last.

Each place of the old machine's stack is a variable. A value waits on the stack as the text of its
expression, until a statement or the end of the piece comes: then all that wait are assigned, from
the bottom up. So all is computed once, in the order that it had.

A jump assigns its target to the variable NEXT. translate.py puts the pieces together."""

from __future__ import annotations

import math
from typing import Any, NamedTuple

from .byte_code import Code, Instruction
from .support import OWN

NEXT, CLASS_NAMES = OWN + "next_piece", OWN + "class_names"
PLACEHOLDER = "\0" + OWN  # of the code of a function in it
DEPTH_MAX = 24  # of one expression; the compiler takes 200 brackets
ITERATOR_PLACES = 4  # on the stack; the iterator is in the second

UNARY = ("+", "-", "~", "not ")
COMPARISONS = ("<", ">", "==", "<=", ">=", "!=", "in", "is")
ARITHMETIC = ("|", "^", "&", "<<", ">>", "+", "-", "*", "@", "//", "/", "%", "**")
BINARY = (*COMPARISONS, "matches", *(sign + "=" for sign in ARITHMETIC), *ARITHMETIC)
SETUPS = ("setup_with", "setup_except", "setup_finally")
JUMPS = ("unwind_jump", "jump", "jump_if_true", "jump_if_false", "or", "and", "pop_except_jump",
         "for")


class Value(NamedTuple):
    text: str
    constant: Any = None  # the name of a keyword; which arguments have a star
    depth: int = 0


NULL = Value("")


class Block(NamedTuple):
    """A `try` or `with` that is open."""
    kind: str  # except, finally, with, async with
    setup: int
    handler: int
    after: int  # of both kinds of `with`, whose handlers are not translated
    stack: tuple[Value, ...]  # without what is its own
    handles: bool = False


class Piece:
    def __init__(self, at: int, stack: tuple[Value, ...], blocks: tuple[Block, ...]) -> None:
        self.at, self.stack, self.blocks = at, stack, blocks
        self.line = 1
        self.statements: list[tuple[int, str]] = []  # each with its line
        self.target: int | None = None  # of the jump at its end
        self.opens: Block | None = None  # then it has no statements


def place(number: int) -> str:
    return f"{OWN}stack{number}"


def literal(value: Any) -> str:
    if type(value) is tuple:
        return "(" + "".join(literal(item) + "," for item in value) + ")"
    if type(value) is float and not math.isfinite(value):
        return f"({value})".replace("inf", "1e999").replace("nan", "1e999 * 0")
    if type(value) is complex:
        return f"({literal(value.real)} + {literal(value.imag)} * 1j)"
    if type(value) is int:
        return f"({value:#x})"
    if value is None or type(value) in (bool, float, str, bytes):
        return f"({value!r})"
    if value is ...:
        return "(...)"
    raise ValueError(f"its code has a constant of the type {type(value).__name__}")


class Pieces:
    """All that can be reached in one code. `variables`: the names of its first ones."""

    def __init__(self, code: Code, constants: dict[int, Any], variables: list[str],
                 shared: int) -> None:
        self.code, self.constants = code, constants
        self.variables = dict(enumerate(variables))
        self.cells = code.cells | set(range(shared))
        self.helpers: set[str] = set()
        self.inner: dict[int, int] = {}  # the functions that it makes, and the cells of each
        self.assigned_globals: set[str] = set()
        self.by_place = {one.at: one for one in code.instructions}
        self.begins = {one.number for one in code.instructions if one.name in JUMPS + SETUPS}
        self.begins |= {one.at for one in code.instructions if one.name in SETUPS}
        self.piece = Piece(code.instructions[0].at, (), ())
        self.found = {self.piece.at: self.piece}
        self.waiting = [self.piece]
        self.stack: list[Value] = []
        self.line = 1
        while self.waiting:
            self.write_piece(self.waiting.pop())

    def write_piece(self, piece: Piece) -> None:
        self.piece, self.stack = piece, list(piece.stack)
        one = self.by_place[piece.at]
        piece.line = one.line
        while True:
            self.line = one.line
            if getattr(self, "do_" + one.name)(one):  # it has ended the piece
                return
            if one.end in self.begins:
                self.go_on(one.end)
                return
            one = self.by_place[one.end]

    # --- The stack

    def helper(self, name: str) -> str:
        self.helpers.add(name)
        return OWN + name

    def variable(self, number: int) -> str:
        return self.variables.setdefault(number, f"{OWN}variable{number}")

    def take(self, count: int) -> list[Value]:
        return [self.stack.pop() for _ in range(count)][::-1]

    def push(self, text: str, *parts: Value) -> None:
        depth = 1 + max((part.depth for part in parts), default=0)
        self.stack.append(Value(text, None, depth))
        if depth > DEPTH_MAX:
            self.settle()

    def push_constant(self, value: Any) -> None:
        self.stack.append(Value(literal(value), value))

    def push_places(self, count: int) -> list[str]:
        """For a statement that assigns them."""
        self.settle()
        names = [place(len(self.stack) + at) for at in range(count)]
        self.stack += map(Value, names)
        return names

    def compute(self, count: int, form: str, *texts: str) -> None:
        """`form` names the values that it takes in their order, and `texts` behind them."""
        parts = self.take(count)
        self.push(form.format(*(part.text for part in parts), *texts), *parts)

    def settle(self) -> None:
        for number, value in enumerate(self.stack):
            if value is not NULL and value.text != place(number):
                self.piece.statements.append((self.line, f"{place(number)} = {value.text}"))
                self.stack[number] = Value(place(number), value.constant)

    def state(self, statement: str) -> None:
        self.settle()
        self.piece.statements.append((self.line, statement))

    def store(self, target: str) -> None:
        value = self.stack.pop()
        self.state(f"del {target}" if value is NULL else f"{target} = {value.text}")

    def rearrange(self, count: int, order: tuple[int, ...]) -> None:
        self.settle()
        before = self.take(count)
        after = [before[at] for at in order]
        first = len(self.stack)
        self.stack += [value if value is NULL else Value(place(first + at), value.constant)
                       for at, value in enumerate(after)]
        moves = [(new.text, old.text) for new, old in zip(self.stack[first:], after) if new != old]
        if moves:
            targets, sources = zip(*moves)
            self.state(f"{', '.join(targets)} = {', '.join(sources)}")

    # --- Values and names

    def do_false(self, one: Instruction) -> None:
        self.push_constant({"false": False, "none": None, "true": True}[one.name])

    do_none = do_true = do_false

    def do_null(self, one: Instruction) -> None:
        self.stack.append(NULL)

    def do_number(self, one: Instruction) -> None:
        self.push_constant(one.number)

    def do_text(self, one: Instruction) -> None:
        self.push_constant(one.text)

    def do_constant(self, one: Instruction) -> None:
        self.push_constant(self.constants[one.number])

    def do_load_fast(self, one: Instruction) -> None:
        name = self.variable(one.number)
        self.push(f"(lambda: {name}).__closure__[0]" if one.number in self.cells else name)

    def do_load_cell(self, one: Instruction) -> None:
        self.push(self.variable(one.number))

    def do_store_fast(self, one: Instruction) -> None:
        self.store(self.variable(one.number))

    def do_delete_fast(self, one: Instruction) -> None:
        self.state(f"del {self.variable(one.number)}")

    def do_load_global(self, one: Instruction) -> None:
        self.push(one.text)

    def do_store_global(self, one: Instruction) -> None:
        self.assigned_globals.add(one.text)
        self.store(one.text)

    def do_delete_global(self, one: Instruction) -> None:
        self.stack.append(NULL)
        self.do_store_global(one)

    def do_load_name(self, one: Instruction) -> None:
        self.push(f"({CLASS_NAMES}[{one.text!r}] if {one.text!r} in {CLASS_NAMES} "
                  f"else {one.text})")

    def do_store_name(self, one: Instruction) -> None:
        self.store(f"{CLASS_NAMES}[{one.text!r}]")

    def do_delete_name(self, one: Instruction) -> None:
        self.state(f"del {CLASS_NAMES}[{one.text!r}]")

    def do_load_attribute(self, one: Instruction) -> None:
        self.compute(1, "{}.{}", one.text)

    def do_store_attribute(self, one: Instruction) -> None:
        self.store(f"{self.stack.pop().text}.{one.text}")

    def do_load_item(self, one: Instruction) -> None:
        self.compute(2, "{}[{}]")

    def do_store_item(self, one: Instruction) -> None:
        holder, key = self.take(2)
        self.store(f"{holder.text}[{key.text}]")

    def do_import_name(self, one: Instruction) -> None:
        level, wanted = self.take(2)
        self.push(f"{self.helper('__import__')}({one.text!r}, {self.helper('globals')}, None, "
                  f"{wanted.text}, {level.text})")

    def do_import_from(self, one: Instruction) -> None:
        self.settle()
        self.push(f"{self.helper('import_from')}({self.stack[-1].text}, {one.text!r})")

    def do_duplicate(self, one: Instruction) -> None:
        self.settle()
        self.stack += self.stack[-1:] if one.name == "duplicate" else self.stack[-2:]

    do_duplicate_two = do_duplicate

    def do_pop(self, one: Instruction) -> None:
        value = self.stack.pop()
        if value.depth:
            self.state(value.text)

    def do_rotate_two(self, one: Instruction) -> None:
        self.rearrange(2, (1, 0))

    def do_rotate_three(self, one: Instruction) -> None:
        self.rearrange(3, (2, 0, 1))

    # --- Operators and containers

    def do_unary(self, one: Instruction) -> None:
        self.compute(1, "({1}{0})", UNARY[one.number])

    def do_binary(self, one: Instruction) -> None:
        sign = BINARY[one.number]
        if sign == "matches":
            self.compute(2, "{2}({0}, {1})", self.helper("isinstance"))
        elif sign in COMPARISONS or sign in ARITHMETIC:
            self.compute(2, "({0} {2} {1})", sign)
        else:
            right = self.stack.pop()
            self.state(f"{place(len(self.stack) - 1)} {sign} {right.text}")

    def do_tuple(self, one: Instruction) -> None:
        form = {"tuple": "(%s)", "list": "[%s]", "set": "{{%s}}"}[one.name]
        self.compute(one.number, form % ("{}," * one.number or "*()," * (one.name == "set")))

    do_list = do_set = do_tuple

    def do_dict(self, one: Instruction) -> None:
        self.push("{}")

    def do_slice(self, one: Instruction) -> None:
        self.compute(one.number, self.helper("slice") + "(" + "{}," * one.number + ")")

    def do_store_pair(self, one: Instruction) -> None:
        key = self.stack.pop()
        self.store(f"{place(len(self.stack) - 2)}[{key.text}]")

    def do_store_comprehension(self, one: Instruction) -> None:
        holder = place(len(self.stack) - 1 - (one.number >> 2))
        last = self.stack.pop().text
        if one.number & 3 == 1:
            self.store(f"{holder}[{last}]")
        else:
            self.state(f"{holder}.{'add' if one.number & 3 else 'append'}({last})")

    def do_unpack(self, one: Instruction) -> None:
        whole = self.stack.pop()
        self.state(f"[{', '.join(self.push_places(one.number)[::-1])}] = {whole.text}")

    def do_unpack_around(self, one: Instruction) -> None:
        whole, before = self.stack.pop(), one.number & 255
        names = self.push_places(before + 1 + (one.number >> 8 & 255))[::-1]
        names[before] = "*" + names[before]
        self.state(f"[{', '.join(names)}] = {whole.text}")

    # --- Functions and calls

    def do_function(self, one: Instruction) -> None:
        self.inner[one.number] = one.extra
        missing = [] if one.name.endswith("_with_defaults") else [NULL, NULL]
        parts = missing + self.take(2 - len(missing) + one.extra)
        defaults, by_keyword, *cells = (part.text or "None" for part in parts)
        self.push(f"{self.helper('make_function')}({PLACEHOLDER + str(one.number)!r}, "
                  f"{self.helper('globals')}, {defaults}, {by_keyword}, "
                  f"({''.join(cell + ',' for cell in cells)}))", *parts)

    do_function_with_defaults = do_closure = do_closure_with_defaults = do_function

    def do_build_class(self, one: Instruction) -> None:
        self.push(self.helper("build_class"))

    def do_load_method(self, one: Instruction) -> None:
        self.compute(1, "{}.{}", one.text)
        self.stack.append(NULL)

    def do_load_super_method(self, one: Instruction) -> None:
        self.compute(3, "{}({}, {})")
        self.do_load_method(one)

    def do_call(self, one: Instruction) -> None:
        stars = self.stack.pop().constant if one.name.endswith("_with_stars") else 0
        pairs = self.take(2 * (one.number >> 8 & 255))
        positional = self.take(one.number & 255)
        called = self.take(2 if "method" in one.name else 1)[0]
        texts = ["*" * (stars >> at & 1) + value.text for at, value in enumerate(positional)]
        texts += [f"**{value.text}" if name is NULL else f"{name.constant}={value.text}"
                  for name, value in zip(pairs[::2], pairs[1::2])]
        self.push(f"{called.text}({', '.join(texts)})", called, *positional, *pairs)

    do_call_with_stars = do_call_method = do_call_method_with_stars = do_call

    def do_yield(self, one: Instruction) -> None:
        self.compute(1, "(yield {})")

    def do_yield_from(self, one: Instruction) -> None:
        self.stack.pop()
        self.compute(1, "(yield from {1}({0}))", self.helper("delegate"))

    def do_iterator(self, one: Instruction) -> None:
        following = self.by_place[one.end]
        if following.name != "none" or self.by_place[following.end].name != "yield_from":
            self.compute(1, "{1}({0})", self.helper("iter"))

    def do_iterator_on_stack(self, one: Instruction) -> None:
        self.stack.insert(-1, NULL)
        self.compute(1, "{1}({0})", self.helper("iter"))
        self.stack += [NULL] * (ITERATOR_PLACES - 2)

    # --- What ends a piece

    def reach(self, at: int, stack: tuple[Value, ...], blocks: tuple[Block, ...]) -> int:
        """Returns where it goes on. The first to reach a place says what is open there."""
        if blocks and blocks[-1].handler <= at < blocks[-1].after:
            return blocks[-1].after
        if at not in self.found:
            self.found[at] = Piece(at, stack, blocks)
            self.waiting.append(self.found[at])
        return at

    def go_on(self, at: int) -> bool:
        self.settle()
        self.reach(at, tuple(self.stack), self.piece.blocks)
        return True

    def jump(self, one: Instruction, condition: str = "", kept: int | None = None,
             closed: int = 0) -> bool:
        """There the stack has `kept` values, and `closed` blocks are open no more."""
        self.settle()
        blocks = self.piece.blocks[:len(self.piece.blocks) - closed]
        self.piece.target = target = self.reach(one.number, tuple(self.stack[:kept]), blocks)
        statement = f"{NEXT} = {target}" + ("; continue" if target <= one.at else "")
        self.state(f"if {condition}: {statement}" if condition else statement)
        return True

    def do_jump(self, one: Instruction) -> bool:
        return self.jump(one)

    def do_jump_if_true(self, one: Instruction) -> bool:
        self.jump(one, ("" if one.name == "jump_if_true" else "not ") + self.stack.pop().text)
        return self.go_on(one.end)

    do_jump_if_false = do_jump_if_true

    def do_or(self, one: Instruction) -> bool:
        self.jump(one, ("" if one.name == "or" else "not ") + place(len(self.stack) - 1))
        self.stack.pop()
        return self.go_on(one.end)

    do_and = do_or

    def do_for(self, one: Instruction) -> bool:
        kept, end = len(self.stack) - ITERATOR_PLACES, self.helper("end")
        self.push(f"{self.helper('next')}({place(kept + 1)}, {end})")
        self.jump(one, f"{place(len(self.stack) - 1)} is {end}", kept)
        return self.go_on(one.end)

    def do_pop_except_jump(self, one: Instruction) -> bool:
        return self.jump(one, closed=1)

    def do_unwind_jump(self, one: Instruction) -> bool:
        closed = one.extra & 127
        kept = len(self.piece.blocks[-closed].stack) - (ITERATOR_PLACES if one.extra & 128 else 0)
        return self.jump(one, kept=kept, closed=closed)

    def do_setup_except(self, one: Instruction) -> bool:
        kind = one.name.removeprefix("setup_")
        if kind == "finally" and self.by_place[one.number].name == "duplicate":
            return self.do_setup_with(one, "async with")
        block = self.piece.opens = Block(kind, one.at, one.number, 0, tuple(self.stack))
        caught = Value(place(len(self.stack))) if kind == "except" else NULL
        self.reach(one.number, (*block.stack, caught),
                   (*self.piece.blocks, block._replace(handles=True)))
        self.reach(one.end, block.stack, (*self.piece.blocks, block))
        return True

    do_setup_finally = do_setup_except

    def do_setup_with(self, one: Instruction, kind: str = "with") -> bool:
        last = self.by_place[one.number]
        while last.name != "end_finally":
            last = self.by_place[last.end]
        block = self.piece.opens = Block(kind, one.at, one.number, last.end, tuple(self.stack[:-1]))
        self.reach(block.after, block.stack, self.piece.blocks)
        if kind == "with":
            self.stack[-1:] = [NULL, NULL, Value(place(len(self.stack) + 1))]
        self.reach(one.end, tuple(self.stack), (*self.piece.blocks, block))
        return True

    def do_end_finally(self, one: Instruction) -> bool:
        *outer, block = self.piece.blocks
        if block.kind == "except":
            return self.do_raise_again(one)
        self.reach(one.end, block.stack, tuple(outer))
        return True

    def do_return(self, one: Instruction) -> bool:
        self.state(f"{one.name} {self.stack.pop().text}")
        return True

    do_raise = do_return

    def do_raise_again(self, one: Instruction) -> bool:
        self.state("raise")
        return True

    def do_raise_from(self, one: Instruction) -> bool:
        error, cause = self.take(2)
        self.state(f"raise {error.text} from {cause.text}")
        return True
