"""Moves the objects of an application's other copies to its own classes.

A *copy* is its code as a session has imported it before the project was an application, or as it
has come with restored or imported objects. Byte code of an earlier release has no source."""

from __future__ import annotations

import collections
import enum
import functools
import sys
from collections.abc import Container, Iterable, Iterator
from types import FunctionType, ModuleType
from typing import Any

from _sessions import contents, heap, imports, modules, pending, redefinition, revision, statements
from _sessions import tree, update
from _sessions.heap import MISSING, Private
from _sessions.statements import File
from _sessions.variables import Variables, holds_state


def own_functions(cls: type) -> list[Any]:
    """Without the wrappers of other modules. The globals of byte code may have no `__name__`."""
    def is_own(function: Any) -> bool:
        if "__name__" in function.__globals__:
            return bool(function.__globals__["__name__"] == cls.__module__)
        return bool(function.__code__.co_qualname.startswith(cls.__qualname__ + "."))

    return [function for value in list(vars(cls).values())
            for function in redefinition.functions_behind(value) if is_own(function)]


def is_copy(program: Any, application: Any) -> bool | None:
    """None: it is no application, or one of them has no name, so the places of its files tell."""
    if not hasattr(program, "project"):
        return None
    if application.is_same(program.name, program.project, program.sources):
        return True
    return False if program.name and application.name else None


def modules_of(program: Any, application: Any) -> dict[str, ModuleType]:
    """Those of another program that are copies of the application's, or were."""
    verdict = program is not application and is_copy(program, application)
    return {name: module for name, module in list(program.modules.items())
            if type(module) is ModuleType and vars(module).get("__program__") is program
            and name != "__main__" and (verdict or verdict is None and name in application.sources
                                        and modules.is_same_place(application.sources[name][0],
                                                                  module.__file__ or ""))}


def module_for(cls: type, sources: dict[str, Any], application: Any) -> str | None:
    """The application's module of which this class may be a copy."""
    name = vars(cls).get("__module__", "")
    candidates = application.scripts if name == "__main__" else {name}
    if sources.keys().isdisjoint(candidates) or cls in update.retired:
        return None
    program = modules.program_of_class(cls)
    is_marked = "__program__" in vars(cls) or vars(cls).get("_is_protocol")
    if program is not None and not is_marked and name != "__main__":
        return None  # its import has not ended
    if name != "__main__" and (verdict := is_copy(program, application)) is not None:
        return str(name) if verdict else None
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


def find_copies(application: Any, sources: dict[str, Any], skipped: Container[int] = (),
                roots: Iterable[object] = ()) -> Private:
    """Return pairs of a class and the module that defines its successor, bases first.
    Neither they nor their instances are garbage.

    `skipped`: ids of classes. `roots`: what may lead to the others, beside `root`."""
    def search() -> Private:
        found, bound = Private(), {}
        for cls in heap.subclasses([object]):
            name = None if id(cls) in skipped else module_for(cls, sources, application)
            if name is None or "<" in cls.__qualname__:
                continue
            if cls is revision.member_at(application.modules.get(name), cls.__qualname__):
                continue
            if name not in bound:
                bound[name] = statements.bound_by_all(File(*sources[name]).module_nodes)
            if cls.__qualname__.partition(".")[0] in bound[name]:
                found.append(cls)
        return found

    roots = [*roots, tree.root, imports.shared]
    copies = heap.without_garbage(search, roots)
    heap.release([heap.without_garbage(lambda: heap.instances(heap.subclasses(copies)), roots)])
    return Private(Private([cls, module_for(cls, sources, application)])
                   for cls in sorted(copies, key=lambda cls: len(cls.__mro__)))


def old_nodes(names: dict[str, Any]) -> list[Any] | None:
    """The statements that have run in these globals. None: they are unknown."""
    source = modules.source_of(names)
    return source and File(*source).module_nodes


