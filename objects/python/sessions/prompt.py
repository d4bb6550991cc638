"""A session's prompt, and `input` there."""

from __future__ import annotations

import builtins
import codeop
import errno
import sys

import _world

from _sessions import editor, programs, session, streams, wishes

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import CodeType

plain_input = builtins.input


def read_input(prompt: object = "", /) -> str:
    """Read a line, as `input` does. At a prompt it can be edited."""
    is_ours = sys.stdin is streams.standard_input and session.is_interpreter()
    if not is_ours or session.fact(_world.FACT_READS_CLIENT):
        return plain_input(prompt)
    while True:
        try:
            editor.show(str(prompt).replace("\n", "\r\n"))
            return editor.read_line(str(prompt), is_shown=True)[0]
        except editor.Ended as ended:
            key = ended.args[0]
        if key != editor.PASTE:
            raise KeyboardInterrupt if key == editor.INTERRUPT else EOFError


def display(value: object) -> None:
    """`_` is the last result, unless the session has something of its own by that name."""
    if value is None:
        return
    print(repr(value))
    own = session.current().session
    if own.names.get("_", own.last_result) is own.last_result:
        own.names["_"] = own.last_result = value


def read_pasted() -> str:
    editor.show("paste mode; Ctrl-C to cancel, Ctrl-D to finish\r\n=== ")
    text = bytearray()
    while (key := editor.take(keys=True)[1]) not in (b"\x03", b"\x04"):
        text += b"\n" if key == b"\r" else key
        _world.show(b"\r\n=== " if key in b"\r\n" else key)
    editor.show("\r\n")
    return text.decode("utf-8", "surrogateescape") if key == b"\x04" else ""


def indent_behind(line: str) -> str:
    own = line[:len(line) - len(line.lstrip(" "))]
    return own + editor.INDENT if line.rstrip().endswith(":") else own


def read_statement(compiler: codeop.CommandCompiler) -> tuple[str, CodeType | None]:
    own = session.current().session
    is_shown, own.shows_prompt = own.shows_prompt, False
    line, indents = editor.read_line(">>> ", is_shown=is_shown)
    source, blanks = line, 0  # lines in a row with nothing but our indentation: the third has none
    while blanks or (code := _world.sheltered(compiler, source, "<stdin>", "single")) is None:
        indent = indent_behind(line) if indents and blanks < 2 else ""
        try:
            line, goes_on = editor.read_line("... ", indent)
        except editor.Ended as ended:
            if ended.args[0] == editor.END:
                return source, compile(source + "\n", "<stdin>", "single", dont_inherit=True)
            if ended.args[0] == editor.INTERRUPT:
                return source, None
            continue
        indents = indents and goes_on
        blanks = blanks + 1 if indent and line.isspace() else 0
        source += "\n" + line
    return source, code


def read(compiler: codeop.CommandCompiler) -> tuple[str, CodeType | None]:
    """No code: there is nothing to run."""
    try:
        return read_statement(compiler)
    except editor.Ended as ended:
        key = ended.args[0]
    if key == editor.END:
        editor.show("The session lives on. Ctrl-] detaches from it.\r\n")
    source = read_pasted() if key == editor.PASTE else ""
    if not source:
        return source, None
    import ast

    statements = ast.Interactive(ast.parse(source, "<stdin>").body)
    code = compile(statements, "<stdin>", "single", dont_inherit=True)
    return source, _world.keep_source(code, source)


def run_statement(source: bytes, code: CodeType) -> None:
    wishes.follow(source, code)
    exec(code, session.current().session.names)


def serve_statement(compiler: codeop.CommandCompiler) -> BaseException | None:
    """Returns what was raised."""
    own = session.current().session
    if (arrived := own.take_arrived()) is not None:
        return programs.attempt(run_statement, *arrived)
    _world.ask(_world.HAS_NAMES, own.has_names())
    _world.ask(_world.BUSY, False)
    _world.tidy()
    _world.forget_interrupts()
    try:
        source, code = _world.exposed(read, compiler)
    except BaseException as error:
        if isinstance(error, OSError) and error.errno == errno.ENXIO:
            raise  # the session has ended
        return error
    _world.forget_crashes()
    if code is None or not source.strip():
        return None
    try:
        programs.prepare()
        _world.ask(_world.BUSY, True)
        programs.say_runs(source)
        return programs.attempt(run_statement, source.encode("utf-8", "replace"), code)
    except MemoryError as error:  # it would end the prompt until the next key
        return error


def end_session() -> bool:
    """False: it stays."""
    programs.run_exit_functions()
    try:
        _world.ask(_world.END)
    except OSError as error:
        if error.errno != errno.EBUSY:
            raise
        editor.show("The session stays: it has threads that run.\r\n")
        return False
    return True


def converse() -> None:
    """Until the session ends: raises OSError (ENXIO) if somebody else has ended it."""
    compiler = codeop.CommandCompiler()
    while True:
        error = serve_statement(compiler)
        if isinstance(error, programs.Leaving):
            editor.show(programs.HOW_TO_LEAVE + "\r\n")
            continue
        status, ends = programs.report(error), isinstance(error, SystemExit)
        del error  # with it all that the statement's frames hold
        if not session.is_interpreter():
            raise SystemExit(status)
        if ends and end_session():
            return
