"""All that our modules do differently in Python 3.11 and 3.13. `version.h` does this for C."""

from __future__ import annotations

import _thread
import sys
import threading
from types import SimpleNamespace

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from types import CodeType
    from typing import Any

NAMES = ("3.11", "3.13")
NAME = "{}.{}".format(*sys.version_info)
UNNAMED = "3.11"  # of byte code in a pickle that names no version
OF_GENERIC = ("__type_params__",) if sys.version_info >= (3, 12) else ()  # of a function
MOVED_MODULES = {"pathlib._local": "pathlib"}  # the second has the classes in each version
# They depend on line breaks, on the imports of the module, or on the version.
FILLERS = ("NOP", "PUSH_NULL", "EXTENDED_ARG", "PRECALL")
SYNONYMS = {"LOAD_METHOD": "LOAD_ATTR", "LOAD_FAST_CHECK": "LOAD_FAST"}
PAIRS = {f"{first}_{second}": (first, second) for first in ("LOAD_FAST", "STORE_FAST")
         for second in ("LOAD_FAST", "STORE_FAST")}
INLINED = ("<listcomp>.", "<setcomp>.", "<dictcomp>.")

# Attributes that only one version gives the instances of a library's class, with the value for
# those of the other, or its function. `...`: there is none. Compare each new version's `__init__`.
ATTRIBUTES: dict[str, dict[str, object]] = {
    "argparse.Action": {"deprecated": False},
    "argparse._SubParsersAction": {"_deprecated": lambda action: set()},
    "asyncio.queues.Queue": {"_is_shutdown": False}, "queue.Queue": {"is_shutdown": False},
    "configparser.RawConfigParser": {
        "_comment_prefixes": ..., "_allow_unnamed_section": False,
        "_prefixes": lambda parser: SimpleNamespace(full=parser._comment_prefixes,
                                                    inline=parser._inline_comment_prefixes)},
    "dataclasses._DataclassParams": {"match_args": True, "kw_only": False, "slots": False,
                                     "weakref_slot": False},
    "filecmp.dircmp": {"shallow": True}, "reprlib.Repr": {"indent": None},
    "functools.cached_property": {"lock": ...},
    "http.client.HTTPConnection": {"_raw_proxy_headers": None},
    "logging.LogRecord": {"taskName": None}, "logging.LoggerAdapter": {"merge_extra": False},
    "logging.handlers.QueueHandler": {"listener": None},
    "traceback.TracebackException": {"exc_type": ..., "_exc_type": ...},
    "unittest.result.TestResult": {"collectedDurations": ...}}

HAS_HANDLES = sys.version_info >= (3, 13)  # of threads, which `join` waits for
own = _thread._local()


class Ending:
    def __init__(self, handle: Any) -> None:
        self.handle = handle

    def __del__(self) -> None:
        self.handle._set_done()


def end_with_caller(thread: Any) -> None:
    """The `Thread` counts as ended when the calling thread has."""
    if HAS_HANDLES:
        own.ending = Ending(thread._handle)


def intercept_threads(wrap: Callable[[Callable[[], object]], Callable[[], object]]) -> None:
    """A `Thread` runs what `wrap` returns, which is called in the thread that starts it."""
    name = "_start_joinable_thread" if HAS_HANDLES else "_start_new_thread"
    plain = getattr(threading, name)
    setattr(threading, name, lambda function, *more, **how: plain(wrap(function), *more, **how))


def steps_of(code: CodeType) -> list[Any]:
    """Its instructions, each of which does one thing."""
    found = []
    for step in __import__("dis").get_instructions(code):
        if step.opname in PAIRS:
            found += [step._replace(opname=name, argval=variable)
                      for name, variable in zip(PAIRS[step.opname], step.argval)]
        elif step.opname not in FILLERS:
            found.append(step._replace(opname=SYNONYMS.get(step.opname, step.opname)))
    return found


def field_of(variable: str) -> str | None:
    """The field whose factory a dataclass's `__init__` has in this variable."""
    for prefix, suffix in ("_dflt_", ""), ("__dataclass_dflt_", "__"):
        if variable.startswith(prefix):
            return variable.removeprefix(prefix).removesuffix(suffix)
    return None


def common_name(function: str, variable: str) -> tuple[str, str]:
    """The same in each version, for a function's qualified name and a variable of its closure."""
    for scope in INLINED:
        function = function.replace(scope, "")
    return function, f"field {field}" if (field := field_of(variable)) else variable


def own_path(entry: str) -> str:
    """What takes the place of an entry of another version's `sys.path`."""
    is_standard = entry.startswith((sys.base_prefix, "/usr/lib/python", "/usr/local/lib/python"))
    for other in NAMES if is_standard else ():
        entry = entry.replace(other, NAME).replace(other.replace(".", ""), NAME.replace(".", ""))
    return entry


def make_slotted(kind: Any, values: dict[str, Any]) -> Any:
    made = kind.__new__(kind)
    for name in values.keys() & kind.__slots__:
        setattr(made, name, values[name])
    return made


def make_type_variable(kind: Any, arguments: tuple[Any, ...], keywords: dict[str, Any]) -> Any:
    made = kind(*arguments, **keywords)
    made.__module__ = "typing"
    return made


def of_type_variable(variable: Any) -> tuple[Any, ...]:
    """For a pickler. Pickle itself takes its name, which `class Box[T]` and prompts do not have."""
    keywords = {name: value for name in ("bound", "covariant", "contravariant", "infer_variance")
                if (value := getattr(variable, f"__{name}__", None))}
    if getattr(variable, "has_default", bool)():
        keywords["default"] = variable.__default__
    arguments = variable.__name__, *getattr(variable, "__constraints__", ())
    return make_type_variable, (type(variable), arguments, keywords)


def complete(objects: Iterable[object]) -> None:
    """They may be of another version. Raises TypeError for one that would not work here."""
    wanted: dict[int, list[tuple[str, object]]] = {}
    for obj in objects:
        if id(cls := type(obj)) not in wanted:
            wanted[id(cls)] = [
                (name, value) for base in cls.__mro__
                for name, value in ATTRIBUTES.get(f"{base.__module__}.{base.__name__}", {}).items()
                if name in vars(base)["__init__"].__code__.co_names]
        for name, value in wanted[id(cls)]:
            if hasattr(obj, name):
                continue
            if value is ...:
                raise TypeError(f"a {cls.__name__} of another Python does not work in {NAME}")
            object.__setattr__(obj, name, value(obj) if callable(value) else value)
