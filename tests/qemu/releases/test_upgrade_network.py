"""A running world of 0.8.5 whose network is at its limits gets today's by `upgrade`."""

import compat
from lab import TestCase
from sets import release

PROGRAM = """
import os, resource, socket
def pair(address="127.0.0.1"):
    client = socket.socket()
    client.connect((address, 8000))
    return client, server.accept()[0]
def works(a, b):
    return a.send(b"?") and b.recv(1) == b"?"
def fill(client):
    sent = 0
    try:
        while True:
            sent += client.send(bytes(65536), socket.MSG_DONTWAIT)
    except BlockingIOError:
        return sent
resource.setrlimit(resource.RLIMIT_NOFILE, (20000, 20000))
os.seteuid(1000)
server = socket.create_server(("", 8000))
old = [pair(f"127.0.0.{n}") for n in range(1, 15)]
stuck = [pair() for _ in range(200)]
sent = [fill(a) for a, _ in stuck]
input(f"the last one has sent {sent[-1]}\\n")
assert all(works(*one) for one in old)
new = [pair(f"127.1.{n // 256}.{n % 256}") for n in range(3000)]
assert all(works(*one) for one in new[::10])
assert len(stuck[0][1].recv(sent[0], socket.MSG_WAITALL)) == sent[0]
os.seteuid(0)
with open("/proc/sys/net/ipv4/tcp_keepalive_time", "w") as file:
    file.write("600")
print(old[0][0].getsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE))
"""


@release
@compat.needs_compat
class UpgradeNetwork(TestCase):
    def test_open_connections_continue_and_the_limits_are_gone(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=compat.RELEASE_0_8_5)
        program = compat.Program(cluster.old, PROGRAM)
        self.assertEqual(program.read_line(cluster.old), "the last one has sent 0")
        cluster.command("upgrade", timeout_s=600)
        program.press_enter(cluster)
        self.assertEqual(program.read_line(cluster), "600")
