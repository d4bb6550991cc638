"""Gives a function or a class the code of its new definition, in place.

No reference to it changes, so the heap is searched only if instances must be converted, or if
something has kept a reference to the definition."""

from __future__ import annotations

import abc
import enum
import gc
import sys
import types
from collections.abc import Callable
from types import FunctionType
from typing import Any

import _world

from _sessions import classes, contents, heap, modules, statements, update, version
from _sessions.heap import MISSING, Private

OF_FUNCTION = ("__defaults__", "__kwdefaults__", "__doc__", "__annotations__", "__name__",
               "__qualname__", *version.OF_GENERIC)
OF_LAYOUT = ("__basicsize__", "__itemsize__", "__dictoffset__", "__weakrefoffset__", "__slots__",
             "__class__")
LAYOUT_DESCRIPTORS = (types.MemberDescriptorType, types.GetSetDescriptorType)
NEVER_COPIED = ("_abc_impl", "__program__", "__getattribute__", "__abstractmethods__")
PARTS_MAX = 100  # of one decorated function
FORWARDER = """def enclose({}):
    def forwarder(*_arguments_, _successor_, **_keywords_):
        {}
        return _successor_(*_arguments_, **_keywords_)
    return forwarder"""


def swap_attribute(holder: object, name: str, old: object, new: object) -> None:
    base: Any = type if isinstance(holder, type) else object
    base.__setattr__(holder, name, new)


def assign(transaction: Any, holder: object, name: str, value: object) -> None:
    transaction.swap(swap_attribute, holder, name, getattr(holder, name), value)


def functions_behind(value: object) -> list[Any]:
    """It, if it is a function, and those that decorators have wrapped in it."""
    parts: list[Any] = [value]
    for part in parts:
        if type(part) is FunctionType:
            more = [*gc.get_referents(*part.__closure__ or ()), *vars(part).values()]
        elif not isinstance(part, type) and (callable(part) or hasattr(type(part), "__get__")):
            more = [*gc.get_referents(part), *heap.attributes(part).values()]
        else:
            continue
        parts += [one for one in more[:PARTS_MAX - len(parts)]
                  if not any(one is known for known in parts)]
    return [part for part in parts if type(part) is FunctionType]


def forwarder(variables: tuple[str, ...]) -> types.CodeType:
    """Code for a function with this closure. It is compiled, so that it has a source."""
    names: dict[str, Any] = {}
    listed = ", ".join(variables)
    text = FORWARDER.format(listed, f"nonlocal {listed}" if listed else "")
    exec(_world.keep_source(compile(text, __file__ + ":forwarder", "exec"), text), names)
    return names["enclose"](*variables).__code__  # type: ignore[no-any-return]


def succeed(transaction: Any, old: Any, new: Any) -> bool:
    """The function `old` acts as `new` from now on. False: only by calling that."""
    variables = old.__code__.co_freevars
    fits = old.__globals__ is new.__globals__ and variables == new.__code__.co_freevars and (
        variables in ((), ("__class__",)))
    assign(transaction, old, "__code__", new.__code__ if fits else forwarder(variables))
    if fits:
        for name in OF_FUNCTION:
            assign(transaction, old, name, getattr(new, name))
        assign(transaction, old, "__dict__", vars(old) | vars(new))
    else:
        assign(transaction, old, "__defaults__", None)
        assign(transaction, old, "__kwdefaults__", {"_successor_": new})
    return fits


def merged(transaction: Any, old: Any, new: Any, qualified_name: str) -> Any:
    """Return the value for a name that had `old`, and whose statement gives `new`."""
    if type(old) is type(new) and type(old) in (classmethod, staticmethod):
        is_same = merged(transaction, old.__func__, new.__func__, qualified_name) is old.__func__
        return old if is_same else new
    is_own = type(old) is type(new) is FunctionType and old is not new and (
        old.__code__.co_qualname == qualified_name and new.__name__ == old.__name__)
    return old if is_own and succeed(transaction, old, new) else new


def is_data(value: object) -> bool:
    return not hasattr(type(value), "__get__") and not isinstance(value, type)


def has_identity(value: object) -> bool:
    """Whether it can change, so that an equal one cannot take its place."""
    is_fixed = type(value) in (object, tuple, frozenset, *contents.SCALARS) or isinstance(
        value, (type, FunctionType, types.BuiltinFunctionType, types.ModuleType))
    return not is_fixed and type(value).__hash__ in (None, object.__hash__)


def may_hold_state(value: object) -> bool:
    """Also a user's descriptor, which may keep the values of all instances."""
    return is_data(value) or not callable(value) and (
        modules.program_of_class(type(value)) is not None)


def has_same_layout(cls: type, definition: type) -> bool:
    if "__getattribute__" in (*vars(cls), *vars(definition)) or cls in definition.__mro__:
        return False
    return all(getattr(cls, name, None) == getattr(definition, name, None) for name in OF_LAYOUT)


