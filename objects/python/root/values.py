"""Objects as bytes, for another interpreter: pickle, and what that leaves out.

What the library and installed packages define goes by its name. Users' functions, classes and
modules go with all that is in them; a class that comes again is the same. What owns something
outside, and ends that when it ends itself, does not go."""

from __future__ import annotations

import _pickle
import abc
import builtins
import enum
import importlib
import io
import marshal
import os
import sys
import types
import weakref
from importlib.machinery import PathFinder

import _world
from sitecustomize import installed_path

from _sessions import folders, imports, tree, version, wishes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

PLAIN = (type(None), bool, int, float, complex, str, bytes, range)
CODE = (types.FunctionType, types.BuiltinFunctionType, types.ModuleType, type)
OF_FUNCTION = ("__defaults__", "__kwdefaults__", "__dict__", "__doc__", "__module__",
               "__qualname__", "__annotations__", *version.OF_GENERIC)
WITH_SINGLETONS = ("dataclasses", "random", "os")  # modules that know objects by their identity
NOT_OF_CLASS = ("_abc_impl", "__program__")
HEAP_TYPE = 1 << 9
SHARED_SOURCE_MAX = 1024  # characters in what a control loop shares; scans compare it

# Of classes, and of the programs that have arrived.
tokens: weakref.WeakKeyDictionary[Any, bytes] = weakref.WeakKeyDictionary()
classes: weakref.WeakValueDictionary[bytes, Any] = weakref.WeakValueDictionary()
unfilled: weakref.WeakSet[type] = weakref.WeakSet()
# Of modules that each session has for itself: a thread without a session cannot import them.
found: weakref.WeakValueDictionary[tuple[str, str], Any] = weakref.WeakValueDictionary()


class TooLarge(Exception):
    pass


def is_fixed(value: object) -> bool:
    """Nothing in it changes that would have to be sent."""
    return type(value) in PLAIN or isinstance(value, (*CODE, tree.Directory, enum.Enum))


def is_library(module: object) -> bool:
    top = str(module).partition(".")[0]
    return top != "__main__" and (top in sys.stdlib_module_names or top in imports.shared
                                  or top == "control"
                                  or PathFinder.find_spec(top, installed_path()) is not None)


def is_type_variable(thing: Any) -> bool:
    """And no module defines it."""
    return type(thing).__module__ == "typing" and type(thing).__name__ in (
        "TypeVar", "ParamSpec", "TypeVarTuple") and thing.__module__ in ("typing", "__main__") and (
            getattr(imports.shared["typing"], thing.__name__, None) is not thing)


def below(thing: Any, name: str) -> Any:
    for part in name.split("."):
        thing = getattr(thing, part, None)
    return thing


# --- What makes them anew


def find(module: str, name: str) -> Any:
    thing = found.get((module, name))
    if thing is None:
        thing = below(importlib.import_module(module), name)
    if thing is None:
        raise ImportError(f"{module} has no {name}")
    return found.setdefault((module, name), thing) if isinstance(thing, CODE) else thing


def directory_at(path: str) -> Any:
    return folders.change(folders.at_path, path)


def make_module(name: str) -> types.ModuleType:
    return types.ModuleType(name)


def fill_module(module: types.ModuleType, names: dict[str, Any]) -> None:
    vars(module).update(names, __builtins__=builtins)


def make_code(byte_code: bytes, python: str = version.UNNAMED, text: object = None) -> Any:
    if python != version.NAME:
        sys.exit(f"these objects have byte code of Python {python} without its source, which "
                 f"this world's Python {version.NAME} cannot run; use a world of `create "
                 f"--python {python}`")
    return _world.keep_source(marshal.loads(byte_code), text)


def make_function(code: types.CodeType, home: Any, name: str, cells: Any) -> types.FunctionType:
    return types.FunctionType(code, home if type(home) is dict else vars(home), name, None, cells)


def fill_function(function: types.FunctionType, state: tuple[Any, Any]) -> None:
    for name, value in zip(OF_FUNCTION, state[0]):
        setattr(function, name, value)
    function.__globals__.update(state[1])


def make_cell() -> types.CellType:
    return types.CellType()


def fill_cell(cell: types.CellType, content: tuple[Any]) -> None:
    cell.cell_contents = content[0]


