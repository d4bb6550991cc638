"""The build knows when today's code could not take over the worlds of earlier releases.

Most tests change a copy of the record, so that today's code differs from it."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from sets import slow
from test_live_update import SAME

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
TOOL = os.path.join(TOP, "objects", "world", "update", "state_form")
FORMS = Path(TOP, "objects", "world", "update", "forms")
QUEUE = "struct queue 16; first 0 pointer struct thread; last 8 pointer struct thread"
SWAPPED = "struct queue 16; last 0 pointer struct thread; first 8 pointer struct thread"


class CodeSegment(unittest.TestCase):
    def test_64_kib_stay_free_for_urgent_fixes(self):
        """Running worlds cannot enlarge it: see objects/world/update/README.md."""
        sections = subprocess.check_output(["size", "-A", SAME], text=True)
        self.assertGreaterEqual(int(re.search(r"^\.code_end +(\d+)", sections, re.M)[1]), 64 << 10)


class Forms(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.forms = Path(shutil.copytree(FORMS, Path(folder.name, "forms")))
        self.layout, self.digests = self.forms / "layout", self.forms / "digests"
        self.facts = Path(shutil.copy(f"{SAME}.facts", Path(folder.name, "code.facts")))
        self.code = self.facts.with_suffix(".debug")
        self.next_form = len(self.digests.read_text().split()) + 1

    def tool(self, *arguments):
        return subprocess.run([TOOL, *arguments], capture_output=True, text=True,
                              env={**os.environ, "STATE_FORMS": str(self.forms)})

    def replace(self, path, old, new):
        self.assertIn(old, path.read_text())
        path.write_text(path.read_text().replace(old, new))

    def add(self, path, *lines):
        path.write_text(path.read_text() + "".join(f"{line}\n" for line in lines))

    def assert_refused(self, *complaints):
        """By the test, by `make state-form`, and by running worlds."""
        for verb in "check", "record":
            result = self.tool(verb, self.code)
            self.assertEqual((result.returncode, result.stderr.splitlines()[:-1]),
                             (1, list(complaints)))
        self.assertIn("STATE_FORMS_KNOWN=0\n", self.tool("symbols", self.code).stdout)

    def assert_recorded(self, *arguments, new_forms):
        self.assertEqual(self.tool("record", self.code, *arguments).stderr, "")
        self.assertEqual(self.tool("check", self.code).returncode, 0)
        self.assertEqual(len(self.digests.read_text().split()), self.next_form - 1 + new_forms)

    def test_code_of_today_has_the_recorded_layout(self):
        checked = self.tool("check", self.code)
        self.assertEqual((checked.stderr, checked.returncode), ("", 0))

    def test_only_types_that_the_state_can_reach_count(self):
        facts = self.facts.read_text()
        # By a variable, by a pointer to an opaque type, behind `void *`, by forms/roots.
        for name in "process", "space", "pipe", "ip_socket", "python_job":
            self.assertRegex(facts, f"(?m)^struct {name} ")
        for name in "statx", "Argon2_Context", "file_operations":
            self.assertRegex(facts, f"(?m)^unreached struct {name} ")
            self.assertNotRegex(self.layout.read_text(), f"(?m)^struct {name} ")

    def test_whatever_has_moved_or_changed_is_refused_and_named(self):
        lies = ["enum thread_state 4; THREAD_FREE 1", "place 0x10300010 gate_other",
                "service 1 port_system", "struct queue 16; last 0 pointer struct thread",
                "struct queue 24", "struct vanished 8",
                "variable 0x10400000 8 .bss core/none.c none long unsigned int"]
        self.add(self.layout, *lies, "struct queue 16; first 0 pointer struct thread")
        self.assert_refused(*(f"no longer true: {lie}" for lie in lies))

    def test_member_in_reserved_room_makes_a_new_form(self):
        self.replace(self.layout, QUEUE, QUEUE.replace("last 8 pointer struct thread",
                                                       "reserved 8 long unsigned int"))
        self.assertIn("make state-form", self.tool("check", self.code).stderr)
        self.assert_recorded(new_forms=1)

    def test_renames_are_refused_until_they_are_declared_and_keep_the_form(self):
        self.replace(self.layout, QUEUE, QUEUE.replace("last", "tail"))
        self.replace(self.layout, "struct queue ", "struct fifo ")
        self.replace(self.layout, "struct queue\n", "struct fifo\n")
        self.replace(self.layout, "process/futex.c waiting", "process/words.c buckets")
        self.assertEqual(self.tool("record", self.code).returncode, 1)
        renamed = "tail=last fifo=queue process/words.c=process/futex.c buckets=waiting"
        self.assertRegex(self.tool("places", ".bss", renamed).stdout,
                         r"\*/process/futex\.c\.o\(.* \.bss\.waiting ")
        self.assert_recorded(renamed, new_forms=0)
        self.assertEqual(self.layout.read_text(), (FORMS / "layout").read_text())

    def test_rename_cannot_hide_another_offset_or_type(self):
        self.replace(self.layout, QUEUE, SWAPPED.replace("last", "tail"))
        self.assertIn("tail 0", self.tool("record", self.code, "tail=last").stderr)
        for pair in "0=8", "int=char", "last":
            self.assertIn("write OLD=NEW", self.tool("record", self.code, pair).stderr)

    @slow
    def test_changed_layout_needs_a_conversion_from_exactly_the_recorded_one(self):
        self.replace(self.layout, QUEUE, SWAPPED)
        self.assert_refused(f"no longer true: {SWAPPED}")
        before, conversion = f"queue_before_{self.next_form}", f"conversion {self.next_form} queue"
        self.add(self.facts, conversion, "unreached " + QUEUE.replace("queue", before))
        self.assert_refused(f"no longer true: {SWAPPED}")
        self.replace(self.facts, QUEUE.replace("queue", before), SWAPPED.replace("queue", before))
        self.assert_recorded(new_forms=1)
        self.replace(self.facts, f"{conversion}\n", "")
        self.assert_refused(f"no longer true: {conversion}")

    def test_new_conversion_for_a_recorded_form_is_refused(self):
        self.add(self.facts, "conversion 2 queue")
        self.assert_refused(f"conversion 2 queue is new, so its form must be {self.next_form}")

    def test_plain_variable_without_room_is_refused(self):
        end = re.search(r"(?m)^end \.bss (\w+)", self.layout.read_text())[1]
        self.add(self.facts, f"variable {end} 4096 .bss files/new.c large array 4095 char")
        self.assert_refused(
            "large of files/new.c has no room in running worlds: use STATE_VARIABLE")

    def test_fact_that_is_declared_gone_makes_a_new_form(self):
        self.add(self.layout, "struct vanished 8")
        self.assert_recorded("", "^struct vanished ", new_forms=1)
