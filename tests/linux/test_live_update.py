"""Newer code takes over a running world, its programs and their calls go on (live_update.h)."""

import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import world
from linux_world import LinuxWorld
from session_client import begin_session
from ssh_world import SshTest

SAME = os.path.join(world.BUILD, "linux.elf")
# The same code, each function elsewhere.
MOVED = os.path.join(world.BUILD, "tests", "linux_moved.elf")
# The same with a large new variable and a conversion (next_form.c).
NEXT = os.path.join(world.BUILD, "tests", "linux_next.elf")
WAITS = os.path.join(world.BUILD, "tests", "linux-alone", "waits")
# What new code gives its own addresses when it takes over (objects/core/entropy.c).
TOLD_ANEW = {"implementation", "fill_segment", "blake2b_compress"}
# Received packets, whose headers (struct pbuf) have no pointer to code. Four bytes of ciphertext
# before zeros look like one about once in 2,000 times.
PACKETS = {"memp_memory_PBUF_POOL_base"}


def name_at(place):
    """The variable of a world's state that stands there."""
    listed = subprocess.check_output(["nm", "-n", f"{SAME}.debug"], text=True)
    found = None
    for line in listed.splitlines():
        words = line.split()
        if len(words) == 3 and int(words[0], 16) <= place:
            found = words[2]
    return found


class Renewing:
    """For tests that have a world."""

    def renew(self, code):
        self.assertEqual(self.world.command(f"code {code}"), "ok")
        client = self.world.connect(first=b"renew\n")
        answer = client.read_to_end()
        client.close()
        return answer.decode()

    def places_of_code(self):
        """In the world's state, when MOVED takes over."""
        with open(self.world.log_path) as log:
            told = len(log.read())
            self.assertEqual(self.renew(MOVED), "p 1\nx 0\n")
            log.seek(told)
            return {int(line.split()[2], 16) for line in log if "points to" in line}

    def assert_state_points_to_no_code(self):
        places = self.places_of_code()
        self.assertEqual(self.renew(SAME), "p 1\nx 0\n")
        places &= self.places_of_code()  # a count that looks like an address has gone on meanwhile
        self.assertEqual({name_at(place) for place in places} - TOLD_ANEW - PACKETS, set())


class Logins(Renewing, SshTest):
    def test_sessions_and_logins_point_to_no_code_that_may_move(self):
        self.world.command("forward 1000")  # a process born 0.27 s after its world looks like one
        begin_session(self.world, "work", "/bin/sh", "-c", r"printf '\033[3;3Hplaced'; cat")
        terminals = [self.terminal("work@w"), self.terminal("-t", "ann@w", "echo placed; cat"),
                     self.world.connect(first=b"terminal work 80x24\n")]
        self.addCleanup(terminals[-1].close)
        for terminal in terminals:
            terminal.expect("placed")
        self.assertNotEqual(self.ssh("nobody@w").returncode, 0)
        self.assert_state_points_to_no_code()
        for number, terminal in enumerate(terminals):
            terminal.send(f"on {number}\r")
            terminal.expect(f"on {number}\r\non {number}")


class Renewal(Renewing, unittest.TestCase):
    def setUp(self):
        self.world = LinuxWorld({"/tests/waits": WAITS})
        self.addCleanup(self.world.stop)

    def test_calls_that_wait_go_on_in_newer_code(self):
        program = self.world.start("/tests/waits")
        program.expect("begun\n")
        for code in (MOVED, SAME) * 4:
            self.assertEqual(self.renew(code), "p 1\nx 0\n")
            program.send("x")
            program.expect("all go on\n")
        program.socket.shutdown(1)
        self.assertEqual(program.read_to_end(), b"done\n")

    def test_state_points_to_no_code_that_may_move(self):
        program = self.world.start("/tests/waits")
        program.expect("begun\n")
        self.assert_state_points_to_no_code()

    def test_code_for_state_of_another_form_is_refused_and_all_goes_on(self):
        program = self.world.start("/tests/waits")
        program.expect("begun\n")
        with open(MOVED, "rb") as file:
            code = bytearray(file.read())
        digest = code.index(b"EIDLINUX") + 8  # of its state; then its release
        code = code.replace(code[digest:digest + 8], b"another!")  # nor among the earlier ones
        for later in 0, 1:  # one that is not asked; a later one, which refuses
            code[digest + 15] += later
            with tempfile.NamedTemporaryFile(buffering=0) as other:
                other.write(code)
                self.assertIn("its state has another form", self.renew(other.name))
            program.send("x")
            program.expect("all go on\n")

    def test_code_that_is_the_same_changes_nothing(self):
        self.assertEqual(self.renew(SAME), "p 1\nx 1\n")

    def test_what_is_no_such_code_is_refused_and_the_older_goes_on(self):
        self.assertEqual(self.renew(WAITS)[:6], "p 1\nr ")
        program = self.world.start("/tests/waits")
        program.expect("begun\n")


class NextForm(Renewing, unittest.TestCase):
    def start_waits(self, files=(), **options):
        self.world = LinuxWorld(dict.fromkeys(["/tests/waits", *files], WAITS), **options)
        self.addCleanup(self.world.stop)
        self.program = self.world.start("/tests/waits")
        self.program.expect("begun\n")

    def assert_program_goes_on(self):
        self.program.send("x")
        self.program.expect("all go on\n")

    def assert_reports(self, moved):
        for number in 1, 2:
            self.world.connect(first=b"calls\n").wait_end()
            line = f"next form: {moved} tables moved, report {number}"
            world.wait_until(lambda: re.search(line, Path(self.world.log_path).read_text()), line)

    def test_running_world_gets_new_variables_and_is_converted(self):
        self.start_waits()
        self.assertEqual(self.renew(NEXT), "p 1\nx 0\n")
        self.assert_program_goes_on()
        self.assert_reports(moved="[1-9][0-9]*")
        self.assertIn("its state has another form", self.renew(SAME))

    def test_new_world_has_the_variables_and_is_not_converted(self):
        self.start_waits(image=NEXT)
        self.assert_reports(moved=0)

    def test_conversion_without_memory_is_refused_and_the_older_code_goes_on(self):
        self.start_waits(["/full"])
        self.assertIn("there is no memory for it", self.renew(NEXT))
        self.assert_program_goes_on()
        self.assertEqual(self.renew(MOVED), "p 1\nx 0\n")
        self.assert_program_goes_on()
