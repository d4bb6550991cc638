"""The part of a deployment that concerns one module.

1. A statement runs if it is new, or if a variable that it reads has changed. A class statement
   also runs if a class or function that it reads has been redefined.
2. A function whose body alone has changed takes its new code, and no statement runs.
3. Functions and classes keep their identity (`redefinition`)."""

from __future__ import annotations

import ast
import collections
import importlib.util
import sys
from collections.abc import Iterable
from types import ModuleType
from typing import Any

from _sessions import modules, redefinition, statements, update
from _sessions.heap import MISSING, Private
from _sessions.statements import File

IMPORTS = (ast.Import, ast.ImportFrom)


def values_of(names: dict[str, Any], wanted: Iterable[str]) -> list[Any]:
    """These variables of a module, and the attributes of the classes among them."""
    chosen = {name: names[name] for name in list(wanted) if name in names}
    chosen.pop("__builtins__", None)
    holders = [chosen, *map(vars, modules.classes_in(chosen, names["__name__"]))]
    return [value for holder in holders for value in list(holder.values())]


def functions_of(names: dict[str, Any], wanted: Iterable[str]) -> list[Any]:
    return [function for value in values_of(names, wanted)
            for function in redefinition.functions_behind(value) if function.__globals__ is names]


def imported_by(node: Any, package: str) -> list[str]:
    """The modules that a statement may import, parents first."""
    found = []
    for one in statements.evaluated(node):
        if type(one) is ast.ImportFrom and (package or not one.level):
            base = importlib.util.resolve_name("." * one.level + (one.module or ""), package)
            found += [f"{base}.{alias.name}" for alias in one.names]
        elif type(one) is ast.Import:
            found += [alias.name for alias in one.names]
    return [name.rsplit(".", count)[0] for name in found
            for count in range(name.count("."), -1, -1)]


def is_defined_at(value: object, module: str, qualified_name: str) -> bool:
    return isinstance(value, type) and (
        vars(value).get("__module__"), value.__qualname__) == (module, qualified_name)


def member_of(holder: object, name: str) -> Any:
    """Of a module or class, without running its code."""
    return vars(holder).get(name) if isinstance(holder, (type, ModuleType)) else None


def forget_validators() -> None:
    """pydantic 1 refuses a validator whose name it has seen before."""
    getattr(sys.modules.get("pydantic.class_validators"), "_FUNCS", set()).clear()


