"""The pickler for objects that leave their interpreter, in a temporary copy of the world.

After the objects it appends pickles with a shared memo, and then None. Each is a list of *steps*,
which `values.read` performs at the end: a function with its arguments, or None with programs and
alarms that have arrived. So variables may refer to the objects, and to further programs."""

from __future__ import annotations

import _pickle
import _thread
import collections
import copyreg
import dis
import functools
import gc
import io
import os
import threading
import types
from collections.abc import Iterator
from typing import Any

import _world

from _sessions import applications, arrival, departure, imports, modules, remote, revision
from _sessions import codes, contents, statements, tree, values, wishes

LOCKS: dict[type, Any] = {_thread.LockType: _thread.allocate_lock,
                          type(threading.RLock()): threading.RLock}
CONTAINERS = (list, tuple, dict, set, frozenset, collections.deque, bytearray)
CACHED = type(functools.cache(len))
PLAIN = frozenset(values.PLAIN)
TRUNCATED = b"\xff"  # no opcode of pickle

departure_of = functools.cache(departure.Departure)  # by program; the copy never changes


def is_users_own(kind: type) -> bool:
    """Nothing of a library ends with its instances."""
    ending = [one for one in kind.__mro__ if "__del__" in vars(one)]
    return bool(ending) and not any(values.is_library(one.__module__) for one in ending)


def is_users(thing: object) -> bool:
    return bool(type(thing).__flags__ & values.HEAP_TYPE) and not isinstance(thing, type) and (
        not values.is_library(type(thing).__module__))


def hashes_attributes(key: object) -> bool:
    """Recurses as deep as tuples are nested."""
    if type(key) in (tuple, frozenset):
        return any(map(hashes_attributes, key))  # type: ignore[call-overload]
    return isinstance(type(key).__hash__, types.FunctionType) and contents.is_users(type(key))


def has_fragile_keys(table: Any) -> bool:
    return not PLAIN.issuperset(map(type, table)) and any(map(hashes_attributes, table))


def operands(code: types.CodeType, operation: str) -> set[str]:
    return {step.argval for one in statements.with_nested([code])
            for step in dis.get_instructions(one) if step.opname == operation}


def name_of_method(method: Any) -> str | None:
    """Pickle takes the name of its function, which is wrong after mangling or a decorator.

    None: that name will do."""
    owner = method.__self__
    kind = owner if isinstance(owner, type) else type(owner)
    if hasattr(kind, getattr(method.__func__, "__name__", "")):
        return None
    wanted = revision.registered_as(method.__func__)
    return next((name for cls in kind.__mro__ for name, value in list(vars(cls).items())
                 if revision.registered_as(value) == wanted), None)


class Table:
    """Stands for a dict or set, for which pickle asks no reducer."""

    def __init__(self, table: Any) -> None:
        self.table = table


