"""A running machine that the previous release has installed takes this one, and goes back."""

import os
import subprocess

import earlier_releases
import kernel_slots
import lab
import metal
from kernel_variants import KERNEL
from processes import Process, read_line
from sets import release

PREVIOUS = earlier_releases.previous()


@release
@earlier_releases.needs(PREVIOUS.commit)
class PreviousRelease(kernel_slots.TestCase):
    def test_a_connection_continues_there_and_back(self):
        old = self.install_release(PREVIOUS.commit)
        old.execute("root.day = 'monday'")
        old_kernel = os.path.join(self.place, "old/usr/lib/eidolon/kernel.elf")
        self.assertRuns(old_kernel)
        cat = self.enterContext(Process([old.program, "shell", old.directory, "--", "cat"],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))

        def assert_echoes():
            cat.stdin.write(b"line\n")
            self.assertEqual(read_line(cat), b"line\n")

        assert_echoes()
        self.plant.command("upgrade", timeout_s=900)
        self.assertRuns(KERNEL)
        self.assertWorldIsIntact()
        assert_echoes()
        self.upgrade(f"{self.plant.directory}/kernel.before", lab.OK)
        self.assertRuns(old_kernel)
        assert_echoes()
        old.wait_ok(metal.BOOT_S)
        self.assertEqual(old.execute("print(root.day)"), "monday\n")
