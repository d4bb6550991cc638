"""Release 0.8.5 does not discard."""

import compat
import earlier_releases
import lab
import test_space
from sets import release

UPGRADE_S = 600


@release
@earlier_releases.needs(compat.RELEASE_0_8_5)
class UpgradeSpace(lab.TestCase):
    def test_its_free_space_comes_back(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small", "--size", "256M",
                                          release=compat.RELEASE_0_8_5)
        before = test_space.fill_and_free(cluster.old)
        cluster.command("upgrade", timeout_s=UPGRADE_S)
        cluster.command("history", "keep", "upgraded")  # discards await a commit (store_discard.h)
        test_space.wait_shrunk(cluster, before)
        self.assertEqual(cluster.command("shell", "--", "cat", "/small"), "kept\n")
