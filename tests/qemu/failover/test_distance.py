"""A distant node lags by many entries of a fast log, but by little time."""

import concurrent.futures
import threading

from distance import far_away
from lab import TestCase, wait_until
from sets import release

ROUND_TRIP_S = 0.06
PORT = 9000


@release
class Distance(TestCase):
    def test_far_node_joins_and_takes_the_world_under_load(self):
        cluster = self.cluster(3, system="small")
        cluster.command("shell", "--", "sh", "-c", f"nc -l -p {PORT} -e /bin/cat >/dev/null 2>&1 & "
                        f"until netstat -ltn | grep -q :{PORT}; do sleep 0.05; done")
        far = cluster.wait_host() % 3 + 1
        cluster.kill(far)
        cluster.lose_disk(far)
        client, is_over = self.connect(cluster.forward(PORT)).socket, threading.Event()
        client.settimeout(60)

        def echo():
            count = 0
            while not is_over.is_set():
                count += 1
                client.sendall(b"%c" % (count % 256))
                self.assertEqual(client.recv(1), b"%c" % (count % 256))

        with (concurrent.futures.ThreadPoolExecutor() as pool,
              far_away(cluster, far, ROUND_TRIP_S) as delayed):
            load = pool.submit(echo)
            try:
                delayed.start_node(far)
                wait_until(lambda: cluster.node(far)["state"] == "up", "the far node votes")
                cluster.command("move", far)
            finally:
                is_over.set()
            load.result()
        self.assertIn(f"to node {far}; it stood still", cluster.command("events"))
