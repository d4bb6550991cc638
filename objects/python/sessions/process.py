"""What a program does to its process, as if it had one: signals, its end, hooks of fork.

In the interpreter all of this concerns the caller's job or session. In a process that it has forked
it is what it always was."""

from __future__ import annotations

import _signal
import _thread
import _weakref
import atexit
import errno
import os
import sys
import threading
import time
import warnings

import _world

from _sessions import imports, session

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

HARMLESS = (_signal.SIGCHLD, _signal.SIGCONT, _signal.SIGURG, _signal.SIGWINCH, _signal.SIGPIPE)
FATAL = (_signal.SIGSEGV, _signal.SIGBUS, _signal.SIGABRT, _signal.SIGILL, _signal.SIGFPE,
         _signal.SIGTRAP, _signal.SIGSYS)
# They would do it to all sessions.
REFUSED = ("chroot", "execv", "execve", "setegid", "seteuid", "setgid", "setgroups",
           "setregid", "setresgid", "setresuid", "setreuid", "setuid", "initgroups")
WITHOUT_JOB = ("_exit", *REFUSED)  # ours also in a method that another process calls
plain: dict[str, Callable[..., Any]] = {}  # what stood in the place of each of ours
sockets: dict[int, tuple[Any, int]] = {}  # by descriptor: each weakly, with its session's `id`


# --- Signals


def get_handler(number: int) -> Any:
    if not 0 < number < _signal.NSIG:
        raise ValueError("signal number out of range")
    usual = _signal.default_int_handler if number == _signal.SIGINT else _signal.SIG_DFL
    return session.current().handlers.get(number, usual)


def set_handler(number: int, handler: Any) -> Any:
    before = get_handler(number)
    if number in (_signal.SIGKILL, _signal.SIGSTOP):
        raise OSError(errno.EINVAL, os.strerror(errno.EINVAL))
    if not callable(handler) and handler not in (_signal.SIG_DFL, _signal.SIG_IGN):
        raise TypeError("a handler is signal.SIG_IGN, signal.SIG_DFL or a callable")
    session.current().handlers[number] = handler
    return before


def set_wakeup(number: int, *, warn_on_full_buffer: bool = True) -> int:
    job = session.current()
    before, job.wakeup = job.wakeup, number
    return before


def handle(number: int, frame: object) -> None:
    job = session.jobs.get(_thread.get_ident())
    if job is None or job.thread.ident != _thread.get_ident():
        raise KeyboardInterrupt
    handler = get_handler(number)
    if callable(handler):
        if job.wakeup >= 0:
            try:
                os.write(job.wakeup, bytes([number]))
            except OSError:
                pass  # it is full, so it wakes
        handler(number, frame)
    elif handler == _signal.SIG_DFL and number in FATAL and not session.PLANT:
        _signal.pthread_kill(_thread.get_ident(), number)
    elif handler == _signal.SIG_DFL and number not in HARMLESS:
        raise KeyboardInterrupt() if number == _signal.SIGINT else SystemExit(128 + number)


def send(number: int = _signal.SIGINT) -> None:
    get_handler(number)
    thread = session.current().thread
    if thread.ident in session.jobs and thread.native_id is not None:
        _world.send(thread.native_id, number)


def kill(process: int, number: int) -> None:
    if process in (0, session.INTERPRETER, -session.INTERPRETER) and number != 0:
        send(number)
    else:
        plain["kill"](process, number)


class Alarm:
    def __init__(self, seconds: float, interval: float) -> None:
        self.due, self.interval = time.monotonic() + seconds, interval
        self.stays = _thread.allocate_lock()
        self.stays.acquire()
        _thread.start_new_thread(self.ring, ())

    def ring(self) -> None:
        while not self.stays.acquire(timeout=max(self.due - time.monotonic(), 0)):
            send(_signal.SIGALRM)
            if not self.interval:
                return
            self.due += self.interval


def get_timer(which: int) -> tuple[float, float]:
    if which != _signal.ITIMER_REAL:
        raise OSError(errno.EINVAL, "a session has only ITIMER_REAL; `eidolon run --alone` has all")
    alarm = session.current().alarm
    return (0.0, 0.0) if alarm is None else (max(alarm.due - time.monotonic(), 0), alarm.interval)


def set_timer(which: int, seconds: float, interval: float = 0.0) -> tuple[float, float]:
    before, job = get_timer(which), session.current()
    if job.alarm is not None:
        job.alarm.stays.release()
    job.alarm = Alarm(seconds, interval) if seconds > 0 else None
    return before


