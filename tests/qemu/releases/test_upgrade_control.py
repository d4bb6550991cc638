"""`upgrade` of a world whose control loop runs the module of an earlier release."""

import compat
from lab import TestCase
from sets import release

LOOP = "import control\n@control.task(200)\ndef scan(t): pass\n"


@release
class OldModule(TestCase):
    @compat.needs_compat
    def test_its_task_keeps_its_priority_and_object_upgrade_replaces_it(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=compat.RELEASE_0_8_5)
        cluster.old.execute(LOOP + "root.kept = 42")
        self.assertIn("object upgrade", cluster.command("upgrade", timeout_s=600))
        self.assertIn("-51", cluster.command(
            "shell", "--", "sh", "-c", "cat /proc/[0-9]*/task/*/stat; true").split())
        cluster.command("object", "upgrade", "--yes", timeout_s=600)
        self.assertEqual(cluster.execute(LOOP + "print(scan.outages, root.kept)").strip(), "0 42")
