"""Disk images on btrfs are not copied on write."""

import subprocess

import lab
from privileges import needs_root
from sets import release

ON_BTRFS = """truncate -s 2G image; mkfs.btrfs -q image >&2; mkdir place; mount -o loop image place
cd place; env "$@" create c --nodes 3 >&2; lsattr -d c/node? c/node?/disk.img"""


@release
@needs_root
class Btrfs(lab.TestCase):
    BESIDE_OTHERS = True

    def test_directories_and_images_of_nodes_have_nocow(self):
        result = subprocess.run(["unshare", "-m", "sh", "-ec", ON_BTRFS, "sh",
                                 *map("=".join, lab.UNBORN.items()), lab.EIDOLON],
                                cwd=self.folder(), capture_output=True, text=True, timeout=180)
        self.assertExit(result, lab.OK)
        self.assertEqual(["C" in line.split()[0] for line in result.stdout.splitlines()],
                         [True] * 6, result.stdout)
