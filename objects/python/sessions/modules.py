"""Ties users' code to the modules that it was imported with, and keeps its source.

A *program* is a `sys.modules` with its `sys.path`: that of a session, of an application
(`applications`), or one that has moved here (`arrival`). Modules and classes name theirs in
`__program__`, so it lives as long as they do. An import statement uses the program of its own
module, whichever thread runs it (contexts.h)."""

from __future__ import annotations

import _thread
import _weakref
import os
import sys
from _weakrefset import WeakSet
from types import FunctionType, MethodType, ModuleType

import _frozen_importlib_external
import _world

from _sessions import imports

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Container, Iterator
    from typing import Any

    Source = tuple[str, bytes]  # a file's path and content

external: Any = _frozen_importlib_external
PROJECT_FILES_MAX, PROJECT_BYTES_MAX = 2000, 16 << 20  # as `eidolon run` copies
COLLECTIONS = ("/", "/lib")  # each module or package there is a project of its own
HEAP_TYPE = 1 << 9

current: Program | None = None  # each context has its own; the first has none
all_programs: WeakSet[Program] = WeakSet()


class Turn:
    """What the calls to an application claim in place of their object."""

    def __init__(self, program: Program) -> None:
        self.program = program
        self.loop: Any = None  # for async methods; the server starts it


class Program:
    def __init__(self) -> None:
        self.modules: dict[str, Any] = dict(imports.first_modules)
        self._context: list[object] = imports.shared["_sessions.session"].new_context(self)
        self._shared_count = 0
        self.sources: dict[str, Source] = {}  # by module; they take the place of the files
        self.turns: dict[str, Turn] = {}  # by package; "" is for all of the program
        self.script: Source | None = None  # the file that has run as `__main__`
        self.main: Callable[[], ModuleType | None] = lambda: self.modules.get("__main__")
        self.application: Any = None  # the one whose file its session runs
        self.plain_projects: set[str] = set()  # known to be no applications
        self.deployment: Any = None  # in progress; it runs the modules that its thread imports
        self.errors: list[tuple[str, str]] = []  # by module, as it was recreated (`arrival`)
        all_programs.add(self)

    @property
    def context(self) -> list[object]:
        """For `_world.enter`. C code expects the modules that it belongs to in `sys.modules`."""
        if self._shared_count != len(imports.shared):
            self._shared_count = len(imports.shared)
            before = _world.enter(self._context)
            try:
                imports.adopt("")
            finally:
                _world.enter(before)
        return self._context

    def call(self, function: Callable[..., Any], *arguments: object) -> Any:
        before = _world.enter(self.context)
        try:
            return function(*arguments)
        finally:
            _world.enter(before)

    def use_path(self, path: list[str]) -> None:
        self.call(setattr, sys, "path", [entry for entry in path if entry])
        self.call(imports.make_way)

    def is_deploying(self) -> bool:
        return getattr(self.deployment, "thread", None) == _thread.get_ident()

    def execute(self, module: ModuleType, loader: Loader) -> None:
        """Import or reload a module."""
        names = vars(module)
        names["__program__"] = self
        if self.is_deploying():
            self.sources.setdefault(loader.name, (loader.path, loader.text))
            self.deployment.load(module)
        else:
            try:
                external.SourceFileLoader.exec_module(loader, module)
            finally:  # instances may outlive a failed import
                self.finish_import(names)

    def finish_import(self, names: dict[str, Any]) -> None:
        mark_classes(names)

    def end_session(self) -> None:
        """Its classes may outlive it, but must not keep its variables or streams alive."""
        main = self.main()
        if type(main) is ModuleType:
            mark_classes(vars(main))
            vars(main)["__main__"], self.main = main, _weakref.ref(main)
        self.modules.pop("__main__", None)
        imports.shared["_sessions.session"].reset_context(self._context)


# --- From an object to its program


def classes_in(names: Any, module: object, prefix: str = "") -> Iterator[type]:
    """Those that a module defines. Recurses as deep as classes are nested."""
    for name, value in list(names.items()):
        if issubclass(type(value), type) and value.__qualname__ == f"{prefix}{name}" and (
                vars(value).get("__module__") == module):
            yield value
            yield from classes_in(vars(value), module, f"{prefix}{name}.")


