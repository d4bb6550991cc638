"""A source file as statements that can be compared, and run one at a time."""

from __future__ import annotations
import __future__

import ast
import collections
import dis
import functools
from collections.abc import Iterable, Iterator
from types import CodeType
from typing import Any

import _world

FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
IMPORTS = (ast.Import, ast.ImportFrom)
FUTURE_FLAGS = sum(getattr(__future__, name).compiler_flag for name in __future__.all_feature_names
                   if name != "nested_scopes")
# New code for these concerns the instances, so it is a change of their class.
OF_INSTANCES = ("__upgrade__", "__hash__", "__eq__")
# Calls that complete the definition of a pydantic model.
COMPLETIONS = ("update_forward_refs", "model_rebuild")
MAIN_TESTS = ("__name__ == '__main__'", "'__main__' == __name__")


def shape_of(node: Any, is_whole: bool = False) -> Any:
    """Equal for equal text; unless `is_whole`, also if functions differ in their bodies.

    Recurses as deep as the syntax tree."""
    if type(node) is list:
        return tuple(shape_of(one, is_whole) for one in node)
    if not isinstance(node, ast.AST):
        return repr(node)
    is_whole = is_whole or type(node) is ast.ClassDef and any(
        "__keep__" in bound_by(one) for one in node.body)
    skips_body = not is_whole and isinstance(node, FUNCTIONS) and node.name not in OF_INSTANCES
    return type(node), *(shape_of(value, is_whole) for field, value in ast.iter_fields(node)
                         if field != "body" or not skips_body)


def without_annotation(node: Any) -> Any:
    """An annotation makes no difference to an assignment."""
    is_annotated = type(node) is ast.AnnAssign and node.value is not None
    return ast.Assign([node.target], node.value, None) if is_annotated else node


def effect_of(node: Any) -> Any:
    return shape_of(without_annotation(node))


def evaluated(node: Any, enters_classes: bool = True) -> Iterator[Any]:
    """The nodes that run with this one, in order: not the bodies or annotations of functions."""
    waiting = [node]
    while waiting:
        yield (one := waiting.pop())
        parts: list[Any] = list(ast.iter_child_nodes(one))
        if isinstance(one, (*FUNCTIONS, ast.Lambda)):
            parts = [*getattr(one, "decorator_list", ()), *one.args.defaults,
                     *filter(None, one.args.kw_defaults)]
        elif type(one) is ast.ClassDef and not enters_classes:
            parts = []
        waiting += reversed(parts)


def bound_by(node: Any) -> set[str]:
    """The names that a statement assigns in its own scope. `*` is any name."""
    found: set[str] = set()
    assigned: list[Any] = []
    skipped: set[Any] = set()
    for one in evaluated(node, enters_classes=False):
        if type(one) is ast.comprehension:
            skipped.update(ast.walk(one.target))
        elif type(one) is ast.AnnAssign and one.value is None:
            skipped.add(one.target)
        elif type(one) is ast.Name and type(one.ctx) is not ast.Load:
            assigned.append(one)
        elif type(one) is ast.alias:
            found.add(one.asname or one.name.partition(".")[0])
        elif isinstance(one, (*FUNCTIONS, ast.ClassDef)):
            found.add(one.name)
    return found | {one.id for one in assigned if one not in skipped}


def bound_by_all(nodes: Iterable[Any]) -> set[str]:
    return set().union(*map(bound_by, nodes))


def assigned_by(nodes: list[Any]) -> set[str]:
    return bound_by_all(node for node in nodes if type(node) in (ast.Assign, ast.AnnAssign))


def imported_names(nodes: list[Any]) -> set[str]:
    return bound_by_all(node for node in nodes if type(node) in IMPORTS)


def mangled(names: Iterable[str], cls: type) -> set[str]:
    """As the body of this class stores them."""
    prefix = "_" + cls.__name__.lstrip("_")
    return {prefix + name if name[:2] == "__" != name[-2:] else name for name in names}


def read_by(node: Any) -> Iterator[list[str]]:
    """The dotted names that a statement reads when it runs."""
    for one in evaluated(node):
        parts: list[str] = []
        while type(one) is ast.Attribute:
            parts, one = [one.attr, *parts], one.value
        if type(one) is ast.Name and type(one.ctx) is ast.Load:
            yield [one.id, *parts]


def inputs_of(node: Any) -> set[str]:
    """The variables on which its result depends."""
    updated = bound_by(node) if type(node) is ast.AugAssign else set()
    return updated | {name for name, *_ in read_by(without_annotation(node))}


def is_definition(node: Any) -> bool:
    return any(type(one) is ast.ClassDef or type(one) is ast.Attribute and one.attr in COMPLETIONS
               for one in evaluated(node))


def is_main_guard(node: Any) -> bool:
    """Whether it does nothing in an import."""
    return type(node) is ast.If and not node.orelse and (
        ast.unparse(node.test).startswith(MAIN_TESTS) and " or " not in ast.unparse(node.test))


def is_print(node: Any) -> bool:
    return type(node) is ast.Expr and type(node.value) is ast.Call and (
        ast.unparse(node.value.func) == "print")


