"""A running world of 0.14.1, in which one user has filled tables, shares them after `upgrade`."""

import compat
import earlier_releases
from lab import TestCase
from sets import slow

TAKERS = """
import ctypes, os, resource, socket
libc = ctypes.CDLL(None, use_errno=True)
def checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), "refused")
def udp():
    made = socket.socket(type=socket.SOCK_DGRAM)
    made.bind(("127.0.0.1", 0))
    return made
takers = {"udp": udp, "listeners": lambda: socket.create_server(("127.0.0.1", 0)),
          "inotify": lambda: checked(libc.inotify_init()),
          "timers": lambda: checked(libc.timer_create(1, None, ctypes.create_string_buffer(8)))}
held = {name: [] for name in takers}
def fill(most=20000):
    for name, take in takers.items():
        try:
            while len(held[name]) < most:
                held[name].append(take())
        except OSError:
            pass
    return " ".join(str(len(entries)) for entries in held.values())
resource.setrlimit(resource.RLIMIT_NOFILE, (20000, 20000))
"""
BOB = TAKERS + "os.setuid(1001); print(fill(20))"
ANN = TAKERS + """
os.setuid(1000)
client = socket.create_connection((first := takers["listeners"]()).getsockname())
server = first.accept()[0]
input(fill() + "\\n")
input(fill() + "\\n")
assert client.send(b"?") and server.recv(1) == b"?"
for old, new in (0, -1), (-1, 0):
    held["udp"][old].sendto(b"!", held["udp"][new].getsockname())
    assert held["udp"][new].recv(1) == b"!"
held["udp"].clear()
for listener in held["listeners"][0], held["listeners"][-1]:
    with socket.create_connection(listener.getsockname()):
        listener.accept()[0].close()
del listener, held["listeners"][:]
print(fill())
"""


@slow
@earlier_releases.needs(compat.RELEASE_0_14_1)
class UpgradeTables(TestCase):
    def test_what_a_user_holds_stays_and_counts_and_others_get_room(self):
        def bob(command):
            return command("shell", "--", "python3", "-c", BOB).split()

        def ann_holds(world):
            return [int(count) for count in ann.read_line(world).split()]

        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=compat.RELEASE_0_14_1)
        ann = compat.Program(cluster.old, ANN)
        self.assertLess(max(ann_holds(cluster.old)[:2]), 1000)
        self.assertEqual(bob(cluster.old.command), ["0"] * 4)

        cluster.command("upgrade", timeout_s=600)
        self.assertEqual(bob(cluster.command), ["20"] * 4)
        ann.press_enter(cluster)
        grown = ann_holds(cluster)
        for count, half in zip(grown, (3584, 3584, 128, 3584), strict=True):
            self.assertAlmostEqual(count, half, delta=4)
        self.assertEqual(bob(cluster.command), ["20"] * 4)
        ann.press_enter(cluster)
        self.assertEqual(ann_holds(cluster), grown)
