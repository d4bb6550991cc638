"""A node whose disk half dies: the world leaves it, and `status` names it."""

import programs
from clients import CounterClient
from lab import wait_until
from scenario import Scenario
from sets import release, slow
from throttle import LAGGING, NOTHING, SLOW, WELL, ThrottledCluster


@slow
class HalfDead(Scenario):
    CLUSTER = ThrottledCluster
    PROGRAM = programs.COUNTER

    def throttle(self, node, how):
        if how != WELL:
            self.addCleanup(self.throttle, node, WELL)
        self.cluster.throttle(node, how)

    def client(self):
        client = CounterClient(self.cluster.address(programs.COUNTER_PORT))
        self.addCleanup(client.close)
        client.wait_more(20)
        return client

    def wait_named(self, node, health):
        return wait_until(
            lambda: self.cluster.node(node)["disk_health"] == health,
            f"status calls the disk of node {node} {health}",
        )

    def test_half_dead_world_leaves_a_disk_that_answers_nothing(self):
        client = self.client()
        host = self.cluster.wait_host()
        client.mark()
        self.throttle(host, NOTHING)
        client.wait_other_host(host)
        print(f"    longest pause {client.longest_pause * 1000:.0f} ms")
        self.wait_named(host, "silent")
        told = self.cluster.try_command("status").stdout
        self.assertRegex(told, rf"node {host}: its disk does not answer\n.*node{host}/disk\.img")
        client.wait_more(100)
        self.throttle(host, WELL)
        self.cluster.wait_ok()
        client.close()  # with epochs coming, all nodes are hardly ever seen at one
        self.cluster.wait_equal_digests()

    def test_half_dead_world_leaves_a_disk_that_is_far_slower_than_the_others(self):
        client = self.client()
        host = self.cluster.wait_host()
        self.throttle(host, SLOW)
        client.wait_other_host(host)
        client.wait_more(100)
        self.throttle(host, WELL)
        self.cluster.wait_ok()

    def test_half_dead_node_answers_while_it_reads_from_a_silent_disk(self):
        node = self.cluster.others(self.cluster.wait_host())[0]
        self.throttle(node, NOTHING)
        self.cluster.command("node", "manage", node, "probe read 100")

        def named():
            told = self.cluster.node(node)
            self.assertIsNotNone(told["release"], "the node does not answer")
            return told["disk_health"] == "silent"

        wait_until(named, f"status calls the disk of node {node} silent")
        self.throttle(node, WELL)
        self.cluster.wait_ok()

    @release
    def test_half_dead_follower_does_no_harm_and_is_named(self):
        client = self.client()
        host = self.cluster.wait_host()
        follower = self.cluster.others(host)[0]
        self.throttle(follower, NOTHING)
        self.wait_named(follower, "silent")
        refused = self.cluster.try_command("move", follower)
        self.assertIn("its disk is not well", refused.stderr)
        client.wait_more(1000)
        self.assertEqual(self.cluster.wait_host(), host)
        self.throttle(follower, WELL)
        self.cluster.wait_ok()
        client.close()  # with epochs coming, all nodes are hardly ever seen at one
        self.cluster.wait_equal_digests()

    def test_half_dead_two_slow_followers_are_both_named(self):
        followers = self.cluster.others(self.cluster.wait_host())

        def named():
            status = self.cluster.status()
            slow = {each["node"] for each in status["conditions"] if each["kind"] == "disk-slow"}
            return status["state"] == "degraded" and slow == set(followers)

        for node in followers:
            self.throttle(node, LAGGING)
        wait_until(named, "status names both disks")
        self.assertIn("is slow: a flush takes", self.cluster.command("events"))
        for node in followers:
            self.throttle(node, WELL)
        self.cluster.wait_ok()
