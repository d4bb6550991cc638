"""A world with a server at port 8000, and a neighbour whose segments the test makes itself."""

import unittest

import system_files
from puppet import PuppetWorld
from wire import Tap, segment_of, tcp_frame
from world import DEADLINE_S

WORLD, PEER = "10.0.2.15", "10.0.2.77"
CLOSED_PORT = 9
HELPERS = """
import ctypes, fcntl, resource, time
def pair(address='127.0.0.1'):
    client = socket()
    client.connect((address, 8000))
    return client, server.accept()[0]
def udp(address='127.0.0.1'):
    made = socket(AF_INET, SOCK_DGRAM)
    made.bind((address, 0))
    return made
def sysctl(name, value):
    with open('/proc/sys/net/' + name, 'wb', 0) as file:
        file.write(str(value).encode())
def exchange(a, b):
    a.send(b'?'); b.recv(1); b.send(b'!')
    return a.recv(1)
def fill(client):
    sent = 0
    try:
        while True:
            sent += client.send(bytes(65536), MSG_DONTWAIT)
    except BlockingIOError:
        return sent
def unshare():
    CLONE_NEWNET, SIOCSIFFLAGS, IFF_UP = 0x40000000, 0x8914, 1
    assert ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0
    fcntl.ioctl(socket(), SIOCSIFFLAGS, struct.pack('16sh22x', b'lo', IFF_UP))
resource.setrlimit(resource.RLIMIT_NOFILE, (30000, 30000))
server = create_server(('', 8000))
"""


class NetworkTest(unittest.TestCase):
    MEMORY_MIB = 192

    def setUp(self):
        self.world = PuppetWorld(system_files.python("ctypes", "fcntl", "resource"),
                                 memory_mib=self.MEMORY_MIB)
        self.addCleanup(self.world.stop)
        self.do = self.world.do
        self.tap = Tap(self.world.neighbour_path, PEER)
        self.addCleanup(self.tap.close)
        self.mac = self.tap.resolve(WORLD)
        self.assertIsNone(self.do(HELPERS))

    def sysctl(self, directory, **values):
        for name, value in values.items():
            self.assertIsNone(self.do(f"sysctl('{directory}/{name}', {value!r})"), name)

    def send(self, source_port, port, *segment, **more):
        source, target = (self.tap.mac, PEER, source_port), (self.mac, WORLD, port)
        self.tap.send(tcp_frame(source, target, *segment, **more))

    def segments(self):
        """All that the world has sent, up to its answer to a SYN that is sent now."""
        self.send(CLOSED_PORT, CLOSED_PORT, 0, 0, Tap.SYN)
        found = []
        while not found or found[-1].source_port != CLOSED_PORT:
            if segment := segment_of(self.tap.receive(DEADLINE_S)):
                found.append(segment)
        return found[:-1]

    def connect(self, source_port, port=8000, **more):
        """Returns the world's SYN. The neighbour's data begins at sequence number 1."""
        self.send(source_port, port, 0, 0, Tap.SYN, **more)
        syn = next(one for one in self.segments() if one.destination_port == source_port)
        self.send(source_port, port, 1, syn.sequence + 1, Tap.ACK)
        return syn

    def forward(self, ms):
        self.world.command(f"forward {ms}")
        self.world.rest()

    def pass_seconds(self, seconds):
        for _ in range(2 * seconds):
            self.forward(500)
