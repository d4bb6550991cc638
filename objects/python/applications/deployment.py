"""Brings the modules of a running application to new sources, all of them or none.

A module comes after those that it imports (`revision`). Instances are converted last, when all
code is new. What it would lose goes into its `plan`, which is checked before the conversions and
after them; a refusal is undone like a failure."""

from __future__ import annotations

import _thread
import collections
import contextlib
import re
from types import ModuleType
from typing import Any

from _sessions import attributes, effects, heap, imports, modules, pending, redefinition, revision
from _sessions import state, statements, tree, update
from _sessions.heap import MISSING, Private
from _sessions.plan import Plan
from _sessions.statements import File

FAILURE = "Nothing was deployed: the application has its previous code."
TABLE_ITEMS_MAX = 10_000  # of a variable in which decorators may register things
ACTORS_MAX = 5  # that a failure names
ANNOUNCED_MIN = 50_000  # instances and values; fewer take no longer than a new method
CONTAINERS = (list, dict, set, collections.defaultdict, collections.Counter,
              collections.OrderedDict, collections.deque)


def swap_names(names: dict[str, Any], _: None, old: dict[str, Any], new: dict[str, Any]) -> None:
    """The variables are never missing, since other threads may read them."""
    names.update(new)
    for name in names.keys() - new.keys():
        del names[name]


def restore_class(cls: type, _: None, __: None, saved: dict[str, Any]) -> None:
    """As a swap that is only undone. The reservation of the instances ends by itself."""
    for name in (vars(cls).keys() | saved.keys()) - {"__getattribute__"}:
        now, before = vars(cls).get(name, MISSING), saved.get(name, MISSING)
        if now is not before:
            heap.swap_class_attribute(cls, name, now, before)


