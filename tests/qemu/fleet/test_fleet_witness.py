"""Two full nodes and a witness, here and on hosts."""

import lab
from host_site import ECHO_PORT, PATIENT, Site
from lab import FAILED, wait_until
from sets import release, slow


@slow
class LocalWitness(lab.TestCase):
    def setUp(self):
        self.plant = self.cluster(system="small")
        self.witness = self.plant.wait_host()
        self.plant.command("node", "set", self.witness, "--lead", "never")
        self.leader = self.plant.wait_host(other_than=self.witness)
        [self.other] = {1, 2, 3} - {self.witness, self.leader}

    def shell(self, script):
        return self.plant.command("shell", "--", "sh", "-c", script)

    def assert_echo(self, client):
        client.send(b"e")
        self.assertEqual(client.read_exactly(1), b"e")

    def test_witness_passes_on_what_only_it_has_and_never_runs_the_world(self):
        self.assertIn(f"witness {self.witness}", self.plant.command("status"))
        self.assertExit(self.plant.try_command("move", self.witness), FAILED, "is a witness")
        self.shell(f"setsid nc -ll -p {ECHO_PORT} -e cat </dev/null >/dev/null 2>&1 & "
                   f"until nc 127.0.0.1 {ECHO_PORT} </dev/null; do sleep 0.1; done")
        client = self.connect(self.plant.forward(ECHO_PORT))
        resumes = self.plant.log(self.witness).count("hosts the world")

        self.plant.kill(self.other)
        self.assertExit(self.plant.try_command("node", "set", self.leader, "--lead", "never"),
                        FAILED, "no other voter can run the world")
        self.shell("echo only-here >/root/note")
        self.assert_echo(client)
        self.plant.kill(self.leader)
        self.plant.lose_disk(self.leader)
        self.plant.start_node(self.other)
        self.assert_echo(client)
        self.assertEqual(self.shell("cat /root/note").strip(), "only-here")
        self.assertEqual(self.plant.host(), self.other)
        self.assertEqual(self.plant.log(self.witness).count("hosts the world"), resumes)

    @release
    def test_recover_from_the_witness_lets_it_run_the_world(self):
        self.shell("echo kept >/root/note")
        self.plant.wait_equal_digests()
        for node in self.leader, self.other:
            self.plant.kill(node)
            self.plant.lose_disk(node)
        self.assertIn("a witness no longer", self.plant.try_command("recover", "--yes").stderr)
        self.plant.start()
        self.assertEqual(self.shell("cat /root/note").strip(), "kept")


@slow
class HostedWitness(Site):
    def test_create_with_a_witness_survives_a_server(self):
        a, b, c = map(self.add_host, "abc")
        self.done("create", "plant", "--system", "small", *self.place_options("plant", [a, b]),
                  "--witness", c.address, *PATIENT)
        self.done("deploy", "plant")
        self.wait_state("plant")
        nodes = self.status("plant")["nodes"]
        self.assertEqual([node["lead"] for node in nodes], ["any", "any", "never"])
        self.assertLess(nodes[2]["cache_bytes"], nodes[0]["cache_bytes"])
        self.serve_echo("plant")
        connection = self.connect_echo("plant")
        leader = self.status("plant")["worlds"][0]["host"]
        self.power_off((a, b)[leader - 1])
        self.assertEchoes(connection)
        wait_until(lambda: self.status("plant")["worlds"][0]["host"] == 3 - leader,
                   "the other server runs the world")