def make_view(entries: dict[Any, Any]) -> Any:
    return types.MappingProxyType(entries)


def make_class(token: bytes, kind: Any, name: str, bases: Any, names: dict[str, Any]) -> type:
    made = classes.get(token)
    if made is None:
        body = kind.__prepare__(name, bases)
        for key, value in names.items():
            body[key] = value
        made = classes[token] = kind(name, bases, body)
        tokens[made] = token
        unfilled.add(made)
    return made


def fill_class(made: type, names: dict[str, Any]) -> None:
    for name, value in names.items() if made in unfilled else ():
        setattr(made, name, value)
    unfilled.discard(made)


# --- Packing


def of_class(kind: Any) -> tuple[Any, ...]:
    if type(kind) not in (type, abc.ABCMeta, enum.EnumType):
        raise TypeError(f"the class {kind.__name__} has a metaclass")
    token = tokens.setdefault(kind, os.urandom(12))
    classes[token] = kind
    names = {name: value for name, value in vars(kind).items() if name not in NOT_OF_CLASS
             and not isinstance(value, (types.MemberDescriptorType, types.GetSetDescriptorType))}
    first = {name: names.pop(name) for name in ("__module__", "__slots__", "__orig_bases__")
             if name in names} | {"__qualname__": kind.__qualname__}
    if issubclass(kind, enum.Enum):
        if "__init__" in names or "__new_member__" in names:
            raise TypeError(f"the members of {kind.__name__} are made by code of its own")
        first.update({name: member.value for name, member in kind.__members__.items()})
        names = {name: value for name, value in names.items() if name not in first
                 and (name[0] != "_" or getattr(value, "__module__", "enum") == kind.__module__)}
    return (make_class, (token, type(kind), kind.__name__, kind.__bases__, first), names, None,
            None, fill_class)


class Packer(_pickle.Pickler):
    """With `place_of` it packs the running thread's session, and for an object for which that gives
    something, this alone. `is_lean`: functions go without the data among their globals."""

    def __init__(self, file: Any, place_of: Callable[[object], object] | None = None,
                 is_lean: bool = False) -> None:
        self.modules = dict(sys.modules) if place_of else {}
        super().__init__(file, 5)
        if place_of is not None:
            setattr(self, "persistent_id", place_of)
        self.homes: dict[int, dict[str, Any]] = {}
        self.is_lean = is_lean
        self.source_max = sys.maxsize if place_of else SHARED_SOURCE_MAX

    def reducer_override(self, thing: Any) -> Any:
        if isinstance(thing, types.ModuleType):
            return self.of_module(thing)
        if not isinstance(thing, (type, types.FunctionType)):
            return self.of_instance(thing)
        module, name = thing.__module__, thing.__qualname__
        if below(imports.shared.get(module), name) is thing or (
                isinstance(thing, type) and not thing.__flags__ & HEAP_TYPE):
            return NotImplemented
        is_own = module not in imports.shared or str(module).partition(".")[0] in imports.OWN
        if is_own and "<" not in name and is_library(module):
            return self.of_library(thing)
        return self.of_class(thing) if isinstance(thing, type) else self.of_function(thing)

    def of_library(self, thing: Any) -> tuple[Any, ...]:
        found.setdefault((thing.__module__, thing.__qualname__), thing)
        return find, (thing.__module__, thing.__qualname__)

    def of_class(self, kind: Any) -> tuple[Any, ...]:
        return of_class(kind)

    def goes(self, value: object) -> bool:
        return not self.is_lean or is_fixed(value)

    def of_module(self, module: types.ModuleType) -> tuple[Any, ...]:
        name = module.__name__
        file = str(vars(module).get("__file__") or "/usr/")
        if is_library(name) and file.startswith("/usr/"):
            return importlib.import_module, (name,)
        names = {key: value for key, value in list(vars(module).items()) if self.goes(value)
                 and key not in ("__builtins__", "__warningregistry__", "__program__", "__main__")}
        make = importlib.import_module if module is self.modules.get("__main__") else make_module
        return make, (name,), names, None, None, fill_module

    def of_function(self, function: Any) -> tuple[Any, ...]:
        names, used = function.__globals__, {}
        module = names.get("__name__")
        home: Any = self.modules.get(module) or imports.shared.get(module)
        if getattr(home, "__dict__", None) is not names:
            home = self.homes.setdefault(id(names), {})
            used = {name: names[name] for name in wishes.names_used_by(function.__code__)
                    if name in names and self.goes(names[name])}
        state = [getattr(function, name) for name in OF_FUNCTION], used
        return (make_function, (function.__code__, home, function.__name__, function.__closure__),
                state, None, None, fill_function)

    def of_instance(self, thing: Any) -> Any:
        kind = type(thing)
        module = str(kind.__module__)
        if isinstance(thing, types.CodeType):
            text = _world.source_of(thing) or ""
            return make_code, (marshal.dumps(thing, 2),  # later forms differ from time to time
                               version.NAME, text if len(text) <= self.source_max else None)
        if (module, kind.__name__) == ("dataclasses", "_DataclassParams"):
            return version.make_slotted, (kind, thing.__getstate__()[1])
        if is_type_variable(thing):
            return version.of_type_variable(thing)
        if isinstance(thing, types.CellType):
            content = (thing.cell_contents,) if thing != make_cell() else None
            return make_cell, (), content, None, None, fill_cell
        if kind in (classmethod, staticmethod):
            return kind, (thing.__func__,)
        if kind is property:
            return property, (thing.fget, thing.fset, thing.fdel, thing.__doc__)
        if isinstance(thing, types.MappingProxyType):
            return make_view, (dict(thing),)
        if kind is tree.Directory:
            path = folders.path_of(thing)
            return NotImplemented if path is None else (directory_at, (path,))
        for name, value in vars(sys.modules[module]).items() if (
                module in WITH_SINGLETONS and module in sys.modules) else ():
            if value is thing:
                return find, (module, name)
        owns = hasattr(kind, "__del__") and kind not in (io.BytesIO, io.StringIO)
        if owns or kind is weakref.finalize or module.startswith("control.") and (
                module != "control.pid"):
            raise TypeError(f"a {kind.__name__} belongs to its process")
        return NotImplemented