def functions_in(nodes: Iterable[Any]) -> list[Any]:
    return [one for node in nodes for one in evaluated(node) if isinstance(one, FUNCTIONS)]


def decorated_like(function: Any, functions: list[Any]) -> list[Any]:
    return [one for one in functions
            if shape_of(one.decorator_list) == shape_of(function.decorator_list)]


def first_line(node: Any) -> int:
    return int(min(one.lineno for one in (node, *getattr(node, "decorator_list", ()))))


def pair(old: list[Any], new: list[Any]) -> dict[Any, Any]:
    """Maps each new statement to an old one with the same effect, if there is one."""
    by_effect = collections.defaultdict(list)
    for node in reversed(old):
        by_effect[effect_of(node)].append(node)
    return {node: same.pop() for node in new if (same := by_effect.get(effect_of(node)))}


def unchanged_names(old: list[Any], new: list[Any]) -> set[str]:
    """Those that the same statements assign in both."""
    pairs = pair(old, new)
    others = [*(set(old) - set(pairs.values())), *(set(new) - set(pairs))]
    return bound_by_all(pairs) - bound_by_all(others)


def class_body(nodes: list[Any], qualified_name: str) -> list[Any]:
    """Of the last definition of that class; empty if there is none."""
    for name in qualified_name.split("."):
        bodies = [one.body for node in nodes for one in evaluated(node, enters_classes=False)
                  if type(one) is ast.ClassDef and one.name == name]
        nodes = bodies[-1] if bodies else []
    return nodes


def with_nested(codes: Iterable[CodeType]) -> list[CodeType]:
    found = list(codes)
    for code in found:
        found += [one for one in code.co_consts if type(one) is CodeType]
    return found


class File:
    def __init__(self, path: str, text: bytes) -> None:
        """Raises SyntaxError."""
        self.path, self.text = path, text
        self.code = _world.keep_source(compile(text, path, "exec", dont_inherit=True), text)
        self.nodes: list[Any] = ast.parse(text, path).body
        self.module_nodes = [node for node in self.nodes if not is_main_guard(node)]

    def run(self, nodes: list[Any], names: dict[str, Any]) -> None:
        exec(self.compile(nodes), names)

    def compile(self, nodes: list[Any]) -> CodeType:
        if nodes[:1] != self.nodes[:1]:  # a string there is no docstring
            nodes = [ast.Pass(lineno=1, col_offset=0), *(
                node for node in nodes if getattr(node, "module", None) != "__future__")]
        code = compile(ast.Module(nodes, []), self.path, "exec", dont_inherit=True,
                       flags=self.code.co_flags & FUTURE_FLAGS)
        return _world.keep_source(code, self.text)  # type: ignore[no-any-return]

    @functools.cached_property
    def codes(self) -> dict[tuple[int, str], CodeType]:
        """Of all functions and classes, by first line and name."""
        return {(code.co_firstlineno, code.co_name): code for code in with_nested([self.code])}

    @functools.cached_property
    def functions(self) -> dict[str, list[Any]]:
        """By qualified name, without those inside functions."""
        found = collections.defaultdict(list)
        for function in functions_in(self.nodes):
            if (code := self.code_of(function)) is not None:
                found[code.co_qualname].append(function)
        return dict(found)

    @functools.cached_property
    def scopes(self) -> set[str]:
        """The qualified names of its classes and functions, and an empty one for the module."""
        return {"", *(code.co_qualname for code in self.codes.values())}

    def code_of(self, function: Any) -> CodeType | None:
        """None: the compiler has dropped it, as below `if False`."""
        return self.codes.get((first_line(function), function.name))

    def globals_of_functions(self, nodes: list[Any], operation: str) -> set[str]:
        """`operation`: the end of the name of the instructions that count."""
        codes = with_nested(filter(None, map(self.code_of, functions_in(nodes))))
        return {step.argval for code in codes for step in dis.get_instructions(code)
                if step.opname.endswith(operation)}

    def globals_used_by(self, node: Any) -> set[str]:
        """When it runs, and when its functions do."""
        of_lambdas = {name.id for one in evaluated(node) if type(one) is ast.Lambda
                      for name in ast.walk(one) if type(name) is ast.Name}
        of_annotations = {name.id for function in functions_in([node])
                          for part in (function.args, function.returns) if part
                          for name in ast.walk(part) if type(name) is ast.Name}
        of_functions = self.globals_of_functions([node], "_GLOBAL")
        return {name for name, *_ in read_by(node)} | of_lambdas | of_annotations | of_functions

    def needed_by_classes(self, nodes: list[Any]) -> tuple[set[Any], set[str]]:
        """Those of `nodes` that define a class, or assign what such a statement uses; and the
        names that they use or assign."""
        found: set[Any] = set()
        names: set[str] = set()
        more = list(filter(is_definition, nodes))
        while more:
            found.update(more)
            names.update(*map(self.globals_used_by, more), *map(bound_by, more))
            more = [node for node in nodes if node not in found and bound_by(node) & {"*", *names}]
        return found, names
