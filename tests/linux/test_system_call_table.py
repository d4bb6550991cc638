"""The table of system calls, its page in the manual, and the log line for an absent call."""

import re
import subprocess
import unittest
from pathlib import Path

import world
from linux_world import LinuxWorld
from test_state_form import TOP

PAGE = Path(TOP, "docs", "compatibility.md")


class Table(unittest.TestCase):
    def test_page_is_current(self):
        generated = subprocess.check_output([Path(TOP, "objects/linux/syscalls/compatibility")])
        self.assertEqual(PAGE.read_text(), generated.decode(), "run `make compatibility`")

    def test_page_has_every_call_of_the_headers(self):
        header = Path(world.BUILD, "linux/include/asm/unistd_64.h").read_text()
        names = set(re.findall(r"#define __NR_(\w+)", header))
        listed = re.findall(r"(?m)(?:^\| |^|, )`(\w+)`", PAGE.read_text())
        self.assertGreater(len(names), 300)
        self.assertEqual(names - set(listed), set())

    def test_log_names_an_absent_call(self):
        program = str(Path(world.BUILD, "tests", "linux-alone", "absent"))
        running = LinuxWorld({"/absent": program})
        self.addCleanup(running.stop)
        self.assertEqual(running.run("/absent"), "ENOSYS\n")
        line = "/absent called io_uring_setup (system call 425), which is not implemented"
        world.wait_until(lambda: line in Path(running.log_path).read_text(), line)
