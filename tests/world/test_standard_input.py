"""What a program reads that a client sent: what the client sends, up to its end."""

import hashlib
import unittest

import test_ssh
from world import LATE_MARK, WorldTest, parse_exec

ASKED = rb"i (\d+)\n"
READ_ALL = "import sys; print(repr(sys.stdin.read()))"


class Feeding:
    """A client of port 7000 that has input for its program."""

    def __init__(self, world, source, name="main", own=False):
        word = b"/run-with-input/" if own else b"/with-input/"
        first = b"exec %s%s %d\n" % (word, name.encode(), len(source)) + source.encode()
        self.client = world.connect(first=first)
        self.client.expect(b"^(%s)?input 1\n" % LATE_MARK)

    def feed(self, data):
        """Wait until the program reads, and send it this; nothing: the end."""
        most = int(self.client.expect(ASKED).group(1))
        assert len(data) <= most
        self.client.send(b"i %d\n" % len(data) + data)

    def output(self):
        """What the program printed, and whether it failed."""
        self.client.read_to_end()
        frames = self.client.received.partition(b"input 1\n")[2]
        answer = b""
        while frames:
            head, _, rest = frames.partition(b"\n")
            length = int(head[2:]) if head.startswith(b"o ") else 0
            if head[:2] in (b"o ", b"x "):
                answer += head + b"\n" + rest[:length]
            frames = rest[length:]
        return parse_exec(answer)


class StandardInputTest(WorldTest):
    def run_with(self, source, *pieces, **options):
        feeding = Feeding(self.world, source, **options)
        for piece in pieces:
            feeding.feed(piece)
        return feeding.output()

    def test_program_reads_what_comes_up_to_its_end(self):
        for own in (False, True):
            with self.subTest(own=own):
                if own:
                    feeding = Feeding(self.world, READ_ALL, "app", own)
                    feeding.client.expect("session app\n")
                else:
                    feeding = Feeding(self.world, READ_ALL)
                for piece in (b"one\n", b"tw\xc3", b"\xb6\n", b""):
                    feeding.feed(piece)
                self.assertEqual(feeding.output(), ("'one\\ntwö\\n'\n", False))

    def test_program_that_reads_nothing_asks_for_nothing(self):
        self.assertEqual(self.run_with("print('done')"), ("done\n", False))

    def test_lines_end_by_a_newline_however_the_client_ends_them(self):
        source = "import sys; print(list(sys.stdin))"
        output = self.run_with(source, b"a\r", b"\nb\r\rc\n", b"\r\nd", b"")
        self.assertEqual(output, ("['a\\n', 'b\\n', '\\n', 'c\\n', '\\n', 'd']\n", False))

    def test_bytes_come_as_they_are(self):
        source = "import sys; print(sys.stdin.buffer.read())"
        output = self.run_with(source, b"\x00\x03\r\n\xff", b"")
        self.assertEqual(output, (r"b'\x00\x03\r\n\xff'" + "\n", False))

    def test_input_asks_and_ends(self):
        source = (
            "print(input('who? '))\nprint(input())\n"
            "try: input()\nexcept EOFError: print('end')"
        )
        feeding = Feeding(self.world, source)
        feeding.client.expect(r"who\? ")
        feeding.feed(b"world\nlast")
        feeding.feed(b"")
        self.assertEqual(feeding.output(), ("who? world\nlast\nend\n", False))

    def test_long_input_comes_whole(self):
        data = bytes(range(256)) * 64
        source = (
            "import hashlib, sys\nseen = hashlib.sha256()\n"
            "while (part := sys.stdin.buffer.read(5000)): seen.update(part)\n"
            "print(seen.hexdigest())"
        )
        pieces = [data] * 20
        expected = hashlib.sha256(data * 20).hexdigest()
        self.assertEqual(self.run_with(source, *pieces, b""), (expected + "\n", False))

    def test_key_that_interrupts_comes_behind_input_that_nobody_reads(self):
        source = (
            "import sys, time\nprint(sys.stdin.read(1))\n"
            "try: time.sleep(10**6)\nexcept KeyboardInterrupt: print(sys.stdin.read(2))"
        )
        feeding = Feeding(self.world, source)
        feeding.feed(b"abc" + b"x" * 10000)
        feeding.client.expect("a\n")
        feeding.client.send(b"\x03")
        self.assertEqual(feeding.output(), ("a\nbc\n", False))

    def test_client_that_goes_is_the_end_of_input(self):
        source = "import sys; print('up'); sys.stdin.read(); root.ended = True"
        for own in (False, True):
            with self.subTest(own=own):
                self.run_source("root.ended = False")
                feeding = Feeding(self.world, source, "app", own)
                feeding.client.expect("up\n")
                feeding.client.close()
                self.wait_value("root.ended")

    def test_program_that_does_not_see_the_end_leaves_the_processor_to_others(self):
        source = "import sys; print('up')\nwhile True: sys.stdin.readline()"
        feeding = Feeding(self.world, source, "blind")
        feeding.client.expect("up\n")
        feeding.client.close()
        self.assertFalse(self.world.is_idle())  # it waits, and goes on by itself
        self.world.connect(first=b"exec /sessions/end/blind 0\n").expect("x 0\n")

    def test_select_tells_of_input_and_of_its_end(self):
        source = (
            "import select, sys\n"
            "for _ in range(2):\n"
            "    print(len(select.select([sys.stdin], [], [])[0]), sys.stdin.read(1))"
        )
        self.assertEqual(self.run_with(source, b"x", b""), ("1 x\n1 \n", False))

    def test_client_without_input_gives_an_empty_one(self):
        self.assertEqual(self.world.exec(READ_ALL), ("''\n", False))

    def test_input_that_nobody_asked_for_is_refused(self):
        for wrong in (b"i 3\nabc", b"nonsense of a client\n", b"i 99999999\n"):
            feeding = Feeding(self.world, "import time; print('up'); time.sleep(10**6)", "wrong")
            feeding.client.expect("up\n")
            feeding.client.send(wrong)
            self.assertIn(b"nor input that was asked for", feeding.client.read_to_end())
        self.world.connect(first=b"exec /sessions/end/wrong 0\n").read_to_end()

    def test_thread_of_a_program_reads_too(self):
        source = (
            "import sys, threading\n"
            "reader = threading.Thread(target=lambda: print(sys.stdin.read()))\n"
            "reader.start(); reader.join()"
        )
        feeding = Feeding(self.world, source, "app", own=True)
        feeding.client.expect("session app\n")
        feeding.feed(b"here")
        feeding.feed(b"")
        self.assertEqual(feeding.output(), ("here\n", False))