def set_alarm(seconds: int) -> int:
    return -int(-set_timer(_signal.ITIMER_REAL, seconds)[0] // 1)


# --- Sockets


def part_sockets(socket: Any) -> None:
    """A socket is its session's: a fork of another one lets go of it, and `setdefaulttimeout`
    concerns one session alone, as the sockets of others would give up."""
    plain_init, plain_get, plain_set = (socket.socket.__init__, socket.getdefaulttimeout,
                                        socket.setdefaulttimeout)

    def get_timeout() -> Any:
        job = session.jobs.get(_thread.get_ident())
        return plain_get() if job is None else job.session.socket_timeout_s

    def set_timeout(seconds: float | None, /) -> None:
        job = session.jobs.get(_thread.get_ident())
        if job is None:
            plain_set(seconds)
        elif seconds is None or seconds >= 0:
            job.session.socket_timeout_s = None if seconds is None else float(seconds)
        else:
            raise ValueError("Timeout value out of range")

    def init(own: Any, *arguments: Any, **keywords: Any) -> None:
        plain_init(own, *arguments, **keywords)
        job = session.job_here()
        if job is not None:
            sockets[own.fileno()] = _weakref.ref(own), id(job.session)
        if (seconds := get_timeout()) is not None and own.gettimeout() is None:
            own.settimeout(seconds)

    socket.socket.__init__ = init
    socket.getdefaulttimeout, socket.setdefaulttimeout = get_timeout, set_timeout


# --- Ends and forks


def register_at_exit(function: Any, /, *arguments: Any, **keywords: Any) -> Any:
    if not callable(function):
        raise TypeError("the first argument must be callable")
    session.current().session.at_exit.append((function, arguments, keywords))
    return function


def unregister_at_exit(function: object) -> None:
    waiting = session.current().session.at_exit
    waiting[:] = [entry for entry in waiting if entry[0] != function]


def register_at_fork(**hooks: Callable[[], object]) -> None:
    session.current().session.at_fork.append(hooks)


def call_fork_hooks(when: str) -> None:
    job = session.job_here()
    found = [hooks[when] for hooks in job.session.at_fork if when in hooks] if job else []
    for hook in reversed(found) if when == "before" else found:
        hook()


def let_go_of_sockets(own: session.Session) -> None:
    """Those that other sessions close must not stay open in a child. Their numbers stay taken, as
    their objects are still there."""
    for number, (reference, owner) in list(sockets.items()):
        found = reference()
        if owner != id(own) and found is not None and found.fileno() == number:
            try:
                if not os.get_inheritable(number):
                    nothing = os.eventfd(0)
                    os.dup2(nothing, number, inheritable=False)
                    os.close(nothing)
            except OSError:
                pass  # it was closed behind its object


def begin_child() -> None:
    job = session.job_here()
    handlers = {_signal.SIGINT: _signal.default_int_handler, **(job.handlers if job else {})}
    for number, handler in handlers.items():
        plain["signal"](number, handler)
    if job is not None:
        job.handlers = {}
        let_go_of_sockets(job.session)
    call_fork_hooks("after_in_child")


def leave(status: int) -> None:
    raise SystemExit(status)


def refusal(name: str) -> Callable[..., None]:
    def refuse(*arguments: object, **keywords: object) -> None:
        raise PermissionError(errno.EPERM, f"os.{name} would affect all sessions: give the "
                              "program a process of its own, by `eidolon run --alone`")
    return refuse


def put_in_place(module: object, name: str, ours: Callable[..., Any]) -> None:
    theirs = plain[name] = getattr(module, name)

    def choose(*arguments: Any, **keywords: Any) -> Any:
        is_users = session.job_here() is not None or (
            name in WITHOUT_JOB and sys.modules is not imports.shared)
        is_ours = is_users and session.is_interpreter()
        return (ours if is_ours else theirs)(*arguments, **keywords)

    choose.__name__ = choose.__qualname__ = name
    choose.__doc__ = theirs.__doc__
    setattr(module, name, choose)


def install() -> None:
    _world.install(handle)
    imports.after_import["socket"] = part_sockets
    # The other threads are not the program's, and the hooks here deal with them.
    warnings.filterwarnings("ignore", "This process .* is multi-threaded", DeprecationWarning)
    os.register_at_fork(before=lambda: call_fork_hooks("before"), after_in_child=begin_child,
                        after_in_parent=lambda: call_fork_hooks("after_in_parent"))
    ours: dict[object, dict[str, Callable[..., Any]]] = {
        _signal: {"signal": set_handler, "getsignal": get_handler, "set_wakeup_fd": set_wakeup,
                  "raise_signal": send, "alarm": set_alarm, "setitimer": set_timer,
                  "getitimer": get_timer, "siginterrupt": lambda number, flag: None},
        _thread: {"interrupt_main": send},
        atexit: {"register": register_at_exit, "unregister": unregister_at_exit},
        threading: {"_register_atexit": register_at_exit},
        os: {"kill": kill, "_exit": leave, "register_at_fork": register_at_fork,
             **{name: refusal(name) for name in REFUSED}}}
    assert "signal" not in sys.modules, "it would have taken the plain functions"
    for module, functions in ours.items():
        for name, function in functions.items():
            put_in_place(module, name, function)
