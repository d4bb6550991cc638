"""Applications: projects whose modules exist once, for all sessions and calls.

A project is one if its source uses `eidolon.update` or `eidolon.application`. Its modules are
imported from the sources of its last deployment, whatever has become of the files since. Projects
with the same name are one application."""

from __future__ import annotations

import ast
import functools
import os
import re
import sys
import weakref
from collections.abc import Iterable
from types import ModuleType
from typing import Any

import _world

from _sessions import adoption, deployment, imports, modules, revision, state, statements, update
from _sessions.plan import Plan
from _sessions.statements import File

Source = tuple[str, bytes]

NEVER_SHARED = ("__main__", "control", "multiprocessing", "unittest")  # they belong to a session
RUN_RECORDS = "/var/lib/eidolon/run"
NAMES_CACHED = 16
DELETED = b"# deleted\n"  # the source of such a module during its deployment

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


@functools.lru_cache(NAMES_CACHED)
def declared_name(text: bytes) -> str:
    try:
        nodes = list(ast.walk(ast.parse(text)))
    except (SyntaxError, ValueError):
        return ""
    words: list[Any] = [
        word for one in nodes if type(one) is ast.Call
        and ast.unparse(one.func).rpartition(".")[2] == "application"
        for word in (*one.args, *(keyword.value for keyword in one.keywords))]
    is_text = words and type(words[0]) is ast.Constant and type(words[0].value) is str
    return words[0].value if is_text and uses(text, "application") else ""


def name_in(sources: dict[str, Source], text: bytes) -> str:
    """That of `eidolon.application("NAME")`, or an empty one."""
    texts = [one for one in (text, *(source[1] for source in sources.values()))
             if re.search(rb"application\(\s*[^\s)]", one)]
    names = sorted(set(filter(None, map(declared_name, texts))))
    if len(names) > 1:
        raise ValueError(f"a project has one name, but its files give it {' and '.join(names)}")
    return names[0] if names else ""


def class_names(sources: dict[str, Source]) -> set[tuple[str, str]]:
    return {(name, found.decode()) for name, (_, text) in sources.items()
            for found in re.findall(rb"(?m)^class +(\w+)", text)}


def find(project: str, text: bytes) -> Application | None:
    """For a project that has none so far. `text`: of the file that is about to run."""
    sources = modules.read_project(project, deleted_files(project))
    if not is_application(sources, text):
        return None
    name = name_in(sources, text)
    others = sorted(by_project.values(), key=lambda one: one.name != name)
    same = next((one for one in others if one.is_same(name, project, sources)), None)
    return by_project.setdefault(project, same or Application(project, sources, name))


def forget_unused(project: str) -> None:
    """Its source may name another application by now."""
    if project in by_project and by_project[project].is_unused():
        del by_project[project]