def mark_classes(names: dict[str, Any]) -> None:
    """A class without methods has no other reference to its module."""
    for cls in classes_in(names, names.get("__name__")) if "__program__" in names else ():
        if "__program__" not in vars(cls) and not vars(cls).get("_is_protocol"):
            try:
                type.__setattr__(cls, "__program__", names["__program__"])
            except TypeError:
                pass  # its metaclass is written in C; then its methods lead to the program


def program_of_class(cls: type) -> Program | None:
    found: Program | None = vars(cls).get("__program__")
    for value in () if found or not cls.__flags__ & HEAP_TYPE else list(vars(cls).values()):
        value = value.__func__ if type(value) in (classmethod, staticmethod) else value
        value = value.fget if type(value) is property else value
        if type(value) is FunctionType and value.__module__ == cls.__module__:
            found = found or value.__globals__.get("__program__")
    return found


def origins(target: object) -> Iterator[tuple[Program, str]]:
    """The programs and modules whose code it has, the nearest first."""
    target = target.__self__ if type(target) is MethodType else target
    if type(target) is FunctionType:
        if "__program__" in target.__globals__:
            yield target.__globals__["__program__"], str(target.__module__)
        return
    classes: Any = target if issubclass(type(target), type) else type(target)
    for cls in classes.__mro__:
        if (program := program_of_class(cls)) is not None:
            yield program, str(cls.__module__)


def program_of(target: object) -> Program | None:
    for program, module in origins(target):
        if module == "__main__" and (main := program.main()) is not None:
            program.modules.setdefault("__main__", main)
        return program
    return None


def turn_of(target: object) -> Turn | None:
    for program, module in origins(target):
        turns = program.turns or getattr(program.application, "turns", {})
        if (turn := turns.get("") or turns.get(module.partition(".")[0])) is not None:
            return turn
    return None


def source_of(names: dict[str, Any]) -> Source | None:
    """Of the module with these globals. None: it is a prompt's, or a library's, or byte code."""
    program, loader = names.get("__program__"), names.get("__loader__")
    if program is None:
        return None
    if names.get("__name__") == "__main__":
        return program.script  # type: ignore[no-any-return]
    loaded = (loader.path, loader.text) if isinstance(loader, Loader) else None
    return loaded and program.sources.get(names.get("__name__"), loaded)


def forget_plans() -> None:
    if (turns := imports.shared.get("_rpc.turns")) and hasattr(turns, "forget_plans"):
        turns.forget_plans()


def declare(names: dict[str, Any]) -> None:
    """`eidolon.application()`, called by code with these globals."""
    program = names.get("__program__") or current
    if program is None:
        raise RuntimeError("a package with extensions in C cannot be an application; call "
                           "eidolon.application() in your own module")
    program = names.setdefault("__program__", program).application or program
    package = str(names.get("__package__") or "").partition(".")[0]
    program.turns.setdefault(package, Turn(program))
    forget_plans()


# --- Projects


def is_users_file(path: str) -> bool:
    return not path.startswith(sys.base_prefix) and "-packages/" not in path


def directory_of(name: str, file: str) -> str:
    """The entry of `sys.path` in which a module was found."""
    levels = name.count(".") + 1 + file.endswith("/__init__.py")
    return os.path.abspath(file).rsplit("/", levels)[0] or "/"


def project_of(name: str, file: str) -> str:
    """A directory; or in a collection, the path of a package or module, without `.py`."""
    directory = directory_of(name, file)
    is_alone = directory in COLLECTIONS
    return os.path.join(directory, "") + name.partition(".")[0] if is_alone else directory


def project_of_script(file: str) -> str:
    return project_of(os.path.basename(file).removesuffix(".py").replace(".", "_"), file)


def without_hash(path: str) -> str:
    """`eidolon run` names its copy of a directory after that, and a hash of its path."""
    import re

    return re.sub(r"(?<=/programs/)(\w*)-[0-9a-f]{4}(?=/|$)", r"\1", path)


def is_same_place(one: str, other: str) -> bool:
    """Also if `eidolon run` has copied them from two directories with the same name."""
    return without_hash(one) == without_hash(other)


