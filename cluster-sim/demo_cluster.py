"""What `demo` works with: a temporary cluster, a server in its world, and that server's client.

A broken promise is an AssertionError that says what happened.
"""

import contextlib
import hashlib
import json
import os
import signal
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

BUILT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "build", "eidolon")
EIDOLON = os.environ.get("EIDOLON", BUILT)
DEADLINE_S = 120
COUNTER_PORT = 8001

# Each connection gets a line `NUMBER NODE HASH` every 10 ms. The hash covers all lines so far, so
# a line from a leader whose work was discarded does not fit those of the next leader.
COUNTER = f"""
import eidolon, hashlib, socket, time, _thread
written = []

def count(connection, index):
    chain = hashlib.sha256()
    try:
        while True:
            line = b"%d %d" % (written[index], eidolon.node())
            chain.update(line)
            written[index] += 1
            connection.sendall(b"%s %s\\n" % (line, chain.hexdigest()[:16].encode()))
            time.sleep(0.01)
    except OSError:
        connection.close()

def serve(listener):
    while True:
        connection, _ = listener.accept()
        written.append(0)
        _thread.start_new_thread(count, (connection, len(written) - 1))

_thread.start_new_thread(serve, (socket.create_server(("", {COUNTER_PORT})),))
"""


def wait_until(condition: Callable[[], Any], what: str, pause_s: float = 0.05) -> Any:
    deadline = time.monotonic() + DEADLINE_S
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {DEADLINE_S} s: {what}")
        time.sleep(pause_s)
    return value


class Cluster:
    def __init__(self, directory: str) -> None:
        self.directory = directory

    def command(self, name: str, *arguments: object, check: bool = True) -> str:
        """The output of `eidolon NAME DIR ARGUMENT...`."""
        result = subprocess.run([EIDOLON, *name.split(), self.directory, *map(str, arguments)],
                                env={**os.environ, "EIDOLON_NO_LIST": "1"},
                                stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if check and result.returncode != 0:
            raise AssertionError(f"eidolon {name} failed:\n{result.stdout}{result.stderr}")
        return result.stdout

    def status(self) -> Any:
        return json.loads(self.command("status", "-o", "json", check=False))

    def node(self, number: int) -> Any:
        return self.status()["nodes"][number - 1]

    def wait_ok(self) -> None:
        wait_until(lambda: self.status()["state"] == "ok", "all nodes are up to date")

    def wait_host(self) -> int:
        return wait_until(lambda: self.status()["worlds"][0]["host"], "a node runs the world")

    def kill_all(self) -> None:
        def pids() -> list[int]:
            return [node["pid"] for node in self.status()["nodes"] if node["pid"]]
        for pid in pids():
            os.kill(pid, signal.SIGKILL)
        wait_until(lambda: not pids(), "all nodes are down")

    def address(self, port: int) -> tuple[str, int]:
        host, _, forwarded = self.command("forward", port).rpartition(":")
        return host, int(forwarded)


@contextlib.contextmanager
def temporary_cluster() -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory(prefix="eidolon-") as parent:
        cluster = Cluster(os.path.join(parent, "c"))
        try:
            cluster.command("create")
            yield cluster
        finally:
            cluster.command("destroy", check=False)


class CounterClient:
    """Reads and checks the lines of COUNTER in a thread."""

    def __init__(self, address: tuple[str, int]) -> None:
        self.count = 0
        self.node = 0  # that wrote the last line
        self.longest_pause = 0.0  # seconds between two lines
        self.fault = ""
        self.socket = socket.create_connection(address)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        chain, before = hashlib.sha256(), time.monotonic()
        with contextlib.suppress(OSError), self.socket.makefile("rb") as lines:
            for line in lines:
                head, _, digest = line.strip().rpartition(b" ")
                chain.update(head)
                if not head.startswith(b"%d " % self.count) or (
                        digest != chain.hexdigest()[:16].encode()):
                    self.fault = f"{line!r} does not follow from the {self.count} lines before it"
                    return
                now = time.monotonic()
                self.longest_pause, before = max(self.longest_pause, now - before), now
                self.node = int(head.split()[1])
                self.count += 1
        self.fault = f"the connection ended after {self.count} lines"

    def _wait(self, condition: Callable[[], bool], what: str) -> None:
        wait_until(lambda: self.fault or condition(), what, pause_s=0.002)
        if self.fault:
            raise AssertionError(self.fault)

    def wait_more(self, lines: int) -> None:
        target = self.count + lines
        self._wait(lambda: self.count >= target, f"{lines} more lines")

    def wait_other_host(self, node: int) -> None:
        self._wait(lambda: self.node != node, f"a line from another node than {node}")

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)
        self.socket.close()
