"""Names of hosts: a neighbour is the resolver, and knows or ignores what it is asked."""

import socket
import struct
import threading

from wire import Tap, udp_frame
from world import WorldTest

RESOLVER = "10.0.2.53"
FAILS = "far.example"  # the resolver cannot reach who knows it
KNOWN = {"plant.example": "192.0.2.7", "inside.example": "127.0.0.1"}


class Resolver:
    """Answers questions for KNOWN and says that others do not exist, after `deaf` lost ones."""

    def __init__(self, path, deaf=0):
        self.tap = Tap(path, RESOLVER)
        self.tap.resolve("10.0.2.15")
        self.asked, self.deaf = [], deaf
        self.ending = False
        self.thread = threading.Thread(target=self.serve)
        self.thread.start()

    def serve(self):
        while not self.ending:
            frame = self.tap.receive(0.05)
            is_datagram = frame and frame[12:14] == b"\x08\x00" and frame[23] == 17
            if is_datagram and frame[36:38] == b"\0\x35":
                self.answer(frame)

    def answer(self, frame):
        port, = struct.unpack("!H", frame[34:36])
        question = frame[42:]
        labels, at = [], 12
        while question[at]:
            labels.append(question[at + 1:at + 1 + question[at]].decode())
            at += 1 + question[at]
        name = ".".join(labels)
        self.asked.append(name)
        if len(self.asked) <= self.deaf:
            return
        address = KNOWN.get(name)
        result = 0x8180 if address else 0x8182 if name == FAILS else 0x8183
        answer = question[:2] + struct.pack("!5H", result, 1, bool(address), 0, 0)
        answer += question[12:at + 5]
        if address:
            answer += b"\xc0\x0c" + struct.pack("!HHIH", 1, 1, 60, 4) + socket.inet_aton(address)
        world = (frame[6:12], "10.0.2.15", port)
        self.tap.send(udp_frame((self.tap.mac, RESOLVER, 53), world, answer))

    def close(self):
        self.ending = True
        self.thread.join()
        self.tap.close()


class NamesTest(WorldTest):
    def ask(self, source, deaf=0):
        self.resolver = Resolver(self.world.neighbour_path, deaf)
        self.addCleanup(self.resolver.close)
        source = f"import eidolon, socket\neidolon.resolver('{RESOLVER}')\n{source}"
        output, raised = self.world.exec(source)
        self.assertFalse(raised, output)
        return output

    def test_name_has_its_address(self):
        self.assertEqual(self.ask("print(socket.getaddrinfo('plant.example', 502)[0][-1])"),
                         "('192.0.2.7', 502)\n")

    def test_connect_takes_a_name(self):
        self.assertEqual(self.ask("""
l = socket.socket(); l.bind(('', 9000)); l.listen()
c = socket.socket(); c.connect(('inside.example', 9000))
print(c.getpeername())
"""), "('127.0.0.1', 9000)\n")

    def test_unknown_name_raises(self):
        self.assertEqual(self.ask("""
for name in ('nobody.example', 'x' * 64, 'a..b'):
    try: socket.getaddrinfo(name, 1)
    except OSError as error: print(error.errno)
    except UnicodeError: print('no name')
"""), "-2\nno name\nno name\n")

    def test_lost_question_is_repeated(self):
        self.assertEqual(self.ask("print(socket.gethostbyname('plant.example'))", deaf=1),
                         "192.0.2.7\n")

    def test_resolver_that_fails_may_know_later(self):
        self.assertEqual(self.ask(f"""
for name in ('{FAILS}', 'nobody.example', '{FAILS}'):
    try: socket.getaddrinfo(name, 1)
    except OSError as error: print(error.errno)
"""), "-3\n-2\n-3\n")

    def test_silent_resolver_may_answer_later(self):
        running = self.world.start_exec(f"""
import eidolon, socket
eidolon.resolver('{RESOLVER}')
try: socket.getaddrinfo('plant.example', 1)
except socket.gaierror as error: print('error', error.errno)
""")
        self.addCleanup(running.close)

        def is_given_up():
            running.receive(0.01)
            return b"error" in running.received
        self.world.pass_time(is_given_up, "the resolver is given up")
        running.expect("error -3\n")

    def test_names_cost_an_idle_world_nothing(self):
        self.ask("socket.gethostbyname('plant.example')")
        while not self.world.is_idle():
            pass

    def test_resolver_is_the_address_after_the_gateways(self):
        self.assertEqual(self.world.value("__import__('eidolon').resolver()"), "'10.0.2.3'")

    def test_localhost_is_inside(self):
        self.assertEqual(self.world.value("__import__('socket').gethostbyname('localhost')"),
                         "'127.0.0.1'")
