"""Disk files shrink, the retention can be set, and the age of the last backup is reported."""

import os
import tempfile

import lab
from lab import OK, USAGE, wait_until
from sets import slow
from test_backup import passphrase_file

BOARD_QEMU = os.path.join(lab.ROOT, "tests/qemu/support/board_qemu")
# 64 MiB on the disk, but little in the log.
FILL = """
with open('/big', 'wb') as file:
    for _ in range(64): _ = file.write((b'x' + bytes(4095)) * 256)
"""


def allocated_mib(cluster):
    return os.stat(f"{cluster.directory}/node1/disk.img").st_blocks >> 11


def fill_and_free(cluster):
    """Returns the MiB that were allocated before."""
    def used_mib():
        return cluster.status()["worlds"][0]["memory_used"] >> 20

    empty_mib = used_mib()
    cluster.execute(FILL)
    cluster.command("history", "keep", "full")
    cluster.command("shell", "--", "sh", "-c", "rm /big; echo kept >/small")
    wait_until(lambda: used_mib() < empty_mib + 8, "the world has freed the file")
    before = allocated_mib(cluster)
    cluster.command("history", "drop", "full")
    return before


def wait_shrunk(cluster, before):
    """A reserve of 16 MiB stays, and the log grows."""
    wait_until(lambda: allocated_mib(cluster) <= before - 24, "the disk file shrinks")


@slow
class Space(lab.TestCase):
    def check_shrinks(self, environment):
        cluster = self.cluster(1, system="small", size="256M", environment=environment)
        wait_shrunk(cluster, fill_and_free(cluster))
        cluster.kill_all()
        cluster.start()
        cluster.command("scrub")
        self.assertEqual(cluster.command("shell", "--", "cat", "/small"), "kept\n")
        node = cluster.node(1)
        self.assertEqual((node["repaired_blocks"], node["lost_blocks"]), (0, 0))

    def test_virtio_disk_shrinks(self):
        self.check_shrinks(None)

    def test_nvme_disk_shrinks(self):
        self.check_shrinks({"EIDOLON_QEMU": BOARD_QEMU})

    def test_backup_has_an_age_and_the_retention(self):
        place = self.enterContext(tempfile.TemporaryDirectory())
        cluster = self.cluster(1, system="small")
        secret = ("--passphrase-file", passphrase_file(place))
        cluster.command("history", "retention", "--every", "2h")
        self.assertExit(cluster.try_command("history", "retention", "--keep", "1h"), USAGE,
                        "shorter than --every 2h")
        wanted = cluster.command("history", "retention", "--keep", "90d")
        self.assertEqual(wanted, "restore points are taken every 2h, and kept for 90d\n")

        status = cluster.status()
        self.assertIsNone(status["last_backup_age_s"])
        self.assertEqual(status["oldest_restore_point"], cluster.moments()[0]["time"])
        self.assertNotIn("last_backup", cluster.command("status", "-o", "prometheus"))
        cluster.command("backup", f"{place}/save", *secret)
        metrics = cluster.command("status", "-o", "prometheus")
        for name in "last_backup", "oldest_restore_point":
            self.assertRegex(metrics, rf"\neidolon_{name}_age_seconds\S* \d{{1,4}}\n")
        self.assertIn("last backup: ", cluster.try_command("status").stdout)
        cluster.stop()
        self.assertEqual(cluster.command("history", "retention"), wanted)

        restored = lab.Cluster(f"{place}/restored")
        self.assertExit(lab.eidolon("restore", f"{place}/save", restored.directory, *secret), OK)
        self.addCleanup(self.remove_cluster, restored)
        restored.start()
        self.assertEqual(restored.command("history", "retention"), wanted)
