"""A node of a local cluster that is far from the others: a relay delays its frames."""

import contextlib
import os
import queue
import socket
import tempfile
import threading
import time

from lab import QEMU, Cluster, altered_hardware, wait_until


def delay(source, sink, seconds):
    """Copies until either socket ends."""
    waiting = queue.SimpleQueue()

    def write():
        with contextlib.suppress(OSError):
            for due, data in iter(waiting.get, None):
                time.sleep(max(0, due - time.monotonic()))
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    threading.Thread(target=write, daemon=True).start()
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 20):
            waiting.put((time.monotonic() + seconds, data))
    waiting.put(None)


def relay(switch, path, round_trip_s):
    with switch, socket.socket(socket.AF_UNIX) as node, contextlib.suppress(OSError):
        node.connect(path)
        threading.Thread(target=delay, args=(node, switch, round_trip_s / 2), daemon=True).start()
        delay(switch, node, round_trip_s / 2)


def serve(listener, usual, moved, round_trip_s):
    """The command removes a stale socket before it starts the node, so this waits for that."""
    wait_until(lambda: os.path.exists(moved), "the far node listens")
    listener.bind(usual)
    listener.listen()
    with contextlib.suppress(OSError):
        while True:
            threading.Thread(target=relay, args=(listener.accept()[0], moved, round_trip_s),
                             daemon=True).start()


@contextlib.contextmanager
def far_away(cluster, node, round_trip_s):
    """Yields the cluster, for one command that starts this node. The relay ends with the node."""
    with tempfile.TemporaryDirectory() as place, socket.socket(socket.AF_UNIX) as listener:
        usual, moved = f"{cluster.directory}/node{node}/net.sock", f"{place}/net.sock"
        environment = altered_hardware((rf"node{node}/net\.sock", moved))
        environment["EIDOLON_NEXT_QEMU"] = os.environ.get("EIDOLON_QEMU") or QEMU
        threading.Thread(target=serve, args=(listener, usual, moved, round_trip_s),
                         daemon=True).start()
        try:
            yield Cluster(cluster.directory, environment)
        finally:
            with contextlib.suppress(OSError):
                listener.shutdown(socket.SHUT_RDWR)
