"""Prepares the undo of what a deployment's statements and conversions do to data.

The application's data is recorded only when code is about to run that may change it, so a new
method or constant costs nothing. Other programs continue meanwhile, so their data is never
restored, but named."""

from __future__ import annotations

import ast
import contextlib
from collections.abc import Iterator
from typing import Any

from _sessions import contents, imports, modules, redefinition, revision, state, statements, tree
from _sessions.nodes import NOTHING

ACTIONS = (ast.Call, ast.AugAssign, ast.For, ast.comprehension)


def swap_entry(directory: Any, name: str, old: object, new: object) -> None:
    """Leaves alone what another program has stored since."""
    if tree.look(directory, name) is not old:
        return
    if new is NOTHING:
        tree.drop(directory, name)
    else:
        tree.store(directory, name, new)


class Effects:
    def __init__(self, deployment: Any) -> None:
        self.deployment, self.application = deployment, deployment.application
        self.has_saved = False
        self.actors: list[str] = []  # what has run, and may have written outside the interpreter
        others = set(imports.shared["_sessions.applications"].by_project.values())
        others.discard(self.application)
        deployment.saved.is_foreign = lambda cls: modules.program_of_class(cls) in others

    def save(self) -> None:
        if not self.has_saved and self.deployment.survey is not None:
            self.has_saved = True
            deployment, places = self.deployment, self.deployment.survey.before
            deployment.saved.add(place.value for place in places.values())
            deployment.saved.titles |= {id(place.value): name for name, place in places.items()}
            deployment.swaps[:0] = [(state.swap_place, place, None, place.value, None)
                                    for place in places.values() if place.put]

    def leads_to_data(self, value: object, is_called: bool) -> bool:
        if isinstance(value, type):
            return is_called and modules.program_of_class(value) is self.application
        return not state.is_code(value) and not contents.is_fixed(type(value)) or any(
            function.__globals__.get("__program__") is self.application
            for function in redefinition.functions_behind(value))

    def before_statement(self, node: Any, names: dict[str, Any]) -> None:
        nodes = list(statements.evaluated(node))
        if not any(isinstance(one, ACTIONS) or getattr(one, "decorator_list", None)
                   or type(one) in (ast.Attribute, ast.Subscript) and type(one.ctx) is not ast.Load
                   for one in nodes):
            return
        called = [parts for one in nodes if type(one) is ast.Call
                  for parts in list(statements.read_by(one.func))[:1]]
        read = [*statements.read_by(node), *([name] for name in statements.inputs_of(node))]
        is_active = any(self.leads_to_data(revision.member_at(names.get(first), ".".join(rest)),
                                           [first, *rest] in called) for first, *rest in read)
        if is_active:
            self.save()
        is_declaration = statements.is_definition(node) or ["eidolon", "application"] in called
        if called and not is_declaration and (is_active or not statements.assigned_by([node])):
            self.actors.append(f"line {node.lineno} of {names['__name__']}")

    def before_conversions(self, changes: list[Any]) -> None:
        self.save()
        self.actors += dict.fromkeys(f"{one.new.__qualname__}.__upgrade__" for one in changes)

    # --- `root`

    @contextlib.contextmanager
    def watching(self) -> Iterator[None]:
        tree.watchers[self.deployment.thread] = self
        try:
            yield
        finally:
            del tree.watchers[self.deployment.thread]

    def note_read(self, directory: Any, name: str, value: object) -> None:
        saved = self.deployment.saved
        saved.titles.setdefault(id(value), title_of(directory, name))
        if any(program is self.application for program, _ in modules.origins(value)):
            saved.add([value])
        else:
            saved.watch(value)

    def note_write(self, directory: Any, name: str, new: object) -> None:
        old = tree.look_here(directory, name, False)  # None for a file
        if old is None or any(type(one) is tree.Directory or tree.is_content(one)
                              for one in (old, new)):
            self.deployment.saved.unrestored.append(title_of(directory, name))
        else:
            self.deployment.swaps.append((swap_entry, directory, name, old, new))


def title_of(directory: Any, name: str) -> str:
    return f"root{(directory._path or '/.../').replace('/', '.')}{name}"
