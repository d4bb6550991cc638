"""Running a user's code, and telling how it ended."""

from __future__ import annotations

import codecs
import errno
import os
import sys
import traceback

import _world

from _sessions import compat, folders, imports, modules, session, streams, wishes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from types import CodeType
    from typing import Any

OURS = os.path.dirname(os.path.dirname(__file__))
HIDDEN = (f"{OURS}/_sessions/", f"{OURS}/_rpc/", f"{OURS}/eidolon.py", f"{OURS}/_control.py",
          "{}/lib/python{}{}.zip/codeop".format(sys.base_prefix, *sys.version_info))
HOW_TO_LEAVE = "The session lives on. Ctrl-] detaches from it; sys.exit() ends it."


class Leaving(SystemExit):
    """Programs end by it as by sys.exit(). Who types it wants to leave, not to lose the session."""


class Exit:
    def __repr__(self) -> str:
        return HOW_TO_LEAVE

    def __call__(self, code: object = None) -> None:
        raise Leaving(code)


def decoded(source: bytes) -> bytes | str:
    """The compiler knows all other encodings."""
    is_wide = source.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return source.decode("utf-16") if is_wide else source


def say_runs(text: str) -> None:
    _world.ask(_world.RUNS, 0, text.encode("utf-8", "replace"))


# --- Exceptions


def words_of(error: BaseException) -> str:
    told = traceback.TracebackException.from_exception(error, compact=True)
    waiting = [told]
    while waiting:
        one = waiting.pop()
        one.stack[:] = [frame for frame in one.stack if not frame.filename.startswith(HIDDEN)]
        waiting += filter(None, [one.__cause__, one.__context__, *(one.exceptions or ())])
    advice = f"{compat.ADVICE}\n" if compat.is_about_removed_name(error) else ""
    return "".join(told.format()) + advice


def say_failure(text: str) -> None:
    content = text.encode("utf-8", "backslashreplace")
    try:
        _world.ask(_world.FAILURE, 0, content)
    except OSError as error:
        if error.errno != errno.ENXIO:  # a thread without a session writes to the node's log
            raise
    _world.write_errors(content)


def is_killed() -> bool:
    """Another thread of the running program has crashed, and has reported that."""
    job = session.job_here()
    return job is not None and job.fatal_signal != 0


def keep(error: BaseException) -> None:
    """For `eidolon session`; somebody else prints it."""
    if session.job_here() is not None:
        _world.ask(_world.FAILURE, 0, words_of(error).encode("utf-8", "backslashreplace"))


def tell(error: BaseException, before: str = "") -> None:
    """Print it, and keep it for `eidolon session`."""
    if is_killed():
        return
    try:
        try:
            text = _world.exposed(words_of, error)  # its own code tells what it says
        except MemoryError:
            text = words_of(error)
    except BaseException:
        text = f"{type(error).__name__}, which could not be shown\n"
    say_failure(before + text)


def status_of(leaving: SystemExit) -> int:
    if leaving.code is None:
        return 0
    if isinstance(leaving.code, int):
        return leaving.code and (leaving.code & 255 or 1)
    say_failure(f"{leaving.code}\n")
    return 1


def attempt(function: Callable[..., object], *arguments: object) -> BaseException | None:
    """Returns what it raised."""
    try:
        if folders.copies is not None:
            folders.copies.take_news()
        _world.exposed(function, *arguments)
    except session.Parted:
        raise
    except BaseException as error:
        return error
    finally:
        _world.forget_interrupts()
        modules.forget_plans()  # they would keep alive the classes that it has dropped
        if folders.copies is not None:
            folders.copies.end_program()
    return None


def report(error: BaseException | None) -> int:
    """Tell it as Python does at a program's end. Returns the exit status."""
    if error is None or is_killed():
        return 0
    if isinstance(error, SystemExit):
        return status_of(error)
    if sys.excepthook is sys.__excepthook__:
        tell(error)
    elif (failure := attempt(sys.excepthook, type(error), error, error.__traceback__)) is not None:
        tell(failure)
        tell(error)
    return 1


# --- Programs


def prepare() -> None:
    streams.mend()
    imports.forget_missing_folders()
    _world.enter(session.current().session.program.context)


def notify_control(file: str | None, source: bytes | None) -> None:
    """The module `control` wants to know which program has made its tasks."""
    told = getattr(sys.modules.get("control"), "_program", None)
    if told is not None:
        told(file, source)


def compiled(source: bytes) -> tuple[CodeType, bool]:
    """With whether it is one expression, whose value is to be printed."""
    text = decoded(source)
    try:
        return compile(text, "<stdin>", "eval", dont_inherit=True), True
    except SyntaxError:
        pass
    return compile(text, "<stdin>", "exec", dont_inherit=True), False


def run_code(code: CodeType, shows: bool, source: bytes) -> None:
    wishes.follow(source, code)
    value = eval(code, session.current().session.names)
    if shows and value is not None:
        print(repr(value))
    notify_control(None, source)


def run_source(source: bytes) -> int:
    """What a client has sent. Returns its exit status."""
    prepare()
    try:
        code, shows = compiled(source)
    except Exception as error:
        return report(error)
    return report(attempt(run_code, code, shows, source))


def enter_file(path: str, arguments: tuple[Any, ...]) -> tuple[str, bytes, CodeType]:
    """Make it the session's program. Returns its absolute path, its source and its code."""
    path = os.path.abspath(path)
    with open(path, "rb") as file:
        text = file.read()
    text = wide.encode() if isinstance(wide := decoded(text), str) else text
    code = compile(text, path, "exec", dont_inherit=True)
    folder, name = os.path.split(path)
    os.chdir(folder)
    sys.path[:1] = [folder]
    imports.make_way()
    sys.argv[:] = [path, *arguments]
    names = session.current().session.names
    names.update(__file__=path, __doc__=None)
    say_runs(" ".join([name, *map(str, arguments)]))
    session.current().session.program.script = path, text
    return path, text, code


def run_file(path: str, arguments: tuple[Any, ...], discards: Iterable[str] = ()) -> None:
    """As `python3 PATH` would, but in the session's names, and in the program's folder."""
    path, text, code = enter_file(path, arguments)
    names = session.current().session.names
    if application := modules.application_of_script(path, text):
        code = imports.own_part("launch").prepare(application, path, text, names, discards) or code
    notify_control(None, None)
    exec(code, names)
    notify_control(path, None)


def run_exit_functions() -> None:
    waiting = session.current().session.at_exit
    while waiting:
        function, arguments, keywords = waiting.pop()
        report(attempt(lambda: function(*arguments, **keywords)))
