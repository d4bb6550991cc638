"""Pages beyond 63 GiB work, and both methods of kernel/user/isolation.h hide them from programs."""

import os

import system_files
from lab import ROOT, TestCase, wait_until
from test_isolation import AS_UNDER_KVM

KERNEL = os.path.join(ROOT, "build", "tests", "far_window_kernel.elf")


class FarWindow(TestCase):
    def assert_hidden(self, environment, method):
        system = os.path.join(self.folder(), "system.tar")
        with open(system, "wb") as file:
            file.write(system_files.archive({"/bin/none": b""}))
        cluster = self.cluster(1, False, {"EIDOLON_KERNEL": KERNEL, **environment}, system=system,
                               size="700G", memory=256, accel="tcg")
        cluster.start_node(1)
        wait_until(lambda: cluster.status()["worlds"][0]["state"] == "stopped", "the world stops")
        self.assertIn(f"all is right by method {method}", cluster.status()["worlds"][0]["reason"])

    def test_far_pages_are_hidden_by_switching_roots(self):
        self.assert_hidden(AS_UNDER_KVM, 1)

    def test_far_pages_are_hidden_by_changing_entries(self):
        self.assert_hidden({}, 2)
