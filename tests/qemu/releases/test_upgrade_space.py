"""Release 0.13 neither discards nor has a setting for the retention."""

import compat
import earlier_releases
import lab
import test_space
from lab import FAILED
from sets import release

RELEASE = earlier_releases.commits()["0.13.0"]
UPGRADE_S = 600


@release
@earlier_releases.needs(RELEASE)
class UpgradeSpace(lab.TestCase):
    def test_its_free_space_comes_back_and_a_downgrade_needs_the_default_retention(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small", "--size", "256M",
                                          release=RELEASE)
        before = test_space.fill_and_free(cluster.old)
        retention = ("history", "retention")
        self.assertIn("the default", cluster.command(*retention))
        self.assertExit(cluster.try_command(*retention, "--keep", "3d"), FAILED, "upgrade")

        cluster.command("upgrade", timeout_s=UPGRADE_S)
        cluster.command(*retention, "--keep", "3d")
        test_space.wait_shrunk(cluster, before)
        back = ("upgrade", "--to", f"{cluster.directory}/kernel.before")
        self.assertExit(cluster.try_command(*back), FAILED, "nothing was changed", "--reset")
        cluster.command(*retention, "--reset")
        cluster.command(*back, timeout_s=UPGRADE_S)
        self.assertEqual(cluster.node(1)["release"], "0.13.0")
        self.assertEqual(cluster.command("shell", "--", "cat", "/small"), "kept\n")
