"""The kernel refuses the calls that tests/world/test_refusals.py expects world_run to refuse."""

import os

import system_files
from lab import ROOT, TestCase, wait_until
from sets import on_qemu

KERNEL = os.path.join(ROOT, "build", "tests", "refusals_kernel.elf")


@on_qemu
class Refusals(TestCase):
    def test_kernel_invalid_calls_fail_as_the_abi_says(self):
        system = os.path.join(self.folder(), "system.tar")
        with open(system, "wb") as file:
            file.write(system_files.archive({"/bin/none": b""}))
        cluster = self.cluster(1, False, {"EIDOLON_KERNEL": KERNEL}, system=system)
        cluster.start_node(1)
        wait_until(lambda: cluster.status()["worlds"][0]["state"] == "stopped", "the world stops")
        self.assertIn("all results are right", cluster.status()["worlds"][0]["reason"])
