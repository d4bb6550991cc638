"""Today's code takes over the worlds of earlier releases, and the build knows when it could not."""

import os
import shutil
import subprocess
import tempfile
import unittest

from linux_world import LinuxWorld
from test_renewal import SAME, WAITS, Renewing

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
TOOL = os.path.join(TOP, "objects", "linux", "state_form")
FORMS = os.path.join(TOP, "objects", "linux", "forms")
# The personality of the first release that has a form there.
FIRST = os.path.join(TOP, "..", "shared", "compat", "b8a91c5", "linux.elf.zst")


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


@unittest.skipUnless(os.path.exists(FIRST), "shared/compat is not beside the clone")
class FirstRelease(Renewing, unittest.TestCase):
    def test_its_world_goes_on_in_the_code_of_today_and_gets_python(self):
        old = tempfile.NamedTemporaryFile()
        self.addCleanup(old.close)
        subprocess.run(["zstd", "-dc", FIRST], stdout=old, check=True)
        # So small a one has no stacks for sessions.
        self.world = LinuxWorld({"/tests/waits": WAITS}, memory_mib=128, image=old.name)
        self.addCleanup(self.world.stop)
        program = self.world.start("/tests/waits")
        program.expect("begun\n")
        self.assertEqual(self.renew(SAME), "p 1\nx 0\n")
        self.world.bring_python()
        self.assertEqual(self.world.value("open('/tests/waits', 'rb').read(4)"), r"b'\x7fELF'")
        self.assertIn("its state has another form", self.renew(old.name))
        self.assert_state_points_to_no_code()
        program.send("x")
        program.expect("all go on\n")
        program.socket.shutdown(1)
        self.assertEqual(program.read_to_end(), b"done\n")
