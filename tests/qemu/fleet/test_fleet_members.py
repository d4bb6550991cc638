"""`node add`, `remove`, `replace` and `set` in a local cluster, under one connection."""

import os
import pathlib
import signal
import subprocess

import lab
from host_site import ECHO_PORT
from lab import FAILED, NOT_FOUND, OK, USAGE
from scenario import covers
from sets import release, slow


class Local(lab.TestCase):
    def setUp(self):
        self.plant = self.cluster(nodes=1, system="small", heartbeat=100, election_timeout=1500)
        self.directory = pathlib.Path(self.plant.directory)
        self.plant.command("shell", "--", "sh", "-c",
                           f"setsid nc -ll -p {ECHO_PORT} -e cat </dev/null >/dev/null 2>&1 & "
                           f"until nc 127.0.0.1 {ECHO_PORT} </dev/null; do sleep 0.1; done")
        self.client = self.connect(self.plant.forward(ECHO_PORT))
        self.assert_nodes([1])

    def assert_nodes(self, voters, spares=()):
        self.plant.wait_ok()
        roles = {node["id"]: node["wanted"] for node in self.plant.status()["nodes"]}
        self.assertEqual(roles, dict.fromkeys(voters, "voter") | dict.fromkeys(spares, "spare"))
        self.assertEqual(sorted(self.directory.glob("node*/disk.img*")),
                         [self.directory / f"node{node}/disk.img" for node in sorted(roles)])
        self.client.send(b"e")
        self.assertEqual(self.client.read_exactly(1), b"e")

    def pause_at(self, text, verb, *words):
        """Returns the command, stopped just after it has printed `text`."""
        process = self.enterContext(subprocess.Popen(
            [lab.EIDOLON, "node", verb, self.directory, *map(str, words)], text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        self.addCleanup(process.kill)
        output = ""
        while text not in output:
            line = process.stdout.readline()
            self.assertTrue(line, f"no `{text}` in: {output}")
            output += line
        process.send_signal(signal.SIGSTOP)
        return process

    def kill_at(self, *words):
        process = self.pause_at(*words)
        process.kill()
        self.assertEqual(process.wait(), -signal.SIGKILL)

    def memory_of(self, node):
        pid = next(each["pid"] for each in self.plant.status()["nodes"] if each["id"] == node)
        words = pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")
        return int(words[words.index("-m") + 1])


class Brief(Local):
    @covers("node add", "node remove", "node replace", "node set")
    def test_only_node_is_replaced_and_gets_a_spare(self):
        self.plant.command("history", "keep", "before")
        self.assertExit(self.plant.try_command("node", "replace", 1), OK, "keys rotate")
        self.assert_nodes([2])
        self.assertIn("nodes 2 name before", self.plant.command("node", "manage", 2, "moments"))

        self.assertExit(self.plant.try_command("node", "add"), USAGE, "not 2")
        self.plant.command("node", "add", "--spare", "--lead", "avoid", "--memory", 300)
        self.plant.command("node", "set", 2, "--lead", "prefer")
        self.assert_nodes([2], [1])
        self.assertEqual([each["lead"] for each in self.plant.status()["nodes"]],
                         ["avoid", "prefer"])
        self.assertEqual(self.memory_of(1), 300)

        self.assertExit(self.plant.try_command("node", "remove", 3), NOT_FOUND, "no node 3")
        self.assertExit(self.plant.try_command("node", "remove", 1, stdin=""), FAILED, "--yes")
        self.plant.command("node", "remove", 1, "--yes")
        self.assert_nodes([2])


@slow
class Interrupted(Local):
    @release
    def test_one_three_five_one_with_killed_commands_and_a_killed_leader(self):
        self.kill_at("node 3 joins", "add", "--count", 2)
        self.assertExit(self.plant.try_command("node", "add", "--spare"), FAILED, "unfinished")
        self.plant.command("node", "add", "--count", 2)
        self.assert_nodes([1, 2, 3])

        leader = self.plant.node(self.plant.host())
        adding = self.pause_at("node 5 joins", "add", "--count", 2)
        os.kill(leader["pid"], signal.SIGKILL)
        adding.send_signal(signal.SIGCONT)
        output, _ = adding.communicate(timeout=lab.START_S)
        self.assertEqual(adding.returncode, OK, output)

        self.kill_at("with a new key", "replace", leader["id"])
        self.plant.command("node", "replace", leader["id"])
        self.assert_nodes([1, 2, 3, 4, 5])
        self.plant.command("node", "replace", self.plant.host())
        self.assert_nodes([1, 2, 3, 4, 5])

        self.kill_at("node 1 is leaving", "remove", 1, 2, 3, 5, "--yes")
        self.plant.command("node", "remove", 1, 2, 3, 5, "--yes")
        self.assert_nodes([4])

    def generation(self):
        return self.plant.status()["roster"]["generation"]

    def leave_replacement_unfinished(self, node):
        """The new node has the old number, and is healthy."""
        self.plant.command("node", "kill", node)
        self.kill_at("with a new key", "replace", node)
        self.plant.try_command("node", "start", node)  # unless the command has
        lab.wait_until(lambda: self.plant.node(node)["state"] == "up", "the new node is up")

    @release
    def test_unfinished_replacement_is_continued_only_while_the_new_node_is_healthy(self):
        self.plant.command("node", "add", "--spare")
        self.leave_replacement_unfinished(2)
        before = self.generation()
        self.assertExit(self.plant.try_command("node", "replace", 2), OK, "continuing")
        self.assertEqual(self.generation(), before)

        self.leave_replacement_unfinished(2)
        before = self.generation()
        self.plant.command("node", "kill", 2)
        self.assertExit(self.plant.try_command("node", "replace", 2), OK, "with a new key")
        self.assertEqual(self.generation(), before + 1)
        self.assert_nodes([1], [2])

    def finish_despite_kills(self, verb, *words):
        """Each run lives a little longer than the last, until one has printed its result."""
        for attempt in range(30):
            result = subprocess.run(
                ["timeout", "--foreground", "-sKILL", f"{0.02 * 1.4 ** attempt:.3f}", lab.EIDOLON,
                 "node", verb, self.directory, *map(str, words)], capture_output=True, text=True)
            if "voters: " in result.stdout and not (self.directory / "node-change").exists():
                return
            self.assertExit(result, 128 + signal.SIGKILL)
        self.fail(result.stderr)

    def test_commands_that_are_killed_again_and_again_apply_once(self):
        self.finish_despite_kills("replace", 1)
        self.finish_despite_kills("add", "--spare")
        self.assert_nodes([2], [1])
        self.assertEqual(self.plant.status()["roster"]["generation"], 3 + 1)

    def test_add_that_cannot_finish_is_undone(self):
        result = lab.eidolon("node", "add", self.directory, "--count", 2,
                             environment={"EIDOLON_QEMU": "/bin/false"})
        self.assertExit(result, FAILED, f"node remove {self.directory} 2 3")
        self.plant.command("node", "remove", 2, 3, "--yes")
        self.assert_nodes([1])
        self.plant.command("node", "set", 1, "--memory", 300)
        self.assertEqual(self.memory_of(1), 300)
        self.assert_nodes([1])
