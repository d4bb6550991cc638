"""`eidolon.update`: moves the instances of earlier classes to a new one (docs/objects.md).

1. A `Transaction` does all that can fail, and records how to undo it. Ctrl-C reaches it.
2. Its `undo` or `finish` follows, with signals deferred.

It also runs in a `python3` process without sessions, so it imports none of their modules."""

from __future__ import annotations

import _thread
import abc
import collections
import contextlib
import enum
import gc
import itertools
import operator
import os
import sys
import threading
import time
import weakref
from collections.abc import Callable, Iterator
from types import CellType, CoroutineType, FunctionType, GeneratorType, MethodType
from typing import Any

import _world

from _sessions import classes, heap, snapshot
from _sessions.classes import hash_of, refusal
from _sessions.heap import MISSING, Private

WAIT_S = 30  # for another update, and for the answer of another interpreter
UNDO_RESERVE_BYTES = 1 << 20
KEY_DEPTH_MAX = 8  # of an instance within a key of a dict or set

set_class = vars(object)["__class__"].__set__
set_bases = vars(type)["__bases__"].__set__
shared = sys.modules  # this module is imported outside any session
updating = _thread.RLock()
reservation = contextlib.ExitStack()  # of the update in progress
is_trial = False  # this is a temporary copy of the world, whose other threads stand still
installed: weakref.WeakSet[type] = weakref.WeakSet()
retired: weakref.WeakSet[type] = weakref.WeakSet()


def update(cls: Any) -> None:
    if not isinstance(cls, type) or cls.__flags__ & heap.IMMUTABLE_TYPE:
        raise TypeError(f"update() takes a class that is written in Python, not {cls!r:.80}")
    if cls in retired:
        raise refusal(cls, "this version was replaced. Run its definition again to return to it")
    program: Any = getattr(sys.modules.get(cls.__module__), "__program__", None)
    if program is not None and program.is_deploying():
        return  # the deployment does it
    with exclusive():
        transaction = Transaction(f"{cls.__qualname__} was not updated.")
        check_other_interpreters(cls)
        transaction.records += read_records(cls)
        if len(versions(cls.__module__, cls.__qualname__)) > 1:
            transaction.run(lambda: transaction.replace_versions(cls))
        else:
            write_records(transaction.records)


@contextlib.contextmanager
def exclusive() -> Iterator[None]:
    if not updating.acquire(timeout=WAIT_S):
        raise TimeoutError("another update has not ended: see eidolon.threads()")
    try:
        yield
    finally:
        updating.release()


def versions(module: str, name: str) -> Private:
    return Private(cls for cls in heap.subclasses([object])
                   if cls.__qualname__ == name and vars(cls).get("__module__") == module)


# --- Tables and replaced classes


def keys_of(obj: Any) -> list[Any]:
    bases: tuple[Any, ...] = (dict, set, frozenset)
    return next((list(base.__iter__(obj)) for base in bases if issubclass(type(obj), base)), [])


def is_fixed(table: object) -> bool:
    """It cannot be rehashed. An OrderedDict needs the old hashes to find its order."""
    return isinstance(table, (frozenset, collections.OrderedDict))


def retire(old: type, new: type) -> None:
    """Forward to the new class, for the references that could not be replaced."""
    def create(cls: type, /, *arguments: object, **keywords: object) -> object:
        if cls not in retired:
            raise TypeError(f"{cls.__name__} derives from a replaced version of {new.__name__}")
        return new(*arguments, **keywords)

    values = shared.get("_sessions.values")
    if values is not None:
        # Instances that arrive with other code get a class of their own, for the next update.
        is_same = classes.class_fingerprint(old) == classes.class_fingerprint(new)
        for token in [token for token, cls in list(values.classes.items()) if cls is old]:
            del values.classes[token]
            if is_same:
                values.classes[token], values.tokens[new] = new, token
    for name, value in vars(old).copy().items():
        if classes.code_of(value) and name[:2] != "__" and hasattr(new, name):
            type.__setattr__(old, name, getattr(new, name))
    type.__setattr__(old, "__new__", staticmethod(create))
    retired.add(old)


def copy_registrations(old: Private, new: type) -> None:
    """Repeat each ABC.register that involved an old class."""
    successors = dict.fromkeys(map(id, old), new)
    for base in heap.subclasses([object]):
        for reference in shared["_abc"]._get_dump(base)[0] if "_abc_impl" in vars(base) else ():
            pair = base, reference()
            parent, child = (successors.get(id(one), one) for one in pair)
            if (parent, child) != pair and child is not None and isinstance(parent, abc.ABCMeta):
                parent.register(child)


# --- The transaction


