"""The command as a person runs it."""

import os
import pty

from lab import EIDOLON


def type_at_terminal(arguments, lines):
    """Run the command at a terminal and type a line at each question. What the terminal showed, and
    the exit status."""
    pid, terminal = pty.fork()
    if pid == 0:
        os.execv(EIDOLON, [EIDOLON, *arguments])
    shown = b""
    for question, line in lines:
        while question not in shown.rsplit(b"\n", 1)[-1]:
            try:
                shown += os.read(terminal, 4096)
            except OSError:
                raise AssertionError(f"it exited before asking {question}: {shown}") from None
        os.write(terminal, line.encode() + b"\n")
    try:
        while data := os.read(terminal, 4096):
            shown += data
    except OSError:
        pass  # the other end is closed
    os.close(terminal)
    return shown.decode(), os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
