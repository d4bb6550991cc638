"""Screens: what a terminal sees that comes late, sizes, wide characters."""
import re
import unittest

from world import World, wait_until

# A full-screen program: its title and frame are drawn once, then only a number changes.
CLOCK = """
import time, sys
def clock(rounds):
    w = sys.stdout.write
    w('\\x1b[?1049h\\x1b[2J\\x1b[H\\x1b[1;44m title \\x1b[0m\\x1b[?25l\\x1b[?1h')
    w('\\x1b[3;5H\\x1b[38;5;200mm\\xe4rz \\u6f22\\u5b57\\x1b[0m')
    for i in range(rounds):
        w('\\x1b[5;5H%d ' % i)
    print('ready', end='')
    while not done: time.sleep(0.01)
    w('\\x1b[?1049l\\x1b[?25h\\x1b[?1l')
done = []
"""


def text_of(output):
    """What stands there, without escape sequences."""
    return re.sub(rb"\x1b(\[[0-9;?]*[a-zA-Z]|[=>])", b"", output).decode()


class ScreenTest(unittest.TestCase):
    def setUp(self):
        self.world = World()

    def tearDown(self):
        self.assertTrue(self.world.alive(), open(self.world.log_path).read())
        self.world.stop()

    def attach(self, name, size="80x24"):
        return self.world.connect(first=f"terminal {name} {size}\n".encode())

    def size(self, name):
        return self.world.value("import eidolon; print(eidolon.size())", name)

    def start_clock(self, name, rounds):
        client = self.world.session(name)
        client.send("x = 'before the clock'; x\n")
        client.expect(">>> $")
        self.world.exec(CLOCK, name)
        client.send(f"clock({rounds})\n")
        client.expect("ready")
        return client

    def test_late_terminal_sees_a_full_screen_program_with_its_colours(self):
        for rounds in (3, 4000):  # less than the session keeps of its output, and more
            with self.subTest(rounds=rounds):
                name = f"late{rounds}"
                client = self.start_clock(name, rounds)
                late = self.attach(name)
                late.expect(r"ready")
                late.expect(r"\x1b\[\?25l")
                output = late.received
                self.assertIn(b"\x1b[?1049h", output)
                self.assertRegex(output, rb"\x1b\[0;1;44m title ")
                self.assertIn("märz 漢字".encode(), output)
                self.assertIn(b"38;5;200", output)
                self.assertIn(b"\x1b[?1h", output)
                shown = text_of(output[output.index(b"\x1b[?1049h"):])
                self.assertIn(f"{rounds - 1} ready", shown)
                self.assertNotIn("before the clock", shown)
                self.world.exec("done.append(1)", name)
                late.expect(r"\x1b\[\?1049l.*>>> ")
                client.expect(">>> $")

    def test_terminal_that_comes_after_the_program_sees_the_lines_again(self):
        client = self.start_clock("after", 4000)
        self.world.exec("done.append(1)", "after")
        client.expect(">>> $")
        late = self.attach("after")
        late.expect(">>> $")
        shown = text_of(late.received)
        self.assertIn("before the clock", shown)
        self.assertNotIn("title", shown)

    def test_terminal_sees_lines_as_they_were_said_and_those_above_them(self):
        client = self.world.session("lines")
        client.send("for i in range(5000): print('line', i)\n\n")
        client.expect(r"line 4999\n>>> $")
        late = self.attach("lines", "80x10")
        late.expect(r"line 4950\r\n.*line 4999\r\n>>> $")

    def test_plain_viewer_is_shown_the_last_lines_as_text(self):
        self.start_clock("plain", 10)
        late = self.world.connect(first=b"session plain\n")
        late.expect("ready")
        self.assertNotIn(b"\x1b", late.received)

    def test_program_sees_the_size_of_its_terminal(self):
        client = self.attach("sized", "101x33")
        client.expect(">>> ")
        self.assertEqual(self.size("sized"), "(101, 33)")
        client.send(b"1 +\xff120x40\n 1\r")
        client.expect("2\r\n>>> ")
        self.assertEqual(self.size("sized"), "(120, 40)")
        for part in (b"\xff9", b"0x", b"20", b"\n"):  # as TCP may cut it
            client.send(part)
            client.nothing_comes(0.02)
        client.send(b"20 + 3\r")
        client.expect("23\r\n>>> ")
        self.assertEqual(self.size("sized"), "(90, 20)")

    def test_byte_that_begins_no_size_is_a_key(self):
        client = self.attach("bytes")
        client.expect(">>> ")
        client.send("import sys; sys.stdin.buffer.read(4)\r")
        client.expect("\r\n")
        client.send(b"\xffx\xff1")
        client.send(b"x\r")
        client.expect(r"b'\\xffx\\xff1'")

    def test_session_is_as_large_as_the_smallest_terminal_at_it(self):
        large = self.attach("shared", "120x50")
        large.expect(">>> ")
        small = self.attach("shared", "60x60")
        small.expect(">>> ")
        self.assertEqual(self.size("shared"), "(60, 50)")
        large.send("'seen by' + ' both'\r")
        for client in (large, small):
            client.expect("'seen by both'\r\n>>> $")
        small.close()
        wait_until(lambda: self.size("shared") == "(120, 50)", "the session has the other's size")
        large.close()
        self.world.session("shared")
        self.assertEqual(self.size("shared"), "(120, 50)")

    def test_screen_that_is_too_large_to_keep_is_shown_by_its_last_lines(self):
        client = self.world.session("huge")
        client.send("print('\\x1b[31m' + 'here')\n")
        client.expect("here")
        late = self.attach("huge", "2000x2000")
        late.expect("here\r\n.*>>> $")

    def test_wide_characters_pass_whole_in_both_directions(self):
        text = "grüße 漢字 😀 e\u0301"
        client = self.world.session("wide")
        client.send(f"text = {text!r}; len(text), text\n")
        client.expect(re.escape(f"({len(text)}, ".encode()) + b".*>>> $")
        client.send("print(text)\n")
        client.expect(text.encode() + b"\n>>> $")
        late = self.attach("wide")
        late.expect(b"\r\n" + text.encode() + b"\r\n>>> $")
