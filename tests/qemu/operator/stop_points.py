"""Runs the command from one stop point to the next.

A stop point follows each change that the command makes: it has renamed or removed a file, started
or signalled a process, or sent a request to a node, an agent or the background process. Queries and
repeated requests do not count, so a point's number does not depend on how long the command waits.
Of the same call for several nodes in a row, the first counts. What the command sends over TCP, to
the world or in bulk to an agent, has no points.
"""

import os
import re
import select
import signal
import subprocess
import tempfile

import lab

LIBRARY = f"{lab.ROOT}/build/tests/stop_points.so"
SILENCE_S = 300
NODE = re.compile(r"node ?\d|[\d.]+\.node")
# Any other call counts, so that a new request cannot be left out. `roster put` only fills a buffer.
NO_CHANGE = re.compile("|".join([
    r"unlink .*\.sock", "request (ping|info)",
    *(rf"request node \d {line}" for line in (
        "status", "moments", "(roster get|roster put|ping|arp) .*",
        "agent (status|settings.*|roster|operation( renew)?)",
        "agent (has-|check-|log|events|disk).*"))]))


class SteppedCommand:
    """A context. `points` describes the points that the command has reached."""

    def __init__(self, prefix, words, **options):
        self.points, self.calls = [], set()
        self.output = tempfile.TemporaryFile("w+", errors="replace")
        self.reports, writer = os.pipe()
        self.process = subprocess.Popen(
            [*prefix, "env", f"LD_PRELOAD={LIBRARY}", f"STOP_POINTS_FD={writer}", *words],
            stdin=subprocess.DEVNULL, stdout=self.output, stderr=self.output, pass_fds=[writer],
            **options)
        os.close(writer)
        self.exit = os.pidfd_open(self.process.pid)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()
        self.output.close()
        os.close(self.reports)
        os.close(self.exit)

    def next_call(self):
        """None if the command has ended."""
        self.process.send_signal(signal.SIGCONT)
        if self.process.returncode is not None:
            return None
        ready = select.select([self.reports, self.exit], [], [], SILENCE_S)[0]
        if not ready:
            raise lab.DeadlineError(f"it hangs after {self.points[-1:]}:\n{self.printed()}")
        line = os.read(self.reports, 4096) if self.reports in ready else b""
        if not line:
            self.process.wait(SILENCE_S)
            return None
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        return re.sub(r"^request manage (\d) \d+", r"request node \1", line.decode().strip())

    def step(self):
        """Runs to the next point, and leaves the command stopped there. False: it has ended."""
        while call := self.next_call():
            is_point = not NO_CHANGE.fullmatch(call) and not self.is_repeated(call)
            self.calls.add(call)
            if is_point:
                self.points.append(call)
                return True
        return False

    def is_repeated(self, call):
        return (call.startswith("request") and call in self.calls
                or bool(self.points) and NODE.sub("", call) == NODE.sub("", self.points[-1]))

    def run_to(self, point):
        """`point` is a number, from 1, or a part of a description. False: it has ended before."""
        while self.step():
            if point == len(self.points) or isinstance(point, str) and point in self.points[-1]:
                return True
        return False

    def finish(self):
        while self.step():
            pass
        return self.process.returncode

    def kill(self):
        self.process.kill()
        self.process.wait()

    def printed(self):
        return os.pread(self.output.fileno(), 1 << 20, 0).decode(errors="replace")
