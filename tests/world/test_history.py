"""A world that was restored from a backup lives a second time: nothing that others know of its
first life goes on, and nobody outside is told. A changed address ends what went by the old one."""

from world import WorldTest, wait_until

# Tells each client a number a hundred times a second, and keeps how its connection ended.
TELLER = """
import socket, time, _thread
listener = socket.socket()
listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
listener.bind(('', 8001))
listener.listen()
ends = []
def tell(client):
    number = 0
    try:
        while True:
            client.send(b'%d\\n' % number)
            number += 1
            time.sleep(0.01)
    except Exception as error:
        ends.append(type(error).__name__)
def listen():
    while True:
        _thread.start_new_thread(tell, (listener.accept()[0],))
_thread.start_new_thread(listen, ())
"""
# Two ends of a connection within the world, by `address`.
WITHIN = """
import socket
inner = socket.socket(); inner.bind(('', {port})); inner.listen()
near = socket.socket(); near.connect(('{address}', {port}))
far = inner.accept()[0]
"""
STILL = 2**64 - 1  # include/abi/abi.h
# One that sleeps, and one that never does.
COUNTERS = """
import time, _thread
counts = [0, 0]
def count(which):
    while True:
        counts[which] += 1
        if which:
            time.sleep(0.001)
for which in 0, 1:
    _thread.start_new_thread(count, (which,))
"""
HELLO = "near.send(b'hello'); print(far.recv(9))"


class HistoryTest(WorldTest):
    def client_in_mid_talk(self):
        client = self.world.connect(8001)
        client.expect("20\n")
        return client

    def begin_history(self, number=1):
        """The world's frames are held meanwhile: what is under way at that moment is known."""
        self.world.command("hold")
        self.world.command(f"history {number}")
        self.world.command("release")

    def test_old_client_hears_nothing_more_and_the_program_sees_a_reset(self):
        self.run_source(TELLER)
        old = self.client_in_mid_talk()
        self.begin_history()
        wait_until(lambda: self.world.value("ends") == "['ConnectionResetError']", "a reset")
        while old.receive(0.2):  # what the network between had taken before
            pass
        known = len(old.received)
        new = self.client_in_mid_talk()  # the second history talks to others
        old.receive(0.2)
        self.assertEqual(len(old.received), known)
        old.close()
        new.close()

    def test_sessions_let_go_of_their_viewers_and_go_on(self):
        viewer = self.world.session("main")
        viewer.send("x = 41\n")
        viewer.expect(">>> $")
        known = len(viewer.received)
        self.begin_history()
        self.assertEqual(self.world.value("x + 1"), "42")
        self.run_source("print('said in the second history')")
        viewer.receive(0.2)
        self.assertEqual(len(viewer.received), known)
        viewer.close()

    def test_peers_are_not_told(self):
        """A reset could end a connection of the first history. Who speaks to the second one gets an
        answer as anybody does, so only silence is answered by silence."""
        histories = iter(range(1, 1000))

        def frames_unasked(has_peer):
            """Those of the next history to whose beginning nobody speaks."""
            while True:
                client = self.world.session("main") if has_peer else None
                self.world.rest()
                self.world.command("hold")
                came = self.world.stats()["frames_in"]
                self.world.command(f"history {next(histories)}")
                self.world.rest()
                stats = self.world.stats()
                self.world.command("release")
                if client is not None:
                    client.close()
                if stats["frames_in"] == came:
                    return stats["held"]

        announcements = frames_unasked(False)  # of its addresses of IPv6
        self.assertEqual(frames_unasked(True), announcements)

    def test_connections_within_the_world_go_on(self):
        for port, address in ((9000, "127.0.0.1"), (9001, "10.0.2.15")):
            self.run_source(WITHIN.format(address=address, port=port))
            self.begin_history(port)
            self.assertEqual(self.world.value(HELLO), "b'hello'")

    def test_program_learns_when_the_backup_was_made(self):
        self.assertEqual(self.world.value("import eidolon; print(eidolon.restored())"), "None")
        self.begin_history()
        source = "import eidolon, time; print(-1 < time.time() - eidolon.restored() < 3600)"
        self.assertEqual(self.world.value(source), "True")

    def test_programs_stand_still_in_a_copy_that_is_only_read(self):
        self.run_source(COUNTERS)
        wait_until(lambda: self.world.value("min(counts) > 0") == "True", "both count")
        self.begin_history(STILL)
        seen = self.world.value("counts")
        self.run_source("import time; time.sleep(0.05)")  # what begins later runs, and gives way
        self.assertEqual(self.world.value("counts"), seen)

    def test_program_lists_the_moments(self):
        source = "[[one[key] for key in ('number', 'time', 'kind', 'name')] for one in moments()]"
        self.run_source("from eidolon import moments")
        self.assertEqual(self.world.value(source), "[[3, 1700000000.5, 'scheduled', None], "
                                                   "[7, 1700000600.0, 'named', 'release-2']]")

    def test_random_numbers_are_others(self):
        # Two worlds with one state: what follows a seed is known, unless it is drawn anew.
        draw = "import random; print(random.getrandbits(32), random.getrandbits(32))"
        self.run_source("import random; random.seed(7)")
        first = self.world.value(draw)
        self.run_source("random.seed(7)")
        self.assertEqual(self.world.value(draw), first)
        self.run_source("random.seed(7)")
        self.begin_history()
        self.assertNotEqual(self.world.value(draw), first)

    def test_other_address_ends_what_went_by_the_old_one(self):
        self.run_source(TELLER)
        old = self.client_in_mid_talk()
        self.run_source(WITHIN.format(address="127.0.0.1", port=9000))
        self.world.command("place 10.0.2.16")
        self.world.command("rest")
        self.world.command("place 10.0.2.15")  # so that it can be asked
        wait_until(lambda: self.world.value("ends") == "['ConnectionResetError']", "a reset")
        self.assertEqual(self.world.value(HELLO), "b'hello'")
        self.client_in_mid_talk().close()
        old.close()