class Adoption:
    def __init__(self, deployment: Any, recovered: list[Any] | None = None) -> None:
        self.deployment, self.application = deployment, deployment.application
        self.variables = Variables(deployment, recovered or [])
        self.old, self.new = Private(), Private()  # references to replace at the end
        self.seen: set[int] = set()  # the ids of globals whose variables have been taken
        self.kept: set[tuple[str, str]] = set()

    def work(self, copies: Private, arrived: list[Any] | None = None) -> None:
        """`arrived`: the programs of an import, which leaves all others alone."""
        self.deployment.has_run = True
        groups: dict[int, Private] = {}
        pairs = Private()
        for cls, name in copies:
            __import__(name)
            new = revision.member_at(sys.modules[name], cls.__qualname__)
            if isinstance(new, type) and new is not cls:
                groups.setdefault(id(new), Private([new])).append(cls)
                pairs.append(Private([cls, new, name]))
        programs = {*(arrived or ()), *(modules.program_of_class(pair[0]) for pair in pairs)}
        homes = [(vars(module), name) for program in programs if program
                 for name, module in modules_of(program, self.application).items()]
        self.note_variables(homes, pairs)
        for new, *_ in groups.values():
            self.adopt(new, Private(groups[id(new)][1:]))
        for names, name in homes:
            self.take_variables(names, name)
        for program in list(modules.all_programs) if arrived is None else arrived:
            for name, module in modules_of(program, self.application).items():
                if name in self.application.loaded():
                    self.replace(module, self.application.modules[name])
        self.variables.replace(self.old, self.new)
        self.variables.decide()
        self.check_left(homes)

    def note_variables(self, homes: list[tuple[dict[str, Any], str]], pairs: Private) -> None:
        for _, name in homes:
            if name in self.application.sources:
                __import__(name)
        has_room = functools.cache(lambda: not self.deployment.instances(
            heap.subclasses(pair[1] for pair in pairs if not issubclass(pair[1], enum.Enum))))
        classes: dict[int, Private] = {}  # by the id of their globals
        starts, seen = list(homes), set[int]()
        for old, new, name in pairs:
            program = modules.program_of_class(old)
            found = [function.__globals__ for function in own_functions(old)] or [
                getattr(program and program.modules.get(old.__module__), "__dict__", {})]
            classes.setdefault(id(found[0]), Private()).append(Private([old, new]))
            starts += [(names, name) for names in found]
        for start in starts:
            for names, name in self.walk(*start, seen):
                self.variables.note(names, name, classes.get(id(names), Private()), has_room)

    def check_left(self, homes: list[tuple[dict[str, Any], str]]) -> None:
        """Classes that the application lacks, and alarms for functions that it lacks."""
        plan, titles = self.deployment.plan, {id(names): name for names, name in homes}
        left = Private(cls for names, name in homes for cls in modules.classes_in(names, name)
                       if modules.program_of_class(cls) is names["__program__"])
        for cls in set(map(type, self.deployment.instances(left))):
            plan.lose(f"{cls.__module__}.{cls.__qualname__}", "has instances, but is not deployed",
                      f"To keep them, deploy it, or `{cls.__name__} = NEW_NAME` in its module",
                      "to leave them with their old code")
        stranded = collections.defaultdict(list)
        for alarm in imports.own_part("alarms").pending():
            target = alarm.target
            if type(target) is FunctionType and "<" not in target.__qualname__ and (
                    title := titles.get(id(target.__globals__))):
                stranded[f"{title}.{target.__qualname__}"].append(alarm)
        for name, alarms in stranded.items():
            plan.lose(name, "has pending alarms, but is not deployed", "To keep them, deploy it",
                      "to cancel them", functools.partial(pending.cancel, alarms))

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
            if type(value) in contents.SCALARS:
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
        """Of these globals and of those that they lead to, if the application's are new."""
        for names, name in self.walk(old, module, self.seen):
            if name in self.deployment.fresh:
                self.take(names, name)

    def take(self, old: dict[str, Any], module: str) -> None:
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

    def walk(self, old: dict[str, Any], module: str,
             seen: set[int]) -> Iterator[tuple[dict[str, Any], str]]:
        """Yields a copy's globals, and those that they lead to, each with the name of its module.
        It notes the successors of their functions. Recurses once for each module."""
        if id(old) in seen or old.get("__program__") is self.application:
            return
        seen.add(id(old))
        yield old, module
        names = getattr(self.application.modules.get(module), "__dict__", {})
        for name, value in list(old.items()):
            new: Any = names.get(name)
            if value is new or type(value) is not type(new):
                continue
            home = new.__globals__ if type(new) is FunctionType else (
                vars(new) if type(new) is ModuleType else {})
            if home.get("__program__") is not self.application:
                continue
            if type(new) is ModuleType:
                yield from self.walk(vars(value), new.__name__, seen)
            elif value.__qualname__ in (new.__qualname__, name):
                self.replace(value, new)
                if value.__module__ in (new.__module__, "__main__"):
                    yield from self.walk(value.__globals__, home["__name__"], seen)