class Deployment(update.Transaction):  # type: ignore[misc]
    def __init__(self, application: Any, sources: dict[str, Any], plan: Plan | None = None) -> None:
        super().__init__(FAILURE)
        self.plan = plan or Plan()
        self.application, self.old_sources, self.sources = application, application.sources, sources
        self.thread = _thread.get_ident()
        self.waiting = application.loaded()
        self.known = {id(cls): cls for name, module in self.waiting.items()
                      for cls in modules.classes_in(vars(module), name)}
        self.fresh: dict[str, Any] = {}  # modules that it has imported
        self.changed: set[tuple[int, str]] = set()  # by the id of a class, or of globals
        self.redefined: set[int] = set()  # ids of functions and classes
        self.removed = Private()  # classes
        self.containers: list[Any] = []  # in variables, where decorators may register things
        self.leaving: dict[Any, tuple[str, dict[str, Any]]] = {}  # see `note_leaving`
        self.moved: set[tuple[str, str]] = set()  # those of them that have arrived, by name
        self.report: dict[str, list[str]] = collections.defaultdict(list)  # by module
        self.effects = effects.Effects(self)
        self.survey: Any = None  # made when the calls are paused
        self.shapes: dict[int, attributes.Shape] = {}  # of the `known` classes, as they were
        self.cancelled: list[Any] = []  # tasks
        self.has_surveyed = False
        self.has_run = False  # a statement or an adoption; else functions keep their parameters

    def pause(self, stack: contextlib.ExitStack, server: Any, program: object) -> None:
        """Before a conversion, the calls that await may end. `pending` examines those that stay."""
        def marks_of(sources: dict[str, Any]) -> list[Any]:
            return [re.findall(rb"__version__.*|__upgrade__", sources[name][1])
                    for name in self.waiting if self.sources[name] != self.old_sources[name]]

        if marks_of(self.sources) != marks_of(self.old_sources):
            with contextlib.suppress(TimeoutError):
                stack.enter_context(server.paused(drains=True, program=program))
        try:
            super().pause(stack, server, program)
        except TimeoutError as error:
            error.add_note(FAILURE)
            raise

    def work(self) -> None:
        application = self.application
        self.survey = state.Survey(application)
        self.shapes = {key: attributes.Shape(cls) for key, cls in self.known.items()}
        redefinition.assign(self, application, "initial", application.initial)
        redefinition.assign(self, application, "sources", self.sources)
        redefinition.assign(self, application, "turns", dict(application.turns))
        for module in self.waiting.values():
            self.save(module)
            self.note_leaving(module.__name__, vars(module))
        self.swaps += [(restore_class, cls, None, dict(vars(cls)), None)
                       for cls in self.known.values()]
        with self.effects.watching():
            while self.waiting:
                self.visit(next(iter(self.waiting)))
        self.survey.compare(self)
        self.has_surveyed = True

    def before_statement(self, node: Any, names: dict[str, Any]) -> None:
        self.has_run = True
        if self.survey is not None:
            self.survey.note_statement(node, names)
            self.effects.before_statement(node, names)

    def save(self, module: ModuleType) -> None:
        names = vars(module)
        self.swaps.append((swap_names, names, None, dict(names), {}))
        for value in revision.values_of(names, names):
            if type(value) in CONTAINERS and len(value) <= TABLE_ITEMS_MAX:
                self.containers.append(value)
                self.application.functions.update(
                    revision.functions_among(self.saved.add_content(value), self.application))

    def note_leaving(self, module: str, names: dict[str, Any]) -> None:
        """An assignment that moves to another module takes its values with it."""
        if self.sources[module] == self.old_sources[module]:
            return
        old, new = (File(*one[module]).module_nodes for one in (self.old_sources, self.sources))
        staying = statements.assigned_by(new)
        for node in old:
            bound, read = statements.assigned_by([node]), statements.inputs_of(node)
            if not bound or bound & staying or bound - names.keys() or "__name__" in read:
                continue
            if not read or all(redefinition.has_identity(names[name]) for name in bound):
                values = {name: names[name] for name in bound if name[:2] != "__"}
                self.leaving[statements.effect_of(node)] = module, values

    def visit(self, name: str) -> None:
        """Recurses as deep as imports do."""
        if (module := self.waiting.pop(name, None)) is not None:
            if self.sources[name] != self.old_sources[name]:
                spec = modules.stored_spec(name, self.sources)
                imports.bootstrap._init_module_attrs(spec, module, override=True)
                self.report[name] = []
            revision.Revision(self, vars(module), File(*self.old_sources[name])).apply()

    def load(self, module: ModuleType) -> None:
        """Its first import."""
        self.fresh[module.__name__] = module
        revision.Revision(self, vars(module), File("", b"")).apply()
        if self.has_surveyed:
            state.record(self.application, module)

    def instances(self, classes: list[type]) -> Private:
        """Garbage must be neither converted nor a reason to fail."""
        return heap.without_garbage(lambda: heap.instances(classes),
                                    [tree.root, self.application, imports.shared])

    def convert(self) -> None:
        if converting := [one for one in self.updates if one.conversions and one.objects]:
            pending.check_calls(self, converting)
            self.plan.check()
            self.effects.before_conversions(converting)
            count = sum(len(one.objects) for one in converting)
            saved = sum(len(level.values) for level in self.saved.levels)
            if count + saved >= ANNOUNCED_MIN:
                self.plan.announce(f"calls wait for this conversion (instances: {count}, values "
                                   f"recorded for its undo: {saved})")
        with self.effects.watching():
            super().convert()
        for one in self.updates:
            if one.converted_count:
                self.report[one.new.__module__].append(
                    f"{one.new.__qualname__}: {one.converted_count} converted")
        self.check_removed()
        self.check_attributes()
        if self.has_run or self.changed:
            pending.check_alarms(self)
        self.plan.check()
        for cls in self.revised_classes():
            update.check_other_interpreters(cls)
            self.records += update.read_records(cls)

    def check_removed(self) -> None:
        for cls in self.removed:
            name, module = cls.__name__, cls.__module__
            if cls not in update.retired and self.instances(heap.subclasses([cls])):
                file = self.old_sources[module][0].rpartition("/")[2]
                self.plan.refuse(
                    f"{module}.{name} would be deleted, but it has instances",
                    f"To rename or move it, deploy once with `{name} = NEW_NAME` or `from "
                    f"NEW_MODULE import {name}` in {file}")

    def check_attributes(self) -> None:
        successors = {id(cls): one.new for one in self.updates for cls in one.old}
        for key, shape in self.shapes.items():
            attributes.check(self, successors.get(key, self.known[key]), shape)
        for one in self.updates:
            for cls in one.old if one.objects else ():
                if id(cls) not in self.shapes:  # a copy's
                    attributes.check(self, one.new, attributes.Shape(cls))

    def notes_of_failure(self) -> list[str]:
        actors = ", ".join(self.effects.actors[:ACTORS_MAX]) + ", ..." * (
            len(self.effects.actors) > ACTORS_MAX)
        return [self.note] if update.is_trial else [
            *super().notes_of_failure(),
            actors and f"Files and connections keep anything that these have written: {actors}."]

    def revised_classes(self) -> list[type]:
        return [cls for name, module in self.application.loaded().items() if name in self.report
                for cls in modules.classes_in(vars(module), name)]

    def undo(self) -> None:
        super().undo()
        for name, module in self.fresh.items():
            update.retired |= modules.classes_in(vars(module), name)
            self.application.modules.pop(name, None)

    def finish(self) -> None:
        super().finish()
        update.retired |= self.removed
        for task in self.cancelled:
            task.get_loop().call_soon(task.cancel, "a deployment has discarded it")
        for module in self.application.loaded().values():
            modules.mark_classes(vars(module))
        values: Any = imports.shared.get("_sessions.values")
        for cls in self.revised_classes() if values else ():  # control loops must read them again
            values.classes.pop(values.tokens.pop(cls, None), None)
