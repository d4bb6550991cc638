"""`get` from a backup file and from a repository. ../releases reads those of earlier releases."""

import hashlib
import os
import subprocess

from lab import DEGRADED, EIDOLON, FAILED, NOT_FOUND, OK, USAGE
from sets import slow
from vault import SMALL, VaultCase, files_of


@slow
class GetFromBackup(VaultCase):
    def get(self, source, *words):
        return self.eidolon("get", source, *words)

    def assert_reads(self, source, text, *options):
        result = self.get(source, "/data/notes", "-", *options)
        self.assertExit(result, OK)
        self.assertEqual(result.stdout, text)

    def test_files_come_out_without_a_cluster_and_damage_is_named(self):
        cluster = self.cluster(1, **SMALL)
        cluster.command("shell", "--", "sh", "-ec", "mkdir -p /data/more; echo one >/data/notes; "
                        "ln -s ../notes /data/more/link; truncate -s 100000 /data/more/hole")
        self.add(cluster)
        first = self.report("--list", "vault")["backups"][0]["id"]
        cluster.command("shell", "--", "sh", "-c", "echo two >>/data/notes")
        self.assertExit(self.backup(cluster.directory, "file.save"), OK)
        digest = cluster.command("shell", "--", "sh", "-c",
                                 "head -c 2000000 /dev/urandom | tee /bulk | sha256sum").split()[0]
        self.add(cluster)
        self.assertExit(self.get(cluster.directory, "/data"), USAGE, "is a cluster")
        cluster.command("destroy")

        self.assert_reads("vault", "one\n", "--backup", first)
        self.assertExit(self.get("vault", "/bulk"), OK)
        self.assertEqual(hashlib.sha256((self.place / "bulk").read_bytes()).hexdigest(), digest)
        for source in "vault", "file.save":
            self.assertExit(self.get(source, "/data", copy := self.place / f"{source}.copy"), OK)
            self.assertEqual(files_of(copy), {copy / "notes": b"one\ntwo\n",
                                              copy / "more/link": b"one\ntwo\n",
                                              copy / "more/hole": bytes(100000)})
        self.assertExit(self.get("vault", "/none"), FAILED, "not in that backup")
        self.assertExit(self.get("vault", "/data", "--backup", "0" * 16), NOT_FOUND)
        self.assertExit(self.get("vault", "/data", "--at", "last"), USAGE, "--backup ID")
        self.assertExit(self.get("passphrase", "/data"), FAILED, "not a backup")

        whole, scratch = (self.place / "file.save").read_bytes(), self.folder()
        for content, code, output in (whole, OK, b"one\ntwo\n"), (whole[:-100], FAILED, b""):
            piped = subprocess.run([EIDOLON, "get", "-", "/data/notes", "-", *self.secret],
                                   input=content, capture_output=True, timeout=180,
                                   env=os.environ | {"TMPDIR": scratch})
            self.assertEqual((piped.returncode, piped.stdout), (code, output), piped.stderr)
        self.assertEqual(os.listdir(scratch), [])

        [pack] = (path for path in self.vault.glob("packs/*/*") if first not in path.name)
        content = bytearray(pack.read_bytes())  # mostly /bulk
        for at in range(len(content) // 2, len(content) // 2 + 3 * 4096, 1024):
            content[at] ^= 1
        pack.chmod(0o600)
        pack.write_bytes(content)
        self.assertExit(self.get("vault", "/bulk"), DEGRADED, "damaged file: /bulk")
        self.assert_reads("vault", "one\n", "--backup", first)
