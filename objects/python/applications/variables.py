"""Decides between the variables of an application and those of a copy whose objects it adopts.

Only one value of each can stay (`state` has the places). In this order:

1. Equal values become one. Of two counters the further one continues.
2. A value without data gives way. The copy's takes the application's place only if that has no
   objects yet, since they may have consumed what the copy still holds.
3. Otherwise the plan gets a loss: NAME is the copy's value, and `deployed:NAME` the other."""

from __future__ import annotations

import functools
import itertools
from collections.abc import Callable
from types import FunctionType, MethodWrapperType, ModuleType
from typing import Any

from _sessions import contents, heap, modules, redefinition, state
from _sessions.classes import assigned_names
from _sessions.heap import Private
from _sessions.statements import File

DEPLOYED = "deployed:"


def holds_state(value: Any) -> bool:
    """Whether a program may have changed it, so that a new one would lose something."""
    if not redefinition.is_data(value) or callable(value) or isinstance(
            value, (ModuleType, tuple, frozenset, *contents.SCALARS)):
        return False
    if heap.container_type(type(value)) is not None:
        items = value.values() if isinstance(value, dict) else value
        return not any(isinstance(item, (type, FunctionType)) for item in items)
    is_value = type(value).__hash__ not in (None, object.__hash__)
    return not is_value and (contents.is_users(type(value)) or hasattr(value, "__next__")
                             or type(value).__module__ == "queue")


def counter_in(value: Any) -> tuple[Any, int, int] | None:
    """An `itertools.count` or its `__next__`: the counter, its next number, and its step."""
    counter: Any = value.__self__ if type(value) is MethodWrapperType else value
    numbers = (*counter.__reduce__()[1], 1)[:2] if type(counter) is itertools.count else ()
    return (counter, numbers[0], numbers[1]) if set(map(type, numbers)) == {int} else None


class Variables:
    def __init__(self, deployment: Any, recovered: list[Any]) -> None:
        """`recovered`: objects that the user has asked for, which never merge with others."""
        self.deployment, self.application = deployment, deployment.application
        self.recovered = set(map(id, recovered))
        self.copies: list[tuple[str, Any, bool, bool]] = []  # see `note`
        self.old, self.new = Private(), Private()

    def note(self, names: dict[str, Any], module: str, classes: Private,
             has_room: Callable[[], bool]) -> None:
        """Before the adoption. `names`: globals of a copy of `module`; byte code has only some.
        `classes`: pairs of the copy's and the application's. `has_room`: see rule 2."""
        shell = ModuleType(module)
        vars(shell).update({"__program__": None, **names})
        vars(shell).update((old.__qualname__, old) for old, _ in classes)
        found, title = state.places_in(shell), shell.__name__
        source = modules.source_of(names)
        known = getattr(names.get("__program__"), "initial", {})
        initial = known or state.initial_digests(shell, found)
        file = File(*source or self.application.sources.get(module, ("", b"")))
        assigned = file.globals_of_functions(file.nodes, "STORE_GLOBAL").union(
            *(assigned_names(old) for old, _ in classes))
        owners = {f"{title}.{old.__qualname__}.": f"{new.__module__}.{new.__qualname__}."
                  for old, new in classes} | {f"{title}.": f"{module}."}
        for key, place in found.items():
            prefix = max(filter(key.startswith, owners), key=len)
            name, value = owners[prefix] + key.removeprefix(prefix), place.value
            first = self.application.initial.get(name)
            if title == "__main__" and name not in self.application.initial:
                continue  # it is the program's, and no part of the module
            if not holds_state(value) and contents.digest(value) is None:
                continue  # a library's object, such as a connection
            is_changed = contents.holds_data(value, initial.get(key)) or not known and (
                holds_state(value) and not contents.is_empty(value)
                or state.last_word(key) in assigned)
            is_alike = known.get(key) == first if known else not source or place.put
            holds_data = is_changed and contents.holds_data(value, first)
            self.copies.append((name, place, holds_data, holds_data and is_alike and has_room()))

    def decide(self) -> None:
        deployed = state.places(self.application)
        for name, theirs, holds_data, may_enter in self.copies:
            ours = deployed.get(name)
            if ours is None:
                if holds_data and not any(one.value is theirs.value for one in deployed.values()):
                    self.deployment.plan.lose(
                        name, "holds data in the objects' own copy of the code, but is not defined",
                        "To keep it, deploy code that defines it")
            elif ours.value is theirs.value or self.join_counters(ours.value, theirs.value):
                continue
            elif contents.is_same(ours.value, theirs.value) or (
                    not holds_data and contents.is_empty(theirs.value)):
                self.merge(theirs.value, ours.value)
            elif holds_data and may_enter and not contents.holds_data(
                    ours.value, self.application.initial.get(name)):
                self.merge(ours.value, theirs.value)
                self.put(name, ours, theirs.value)
            elif holds_data:
                self.report(name, ours, theirs.value)
        self.replace(self.old, self.new)

    def report(self, name: str, ours: Any, value: object) -> None:
        plan = self.deployment.plan
        if DEPLOYED + name in plan.unused:
            plan.lose(DEPLOYED + name, "would be replaced", "Keep it",
                      discard=functools.partial(self.put, name, ours, value))
            return
        plan.lose(name, "holds other data in the objects' own copy of the code than it does now",
                  f"To keep the copy's value in place of the present one, pass --discard {DEPLOYED}"
                  f"{name}", "to lose the copy's")

    def put(self, name: str, place: Any, value: object) -> None:
        if place.put:
            self.deployment.swap(state.swap_place, place, None, place.value, value)
        else:
            redefinition.assign(self.deployment, place.holder, place.key, value)
            place.value = value
        self.deployment.report[place.module].append(f"{name} has the copy's value")

    def merge(self, old: object, new: object) -> None:
        """Objects that have shared a variable's value continue to."""
        has_identity = type(old) is object or redefinition.has_identity(old)
        if has_identity and type(old) is type(new) and not contents.is_fixed(type(old)) and (
                id(old) not in self.recovered):
            self.old.append(old)
            self.new.append(new)

    def join_counters(self, ours: object, theirs: object) -> bool:
        """At once, since a further copy is compared with the result."""
        one, other = counter_in(ours), counter_in(theirs)
        if one is None or other is None or one[2] != other[2]:
            return False
        if one[0] is not other[0]:
            old, new = Private([other[0]]), Private([one[0]])
            if (other[1] - one[1]) * one[2] > 0:
                old, new = new, old
            methods = Private(it for it in heap.referrers(old) if type(it) is MethodWrapperType)
            new += [getattr(new[0], method.__name__) for method in methods]
            self.replace(Private(old + methods), new)
        return True

    def replace(self, old: Private, new: Private) -> None:
        for step in heap.plan_replacement(old, new) if old else ():
            self.deployment.swap(*step)
