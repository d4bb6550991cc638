"""Applications: projects whose modules exist once, for all sessions and calls.

A project is one if its source uses `eidolon.update` or `eidolon.application`. Its modules are
imported from the sources of its last deployment, whatever has become of the files since."""

from __future__ import annotations

import ast
import os
import re
import sys
import weakref
from collections.abc import Iterable
from types import CodeType, ModuleType
from typing import Any

import _world

from _sessions import adoption, deployment, imports, modules, revision, statements, update
from _sessions.statements import File

Source = tuple[str, bytes]

NEVER_SHARED = ("__main__", "control", "multiprocessing", "unittest")  # they belong to a session

by_project: dict[str, Application] = {}


def uses(text: bytes, *wanted: str) -> bool:
    """Whether a source uses one of these names of the module `eidolon`."""
    if not modules.may_be_application(text):
        return False
    try:
        nodes = list(ast.walk(ast.parse(text)))
    except (SyntaxError, ValueError):
        return any(f"eidolon.{name}".encode() in text for name in wanted)
    aliases = {"eidolon", *(one.asname for one in nodes
                            if type(one) is ast.alias and one.name == "eidolon")}
    used = {one.attr for one in nodes
            if type(one) is ast.Attribute and getattr(one.value, "id", "") in aliases}
    used |= {alias.name for one in nodes
             if type(one) is ast.ImportFrom and one.module == "eidolon" for alias in one.names}
    return not used.isdisjoint(wanted)


def is_application(sources: dict[str, Source], text: bytes) -> bool:
    return any(uses(one, "update", "application")
               for one in (text, *(source[1] for source in sources.values())))


def class_names(sources: dict[str, Source]) -> set[tuple[str, bytes]]:
    return {(name, found) for name, (_, text) in sources.items()
            for found in re.findall(rb"(?m)^class +(\w+)", text)}


def find(project: str, text: bytes) -> Application | None:
    """For a project that has none so far. `text`: of the file that is about to run."""
    sources = modules.read_project(project)
    if not is_application(sources, text):
        return None
    for other in by_project.values():
        if modules.is_same_place(other.project, project) and (
                class_names(other.sources) & class_names(sources)):
            return by_project.setdefault(project, other)
    return by_project.setdefault(project, Application(project, sources))


def sources_with(name: str) -> dict[str, Source]:
    """For an import that has found no file."""
    found = {one for one in by_project.values() if name in one.sources}
    if len(found) > 1:
        raise ImportError(f"several applications have a module {name}; add one of these to "
                          f"sys.path: {', '.join(sorted(one.project for one in found))}")
    return found.pop().sources if found else {}


def register(application: Application, replaces: bool) -> bool:
    """One that has moved here. False: its project has one already, which stays."""
    others = [project for project, one in by_project.items() if one is not application
              and modules.is_same_place(project, application.project)
              and (project == application.project
                   or class_names(one.sources) & class_names(application.sources))]
    if replaces or not others:
        by_project.update(dict.fromkeys([application.project, *others], application))
    return replaces or not others


def may_import(texts: list[bytes], name: str) -> bool:
    """Whether one of these sources may import that module."""
    word = re.escape(name.rpartition(".")[2]).encode()
    return any(re.search(rb"(?s)\b(import|from)\b([^\n]*|[^\n]*\([^)]*)\b%b\b" % word, text)
               for text in texts if word in text)


def is_due(path: str) -> bool:
    """Whether `eidolon run` of this file will deploy something. The command asks that."""
    with open(path, "rb") as file:
        text = file.read()
    application = modules.application_of_script(path, text)
    if application is None:
        return False
    sources = application.read(modules.project_of_script(path), path, text)
    return bool(application.changes(sources) or adoption.find_copies(application, sources))


def tests_name(node: Any) -> bool:
    return type(node) is ast.If and "__name__" in statements.inputs_of(node.test)


def split_script(file: File, classes: Iterable[str] = ()) -> tuple[bytes, list[Any]]:
    """Return the part of a program's file that counts as a module, and the other statements.

    `classes`: those that it has defined so far, which it may now import or have renamed."""
    nodes = [node for node in file.nodes if not tests_name(node)]
    wanted = {*classes, "*"} if classes else set()
    needed = file.needed_by_classes(nodes)[0]
    needed |= {node for node in nodes if statements.bound_by(node) & wanted}
    end = max((node.end_lineno for node in needed), default=0)
    rest = [node for node in file.nodes if tests_name(node) or node.lineno > end]
    lines = file.text.splitlines(True)[:end]
    for node in rest:
        lines[node.lineno - 1:node.end_lineno] = [b"\n"] * (node.end_lineno - node.lineno + 1)
    return b"".join(lines).rstrip() + b"\n", rest