@contextlib.contextmanager
def reserved(cls: Any) -> Iterator[None]:
    """Other threads wait before they read an attribute of an instance.

    After WAIT_S without progress they continue, since __upgrade__ may need a lock of theirs."""
    updater, ended, progress = _thread.get_ident(), threading.Event(), 0
    stalls: set[int] = set()
    own, plain = vars(cls).get("__getattribute__"), cls.__getattribute__

    def get_attribute(obj: object, name: str) -> Any:
        nonlocal progress
        if _thread.get_ident() == updater:
            progress += 1
            return plain(obj, name)
        while (seen := progress) not in stalls:
            if ended.wait(WAIT_S):
                return getattr(obj, name)  # an undo has changed its class again
            stalls.add(seen)
        return plain(obj, name)

    try:
        type.__setattr__(cls, "__getattribute__", get_attribute)
        yield
    finally:
        type.__setattr__(cls, "__getattribute__", own or plain)
        if own is None:
            type.__delattr__(cls, "__getattribute__")
        ended.set()


class Transaction:
    """Updates that take effect together or not at all."""

    def __init__(self, note: str) -> None:
        """`note` is added to the exception of a failure."""
        self.note = note
        self.updates: list[Update] = []
        self.records: list[Any] = []  # of the objects that control loops share
        self.saved = snapshot.Snapshot()
        self.swaps, self.tables = Private(), Private()
        self.conversions: set[tuple[int, Any]] = set()  # ids of classes, with the functions
        self.has_collected = False
        self.spent = Private()  # long lists, which are emptied when calls run again

    def run(self, work: Callable[[], object], program: object = None) -> None:
        """`work` adds the updates. Calls wait meanwhile: those of `program`, or else all."""
        server = shared.get("_rpc.scheduler")
        alarms = shared.get("_sessions.alarms")
        try:
            with contextlib.ExitStack() as stack:
                if server is not None and not is_trial:
                    self.pause(stack, server, program)
                if alarms is not None:
                    stack.enter_context(alarms.undoable())
                _world.sheltered(self.run_paused, work)
        finally:  # also after an undo: another thread may have written a record meanwhile
            write_records(self.records)
            _world.sheltered(heap.release, self.spent)
            vars(self).clear()  # a traceback may outlive the instances

    def pause(self, stack: contextlib.ExitStack, server: Any, program: object) -> None:
        stack.enter_context(server.paused(program=program))

    def run_paused(self, work: Callable[[], object]) -> None:
        reserve = bytearray(UNDO_RESERVE_BYTES)
        try:
            _world.exposed(work)
            _world.exposed(self.convert)
        except BaseException as error:
            reserve.clear()
            while True:
                with contextlib.suppress(KeyboardInterrupt):  # only sessions can defer it
                    self.undo()
                    break
            for note in filter(None, self.notes_of_failure()):
                error.add_note(note)
            raise
        else:
            reserve.clear()
            self.spent += (part for one in self.saved.levels for part in (one.objects, one.values))
            del self.saved
            self.finish()
        finally:
            reservation.close()
            for one in self.updates:
                self.spent.append(one.objects)
                vars(one).clear()

    def notes_of_failure(self) -> list[str]:
        return [self.note, self.saved.describe_unrestored()]

    def swap(self, function: Any, *arguments: object) -> None:
        self.swaps.append((function, *arguments))
        function(*arguments)

    def collect(self) -> None:
        """Garbage must be neither converted nor a reason to fail."""
        if not self.has_collected:
            self.has_collected = True
            gc.unfreeze()
            gc.collect()

    def replace_versions(self, new: type) -> None:
        self.collect()
        found = versions(new.__module__, new.__qualname__)
        if heap.instances([cls for cls in found if cls in new.__mro__[1:]]):
            raise refusal(new, "it derives from its earlier version. Define the whole class again")
        if old := Private(cls for cls in found if cls not in new.__mro__):
            Update(self, new, old).replace()

    def convert(self) -> None:
        bases_first = sorted(self.updates, key=lambda one: len(one.new.__mro__))
        for one in bases_first:
            one.convert()
        for one in reversed(bases_first):  # a subclass may override a default
            one.store_fields()
        for one in self.updates:
            self.tables += one.tables_to_rehash()

    def undo(self) -> None:
        self.saved.seen.clear()
        self.saved.reserve.clear()
        for one in reversed(self.updates):
            one.switch_back()
        for function, holder, key, old, new in reversed(self.swaps):
            function(holder, key, new, old)
        self.saved.restore()

    def finish(self) -> None:
        for table in self.tables:
            heap.refill(table, list(dict.items(table) if isinstance(table, dict) else table))
        reservation.close()  # its method is no part of the class
        for one in self.updates:
            one.finish()


