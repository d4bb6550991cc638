"""What the interpreter keeps for a session and for a job, and whose the running thread is."""

from __future__ import annotations

import _thread
import builtins
import os
import sys
import threading
import warnings

import _world

from _sessions import imports, modules, streams

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from types import CodeType
    from typing import Any, TextIO

INTERPRETER = os.getpid()
PLANT = 0  # the session that this interpreter serves alone (`plants`); 0: it is the shared one
BIRTH_NAMES = ("__name__", "__doc__", "__package__", "__loader__", "__spec__", "__builtins__",
               "__annotations__", "__warningregistry__", "__program__", "_")

# Each session has its own of these: a copy of a list or a dictionary, else the same at first.
OF_SYS = ("modules", "path", "argv", "meta_path", "path_hooks", "path_importer_cache", "stdin",
          "stdout", "stderr", "__stdin__", "__stdout__", "__stderr__", "excepthook", "displayhook")
SLOTS = (*((vars(sys), name) for name in OF_SYS), (vars(warnings), "filters"),
         (vars(threading), "excepthook"), (vars(imports.bootstrap), "_module_locks"),
         (vars(modules), "current"))
FOR_IMPORTS = ("modules", "path", "meta_path", "path_hooks", "path_importer_cache",
               "_module_locks", "current")


def new_context(program: modules.Program | None) -> list[object]:
    before = _world.enter(imports.first_context)
    try:
        own: dict[str, Any] = {**streams.make(), "argv": [""], "_module_locks": {},
                               "path": ["", "/lib", *imports.base_path()], "current": program}
        values = [own.get(key, names[key]) for names, key in SLOTS[1:]]
    finally:
        _world.enter(before)
    return [program and program.modules,
            *(value.copy() if isinstance(value, (list, dict)) else value for value in values)]


def reset_context(context: list[object]) -> None:
    """All but what imports need."""
    values = new_context(None)
    before = _world.enter(context)
    for (names, key), value in zip(SLOTS, values):
        if key not in FOR_IMPORTS:
            names[key] = value
    _world.enter(before)


class Parted(BaseException):
    """The session has an interpreter of its own now, which does the job."""


class Session:
    def __init__(self) -> None:
        self.program = modules.Program()
        self.context = self.program._context
        main = self.program.modules["__main__"] = type(sys)("__main__")
        self.names: dict[str, Any] = vars(main)
        self.names.update(__builtins__=builtins, __program__=self.program,
                          root=vars(builtins)["root"])
        self.is_new = True
        self.has_crashed = False
        self.last_result: object = None  # of its prompt
        self.history: list[str] = []
        self.readers: list[_thread.LockType] = []  # who wants the line editor; the first has it
        self.at_exit: list[tuple[Callable[..., object], tuple[Any, ...], dict[str, Any]]] = []
        self.at_fork: list[dict[str, Callable[[], object]]] = []
        self.socket_timeout_s: float | None = None  # of new ones
        self.prompt_runs = _thread.allocate_lock()
        self.prompt_thread = 0
        self.shows_prompt = False  # its screen does, from a thread that was called back
        self.why_shared = "its program did not name `control` itself"  # empty: that was told
        self.arrived: tuple[int, bytes, CodeType] | None = None  # a job that has begun elsewhere

    def take_arrived(self) -> tuple[bytes, CodeType] | None:
        """What the running thread's job was about to run."""
        if self.arrived is None or self.arrived[0] != fact(_world.FACT_THREAD):
            return None
        (_, source, code), self.arrived = self.arrived, None
        return source, code

    def has_names(self) -> bool:
        root = vars(builtins)["root"]
        return any(name not in BIRTH_NAMES and value is not root
                   for name, value in list(self.names.items()))


class Job:
    """A prompt or a program, with the threads that it starts. Made in its own thread."""

    def __init__(self, session: Session, is_prompt: bool = False) -> None:
        self.session = session
        self.is_prompt = is_prompt
        self.fatal_signal = 0  # by which the program ends (`crashes`)
        self.thread = threading.current_thread()
        self.input: TextIO | None = None
        self.handlers: dict[int, Any] = {}  # of signals
        self.wakeup = -1
        self.alarm: Any = None


jobs: dict[int, Job] = {}  # by the threads that work for them


def job_here() -> Job | None:
    """Of the running thread, unless that imports a module for all."""
    return None if sys.modules is imports.shared else jobs.get(_thread.get_ident())


def current() -> Job:
    try:
        return jobs[_thread.get_ident()]
    except KeyError:
        raise RuntimeError("this thread belongs to no session") from None


def is_interpreter() -> bool:
    """And not a process that it has forked."""
    return os.getpid() == INTERPRETER


def fact(which: int) -> int:
    return _world.ask(_world.FACT, which)
