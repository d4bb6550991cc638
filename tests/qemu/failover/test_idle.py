"""Nothing happens (IDLE)."""

import os
import socket
import time

from lab import wait_until
from scenario import Scenario
from sets import on_qemu, slow

# A busy host can stall a leader for the default 200 ms, but not for this long. So any election is
# the product's fault. The simulator checks an idle cluster with adaptive timers.
ELECTION_TIMEOUT_S = 5
IDLE_SECONDS = 2 * ELECTION_TIMEOUT_S + 2  # Raft randomizes the timeout, up to twice its value
SETTLED_SECONDS = 6  # without an epoch: the connections of earlier commands have been forgotten by then
CORE_SHARE_MAX = 0.10

BLOCKED_PROGRAM = """
import socket, _thread

def block():
    listener = socket.socket()
    listener.bind(("0.0.0.0", 8003))
    listener.listen(1)
    listener.accept()

_thread.start_new_thread(block, ())
"""


def processor_seconds(pid):
    with open(f"/proc/{pid}/stat") as file:
        fields = file.read().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


@on_qemu
@slow
class Idle(Scenario):
    ALONE = True  # it measures what idle nodes take
    OPTIONS = {"election_timeout": 1000 * ELECTION_TIMEOUT_S}
    PROGRAM = BLOCKED_PROGRAM

    def progress(self):
        status = self.cluster.status()
        return [(node["commit_index"], node["term"], node["worlds"][0]["epoch"]) for node in status["nodes"]]

    def assert_no_election_since(self, before):
        """Returns the progress."""
        now = self.progress()
        self.assertEqual([term for _, term, _ in now], [term for _, term, _ in before],
                         "the term changed: there was an election")
        return now

    def watch(self, before):
        """Nothing moves for IDLE_SECONDS. Returns each node's share of a core."""
        pids = self.cluster.pids()
        used = {node: processor_seconds(pid) for node, pid in pids.items()}
        began = time.monotonic()
        time.sleep(IDLE_SECONDS)
        elapsed = time.monotonic() - began
        shares = {node: (processor_seconds(pid) - used[node]) / elapsed for node, pid in pids.items()}
        self.assertEqual(before, self.assert_no_election_since(before))
        return shares

    def test_idle_client_attached_and_thread_in_accept_nothing_moves(self):
        """IDLE: no epochs, no log entries, no election, and hardly any processor time."""
        first = self.progress()
        host, _, port = self.cluster.status()["worlds"][0]["attach"].partition(":")
        with socket.create_connection((host, int(port))) as viewer:
            viewer.sendall(b"terminal viewer 80x24\n")
            self.assertTrue(viewer.recv(1))

            def stands_still():
                before = self.progress()
                time.sleep(SETTLED_SECONDS)
                return before == self.assert_no_election_since(first) and before

            shares = self.watch(wait_until(stands_still, "the world becomes idle"))
        print("    share of a core:", ", ".join(f"node {node} {share:.1%}" for node, share in shares.items()))
        self.assertLess(max(shares.values()), CORE_SHARE_MAX, f"share of a core by node: {shares}")
