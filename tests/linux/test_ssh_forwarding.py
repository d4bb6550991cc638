"""Remote port forwards and agent forwarding (objects/world/login/ssh_listeners.h)."""

import os
import socket
import subprocess
import tempfile
from concurrent import futures

import ssh_clients
import test_live_update
import world
from ssh_world import SshTest


class Forwarding(test_live_update.Renewing, SshTest):
    more_programs = ("/bin/bash", "/usr/bin/ssh-add")

    def setUp(self):
        self.server = socket.create_server(("127.0.0.1", 0), backlog=64)
        self.addCleanup(self.server.close)
        self.server.settimeout(world.DEADLINE_S)
        self.target = f"127.0.0.1:{self.server.getsockname()[1]}"
        self.agent_path = os.path.join(tempfile.mkdtemp(dir=self.folder), "agent")

    def options(self, key=None):
        return [f"-oIdentityAgent={self.agent_path}", *super().options(key)]

    def start(self, *command):
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   bufsize=0)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def shell(self, *words):
        process = self.start("ssh", *self.options(), *words, "ann@w", "bash 2>&1")
        self.assertEqual(self.ask(process, "echo ready"), "ready")
        return process

    def ask(self, shell, line):
        shell.stdin.write(f"{line}\n".encode())
        return shell.stdout.readline().decode().strip()

    def accept(self):
        peer = self.server.accept()[0]
        self.addCleanup(peer.close)
        peer.settimeout(world.DEADLINE_S)
        return peer

    def start_agent(self):
        """It has the key `other`."""
        self.start("ssh-agent", "-D", "-a", self.agent_path).stdout.readline()
        subprocess.run(["ssh-add", "-q", self.other], check=True,
                       env={**os.environ, "SSH_AUTH_SOCK": self.agent_path})

    def listens(self, address, user="ann", key=None):
        return self.ssh("-oExitOnForwardFailure=yes", "-R", f"{address}:{self.target}",
                        f"{user}@w", ":", key=key).returncode == 0

    def test_both_survive_new_code_and_end_with_the_connection(self):
        self.start_agent()
        shell = self.shell("-R", f"*:4096:{self.target}", "-A")
        self.assertRegex(self.as_root("cat /proc/net/tcp"), r" 0100007F:1000 \S+ 0A .* 1000 ")
        self.assertEqual(self.ask(shell, "exec 3<>/dev/tcp/127.0.0.1/4096; echo $?"), "0")
        before = self.accept()
        self.world.pass_time(self.world.is_idle, "idle forwards need no timer")
        self.assert_state_points_to_no_code()
        self.assertEqual(self.ask(shell, "exec 4<>/dev/tcp/::1/4096; echo $?"), "0")
        before.sendall(b"old\n")
        self.accept().sendall(b"new\n")
        self.assertEqual(self.ask(shell, "read a <&3; read b <&4; echo $a $b"), "old new")
        self.assertIn(ssh_clients.public_text(self.other), self.ask(shell, "ssh-add -L"))
        path = self.ask(shell, "echo $SSH_AUTH_SOCK")
        self.assertIn(b"Permission denied",
                      self.ssh("bob@w", f"SSH_AUTH_SOCK={path} ssh-add -L").stderr)
        self.assertFalse(self.listens(4096))
        shell.kill()
        world.wait_until(lambda: self.as_root("echo /tmp/ssh-*") == "/tmp/ssh-*\n", "it is removed")
        self.assertTrue(self.listens(4096))

    def test_all_data_arrives_after_the_other_direction_has_ended(self):
        self.shell("-R", f"4001:{self.target}")
        data = os.urandom(500000)
        with futures.ThreadPoolExecutor() as pool:
            client = pool.submit(self.ssh, "-W", "localhost:4001", "ann@w", said=data)
            with self.accept() as peer, peer.makefile("rb") as stream:
                peer.sendall(stream.read())
            self.assertEqual(client.result().stdout, data)
            local = f"{self.agent_path}.local"
            self.shell("-L", f"{local}:localhost:4001")
            with socket.socket(socket.AF_UNIX) as sender:
                sender.settimeout(world.DEADLINE_S)
                sender.connect(local)
                with self.accept() as peer, peer.makefile("rb") as stream:
                    peer.shutdown(socket.SHUT_WR)
                    self.assertEqual(sender.recv(1), b"")
                    received = pool.submit(stream.read)
                    sender.sendall(data)
                    sender.close()
                    self.assertEqual(received.result(), data)

    def test_more_connections_than_channels_wait_their_turn(self):
        shell = self.shell("-R", f"4002:{self.target}")
        self.ask(shell, "for i in {1..40}; do printf x >/dev/tcp/127.0.0.1/4002; done; echo")
        for _ in range(40):
            with self.accept() as peer:
                self.assertEqual(peer.recv(1), b"x")

    def test_a_port_is_chosen_and_cancelled_and_a_refused_connection_ends(self):
        control = os.path.join(self.folder, "control")
        shell = self.shell("-qM", "-S", control)
        nobody = os.path.join(self.folder, "nobody")
        port = int(self.ssh("-S", control, "-O", "forward", "-R", f"0:{nobody}", "w").stdout)
        self.assertEqual(self.ask(shell, f"cat </dev/tcp/127.0.0.1/{port}; echo $?"), "0")
        for verb in ("forward", "cancel"):
            self.ssh("-S", control, "-O", verb, "-R", f"4003:{nobody}", "w").check_returncode()
        self.assertIn("refused", self.ask(shell, "cat </dev/tcp/127.0.0.1/4003; echo"))

    def test_privileged_ports_are_for_root(self):
        self.assertEqual([self.listens(80), self.listens(80, "root"), self.listens(22, "root")],
                         [False, True, False])

    def test_options_of_a_key_restrict_forwards(self):
        self.allow_ann('permitlisten="4004",command=":",permitlisten="[::1]:*",'
                       'permitopen="localhost:22"')
        self.assertEqual([self.listens(address, key=self.other)
                          for address in (4004, 4005, "[::1]:4005", "[::1]:7080")],
                         [True, False, True, False])
        for host, said in (("localhost", b"SSH-2.0"), ("127.0.0.1", b"")):
            result = self.ssh("-W", f"{host}:22", "ann@w", key=self.other, said=b"x\n")
            self.assertEqual(result.stdout[:7], said)
        self.allow_ann("no-port-forwarding")
        self.assertFalse(self.listens(4004, key=self.other))

    def test_options_of_a_key_restrict_the_agent(self):
        self.start_agent()
        for options, status in (("restrict", 2), ("no-agent-forwarding", 2),
                                ("restrict,agent-forwarding", 0)):
            self.allow_ann(options)
            self.assertEqual(self.ssh("-A", "ann@w", "ssh-add -l", key=self.other).returncode,
                             status, options)