class SshInputTest(unittest.TestCase):
    setUp = test_ssh.SshTest.setUp
    tearDown = test_ssh.SshTest.tearDown
    path = test_ssh.SshTest.path
    command = test_ssh.SshTest.command
    ssh = test_ssh.SshTest.ssh
    terminal = test_ssh.SshTest.terminal

    def test_command_reads_what_is_piped_into_it(self):
        sources = {
            "import sys; print(len(sys.stdin.read()))": "8\n",
            "import sys; print(sys.stdin.readline().strip())": "one\n",
            "print(input())": "one\n",
            "import sys; print([line for line in sys.stdin])": "['one\\n', 'two\\n']\n",
        }
        for source, output in sources.items():
            self.assertEqual(self.ssh(source, given="one\ntwo\n"), (0, output, ""))

    def test_command_takes_much_input(self):
        source = "import sys; print(sum(len(line) for line in sys.stdin.buffer))"
        self.assertEqual(self.ssh(source, given="x" * 99 + "\n" * 300000), (0, "300099\n", ""))

    def test_command_at_a_terminal_reads_lines(self):
        source = "print(repr(input('who? '))); import sys; print(list(sys.stdin))"
        terminal = self.terminal("-t", source)
        terminal.expect(r"who\? ")
        terminal.send("worldx\x7f \u00fcx\x7f\r")
        terminal.expect("world.*'world \u00fc'\r\n")
        terminal.send("gone\x15one\rtwo\r\x04")
        terminal.expect(r"\['one\\n', 'two\\n'\]\r\n")
        self.assertEqual(terminal.wait_end(), 0)
