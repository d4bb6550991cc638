"""What bulk transfers cost, in counts, and that they survive each other and a failover."""

import concurrent.futures
import socket

from lab import TestCase, wait_until
from sets import release
from transfers import MIB, Transfers, counters

# Reads enough for a wide window, and then nothing until `go` is set.
STALLING = """
import hashlib, socket, threading
go = threading.Event()
def stall(server):
    with server.accept()[0] as peer, peer.makefile("rb") as file:
        first = file.read(1 << 20)
        peer.sendall(b"stalled\\n")
        go.wait()
        peer.sendall(b"%r\\n" % (file.read() == first))
threading.Thread(target=stall, args=[socket.create_server(("", 8001))], daemon=True).start()
"""


@release
class Counts(TestCase):
    ALONE = True  # a sender that gets no processor ends an epoch

    def assert_cheap(self, transfers, way):
        before = counters(transfers.cluster, 1)
        getattr(transfers, way)()
        after = counters(transfers.cluster, 1)
        transfers.check(way)
        delta, epochs = ((after[name] - before[name]) / transfers.mib
                         for name in ("world_delta_bytes", "world_freezes"))
        self.assertLessEqual(delta / MIB, 1.8 if "scp" in way else 1.5, way)  # twice would be 2
        self.assertLessEqual(epochs, 12, way)

    def test_each_way_is_cheap_beside_a_reader_that_has_stalled(self):
        cluster = self.cluster(nodes=1)
        transfers = Transfers(cluster, self.folder(), 10)
        cluster.execute(STALLING)
        stalled = self.connect(cluster.forward(8001))
        stalled.socket.settimeout(600)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            stalled.socket.sendall(transfers.data[:MIB])
            self.assertEqual(stalled.socket.recv(8), b"stalled\n")
            sending = pool.submit(stalled.socket.sendall, transfers.data[:MIB])
            try:
                for way in Transfers.WAYS:
                    self.assert_cheap(transfers, way)
            finally:
                cluster.execute("go.set()")
            sending.result()
        stalled.socket.shutdown(socket.SHUT_WR)
        self.assertEqual(stalled.wait_for("\n"), b"True\n")


@release
class Failover(TestCase):
    def test_transfers_in_both_directions_at_once_survive_the_leader(self):
        cluster = self.cluster(nodes=3)
        transfers = Transfers(cluster, self.folder(), 6)
        transfers.put()
        leader, ways = cluster.wait_host(), ("get", "tcp_in", "scp_in")
        begun = counters(cluster, leader)["world_delta_bytes"] + 3 * MIB
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = [pool.submit(getattr(transfers, way)) for way in ways]
            wait_until(lambda: counters(cluster, leader)["world_delta_bytes"] > begun,
                       "the transfers are under way")
            cluster.kill(leader)
            self.assertFalse(all(one.done() for one in running))
            for one, way in zip(running, ways):
                one.result()
                transfers.check(way)
