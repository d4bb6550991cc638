"""Recreates programs from the sources that have come with their objects (`departure`).

Pickles name the functions of the first part, so their names and parameters never change.

A module's statements run again, one at a time. One that uses `root`, starts a thread, sets an
alarm or empties a file stops there, since it has had its effect. One that raises is skipped, too:
its variables arrive as values, and `require` fails if anything is missing."""

from __future__ import annotations

import _thread
import ast
import functools
import io
import os
import sys
from collections.abc import Iterator
from types import ModuleType
from typing import Any

from _sessions import applications, compat, heap, imports, modules, redefinition, revision
from _sessions import statements, tree, values, version
from _sessions.heap import MISSING, Private
from _sessions.state import put_cell
from _sessions.statements import File

DECLARATIONS = (ast.Import, ast.ImportFrom, ast.Assign, ast.AnnAssign, ast.Pass, ast.ClassDef,
                ast.If, ast.Try, ast.With, *statements.FUNCTIONS, getattr(ast, "TypeAlias", None))
HOLDERS_OF_LOCAL = 2  # the variable, and sys.getrefcount
HOLDERS_OF_STEP = 4  # of an argument: the step, its slice, the parameter, and sys.getrefcount


# --- In pickles


def make_program(token: bytes, description: dict[str, Any]) -> Any:
    program = values.classes.get(token)
    if program is None:
        program = values.classes[token] = Rebuild(description, sys.modules).program
        values.tokens[program] = token
        applications.lend(program.modules, sys.modules, applications.is_library)
    return program


def find(program: Any, module: str, qualified_name: str = "") -> Any:
    thing = revision.member_at(program.modules.get(module), qualified_name)
    if thing is None:
        raise missing(program, module, qualified_name)
    return thing


def find_library(module: str, qualified_name: str) -> Any:
    """In the copy of a package that the arriving programs share with this thread."""
    __import__(module)
    if (thing := values.below(sys.modules[module], qualified_name)) is None:
        raise ImportError(f"{module} has no {qualified_name}")
    return thing


def require(program: Any, module: str, names: list[str]) -> None:
    """`names` hold no data. So the objects can do without those that MicroPython's names gave."""
    errors = [text for where, text in program.errors if where == module]
    for name in set(names) - vars(find(program, module)).keys():
        if not errors or not all(compat.ADVICE in text for text in errors):
            raise missing(program, module, name)


def assign(holder: Any, variables: dict[str, Any]) -> None:
    """Also where the module's statements have put the fresh values, as in a library's object.

    Other variables and class attributes are left alone: each has its own value."""
    old, new = Private(), Private()
    for name, value in reversed(variables.items()):  # the first name of a fresh value decides
        fresh = vars(holder).get(name, MISSING)
        redefinition.swap_attribute(holder, name, fresh, value)
        is_replaced = fresh is not value and type(fresh) is type(value)
        if is_replaced and redefinition.has_identity(fresh) and (
                sys.getrefcount(fresh) > HOLDERS_OF_LOCAL):
            old.append(fresh)
            new.append(value)
    for function, place, *arguments in heap.plan_replacement(old, new) if old else ():
        if not is_namespace(place):
            function(place, *arguments)


def assign_enclosed(holder: Any, name: str, state: dict[tuple[str, str], Any]) -> None:
    """Sets default arguments and the variables of closures, behind an attribute of `holder`."""
    state = {version.common_name(*key): value for key, value in state.items()}
    for function in redefinition.functions_behind(vars(holder).get(name)):
        code = function.__code__
        for part in "__defaults__", "__kwdefaults__":
            if (key := version.common_name(code.co_qualname, part)) in state:
                setattr(function, part, state[key])
        for variable, cell in zip(code.co_freevars, function.__closure__ or ()):
            if (key := version.common_name(code.co_qualname, variable)) in state:
                put_cell(holder, variable, cell, state[key])


def supply(function: Any, used: dict[str, str | None]) -> None:
    """A library's closure needs these globals, which another version may lack: modules, or None."""
    for name in used.keys() - function.__globals__.keys():
        if (module := used[name]) is None:
            raise ImportError(f"{function.__code__.co_qualname} needs {name}, which this version "
                              f"of {function.__globals__['__name__']} lacks")
        function.__globals__[name] = imports.own_module(module)


def make_cached(function: Any, parameters: dict[str, Any]) -> Any:
    return functools.lru_cache(**parameters)(function)


def track(program: Any, function: Any) -> None:
    """It has not come by its name, and deployments must give it new code, too."""
    program.functions.add(function)


def fill_table(table: Any, record: list[Any]) -> None:
    """A key in a cycle may have no attributes yet. `refill_table` completes the work."""
    try:
        heap.refill(table, record[0])
        record.append(hashes_of(table, record[0]))
    except (AttributeError, KeyError, TypeError):
        record.append(None)


def refill_table(table: Any, record: list[Any]) -> None:
    items, hashes = record
    if hashes is None and sys.getrefcount(table) <= HOLDERS_OF_STEP:
        raise ValueError("an object has copied a dict or set before its keys had their attributes")
    if hashes != hashes_of(table, items):
        heap.refill(table, items)


# --- Helpers


def is_namespace(holder: object) -> bool:
    return isinstance(holder, type) or type(holder) is dict and "__builtins__" in holder


def hashes_of(table: Any, items: list[Any]) -> int:
    return hash(tuple(items if type(table) is set else (key for key, _ in items)))


def missing(program: Any, module: str, name: str) -> ImportError:
    causes = [text for where, text in program.errors if where == module] or [
        text for _, text in program.errors] or ["its source does not define that"]
    return ImportError(f"{module}.{name} cannot be recreated: {causes[0]}")


