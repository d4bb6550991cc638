"""A spare and `--lead` in a local cluster, under one connection."""

import lab
from host_site import ECHO_PORT
from lab import FAILED, wait_until
from sets import release, slow

PREFERRED_DEADLINE_S = 120  # the node must have been ready for 30 s


@slow
class Spare(lab.TestCase):
    def setUp(self):
        self.plant = self.cluster(system="small", heartbeat=100, election_timeout=1000)
        self.plant.command("shell", "--", "sh", "-c",
                           f"setsid nc -ll -p {ECHO_PORT} -e cat </dev/null >/dev/null 2>&1 & "
                           f"until nc 127.0.0.1 {ECHO_PORT} </dev/null; do sleep 0.1; done")
        self.client = self.connect(self.plant.forward(ECHO_PORT))
        self.assert_echo()

    def assert_echo(self):
        self.client.send(b"e")
        self.assertEqual(self.client.read_exactly(1), b"e")

    def wait_spare(self, node):
        def spares():
            return [each["id"] for each in self.plant.status()["nodes"] if each["spare"]]
        wait_until(lambda: spares() == [node], f"node {node} is the spare")

    def test_spare_votes_for_a_killed_leader_so_that_a_second_can_die(self):
        self.plant.command("node", "add", "--spare")
        self.plant.command("node", "set", "--spare-after", 5)
        self.wait_spare(4)
        self.assertExit(self.plant.try_command("move", 4), FAILED, "is a spare")

        first = self.plant.wait_host()
        self.plant.kill(first)
        self.assert_echo()
        self.wait_spare(first)
        self.assert_echo()  # committed after the new configuration
        second = self.plant.wait_host()
        self.plant.kill(second)
        self.assert_echo()

        self.plant.start_node(second)
        self.plant.start_node(first)
        self.plant.wait_ok()
        self.plant.wait_equal_digests()
        self.assert_echo()

    @release
    def test_world_leaves_an_avoided_node_and_goes_to_a_preferred_one_unless_moved(self):
        avoided = self.plant.wait_host()
        self.plant.command("node", "set", avoided, "--lead", "avoid")
        [preferred] = {1, 2, 3} - {avoided, self.plant.wait_host(other_than=avoided)}
        self.assert_echo()

        self.plant.command("node", "set", preferred, "--lead", "prefer")
        wait_until(lambda: self.plant.host() == preferred, "the preferred node leads",
                   PREFERRED_DEADLINE_S)
        self.assert_echo()

        self.plant.command("move", avoided)
        self.plant.command("shell", "--", "sleep", 3)  # a leader reconsiders twice a second
        self.assertEqual(self.plant.host(), avoided)
        self.assert_echo()
