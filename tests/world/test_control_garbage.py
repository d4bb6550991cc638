"""CPython's old garbage goes without a look at all objects at once, and before memory ends."""

from world import WorldTest

WATCHED = """
import gc
class Node:
    ended = 0
    def __init__(self, other=None): self.other = other or self
    def __del__(self): Node.ended += 1
def wholes(): return gc.get_stats()[2]["collections"]
def ring(count):
    first = last = Node()
    for _ in range(count - 1): last = Node(last)
    first.other = last
    return first
gc.collect()
before = wholes()
"""

LISTEN = """
import socket
def listen(port): return socket.create_server(("", port))
"""


class GarbageTest(WorldTest):
    def begin_plant_that_stays(self):
        """An open file keeps it from a process of its own."""
        self.run_source("import control; log = open('/log', 'w')", "plant")
        self.run_source("@control.task(60000)\ndef scan(t): pass", "plant")

    def test_old_cycles_go_while_a_program_computes_and_nothing_else_does(self):
        told = self.run_source(
            WATCHED
            + """
kept = [[number] for number in range(50000)]
recent = [None] * 2000
for number in range(40000): recent[number % 2000] = ring(10)
print(wholes() - before, Node.ended > 250000, Node.ended <= 380000)
print(all(one == [number] for number, one in enumerate(kept)))
"""
        )
        self.assertEqual(told, "0 True True\nTrue\n")

    def test_cycle_that_is_too_large_for_that_goes_while_its_session_waits(self):
        self.assertEqual(self.run_source(WATCHED + "ring(60000)\nprint(Node.ended)"), "0\n")
        self.wait_value("Node.ended", "60000")

    def test_it_waits_while_a_plant_runs(self):
        self.begin_plant_that_stays()
        self.run_source(WATCHED + "ring(60000)")
        self.world.rest()
        self.assertEqual(self.world.value("wholes() - before, Node.ended"), "(0, 0)")

    def test_session_that_ends_beside_a_plant_leaves_its_ports_without_a_look_at_all(self):
        self.begin_plant_that_stays()
        self.run_source(WATCHED + "root.kept = [[number] for number in range(60000)]")
        self.run_source(
            LISTEN
            + """
import gc
class Server:
    def serve(self): pass
root["own.py"] = "import socket\\nclass Own: pass\\nport = socket.create_server(('', 8003))"
__import__("sys").path.append("/")
import own
server, lost = Server(), [listen(8002)]
server.socket = listen(8001)
lost.append(lost)
gc.collect(1)
del lost
""",
            "other",
        )
        self.run_source("import eidolon; eidolon.stop('other')")
        self.world.rest()
        told = self.run_source(LISTEN + "[*map(listen, (8001, 8002, 8003))]\n"
                               "print(wholes() - before)")
        self.assertEqual(told, "0\n")

    def test_old_cycles_that_hold_much_go_before_memory_ends(self):
        self.run_source(
            """
import eidolon, gc
for _ in range(2 * eidolon.memory()[0] >> 20):
    cycle = [bytearray(1 << 20)]
    cycle.append(cycle)
    gc.collect(1)
"""
        )