def kept_names(cls: type, definition: type, unchanged: set[str], old_body: list[Any],
               body: list[Any]) -> set[str]:
    """The attributes that keep their values. `unchanged`: those whose statements need not run."""
    by_rule = set(classes.state_names(cls, definition))
    if "__keep__" in vars(definition):
        return by_rule
    old, new = vars(cls), vars(definition)
    bound, was_bound = (statements.mangled(statements.bound_by_all(nodes), cls)
                        for nodes in (body, old_body))
    kept = {name for name in statements.mangled(unchanged & statements.assigned_by(body), cls)
            if name in old and name in new and may_hold_state(old[name])
            and may_hold_state(new[name])}
    kept |= {name for name in statements.mangled(unchanged, cls) & old.keys() & new.keys()
             if is_data(old[name]) and is_data(new[name])}
    kept |= (by_rule - bound) | (by_rule & classes.assigned_names(cls))
    # Those that the running program has set, as a base's method does with `cls.count += 1`.
    set_by_bases = set().union(*(classes.assigned_names(base, "__init_subclass__")
                                 for base in cls.__mro__ if modules.program_of_class(base)))
    kept |= {name for name in old.keys() - bound - was_bound
             if not name[:1] == name[-1:] == "_" and is_data(old[name])
             and (name not in new or name in set_by_bases)}
    return kept - {"__slots__", *getattr(definition, "_member_names_", ())}


def concerns_instances(cls: type, definition: type) -> bool:
    """Whether they must be checked or rehashed, even without a conversion."""
    is_hashed_alike = all(
        classes.fingerprint(getattr(cls, name)) == classes.fingerprint(getattr(definition, name))
        for name in ("__hash__", "__eq__"))
    was_abstract, is_abstract = (bool(getattr(one, "__abstractmethods__", None))
                                 for one in (cls, definition))
    has_same_fields = getattr(cls, "_fields", ()) == getattr(definition, "_fields", ())
    return (not is_hashed_alike or not has_same_fields or is_abstract and not was_abstract
            or issubclass(cls, enum.Enum))


class Redefinition(update.Update):  # type: ignore[misc]
    def __init__(self, transaction: Any, cls: Any, definition: Any) -> None:
        """Changes nothing yet, but raises if the definition is refused."""
        classes.check_version(cls, definition)
        transaction.records += update.read_records(cls)
        super().__init__(transaction, cls, Private([cls]))
        self.family += heap.subclasses([definition])[1:]  # those that took it for their base
        self.plan(definition)
        if self.conversions or self.fields or concerns_instances(cls, definition):
            self.add(transaction.instances(self.family), definition)

    def take_bases(self, definition: type) -> bool:
        """False: Python cannot change them, and this update is withdrawn."""
        bases = self.new.__bases__
        try:
            if bases != definition.__bases__:
                update.set_bases(self.new, definition.__bases__)
                self.reversals.append((update.set_bases, self.new, bases))
        except TypeError:
            self.transaction.updates.remove(self)
            return False
        return True

    def take(self, definition: Any, kept: set[str], old_body: list[Any],
             merge: Callable[[Any, Any, str], Any]) -> None:
        """Copy the attributes. `merge` decides on each as `merged` does."""
        cls, members = self.new, dict(getattr(self.new, "_value2member_map_", {}))
        was_bound = statements.mangled(statements.bound_by_all(old_body), cls)
        values = {name: value for name, value in vars(cls).items()  # set from outside its body
                  if name[:2] != "__" and name not in was_bound and not is_data(value)}
        values |= vars(definition)
        self.reserve()
        for name in sorted((vars(cls).keys() | values.keys()) - {*NEVER_COPIED, *kept}):
            old, new = vars(cls).get(name, MISSING), values.get(name, MISSING)
            if isinstance(old, LAYOUT_DESCRIPTORS) or isinstance(new, LAYOUT_DESCRIPTORS):
                continue
            for function in functions_behind(new):
                for cell in function.__closure__ or ():
                    if any(content is definition for content in gc.get_referents(cell)):
                        cell.cell_contents = cls
            new = merge(old, new, name)
            if isinstance(new, type) and name in vars(definition):  # `absorb` counts references
                type.__setattr__(definition, name, new)
            if new is not old:
                self.swap(heap.swap_class_attribute, cls, name, old, new)
        if hasattr(definition, "__abstractmethods__"):
            assign(self.transaction, cls, "__abstractmethods__", definition.__abstractmethods__)
        for name in "__name__", "__qualname__":
            assign(self.transaction, cls, name, getattr(definition, name))
        if members:
            self.keep_members(members)

    def keep_members(self, members: dict[Any, Any]) -> None:
        """An enum's members are compared by identity, so the old ones stay in use."""
        table, old, new = self.new._value2member_map_, Private(), Private()
        for value, member in members.items():
            vars(member).pop("_inverted_", None)  # a flag's cache
            if (fresh := table.setdefault(value, member)) is not member:
                vars(member).update(vars(fresh))
                old.append(fresh)
                new.append(member)
        for step in heap.plan_replacement(old, new):
            self.swap(*step)

    def finish(self) -> None:
        for cls in heap.subclasses([self.new]):
            abc.update_abstractmethods(cls)
        update.installed.add(self.new)


def absorb(transaction: Any, cls: type, definition: Private) -> None:
    """Replace what still refers to a definition, whose only known holder is that list."""
    update.retired.add(definition[0])
    parts = [definition[0].__mro__, *vars(definition[0]).values()]
    own_count = list(map(id, gc.get_referents(*parts))).count(id(definition[0]))
    if sys.getrefcount(definition[0]) <= own_count + 2:  # the list, and the argument
        return
    change = update.Update(transaction, cls, definition)
    change.add(heap.instances(change.family), cls)
    plan = heap.plan_replacement(definition, Private([cls]))
    change.switch(plan)
    for step in plan:
        transaction.swap(*step)
