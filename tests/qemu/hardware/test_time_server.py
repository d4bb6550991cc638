"""A cluster that is told a time server has its time."""

import socket
import struct
import threading
import time
import unittest

from lab import wait_until
from scenario import WatchedCluster
from sets import release

AHEAD_S = 3600  # of this machine's own clock
SECONDS_TO_1970 = 2208988800


class TimeServer:
    """Answers as a server of stratum 2 whose clock is AHEAD_S ahead; or by `refusal`, a word."""

    def __init__(self, host="127.0.0.1"):
        self.refusal = None
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((host, 0))
        self.address = f"{host}:{self.socket.getsockname()[1]}"
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    @staticmethod
    def now():
        seconds, rest = divmod(time.time_ns() + AHEAD_S * 10**9, 10**9)
        return struct.pack("!II", seconds + SECONDS_TO_1970, (rest << 32) // 10**9)

    def serve(self):
        while True:
            question, client = self.socket.recvfrom(100)
            if not question:
                return
            received = self.now()
            head = struct.pack("!BBBb", 0x24, 2, 6, -20) + bytes(20)
            if self.refusal:
                head = b"\xe4\0\6\0" + bytes(8) + self.refusal + bytes(8)
            self.socket.sendto(head + question[40:48] + received + self.now(), client)

    def close(self):
        """The thread ends first: its call would restart on the descriptor's next socket."""
        if self.thread.is_alive():
            self.socket.sendto(b"", self.socket.getsockname())
            self.thread.join()
        self.socket.close()


@release
class TimeServerTest(unittest.TestCase):
    def sources(self, cluster):
        return {node["time_source"] for node in cluster.status()["nodes"]}

    def wait_source(self, cluster, source):
        wait_until(lambda: self.sources(cluster) == {source}, f"all nodes have time from {source}")

    def test_world_follows_the_server_that_the_cluster_is_told(self):
        server = TimeServer()
        self.addCleanup(server.close)
        with WatchedCluster(3, ntp=server.address) as cluster:
            self.assertEqual(cluster.command("ntp").strip(), server.address)
            cluster.start()
            self.wait_source(cluster, "server")

            def follows():
                ahead = cluster.evaluate("__import__('time').time()") - time.time()
                return abs(ahead - AHEAD_S) < 60 and ahead

            wait_until(follows, "the world has the server's time")
            host = cluster.wait_host()
            before = cluster.evaluate("__import__('time').time()")
            cluster.kill(host)
            wait_until(lambda: cluster.wait_host() != host, "another node runs the world")
            self.assertGreater(cluster.evaluate("__import__('time').time()"), before)
            cluster.start_node(host)
            cluster.wait_ok()

            self.assertEqual(cluster.command("ntp", "none").strip(), "none")
            self.wait_source(cluster, "hardware")
            server.refusal = b"DENY"
            cluster.command("ntp", server.address)
            refused = "is refused by its time server"
            wait_until(lambda: cluster.try_command("status").stdout.count(refused) == 3,
                       "status says that no node gets time from there")
            self.assertIn("gives this node no time", cluster.command("log", "1"))
            server.refusal = None
            cluster.command("ntp", server.address)
            self.wait_source(cluster, "server")
