"""Moves the objects of an application's other copies to its own classes.

A *copy* is its code as a session has imported it before the project was an application, or as it
has come with restored or imported objects. Byte code of an earlier release has no source."""

from __future__ import annotations

import ast
import dis
import gc
import itertools
import sys
from collections.abc import Iterator
from types import FunctionType, ModuleType
from typing import Any

from _sessions import heap, modules, redefinition, revision, snapshot, statements, update
from _sessions.heap import MISSING, Private
from _sessions.statements import File


def own_functions(cls: type) -> list[Any]:
    return [function for value in list(vars(cls).values())
            for function in redefinition.functions_behind(value)
            if function.__globals__.get("__name__", function.__module__) == cls.__module__]


def module_for(cls: type, sources: dict[str, Any], scripts: set[str]) -> str | None:
    """The application's module of which this class may be a copy."""
    name = vars(cls).get("__module__")
    candidates = scripts if name == "__main__" else {name}
    if sources.keys().isdisjoint(candidates) or cls in update.retired:
        return None
    program = modules.program_of_class(cls)
    if program is not None and "__program__" not in vars(cls) and name != "__main__" and (
            not vars(cls).get("_is_protocol")):
        return None  # its import has not ended
    files = {function.__code__.co_filename for function in own_functions(cls)} - {"<string>"}
    if program is not None and not files:
        script = program.script[0] if program.script else ""
        files = {script if name == "__main__" else getattr(program.modules.get(name), "__file__",
                                                           "")}
    for candidate in candidates & sources.keys():
        if not files or any(modules.is_same_place(sources[candidate][0], file) for file in files):
            return str(candidate)
    return None


def find_copies(application: Any, sources: dict[str, Any]) -> Private:
    """Return pairs of a class and the module that defines its successor, bases first."""
    def search() -> Private:
        found, bound = Private(), {}
        for cls in heap.subclasses([object]):
            name = module_for(cls, sources, application.scripts)
            if name is None or "<" in cls.__qualname__ or cls is successor_of(
                    cls, application.modules.get(name)):
                continue
            if name not in bound:
                bound[name] = set().union(*map(statements.bound_by, File(*sources[name]).nodes))
            if cls.__qualname__.partition(".")[0] in bound[name]:
                found.append(Private([cls, name]))
        return found

    if not search():
        return Private()
    gc.collect()
    return Private(sorted(search(), key=lambda pair: len(pair[0].__mro__)))


def successor_of(cls: type, module: Any) -> Any:
    for part in cls.__qualname__.split("."):
        module = revision.member_of(module, part)
    return module


def old_nodes(names: dict[str, Any]) -> list[Any] | None:
    """The statements that have run in these globals. None: they are unknown."""
    source = modules.source_of(names)
    return source and File(*source).nodes


def holds_state(value: Any, fresh: object) -> bool:
    """Whether a program may have changed it, so that a new one would lose something."""
    if fresh is MISSING or not redefinition.is_data(value) or callable(value) or isinstance(
            value, (ModuleType, tuple, frozenset, *snapshot.SCALARS)):
        return False
    if heap.container_type(type(value)) is not None:
        items = value.values() if isinstance(value, dict) else value
        return not any(isinstance(item, (type, FunctionType)) for item in items)
    is_value = type(value).__hash__ not in (None, object.__hash__)
    return not is_value and (snapshot.is_users(type(value)) or hasattr(value, "__next__")
                             or type(value).__module__ == "queue")