def declarations(file: File) -> list[Any]:
    """What the classes and functions of a program's file need. The program does not run again."""
    def is_declaration(node: Any) -> bool:
        parts = statements.evaluated(node, enters_classes=False)
        return type(node) is ast.Expr or all(
            type(one) in DECLARATIONS for one in parts if isinstance(one, ast.stmt))

    def is_harmless(node: Any) -> bool:
        is_function = isinstance(node, statements.FUNCTIONS)
        return type(node) in statements.IMPORTS or is_function and not node.decorator_list

    nodes = [one for node in file.nodes
             for one in (node.body if statements.is_main_guard(node) else [node])
             if is_declaration(one)]
    needed = file.needed_by_classes(nodes)[0]
    return [node for node in nodes if node in needed or is_harmless(node)]


def is_needless(node: Any, scalars: dict[str, Any]) -> bool:
    """It prints, or computes what has arrived, perhaps from something that this world lacks."""
    assigned = statements.assigned_by([node])
    if not assigned or not assigned <= scalars.keys():
        return bool(statements.is_print(node))
    return any(type(one) in (ast.Call, ast.Attribute, ast.Subscript) for one in ast.walk(node))


def open_without_loss(file: Any, mode: str = "r", *arguments: Any, **keywords: Any) -> Any:
    """Stands for `open` in a module while that runs again."""
    is_emptied = "w" in mode and not isinstance(file, int) and os.path.isfile(file)
    if is_emptied and _thread.get_ident() in tree.barred_threads:
        raise tree.Barred
    return open(file, mode, *arguments, **keywords)


class Rebuild:
    """It takes the place of the new program's deployment, so `eidolon.update` does nothing."""

    def __init__(self, description: dict[str, Any], libraries: dict[str, Any],
                 is_trial: bool = False) -> None:
        """`libraries`: the `sys.modules` whose installed packages the program shares."""
        self.description, self.thread = description, _thread.get_ident()
        project, sources = description["project"], dict(description["sources"])
        program = applications.Application(project, sources) if project else modules.Program()
        self.program: Any = program
        vars(program).update(description["attributes"], sources=sources, errors=[])
        program.modules.update(description["borrowed"])
        program.turns = {package: modules.Turn(program) for package in description["turns"]}
        path = *map(version.own_path, description["path"]), *imports.base_path()
        program.use_path(list(dict.fromkeys(path)))
        if is_trial:  # the session's output carries the pickle
            program.call(setattr, sys, "stdout", io.StringIO())
        applications.lend(libraries, program.modules, applications.is_library)
        was_barred = self.thread in tree.barred_threads
        program.deployment = self
        tree.barred_threads.add(self.thread)
        try:
            program.call(self.import_all)
        finally:
            program.deployment = None
            tree.barred_threads -= set() if was_barred else {self.thread}

    def import_all(self) -> None:
        for name in self.description["variables"]:
            if name == "__main__":
                main = sys.modules[name] = ModuleType(name)
                vars(main).update(__program__=self.program, __file__=self.program.script[0])
                self.load(main)
            else:
                self.attempt(name, 0, __import__, name)

    def load(self, module: ModuleType) -> None:
        names, name = vars(module), module.__name__
        file = File(*(self.program.script if name == "__main__" else self.program.sources[name]))
        is_program = name == "__main__" or name in self.description["unfinished"]
        scalars = self.description["variables"].get(name, {})
        names.update({"open": open_without_loss, **scalars})
        revision.forget_validators()
        for node in declarations(file) if is_program else file.nodes:
            if not is_needless(node, scalars):
                self.attempt(name, node.lineno, compat.run_statement,
                             lambda: file.run([node], names), names)
        if names.get("open") is open_without_loss:
            del names["open"]
        if self.description["project"] and "initial" not in self.description["attributes"]:
            self.forget_first_values(file, name, scalars)
        self.program.finish_import(names)

    def forget_first_values(self, file: File, module: str, scalars: dict[str, Any]) -> None:
        """Those whose statements have not run, and that a function may have changed, hold data."""
        skipped = statements.assigned_by([one for one in file.nodes if is_needless(one, scalars)])
        for name in skipped and skipped & file.globals_of_functions(file.nodes, "STORE_GLOBAL"):
            self.program.initial[f"{module}.{name}"] = None

    def attempt(self, module: str, line: int, function: Any, *arguments: object) -> None:
        try:
            function(*arguments)
        except tree.Barred:
            pass
        except MemoryError:
            raise
        except (Exception, SystemExit) as error:
            is_removed = compat.is_about_removed_name(error)
            cause = f": {compat.ADVICE}: {error}" if is_removed else f" raises {error!r}"
            self.program.errors.append((module, f"line {line} of {module}{cause}"))


def settle(arrived: list[Any], replaces: bool) -> Iterator[str]:
    """The objects have their names: their applications and alarms take effect. Yields notes.

    `replaces`: they continue an interpreter's last state, so their applications are the ones."""
    for one in arrived:
        if not isinstance(one, modules.Program):
            continue
        applications.lend(sys.modules, one.modules, applications.is_library)
        yield from (f"skipped: {text}" for _, text in one.errors)
        if isinstance(one, applications.Application) and not applications.register(one, replaces):
            yield (f"these objects have their own copy of the application in {one.project}; "
                   "`eidolon run` moves them to the deployed code")
    if due := [one for one in arrived if not isinstance(one, modules.Program)]:
        imports.own_part("alarms").schedule(due)
