"""The way in from 127.0.0.1: who may enter, and what clients and the world see of each other."""
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time

import fakes
import lab
import programs
import wire
from lab import wait_until
from privileges import needs_root
from scenario import Scenario
from sets import release, slow
from test_lab import kill_switch, switch_pid

NOBODY = 65534
WORLD = (b"\x02\xe1\xd0\0\0\x01", "10.77.0.100")
GATEWAY_MAC = b"\x52\x55\x0a\x4d\0\x02"
REFUSED = b"eidolon: only the owner of this cluster and root may use its terminal\r\n"

# Sends the second argument to the port that the first names, and prints what comes.
ENTER = 'exec 3<>"/dev/tcp/127.0.0.1/$0"; printf %s "$1" >&3; exec cat <&3'


def enter_as(user, address, text):
    """A process of `user`, which sends `text` to `address` and prints what comes."""
    arguments = ["bash", "-c", ENTER, address.rpartition(":")[2], text]
    return subprocess.Popen(arguments, user=user, group=user, extra_groups=[], cwd="/",
                            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)


def answer_to(user, address, text):
    """What `user` gets at `address` for `text`."""
    with enter_as(user, address, text) as client:
        return client.communicate(timeout=120)[0]


class Far:
    """The world's side of a connection, played by hand on a fake node's network card."""

    def __init__(self, card, port):
        self.card, self.port = card, port
        self.client_port = self.expected = None
        self.next = 5000

    def receive(self, what):
        """The next segment that is `what` (a function of it)."""
        end = time.monotonic() + lab.DEADLINE_S
        while time.monotonic() < end:
            segment = wire.segment_of(self.card.receive(1) or b"")
            if segment and segment.destination_port == self.port and what(segment):
                return segment
        raise lab.DeadlineError(f"not in {lab.DEADLINE_S} s: a segment comes")

    def receive_syn(self):
        syn = self.receive(lambda segment: segment.flags == wire.Tap.SYN)
        self.client_port, self.expected = syn.source_port, syn.sequence + 1
        return syn

    def send(self, flags, payload=b""):
        client = (GATEWAY_MAC, "10.77.0.2", self.client_port)
        self.card.send(wire.tcp_frame((*WORLD, self.port), client, self.next, self.expected, flags,
                                      payload))
        self.next += len(payload) + bool(flags & (wire.Tap.SYN | wire.Tap.FIN))

    def accept(self):
        self.receive_syn()
        self.send(wire.Tap.SYN | wire.Tap.ACK)
        self.receive(lambda segment: (segment.flags & wire.Tap.ACK and
                                      segment.acknowledge == self.next))

    def read(self, count):
        """So many bytes, each acknowledged, or all until the end if `count` is None."""
        data = b""
        while count is None or len(data) < count:
            segment = self.receive(lambda segment: (
                segment.sequence == self.expected and
                (segment.payload or segment.flags & wire.Tap.FIN)))
            data += segment.payload
            self.expected += len(segment.payload) + bool(segment.flags & wire.Tap.FIN)
            self.send(wire.Tap.ACK)
            if segment.flags & wire.Tap.FIN:
                break
        return data