class Packer(values.Packer):  # type: ignore[misc]
    """What cannot go is None."""

    def __init__(self, file: Any, sessions: dict[int, tuple[str, Any]]) -> None:
        """`sessions`: those whose variables stay the present's, by the id of these."""
        super().__init__(file, self.identify)
        self.modules.clear()  # they are of the session that packs
        self.file, self.session_names = file, [names for _, names in sessions.values()]
        self.sessions = {key: name for key, (name, _) in sessions.items()}
        self.left_out: dict[int, tuple[object, str]] = {}
        self.classes: set[type] = set()  # that can go
        self.takes_all = False  # also applications and alarms that no object leads to
        self.alarms_left = 0
        self.notes: list[str] = []
        self.tables: dict[int, Table] = {}
        self.steps: list[Any] = []  # for the next pickle
        self.last_steps: list[Any] = []
        self.seen: set[Any] = set()  # programs, ids of classes, and variables that have steps

    def place_of(self, thing: Any) -> object:
        """The persistent ID of a dict or Directory that is the present's."""
        raise NotImplementedError

    def identify(self, thing: Any) -> object:
        kind = type(thing)
        if kind is not dict and kind is not set and kind is not tree.Directory:
            return None
        place = self.place_of(thing)
        if place is None and kind is not tree.Directory and has_fragile_keys(thing):
            return self.tables.get(id(thing)) or self.tables.setdefault(id(thing), Table(thing))
        return place

    def dump(self, value: object) -> None:
        _world.follow_limit()  # the caller has chosen that for its stack
        for program in list(modules.all_programs):
            modules.mark_classes(vars(program.main()) if program.main() else {})
        super().dump(value)
        try:
            for steps in self.rounds():
                super().dump(steps)
            super().dump(None)
        except BaseException:
            self.file.write(TRUNCATED)  # the end of the file would pass for that of the steps
            raise

    def rounds(self) -> Iterator[list[Any]]:
        alarms = imports.shared.get("_sessions.alarms")
        waiting = alarms.unfinished() if alarms else []
        self.steps += [(modules.declare, names) for names in self.session_names
                       if names["__program__"].turns]
        if self.takes_all:
            self.steps.append((None, *waiting, *set(applications.by_project.values())))
            waiting = []
        while self.steps or waiting:
            if not self.steps:
                memo = self.memo.copy()
                going = [one for one in waiting if id(one.target) in memo or id(one) in memo]
                gone = set(map(id, going))
                waiting = [one for one in waiting if id(one) not in gone]
                if not going:
                    break
                self.steps.append((None, *going))
            steps, self.steps = self.steps, []
            yield steps
        self.alarms_left = len(waiting)
        yield self.last_steps

    def reducer_override(self, thing: Any) -> Any:
        try:
            return self.checked(thing)
        except (MemoryError, RecursionError):
            raise
        except Exception as error:
            self.left_out[id(thing)] = thing, str(error)
            return type(None), ()

    def checked(self, thing: Any) -> Any:
        """Raises what pickle would raise later, or the present when it makes the thing."""
        kind = thing if isinstance(thing, type) else type(thing)
        for one in () if kind in self.classes else kind.__mro__:
            if one.__flags__ & values.HEAP_TYPE:
                super().reducer_override(one)
        self.classes.add(kind)
        if isinstance(thing, (types.MethodType, types.BuiltinMethodType)) and type(
                thing.__self__) not in (*values.PLAIN, list, dict, set, tuple, bytearray):
            self.checked(thing.__self__)
        made = super().reducer_override(thing)
        if made is NotImplemented and not isinstance(thing, (type, types.FunctionType)):
            reduce: Any = copyreg.dispatch_table.get(kind)
            made = reduce(thing) if reduce else thing.__reduce_ex__(5)
        if isinstance(made, str) and (by_name := self.by_name(thing, made)):
            return by_name
        if kind is CACHED and thing is not kind and not values.is_library(thing.__module__):
            state = {name: one for name, one in vars(thing).items() if name != "cache_parameters"}
            return arrival.make_cached, (thing.__wrapped__, thing.cache_parameters()), state
        if made is NotImplemented or isinstance(made, str):  # it goes by its name
            _pickle.dumps(thing, 5)
        return made

    # --- Programs

    def by_name(self, thing: Any, name: str, module: str = "") -> tuple[Any, ...] | None:
        module = module or str(getattr(thing, "__module__", ""))
        program = departure.program_with(thing, module, name)
        if program is None or module == "__main__" and not program.script or (
                not departure_of(program).has(module, name, thing)):
            return None
        return arrival.find, (program, module, name)

    def of_program(self, program: Any) -> tuple[Any, ...]:
        leaving = departure_of(program)
        self.steps += (None, program), *leaving.steps(self.can_go)
        self.seen.update((program, name) for name in leaving.script_names)
        return arrival.make_program, (values.tokens.setdefault(program, os.urandom(12)),
                                      leaving.description)

    def can_go(self, value: Any, name: str) -> bool:
        """False: it is a library's object, such as a connection, that is better made again."""
        if isinstance(value, (*values.PLAIN, *values.CODE, *CONTAINERS, tree.Directory)) or (
                is_users(value) or hasattr(value, "__next__") and not hasattr(value, "fileno")):
            return True
        file = io.BytesIO()
        others: dict[int, object] = {}
        trial = Probe(file, others)
        try:
            values.Packer.dump(trial, value)
            values.read(io.BytesIO(file.getvalue()), lambda place: others[place[0]])
        except Exception:
            trial.left_out[0] = value, ""
        if trial.left_out:
            self.notes.append(f"{name} cannot be copied, so its statement makes a new one")
        return not trial.left_out

    # --- Code

    def of_library(self, thing: Any) -> tuple[Any, ...]:
        return arrival.find_library, (thing.__module__, thing.__qualname__)

    def of_module(self, module: types.ModuleType) -> Any:
        program = vars(module).get("__program__")
        if program and modules.source_of(vars(module)) and departure_of(program).has_module(
                vars(module)):
            return arrival.find, (program, module.__name__)
        return super().of_module(module)

    def of_class(self, kind: Any) -> Any:
        by_name = self.by_name(kind, kind.__qualname__)
        if by_name is not None and id(kind) not in self.seen:
            self.seen.add(id(kind))
            leaving = departure_of(by_name[1][0])
            self.steps.append((arrival.assign, kind, leaving.attributes_of(kind, self.can_go)))
            self.steps += leaving.enclosed_steps(kind, list(vars(kind)), self.can_go)
        return by_name or super().of_class(kind)

    def of_function(self, function: Any) -> Any:
        names, code = function.__globals__, function.__code__
        program, source = names.get("__program__"), modules.source_of(names)
        is_from_file = source and (names["__name__"] != "__main__" or source[0] == code.co_filename)
        leaving = departure_of(program) if is_from_file else None
        home = names if id(names) in self.sessions else None
        if leaving is not None and leaving.has_module(names):
            home = leaving.live[names["__name__"]]
            if names["__name__"] == "__main__":
                used = {one for one in wishes.names_used_by(code)
                        if (program, one) not in self.seen}
                self.seen.update((program, one) for one in used)
                self.steps += leaving.steps_for("__main__", used, self.can_go)
        if by_name := self.by_name(function, function.__qualname__):
            if state := {name: value for name, value in vars(function).items()
                         if name[:1] != "_" and not callable(value)}:
                self.steps.append((arrival.assign, function, state))
            return by_name
        if home is None:
            made = super().of_function(function)
            if program and (program.turns or operands(code, "IMPORT_NAME")):
                made[2][1]["__program__"] = program
            if isinstance(made[1][1], types.ModuleType):
                self.steps.append((arrival.supply, function, {
                    name: names[name].__name__ if type(names[name]) is type(os) else None
                    for name in operands(code, "LOAD_GLOBAL") & names.keys()}))
            return made
        if isinstance(program, applications.Application):
            self.steps.append((arrival.track, program, function))
        fields = [getattr(function, name) for name in values.OF_FUNCTION]
        parts = code, home, function.__name__, function.__closure__
        return values.make_function, parts, (fields, {}), None, None, values.fill_function

    # --- Instances

    def of_table(self, table: Any, *arguments: object) -> tuple[Any, ...]:
        record = [list(table if type(table) is set else table.items())]
        self.last_steps.append((arrival.refill_table, table, record))
        return type(table), arguments, record, None, None, arrival.fill_table

    def of_instance(self, thing: Any) -> Any:
        kind = type(thing)
        if issubclass(kind, types.CodeType) and (by_source := codes.of_code(thing)):
            return by_source
        if values.is_type_variable(thing) and (by_name := self.by_name(thing, thing.__name__)):
            return by_name
        if kind is object and id(thing) in (places := departure.sentinels()):
            return self.by_name(thing, *places[id(thing)]) or NotImplemented
        if issubclass(kind, types.MethodType) and (name := name_of_method(thing)):
            return getattr, (thing.__self__, name)
        if issubclass(kind, types.MappingProxyType):  # it remains a view of the same table
            return values.make_view, tuple(gc.get_referents(thing))
        if kind is Table:
            return self.of_table(thing.table)
        if kind in (collections.defaultdict, collections.OrderedDict, collections.Counter) and (
                has_fragile_keys(thing)):
            return self.of_table(thing, *[thing.default_factory] if (
                kind is collections.defaultdict) else ())
        if issubclass(kind, modules.Program):
            return self.of_program(thing)
        if issubclass(kind, remote.Remote):
            raise TypeError("it cannot be copied from or to a control process")
        if issubclass(kind, threading.Thread):
            raise TypeError(f"a {kind.__name__} belongs to its process")
        if issubclass(kind, BaseException) and isinstance(kind.__init__, types.FunctionType) and (
                not isinstance(kind.__reduce__, types.FunctionType)):  # `args` may not fit that
            told = ("args", "errno", "strerror") if issubclass(kind, OSError) else ("args",)
            return imports.shared["_sessions.past"].make_bare, (kind,), {
                **vars(thing), **{one: getattr(thing, one) for one in told}}
        if kind in LOCKS:
            return LOCKS[kind], ()
        if kind.__module__ in ("asyncio.locks", "asyncio.queues") and hasattr(kind, "_get_loop"):
            return copyreg.__newobj__, (kind,), without_waiters(thing)  # type: ignore[attr-defined]
        if kind is tree.Directory or hasattr(kind, "__del__") and is_users_own(kind):
            return NotImplemented
        return super().of_instance(thing)


def without_waiters(primitive: Any) -> dict[str, Any]:
    """The state of one of asyncio's, whose tasks and loop stay behind."""
    return {name: collections.deque() if name in ("_waiters", "_getters", "_putters")
            else False if name == "_locked" else value
            for name, value in vars(primitive).items() if name != "_loop"}


class Probe(Packer):
    """Packs a library's object without the users' things in it, which stand in `others`."""

    def __init__(self, file: Any, others: dict[int, object]) -> None:
        self.others = others
        super().__init__(file, {})

    def identify(self, thing: Any) -> object:
        is_code = isinstance(thing, values.CODE) and not values.is_library(
            getattr(thing, "__module__", None) or getattr(thing, "__name__", ""))
        is_ours = issubclass(type(thing), (tree.Directory, modules.Program))
        if type(thing) in PLAIN or not (is_code or is_ours or is_users(thing)):
            return None
        self.others[id(thing)] = thing
        return (id(thing),)
