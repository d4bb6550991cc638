"""A directory, and a backup of one, whose hosts were all replaced."""

import shutil

import host_site
from lab import DEGRADED, FAILED, NOT_FOUND
from sets import release

PASSPHRASE = "--passphrase-file", "passphrase"


@release
class ReplacedHosts(host_site.Site):
    def assertIsCurrent(self, name):
        self.wait_state(name)
        self.assertEqual((self.place / name / "roster").read_bytes(),
                         (self.place / "plant/roster").read_bytes())

    def test_current_host_updates_a_directory_and_a_backup(self):
        old, new = map(self.add_host, "ab")
        (self.place / "passphrase").write_text("a long passphrase\n")
        self.create("plant", [old])
        self.done("deploy", "plant")
        self.wait_state("plant")
        self.shell("plant", "echo kept >/root/file")
        self.done("backup", "plant", "first", *PASSPHRASE)
        self.done("node", "set", "plant", 1, "--lead", "prefer")  # the first roster
        self.done("backup", "plant", "second", *PASSPHRASE)
        shutil.copytree(self.place / "plant", self.place / "copy",
                        ignore=shutil.ignore_patterns("*.sock", "*.pid", "control", "network"))
        self.done("node", "replace", "plant", 1, new.address)

        self.assertExit(self.eidolon("deploy", "copy"), FAILED, "name a current one")
        self.assertEqual(list(self.files(old).glob("var/eidolon/*/node*/disk.img")), [])
        self.assertExit(self.eidolon("deploy", "copy", self.network.address()), NOT_FOUND,
                        "no roster from")
        self.done("deploy", "copy", new.address)
        self.assertIsCurrent("copy")

        def restore(backup, name, *host):
            return self.eidolon("restore", backup, name, *host, "--folder-only", *PASSPHRASE)

        self.assertExit(restore("first", "stale"), DEGRADED, "name a current HOST")
        self.assertExit(restore("second", "none"), FAILED, "name a current HOST")
        self.assertExit(restore("first", "none", old.address), FAILED, "name another HOST")
        self.assertFalse((self.place / "none").exists())
        for backup in "first", "second":
            self.done("restore", backup, f"{backup}.dir", new.address, "--folder-only", *PASSPHRASE)
            self.assertIsCurrent(f"{backup}.dir")
            self.assertEqual(self.shell(f"{backup}.dir", "cat /root/file"), "kept\n")
