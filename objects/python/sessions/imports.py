"""Which modules sessions share, and which each has for itself.

Shared are the standard library and installed packages with extensions in C: these cannot be loaded
twice. They are imported in the first context, and each session's `sys.modules` names them. All else
is a session's own, so a program that runs anew finds its files as they are now."""

from __future__ import annotations

import os
import sys

import _frozen_importlib
import _world
from sitecustomize import installed_path

from _sessions import STARTED_WITH

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

bootstrap: Any = _frozen_importlib
# Of the standard library these hold what a program has set up.
OWN = frozenset({"logging", "random", "unittest", "multiprocessing", "control", "__main__"})
POOLS = "concurrent.futures.process"  # likewise; the rest of its package is shared, for asyncio

shared = sys.modules
first_modules: dict[str, Any] = {}  # that each session has from its beginning
first_context: list[object] = []
after_import: dict[str, Callable[[Any], None]] = {}  # of a shared module, once
own_path = [folder for folder in sys.path if folder.startswith(sys.base_prefix)]
find_and_load = bootstrap._find_and_load


def base_path() -> list[str]:
    return own_path + installed_path()


def forget_missing_folders() -> None:
    finders: dict[str, Any] = sys.path_importer_cache
    for folder, finder in list(finders.items()):
        if finder is None:
            finders.pop(folder, None)


def has_extension(spec: Any) -> bool:
    if spec.submodule_search_locations is None:
        return bool(spec.origin.endswith(".so"))
    return any(name.endswith(".so") for folder in spec.submodule_search_locations
               for _, _, names in os.walk(folder) for name in names)


def is_shared(top: str) -> bool:
    if top in sys.modules:
        return sys.modules[top] is shared.get(top)
    spec = None if top in OWN else bootstrap._find_spec(top, None)
    if spec is None:
        return False
    if spec.origin is None:  # a folder without code is somebody's data, or a part of a package
        return False
    if spec.origin in ("built-in", "frozen") or spec.origin.startswith(sys.base_prefix):
        return True
    return spec.origin.startswith(tuple(installed_path())) and has_extension(spec)


def names_of_users() -> set[str]:
    """Modules that stand before the standard library."""
    found: set[str] = set()
    for folder in sys.path:
        if folder in own_path:
            break
        try:
            names = os.listdir(folder or ".")
        except (OSError, TypeError, ValueError):
            continue
        found.update(name.removesuffix(".py") for name in names
                     if name.endswith(".py") or name in sys.stdlib_module_names)
    return found


def make_way() -> None:
    """For modules of the user's that have the names of shared ones."""
    hidden = names_of_users() - STARTED_WITH - {"warnings"}
    for name, module in list(sys.modules.items()) if hidden else ():
        if name.partition(".")[0] in hidden and module is shared.get(name):
            del sys.modules[name]


def adopt(wanted: str) -> None:
    """Code looks for modules in `sys.modules` that others have imported for it."""
    own = sys.modules
    missing = shared.keys() - own.keys()
    hidden = names_of_users() - {wanted}
    for name in sorted(missing):
        top = name.partition(".")[0]
        module: Any = shared.get(name)
        is_meant = top == wanted or top in sys.stdlib_module_names and top not in OWN
        is_whole = not getattr(getattr(module, "__spec__", None), "_initializing", False)
        fits = own.get(top) is shared.get(top) if "." in name else top not in hidden
        if is_meant and is_whole and fits and name != POOLS:
            own[name] = module


def load(name: str, importer: object) -> Any:
    """In the place of importlib's own `_find_and_load`."""
    top = name.partition(".")[0]
    if name == POOLS:
        module = find_and_load(name, importer)
        vars(sys.modules["concurrent.futures"]).pop("process", None)  # see `lead_to_pools`
        return module
    if sys.modules is shared:
        module = find_and_load(name, importer)
        if name in after_import:
            after_import.pop(name)(module)
        return module
    if name in sys.modules or not is_shared(top):
        module = find_and_load(name, importer)
        if top not in sys.stdlib_module_names and type(module) is type(sys) and (
                module is not shared.get(name)):
            vars(module).setdefault("__program__", shared["_sessions.modules"].current)
        return module
    context = _world.enter(first_context)
    try:
        if top not in sys.stdlib_module_names:
            sys.path[:] = base_path()
            forget_missing_folders()
            module = load(name, importer)
        else:  # to its end: half of it, or its lock, would stay for all
            module = _world.sheltered(load, name, importer)
    finally:
        _world.enter(context)
    adopt(top)
    sys.modules[name] = module
    return module


def own_module(name: str) -> Any:
    """A module of ours that not each world needs. It meets no module of a user's."""
    context = _world.enter(first_context)
    try:
        return __import__(name, fromlist=["__name__"])
    finally:
        _world.enter(context)


def own_part(name: str) -> Any:
    return own_module("_sessions." + name)


def forward_records(logging: Any) -> None:
    """What shared modules log is meant for the `logging` of the session in which they run."""
    last_resort = logging.lastResort

    def emit(record: Any) -> None:
        own = sys.modules.get("logging", logging)
        if record.exc_info and record.exc_info[1] is not None:  # as of a task that nobody awaited
            shared["_sessions.programs"].keep(record.exc_info[1])
        (last_resort if own is logging else own.getLogger(record.name)).handle(record)

    logging.lastResort = logging.Handler()
    logging.lastResort.handle = emit


def lead_to_pools(futures: Any) -> None:
    """The shared package keeps nothing of a session's own part of it."""
    plain = futures.__getattr__

    def attribute(name: str) -> Any:
        if name not in ("process", "ProcessPoolExecutor"):
            return plain(name)
        pools = __import__(POOLS, fromlist=["ProcessPoolExecutor"])
        return pools if name == "process" else pools.ProcessPoolExecutor

    futures.__getattr__ = attribute


def install(context: list[object]) -> None:
    global first_context
    first_context = context
    first_modules.update(shared)
    after_import.update({"logging": forward_records, "concurrent.futures": lead_to_pools})
    # Tracebacks and warnings leave out the frames of this name.
    load.__code__ = load.__code__.replace(co_filename="<frozen importlib._bootstrap>")
    bootstrap._find_and_load = load
