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
from types import CodeType, FunctionType, ModuleType
from typing import Any

from _sessions import classes, heap, modules, redefinition, statements, update
from _sessions.heap import MISSING, Private
from _sessions.statements import IMPORTS, File

DEFINITIONS = (ast.ClassDef, *statements.FUNCTIONS)


def values_of(names: dict[str, Any], wanted: Iterable[str]) -> list[Any]:
    """These variables of a module, and the attributes of the classes among them."""
    chosen = {name: names[name] for name in list(wanted) if name in names}
    chosen.pop("__builtins__", None)
    holders = [chosen, *map(vars, modules.classes_in(chosen, names["__name__"]))]
    return [value for holder in holders for value in list(holder.values())]


def functions_of(names: dict[str, Any], wanted: Iterable[str]) -> list[Any]:
    """Those of the same program, so also the wrappers that its decorators have made."""
    return [function for value in values_of(names, wanted)
            for function in redefinition.functions_behind(value)
            if function.__globals__.get("__program__") is names["__program__"]]


def functions_among(items: Iterable[Any], program: object) -> list[Any]:
    """Those of a program in a table where decorators register them, alone or in tuples."""
    parts = [part for item in items for part in (item if type(item) is tuple else [item])]
    return [function for part in filter(callable, parts)
            for function in redefinition.functions_behind(part)
            if function.__globals__.get("__program__") is program]


def registered_as(item: Any) -> Any:
    """Equal for what a decorator has put into a list in two runs of one definition.

    Recurses as deep as tuples are nested."""
    if isinstance(item, tuple):
        return tuple(map(registered_as, item))
    if isinstance(item, type):
        return item.__module__, item.__qualname__
    places = {(id(function.__globals__), function.__code__.co_qualname)
              for part in (item, *heap.attributes(item).values())
              for function in redefinition.functions_behind(part)}
    return places or (item if type(item) in (str, int) else id(item))


def signature_of(code: CodeType) -> tuple[Any, ...]:
    """What a function's object must match to take this code."""
    count = code.co_argcount + code.co_kwonlyargcount
    return code.co_qualname, code.co_freevars, code.co_argcount, code.co_varnames[:count]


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


def member_at(holder: object, qualified_name: str) -> Any:
    for part in filter(None, qualified_name.split(".")):
        holder = member_of(holder, part)
    return holder


def forget_validators() -> None:
    """pydantic 1 refuses a validator whose name it has seen before."""
    getattr(sys.modules.get("pydantic.class_validators"), "_FUNCS", set()).clear()


