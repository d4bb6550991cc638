"""Sockets of a world's programs with what is outside: many clients, a takeover, IPv6."""

import os
import socket
import unittest

from compared import raise_file_limit
from linux_world import PROGRAMS, LinuxWorld
from sets import slow
from world import DEADLINE_S

PORT = 7777
NOT_READ = 400
PROMISED = 240  # windows of 44 buffers, of which there are 8,192
WINDOW_BYTES = 44 * 1460
CLIENTS = 1000  # of the 4,096 that a world has room for (objects/core/world_bounds.h)

# What Linux says; not each machine that runs this has IPv6.
IPV6 = """\
V6ONLY: 0
bind: 0
getsockname: 0
it is: ::, 28 bytes
listen: 0
connect: 0
came from: ::ffff:127.0.0.1, 28 bytes
getsockname: 0
to: ::ffff:127.0.0.1, 28 bytes
connect: 0
came from: ::1, 28 bytes
getsockname: 0
to: ::1, 28 bytes
V6ONLY: 0
bind: 0
getsockname: 0
it is: ::, 28 bytes
listen: 0
connect: -1, Connection refused
connect: 0
came from: ::1, 28 bytes
getsockname: 0
to: ::1, 28 bytes
V6ONLY: 0
bind: 0
getsockname: 0
it is: ::, 28 bytes
connect: 0
connect: 0
send: 4
recvfrom: 4
four: ::ffff:127.0.0.1, 28 bytes
answer: 3
recv: 3
send: 3
recvfrom: 3
six: ::1, 28 bytes
"""


class Sockets(unittest.TestCase):
    maxDiff = None

    def start(self, program, ports=()):
        raise_file_limit()  # for the clients here, and for their other ends in world_run
        self.world = LinuxWorld({"/tests/" + program: os.path.join(PROGRAMS, program)}, ports=ports)
        self.addCleanup(self.world.stop)

    def start_server(self, port=PORT, how=""):
        server = self.world.start(f"/tests/echo_server {port} {how}".strip())
        self.addCleanup(server.close)
        server.expect("listens\n")
        return server

    def client(self, port=PORT):
        client = self.world.connect(port)
        self.addCleanup(client.close)
        return client

    def test_sockets_of_ipv6_take_clients_of_ipv4(self):
        self.start("ipv6")
        self.assertEqual(self.world.run("/tests/ipv6"), IPV6)

    def test_a_thousand_clients_are_served_at_once(self):
        self.start("echo_server", ports=(PORT,))
        server = self.start_server()
        clients = []
        for _ in range(CLIENTS):
            client = socket.create_connection(("127.0.0.1", self.world.forwards[PORT]), DEADLINE_S)
            self.addCleanup(client.close)
            clients.append(client)
        for turn in range(2):
            said = [f"{turn}: {number}\n".encode() for number in range(CLIENTS)]
            for client, line in zip(clients, said):
                client.sendall(line)
            for client, line in zip(clients, said):
                self.assertEqual(client.recv(len(line), socket.MSG_WAITALL), line)
        self.assertEqual(server.nothing_comes(0), b"")  # it has told no errors

    @slow
    def test_a_program_that_does_not_read_leaves_room_for_others(self):
        self.start("echo_server", ports=(PORT, PORT + 1))
        self.start_server()
        self.start_server(PORT + 1)
        # The server waits for the first one to take its answer, and reads no other.
        for _ in range(NOT_READ):
            client = self.client()
            client.socket.setblocking(False)
            try:
                while True:
                    client.socket.send(bytes(65536))
            except BlockingIOError:
                pass
        for _ in range(20):
            client = self.client(PORT + 1)
            client.send(b"x" * 20000 + b"\n")
            client.expect("x{20000}\n")

    def test_connections_that_began_while_all_was_free_leave_room_for_one_that_is_read(self):
        """Each was promised a whole window, and together they fill more than there is."""
        self.start("echo_server", ports=(PORT, PORT + 1))
        self.start_server(PORT, "deaf")
        self.start_server(PORT + 1)
        clients = [self.client() for _ in range(PROMISED)]
        self.world.rest()
        for client in clients:
            client.send(bytes(WINDOW_BYTES))
            self.world.rest()
        client = self.client(PORT + 1)
        client.send(b"x" * 20000 + b"\n")
        client.expect("x{20000}\n")

    def test_a_connection_goes_on_after_a_takeover(self):
        self.start("echo_server", ports=(PORT,))
        self.start_server()
        client = self.client()
        for number in range(5):
            self.world.command("hold")
            client.send(f"{number}\n")
            self.world.rest(held=1)
            self.world.command("drop")  # what the old host had said last is lost
            self.world.command("release")
            self.world.command("resume")
            client.expect(f"{number}\n")
