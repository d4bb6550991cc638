"""Whether existing instances have the attributes that their class now gives a new one, and no data
in those that it has dropped. The heap is searched only if these names have changed."""

from __future__ import annotations

import dis
import functools
import itertools
import re
from types import CodeType
from typing import Any

from _sessions import classes, contents, heap, statements, version
from _sessions.heap import MISSING


def codes_by_name(cls: type) -> dict[str, list[CodeType]]:
    """Its methods, also those that it overrides. Of a property only the setter."""
    found: dict[str, list[CodeType]] = {}
    for base in filter(contents.is_users, cls.__mro__):
        for name, value in vars(base).copy().items():
            codes = classes.code_of(value.fset if type(value) is property else value)
            found.setdefault(name, []).extend(codes)
    return found


class Shape:
    """What a class gives its instances. It stays as it is when the class changes."""

    def __init__(self, cls: type) -> None:
        self.fields = {name: field.default for name, field in classes.fields_of(cls).items()
                       if field.init}
        for table in "__fields__", "model_fields":  # pydantic's
            declared = vars(cls).get(table)
            for name, field in declared.items() if isinstance(declared, dict) else ():
                self.fields[name] = getattr(field, "default", None)
        methods = codes_by_name(cls)
        self.all_codes = [code for name, codes in methods.items() if name != "__upgrade__"
                          for code in codes]
        self.codes = classes.code_of(vars(cls).get("__init__")) or methods.pop("__init__", [])
        self.codes += methods.pop("__post_init__", [])
        for code in self.codes:  # which grow
            for name in code.co_names:
                self.codes += methods.pop(name, [])

    def names(self) -> set[str]:
        found = set(self.fields)
        for code in self.codes:
            is_method = code.co_argcount and not code.co_qualname.endswith(
                f"<locals>.{code.co_name}") or code.co_name == "__init__"
            steps = version.steps_of(code)
            found.update(second.argval for first, second in itertools.pairwise(steps)
                         if is_method and second.opname == "STORE_ATTR"
                         and first.opname in ("LOAD_FAST", "LOAD_DEREF")
                         and (first.argval,) == code.co_varnames[:1])
        return found


def words_in(codes: list[CodeType]) -> set[str]:
    return {word for code in statements.with_nested(codes)
            for word in (*code.co_names, *code.co_consts) if type(word) is str}


def words_of(cls: type) -> set[str]:
    return words_in([code for codes in codes_by_name(cls).values() for code in codes])


def abandoned(application: Any, old: Shape, new: Shape) -> set[str]:
    """The attributes that any of its methods has assigned, and that no code mentions any more."""
    gone = words_in(old.all_codes) - words_in(new.all_codes)
    found = {step.argval for code in old.all_codes if not gone.isdisjoint(code.co_names)
             for step in dis.get_instructions(code) if step.opname == "STORE_ATTR"} & gone
    texts = [application.sources[name][1] for name in application.loaded()]
    return {name for name in found
            if not any(re.search(rb"[.'\"]%b\b" % name.encode(), text) for text in texts)}


def stored(obj: object, name: str) -> Any:
    slot = next((one for one in heap.slots(type(obj)) if one.__name__ == name), None)
    return heap.read_slot(obj, slot) if slot else heap.attributes(obj).get(name, MISSING)


def count_lacking(cls: type, objects: list[Any], name: str) -> int:
    if hasattr(cls, name) and not any(one.__name__ == name for one in heap.slots(cls)):
        return 0
    return sum(not hasattr(obj, name) and stored(obj, name) is MISSING for obj in objects)


def instances_of(deployment: Any, cls: type) -> Any:
    """An update has found them already, if it has all instances of this class and no others."""
    searched = [one for one in deployment.updates if one.new is cls and one.objects]
    if len(searched) == 1 and set(searched[0].classes) == {cls}:
        return searched[0].objects
    deployment.spent.append(deployment.instances([cls]))
    return deployment.spent[-1]


def is_data(value: Any, default: object) -> bool:
    return not (value is MISSING or value is None or contents.is_empty(value)
                or classes.is_equal(value, default)
                or type(value).__module__ in contents.TOOL_MODULES)


def drop(deployment: Any, objects: list[Any], name: str) -> None:
    deployment.saved.add(objects)
    for obj in objects:
        if heap.attributes(obj).pop(name, MISSING) is MISSING:
            object.__delattr__(obj, name)


def check(deployment: Any, cls: type, old: Shape) -> None:
    """After the conversions."""
    new = Shape(cls)
    if new.all_codes == old.all_codes and new.fields.keys() == old.fields.keys():
        return
    before, after = (old.names(), new.names()) if new.codes != old.codes or (
        new.fields.keys() != old.fields.keys()) else (set(), set())
    dropped = before - after - (words_in(new.all_codes) - old.fields.keys())
    dropped |= abandoned(deployment.application, old, new)
    if any(id(cls) in one.conversions for one in deployment.updates):
        dropped -= words_in(codes_by_name(cls).get("__upgrade__", []))
    if not dropped and not after - before:
        return
    objects, title = instances_of(deployment, cls), f"{cls.__module__}.{cls.__qualname__}"
    for name in sorted(after - before):
        if count := count_lacking(cls, objects, name):
            deployment.plan.lose(
                f"{title}.{name}", f"is set by the new __init__, but {count} of the existing "
                "instances would lack it", "Set it in __upgrade__ and raise __version__, or give "
                "the class a default", "to leave them without it")
    for name in sorted(dropped):
        if holders := [obj for obj in objects
                       if is_data(stored(obj, name), old.fields.get(name, MISSING))]:
            deployment.plan.lose(
                f"{title}.{name}", f"holds data in {len(holders)} of the existing instances, and "
                "the class no longer has it", "To keep it, restore it, or move its value in "
                "__upgrade__ and raise __version__",
                discard=functools.partial(drop, deployment, holders, name))
