"""Searches this interpreter's heap, and replaces the references to objects, for `update`.

The heap includes the caller's own data. Keep objects that are being replaced in a `Private` list or
in a local variable that no closure or comprehension captures.

Each loop over instances, and each copy of their list, changes all their pages (../walks.h)."""

from __future__ import annotations

import collections
import functools
import gc
import itertools
import operator
import time
from collections.abc import Callable, Iterable, Iterator
from types import CellType, FunctionType, MemberDescriptorType
from typing import Any

import _world

REFERRERS_MAX = 64  # gc.get_referrers compares each reference with each of its arguments
RELEASE_STEP = 1000  # references that are dropped while the GIL is held
COLLECTION_WAIT_S = 10
COLLECTION_RETRY_S = 0.001
IMMUTABLE_TYPE, HEAP_TYPE = 1 << 8, 1 << 9
MISSING: Any = object()


class Private(list[Any]):
    """A list whose items are never replaced."""


def subclasses(bases: Iterable[type]) -> Private:
    """Return these classes and all that derive from them."""
    found = Private(bases)
    seen = set(map(id, found))
    for cls in found:
        found += [one for one in type.__subclasses__(cls) if id(one) not in seen]
        seen.update(map(id, type.__subclasses__(cls)))
    return found


def referrers(targets: list[Any]) -> Private:
    """Return the objects that refer to a target. An instance refers to its class."""
    return Private(search_referrers(targets))


def search_referrers(targets: list[Any]) -> list[Any]:
    """A collection hides objects while it runs (garbage.c), and gc.collect then returns 0.
    Iterators in C do that test and the search in one step, so no other thread runs in between."""
    if not targets:
        return []
    search: Callable[[], Any] = functools.partial(gc.get_referrers, *targets[:REFERRERS_MAX])
    deadline = time.monotonic() + COLLECTION_WAIT_S
    gc.unfreeze()
    while time.monotonic() < deadline:
        if len(targets) > REFERRERS_MAX:
            search = functools.partial(list, lazy_referrers(set(map(id, targets))))
        calls: list[Any] = [functools.partial(gc.collect, 0), search]
        steps: Iterator[Any] = map(operator.call, calls)
        cycle: list[Any] = []
        cycle.append(cycle)
        del cycle
        results: list[Any] = list(itertools.takewhile(bool, steps))
        if results:
            return results[1]  # type: ignore[no-any-return]  # never empty: it has `targets`
        time.sleep(COLLECTION_RETRY_S)
    raise TimeoutError("a garbage collection does not end: look for a __del__ method that blocks")


def lazy_referrers(ids: set[int]) -> Iterator[Any]:
    objects, same = itertools.tee(itertools.chain.from_iterable(map(gc.get_objects, [None])))
    referents = map(functools.partial(map, id), map(gc.get_referents, same))
    return itertools.compress(objects, map(operator.not_, map(ids.isdisjoint, referents)))


def instances(classes: list[type]) -> Private:
    """Return the objects whose class is exactly one of these."""
    found = Private()
    _world.sift(search_referrers(classes), classes, found)
    return found


def types_of(objects: list[Any]) -> Private:
    found = Private()
    _world.list_types(objects, found)
    return found


def without_garbage(search: Callable[[], Private], roots: list[Any]) -> Private:
    """Return what `search` finds after a full collection. That is left out if `roots` lead to all
    that it finds, at once or after a collection of these objects alone."""
    if _world.reaches(roots, found := search()):
        return found
    gc.collect(1)
    if _world.collect_from(found) and _world.reaches(roots, found := search()):
        return found
    found.clear()
    gc.collect()
    return search()


def release(lists: list[Any]) -> None:
    """Empty them, and let other threads run meanwhile."""
    for items in lists:
        while items:
            del items[-RELEASE_STEP:]


def lazy_instances(classes: list[type]) -> Iterator[Any]:
    """The same as an iterator in C, which searches at its first use. A collection may hide some."""
    found = itertools.chain.from_iterable(itertools.starmap(gc.get_referrers, [classes]))
    objects, same = itertools.tee(found)
    is_wanted = set(map(id, classes)).__contains__
    return itertools.compress(objects, map(is_wanted, map(id, map(type, same))))


# --- Access that runs no code of an object's class


def attributes(obj: object) -> dict[str, Any]:
    try:
        found = object.__getattribute__(obj, "__dict__")
    except AttributeError:
        return {}
    return found if isinstance(found, dict) else {}


def slots(cls: type) -> list[Any]:
    return [slot for base in cls.__mro__ if "__slots__" in vars(base)
            for slot in vars(base).copy().values() if type(slot) is MemberDescriptorType]


