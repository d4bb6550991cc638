"""IPv6 between a world on hosts and Linux itself as its client, its server and its router."""

import os
import select
import socket
import struct
import subprocess
import unittest

import lab
import system_files
import test_hosts
from processes import read_line, wait_for
from sets import release

PREFIX = "2001:db8:31::"
# Says its address of IPv6 when it has one, then back what comes there: a datagram, and a stream.
ECHO = """from socket import *
import time
s, u = create_server(("::", 80), family=AF_INET6), socket(AF_INET6, SOCK_DGRAM)
u.bind(("::", 80))
while socket(AF_INET6, SOCK_DGRAM).connect_ex(("2001:db8:31::1", 9)):
    time.sleep(0.05)
print(create_connection(("2001:db8:31::1", 80)).getsockname()[0], flush=True)
u.sendto(*u.recvfrom(9999))
c = s.accept()[0]
while data := c.recv(9999):
    c.sendall(data)
"""


@release
@unittest.skipUnless(os.path.exists("/proc/sys/net/ipv6"), "this machine has no IPv6")
class Ipv6OnHosts(test_hosts.Hosts):
    MTU = 1400
    OPTIONS = ("--node-macs-only",)  # so the world has another hardware address after a takeover

    def make(self):
        system = os.path.join(self.place, "system.tar")
        files = system_files.programs("/bin/sh", "/usr/bin/cat")
        files.update(system_files.python("socket", "encodings.idna"))
        with open(system, "wb") as file:
            file.write(system_files.archive({**files, "/echo.py": ECHO.encode()}))
        result = lab.eidolon("create", self.directory, "--system", system, "--world-memory", 256,
                             *self.place_of_world())
        self.assertExit(result, lab.OK)

    def command(self, *words, **options):
        return self.client.run(lab.EIDOLON, words[0], self.directory, *words[1:], **options)

    def client_socket(self, *kind):
        made = self.client.inside(lambda: socket.socket(socket.AF_INET6, *kind))
        self.addCleanup(made.close)
        made.settimeout(120)
        return made

    def advertise(self):
        """The client is a router, too."""
        router = self.client_socket(socket.SOCK_RAW, socket.IPPROTO_ICMPV6)
        router.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
        router.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_LOOP, 0)
        link = self.client.inside(lambda: socket.if_nametoindex("eth0"))
        router.bind(("fe80::1", 0, 0, link))
        message = struct.pack("!B3xBxH8x4BII4x", 134, 64, 1800, 3, 4, 64, 0xC0, 86400, 14400)
        router.sendto(message + socket.inet_pton(socket.AF_INET6, PREFIX), ("ff02::1", 0, 0, link))

    def test_a_connection_over_ipv6_goes_on_when_a_host_dies(self):
        self.wait_state("ok")
        self.assertExit(self.command("shell", "--", "/bin/sh", "-c", ":"), lab.OK)
        for address in "fe80::1", PREFIX + "1":
            self.client.ip("address", "add", address + "/64", "dev", "eth0", "nodad")
        listener = self.client_socket()
        listener.bind(("::", 80))
        listener.listen()
        self.advertise()
        server = subprocess.Popen(
            self.client.command(lab.EIDOLON, "shell", self.directory, "--", "python3", "/echo.py"),
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(server.communicate)
        self.addCleanup(server.kill)
        wait_for(server, lambda: select.select([listener], [], [], 0)[0], "the world connects")
        caller, (world, *_) = listener.accept()
        caller.close()
        self.assertEqual(read_line(server), world + "\n")
        data = os.urandom(5000)
        datagrams, connection = self.client_socket(socket.SOCK_DGRAM), self.client_socket()
        datagrams.sendto(data, (world, 80))
        self.assertEqual(datagrams.recv(9999), data)
        connection.connect((world, 80))
        with connection.makefile("rb") as answers:
            for dies in False, True:
                if dies:
                    self.hosts[self.status()["worlds"][0]["host"] - 1].die()
                connection.sendall(data)
                self.assertEqual(answers.read(len(data)), data)