class Revision:
    def __init__(self, deployment: Any, names: dict[str, Any], old: File) -> None:
        self.deployment, self.names, self.module = deployment, names, names["__name__"]
        source = deployment.sources[self.module]
        self.old, self.new = old, old if source == (old.path, old.text) else File(*source)
        self.pairs = statements.pair(old.nodes, self.new.nodes)
        # Names for which each statement must run, so that the last one decides as in an import.
        self.reassigned = set().union(*map(statements.bound_by,
                                           set(old.nodes) - set(self.pairs.values())))
        self.definitions = Private()  # each followed by the class that has taken it
        self.live = collections.defaultdict(list)  # functions, by their place in the old file
        for function in deployment.application.functions:
            if function.__globals__ is names:
                code = function.__code__
                self.live[code.co_firstlineno, code.co_qualname].append(function)

    def note(self, text: str) -> None:
        if self.old.path and text not in self.deployment.report[self.module]:
            self.deployment.report[self.module].append(text)

    def apply(self) -> None:
        kept = {name for node in self.new.nodes if "__keep__" in statements.bound_by(node)
                for name in ast.literal_eval(node.value)} & self.names.keys()
        for node in self.new.nodes:
            for name in imported_by(node, self.names["__package__"]):
                self.deployment.visit(name)
            bound = statements.bound_by(node)
            if bound and bound <= kept:
                continue
            is_reassigned = bound & self.reassigned and type(node) not in (ast.For, ast.With)
            if node not in self.pairs or is_reassigned or self.is_stale(node) or (
                    not self.patch(self.pairs[node], node)):
                self.run(node, bound)
        self.remove_names()

    def is_stale(self, node: Any) -> bool:
        changed, redefined = self.deployment.changed, self.deployment.redefined
        for name in imported_by(node, self.names["__package__"]) if changed else ():
            module, _, variable = name.rpartition(".")
            holder = id(getattr(sys.modules.get(module), "__dict__", None))
            if any(key == holder and variable in (one, "*") for key, one in changed):
                return True
        decorators = [parts for function in statements.functions_in([node])
                      for one in function.decorator_list for parts in statements.read_by(one)]
        is_definition = statements.is_definition(node)
        for parts in statements.read_by(node) if changed or redefined else ():
            holder, value = id(self.names), self.names.get(parts[0])
            for part in parts[1:]:
                holder = id(vars(value) if type(value) is ModuleType else value)
                value = member_of(value, part)
            if id(value) not in redefined and (holder, parts[-1]) in changed or (
                    id(value) in redefined and (is_definition or parts in decorators)):
                return True
        return False

    # --- New code for functions

    def live_functions(self, function: Any) -> list[Any]:
        code = self.old.code_of(function)
        return self.live.get((code.co_firstlineno, code.co_qualname), []) if code else []

    def patch(self, old: Any, new: Any) -> bool:
        """For statements with the same shape. False: the new one must run instead."""
        steps = []
        for before, after in zip(statements.functions_in([old]), statements.functions_in([new])):
            if before is after or (code := self.new.code_of(after)) is None:
                continue
            functions = self.live_functions(before)
            is_changed = statements.shape_of(before, True) != statements.shape_of(after, True)
            if is_changed and not functions or any(
                    one.__code__.co_freevars != code.co_freevars for one in functions):
                return False
            steps += [(one, code, after if is_changed else None) for one in functions]
        for function, code, changed in steps:
            redefinition.assign(self.deployment, function, "__code__", code)
            if changed is not None:
                redefinition.assign(self.deployment, function, "__doc__",
                                    ast.get_docstring(changed, clean=False))
                self.note_patched(code.co_qualname)
        return True

    def note_patched(self, qualified_name: str) -> None:
        first, *rest = qualified_name.split(".")
        value = self.names.get(first)
        for part in rest:
            value = member_of(value, part)
        if callable(clear := getattr(value, "cache_clear", None)):
            clear()
        if value is not None:
            self.deployment.redefined.add(id(value))
        self.note(f"{qualified_name} changed")

    def pass_on(self, node: Any, functions: list[Any]) -> None:
        """The statement has made `functions`. Whoever holds an earlier one gets their code."""
        successors = {function.__code__.co_qualname: function for function in functions}
        for new in statements.functions_in([node]):
            name = getattr(self.new.code_of(new), "co_qualname", "")
            olds = self.old.functions.get(name, [])
            if not any(statements.shape_of(one, True) == statements.shape_of(new, True)
                       for one in olds) and name.rpartition(".")[0] in self.old.scopes:
                self.note(f"{name} {'changed' if olds else 'added'}")
            if name in successors and len(olds) == len(self.new.functions[name]) == 1:
                for old in set(self.live_functions(olds[0])) - {successors[name]}:
                    redefinition.succeed(self.deployment, old, successors[name])

    # --- Running a statement

    def run(self, node: Any, bound: set[str]) -> None:
        deployment, names = self.deployment, self.names
        before = dict(names) if "*" in bound else {name: names.get(name, MISSING) for name in bound}
        lists = [(one, len(one)) for one in deployment.containers if type(one) is list]
        forget_validators()
        self.new.run([node], names)
        deployment.application.functions.update(functions_of(names, bound))
        successors = {id(names[name]): self.rebind(name, before.get(name, MISSING), node)
                      for name in sorted(names if "*" in bound else bound & names.keys())}
        for one, length in lists:  # a decorator has registered the same thing again
            one[length:] = [item for item in one[length:] if item is successors.get(id(item), item)
                            or not any(known is successors[id(item)] for known in one[:length])]
        self.pass_on(node, functions_of(names, bound))
        self.reassigned |= set() if type(node) in IMPORTS else bound
        while self.definitions:
            redefinition.absorb(deployment, self.definitions.pop(),
                                Private([self.definitions.pop()]))

    def rebind(self, name: str, old: Any, node: Any) -> Any:
        """Returns the variable's value."""
        deployment, names = self.deployment, self.names
        if old is not names[name]:
            new = self.merge(old, names[name], name)
            names[name] = old if update.is_equal(old, new) else new
            is_function = isinstance(node, statements.FUNCTIONS)
            if names[name] is not old:
                deployment.changed.add((id(names), name))
            if new is old or is_function and old is not MISSING:
                deployment.redefined.add(id(new))
            elif names[name] is not old and not is_function and type(node) not in IMPORTS and (
                    id(new) not in deployment.redefined):
                self.note(f"{name} {'added' if old is MISSING else 'assigned again'}")
        return names[name]

    def merge(self, old: Any, new: Any, qualified_name: str) -> Any:
        """Return the value for a name whose statement has run. Recurses for nested classes."""
        deployment = self.deployment
        if old is new or not is_defined_at(old, self.module, qualified_name):
            return redefinition.merged(deployment, old, new, qualified_name)
        if not isinstance(new, type) or vars(new).get("__module__") not in deployment.sources:
            deployment.removed.append(old)
            return new
        old_body = statements.class_body(self.old.nodes, qualified_name)
        body = statements.class_body(File(*deployment.sources[new.__module__]).nodes
                                     if new.__module__ != self.module else self.new.nodes,
                                     new.__qualname__)
        unchanged = statements.unchanged_names(old_body, body).difference(
            *map(statements.bound_by, filter(self.is_stale, body)))
        kept = redefinition.kept_names(old, new, unchanged, body)
        self.note_class(old, new, statements.assigned_by(body) - kept)
        if self.redefine(old, new, kept, old_body):
            return old
        deployment.collect()
        deployment.records += update.read_records(old)
        update.Update(deployment, new, Private([old])).replace(lambda main: list(kept))
        deployment.known[id(new)] = new
        deployment.redefined.add(id(new))
        return new

    def note_class(self, old: type, new: type, assigned: set[str]) -> None:
        name = new.__qualname__
        if (old.__module__, old.__qualname__) != (new.__module__, name):
            self.note(f"{old.__qualname__} is now {new.__module__}.{name}")
        for one in sorted(assigned):
            if not update.is_equal(vars(old).get(one, MISSING), vars(new).get(one, MISSING)) and (
                    one not in getattr(old, "_member_names_", ())):
                self.deployment.changed.add((id(old), one))
                self.note(f"{name}.{one} {'assigned again' if one in vars(old) else 'added'}")
        if update.version_of(old) is not None and update.version_of(old) == update.version_of(
                new) and update.fingerprint(vars(old).get("__upgrade__")) != update.fingerprint(
                    vars(new).get("__upgrade__", vars(old).get("__upgrade__"))):
            self.note(f"{name}.__upgrade__ does not run until __version__ rises")

    def redefine(self, cls: Any, definition: Any, kept: set[str], old_body: list[Any]) -> bool:
        """False: the class cannot take the definition, so the instances must move."""
        deployment, name = self.deployment, cls.__qualname__
        if id(definition) in deployment.known or not redefinition.has_same_layout(
                cls, definition) or modules.program_of_class(cls) not in (
                    None, deployment.application):
            return False
        change = redefinition.Redefinition(deployment, cls, definition)
        if not change.take_bases(definition):
            return False
        change.take(definition, kept, old_body,
                    lambda old, new, part: self.merge(old, new, f"{name}.{part}"))
        self.definitions += definition, cls
        return True

    def remove_names(self) -> None:
        gone = set().union(*map(statements.bound_by, self.old.nodes)).difference(
            *map(statements.bound_by, self.new.nodes))
        imported = set().union(*(statements.bound_by(node) for node in self.old.nodes
                                 if type(node) in IMPORTS))
        for name in sorted(gone & self.names.keys() - imported):
            if is_defined_at(self.names[name], self.module, name):
                self.deployment.removed.append(self.names[name])
            del self.names[name]
            self.deployment.changed.add((id(self.names), name))
            self.note(f"{name} removed")
        for name in sorted(self.old.functions.keys() - self.new.functions.keys()):
            if "." in name and name.rpartition(".")[0] in self.new.scopes:
                self.note(f"{name} removed")
