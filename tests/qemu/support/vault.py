"""What tests of backups share: a working directory with a passphrase and a repository `vault`."""

import json
import pathlib
import subprocess
import tempfile

from lab import EIDOLON, OK, Cluster, TestCase

SMALL = {"world_memory": 32, "memory": 192, "disk": 128}


def files_of(directory):
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


class VaultCase(TestCase):
    def setUp(self):
        self.place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.vault = self.place / "vault"
        (self.place / "passphrase").write_text("four words of mine\n")
        self.secret = "--passphrase-file", str(self.place / "passphrase")

    def eidolon(self, *words):
        return subprocess.run([EIDOLON, *map(str, words), *self.secret], cwd=self.place, input="",
                              capture_output=True, text=True, timeout=180)

    def backup(self, *words):
        return self.eidolon("backup", *words)

    def report(self, *words, code=OK):
        result = self.backup(*words, "-o", "json")
        self.assertExit(result, code)
        return json.loads(result.stdout)

    def add(self, cluster, *options, code=OK):
        return self.report(cluster.directory, "vault", "--incremental", *options, code=code)

    def states(self, *words, code=OK):
        return [each["state"] for each in self.report(*words, code=code)["backups"]]

    def restore(self, source, *options):
        return self.eidolon("restore", source, "new", *options)

    def restored(self, source, *options):
        self.assertExit(self.restore(source, "--clone", *options), OK, "restored")
        cluster = Cluster(str(self.place / "new"))
        self.addCleanup(self.remove_cluster, cluster)
        cluster.start()
        return cluster
