"""Waiting for a child process. If it exits instead, the test fails at once, with its output."""

import os
import shlex
import subprocess
import tempfile
import time

OUTPUT_BYTES_SHOWN = 4000


class Process(subprocess.Popen):
    """Popen that keeps standard output and standard error in a file, unless they are redirected.
    Leaving its context kills it."""

    def __init__(self, command, **options):
        self.log = tempfile.TemporaryFile("a+b")
        super().__init__(command, **{"stdout": self.log, "stderr": self.log, **options})

    def __exit__(self, *error):
        self.kill()
        super().__exit__(*error)
        self.log.close()

    def output(self):
        """The end of what it has written so far."""
        start = max(0, os.fstat(self.log.fileno()).st_size - OUTPUT_BYTES_SHOWN)
        return os.pread(self.log.fileno(), OUTPUT_BYTES_SHOWN, start).decode(errors="replace")

    def failure(self, what):
        state = "still runs" if self.poll() is None else f"exited with status {self.returncode}"
        command = shlex.join(map(str, self.args))
        return AssertionError(f"{what}: the process {state}\n{self.output()}\ncommand: {command}")

    def wait_until(self, condition, what, deadline_s=60, pause_s=0.02):
        """Returns the first true value of `condition()`. It is called once more after the exit."""
        deadline = time.monotonic() + deadline_s
        while True:
            has_exited = self.poll() is not None
            if value := condition():
                return value
            if has_exited or time.monotonic() > deadline:
                raise self.failure(f"while waiting until {what}")
            time.sleep(pause_s)

    def read_line(self):
        """The next line of stdout=PIPE."""
        if line := self.stdout.readline():
            return line
        try:
            self.wait(5)  # the pipe closes just before the exit status exists
        except subprocess.TimeoutExpired:
            pass
        raise self.failure("its output ended")
