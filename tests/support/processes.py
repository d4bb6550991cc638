"""Waiting for a child process. If it exits instead, the test fails at once, with its output.

The functions take any subprocess.Popen. They show what is unread in its pipes, and the log of a
Process. Output that is not redirected is already in that of the test run."""

import contextlib
import os
import shlex
import subprocess
import tempfile
import time

OUTPUT_BYTES_SHOWN = 4000
PIPE_BYTES = 1 << 16


class Process(subprocess.Popen):
    """Popen that keeps standard output and standard error in a log, unless they are redirected.
    Leaving its context kills it."""

    def __init__(self, command, **options):
        self.log = tempfile.TemporaryFile("a+b")
        super().__init__(command, **{"stdout": self.log, "stderr": self.log, **options})

    def __exit__(self, *error):
        self.kill()
        super().__exit__(*error)
        self.log.close()

    def output(self):
        """The end of the log."""
        start = max(0, os.fstat(self.log.fileno()).st_size - OUTPUT_BYTES_SHOWN)
        return os.pread(self.log.fileno(), OUTPUT_BYTES_SHOWN, start).decode(errors="replace")


def unread(pipe):
    """It does not wait for the end: a child of the process may still have the pipe."""
    os.set_blocking(pipe.fileno(), False)
    try:
        return os.read(pipe.fileno(), PIPE_BYTES)[-OUTPUT_BYTES_SHOWN:].decode(errors="replace")
    except BlockingIOError:
        return ""
    finally:
        os.set_blocking(pipe.fileno(), True)


def failure(process, what):
    """An AssertionError with the process's state, output and command."""
    state = "still runs" if process.poll() is None else f"exited with status {process.returncode}"
    output = process.output() if isinstance(process, Process) else ""
    output += "".join(unread(pipe) for pipe in (process.stdout, process.stderr)
                      if pipe and not pipe.closed)
    command = shlex.join(map(str, process.args))
    return AssertionError(f"{what}: the process {state}\n{output}\ncommand: {command}")


def wait_for(process, condition, what, deadline_s=60, pause_s=0.02):
    """Returns the first true value of `condition()`. It is called once more after the exit."""
    deadline = time.monotonic() + deadline_s
    while True:
        has_exited = process.poll() is not None
        if value := condition():
            return value
        if has_exited or time.monotonic() > deadline:
            raise failure(process, f"while waiting until {what}")
        time.sleep(pause_s)


def read_line(process):
    """The next line of its standard output, which is a pipe."""
    if line := process.stdout.readline():
        return line
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(5)  # the pipe closes just before the exit status exists
    raise failure(process, "its output ended")