class Bounded(io.BytesIO):
    most = 0

    def write(self, piece: Any) -> int:
        if self.most and self.tell() + memoryview(piece).nbytes > self.most:
            raise TooLarge
        return super().write(piece)


def pack(value: object, bytes_max: int = 0) -> bytes:
    """Raises TooLarge, or why it does not go."""
    if type(value) in PLAIN and not bytes_max:
        return _pickle.dumps(value, 5)
    for is_lean in (False, True):
        file = Bounded()
        file.most = bytes_max
        packer = Packer(file, None, is_lean)
        try:
            packer.dump(value)
            break
        except Exception as error:
            if is_lean or not packer.homes or isinstance(error, TooLarge):
                raise
    return file.getvalue()


def can_pack(value: object) -> bool:
    try:
        return bool(pack(value))
    except Exception:
        return False


def unpack(content: bytes) -> Any:
    return _pickle.loads(content)


class Reader(_pickle.Unpickler):
    def __init__(self, file: Any, at_place: Callable[[Any], Any]) -> None:
        super().__init__(file)
        setattr(self, "persistent_load",
                lambda place: at_place(place) if type(place) is tuple else place)

    def find_class(self, module: str, name: str) -> Any:
        if (module, name) == ("marshal", "loads"):
            return make_code
        return super().find_class(version.MOVED_MODULES.get(module, module), name)


def read(file: Any, at_place: Callable[[Any], Any], arrived: list[Any] | None = None,
         may_be_foreign: bool = False) -> Any:
    """What a Packer with `place_of` has written, and the steps that `past.Packer` appends.

    `arrived` gets the programs and alarms, for `arrival.settle`. `may_be_foreign`: another version
    of Python may have written it; that takes about 100 bytes more for each object."""
    reader = Reader(file, at_place)
    value, steps = reader.load(), []
    try:
        while (more := reader.load()) is not None:
            steps += more
    except EOFError:
        pass  # another Packer, or an earlier release, appends nothing
    if may_be_foreign:
        version.complete(reader.memo.copy().values())
    del reader
    for step in steps:
        function, arguments = step[0], step[1:]  # `arrival.refill_table` counts these references
        if function is not None:
            function(*arguments)
    if arrived is not None:
        arrived += [one for step in steps if step[0] is None for one in step[1:]]
    return value