def read_project(project: str, skipped: Container[str] = ()) -> dict[str, Source]:
    """Its modules and regular packages, up to the bounds. Imports find the rest as files."""
    found: dict[str, Source] = {}
    waiting, size = [("", project)], 0
    directory, top = os.path.split(project)
    if directory in COLLECTIONS and top and (os.path.isfile(project + ".py")
                                             or os.path.isfile(project + "/__init__.py")):
        waiting = [(top, project + ".py"), (top, project)]
    while waiting and len(found) < PROJECT_FILES_MAX:
        name, path = waiting.pop()
        try:
            if os.path.isfile(path) and path.endswith(".py") and path not in skipped:
                if (size := size + os.path.getsize(path)) > PROJECT_BYTES_MAX:
                    break
                with open(path, "rb") as file:
                    found.setdefault(name.removesuffix(".__init__"), (path, file.read()))
            elif not name or os.path.isfile(path + "/__init__.py"):
                waiting += [(f"{name}.{stem}".lstrip("."), os.path.join(path, entry))
                            for entry in sorted(os.listdir(path), reverse=True)
                            if (stem := entry.removesuffix(".py")).isidentifier()]
        except OSError:
            continue  # an import of it reports that
    return found


def may_be_application(text: bytes) -> bool:
    """A cheap test; `applications` decides."""
    return b"eidolon" in text and (b"update" in text or b"application" in text)


def application_of(project: str, text: bytes) -> Any:
    """`text`: of the file that is about to run. None: the project is an ordinary one."""
    if current is None or imports.shared["_sessions.session"].PLANT:
        return None
    applications = imports.shared.get("_sessions.applications")
    if applications is not None and project in applications.by_project:
        return applications.by_project[project]
    if project in current.plain_projects and not may_be_application(text):
        return None
    current.plain_projects.add(project)
    is_possible = may_be_application(text) or project not in COLLECTIONS and any(
        may_be_application(one) for _, one in read_project(project).values())
    return imports.own_part("applications").find(project, text) if is_possible else None


def application_of_script(path: str, text: bytes) -> Any:
    """The project's files may have changed since this session has last looked at them."""
    if current is not None:
        current.plain_projects.clear()
    if applications := imports.shared.get("_sessions.applications"):
        applications.forget_unused(project_of_script(path))
    return application_of(project_of_script(path), text)


# --- Importing


class Loader(external.SourceFileLoader):  # type: ignore[misc]
    def __init__(self, name: str, path: str, text: Any = None) -> None:
        super().__init__(name, path)
        self.text, self.is_stored = text, text is not None

    def __reduce__(self) -> tuple[Any, ...]:
        return external.SourceFileLoader, (self.name, self.path)

    def path_stats(self, path: str) -> Any:
        if self.is_stored:
            raise OSError("cached byte code may be that of another source")
        return super().path_stats(path)

    def get_data(self, path: str) -> Any:
        return self.text if path == self.path and self.text is not None else super().get_data(path)

    def get_code(self, name: str) -> Any:
        return _world.keep_source(super().get_code(name), self.text)

    def exec_module(self, module: ModuleType) -> None:
        if not self.is_stored:
            self.text = super().get_data(self.path)
        if current is None:
            super().exec_module(module)
        elif self.name in current.sources or sys.modules.get(self.name) is not module:
            current.execute(module, self)
        else:
            project = project_of(self.name, self.path)
            (application_of(project, self.get_data(self.path)) or current).execute(module, self)


def stored_spec(name: str, sources: dict[str, Source]) -> Any:
    if name in sources:
        file, text = sources[name]
        return external.spec_from_file_location(name, file, loader=Loader(name, file, text))
    return None


class Finder:
    """Precedes Python's PathFinder."""

    @staticmethod
    def find_spec(name: str, path: Any = None, target: Any = None) -> Any:
        if current is None:
            return None
        spec = stored_spec(name, current.sources) or external.PathFinder.find_spec(name, path)
        if spec is None and any(one.startswith(name + ".") for one in current.sources):
            return imports.bootstrap.ModuleSpec(name, None, is_package=True)
        if spec is None and (applications := imports.shared.get("_sessions.applications")):
            return stored_spec(name, applications.sources_with(name))
        if spec and type(spec.loader) is external.SourceFileLoader and is_users_file(spec.origin):
            spec.loader = Loader(name, spec.origin)
        return spec


def install() -> None:
    sys.meta_path.insert(sys.meta_path.index(external.PathFinder), Finder)
    names = vars(sys.modules["builtins"])
    names["__import__"] = _world.import_in_program(names["__import__"])
    for function in Loader.exec_module, Loader.get_code, Program.execute:  # not for tracebacks
        function.__code__ = function.__code__.replace(co_filename="<frozen importlib._bootstrap>")