@slow
@needs_root
class WhoMayEnter(fakes.FakeTestCase):
    def test_terminal_other_users_get_a_sentence(self):
        cluster = self.fake_cluster(nodes=1)
        terminal = cluster.forward(7000)
        self.assertIn(b"<bye>", answer_to(0, terminal, "bye"))
        self.assertEqual(answer_to(NOBODY, terminal, "bye"), REFUSED)
        with open(os.path.join(cluster.directory, "switch.log")) as log:
            self.assertIn(f"user {NOBODY} was refused", log.read())

    def test_terminal_the_folders_owner_enters(self):
        cluster = self.fake_cluster(nodes=1)
        os.chown(cluster.directory, NOBODY, -1)
        kill_switch(cluster)
        cluster.start()
        self.assertIn(b"<bye>", answer_to(NOBODY, cluster.forward(7000), "bye"))
        self.assertIn(b"<bye>", answer_to(0, cluster.forward(7000), "bye"), "root, too")
        self.assertEqual(answer_to(NOBODY - 1, cluster.forward(7000), "bye"), REFUSED)

    def test_terminal_whoever_left_before_he_was_seen_is_refused(self):
        """A socket that is gone looks like root's."""
        cluster = self.fake_cluster(nodes=1, world=False, start=False)
        self.assertExit(cluster.try_command("start", "--timeout", 1), lab.TIMED_OUT)
        card = self.card(cluster, 1)
        port = int(cluster.forward(7000).rpartition(":")[2])
        pid = switch_pid(cluster)
        os.kill(pid, signal.SIGSTOP)
        with socket.create_connection(("127.0.0.1", port)) as client:
            client.sendall(b"exec main 3\n1+1")
        os.kill(pid, signal.SIGCONT)
        with socket.create_connection(("127.0.0.1", port)) as client:
            syn = Far(card, 7000).receive_syn()
            self.assertEqual(syn.source_port, client.getsockname()[1], "who is still there")

    def test_a_programs_port_is_open_to_all(self):
        self.assert_open_to_all(8000)

    def test_the_desktops_port_is_open_to_all(self):
        self.assert_open_to_all(7080)

    def assert_open_to_all(self, port):
        cluster = self.fake_cluster(nodes=1)
        far = Far(self.card(cluster, 1), port)
        address = cluster.forward(port)
        with enter_as(NOBODY, address, "hello") as client:
            far.accept()
            self.assertEqual(far.read(5), b"hello")
            far.send(wire.Tap.FIN | wire.Tap.ACK, b"and good bye")
            self.assertEqual(client.stdout.read(), b"and good bye")


class Connections(fakes.FakeTestCase):
    """What goes over the cluster's network for a client of a forward."""

    def setUp(self):
        self.cluster = self.fake_cluster(nodes=1)
        self.far = Far(self.card(self.cluster, 1), 8000)
        self.port = int(self.cluster.forward(8000).rpartition(":")[2])

    def client(self):
        client = socket.create_connection(("127.0.0.1", self.port), timeout=lab.DEADLINE_S)
        self.addCleanup(client.close)
        return client

    def test_a_world_that_is_away_is_asked_again_and_again_and_sees_the_clients_own_port(self):
        client = self.client()
        for _ in range(20):
            self.assertEqual(self.far.receive_syn().source_port, client.getsockname()[1])

    def test_a_client_that_left_before_the_world_answered_was_never_there(self):
        client = self.client()
        client.sendall(b"an old request")
        self.far.receive_syn()
        client.close()
        self.far.send(wire.Tap.SYN | wire.Tap.ACK)
        answer = self.far.receive(lambda segment: segment.flags != wire.Tap.SYN)
        self.assertTrue(answer.flags & wire.Tap.RST)
        self.assertEqual(answer.payload, b"")

    def test_a_client_that_sent_all_and_waits_is_served(self):
        client = self.client()
        client.sendall(b"a request")
        client.shutdown(socket.SHUT_WR)
        self.far.accept()
        self.assertEqual(self.far.read(None), b"a request")
        self.far.send(wire.Tap.ACK | wire.Tap.PSH, b"an ")
        self.far.send(wire.Tap.FIN | wire.Tap.ACK, b"answer")
        self.assertEqual(client.makefile("rb").read(), b"an answer")

    def test_the_world_ends_its_side_first_and_still_listens(self):
        client = self.client()
        self.far.accept()
        self.far.send(wire.Tap.FIN | wire.Tap.ACK, b"no more from me")
        self.assertEqual(client.makefile("rb").read(), b"no more from me")
        client.sendall(b"but from me")
        self.assertEqual(self.far.read(11), b"but from me")
        client.close()
        self.assertEqual(self.far.read(None), b"")

    def test_a_reset_of_the_world_reaches_the_client_behind_what_was_sent(self):
        client = self.client()
        self.far.accept()
        self.far.send(wire.Tap.ACK | wire.Tap.PSH, b"half an ans")
        self.far.send(wire.Tap.RST | wire.Tap.ACK)
        self.assertEqual(client.recv(100, socket.MSG_WAITALL), b"half an ans")
        self.assertRaises(ConnectionResetError, client.recv, 1)

    def test_a_reset_of_the_client_reaches_the_world(self):
        client = self.client()
        self.far.accept()
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
        client.close()
        self.far.receive(lambda segment: segment.flags & wire.Tap.RST)

    def test_a_port_where_nobody_listens_resets_the_client(self):
        client = self.client()
        self.far.receive_syn()
        self.far.send(wire.Tap.RST | wire.Tap.ACK)
        self.assertRaises(ConnectionResetError, client.recv, 1)

    def test_a_world_that_does_not_read_holds_its_client_up(self):
        """The client can send a bounded number of bytes, all of which arrive in the end."""
        client = self.client()
        client.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 16384)
        self.far.accept()
        client.setblocking(False)
        sent = 0

        def full():
            nonlocal sent
            try:
                sent += client.send(bytes(65536))
            except BlockingIOError:
                return True
            return False
        wait_until(full, "the client is held up", pause_s=0)
        client.shutdown(socket.SHUT_WR)
        self.assertEqual(len(self.far.read(None)), sent)