def split_variables(file: File, rest: list[Any]) -> set[str]:
    """Those that one part of a program's file assigns unseen by the other, which uses them."""
    nodes = [node for node in file.nodes if node not in rest]
    assigned_in_rest = statements.assigned_by(
        [one for node in rest for one in statements.evaluated(node, enters_classes=False)])
    assigned_in_rest |= file.globals_of_functions(rest, "STORE_GLOBAL")
    used_in_rest: set[str] = set().union(*map(file.globals_used_by, rest))
    return set(assigned_in_rest & file.globals_of_functions(nodes, "_GLOBAL")
               | used_in_rest & file.globals_of_functions(nodes, "STORE_GLOBAL"))


def name_of_script(path: str) -> str:
    name = os.path.basename(path).removesuffix(".py").replace(".", "_")
    return name + "_" if name in sys.stdlib_module_names or name == "__main__" else name


def has_classes(text: bytes) -> bool:
    """Whether a program's file keeps classes of an application."""
    return re.search(rb"(?m)^class ", text) is not None and uses(text, "application")


def lend(source: dict[str, Any], target: dict[str, Any], is_wanted: Any) -> None:
    """Both use the same copy of a package, unless each has one already."""
    for name, module in sorted(source.copy().items()):
        top = name.partition(".")[0]
        is_whole = not getattr(getattr(module, "__spec__", None), "_initializing", False)
        if top not in NEVER_SHARED and is_whole and is_wanted(top, module) and (
                top == name or target.get(top) is source.get(top)):
            target.setdefault(name, module)


def is_library(top: str, module: object) -> bool:
    return module is not imports.shared.get(top) and not modules.is_users_file(
        getattr(module, "__file__", None) or "")


