"""A session is any program with its screen (objects/world/run/sessions.h)."""

import unittest

import world
from linux_world import LinuxWorld
from session_client import ask, begin_session, end_session, sessions
from system_files import programs
from port_client import Run

# Placed text in colour on the other screen; then more than a session keeps as it was said.
FULL_SCREEN = (r"printf '\033[?1049h\033[5;10H\033[31mred\033[m'; i=0; while [ $i -lt 3000 ]; do "
               r"i=$((i+1)); printf '\033[1;1H%d' $i; done; printf ' drawn'; cat")


class Sessions(unittest.TestCase):
    def setUp(self):
        tools = (f"/usr/bin/{name}" for name in ("cat", "stty", "seq", "od", "sleep"))
        self.world = LinuxWorld(programs("/bin/sh", "/bin/bash", *tools))
        self.addCleanup(self.world.stop)

    def watch(self, name="work", size="80x24"):
        client = self.world.connect(first=f"terminal {name} {size}\n".encode())
        self.addCleanup(client.close)
        return client

    def begin(self, source):
        self.assertEqual(begin_session(self.world, "work", "/bin/sh", "-c", source), "begun")

    def wait_sessions(self, expected):
        world.wait_until(lambda: sessions(self.world) == expected, f"sessions are {expected}")

    def test_a_shell_is_found_again_as_it_was_left(self):
        self.assertEqual(begin_session(self.world, "work"), "begun")
        first = self.watch()
        first.send("kept=42; echo se$kept\r")
        first.expect("se42")
        self.wait_sessions({"work": ""})
        first.send("cat -u\r")
        self.wait_sessions({"work": "cat -u"})
        first.close()
        self.world.renew()
        self.assertEqual(begin_session(self.world, "work"), "found")
        second = self.watch()
        second.expect("se42")
        self.assertIn("se42", ask(self.world, "show/work")[0])
        second.send("\x03")
        self.wait_sessions({"work": ""})
        second.send("exit $kept\r")
        self.assertTrue(second.read_to_end().endswith(b"(exit status 42) (session ended)\r\n"))
        self.assertEqual(sessions(self.world), {})

    def test_who_comes_late_sees_the_whole_screen_also_by_newer_code(self):
        self.begin(FULL_SCREEN)
        self.watch().expect("drawn")
        self.world.renew()
        late = self.watch()
        late.expect(r"\x1b\[\?1049h.*3000 drawn.*31mred")
        self.assertLess(len(late.received), 1000)

    def test_it_is_as_large_as_its_smallest_terminal(self):
        self.begin("while read line; do stty size; done")
        large = self.watch(size="100x30")
        large.send("\r")
        large.expect("30 100")
        small = self.watch(size="90x40")
        small.send("\r")
        large.expect("30 90")
        small.send(b"\xff70x20\n\r")
        large.expect("20 70")

    def test_keys_come_as_they_were_typed(self):
        self.begin("stty raw; echo ready; od -An -tx1 -N5")
        terminal = self.watch()
        terminal.expect("ready")
        terminal.send(b"\r\n\r\0\x03")
        terminal.expect("0d 0a 0d 00 03")

    def test_a_viewer_that_takes_nothing_stops_nobody_and_is_shown_the_end(self):
        """It is a program of the world: on the way to one here megabytes would have room."""
        self.begin("read line; seq 60000; echo over; exec cat")
        awake = self.watch()
        asleep = Run(self.world, "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/7000; "
                     r"printf 'terminal work 80x24\n\r' >&3; read; cat <&3", input=None)
        awake.expect("over")
        lines = awake.received.split()[:-1]
        self.assertEqual(lines[-60000:], [b"%d" % number for number in range(1, 60001)])
        asleep.type(b"\n")
        asleep.until(b"60000\r\nover")
        self.assertLess(len(asleep.output), len(awake.received))

    def test_what_ended_unseen_is_shown_once(self):
        self.begin("echo last words; exit 3")
        self.wait_sessions({"work": "nothing: it ended with status 3"})
        self.assertEqual(begin_session(self.world, "work", "nothing", how="anew"), "begun")
        self.wait_sessions({"work": "nothing: it ended with status 127"})
        self.assertEqual(begin_session(self.world, "work"), "found")
        self.assertIn(b"no such program", self.watch().read_to_end())
        self.assertIn(b"eidolon shell DIR --session", self.watch().read_to_end())

    def test_its_end_ends_what_does_not_heed_a_hang_up(self):
        self.begin("trap 'echo told > /told' HUP; echo is $$; while :; do sleep 100; done")
        terminal = self.watch()
        number = terminal.expect(r"is (\d+)\r")[1].decode()
        end_session(self.world, "work")
        self.assertIn(b"(exit status 137) (session ended)", terminal.read_to_end())
        said = Run(self.world, "/bin/sh", "-c", f"cat /told; kill -0 {number}").end()
        self.assertEqual((said[0], said[2]), ("told\n", 1))

    def test_there_are_so_many_and_no_more(self):
        for number in range(32):
            self.assertEqual(begin_session(self.world, f"s{number}", "cat"), "begun")
        self.assertIn("as many as it may have", begin_session(self.world, "more", "cat"))
        self.assertIn("a session's name", begin_session(self.world, "a/b", "cat"))
        end_session(self.world, "s7")
        self.assertEqual(begin_session(self.world, "more", "cat"), "begun")
