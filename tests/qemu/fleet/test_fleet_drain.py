"""Several clusters on the same hosts: their agents' ports, `host drain` and `node ready`."""

import json
import shutil
import socket

import fakes
import host_site
from lab import DEGRADED, FAILED, NOT_FOUND, OK, START_S
from scenario import covers
from sets import release


class Shared(host_site.Site):
    def listed(self, *options):
        clusters = json.loads(self.done("list", "-o", "json", *options))["clusters"]
        return {each["directory"].rpartition("/")[2]: each for each in clusters}

    def running(self, name):
        return [node["id"] for node in self.status(name)["nodes"] if node["pid"]]


@release
class FakeNodes(Shared):
    def setUp(self):
        super().setUp()
        self.environment |= fakes.ENVIRONMENT
        self.a, self.b, self.c = map(self.add_host, "abc")

    def prepare(self, name, machines, *options):
        self.done("create", name, *self.place_options(name, machines), *options)

    def port(self, name):
        return self.listed()[name]["hosts"][0]["agent_port"]

    def test_deploy_skips_ports_that_are_in_use_or_reserved_unless_one_was_named(self):
        self.prepare("off", [self.c])
        self.assertExit(self.on_host(
            self.c, f"eidolon node install {self.place}/off/*.node --bridge br0 "
                    "--folder '/var/lib/my node' && systemctl stop 'eidolon-*'"), OK)
        self.enterContext(self.b.inside(lambda: socket.create_server(("", 7011))))
        self.prepare("new", [self.a, self.b, self.c])
        shutil.copytree(self.place / "new", self.place / "copy")
        self.done("deploy", "new", self.a.address)
        self.assertEqual(self.port("new"), 7010)
        self.assertExit(self.eidolon("deploy", "new"), OK, f"7010 is in use on {self.c.address}")
        self.assertEqual(self.running("new"), [1, 2, 3])
        for name in "new", "copy":
            self.done("deploy", name)
            self.assertEqual(self.port(name), 7012)
        self.assertIn("Description=Eidolon: copy, ",
                      self.on_host(self.a, "cat /etc/systemd/system/*.service").stdout)
        self.prepare("named", [self.a], "--agent-port", 7012)
        self.assertExit(self.eidolon("deploy", "named"), DEGRADED, "7012 of this host is taken")
        self.done("deploy", "new")  # it holds the port that `named` now reserves
        self.assertEqual(self.port("new"), 7012)
        self.assertEqual(list(self.listed("--host", f"root@{self.b.address}")), ["copy", "new"])

    def test_a_host_with_a_sole_voter_or_an_unknown_node_is_not_called_drained(self):
        self.prepare("mine", [self.a])
        self.done("deploy", "mine")
        self.environment["EIDOLON_NO_LIST"] = "1"
        self.prepare("theirs", [self.a])
        self.done("deploy", "theirs")
        drain = "host", "drain", self.a.address
        self.assertExit(self.eidolon("host", "drain", self.b.address), NOT_FOUND, "none of your")
        self.assertExit(self.eidolon(*drain), FAILED, "mine would lose its quorum")
        self.done("stop", "mine")
        self.assertExit(self.eidolon(*drain), DEGRADED, "still runs the node in /var/lib/eidolon/")
        self.done("stop", "theirs")
        self.assertIn("is drained", self.done(*drain))
        self.assertIn("the cluster is stopped", self.done("host", "resume", self.a.address))
        self.assertEqual(self.running("mine"), [])
        (self.files(self.a) / "on").unlink()
        self.assertExit(self.eidolon(*drain), DEGRADED, "it may run others")


@release
class Maintenance(Shared):
    def start_clusters(self, *names):
        self.hosts = list(map(self.add_host, "abc"))
        for name in names:
            self.create(name, self.hosts)
            self.done("deploy", name)
            self.done("node", "ready", name, "--wait", START_S)
            self.serve_echo(name)
        return list(map(self.connect_echo, names))

    @covers("host drain", "host resume", "node ready")
    def test_two_clusters_keep_their_connections_while_a_host_is_drained_and_rebooted(self):
        connections = self.start_clusters("one", "two")
        a, b, _ = self.hosts
        probe = f"eidolon node ready /var/lib/eidolon/{self.listed()['one']['id'][:8]}-node1"
        self.done("move", "one", 1)
        self.done("node", "stop", "two", 2)
        self.assertExit(self.eidolon("host", "drain", a.address), FAILED, "two needs node 1")
        self.assertExit(self.eidolon("host", "resume", b.address), DEGRADED, "stays down")
        self.done("node", "start", "two", 2)
        self.done("node", "ready", "two", "--wait", START_S)
        self.done("host", "drain", a.address, "--dry-run")
        self.assertEqual(self.on_host(a, probe).stdout, "node 1 is ready\n")
        self.assertEqual(self.listed()["one"]["leader"], 1)

        self.assertIn("moved from node 1", self.done("host", "drain", a.address))
        self.power_off(a)
        self.power_on(a)
        self.assertExit(self.eidolon("host", "drain", b.address), FAILED, "one needs", "two needs")
        self.assertExit(self.eidolon("node", "ready", "one", 1, "--wait", 3), DEGRADED)
        self.assertExit(self.on_host(a, probe), DEGRADED)
        self.assertExit(self.eidolon("resize", "one", "--memory", 300), FAILED, "host is drained")
        self.assertEqual([self.running("one"), self.running("two")], [[2, 3]] * 2)
        self.assertIn("stopped already", self.done("host", "drain", a.address))

        self.assertEqual(self.done("host", "resume", a.address).count("node 1 is ready"), 2)
        self.assertExit(self.on_host(a, probe), OK)
        for connection in connections:
            self.assertEchoes(connection)

    def test_of_two_workstations_only_one_drains_and_a_blank_node_is_not_ready(self):
        connection, = self.start_clusters("one")
        _, b, c = self.hosts
        self.done("node", "manage", "one", 1, "agent lease 3")  # as a drain of c begins
        self.assertExit(self.eidolon("host", "drain", b.address), FAILED, "is being drained")
        self.done("node", "manage", "one", 1, "agent release 3")

        shutil.copytree(self.place / "one", self.place / "other",
                        ignore=shutil.ignore_patterns("*.sock", "control", "lock", "network"))
        first = self.environment
        second = self.environment = first | {"XDG_STATE_HOME": str(self.place / "other-state")}
        self.wait_state("other")
        drains = []
        for self.environment, host in (first, b), (second, c):
            drains.append(self.spawn("host", "drain", host.address))
        said = "".join(drain.communicate()[0] for drain in drains)
        self.assertEqual(sorted(drain.returncode for drain in drains), [OK, FAILED], said)
        self.assertIn("nothing was changed", said)

        node, host = (2, b) if drains[0].returncode == OK else (3, c)
        probe = "eidolon node ready /var/lib/eidolon/* --wait "
        self.done("node", "lose-disk", "one", node)
        self.done("node", "start", "one", node)
        host.pull_cable()
        self.assertExit(self.on_host(host, probe + "10"), DEGRADED)
        host.push_cable()
        self.assertExit(self.on_host(host, probe + str(START_S)), OK)
        self.done("node", "kill", "one", 1)  # the quorum now rests on the new disk
        self.assertEchoes(connection)
