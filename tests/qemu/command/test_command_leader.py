"""How commands find the leader, and follow it when it changes. The nodes are fakes."""

import concurrent.futures

import fakes
from lab import DEGRADED, FAILED, NO_QUORUM, OK, wait_until

NODES = (1, 2, 3)
LOST = "move state failed target 2 stopped_us 0 reason another node won"
DONE = "move state done target 2 stopped_us 7000 reason "


def status_requests(cluster):
    return [cluster.log(node).count("b'status'") for node in NODES]


class Connect(fakes.FakeTestCase):
    def test_only_the_leader_is_asked(self):
        cluster = self.fake_cluster()
        leader, *followers = status_requests(cluster)
        self.assertIn("hello", cluster.execute("hello"))
        self.assertEqual(status_requests(cluster), [leader + 1, *followers])

    def test_all_are_asked_if_the_last_sender_is_a_follower(self):
        cluster = self.fake_cluster()
        for node in NODES:
            self.set_status(cluster, node, leader=2)
        before = status_requests(cluster)
        self.assertIn("hello", cluster.execute("hello"))
        self.assertEqual(status_requests(cluster)[1:], [count + 1 for count in before[1:]])

    def test_a_leader_without_a_majority_does_not_count(self):
        cluster = self.fake_cluster()
        cluster.kill(2)
        cluster.kill(3)
        self.set_status(cluster, 1, majority=0)
        self.assertExit(cluster.try_command("exec", "1"), NO_QUORUM, "no quorum")

    def test_a_stopped_world_is_reported(self):
        cluster = self.fake_cluster()
        self.set_status(cluster, 1, world="stopped", reason="it crashed")
        self.assertExit(cluster.try_command("exec", "1"), DEGRADED, "it crashed")


class Move(fakes.FakeTestCase):
    def move_with(self, *elections):
        """Moves from node 1 to node 2. Each request ends with the next (winner, move line)."""
        cluster = self.fake_cluster()
        for node in NODES:
            self.set_file(cluster, node, "fake-move", "ok\n")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            command = pool.submit(cluster.try_command, "move", 2)
            leaders = [1]
            for winner, line in elections:
                self.await_moves(cluster, leaders[-1], leaders.count(leaders[-1]))
                self.set_status(cluster, leaders[-1], leader=0, move=line)
                self.await_poll(cluster)
                self.set_status(cluster, winner, leader=winner)
                leaders.append(winner)
            return command.result()

    def await_moves(self, cluster, node, count):
        wait_until(lambda: cluster.log(node).count("b'move 2'") == count, f"node {node} is asked")

    def await_poll(self, cluster):
        before = status_requests(cluster)[0]
        wait_until(lambda: status_requests(cluster)[0] >= before + 2, "it waits for a leader")

    def test_it_continues_from_a_third_node(self):
        result = self.move_with((3, LOST), (2, DONE))
        self.assertExit(result, OK)
        self.assertIn("node 3 won the election instead of node 2", result.stderr)
        self.assertEqual(result.stdout, "moved from node 3 to node 2, stopped for 7.0 ms\n")

    def test_it_continues_after_a_failover_from_the_target(self):
        result = self.move_with((3, DONE), (2, DONE))
        self.assertExit(result, OK)
        self.assertIn("node 3 took over at once from node 2", result.stderr)

    def test_it_gives_up_after_three_attempts_and_names_the_leader(self):
        result = self.move_with((3, LOST), (1, LOST), (3, LOST))
        self.assertExit(result, FAILED, "the world is now on node 3", "another node won")

    def test_a_failover_to_the_target_is_a_success(self):
        result = self.move_with((2, LOST))
        self.assertExit(result, OK)
        self.assertIn("moved from node 1 to node 2 by a failover", result.stdout)