class Adoption:
    def __init__(self, deployment: Any) -> None:
        self.deployment, self.application = deployment, deployment.application
        self.old, self.new = Private(), Private()  # references to replace at the end
        self.seen: set[int] = set()  # the ids of globals whose variables have been taken
        self.kept: set[tuple[str, str]] = set()

    def work(self, copies: Private) -> None:
        groups: dict[int, Private] = {}
        for cls, name in copies:
            __import__(name)
            new = successor_of(cls, sys.modules[name])
            if isinstance(new, type) and new is not cls:
                groups.setdefault(id(new), Private([new])).append(cls)
        for new, *_ in groups.values():
            self.adopt(new, Private(groups[id(new)][1:]))
        for program in list(modules.all_programs):
            for name, module in self.application.loaded().items():
                other = program.modules.get(name, module)
                if other is not module and modules.is_same_place(
                        module.__file__, getattr(other, "__file__", None) or ""):
                    self.replace(other, module)
        for step in heap.plan_replacement(self.old, self.new):
            self.deployment.swap(*step)

    def replace(self, old: object, new: object) -> None:
        self.old.append(old)
        self.new.append(new)

    def adopt(self, new: type, old: Private) -> None:
        module = new.__module__
        if module not in self.deployment.fresh:
            update.installed.add(new)  # so its own state counts

        def more_state(main: type) -> list[str]:
            homes = [function.__globals__ for function in own_functions(main)]
            if main is new or module not in self.deployment.fresh:
                return []
            for names in homes:
                self.take_variables(names, module)
            nodes = old_nodes(homes[0]) if homes else None
            unchanged = None if nodes is None else statements.unchanged_names(
                statements.class_body(nodes, main.__qualname__),
                statements.class_body(self.nodes_of(module), new.__qualname__))
            return [] if "__keep__" in vars(new) else list(
                self.state_of(vars(main), vars(new), unchanged, module, new.__qualname__ + "."))

        self.deployment.records += update.read_records(new)
        change = update.Update(self.deployment, new, old)
        change.replace(more_state)
        if change.objects:
            self.deployment.report[module].append(
                f"{new.__qualname__}: {len(change.objects)} taken over from another copy")

    def nodes_of(self, module: str) -> list[Any]:
        return File(*self.application.sources[module]).nodes

    def state_of(self, old: Any, new: Any, unchanged: set[str] | None, module: str,
                 prefix: str = "") -> Iterator[str]:
        """The names whose old values count. `unchanged`: None if the old source is unknown."""
        for name, value in list(old.items()):
            if name[:1] == name[-1:] == "_" or not holds_state(value, new.get(name, MISSING)):
                continue
            if unchanged is None and type(value) is type(new[name]) or name in (unchanged or ()):
                if unchanged is None and new[name] and value != new[name]:
                    self.deployment.report[module].append(f"{prefix}{name} keeps its value")
                yield name

    def take_variables(self, old: dict[str, Any], module: str) -> None:
        """Recurses once for each module that these globals lead to."""
        if id(old) in self.seen or module not in self.deployment.fresh:
            return
        self.seen.add(id(old))
        names, nodes = vars(self.application.modules[module]), self.nodes_of(module)
        before = old_nodes(old)
        unchanged = None if before is None else statements.unchanged_names(before, nodes)
        codes = File(*self.application.sources[module]).codes.values()
        assigned = {step.argval for code in codes if code.co_name != "<module>"
                    for step in dis.get_instructions(code) if step.opname == "STORE_GLOBAL"}
        imported = set().union(*(statements.bound_by(node) for node in nodes
                                 if type(node) in (ast.Import, ast.ImportFrom)))
        for name in itertools.chain(self.state_of(old, names, unchanged, module),
                                    assigned & old.keys()):
            if (module, name) not in self.kept and old[name] is not None:
                self.kept.add((module, name))
                if name not in assigned and name not in imported:
                    self.replace(names[name], old[name])
                names[name] = old[name]
        for name, value in list(old.items()):
            self.follow(value, names.get(name))

    def follow(self, old: Any, new: Any) -> None:
        if type(old) is type(new) is FunctionType and old is not new and (
                new.__globals__.get("__program__") is self.application):
            self.replace(old, new)
            self.take_variables(old.__globals__, new.__globals__["__name__"])
        elif type(old) is type(new) is ModuleType and old is not new:
            self.take_variables(vars(old), new.__name__)