def read_slot(obj: object, slot: Any) -> Any:
    try:
        return slot.__get__(obj)
    except AttributeError:
        return MISSING


def container_type(cls: type) -> Any:
    """Return the mutable built-in container that the class derives from, or None."""
    for base in (list, collections.OrderedDict, dict, set, collections.deque, bytearray):
        if issubclass(cls, base):
            return base
    return None


def refill(container: Any, content: Any) -> None:
    base = container_type(type(container))
    if base in (list, bytearray):
        base.__setitem__(container, slice(None), content)
        return
    base.clear(container)
    if issubclass(base, dict):
        for key, value in content:
            base.__setitem__(container, key, value)
    else:
        (base.update if base is set else base.extend)(container, content)


# --- Each of these undoes itself when `old` and `new` are exchanged. They leave alone what another
# thread has changed since the search.


def swap_item(container: Any, key: Any, old: object, new: object) -> None:
    base = container_type(type(container))
    if issubclass(base, dict):
        if dict.get(container, key) is old:
            base.__setitem__(container, key, new)
    elif key < base.__len__(container) and base.__getitem__(container, key) is old:
        base.__setitem__(container, key, new)


def swap_key(container: Any, _: None, old: object, new: object) -> None:
    base = container_type(type(container))
    if base is not set:
        refill(container, [(new if key is old else key, value)
                           for key, value in list(base.items(container))])
    elif set.__contains__(container, old):
        set.discard(container, old)
        set.add(container, new)


def swap_slot(obj: object, slot: Any, old: object, new: object) -> None:
    if read_slot(obj, slot) is old:
        slot.__set__(obj, new)


def swap_class_attribute(cls: type, name: str, old: object, new: object) -> None:
    if vars(cls).get(name, MISSING) is old:
        if new is MISSING:
            type.__delattr__(cls, name)
        else:
            type.__setattr__(cls, name, new)


def swap_partial(partial: Any, _: None, old: object, new: object) -> None:
    partial.__setstate__(tuple(new if part is old else part for part in partial.__reduce__()[2]))


def places(holder: Any, owner: type | None) -> Iterator[tuple[Any, ...]]:
    """Yield (swap, holder, key, value) for each reference. `owner`: the class with this dict."""
    cls, base = type(holder), container_type(type(holder))
    if owner is not None:
        yield from ((swap_class_attribute, owner, *item) for item in list(holder.items()))
    elif cls is CellType:
        for value in gc.get_referents(holder):
            yield swap_slot, holder, vars(cls)["cell_contents"], value
    elif cls is FunctionType:
        yield swap_slot, holder, vars(cls)["__defaults__"], holder.__defaults__
    elif cls is functools.partial:
        yield from ((swap_partial, holder, None, part) for part in (holder.func, holder.args))
    elif cls is not Private and not issubclass(cls, type):
        if base in (list, collections.deque):
            yield from ((swap_item, holder, *at) for at in enumerate(tuple(base.__iter__(holder))))
        elif base in (dict, collections.OrderedDict, set):
            items = () if base is set else tuple(dict.items(holder))
            yield from ((swap_item, holder, *item) for item in items)
            yield from ((swap_key, holder, None, key) for key in tuple(base.__iter__(holder)))
        if cls.__flags__ & HEAP_TYPE:
            names = attributes(holder)
            yield from ((swap_item, names, *item) for item in list(names.items()))
            yield from ((swap_slot, holder, slot, read_slot(holder, slot)) for slot in slots(cls))


def plan_replacement(old: Private, new: Private) -> Private:
    """Return the calls (swap, holder, key, old, new) that replace each old object by its new one.

    A tuple is replaced as a whole. Tuples in tuples, frozensets, weak references, local variables
    and the fields of other built-in objects cannot be changed."""
    successors = dict(zip(map(id, old), new))
    holders = referrers(old)
    tuples = Private(one for one in holders if type(one) is tuple)
    for one in tuples:  # not by iteration: another thread may still be filling it
        items = reversed(gc.get_referents(one))
        successors[id(one)] = tuple(successors.get(id(item), item) for item in items)
    holders += referrers(tuples)
    owners = {id(gc.get_referents(vars(cls))[0]): cls for cls in subclasses([object])}
    plan = Private()
    for holder in holders:
        count = sum(map(successors.__contains__, map(id, gc.get_referents(holder))))
        if count == (id(type(holder)) in successors):  # merely an instance
            continue
        for swap, where, key, value in places(holder, owners.get(id(holder))):
            successor = successors.get(id(value), MISSING)
            if successor is not MISSING and not (swap is swap_key and successor in where):
                plan.append((swap, where, key, value, successor))
    return plan