def deleted_files(project: str) -> set[str]:
    """Those that `eidolon run` has copied, and that the workstation no longer has
    (cluster-sim/command/client/run_changes.c)."""
    try:
        with open(RUN_RECORDS + project, "rb") as file:
            entries = [entry.partition(b":") for entry in file.read().split(b"\0")]
    except OSError:
        return set()
    return {f"{project}/{os.fsdecode(name)}" for facts, _, name in entries
            if facts.endswith(b" deleted")}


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
              and (project == application.project
                   or one.is_same(application.name, application.project, application.sources))]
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
    return bool(not application.is_meant(sources, text) or application.changes(sources)
                or adoption.find_copies(application, sources))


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
    def __init__(self, project: str, sources: dict[str, Source], name: str = "") -> None:
        super().__init__()
        self.project, self.sources, self.name = project, sources, name
        self.initial: dict[str, Any] = {}  # see `state`
        self.scripts: set[str] = set()  # modules that are the beginnings of programs' files
        self.functions: weakref.WeakSet[Any] = weakref.WeakSet()  # that its statements have made
        self.is_run = False  # by `eidolon run`, which copies its files one by one
        directory = os.path.dirname(project)
        self.use_path([directory if directory in modules.COLLECTIONS else project, "/lib",
                       *imports.base_path()])

    def loaded(self) -> dict[str, ModuleType]:
        return {name: module for name, module in list(self.modules.items())
                if name in self.sources and getattr(module, "__program__", None) is self
                and not getattr(module.__spec__, "_initializing", False)}

    # --- Which project it is

    def title(self) -> str:
        """Its name, or else that of its directory on the workstation."""
        return self.name or os.path.basename(modules.without_hash(self.project))

    def is_unused(self) -> bool:
        return not self.is_run and self.sources.keys().isdisjoint(self.modules)

    def is_same(self, name: str, project: str, sources: dict[str, Source]) -> bool:
        """Whether it is the application of another directory, too."""
        if name and self.name:
            return name == self.name
        return (name == self.title() or modules.is_same_place(self.project, project)) and bool(
            class_names(self.sources) & class_names(sources))

    def is_meant(self, sources: dict[str, Source], text: bytes) -> bool:
        """Whether its own directory still means it. One without a name can take a free one."""
        name = name_in(sources, text)
        is_taken = any(one.is_same(name, "", sources) for one in by_project.values()
                       if one is not self and name)
        return is_application(sources, text) and (
            name in ("", self.name) or not self.name and not is_taken)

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
        if (module := self.modules.get(names["__name__"])) is not None and vars(module) is names:
            state.record(self, module, has_moved=self.deployment is not None)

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
        """The present files. `script`: the one that is about to run, with this text. For that, a
        module whose file was deleted is empty."""
        deleted = deleted_files(project)
        sources, loaded = modules.read_project(project, deleted), self.loaded()
        for name in self.sources.keys() - sources.keys():
            path = self.sources[name][0].replace(self.project, project, 1)
            if path not in deleted and os.path.isfile(path):
                with open(path, "rb") as file:
                    sources[name] = path, file.read()
            elif not script or not path.startswith(project + "/"):
                sources[name] = self.sources[name]
            elif name in loaded:
                sources[name] = path, DELETED
        if has_classes(text):
            name = name_of_script(script)
            sources[name] = script, text
            if name not in self.loaded():  # one that was imported stays a whole module
                self.scripts.add(name)
        for name in [one for one in self.scripts & sources.keys() if sources[one][1] != DELETED]:
            part = split_script(File(*sources[name]), self.classes_of(name))[0]
            sources[name] = sources[name][0], part
        return sources

    def classes_of(self, module: str) -> list[str]:
        names = getattr(self.modules.get(module), "__dict__", {})
        return [cls.__qualname__ for cls in modules.classes_in(names, module)]

    def check_deleted(self, text: bytes) -> None:
        """Within a deployment. `text`: of the file that is about to run."""
        deleted = [name for name, source in self.sources.items() if source[1] == DELETED]
        importers = {name: (self.sources[name][1], module.__package__ or "")
                     for name, module in self.loaded().items()} | {"the program": (text, "")}
        for name in deleted:
            for title, (source, package) in importers.items():
                if may_import([source], name) and any(
                        name in revision.imported_by(one, package)
                        for one in ast.walk(ast.parse(source)) if type(one) in statements.IMPORTS):
                    self.deployment.plan.refuse(f"{name} has no file any more, but {title} imports "
                                                "it", "Restore the file, or remove that import")
            self.deployment.report[name].append("deleted")

    def changes(self, sources: dict[str, Source]) -> list[str]:
        """The modules that differ, of those that are imported or may be by a method."""
        loaded = self.loaded()
        texts = [one[name][1] for name in loaded for one in (self.sources, sources)]
        return [name for name, source in sources.items() if source != self.sources.get(name)
                and (name in loaded or may_import(texts, name))]

    def deploy(self, sources: dict[str, Source], plan: Plan | None = None,
               text: bytes = b"") -> dict[str, list[str]]:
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
            self.deployment = deployment.Deployment(self, sources, plan)
            report: dict[str, list[str]] = self.deployment.report

            def work() -> None:
                for name in changes:
                    File(*sources[name])
                    report[name] = []
                self.deployment.work()
                self.check_deleted(text)
                if copies:
                    adoption.Adoption(self.deployment).work(copies)

            try:
                self.call(self.deployment.run, work, None if copies else self)
            except SystemExit as leaving:  # which prints no note
                say(" ".join(["a module has called sys.exit.", *leaving.__notes__]))
                raise
            finally:
                self.deployment = None
            for name in [name for name, source in sources.items() if source[1] == DELETED]:
                del sources[name], self.modules[name]
                self.scripts.discard(name)
            return report


for method in Application.execute, Application.share:  # tracebacks leave these out
    method.__code__ = method.__code__.replace(co_filename="<frozen importlib._bootstrap>")


def say(text: str) -> None:
    _world.write_errors(f"{text}\n".encode("utf-8", "backslashreplace"))
