"""Which variables, class attributes and defaults hold data, and whether a deployment keeps them.

1. `Application.initial` has a digest of what each one's statement gave. It *holds data* if it
   differs from that, or has no digest. The test costs no more than that first value's size.
2. Data is kept if it is in its place after the statements have run, or has been given another.
3. A definition that runs again makes new defaults. One that begins as the old one did gives way to
   that, as an unchanged assignment does."""

from __future__ import annotations

import ast
import builtins
import collections
import contextlib
import functools
import gc
import itertools
from collections.abc import Callable, Iterator
from types import FunctionType, ModuleType
from typing import Any

from _sessions import attributes, classes, contents, heap, modules, redefinition, statements
from _sessions import version, wishes

HARMLESS = (dict, list, set, bytearray, collections.defaultdict, collections.OrderedDict,
            collections.Counter, collections.deque, itertools.count, collections, itertools)


class Place:
    def __init__(self, module: str, holder: Any, key: str, value: Any,
                 put: Callable[[Any], object] | None = None) -> None:
        """`holder`: the module or a class, and `key` the rest of the name. Only a default or a
        closure's variable has `put`."""
        self.module, self.holder, self.key, self.value, self.put = module, holder, key, value, put
        self.owner = holder.__qualname__ if isinstance(holder, type) else ""

    def continues(self, other: Place) -> bool:
        """Whether it is that, in another module or with its class renamed."""
        return self.key == other.key and (self.holder is other.holder or self.owner == other.owner)


def last_word(name: str) -> str:
    return name.rpartition(".")[2]


# --- Places


def put_cell(holder: object, variable: str, cell: Any, value: object) -> None:
    """Later subclasses of a dataclass take a factory from its field."""
    cell.cell_contents = value
    if (name := version.field_of(variable)) and isinstance(holder, type):
        field = classes.fields_of(holder).get(name)
        if field is not None and callable(field.default_factory):
            field.default_factory = value


def put_default(function: Any, at: int, value: object) -> None:
    function.__defaults__ = (*function.__defaults__[:at], value, *function.__defaults__[at + 1:])


def enclosed(holder: object, function: Any) -> Iterator[tuple[str, Any, Callable[[Any], object]]]:
    """The defaults and closure of a function, each with its name and what assigns it."""
    code, defaults = function.__code__, function.__defaults__ or ()
    parameters = code.co_varnames[:code.co_argcount][-len(defaults):]
    for at, (name, value) in enumerate(zip(parameters, defaults)):
        if not contents.is_fixed(type(value)):
            yield name, value, functools.partial(put_default, function, at)
    for name, value in (function.__kwdefaults__ or {}).items():
        yield name, value, functools.partial(function.__kwdefaults__.__setitem__, name)
    for name, cell in zip(code.co_freevars, function.__closure__ or ()):
        for value in gc.get_referents(cell):
            yield name, value, functools.partial(put_cell, holder, name, cell)


def is_code(value: object) -> bool:
    return isinstance(value, (type, FunctionType, ModuleType))


def places_in(module: ModuleType) -> dict[str, Place]:
    """By full names, such as `shop.Shop.rates`."""
    found: dict[str, Place] = {}
    program, title = vars(module)["__program__"], module.__name__
    for holder in (module, *modules.classes_in(vars(module), title)):
        prefix = title if holder is module else f"{title}.{holder.__qualname__}"
        for key, value in list(vars(holder).items()):
            is_special = key[:1] == key[-1:] == "_" and (holder is not module or key[:2] == "__")
            if not is_special and not is_code(value) and redefinition.may_hold_state(value):
                found[f"{prefix}.{key}"] = Place(title, holder, key, value)
            parts = [part for function in redefinition.functions_behind(value)
                     if function.__globals__.get("__program__") is program
                     for part in enclosed(holder, function) if not is_code(part[1])]
            for name, part, put in parts:
                name = version.field_of(name) or f"{key}.{name}"
                while f"{prefix}.{name}" in found:  # two decorators have the same variable
                    name += "_"
                found[f"{prefix}.{name}"] = Place(title, holder, name, part, put)
    return found