class Revision:
    def __init__(self, deployment: Any, names: dict[str, Any], old: File) -> None:
        self.deployment, self.names, self.module = deployment, names, names["__name__"]
        source = deployment.sources[self.module]
        self.old, self.new = old, old if source == (old.path, old.text) else File(*source)
        self.pairs = statements.pair(old.module_nodes, self.new.module_nodes)
        # Names for which each statement must run, so that the last one decides as in an import.
        self.reassigned = statements.bound_by_all(set(old.module_nodes) - set(self.pairs.values()))
        self.skipped: list[Any] = []  # the statements that have not run
        self.starred: set[str] = set()  # the names that `import *` has assigned
        self.definitions = Private()  # each followed by the class that has taken it
        self.live = collections.defaultdict(list)  # functions, by their qualified names
        for function in deployment.application.functions:
            if function.__globals__ is names:
                self.live[function.__code__.co_qualname].append(function)
        self.first_lines = {one: one.__code__.co_firstlineno
                            for functions in self.live.values() for one in functions}

    def note(self, text: str) -> None:
        if self.old.path and text not in self.deployment.report[self.module]:
            self.deployment.report[self.module].append(text)

    def apply(self) -> None:
        kept = self.listed_in_keep() & self.names.keys()
        self.patch_closures()
        for node in self.new.module_nodes:
            for name in imported_by(node, self.names["__package__"]):
                self.deployment.visit(name)
            bound = statements.bound_by(node)
            if bound and bound <= kept:
                continue
            if not self.must_run(node, bound) and self.patch(self.pairs[node], node):
                self.skipped.append(node)
                continue
            if node not in self.pairs and self.take_over(node):
                continue
            if node in self.pairs and type(node) in (ast.Assign, ast.AugAssign):
                # `total += RATE` must not build on its own result.
                self.run_skipped(bound & statements.inputs_of(node))
            self.run(node, bound)
        self.remove_names()

    def listed_in_keep(self) -> set[str]:
        names: Any = ()
        for node in self.new.module_nodes:
            if "__keep__" in statements.assigned_by([node]):
                names = ast.literal_eval(node.value)
        if type(names) not in (tuple, list):
            raise TypeError(f"__keep__ of {self.module} must be a tuple of variable names")
        return set(names)

    def must_run(self, node: Any, bound: set[str]) -> bool:
        is_reassigned = bound & self.reassigned and type(node) not in (ast.For, ast.With)
        return bool(node not in self.pairs or is_reassigned or self.is_stale(node))

    def take_over(self, node: Any) -> bool:
        """Whether this statement has left another module, whose values it then keeps."""
        module, values = self.deployment.leaving.pop(statements.effect_of(node), ("", {}))
        self.names.update(values)
        for name in values:
            self.deployment.changed.add((id(self.names), name))
            self.deployment.report[module].append(f"{name} is now {self.module}.{name}")
            self.deployment.moved.add((module, name))
        return bool(values)

    def run_skipped(self, names: set[str]) -> None:
        """The earlier statements that assign these names."""
        for node in [node for node in self.skipped if names and statements.bound_by(node) & names]:
            self.skipped.remove(node)
            self.run(node, statements.bound_by(node))

    def is_stale(self, node: Any) -> bool:
        changed, redefined = self.deployment.changed, self.deployment.redefined
        if not changed and not redefined:
            return False
        for name in imported_by(node, self.names["__package__"]):
            module, _, variable = name.rpartition(".")
            holder = id(getattr(sys.modules.get(module), "__dict__", None))
            if any(key == holder and variable in (one, "*") for key, one in changed):
                return True
        decorators = [parts for function in statements.functions_in([node])
                      for one in function.decorator_list for parts in statements.read_by(one)]
        is_definition = statements.is_definition(node)
        for parts in statements.read_by(statements.without_annotation(node)):
            holder, value = id(self.names), self.names.get(parts[0])
            for part in parts[1:]:
                holder = id(vars(value) if type(value) is ModuleType else value)
                value = member_of(value, part)
            if id(value) in redefined:
                if is_definition or parts in decorators:
                    return True
            elif (holder, parts[-1]) in changed:
                return True
        return False

    def unchanged_in_class(self, old_body: list[Any], body: list[Any]) -> set[str]:
        """The attributes whose statements need not run."""
        unchanged: set[str] = statements.unchanged_names(old_body, body)
        changed = statements.assigned_by(body) - unchanged
        for node in body:
            if self.is_stale(node) or statements.inputs_of(node) & changed:
                changed |= statements.assigned_by([node])
                unchanged -= statements.bound_by(node)
        return unchanged

    # --- New code for functions

    def live_functions(self, function: Any) -> list[Any]:
        """Those that this statement of the old file has made."""
        if (code := self.old.code_of(function)) is None:
            return []
        return [one for one in self.live[code.co_qualname]
                if self.first_lines[one] == code.co_firstlineno]

    def search_functions(self, function: Any) -> list[Any]:
        """Likewise, if no variable leads to them, as after a decorator that returns None."""
        code = self.old.code_of(function)
        return [one for one in heap.referrers([self.names])
                if code and type(one) is FunctionType and one.__globals__ is self.names
                and one.__code__.co_qualname == code.co_qualname
                and classes.instructions_of(one.__code__) == classes.instructions_of(code)]

    def patch(self, old: Any, new: Any) -> bool:
        """For statements with the same shape. False: the new one must run instead."""
        steps = []
        for before, after in zip(statements.functions_in([old]), statements.functions_in([new])):
            if before is after or (code := self.new.code_of(after)) is None:
                continue
            functions = self.live_functions(before)
            is_changed = statements.shape_of(before, True) != statements.shape_of(after, True)
            if is_changed and not functions:
                is_unique = len(self.old.functions.get(code.co_qualname, ())) == 1
                if not is_unique or not (functions := self.search_functions(before)):
                    return False
            if any(one.__code__.co_freevars != code.co_freevars for one in functions):
                return False
            steps += [(one, code, after if is_changed else None) for one in functions]
        for function, code, changed in steps:
            redefinition.assign(self.deployment, function, "__code__", code)
            if changed is not None:
                has_text = ast.get_docstring(changed, clean=False) is not None
                redefinition.assign(self.deployment, function, "__doc__",
                                    code.co_consts[0] if has_text else None)
                self.note_patched(code.co_qualname)
                if any(type(one) is ast.ClassDef for one in ast.walk(changed)):
                    self.note(f"the classes that {code.co_qualname} has made keep their code")
        return True

    def patch_closures(self) -> None:
        """Those that the variables and classes lead to, such as the wrappers of a decorator."""
        if self.new is self.old:
            return
        old_codes, codes = (statements.with_nested([file.code]) for file in (self.old, self.new))
        counts = collections.Counter(code.co_qualname for code in old_codes + codes)
        for code in codes:
            if "<locals>" in code.co_qualname and counts[code.co_qualname] == 2:
                for function in self.live[code.co_qualname]:
                    if signature_of(function.__code__) == signature_of(code):
                        redefinition.assign(self.deployment, function, "__code__", code)

    def note_patched(self, qualified_name: str) -> None:
        first, _, rest = qualified_name.partition(".")
        value = member_at(self.names.get(first), rest)
        if callable(clear := getattr(value, "cache_clear", None)):
            clear()
        if value is not None:
            self.deployment.redefined.add(id(value))
        self.note(f"{qualified_name} changed")

    def pass_on(self, node: Any, functions: list[Any]) -> None:
        """The statement has made `functions`. Whoever holds an earlier one gets their code."""
        made = {one.__code__: one for one in functions if one.__globals__ is self.names}
        successors = {(code.co_firstlineno, code.co_name): one for code, one in made.items()}
        for new in statements.functions_in([node]):
            name = getattr(self.new.code_of(new), "co_qualname", "")
            olds, news = self.old.functions.get(name, []), self.new.functions.get(name, [])
            is_same = statements.shape_of(new, True) in (
                statements.shape_of(one, True) for one in olds)
            if not is_same and name.rpartition(".")[0] in self.old.scopes:
                self.note(f"{name} {'changed' if olds else 'added'}")
            if len(olds) > 1 or len(news) > 1:  # overloads, or the parts of a property
                olds, news = (statements.decorated_like(new, nodes) for nodes in (olds, news))
            successor = successors.get((statements.first_line(new), new.name))
            if successor is not None and len(olds) == len(news) == 1:
                for old in set(self.live_functions(olds[0])) - {successor}:
                    redefinition.succeed(self.deployment, old, successor)

    # --- Running a statement

    def run(self, node: Any, bound: set[str]) -> None:
        deployment, names = self.deployment, self.names
        before = dict(names)
        lists = [(one, len(one)) for one in deployment.containers if type(one) is list]
        forget_validators()
        deployment.before_statement(node, names)
        self.new.run([node], names)
        if "*" in bound:  # the module's later statements override what that imports
            later = self.new.module_nodes[self.new.module_nodes.index(node) + 1:]
            names.update((name, before[name])
                         for name in statements.bound_by_all(later) & before.keys())
            bound = {name for name in names if names[name] is not before.get(name, MISSING)}
            self.starred |= bound | self.offered_by(node)
        elif not bound and self.has_effect(node):
            self.note(f"line {node.lineno} has run")
            bound = {name for name, old in before.items()  # as by `exec`
                     if old is not names.get(name) and is_defined_at(old, self.module, name)}
        registered = functions_among((one for items, length in lists for one in items[length:]),
                                     deployment.application)
        deployment.application.functions.update(functions_of(names, bound))
        is_repeated = isinstance(node, DEFINITIONS) and node.name in before
        if is_repeated and node.name != "_":
            self.drop_registrations(lists)
        for name in sorted(bound & names.keys()):
            self.rebind(name, before.get(name, MISSING), node)
        self.pass_on(node, registered + functions_of(names, bound))
        if type(node) in IMPORTS:
            bound = {name for name in bound if (id(names), name) in deployment.changed}
        self.reassigned |= bound
        while self.definitions:
            redefinition.absorb(deployment, self.definitions.pop(),
                                Private([self.definitions.pop()]))

    def offered_by(self, node: Any) -> set[str]:
        """The names that a statement with `import *` assigns."""
        names = {"__package__": self.names["__package__"]}
        self.new.run([node] if type(node) in IMPORTS else [], names)
        return set(names)

    def has_effect(self, node: Any) -> bool:
        is_docstring = type(node) is ast.Expr and type(node.value) is ast.Constant
        return not (is_docstring or statements.is_definition(node)
                    or type(node) in (ast.Pass, ast.AnnAssign))

    def drop_registrations(self, lists: list[tuple[list[Any], int]]) -> None:
        """A definition that runs again registers nothing twice. `lists`: with their old lengths."""
        for items, length in lists:
            if len(items) > length:
                known = list(map(registered_as, items[:length]))
                items[length:] = [one for one in items[length:] if registered_as(one) not in known]

    def rebind(self, name: str, old: Any, node: Any) -> None:
        deployment, names = self.deployment, self.names
        if old is names[name]:
            return
        is_overloaded = type(old) is FunctionType and any(
            len(file.functions.get(name, ())) > 1 for file in (self.old, self.new))
        is_merged = self.old.path and not is_overloaded  # else `old` is another definition's
        new = self.merge(old, names[name], name) if is_merged else names[name]
        names[name] = old if classes.is_equal(old, new) else new
        has_moved = type(node) in IMPORTS and type(old) is type(new) is FunctionType
        is_function = isinstance(node, statements.FUNCTIONS) or has_moved and (
            old.__name__ == new.__name__)
        if new is old or is_function and old is not MISSING:
            deployment.redefined.add(id(new))
        if names[name] is old:
            return
        deployment.changed.add((id(names), name))
        is_mere_import = type(node) in IMPORTS and name not in statements.assigned_by(
            self.old.module_nodes)
        if not is_function and not is_mere_import and id(new) not in deployment.redefined:
            self.note(f"{name} {'added' if old is MISSING else 'assigned again'}")

    def merge(self, old: Any, new: Any, qualified_name: str) -> Any:
        """Return the value for a name whose statement has run. Recurses for nested classes."""
        deployment = self.deployment
        if old is new or not is_defined_at(old, self.module, qualified_name):
            return redefinition.merged(deployment, old, new, qualified_name)
        if not isinstance(new, type) or vars(new).get("__module__") not in deployment.sources:
            deployment.removed.append(old)
            return new
        old_body = statements.class_body(self.old.module_nodes, qualified_name)
        is_moved = new.__module__ != self.module
        file = File(*deployment.sources[new.__module__]) if is_moved else self.new
        body = statements.class_body(file.module_nodes, new.__qualname__)
        unchanged = self.unchanged_in_class(old_body, body)
        kept = redefinition.kept_names(old, new, unchanged, old_body, body)
        assigned = statements.mangled(statements.assigned_by(body), new) - kept
        self.note_class(old, new, assigned, unchanged)
        deployment.survey.note_class(old, new, statements.mangled(
            statements.assigned_by(old_body) - statements.bound_by_all(body), old))
        if self.redefine(old, new, kept, old_body):
            return old
        deployment.collect()
        deployment.records += update.read_records(old)
        update.Update(deployment, new, Private([old])).replace(lambda main: list(kept))
        deployment.known[id(new)] = new
        deployment.redefined.add(id(new))
        return new

    def note_class(self, old: type, new: type, assigned: set[str], unchanged: set[str]) -> None:
        name = new.__qualname__
        if (old.__module__, old.__qualname__) != (new.__module__, name):
            self.note(f"{old.__qualname__} is now {new.__module__}.{name}")
        for one in sorted(assigned.difference(getattr(old, "_member_names_", ()))):
            before, after = vars(old).get(one, MISSING), vars(new).get(one, MISSING)
            is_code = one in unchanged and not redefinition.is_data(after)
            if not is_code and not classes.is_equal(before, after):
                self.deployment.changed.add((id(old), one))
                self.note(f"{name}.{one} {'added' if before is MISSING else 'assigned again'}")
        version, upgrade = classes.version_of(old), vars(new).get("__upgrade__")
        if version is not None and version == classes.version_of(new) and upgrade is not None:
            if classes.fingerprint(upgrade) != classes.fingerprint(vars(old).get("__upgrade__")):
                self.note(f"{name}.__upgrade__ does not run until __version__ rises")

    def redefine(self, cls: Any, definition: Any, kept: set[str], old_body: list[Any]) -> bool:
        """False: the class cannot take the definition, so the instances must move."""
        deployment, name = self.deployment, cls.__qualname__
        is_own = modules.program_of_class(cls) in (None, deployment.application)
        is_new = id(definition) not in deployment.known
        if not (is_own and is_new and redefinition.has_same_layout(cls, definition)):
            return False
        change = redefinition.Redefinition(deployment, cls, definition)
        if not change.take_bases(definition):
            return False
        change.take(definition, kept, old_body,
                    lambda old, new, part: self.merge(old, new, f"{name}.{part}"))
        self.definitions += definition, cls
        return True

    def remove_names(self) -> None:
        old, new = self.old.module_nodes, self.new.module_nodes
        gone = statements.bound_by_all(old) - statements.bound_by_all(new) - self.starred
        for name in sorted(gone & self.names.keys() - statements.imported_names(old)):
            if is_defined_at(self.names[name], self.module, name):
                self.deployment.removed.append(self.names[name])
            del self.names[name]
            self.deployment.changed.add((id(self.names), name))
            if (self.module, name) not in self.deployment.moved:
                self.note(f"{name} removed")
        for name in sorted(self.old.functions.keys() - self.new.functions.keys()):
            if "." in name and name.rpartition(".")[0] in self.new.scopes:
                self.note(f"{name} removed")