@slow
@needs_root
class HangingDisk(fakes.FakeTestCase):
    def frozen_folder(self):
        """A folder on a disk of its own, and a function that lets that disk hang or go on."""
        parent = tempfile.mkdtemp(prefix="eidolon-disk-")
        self.addCleanup(shutil.rmtree, parent)
        image, folder = os.path.join(parent, "image"), os.path.join(parent, "folder")
        os.mkdir(folder)
        with open(image, "wb") as file:
            file.truncate(32 << 20)
        subprocess.run(["mkfs.ext4", "-q", image], check=True, timeout=60)
        subprocess.run(["mount", "-o", "loop", image, folder], check=True, timeout=60)
        self.addCleanup(subprocess.run, ["umount", "--lazy", folder], check=True, timeout=60)

        def hang(hangs):
            subprocess.run(["fsfreeze", "--freeze" if hangs else "--unfreeze", folder],
                           check=hangs, stderr=subprocess.DEVNULL, timeout=60)
        self.addCleanup(hang, False)
        return folder, hang

    def test_a_capture_whose_disk_hangs_holds_nobody_up(self):
        cluster = self.fake_cluster(nodes=1)
        folder, hang = self.frozen_folder()
        path = os.path.join(folder, "frames")
        cluster.command("capture", path)
        hang(True)
        for number in range(3):
            text = f"said {number} while it hung"
            self.assertEqual(cluster.command("exec", text), text)
        hang(False)
        cluster.command("capture", "--stop")
        with open(path, "rb") as file:
            self.assertIn(b"said 2 while it hung", file.read())


@release
class DuringTakeover(Scenario):
    PROGRAM = programs.ECHO + """
import socket, _thread
heard = []
listener = socket.socket()
listener.bind(("0.0.0.0", 8003))
listener.listen(20)

def serve_requests():
    while True:
        connection, peer = listener.accept()
        heard.append(connection.recv(100))
        connection.sendall(b"%s %d" % (peer[0].encode(), peer[1]))
        connection.close()

_thread.start_new_thread(serve_requests, ())
"""

    def test_a_connection_begun_while_nobody_hosts_is_answered_and_one_given_up_is_not(self):
        address = self.cluster.address(8003)
        host = self.cluster.wait_host()
        self.cluster.kill(host)
        clients = []
        for number in range(5):
            clients.append(socket.create_connection(address, timeout=lab.DEADLINE_S))
            clients[-1].sendall(b"%d" % number)
        with socket.create_connection(address) as impatient:
            impatient.sendall(b"given up")
        for client in clients:
            expected = b"10.77.0.2 %d" % client.getsockname()[1]
            self.assertEqual(client.makefile("rb").read(), expected, "its own port here")
            client.close()
        self.cluster.start_node(host)
        self.cluster.wait_ok()
        heard = self.cluster.evaluate("[one.decode() for one in heard]")
        self.assertEqual(sorted(heard), ["0", "1", "2", "3", "4"])