def places(application: Any) -> dict[str, Place]:
    return {name: place for module in application.loaded().values()
            for name, place in places_in(module).items()}


def with_data(application: Any, found: dict[str, Place] | None = None) -> dict[str, Place]:
    return {name: place for name, place in (found or places(application)).items()
            if contents.holds_data(place.value, application.initial.get(name))}


# --- What the statements gave


def expressions(nodes: list[Any], prefix: str) -> Iterator[tuple[str, Any]]:
    """Of the places that one statement assigns and no other mentions. Recurses for classes."""
    mentions = collections.Counter(
        name for node in nodes for name in statements.bound_by(node) | statements.inputs_of(node))
    for node in map(statements.without_annotation, nodes):
        if type(node) is ast.ClassDef:
            yield from expressions(node.body, f"{prefix}{node.name}.")
        elif isinstance(node, statements.FUNCTIONS):
            given = node.args
            pairs = [*zip(reversed(given.posonlyargs + given.args), reversed(given.defaults)),
                     *zip(given.kwonlyargs, given.kw_defaults)]
            yield from ((f"{prefix}{node.name}.{one.arg}", value) for one, value in pairs if value)
        elif type(node) is ast.Assign and mentions[name := getattr(node.targets[0], "id", "")] == 1:
            factories = [one.value for one in getattr(node.value, "keywords", ())
                         if one.arg == "default_factory"]
            yield prefix + name, factories[0] if factories else node.value


def is_literal(expression: Any, names: dict[str, Any]) -> bool:
    """Whether it can be evaluated again without an effect."""
    called = {name for one in statements.evaluated(expression) if type(one) is ast.Call
              for name in statements.inputs_of(one.func)}
    called |= {name for name, *parts in statements.read_by(expression) if parts}
    values = {name: names.get(name, vars(builtins).get(name))
              for name in statements.inputs_of(expression)}
    return all(any(value is one for one in HARMLESS)
               or name not in called and isinstance(value, (type, FunctionType))
               for name, value in values.items())


def initial_digests(module: ModuleType, found: dict[str, Place]) -> dict[str, Any]:
    """A literal is evaluated again, since the import itself may have filled its value."""
    values = {name: place.value for name, place in found.items()}
    source = modules.source_of(vars(module)) if found else None
    nodes = ast.parse(source[1]).body if source else []
    for name, expression in expressions(nodes, module.__name__ + "."):
        if name in values and is_literal(expression, vars(module)):
            with contextlib.suppress(Exception):
                fresh = eval(compile(ast.Expression(expression), "", "eval"), vars(module), {})
                if issubclass(type(values[name]), type(fresh)):  # unless a metaclass has changed it
                    values[name] = fresh
    return {name: contents.digest(value) for name, value in values.items()}


def record(application: Any, module: ModuleType, has_moved: bool = False) -> None:
    """After its import. Digests that have moved here with the application stay."""
    found = initial_digests(module, places_in(module))
    application.initial = found | application.initial if has_moved else application.initial | found


# --- A deployment


