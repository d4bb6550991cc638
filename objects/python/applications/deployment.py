"""Brings the modules of a running application to new sources, all of them or none.

A module comes after those that it imports (`revision`). Instances are converted last, when all
code is new."""

from __future__ import annotations

import _thread
import collections
from types import ModuleType
from typing import Any

from _sessions import classes, heap, imports, modules, redefinition, revision, statements, update
from _sessions.heap import MISSING, Private
from _sessions.statements import File

FAILURE = "Nothing was deployed: the application has its previous code."
TABLE_ITEMS_MAX = 10_000  # of a variable whose items an undo restores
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
    def __init__(self, application: Any, sources: dict[str, Any]) -> None:
        super().__init__(FAILURE)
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

    def work(self) -> None:
        application = self.application
        redefinition.assign(self, application, "sources", self.sources)
        redefinition.assign(self, application, "turns", dict(application.turns))
        for module in self.waiting.values():
            self.save(module)
            self.note_leaving(module.__name__, vars(module))
        self.swaps += [(restore_class, cls, None, dict(vars(cls)), None)
                       for cls in self.known.values()]
        while self.waiting:
            self.visit(next(iter(self.waiting)))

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

    def convert(self) -> None:
        super().convert()
        for one in self.updates:
            if one.converted_count:
                self.report[one.new.__module__].append(
                    f"{one.new.__qualname__}: {one.converted_count} converted")
        if self.removed:
            self.has_collected = False
            self.collect()
        for cls in self.removed:
            if cls not in update.retired and heap.instances(heap.subclasses([cls])):
                raise classes.refusal(cls, f"{cls.__module__} no longer defines it, but it has "
                                      f"instances. To rename it, write `{cls.__name__} = NEW_NAME`")
        for cls in self.revised_classes():
            update.check_other_interpreters(cls)
            self.records += update.read_records(cls)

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
        for module in self.application.loaded().values():
            modules.mark_classes(vars(module))
        values: Any = imports.shared.get("_sessions.values")
        for cls in self.revised_classes() if values else ():  # control loops must read them again
            values.classes.pop(values.tokens.pop(cls, None), None)
