"""`node ready` needs the leader's view of a node as well as the node's own."""

from lab import DEGRADED, OK
from scenario import CATCH_UP_S, Scenario
from sets import slow


@slow
class Readiness(Scenario):
    OPTIONS = {"election_timeout": 2000}  # a cut link counts as up for some seconds

    def test_follower_that_has_not_answered_the_new_leader_is_not_ready(self):
        cluster = self.cluster
        cluster.command("node", "ready", "--wait", CATCH_UP_S)
        leader, follower = cluster.others(cluster.wait_host())
        cluster.cut(leader, follower)  # the follower still hears a majority
        cluster.move(leader)
        result = cluster.try_command("node", "ready", follower)
        self.assertEqual(result.returncode, DEGRADED, result.stdout)
        cluster.heal()
        result = cluster.try_command("node", "ready", "--wait", CATCH_UP_S)
        self.assertEqual(result.returncode, OK, result.stdout)