class Update:
    """The classes `old` give way to `new`."""

    def __init__(self, transaction: Transaction, new: Any, old: Private) -> None:
        self.transaction, self.swap = transaction, transaction.swap
        self.new, self.old = new, old
        self.old_ids = set(map(id, old))
        self.family = heap.subclasses(old)
        # Parallel lists: the instances, and the classes that they had. Their hashes, in batches.
        self.objects, self.classes, self.hashes = Private(), Private(), Private()
        # By the id of a class in the family.
        self.conversions: dict[int, tuple[Any, ...]] = {}
        self.fields: dict[int, dict[str, Any]] = {}
        self.reversals = Private()  # the calls that undo `switch`
        self.lasting_bases = [base for base in new.__mro__[1:]
                              if all(base in cls.__mro__ for cls in old)]
        self.converted_count = 0
        transaction.updates.append(self)

    def plan(self, definition: type) -> None:
        for cls in self.family:
            old = next((base for base in cls.__mro__ if id(base) in self.old_ids), self.old[0])
            if conversion := classes.conversion_for(cls, old, definition):
                self.conversions[id(cls)] = conversion
            if fields := classes.fields_to_store(cls, definition):
                self.fields[id(cls)] = fields

    def replace(self, more_state: Callable[[type], list[str]] = lambda main: []) -> None:
        """`more_state` names further attributes to keep of the version whose state counts."""
        self.plan(self.new)
        self.add(heap.instances(self.family), self.new)
        in_use = set().union(*(cls.__mro__ for cls in set(self.classes)))
        for cls in self.old:
            if cls in in_use or cls in installed and cls not in retired:
                classes.check_version(cls, self.new)
        main = self.main_version()
        self.keep_state(main, {*classes.state_names(main, self.new), *more_state(main)})
        plan = heap.plan_replacement(*self.replacements(main))
        self.reserve()
        self.switch(plan)
        for step in plan:
            self.swap(*step)
        if late := heap.instances(self.old):  # other threads have created these since the search
            self.add(late, self.new)
            self.switch(Private())

    def reserve(self) -> None:
        if self.objects and (self.conversions or self.fields):
            reservation.enter_context(reserved(self.new))

    def add(self, objects: Private, definition: type, former: Private | None = None) -> None:
        """`former`: the classes that they had, if they are switched already."""
        types = heap.types_of(objects) if former is None else former
        self.hashes.append(classes.hashes_of(objects, types))
        if self.objects:
            self.classes += types
            self.objects += objects
        else:
            self.classes, self.objects = types, objects
        for cls in set(types):
            if id(cls) in self.old_ids:
                classes.check_compatible(cls, definition)
        if self.conversions or issubclass(self.new, enum.Enum):
            self.transaction.saved.add(objects)

    def main_version(self) -> Any:
        """Return the version whose state counts: the last update's, or the one most in use."""
        if self.new in installed:
            return self.new
        return max(self.old, key=lambda cls: (
            cls not in retired, cls in installed,
            sum(map(self.classes.count, heap.subclasses([cls])))))

    def keep_state(self, main: type, names: set[str]) -> None:
        for name in names:
            value = vars(main)[name]
            self.transaction.saved.add([value] if self.conversions else [])
            self.swap(heap.swap_class_attribute, self.new, name,
                      vars(self.new).get(name, MISSING), value)

    def replacements(self, main: Any) -> tuple[Private, Private]:
        """Return the old classes, bound methods and enum members, and what replaces each."""
        old, new = Private(self.old), Private([self.new] * len(self.old))
        for before, after in itertools.chain(self.bound_methods(), self.enum_members(main)):
            old.append(before)
            new.append(after)
        return old, new

    def bound_methods(self) -> Iterator[tuple[Any, Any]]:
        def functions_of(cls: type) -> dict[str, Any]:
            return {name: value.__func__ if type(value) is classmethod else value
                    for base in reversed(cls.__mro__) for name, value in vars(base).copy().items()
                    if type(value) in (FunctionType, classmethod)}

        current, family = functions_of(self.new), set(map(id, self.family))
        successors = {id(function): (function, current[name]) for cls in self.old
                      for name, function in functions_of(cls).items() if name in current}
        for method in heap.referrers([pair[0] for pair in successors.values()]):
            if type(method) is MethodType and id(method.__func__) in successors:
                owner = method.__self__
                if id(owner) in family or id(type(owner)) in family:
                    owner = self.new if id(owner) in self.old_ids else owner
                    yield method, MethodType(successors[id(method.__func__)][1], owner)

    def enum_members(self, main: Any) -> Iterator[tuple[Any, Any]]:
        """Members are compared by identity, so those of the main version stay in use."""
        for member in self.objects if issubclass(self.new, enum.Enum) else ():
            fresh = self.new(member.value)
            vars(member).update(vars(fresh))
            vars(member).pop("_inverted_", None)  # a flag's cache
            try:
                kept = main(member.value)
            except ValueError:
                kept = fresh
            yield (fresh if kept is member else member), kept

    def switch(self, plan: Private) -> None:
        """Change classes, bases and the cells that super() reads. One loop in C does it, so that no
        other thread finds them inconsistent. With a cell changed, an instance of an old class would
        fail. So that loop also takes those created since the search, and rebinds the names."""
        steps, late, late_classes = Private(), Private(), Private()
        for cls in self.family:
            bases = Private(self.new if id(one) in self.old_ids else one for one in cls.__bases__)
            if id(cls) not in self.old_ids and tuple(bases) != cls.__bases__:
                self.reversals.append((set_bases, cls, cls.__bases__))
                steps.append((set_bases, cls, tuple(bases)))
        for function, cell, slot, old, new in plan:
            if type(cell) is CellType and new is self.new:
                self.reversals.append((slot.__set__, cell, old))
                steps.append((slot.__set__, cell, new))
        if any(type(step[1]) is CellType for step in steps):
            for function, names, key, old, new in plan:
                is_name = type(key) is str and key == self.new.__name__
                if is_name and type(names) is dict and new is self.new:
                    self.reversals.append((function, names, key, new, old))
                    steps.append((dict.__setitem__, names, key, new))
            steps += [(late.extend, heap.lazy_instances(self.old)),
                      (late_classes.extend, map(type, late)),
                      (any, map(set_class, late, itertools.repeat(self.new)))]
        direct = [obj for obj in self.objects if id(type(obj)) in self.old_ids]
        try:
            any(itertools.chain(map(set_class, direct, itertools.repeat(self.new)),
                                itertools.starmap(operator.call, steps)))
        except TypeError as error:
            if self.new.__itemsize__ and self.new.__dictoffset__:
                raise refusal(self.new, "Python cannot change the class of an int, bytes or tuple "
                              "that has a __dict__. Assign the new methods to type(instance)"
                              ) from None
            raise refusal(self.new, f"existing instances or subclasses do not fit it ({error}). "
                          "Keep its __slots__ and built-in base, or use a new class name") from None
        finally:
            self.add(late, self.new, late_classes)

    def switch_back(self) -> None:
        any(itertools.chain(map(set_class, self.objects, self.classes),
                            itertools.starmap(operator.call, self.reversals)))

    def convert(self) -> None:
        """A base's `__upgrade__` has had its turn, so `super().__upgrade__()` does nothing."""
        done = self.transaction.conversions  # a subclass may have taken the same one from a base
        due = {key: one for key, one in self.conversions.items() if (key, one[0]) not in done}
        done.update((key, one[0]) for key, one in due.items())
        if not due:
            return
        masks = [(base, "__upgrade__", vars(base)["__upgrade__"], lambda *arguments: None)
                 for base in self.lasting_bases if "__upgrade__" in vars(base)]
        for mask in masks:
            self.swap(heap.swap_class_attribute, *mask)
        for obj, cls in zip(self.objects, self.classes):
            if (conversion := due.get(id(cls))) is not None:
                self.converted_count += 1
                if isinstance(conversion[0](obj, *conversion[1:]), (CoroutineType, GeneratorType)):
                    raise refusal(self.new, "__upgrade__ must be neither async nor a generator")
        for base, name, own, nothing in masks:
            self.swap(heap.swap_class_attribute, base, name, nothing, own)

    def store_fields(self) -> None:
        """Each instance gets its own default, so that a later one does not change it."""
        if not self.fields:
            return
        self.transaction.saved.add(self.objects)
        for obj, cls in zip(self.objects, self.classes):
            for name, field in self.fields.get(id(cls), {}).items():
                is_managed = hasattr(type(getattr(type(obj), name, None)), "__get__")
                if hasattr(obj, name) if is_managed else name in heap.attributes(obj):
                    continue
                has_default = field.default is not shared["dataclasses"].MISSING
                if not has_default and not callable(field.default_factory):
                    raise refusal(self.new, f"existing instances lack the field {name}. "
                                  "Give it a default, or set it in __upgrade__")
                object.__setattr__(obj, name,
                                   field.default if has_default else field.default_factory())

    def tables_to_rehash(self) -> Private:
        """Return the dicts and sets with keys whose hashes have changed, having checked those."""
        hashes = classes.hashes_of(self.objects, heap.types_of(self.objects))
        keys = [self.objects[at] for at in itertools.compress(
            itertools.count(), map(operator.ne, hashes, snapshot.flatten(self.hashes)))]
        changed = set(map(id, keys))
        ids, tables = set(changed), {}
        for _ in range(KEY_DEPTH_MAX):
            holders, keys = heap.referrers(keys), []
            for holder in holders:
                cls = type(holder)
                if not ids.isdisjoint(map(id, keys_of(holder))):
                    tables[id(holder)] = holder
                # A dict may hold the attributes of a key.
                if id(holder) not in ids and (cls is dict or cls.__hash__ not in (
                        None, object.__hash__)):
                    ids.add(id(holder))
                    keys.append(holder)
        for table in tables.values():
            self.check_keys(table, not changed.isdisjoint(map(id, keys_of(table))))
        return Private(table for table in tables.values() if not is_fixed(table))

    def check_keys(self, table: Any, changed: bool) -> None:
        keys = keys_of(table)
        if None in map(hash_of, keys):
            problem = "would not be hashable"
        elif len(set(keys)) < len(keys):
            problem = "would become equal"
        elif is_fixed(table) and (changed or not all(key in table for key in keys)):
            problem = "would change their hashes"
        else:
            return
        raise refusal(self.new, f"instances that are keys of a {type(table).__name__} {problem}. "
                      "Keep __eq__ and __hash__, or remove these keys first")

    def finish(self) -> None:
        for cls in self.old:
            retire(cls, self.new)
        copy_registrations(self.old, self.new)
        for cls in heap.subclasses([self.new]):
            abc.update_abstractmethods(cls)
        installed.add(self.new)


