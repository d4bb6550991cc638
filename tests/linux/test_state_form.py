"""The build knows when today's code could not take over the worlds of earlier releases."""

import os
import shutil
import subprocess
import tempfile
import unittest

from test_renewal import SAME

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
TOOL = os.path.join(TOP, "objects", "linux", "state_form")
FORMS = os.path.join(TOP, "objects", "linux", "forms")


class Forms(unittest.TestCase):
    def check(self, forms):
        return subprocess.run([TOOL, "check", f"{SAME}.debug"], capture_output=True, text=True,
                              env={**os.environ, "STATE_FORMS": forms})

    def test_all_that_earlier_worlds_rely_on_is_true_and_the_form_of_today_is_kept(self):
        checked = self.check(FORMS)
        self.assertEqual((checked.stderr, checked.returncode), ("", 0))

    def test_whatever_has_moved_or_changed_is_named(self):
        lies = ["variable 0x10400000 8 core/none.c.o .bss.none long unsigned int",
                "struct queue 16; first 8 pointer struct thread; last 0 pointer struct thread",
                "struct queue 24; first 0 pointer struct thread",
                "enum thread_state 4; THREAD_FREE 1", "place 0x10300010 gate_other",
                "service 1 port_system"]
        with tempfile.TemporaryDirectory() as folder:
            forms = shutil.copytree(FORMS, os.path.join(folder, "forms"))
            with open(os.path.join(forms, "1"), "a") as first:
                print(*lies, "struct queue 16; first 0 pointer struct thread", sep="\n", file=first)
            checked = self.check(forms)
        self.assertEqual(checked.returncode, 1)
        self.assertEqual(checked.stderr.splitlines()[:-1],
                         [f"no longer true: {lie}" for lie in sorted(lies)])
