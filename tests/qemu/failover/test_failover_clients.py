"""All kinds of clients stay connected through each kind of fault, and the invariants hold.

Each client of conversations.py keeps one connection through all tests of `Failover` and checks each
answer, and a TCP client checks that no line comes from an epoch that was discarded (GATE, NO-TEAR).
Every status is checked for ONE-STORY. RING needs a world that stops: test_every_command.py has it,
with `world reset`.
"""

import os
import socket
import struct
import time
import unittest

import conversations
import programs
from clients import CounterClient
from lab import DEADLINE_S, NO_QUORUM, wait_until
from scenario import Scenario
from sets import on_qemu, release

OBSERVED_S = 3  # how long a test looks at something that must not happen
FLOOD_PORT = 8003
BLOCK_BYTES = 4096

# Sends numbered blocks as fast as its client takes them.
FLOOD = f"""
import socket, struct, _thread
flooded = 0

def flood(listener):
    global flooded
    with listener, listener.accept()[0] as connection:
        try:
            while True:
                connection.sendall(struct.pack("I", flooded) * {BLOCK_BYTES // 4})
                flooded += 1
        except OSError:
            pass
{programs.serve("flood", FLOOD_PORT)}
"""


def stands_still(read):
    before = read()
    time.sleep(OBSERVED_S)
    return before == read()


