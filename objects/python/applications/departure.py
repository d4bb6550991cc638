"""Decides how a program leaves its interpreter: its classes and functions by name, with their
sources, and its variables and class attributes as values.

It runs in a temporary copy of the world, and first recreates the program there (`arrival`). What
that trial does not reproduce goes by value, like the code of a prompt."""

from __future__ import annotations

import enum
import functools
import gc
import itertools
import sys
from collections.abc import Callable, Iterator
from types import FunctionType, ModuleType
from typing import Any

from _sessions import (applications, arrival, classes, contents, heap, modules, redefinition,
                       revision, statements, values)
from _sessions.heap import MISSING
from _sessions.revision import member_at
from _sessions.statements import File

CanGo = Callable[[Any, str], bool]  # of a value, and its name for the user


def own_modules(program: Any) -> dict[str, ModuleType]:
    """Those that have a source, in the order of their imports' ends."""
    found = {name: module for name, module in list(program.modules.items())
             if type(module) is ModuleType and vars(module).get("__program__") is program
             and module.__name__ == name != "__main__" and modules.source_of(vars(module))}
    main = program.main() if program.script else None
    return found | ({"__main__": main} if type(main) is ModuleType else {})


def program_with(thing: Any, module: str, qualified_name: str) -> Any:
    """The one in which this name leads to it, or None."""
    for program in list(modules.all_programs):
        holder = program.main() if module == "__main__" else program.modules.get(module)
        if getattr(holder, "__program__", None) is program and (
                member_at(holder, qualified_name) is thing):
            return program
    ended = vars(thing).get("__program__") if isinstance(thing, type) else None
    return ended if module == "__main__" and ended and ended.main() is None else None


@functools.cache
def sentinels() -> dict[int, tuple[str, str]]:
    """The name and module of each plain `object()` in a variable, by its id."""
    return {id(value): (name, module_name) for program in list(modules.all_programs)
            for module_name, module in own_modules(program).items()
            for name, value in list(vars(module).items()) if type(value) is object}


def outline_of(cls: type) -> tuple[Any, ...]:
    names = vars(cls)
    return ([base.__qualname__ for base in (type(cls), *cls.__mro__)], names.get("__slots__"),
            list(names.get("__annotations__", ())), names.get("_member_names_"))


def is_alike(live: Any, fresh: Any) -> bool:
    """Whether the source gives the same thing, but for attributes that can be assigned."""
    if not isinstance(live, type) or not isinstance(fresh, type):
        return type(live).__qualname__ == type(fresh).__qualname__ and (
            classes.fingerprint(live) == classes.fingerprint(fresh))
    return outline_of(live) == outline_of(fresh)


def enclosed_state(value: object, can_go: CanGo) -> dict[tuple[str, str], Any]:
    """What the users' functions behind a value may have changed, for `arrival.assign_enclosed`."""
    state = {}
    functions = redefinition.functions_behind(value)
    names = [function.__code__.co_qualname for function in functions]
    for function, name in zip(functions, names):
        if names.count(name) > 1 or not modules.source_of(function.__globals__):
            continue
        keywords = function.__kwdefaults__ or {}
        for part, items in (("__defaults__", function.__defaults__ or ()),
                            ("__kwdefaults__", keywords.values())):
            if any(map(is_changeable, items)) and all(can_go(one, name) for one in items):
                state[name, part] = getattr(function, part)
        for variable, cell in zip(function.__code__.co_freevars, function.__closure__ or ()):
            for content in gc.get_referents(cell):
                if type(content) in contents.SCALARS or is_changeable(content):
                    state[name, variable] = content
    return state


def is_changeable(value: object) -> bool:
    cls = type(value)
    is_users = not callable(value) and modules.program_of_class(cls) is not None
    if cls in contents.METHODS or cls is functools.partial:  # such as `count(1).__next__`
        return any(map(is_changeable, value.args if cls is functools.partial else [value.__self__]))
    return is_users or cls is itertools.count or heap.container_type(cls) is not None


def sources_for(program: Any, loaded: dict[str, ModuleType]) -> dict[str, Any]:
    """Those of the loaded modules, and of the modules that their functions may import."""
    sources: dict[str, Any] = {name: modules.source_of(vars(one)) for name, one in loaded.items()}
    others = {}
    if not program.sources:
        for project in {modules.project_of(name, path) for name, (path, _) in sources.items()}:
            others.update(modules.read_project(project))
    others = {**others, **program.sources}
    while more := {name: source for name, source in others.items() if name not in sources and (
            name.partition(".")[0] in sources
            or applications.may_import([text for _, text in sources.values()], name))}:
        sources.update(more)
    sources.pop("__main__", None)
    return sources


