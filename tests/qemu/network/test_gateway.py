"""A connection that a world makes through a gateway never counts as the owner's at a terminal."""
import ctypes
import itertools
import os
import socket
import struct
import subprocess

import compat
import fakes
import lab
import wire
from lab import OK, wait_until
from privileges import needs_root
from sets import release, slow
from test_lab import kill_switch, switch_pid
from test_port_forward import GATEWAY_MAC, NOBODY, REFUSED, WORLD, answer_to
from wire import Tap

NO_WORLDS = b"eidolon: programs of a world may not use a cluster's terminal or desktop\r\n"
PROMPT = b"fake world\r\n>>> "
RESET = "reset"

source_ports = itertools.count(40000)


def port_of(address):
    return int(address.rpartition(":")[2])


def terminal_of(cluster):
    return port_of(cluster.forward(7000))


class GatewayCase(fakes.FakeTestCase):
    def first_words(self, cluster, port, address="10.77.0.2"):
        """What a program of the cluster's world gets first from that port: bytes, or RESET."""
        card = self.card(cluster, 1)
        source, target = (*WORLD, next(source_ports)), (GATEWAY_MAC, address, port)
        syn = wire.tcp_frame(source, target, 99, 0, Tap.SYN)
        answered = []

        def outcome():
            frame = card.receive(1)
            if frame is None and not answered:
                card.send(syn)
            segment = wire.segment_of(frame or b"")
            if not segment or segment.destination_port != source[2]:
                return None
            if segment.flags & Tap.SYN:
                answered.append(True)
                card.send(wire.tcp_frame(source, target, 100, segment.sequence + 1, Tap.ACK))
            return segment.payload or (RESET if segment.flags & (Tap.RST | Tap.FIN) else None)
        card.send(syn)
        words = wait_until(outcome, "the gateway answers", pause_s=0)
        card.close()
        return words

    def assert_owner_enters(self, cluster):
        for family, address in (socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::ffff:127.0.0.1"):
            with socket.socket(family) as client:
                client.settimeout(lab.DEADLINE_S)
                client.connect((address, terminal_of(cluster)))
                self.assertEqual(client.recv(len(PROMPT), socket.MSG_WAITALL), PROMPT)

    def assert_other_ports_are_open(self, cluster, other):
        """An ordinary server, and an ordinary forward of `other`."""
        with socket.create_server(("127.0.0.1", 0)) as server:
            program = "import socket; socket.socket(fileno=0).accept()[0].sendall(b'hello')"
            with subprocess.Popen(["python3", "-c", program], stdin=server) as process:
                self.addCleanup(process.kill)
                self.assertEqual(self.first_words(cluster, server.getsockname()[1]), b"hello")
        self.set_file(other, 1, "fake-ssh", "")
        self.assertEqual(self.first_words(cluster, port_of(other.forward(22))), b"SSH-2.0-fake\r\n")


class Gateway(GatewayCase):
    def test_a_world_is_refused_at_its_own_terminal_and_at_another_clusters(self):
        cluster, other = self.fake_cluster(nodes=1), self.fake_cluster(nodes=1)
        for target in cluster, other:
            for address in "10.77.0.2", "127.0.0.1":
                self.assertEqual(self.first_words(cluster, terminal_of(target), address), NO_WORLDS)
            self.assert_owner_enters(target)
        self.assert_other_ports_are_open(cluster, other)

    def test_a_world_is_refused_at_its_own_desktop_and_at_another_clusters(self):
        cluster, other = self.fake_cluster(nodes=1), self.fake_cluster(nodes=1)
        for target in cluster, other:
            self.assertEqual(self.first_words(cluster, port_of(target.forward(7080))), NO_WORLDS)

    def test_the_background_process_names_its_release(self):
        cluster = self.fake_cluster(nodes=1)
        release = lab.eidolon("--version").stdout.split()[1]
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(os.path.join(cluster.directory, "control.sock"))
            control.sendall(b"info\n")
            self.assertIn(f"\nrelease {release}\n".encode(), control.recv(4096))

    @slow
    @needs_root
    def test_without_sock_diag_clients_are_judged_as_with_it(self):
        cluster = self.fake_cluster(nodes=1)
        kill_switch(cluster)
        started = subprocess.run([lab.EIDOLON, "start", cluster.directory], capture_output=True,
                                 text=True, preexec_fn=deny_netlink)
        self.assertExit(started, OK)
        self.assert_owner_enters(cluster)
        self.assertEqual(answer_to(NOBODY, cluster.forward(7000), "bye"), REFUSED)
        self.assertEqual(self.first_words(cluster, terminal_of(cluster)), NO_WORLDS)
        self.assert_other_ports_are_open(cluster, cluster)
        with open(os.path.join(cluster.directory, "switch.log")) as log:
            self.assertIn("inet_diag", log.read())


def deny_netlink():
    """socket(AF_NETLINK, ...) fails from now on, in this process and its children (seccomp(2))."""
    load, jump_if_equal, give = 0x20, 0x15, 0x06
    socket_call, allow, no_protocol = 41, 0x7FFF0000, 0x50000 | 93
    program = [(load, 0, 0, 0), (jump_if_equal, 0, 3, socket_call),
               (load, 0, 0, 16), (jump_if_equal, 0, 1, socket.AF_NETLINK),
               (give, 0, 0, no_protocol), (give, 0, 0, allow)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *line) for line in program))
    prctl, number = ctypes.CDLL(None).prctl, ctypes.c_ulong
    no_new_privileges, set_seccomp, mode_filter = 38, 22, 2
    if (prctl(no_new_privileges, number(1), number(0), number(0), number(0)) != 0 or
            prctl(set_seccomp, number(mode_filter),
                  struct.pack("HP", len(program), ctypes.addressof(code))) != 0):
        raise OSError("no seccomp filter can be set")


@release
@compat.needs_compat
class OldBackground(GatewayCase):
    """Fake nodes beside the background process of 81bb865."""

    def old_cluster(self):
        cluster = self.fake_cluster(nodes=1, start=False)
        command = self.old_command = compat.released_command(self.folder())
        self.assertExit(subprocess.run([command, "start", cluster.directory], capture_output=True,
                                       text=True, env={**os.environ, **fakes.ENVIRONMENT}), OK)
        return cluster

    def test_the_world_of_an_old_cluster_is_refused_at_a_new_terminal(self):
        old, new = self.old_cluster(), self.fake_cluster(nodes=1)
        old.program = self.old_command
        self.addCleanup(delattr, old, "program")  # its file goes before the cluster
        self.assertEqual(self.first_words(old, terminal_of(old)), PROMPT, "the fault itself")
        self.assertEqual(self.first_words(old, terminal_of(new)), NO_WORLDS)
        self.assert_owner_enters(new)

    def test_upgrade_replaces_it(self):
        cluster = self.old_cluster()
        background = switch_pid(cluster)
        cluster.command("upgrade")
        self.assertNotEqual(switch_pid(cluster), background)
        self.assertEqual(self.first_words(cluster, terminal_of(cluster)), NO_WORLDS)
        self.assert_owner_enters(cluster)