class Failover(Scenario):
    PROGRAM = programs.COUNTER + "pause_ms = 250\n" + conversations.WEB_SERVER

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        owner = unittest.TestCase()  # of connections that outlive each test
        cls.addClassCleanup(owner.doCleanups)
        cls.clients = conversations.Conversations(owner, cls.cluster)
        cls.counter = CounterClient(cls.cluster.address(programs.COUNTER_PORT))
        owner.addCleanup(cls.counter.close)
        cls.clients.begin_round()
        cls.clients.wait_answers()

    def setUp(self):
        super().setUp()
        self.leader = self.cluster.wait_host()
        self.followers = self.cluster.others(self.leader)

    def assert_served(self):
        """The requests that a fault met are answered, and so are new ones."""
        self.clients.begin_round()
        self.clients.wait_answers()
        self.counter.wait_more(2)

    def assert_recovers(self):
        """All nodes are back, with equal images: each status compares the digests of an epoch."""
        self.cluster.wait_ok()
        self.assert_served()
        wait_until(lambda: len({world["committed"] for node in self.cluster.status()["nodes"]
                                for world in node["worlds"]}) == 1, "all nodes are at one epoch")

    def assert_not_served(self):
        requests = self.clients.begin_round()
        self.cluster.wait_state("no-quorum")
        wait_until(lambda: stands_still(lambda: self.counter.count), "the lines pause")
        self.assertEqual(self.cluster.try_command("exec", "1").returncode, NO_QUORUM)
        self.assertEqual([what for future, what in requests.items() if future.done()], [])

    def test_leader_loses_power_then_all_nodes_do(self):
        """GATE, NO-TEAR, DURABLE."""
        leader = self.leader
        self.clients.begin_round()
        self.cluster.kill(leader)
        self.counter.wait_other_host(leader)
        self.assert_served()
        self.cluster.start_node(leader)
        self.clients.begin_round()
        self.cluster.kill_all()
        self.cluster.start()
        self.assert_recovers()

    def test_leader_is_partitioned_and_returns_with_the_same_image(self):
        """GATE, ONE-STORY: it still reaches the clients at first, and must send them nothing."""
        for partition in (self.cluster.cut_from_peers, self.cluster.isolate):
            leader = self.cluster.wait_host()
            boot = self.cluster.node(leader)["boot"]
            self.clients.begin_round()
            partition(leader)
            self.counter.wait_other_host(leader)
            self.assert_served()
            self.cluster.heal()
            self.assert_recovers()
            self.assertEqual(self.cluster.node(leader)["boot"], boot, "it returned by a restart")

    def test_leader_alone_answers_nobody_until_a_follower_returns(self):
        """GATE: output waits for a majority."""
        first, second = self.followers
        self.cluster.kill(first)
        self.cluster.kill(second)
        self.assert_not_served()
        self.cluster.start_node(first)
        self.assert_served()
        self.cluster.start_node(second)
        self.assert_recovers()

    def test_blank_disk_does_not_vote_for_a_node_that_is_behind(self):
        """NO-AMNESIA, DURABLE: together these two would forget answers that clients have seen."""
        leader, (blank, behind) = self.leader, self.followers
        incarnation = self.cluster.node(blank)["incarnation"]
        self.cluster.kill(behind)
        self.assert_served()
        self.cluster.kill(leader)
        self.cluster.kill(blank)
        self.cluster.lose_disk(blank)
        self.cluster.start_node(blank)
        self.cluster.start_node(behind)
        wait_until(lambda: self.cluster.node(blank)["role"] == "joining"
                   and self.cluster.node(behind)["role"] == "candidate", "one asks for votes")
        self.assert_not_served()
        self.cluster.start_node(leader)
        self.assert_recovers()
        self.assertNotEqual(self.cluster.node(blank)["incarnation"], incarnation)
        self.clients.begin_round()
        self.cluster.move(blank)
        self.counter.wait(lambda: self.counter.node == blank, "a line from the node's new copy")
        self.assert_served()

    def test_leader_dies_with_a_corrupt_disk_and_joins_as_a_new_node(self):
        """VERIFY, DURABLE: nothing of that disk is used, and nothing is missing without it."""
        leader = self.leader
        incarnation = self.cluster.node(leader)["incarnation"]
        self.clients.begin_round()
        self.cluster.kill(leader)
        logged = len(self.cluster.log(leader))
        with open(os.path.join(self.cluster.directory, f"node{leader}", "disk.img"), "r+b") as disk:
            superblocks = disk.read(16384)
            disk.seek(0)
            disk.write(bytes(byte ^ 0xFF for byte in superblocks))
        self.assert_served()
        self.cluster.start_node(leader)
        self.assert_recovers()
        self.assertIn("the disk is corrupt", self.cluster.log(leader)[logged:])
        self.assertNotEqual(self.cluster.node(leader)["incarnation"], incarnation)

    def test_client_that_does_not_read_makes_the_world_wait_and_loses_nothing(self):
        """BOUND: at the limit of its queues a sender waits, also across a failover."""
        self.cluster.execute(FLOOD)
        client = socket.create_connection(self.cluster.address(FLOOD_PORT), DEADLINE_S)
        with client, client.makefile("rb") as stream:
            stream.peek()
            wait_until(lambda: stands_still(lambda: self.cluster.evaluate("flooded")),
                       "the sender waits")
            queued = self.cluster.evaluate("flooded")
            self.cluster.kill(self.cluster.wait_host())
            for number in range(queued + 64):
                self.assertEqual(stream.read(BLOCK_BYTES),
                                 struct.pack("I", number) * (BLOCK_BYTES // 4))
        self.assert_served()


@release
@on_qemu
class FailoverOnQemu(Failover):
    """Each invariant also holds with the kernel's own drivers and traps."""


@on_qemu
class Idle(Scenario):
    OPTIONS = {"nodes": 1}
    PROGRAM = conversations.WEB_SERVER

    def test_connected_clients_that_say_nothing_cost_no_epoch_and_no_log_entry(self):
        """IDLE."""
        clients = conversations.Conversations(self, self.cluster)
        clients.begin_round()
        clients.wait_answers()

        def progress():
            return [(node["commit_index"], node["worlds"][0]["epoch"])
                    for node in self.cluster.status()["nodes"]]
        wait_until(lambda: stands_still(progress), "nothing is committed for a while")
        clients.begin_round()
        clients.wait_answers()