class Departure:
    def __init__(self, program: Any) -> None:
        self.program, self.live = program, own_modules(program)
        variables = {name: {key: value for key, value in list(vars(module).items())
                            if type(value) in contents.SCALARS and key[:2] != "__"}
                     for name, module in self.live.items()}
        self.script_names: set[str] = set()  # that the classes of the program's file use
        if program.script:
            file = File(*program.script)
            self.script_names = file.needed_by_classes(arrival.declarations(file))[1]
            variables["__main__"] = {key: value for key, value in variables.get(
                "__main__", {}).items() if key in self.script_names}
        self.description = {
            "project": getattr(program, "project", ""), "sources": sources_for(program, self.live),
            "path": program.call(lambda: [one for one in sys.path if type(one) is str]),
            "turns": list(program.turns), "variables": variables,
            "unfinished": [name for name, module in self.live.items()
                           if getattr(module.__spec__, "_initializing", False)],
            "attributes": {name: vars(program)[name] for name in (
                "script", "application", "scripts", "is_run", "name", "initial")
                if name in vars(program)},
            "borrowed": {name: module for name, module in list(program.modules.items())
                         if getattr(module, "__program__", program) not in (program, None)
                         and isinstance(module.__program__, applications.Application)
                         and modules.source_of(vars(module))
                         and not module.__program__.modules.keys() & self.live.keys()}}
        self.trial = arrival.Rebuild(self.description, program.modules, is_trial=True).program
        modules.all_programs.discard(self.trial)

    def has(self, module: str, qualified_name: str, thing: Any) -> bool:
        """Whether it goes by this name."""
        if not is_alike(thing, member_at(self.trial.modules.get(module), qualified_name)):
            return False
        return not isinstance(thing, type) or all(
            self.has(base.__module__, base.__qualname__, base) for base in thing.__bases__
            if base.__module__ in self.live and "<" not in base.__qualname__)

    def has_module(self, names: dict[str, Any]) -> bool:
        name = names.get("__name__")
        return name in self.live and vars(self.live[name]) is names and name in self.trial.modules

    def steps(self, can_go: CanGo) -> Iterator[tuple[Any, ...]]:
        """The calls that give the recreated program its present state."""
        for name, module in self.live.items():
            if name in self.trial.modules:
                wanted = self.script_names if name == "__main__" else set(vars(module))
                yield from self.steps_for(name, wanted, can_go)

    def steps_for(self, module: str, wanted: set[str],
                  can_go: CanGo) -> Iterator[tuple[Any, ...]]:
        """A variable that cannot go keeps what its statement gives, such as a new connection."""
        live, fresh = vars(self.live[module]), vars(self.trial.modules[module])
        names = [name for name in list(live)
                 if name in wanted and not name[:2] == name[-2:] == "__"]
        recreated = [name for name in names if name in fresh and (
            live[name] is fresh[name] or not can_go(live[name], f"{module}.{name}"))]
        yield arrival.require, self.program, module, recreated
        yield arrival.assign, self.live[module], {name: live[name] for name in names
                                                  if name not in recreated}
        yield from self.enclosed_steps(self.live[module], names, can_go)

    def enclosed_steps(self, holder: Any, names: list[str],
                       can_go: CanGo) -> Iterator[tuple[Any, ...]]:
        for name in names:
            value = vars(holder)[name]
            if not redefinition.is_data(value) and (state := enclosed_state(value, can_go)):
                yield arrival.assign_enclosed, holder, name, state

    def attributes_of(self, cls: type, can_go: CanGo) -> dict[str, Any]:
        """What a library's metaclass has made stays as that makes it again."""
        fresh = vars(member_at(self.trial.modules[cls.__module__], cls.__qualname__))
        metaclass_module = type(cls).__module__
        is_managed = values.is_library(metaclass_module) and (
            metaclass_module not in ("builtins", "abc"))
        own: set[str] = set()  # that the body of a managed class assigns
        if is_managed:
            file = File(*self.description["sources"].get(cls.__module__, self.program.script))
            body = statements.class_body(file.nodes, cls.__qualname__)
            own = statements.mangled(statements.assigned_by(body), cls)

        def differs(name: str, value: Any) -> bool:
            other, title = fresh.get(name, MISSING), f"{cls.__qualname__}.{name}"
            is_special = name[:1] == name[-1:] == "_"
            is_method = type(value) is FunctionType and value.__module__ != "dataclasses"
            if name == "_abc_impl" or is_special and (is_managed or not is_method):
                return False
            if other is MISSING or revision.is_defined_at(value, cls.__module__, title):
                return True
            if not redefinition.may_hold_state(value):
                return not is_managed and not is_alike(value, other)
            is_member = isinstance(value, enum.Enum) and type(value) is cls
            if value is other or is_member or is_managed and name not in own:
                return False
            return can_go(value, title)

        return {name: value for name, value in list(vars(cls).items()) if differs(name, value)}