# --- The interpreters of control loops


def uses_other_version(module: str, name: str, wanted: dict[str, Any]) -> bool:
    """Answers `check_other_interpreters`."""
    def is_used() -> bool:
        return bool(heap.instances(heap.subclasses(
            cls for cls in versions(module, name) if classes.class_fingerprint(cls) != wanted)))

    if not is_used():
        return False
    gc.collect()
    return is_used()


def check_other_interpreters(cls: type) -> None:
    """Two heaps cannot change in one step, and a merge of two versions would lose changes."""
    copies: Any = shared.get("_sessions.copies")
    has_others = copies and copies.folders.has_marks and not is_trial
    for name in os.listdir(copies.nodes.SHARED) if has_others else ():
        prefix, _, number = name.partition("-")
        if prefix != "python" or int(number) == copies.session.PLANT:
            continue
        with contextlib.suppress(copies.channel.Gone):
            await_end_without_session(int(number), copies.channel)
            if copies.channel.ask(int(number), "uses_other_version", cls.__module__,
                                  cls.__qualname__, classes.class_fingerprint(cls), seconds=WAIT_S):
                raise refusal(cls, "a control loop has its own process, and instances exist outside"
                              " this one. End the loop's session, update, and start the loop again")


def await_end_without_session(number: int, channel: Any) -> None:
    """An interpreter outlives its session briefly, to write its last records. Raises Gone then."""
    sessions = shared["_sessions.imports"].own_module("eidolon")._numbers_of_sessions().values()
    deadline = time.monotonic() + WAIT_S
    while number and number not in sessions and time.monotonic() < deadline:
        channel.ask(number, "send", None, seconds=WAIT_S)  # sends nothing
        time.sleep(channel.PUT_OFF_S)


def read_records(cls: type) -> list[Any]:
    """Load the shared objects that mention the class, since some exist only as files so far."""
    copies: Any = shared.get("_sessions.copies")
    if copies is None:
        return []
    nodes = copies.nodes
    keys: list[Any] = []
    for name in os.listdir(nodes.SHARED):
        if name.isdigit() or name in (*nodes.SYSTEM, "lib"):
            record = copies.read_record(nodes.SHARED + name)[1]
            if record and record[2] == copies.VALUE and cls.__qualname__.encode() in record[3]:
                keys.append(int(name) if name.isdigit() else name)
    paths = [*nodes.find({key for key in keys if type(key) is int}).values(),
             *("/" + key for key in keys if type(key) is str)] if keys else []
    for directory, name in map(os.path.split, paths):
        shared["_sessions.tree"].look(copies.values.directory_at(directory), name)
    return list(filter(None, map(copies.known.get, keys)))


def write_records(records: list[Any]) -> None:
    for copy in records:
        copies = shared["_sessions.copies"]
        copy.is_assigned = copy.is_assigned or copies.values.is_fixed(copy.value())
        copies.exchange(copy)
