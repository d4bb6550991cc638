"""The command at the machine that made a cluster on hosts (test_hosts.py): all works as on one
machine, and a host that does not answer is named."""

import json
import os
import pathlib
import signal
import socket

import lab
from follower import Follower
from lab import EIDOLON, wait_until
from sets import release, slow
from test_hosts import Hosts as HostsOfTest


class OnHosts(HostsOfTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(self.end_background)

    def eidolon(self, *words, **options):
        return self.client.run(EIDOLON, *words, **options)

    def done(self, *words, **options):
        result = self.eidolon(*words, **options)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def status(self):
        return json.loads(self.eidolon("status", self.directory, "-o", "json", "--passive").stdout)

    def wait_state(self, state):
        return wait_until(lambda: self.status()["state"] == state, f"the cluster is {state}", 60)

    def background(self):
        """Its process, from DIR/switch.pid; None: there is none."""
        try:
            with open(os.path.join(self.directory, "switch.pid")) as file:
                return int(file.read().split()[0])
        except FileNotFoundError:
            return None

    def end_background(self):
        pid = self.background()
        if pid is not None and os.path.exists(f"/proc/{pid}"):
            os.kill(pid, signal.SIGTERM)
            wait_until(lambda: not os.path.exists(f"/proc/{pid}"), "the background process ends")

    def ssh_below(self):
        """The one ssh of the background process."""
        with open(f"/proc/{self.background()}/task/{self.background()}/children") as file:
            return [int(pid) for pid in file.read().split()]

    def text_of(self, value):
        return self.done("exec", self.directory, value).strip()


@slow
class Requests(lab.Shared, OnHosts):
    def test_all_that_asks_the_world_works(self):
        self.wait_state("ok")
        self.assertEqual(self.text_of("root.x = 'kept'; print(6 * 7)"), "42")
        program = os.path.join(self.folder(), "program.py")
        with open(program, "w") as file:
            file.write("import sys; print(sys.argv[1:])")
        self.assertEqual(self.done("run", self.directory, program, "a", "b").strip(), "['a', 'b']")
        much = os.path.join(self.place, "much")
        with open(much, "w") as file:
            file.write("0123456789" * 50000)
        self.done("put", self.directory, much)
        self.done("get", self.directory, "much", f"{much}.back")
        with open(much) as one, open(f"{much}.back") as other:
            self.assertEqual(one.read(), other.read())
        self.assertIn("main", self.done("session", "list", self.directory))
        self.assertEqual(self.done("ssh", self.directory, "--", "print(root.x)").strip(), "kept")

    def test_what_needs_the_switch_says_that_there_is_none(self):
        self.wait_state("ok")  # the clean-up would miss a node that an agent is just starting
        for words in (["fault", "isolate", "1"], ["capture", "x.pcap"], ["port"]):
            words.insert(1 if words[0] != "fault" else 2, self.directory)
            result = self.eidolon(*words, cwd=self.place)
            self.assertEqual(result.returncode, lab.FAILED)
            self.assertIn("hosts", result.stderr)


@slow
class Command(OnHosts):
    def moved(self, node):
        """Move the world there. On a busy machine the others may take it back at once."""
        result = self.eidolon("move", self.directory, node)
        self.assertIn(f"node {node}", result.stdout + result.stderr)
        return result.returncode == 0

    def follow_a_rotation(self, node):
        host = self.hosts[node - 1]
        log = pathlib.Path(self.files(host), self.node(host), "node.log")
        follower = Follower(self, "log", self.directory, node, "-f",
                            program=self.client.command(EIDOLON))
        follower.expect(before := log.read_text())
        log.with_suffix(".log.1").write_text(before + "unread\n")
        log.write_text("rotated\n")
        follower.expect("rotated\n")
        self.assertEqual(follower.text(), before + "unread\nrotated\n")
        self.assertEqual(follower.end(signal.SIGTERM), -signal.SIGTERM)

    def look_on_hosts(self):
        """`status` on each host, in its node's folder, says what that node does."""
        for host in self.hosts:
            result = host.run(EIDOLON, "status", self.files(host))
            self.assertExit(result, lab.OK)
            self.assertIn(f"the world answers at {self.world}", result.stdout)
            does = "it runs the world" if host is self.host_of_world() else "it is a follower"
            self.assertIn(does, result.stdout)

    def test_nodes_are_moved_killed_started_and_asked(self):
        self.wait_state("ok")
        host = wait_until(lambda: self.status()["worlds"][0]["host"], "a node runs the world")
        other = host % 3 + 1
        wait_until(lambda: self.moved(other), f"the world is on node {other}")
        # `status` gives up early, and the first answer after a move runs untranslated code.
        self.assertEqual(self.text_of("1 + 1"), "2")
        self.look_on_hosts()
        self.assertIn("pong x", self.done("node", "manage", self.directory, host, "ping x"))
        self.done("node", "manage", self.directory, host, "--raw", input="garbage\n")
        self.assertIn(f"node {host} of 3", self.done("log", self.directory, host))
        self.done("node", "kill", self.directory, other)
        self.follow_a_rotation(other)
        node = wait_until(
            lambda: next(
                (n for n in self.status()["nodes"] if n["id"] == other and n["pid"] is None), None
            ),
            "the killed node is down",
        )
        self.assertIn("node kill", node["reason"])
        self.assertEqual(self.text_of("1 + 1"), "2")
        self.done("node", "start", self.directory, other)
        self.wait_state("ok")
        said = self.eidolon("node", "stop", self.directory, "leader")
        self.assertExit(said, lab.OK, "the leader is node")
        stopped, = (node["id"] for node in self.status()["nodes"] if node["pid"] is None)
        self.assertIn(f"the leader is node {stopped}", said.stderr)
        self.done("node", "start", self.directory, self.hosts[stopped - 1].address)
        self.wait_state("ok")

    def test_only_the_last_disk_with_the_world_is_kept_by_lose_disk(self):
        self.wait_state("ok")
        self.done("stop", self.directory)
        for node, host in enumerate(self.hosts, 1):
            self.done("node", "lose-disk", self.directory, node)
            kept = os.path.join(self.files(host), f"node{node}", "disk.img.erased")
            self.assertEqual(os.path.exists(kept), host is self.hosts[-1])


@release
class NotInstalled(OnHosts):
    def start(self, host, bundle=None):
        """No host has its node yet."""

    def environment_of_create(self):
        return lab.UNBORN

    def test_ssh_config_is_printed_before_any_node_answers(self):
        stanza = self.done("ssh", self.directory, "--config")
        self.assertIn("Host eidolon\n", stanza)
        self.assertIn(f"HostName {self.world}\n", stanza)


@release
class Absent(OnHosts):
    def test_host_that_does_not_answer_is_named_and_the_others_are_started_and_stopped(self):
        self.wait_state("ok")
        gone = self.hosts[1]
        gone.pull_cable()
        state = wait_until(
            lambda: next(
                (s for s in [self.status()] if s["state"] == "degraded" and s["worlds"][0]["host"]),
                None,
            ),
            "two hosts go on",
        )
        self.assertIn(gone.address, state["nodes"][1]["reason"])
        self.assertEqual(self.text_of("1 + 1"), "2")
        result = self.eidolon("stop", self.directory)
        self.assertEqual(result.returncode, lab.DEGRADED)
        self.assertIn(gone.address, result.stderr)
        self.assertEqual([n["pid"] is None for n in self.status()["nodes"]], [True] * 3)
        result = self.eidolon("start", self.directory)
        self.assertEqual(result.returncode, lab.DEGRADED)
        self.assertIn(gone.address, result.stderr)
        self.assertEqual(self.text_of("1 + 1"), "2")
        gone.push_cable()
        self.wait_state("ok")


@release
class NoAgents(OnHosts):
    """As where all nodes boot from media: they run, and no host has an agent that tells of them."""

    def setUp(self):
        super().setUp()
        self.wait_state("ok")
        for host in self.hosts:
            host.agent.kill()
            host.agent.wait()

    def look(self):
        """`status` as its user reads it."""
        return self.eidolon("status", self.directory)

    def test_world_is_asked_itself_and_all_that_needs_only_it_works(self):
        self.assertEqual(self.text_of("root.x = 'kept'; print(6 * 7)"), "42")
        self.assertEqual(self.done("ssh", self.directory, "--", "print(root.x)").strip(), "kept")
        status = wait_until(
            lambda: next((s for s in [self.status()] if s["worlds"][0]["host"]), None),
            "the world tells of the nodes",
        )
        self.assertEqual(status["state"], "degraded")
        self.assertEqual([node["state"] for node in status["nodes"]], ["up"] * 3)
        self.assertEqual(status["worlds"][0]["state"], "running")
        self.assertExit(self.look(), lab.DEGRADED)
        host = status["worlds"][0]["host"]
        gone = self.hosts[host % 3]
        gone.die()
        wait_until(
            lambda: self.status()["nodes"][host % 3]["state"] == "down", "the world misses the node"
        )
        self.assertEqual(self.text_of("root.x"), "'kept'")

    def test_what_needs_an_agent_says_so_at_once(self):
        saved, secret = os.path.join(self.place, "saved"), os.path.join(self.place, "secret")
        with open(secret, "w") as file:
            file.write("words\n")
        for words in (
            ["move", self.directory, "1"],
            ["upgrade", self.directory],
            ["backup", self.directory, saved, "--passphrase-file", secret],
        ):
            self.assertExit(self.eidolon(*words), lab.FAILED, "agent")
        self.assertFalse(os.path.exists(saved))

    def test_world_that_is_silent_too_leaves_the_nodes_unknown(self):
        for host in self.hosts[:2]:
            host.die()
        self.wait_state("no-quorum")
        result = self.look()
        self.assertExit(result, lab.NO_QUORUM)
        self.assertIn("unknown", result.stdout)
        self.assertIn(self.world, result.stdout)
        self.assertExit(self.eidolon("exec", self.directory, "1"), lab.NO_QUORUM, self.world)


@release
class WayIn(OnHosts):
    """Connections from 127.0.0.1 of the client's machine, all through one ssh."""

    SERVER = """
import socket, _thread
def echo(c):
    while True:
        data = c.recv(4096)
        if not data: break
        c.sendall(data)
    c.sendall(b'end'); c.close()
s = socket.socket(); s.bind(('0.0.0.0', 8080)); s.listen(4)
def serve():
    while True: _thread.start_new_thread(echo, (s.accept()[0],))
_thread.start_new_thread(serve, ())
"""

    def connect(self, port):
        where = self.done("forward", self.directory, port).strip().split(":")
        connection = self.client.inside(
            lambda: socket.create_connection((where[0], int(where[1])), timeout=60)
        )
        self.addCleanup(connection.close)
        return connection

    def echo(self, connection, text):
        connection.sendall(text)
        back = b""
        while len(back) < len(text):
            piece = connection.recv(65536)
            self.assertTrue(piece, "the connection ended")
            back += piece
        self.assertEqual(back, text)

    def start_server(self):
        self.wait_state("ok")
        self.done("exec", self.directory, self.SERVER)

    def test_connection_goes_on_when_a_host_dies_and_each_way_ends_by_itself(self):
        self.start_server()
        connection = self.connect(8080)
        self.echo(connection, b"before")
        self.host_of_world().die()
        self.echo(connection, b"behind" * 10000)
        connection.shutdown(socket.SHUT_WR)
        self.assertEqual(connection.recv(100), b"end")
        self.assertEqual(connection.recv(100), b"")

    def test_port_where_nobody_listens_resets_its_client(self):
        self.start_server()
        with self.assertRaises(ConnectionResetError):
            self.connect(9999).recv(1)

    def test_broken_way_resets_its_clients_and_the_next_one_is_made(self):
        self.start_server()
        connection = self.connect(8080)
        self.echo(connection, b"before")
        (ssh,) = self.ssh_below()
        os.kill(ssh, signal.SIGKILL)
        with self.assertRaises(ConnectionResetError):
            connection.recv(1)
        self.echo(self.connect(8080), b"behind")
        self.assertNotEqual(self.ssh_below(), [ssh])

    def test_client_machine_with_another_address_comes_in_again(self):
        self.start_server()
        connection = self.connect(8080)
        self.echo(connection, b"before")
        device, old = self.client.device, self.client.address
        self.client.ip("address", "add", f"{self.network.address()}/24", "dev", device)
        self.client.ip("address", "del", f"{old}/24", "dev", device)
        if not self.client.ip("address", "show", "dev", device).count("inet "):
            self.client.ip("address", "add", f"{self.network.address()}/24", "dev", device)
        connection.sendall(b"into the void")
        with self.assertRaises(ConnectionResetError):
            connection.recv(1)
        self.echo(self.connect(8080), b"behind")

    def test_background_process_that_died_is_started_by_the_next_command(self):
        self.start_server()
        os.kill(self.background(), signal.SIGKILL)
        self.assertEqual(self.text_of("1 + 1"), "2")
        self.echo(self.connect(8080), b"behind")

    def test_terminal_other_users_are_refused(self):
        os.chmod(self.place, 0o755)
        port = self.done("forward", self.directory, 7000).strip().split(":")[1]
        other = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
        enter = f"exec 3<>/dev/tcp/127.0.0.1/{port}; cat <&3"
        self.assertIn("only the owner", self.client.run(*other, "bash", "-c", enter).stdout)
        control = os.path.join(self.directory, "ssh")
        self.assertNotEqual(self.client.run(*other, "ls", control).returncode, 0)