class Survey:
    """Made before the statements run."""

    def __init__(self, application: Any) -> None:
        self.application, self.initial = application, application.initial
        self.before = places(application)
        self.data = with_data(application, self.before)
        self.words = {"root", *map(last_word, self.data)}
        self.derived: set[str] = set()  # what statements may have filled with that data
        self.orphans: list[Place] = []  # class attributes that have lost their statements and uses

    def note_class(self, old: type, new: type, unbound: set[str]) -> None:
        """`unbound`: attributes whose statements are gone. They stay, but may have new names."""
        found = [one for one in self.data.values() if one.holder is old and one.key in unbound]
        if found:
            used = {*attributes.words_of(new), *vars(new).get("__keep__", ())}
            self.orphans += [one for one in found if one.key not in used]

    def note_statement(self, node: Any, names: dict[str, Any]) -> None:
        words = {word for parts in statements.read_by(node) for word in parts}
        for function in [one for one in map(names.get, words) if type(one) is FunctionType]:
            words.update(wishes.names_used_by(function.__code__))
        if not self.words.isdisjoint(words):
            self.derived |= words | statements.bound_by(node)
            self.words |= statements.bound_by(node)

    def compare(self, deployment: Any) -> None:
        """Reports the losses, and records the new digests."""
        for one in self.orphans:
            deployment.swap(heap.swap_class_attribute, one.holder, one.key, one.value, heap.MISSING)
        after = places(self.application)
        assigned = {name: place for name, place in after.items()
                    if name not in self.before or self.before[name].value is not place.value}
        carried: dict[str, Any] = {}  # the digests of the places that have data now
        reported: set[int] = set()
        for name, place in self.data.items():
            homes = self.homes(name, place, after, assigned) or self.restore_default(
                deployment, name, place, assigned)
            carried.update(dict.fromkeys(homes, self.initial.get(name)))
            is_same = name in after and contents.is_same(place.value, after[name].value)
            if not homes and not is_same and id(place.value) not in reported:
                reported.add(id(place if contents.is_fixed(type(place.value)) else place.value))
                report_loss(deployment.plan, name, place, name in after)
        initial: dict[str, Any] = {}
        for title, module in self.application.loaded().items():
            own = {name: place for name, place in after.items()
                   if place.module == title and name not in carried}
            new = {name: place for name, place in own.items() if name in assigned
                   or contents.holds_data(place.value, self.initial.get(name))}
            initial |= {name: self.initial[name] for name in own.keys() - new.keys()}
            initial |= initial_digests(module, {name: place for name, place in new.items()
                                                if last_word(name) not in self.derived})
        self.application.initial = initial | carried

    def homes(self, name: str, place: Place, after: dict[str, Place],
              assigned: dict[str, Place]) -> list[str]:
        """Where its value is now. Equal numbers may be one object, so only their place counts."""
        is_fixed = contents.is_fixed(type(place.value))
        found = [other for other, one in assigned.items() if one.value is place.value
                 and (place.put or not one.put)
                 and (not is_fixed or one.continues(place) and other not in self.before)]
        if name in after:
            return found + [name] * (after[name].value is place.value)
        return found or [other for other, one in after.items()  # it was an alias
                         if one.value is place.value and not is_fixed and self.is_declared(one)]

    def is_declared(self, place: Place) -> bool:
        """A name outlives the statement that has imported it."""
        return bool(place.owner) or place.key in statements.assigned_by(
            ast.parse(self.application.sources[place.module][1]).body)

    def restore_default(self, deployment: Any, name: str, place: Place,
                        assigned: dict[str, Place]) -> list[str]:
        """Returns the places that have got its value. Its class may have another name now."""
        heirs = [assigned[name]] if name in assigned else [
            one for other, one in assigned.items()
            if other not in self.before and one.continues(place)]
        initial = self.initial.get(name)
        if not place.put or len(heirs) != 1 or contents.holds_data(heirs[0].value, initial):
            return []
        fresh, homes = heirs[0].value, []
        for other, one in assigned.items():
            is_shared = one.value is fresh and not contents.is_fixed(type(fresh))
            if one.put and (one is heirs[0] or is_shared):
                deployment.swap(swap_place, one, None, fresh, place.value)
                homes.append(other)
        return homes


def swap_place(place: Any, _: None, old: object, new: object) -> None:
    place.put(new)
    place.value = new


def report_loss(plan: Any, name: str, place: Place, is_replaced: bool) -> None:
    value, keep = place.value, "To keep it, restore its statement"
    if is_replaced and not place.put:
        keep += f", or list it in the {'class' if place.owner else 'module'}: " + (
            f'__keep__ = ("{place.key}",)')
    held = "data"
    if type(value) in (bool, int, float, itertools.count):  # a text may be a secret
        held = f"{value!r:.40}"
    elif isinstance(value, (dict, list, set, collections.deque)):
        held = f"{len(value)} item{'s' * (len(value) != 1)}"
    plan.lose(name, f"holds {held}, and would be {'assigned again' if is_replaced else 'deleted'}",
              keep)
