"""The old world's library had the names of this one's, but other insides. What it made is made
anew here, by what it says of itself."""

from __future__ import annotations

import builtins
import contextlib
import functools
import importlib
from collections.abc import Callable
from typing import Any

from .byte_code import MODULES
from .things import Things
from .told import Cannot

OURS = ("control", "desktop")  # the same code in both worlds: their objects come as they are
MOVED = {"_typed": "typing", **MODULES}
# They add methods only, so an instance of a class derived from them has all that it needs.
WITHOUT_STATE = ("builtins.", "abc.", "collections.abc.", "collections.OrderedDict",
                 "collections.deque", "array.", "contextlib.AbstractContextManager",
                 "contextlib.ContextDecorator", "datetime.tzinfo", "io.IOBase", "typing.Protocol",
                 "_typed.TypedDict", "types.SimpleNamespace", "argparse.Namespace")


def is_ours(module: str) -> bool:
    return module.partition(".")[0] in OURS


def place_of(module: str, path: str) -> tuple[str, str]:
    module = MOVED.get(module, module)
    package, _, last = module.rpartition(".")
    if package == "_more":  # what a module or a type lacked
        return ("builtins", f"{last}.{path}") if hasattr(builtins, last) else (last, path)
    return package if package == "asyncio" and path else module, path


def find(module: str, path: str = "") -> Any:
    name, way = place_of(module, path)
    if not way.startswith("_") or name == "builtins" or is_ours(name):
        with contextlib.suppress(ImportError, AttributeError):
            parts = filter(None, way.split("."))
            return functools.reduce(getattr, parts, importlib.import_module(name))
    raise Cannot(f"{module}.{path}".rstrip(".") + ", which this Python does not have")


class Old:
    """The attributes of an instance."""

    def __init__(self, things: Things, words: dict[str, str]) -> None:
        self.things, self.words = things, words

    def __getattr__(self, name: str) -> Any:
        word = self.words[name]
        return None if word == "n" else self.things.whole(word)

    def all(self, names: str) -> list[Any]:
        return [getattr(self, name) for name in names.split()]


DATE, TIME = "year month day", "hour minute second microsecond tzinfo"


def make_moment(name: str, fields: str) -> Callable[[Any, Old], Any]:
    return lambda kind, old: find("datetime", name).__new__(kind, *old.all(fields))


def make_single_dispatch(_: Any, old: Old) -> Any:
    function = find("functools", "singledispatch")(old._default)
    for kind, variant in old.registry.items():
        function.register(kind, variant)
    return function


def make_logger(_: Any, old: Any) -> Any:
    logger = find("logging", "getLogger")(old.name)
    logger.setLevel(old.level)
    return logger


# These are not made empty, but of their class and the old attributes; INSIDES has those.
MADE: dict[str, Callable[[Any, Old], Any]] = {
    "datetime.date": make_moment("date", DATE),
    "datetime.time": make_moment("time", TIME),
    "datetime.datetime": make_moment("datetime", f"{DATE} {TIME}"),
    "datetime.timedelta": lambda kind, old: find("datetime", "timedelta").__new__(
        kind, microseconds=old._us),
    "datetime.timezone": lambda kind, old: kind(old._offset, *filter(None, [old._name])),
    "uuid.UUID": lambda kind, old: kind(int=old.int),
    "_typed.NamedTuple": lambda kind, old: tuple.__new__(kind, old._items),
    "functools._Cached": lambda kind, old: find("functools", "lru_cache")(old.maxsize)(
        old.__wrapped__),
    "functools._Single": make_single_dispatch,
    "functools.partial": lambda kind, old: find("functools", "partial").__new__(kind, int),
    "_more.struct.Struct": lambda kind, old: kind(old.format),
    "threading.RLock": lambda kind, old: find("threading", "RLock")(),
    "logging.Logger": make_logger,
    "typing._Form": lambda kind, old: find("typing", "TypeVar")(old._name),
}
PRIVATE = ("functools._Cached", "functools._Single", "typing._Form")  # classes that are not here
INSIDES = f"{DATE} {TIME} _us _offset _name int _items format size".split()


def begin(name: str, fields: str = "") -> Callable[[Any, Old], None]:
    """As its `__init__` does, which is given these attributes."""
    return lambda thing, old: find(*name.rsplit(".", 1)).__init__(thing, *old.all(fields))


def fill_queue(thing: Any, old: Old) -> None:
    begin("queue.Queue", "maxsize")(thing, old)
    thing.queue.extend(old.queue)
    thing.unfinished_tasks = old.unfinished_tasks


def fill_simple_queue(thing: Any, old: Old) -> None:
    for item in list(old.queue)[thing.qsize():]:
        thing.put(item)


def fill_waiting_queue(thing: Any, old: Old) -> None:
    begin("asyncio.Queue", "_maxsize")(thing, old)
    for item in old._items[old._first:]:
        thing.put_nowait(item)


def fill_event(name: str, flag: str) -> Callable[[Any, Old], None]:
    def fill(thing: Any, old: Old) -> None:
        begin(name)(thing, old)
        if getattr(old, flag):
            thing.set()
    return fill


def fill_thread(thing: Any, old: Old) -> None:
    """One that was started has ended."""
    find("threading", "Thread").__init__(
        thing, None, *old.all("_target name _args _kwargs"), daemon=old.daemon)
    if old._begun:
        thing._started.set()
        thing._is_stopped = True


def fill_cached_property(thing: Any, old: Old) -> None:
    begin("functools.cached_property", "func")(thing, old)
    thing.attrname = old.name


QUEUE = "maxsize unfinished_tasks mutex not_empty not_full all_tasks_done queue"
# What is made empty and then filled; with the old attributes that stand for its insides.
FILLED: dict[str, tuple[Callable[[Any, Old], None], str]] = {
    "collections.defaultdict": (lambda thing, old: object.__setattr__(
        thing, "default_factory", old.default_factory), "default_factory"),
    "collections.Counter": (lambda thing, old: None, ""),
    "collections.ChainMap": (lambda thing, old: None, ""),
    "functools.partial": (lambda thing, old: thing.__setstate__(
        (old.func, old.args, old.keywords, None)), "func args keywords"),
    "functools.cached_property": (fill_cached_property, "func name"),
    "threading.Thread": (fill_thread, "name daemon ident _target _args _kwargs _ended _begun"),
    "threading.Event": (fill_event("threading.Event", "_flag"), "_condition _flag"),
    "threading.Condition": (begin("threading.Condition", "_lock"), "_lock _waiters"),
    "threading.Semaphore": (begin("threading.Semaphore", "_value"), "_condition _value"),
    "threading.local": (lambda thing, old: None, ""),
    **{f"queue.{name}Queue": (fill_queue, QUEUE) for name in ("", "Lifo", "Priority")},
    "queue.SimpleQueue": (fill_simple_queue, QUEUE),
    "asyncio.event.Event": (fill_event("asyncio.Event", "_is_set"), "_is_set _waiters"),
    "asyncio.lock.Lock": (begin("asyncio.Lock"), "_value _waiters _owned"),
    "asyncio.lock.Semaphore": (begin("asyncio.Semaphore", "_value"), "_value _waiters"),
    **{f"asyncio.queues.{name}Queue":
       (fill_waiting_queue, "_maxsize _items _first _getters _putters _unfinished _all_done")
       for name in ("", "Lifo", "Priority")},
}
