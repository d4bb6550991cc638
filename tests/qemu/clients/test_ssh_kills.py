"""A user's own ssh, whose connection goes on when the machine behind it dies (GATE)."""

import os
import signal
import subprocess
import tempfile
import time

import conversations
import ssh_clients
from lab import wait_until
from scenario import Scenario
from sets import release

IDLE_SECONDS = 15
LINES = 30000  # 10 MB: the client takes 2 MB ahead, and hosts are to die before the end
# What the client says of itself (-v) when a step of its way in is behind it.
STEPS = (
    "SSH2_MSG_KEXINIT sent",
    "expecting SSH2_MSG_KEX_ECDH_REPLY",
    "SSH2_MSG_NEWKEYS sent",
    "Offering public key",
)
# Asks an agent for its keys, at its own socket and through a remote forward, on all connections so
# far and on two new ones.
ASK_AGENT = r"""
import glob, socket
direct = socket.socket(socket.AF_UNIX)
direct.connect(*glob.glob('/tmp/ssh-*/agent'))
peers = [*globals().get('peers', []), direct, socket.create_connection(('127.0.0.1', 5400))]
for peer in peers:
    peer.sendall(b'\0\0\0\1\x0b')
    print(peer.recv(9, socket.MSG_WAITALL).hex())
"""
NO_KEYS = "000000050c00000000"


@release
class Ssh(Scenario):
    def setUp(self):
        super().setUp()
        with tempfile.NamedTemporaryFile("w", delete=False) as file:
            file.write(self.cluster.command("ssh", "main", "--config"))
        self.addCleanup(os.unlink, file.name)
        self.command = ["ssh", "-F", file.name]

    def kill_host(self):
        host = self.cluster.wait_host()
        self.cluster.kill(host)
        return host

    def restart(self, node):
        self.cluster.start_node(node)
        self.cluster.wait_ok()

    def terminal(self):
        terminal = ssh_clients.Terminal([*self.command, "eidolon"])
        self.addCleanup(terminal.close)
        terminal.expect(">>> ")
        return terminal

    def test_host_killed_while_a_user_types_every_key_arrives_once(self):
        terminal = self.terminal()
        for death in range(2):
            terminal.send("''.join(['")
            host = self.kill_host()
            for letter in "abcdefghijklmnopqrstuvwxyz":
                terminal.send(letter)
                time.sleep(0.02)  # as a quick typist
            terminal.send(f"', '{death}'])\r")
            terminal.expect(rf"\r\n'abcdefghijklmnopqrstuvwxyz{death}'\r\n>>> ")
            self.restart(host)
        self.assertIsNone(terminal.process.poll())

    def test_hosts_killed_amid_output_and_new_keys_every_byte_arrives_once(self):
        source = f"for i in range({LINES}): print(i, 'abcdefghijklmnopqrstuvwxyz' * 13)"
        right = "".join(f"{i} {'abcdefghijklmnopqrstuvwxyz' * 13}\n" for i in range(LINES)).encode()
        client = subprocess.Popen(
            [*self.command, "-o", "RekeyLimit=200K", "eidolon", source], stdout=subprocess.PIPE
        )
        self.addCleanup(client.wait)
        self.addCleanup(client.kill)
        received = b""
        for part in (1, 2):
            received += client.stdout.read(len(right) * part // 3 - len(received))
            host = self.kill_host()
            received += client.stdout.read(len(right) // 6)
            self.restart(host)
        received += client.stdout.read()
        client.stdout.close()
        self.assertEqual(client.wait(), 0)
        self.assertEqual(len(received), len(right))
        self.assertEqual(received, right)

    def test_host_killed_at_each_step_of_a_login_the_command_runs(self):
        for step in STEPS:
            with self.subTest(step):
                client = subprocess.Popen(
                    [*self.command, "-v", "eidolon", "6 * 7"],
                    stdout=subprocess.PIPE,
                    stderr=subprocess.PIPE,
                    text=True,
                )
                self.addCleanup(client.kill)
                said = ""
                while step not in said:
                    line = client.stderr.readline()
                    self.assertNotEqual(line, "", said)
                    said += line
                client.send_signal(signal.SIGSTOP)
                host = self.kill_host()
                self.cluster.wait_host(other_than=host)
                client.send_signal(signal.SIGCONT)
                output, errors = client.communicate(timeout=120)
                self.assertEqual((client.returncode, output), (0, "42\n"), said + errors)
                self.restart(host)

    def test_host_killed_remote_forward_and_agent_go_on(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        agent = os.path.join(folder.name, "agent")
        conversations.read_line(conversations.start(self, "ssh-agent", "-D", "-a", agent))
        client = conversations.start(self, "env", f"SSH_AUTH_SOCK={agent}", *self.command, "-A",
                                     "-R", f"5400:{agent}", "root@eidolon", "echo; cat")
        conversations.read_line(client)
        self.assertEqual(self.cluster.execute(ASK_AGENT).split(), [NO_KEYS] * 2)
        self.restart(self.kill_host())
        self.assertEqual(self.cluster.execute(ASK_AGENT).split(), [NO_KEYS] * 4)

    def progress(self):
        nodes = self.cluster.status()["nodes"]
        return [(node["commit_index"], node["worlds"][0]["epoch"]) for node in nodes]

    def test_idle_connections_nothing_moves(self):
        """IDLE: no epoch and no log entry."""
        terminals = [self.terminal() for _ in range(4)]

        def stands_still():
            before = self.progress()
            time.sleep(IDLE_SECONDS)
            return before == self.progress()

        wait_until(stands_still, "nothing moves for a while")
        for terminal in terminals:
            terminal.send("6 * 7\r")
            terminal.expect("42\r\n>>> ")
