"""What the leader of three nodes sends to its followers, without TCP's and Ethernet's headers."""
import time

from instruments import Metrics, require_host, started_cluster  # first: it finds tests/qemu
import programs
from control import WORLD
from load import LatencyClient

QUIET_S = 4  # after which an idle leader sends fewer heartbeats


def add_rate(results, cluster, name, seconds):
    leader = cluster.wait_host()
    before, began = Metrics(cluster, leader), time.monotonic()
    time.sleep(seconds)
    sent = Metrics(cluster, leader).grown(before, "peers_bytes_sent")
    results.add(f"traffic: {name}", 1, sent * 8 / 1e6 / (time.monotonic() - began), unit="Mbit/s")
    require_host(cluster, leader)


def measure_traffic(results, quick):
    seconds = 1 if quick else 3
    with started_cluster(3) as cluster:
        cluster.execute(programs.ECHO)
        time.sleep(QUIET_S)
        add_rate(results, cluster, "idle", seconds)
        client = LatencyClient(cluster.address(programs.ECHO_PORT))
        add_rate(results, cluster, "100 echoes a second", seconds)
        cluster.execute(WORLD, session="plant")
        add_rate(results, cluster, "the same and two control tasks", seconds)
        client.mark()
        client.stop()
