"""The desktop: how soon its page is ready, and a death as it is seen on one of its terminals."""

import contextlib
import socket
import threading
import time

from chromium import Browser, Page
from deaths import LEARN_S
from instruments import percentile, started_cluster
from lab import wait_until
from ways import Plain, Web

# Ready: what there is in the world can be seen.
READY = """new MutationObserver(() => {
        if (document.querySelector('.thing')) window.readyMs ??= performance.now();
    }).observe(document, {subtree: true, childList: true});"""
CLOCK = """
import _thread, time

def tick():
    while True:
        print(time.monotonic_ns() // 1000000)
        time.sleep(0.01)

_thread.start_new_thread(tick, ())
"""


class Watcher:
    """Sees the longest pause in what comes on a connection."""

    def __init__(self, connection):
        self.connection, self.last_ns = connection, time.monotonic_ns()
        self.begin()
        threading.Thread(target=self.watch, daemon=True).start()

    def begin(self):
        self.longest_ns = self.count = 0

    def watch(self):
        self.connection.settimeout(None)
        with contextlib.suppress(ConnectionError):  # its end, too
            while self.connection.recv(65536):
                now_ns = time.monotonic_ns()
                self.longest_ns = max(self.longest_ns, now_ns - self.last_ns)
                self.last_ns = now_ns
                self.count += 1

    def wait_more(self):
        enough = self.count + 20
        wait_until(lambda: self.count >= enough, "more is shown")

    def close(self):
        self.connection.shutdown(socket.SHUT_RDWR)


def measure_loads(results, cluster, count):
    """As one who comes for the first time."""
    browser, times = Browser(), []
    try:
        for _ in range(count):
            page = Page(browser, cluster.command("desktop").strip(), before=READY)
            times.append(page.wait("window.readyMs") * 1e6)
            page.devtools("Network.clearBrowserCache")
            page.close()
    finally:
        browser.stop()
    figures = percentile(times, 50), percentile(times, 99)
    results.add("the desktop is ready", count, *figures, reference=1e9, formula="1 s", aim50=1)


def measure_pauses(results, cluster, count):
    """The same session, seen by both."""
    ways = Plain(cluster, "clock").connection.socket, Web(cluster, "clock").socket.connection
    watchers = [Watcher(connection) for connection in ways]
    pauses = [[], []]
    cluster.execute(CLOCK, "clock")
    for _ in range(count):
        time.sleep(LEARN_S)
        host = cluster.wait_host()
        for watcher in watchers:
            watcher.begin()
        cluster.kill(host)
        cluster.wait_host(other_than=host)
        for watcher, times in zip(watchers, pauses):
            watcher.wait_more()
            times.append(watcher.longest_ns)
        cluster.start_node(host)
        cluster.wait_ok()
    for watcher in watchers:
        watcher.close()
    plain, web = ([percentile(times, of) for of in (50, 99)] for times in pauses)
    results.add("a terminal's pause, host killed: plain port", count, *plain)
    relation = {"reference": plain[0], "formula": "that of the plain port", "aim50": 1.1}
    results.add("a terminal's pause, host killed: desktop", count, *web, **relation)


def measure_desktop(results, quick):
    with started_cluster(3) as cluster:
        cluster.execute("root.coin = 5")
        measure_loads(results, cluster, 3 if quick else 5)
        measure_pauses(results, cluster, 1 if quick else 3)
