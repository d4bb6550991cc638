"""Moves the objects of an application's other copies to its own classes.

A *copy* is its code as a session has imported it before the project was an application, or as it
has come with restored or imported objects. Byte code of an earlier release has no source."""

from __future__ import annotations

import gc
import sys
from collections.abc import Iterator
from types import FunctionType, ModuleType
from typing import Any

from _sessions import heap, modules, redefinition, revision, snapshot, statements, update
from _sessions.heap import MISSING, Private
from _sessions.statements import File


def own_functions(cls: type) -> list[Any]:
    """Without the wrappers of other modules. The globals of byte code may have no `__name__`."""
    def is_own(function: Any) -> bool:
        if "__name__" in function.__globals__:
            return bool(function.__globals__["__name__"] == cls.__module__)
        return bool(function.__code__.co_qualname.startswith(cls.__qualname__ + "."))

    return [function for value in list(vars(cls).values())
            for function in redefinition.functions_behind(value) if is_own(function)]


def module_for(cls: type, sources: dict[str, Any], scripts: set[str]) -> str | None:
    """The application's module of which this class may be a copy."""
    name = vars(cls).get("__module__", "")
    candidates = scripts if name == "__main__" else {name}
    if sources.keys().isdisjoint(candidates) or cls in update.retired:
        return None
    program = modules.program_of_class(cls)
    is_marked = "__program__" in vars(cls) or vars(cls).get("_is_protocol")
    if program is not None and not is_marked and name != "__main__":
        return None  # its import has not ended
    files = {function.__code__.co_filename for function in own_functions(cls)} - {"<string>"}
    if program is not None and not files:
        script = program.script[0] if program.script else ""
        module_file = getattr(program.modules.get(name), "__file__", None)
        if name == "__main__" or module_file is not None:
            files = {script if name == "__main__" else module_file}
        elif name not in program.sources:
            return None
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
            if name is None or "<" in cls.__qualname__:
                continue
            if cls is revision.member_at(application.modules.get(name), cls.__qualname__):
                continue
            if name not in bound:
                bound[name] = statements.bound_by_all(File(*sources[name]).module_nodes)
            if cls.__qualname__.partition(".")[0] in bound[name]:
                found.append(Private([cls, name]))
        return found

    if not search():
        return Private()
    gc.collect()
    return Private(sorted(search(), key=lambda pair: len(pair[0].__mro__)))


def old_nodes(names: dict[str, Any]) -> list[Any] | None:
    """The statements that have run in these globals. None: they are unknown."""
    source = modules.source_of(names)
    return source and File(*source).module_nodes


def holds_state(value: Any) -> bool:
    """Whether a program may have changed it, so that a new one would lose something."""
    if not redefinition.is_data(value) or callable(value) or isinstance(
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
            new = revision.member_at(sys.modules[name], cls.__qualname__)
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
        """The first replacement of an object counts."""
        self.old.insert(0, old)
        self.new.insert(0, new)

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
            if "__keep__" in vars(new):
                return []
            before = old_nodes(homes[0]) if homes else None
            body = statements.class_body(self.nodes_of(module), new.__qualname__)
            old_body = before and statements.class_body(before, main.__qualname__)
            return list(self.state_of(vars(main), new, old_body, body))

        self.deployment.records += update.read_records(new)
        change = update.Update(self.deployment, new, old)
        change.replace(more_state)
        if change.objects:
            self.deployment.report[module].append(
                f"{new.__qualname__}: {len(change.objects)} taken over from another copy")

    def nodes_of(self, module: str) -> list[Any]:
        return list(File(*self.application.sources[module]).module_nodes)

    def state_of(self, old: Any, holder: Any, before: list[Any] | None,
                 nodes: list[Any]) -> Iterator[str]:
        """The names whose old values count. `holder`: the new module or class, which `nodes`
        define. `before`: the old statements, or None if they are unknown."""
        unchanged = statements.unchanged_names(before or [], nodes)
        literal = unchanged & statements.assigned_by(
            [node for node in nodes if not statements.inputs_of(node)])
        module, prefix = holder.__name__, ""
        if isinstance(holder, type):
            module, prefix = holder.__module__, holder.__qualname__ + "."
            unchanged, literal = (statements.mangled(one, holder) for one in (unchanged, literal))
        for name, value in list(old.items()):
            fresh = vars(holder).get(name, MISSING)
            if name[:1] == name[-1:] == "_" or fresh is MISSING:
                continue
            if type(value) in snapshot.SCALARS:
                if name in literal:
                    yield name
            elif not holds_state(value):
                continue
            elif name in unchanged:
                yield name
            elif before is None and (fresh is None or isinstance(value, type(fresh))):
                if fresh and value != fresh:
                    self.deployment.report[module].append(f"{prefix}{name} keeps its value")
                yield name

    def take_variables(self, old: dict[str, Any], module: str) -> None:
        """Recurses once for each module that these globals lead to."""
        if id(old) in self.seen or module not in self.deployment.fresh:
            return
        self.seen.add(id(old))
        holder, file = self.application.modules[module], File(*self.application.sources[module])
        names, nodes = vars(holder), file.module_nodes
        assigned = file.globals_of_functions(nodes, "STORE_GLOBAL")
        not_own = assigned | statements.imported_names(nodes)  # their values may be another's
        for name in [*self.state_of(old, holder, old_nodes(old), nodes), *assigned & old.keys()]:
            if (module, name) in self.kept or old[name] is None:
                continue
            self.kept.add((module, name))
            if name not in not_own and redefinition.has_identity(names[name]):
                self.replace(names[name], old[name])
            names[name] = old[name]
        for name, value in list(old.items()):
            self.follow(value, names.get(name))

    def follow(self, old: Any, new: Any) -> None:
        if type(old) is type(new) is FunctionType and old is not new:
            is_own = new.__globals__.get("__program__") is self.application
            if is_own and old.__qualname__ == new.__qualname__:
                self.replace(old, new)
                self.take_variables(old.__globals__, new.__globals__["__name__"])
        elif type(old) is type(new) is ModuleType and old is not new:
            self.take_variables(vars(old), new.__name__)