class Application(modules.Program):  # type: ignore[misc]
    def __init__(self, project: str, sources: dict[str, Source]) -> None:
        super().__init__()
        self.project, self.sources = project, sources
        self.scripts: set[str] = set()  # modules that are the beginnings of programs' files
        self.functions: weakref.WeakSet[Any] = weakref.WeakSet()  # that its statements have made
        self.deleted: set[str] = set()  # modules with classes whose files are gone
        self.is_run = False  # by `eidolon run`, which copies its files one by one
        directory = os.path.dirname(project)
        self.use_path([directory if directory in modules.COLLECTIONS else project, "/lib",
                       *imports.base_path()])

    def loaded(self) -> dict[str, ModuleType]:
        return {name: module for name, module in list(self.modules.items())
                if name in self.sources and getattr(module, "__program__", None) is self
                and not getattr(module.__spec__, "_initializing", False)}

    # --- Importing

    def execute(self, module: ModuleType, loader: Any) -> None:
        name, is_reload = loader.name, "__program__" in vars(module)
        if modules.current is self and not is_reload:
            self.sources.setdefault(name, (loader.path, loader.text))
            revision.forget_validators()
            super().execute(module, loader)
            return
        if (is_reload or not self.is_run) and not self.is_deploying():
            self.deploy(self.read(self.project))
        self.share(name)

    def finish_import(self, names: dict[str, Any]) -> None:
        super().finish_import(names)
        self.functions.update(revision.functions_of(names, names))

    def follow_session(self) -> None:
        """Its modules see the path and the arguments of the program that runs."""
        self.use_path(sys.path)
        self.call(setattr, sys, "argv", sys.argv[:])

    def share(self, name: str) -> None:
        """Import a module for the calling thread's program."""
        own, is_running = sys.modules, getattr(modules.current, "application", None) is self
        if is_running:
            lend(own, self.modules, is_library)
            self.follow_session()
        imports.bootstrap._call_with_frames_removed(self.call, __import__, name)
        own[name] = self.modules[name]
        lend(self.modules, own, lambda top, module: is_running or is_library(top, module)
             or top == name.partition(".")[0])

    # --- Deploying

    def read(self, project: str, script: str = "", text: bytes = b"") -> dict[str, Source]:
        """The present files. `script`: the one that is about to run, with this text."""
        sources = modules.read_project(project)
        for name in self.sources.keys() - sources.keys():
            path = self.sources[name][0].replace(self.project, project, 1)
            try:
                with open(path, "rb") as file:
                    sources[name] = path, file.read()
            except OSError:
                sources[name] = self.sources[name]
        if has_classes(text):
            name = name_of_script(script)
            sources[name] = script, text
            if name not in self.loaded():  # one that was imported stays a whole module
                self.scripts.add(name)
        for name in self.scripts & sources.keys():
            part = split_script(File(*sources[name]), self.classes_of(name))[0]
            sources[name] = sources[name][0], part
        return sources

    def classes_of(self, module: str) -> list[str]:
        names = getattr(self.modules.get(module), "__dict__", {})
        return [cls.__qualname__ for cls in modules.classes_in(names, module)]

    def report_deleted(self, project: str) -> None:
        """Once for each file, since a renamed one would leave its objects behind unnoticed."""
        deleted = {name for name in self.loaded() if self.classes_of(name) and not os.path.exists(
            self.sources[name][0].replace(self.project, project, 1))}
        for name in sorted(deleted - self.deleted):
            say(f"{name} has no file any more, so its objects keep their code; to move its "
                "classes, keep the file with `from NEW_MODULE import CLASS`")
        self.deleted = deleted

    def changes(self, sources: dict[str, Source]) -> list[str]:
        """The modules that differ, of those that are imported or may be by a method."""
        loaded = self.loaded()
        texts = [one[name][1] for name in loaded for one in (self.sources, sources)]
        return [name for name, source in sources.items() if source != self.sources.get(name)
                and (name in loaded or may_import(texts, name))]

    def deploy(self, sources: dict[str, Source]) -> dict[str, list[str]]:
        """Returns what has changed, by module."""
        with update.exclusive():
            if self.deployment is not None:
                self.deployment = None
                update.reservation.close()
                say("a crash has interrupted the last deployment, and it was not undone: objects "
                    "may be half converted. `eidolon rewind` returns to the time before it")
            changes, copies = self.changes(sources), adoption.find_copies(self, sources)
            if not changes and not copies:
                self.sources = sources
                return {}
            imports.own_part("alarms")
            self.deployment = deployment.Deployment(self, sources)
            report: dict[str, list[str]] = self.deployment.report

            def work() -> None:
                for name in changes:
                    File(*sources[name])
                    report[name] = []
                self.deployment.work()
                if copies:
                    adoption.Adoption(self.deployment).work(copies)

            try:
                self.call(self.deployment.run, work, None if copies else self)
            except SystemExit:  # which prints no note
                say(f"a module has called sys.exit. {deployment.FAILURE}")
                raise
            finally:
                self.deployment = None
            return report

    def run(self, path: str, text: bytes, names: dict[str, Any]) -> CodeType | None:
        """Deploy before the calling session runs a file. Returns the code to run in its place."""
        project = modules.project_of_script(path)
        sources = self.read(project, path, text)
        if not is_application(sources, text):
            del by_project[project]
            say(f"{project} no longer uses eidolon.application or eidolon.update, so nothing was "
                "deployed: existing objects keep their code")
            return None
        self.is_run = True
        self.follow_session()
        for name, changes in self.deploy(sources).items():
            title = self.sources[name][0].removeprefix(os.path.dirname(path) + "/")
            say(f"deployed {title}{': ' * bool(changes)}{', '.join(changes)}")
        self.report_deleted(project)
        self.project = project
        setattr(modules.current, "application", self)
        lend(self.modules, sys.modules, lambda top, module: True)
        if not has_classes(text):
            return None
        self.share(name := name_of_script(path))
        names.update(item for item in vars(sys.modules[name]).items() if item[0][:2] != "__")
        file = File(path, text)
        rest = [node for node in file.nodes if tests_name(node)]
        if name in self.scripts:
            rest = split_script(file, self.classes_of(name))[1]
        if split := split_variables(file, rest):
            say(f"{os.path.basename(path)}: the code after its classes has its own copy of "
                f"{', '.join(sorted(split))}; use an attribute of a class or of a module instead")
        return file.compile(rest)  # type: ignore[no-any-return]


for method in Application.execute, Application.share:  # tracebacks leave these out
    method.__code__ = method.__code__.replace(co_filename="<frozen importlib._bootstrap>")


def say(text: str) -> None:
    _world.write_errors(f"{text}\n".encode("utf-8", "backslashreplace"))
