#!/usr/bin/env python3
"""How long a caller waits for commands beside many objects: object_size.py [COUNT]."""
import contextlib
import signal
import socket
import sys
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True

from instruments import Metrics, require_host, started_cluster  # noqa: E402 (finds tests/qemu)
from lab import wait_until  # noqa: E402
from native_speed import disks_in  # noqa: E402
from own_time import processor_s  # noqa: E402

COUNT, QUICK_COUNT = 1_000_000, 50_000
IMPORTED_COUNT = 10_000
PORT = 9000
DEADLINE_S = 600
SETTLING_CALLS = 200  # a session is collected after its command has returned

SHOP = """
import eidolon
eidolon.application("shop")

class Counter:
    __version__ = 1
    def __init__(self):
        self.count = 0

class Till:
    __version__ = 1

class Shop:
    def __init__(self):
        self.counters, self.till = {}, Till()
    def fill(self, count):
        self.counters.update((f"k{key}", Counter()) for key in range(count))
    def add(self, key):
        self.counters[key].count += 1
        return self.counters[key].count
"""
MAIN = "import shop\nif 'shop' not in root:\n    root.shop = shop.Shop()\n"
UPGRADE = "__version__ = 2\n    def __upgrade__(self):\n        self.limit = 0"
RELAY = f"""
import eidolon, os, socket
listener = socket.create_server(("", {PORT}))
if os.fork() == 0:
    os.setsid()
    shop, client = eidolon.connect("/shop"), listener.accept()[0]
    while client.recv(1):
        shop.add("k0")
        client.send(b".")
"""


class Caller(threading.Thread):
    """Makes one call after another from outside the cluster, and notes how long each takes."""

    def __init__(self, address):
        super().__init__()
        host, port = address.rsplit(":", 1)
        self.socket, self.waits_s = socket.create_connection((host, int(port)), DEADLINE_S), []

    def run(self):
        with self.socket, contextlib.suppress(BrokenPipeError):
            while True:
                began = time.monotonic()
                self.socket.send(b".")
                if not self.socket.recv(1):
                    return
                self.waits_s.append(time.monotonic() - began)

    def settle(self):
        count = len(self.waits_s) + SETTLING_CALLS
        wait_until(lambda: len(self.waits_s) >= count, "calls are answered", DEADLINE_S)
        return len(self.waits_s)

    @contextlib.contextmanager
    def calling(self):
        self.start()
        try:
            yield self
        finally:
            self.socket.shutdown(socket.SHUT_RDWR)
            self.join()


def steps(cluster, project):
    """Yields names and commands."""
    main, module, export = (project / name for name in ("main.py", "shop.py", "../export"))
    yield "nothing", None
    yield "exec", ("exec", "--session", "new", "1")
    yield "run", ("run", main)
    module.write_text(text := SHOP.replace("+= 1", "+= 2"))
    yield "a changed method", ("run", main)
    yield f"an import of {IMPORTED_COUNT}", ("object", "import", export, "/copy")
    module.write_text(text := UPGRADE.join(text.rsplit("__version__ = 1", 1)))
    yield "a conversion of one", ("run", main)
    module.write_text(text.replace("__version__ = 1", UPGRADE))
    yield "a conversion of all", ("run", main)
    assert cluster.execute("{one.limit for one in root.shop.counters.values()}") == "{0}\n"


def measure(report, count):
    """Calls `report` with a line of text, and the same figures by their names."""
    with disks_in("ram"), started_cluster(3, system="small", size="2G", memory=1536) as cluster:
        project = Path(cluster.parent, "shop")
        project.mkdir()
        for name, text in ("shop.py", SHOP), ("main.py", MAIN):
            (project / name).write_text(text)
        cluster.command("run", project / "main.py")
        cluster.command("call", "/shop", "fill", IMPORTED_COUNT)
        cluster.command("object", "export", "/shop", project / "../export")
        cluster.command("call", "/shop", "fill", count, timeout_s=DEADLINE_S)
        cluster.command("shell", "--", "sh", "-c", 'python3 -c "$0" >/dev/null 2>&1', RELAY)
        leader, pids = cluster.wait_host(), cluster.pids().values()
        with Caller(cluster.forward(PORT)).calling() as caller:
            for name, command in steps(cluster, project):
                first, before = caller.settle(), Metrics(cluster, leader)
                used_s = processor_s(pids)
                if command:
                    cluster.command(*command, timeout_s=DEADLINE_S)
                waits_s = caller.waits_s[first:caller.settle()]
                pages = Metrics(cluster, leader).grown(before, "world_delta_pages")
                used_s = processor_s(pids) - used_s
                report(f"beside {count} objects, {name + ':':<20} a caller waits {max(waits_s):.3f}"
                       f" s; with {len(waits_s)} calls: {pages} changed pages, {used_s:.1f} CPU-s",
                       work=name, objects=count, wait_s=max(waits_s), calls=len(waits_s),
                       pages=pages, processor_s=used_s)
        require_host(cluster, leader)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that the cluster is removed
    measure(lambda line, **row: print(line, flush=True), int((*sys.argv, COUNT)[1]))
