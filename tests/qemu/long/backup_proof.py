"""The guestbook of docs/compose.md, backed up incrementally while a client writes.

A part of `make test-long`. Building the images needs root."""

import http.client
import json
import shutil
import subprocess
from contextlib import closing
from pathlib import Path

import faults
from compose_proof import DEADLINE_S, EXAMPLES, free_port
from lab import OK, Cluster, TestCase, eidolon

WRITES_BETWEEN = 20
QUERY = ("psql", "-U", "guestbook", "-Atc", "SELECT text FROM entries ORDER BY number")


class Nightly(TestCase):
    def setUp(self):
        self.root = Path(self.folder())
        self.project = shutil.copytree(EXAMPLES / "guestbook", self.root / "guestbook")
        subprocess.run([EXAMPLES / "build-images", "postgres", "redis", "guestbook"],
                       cwd=self.project, check=True)
        (self.root / "passphrase").write_text("correct horse battery staple\n")
        self.port = free_port()

    def cluster_named(self, name):
        cluster = Cluster(str(self.root / name),
                          {"WEB_PORT": str(self.port), "XDG_CACHE_HOME": self.folder()})
        self.addCleanup(self.remove_cluster, cluster)
        return cluster

    def compose(self, cluster, *words):
        return cluster.command("compose", *words, folder=self.project, timeout_s=DEADLINE_S)

    def with_passphrase(self, *words):
        result = eidolon(*words, "--passphrase-file", "passphrase", folder=self.root,
                         timeout_s=DEADLINE_S)
        self.assertExit(result, OK)
        return result.stdout

    def write(self, text):
        with closing(http.client.HTTPConnection("127.0.0.1", self.port, DEADLINE_S)) as web:
            web.request("POST", "/", f"text={text}")
            self.assertEqual(web.getresponse().status, 303)

    def entries(self, cluster):
        return self.compose(cluster, "exec", "-T", "db", *QUERY).split()

    def back_up_under_load(self):
        """Returns the number of writes that were acknowledged before each backup, by its ID."""
        acknowledged = {}
        with closing(faults.Client("writer", self.write, pause_s=0)) as client:
            for _ in range(3):
                faults.wait_answers([client], WRITES_BETWEEN)
                count = client.count
                backup = json.loads(self.with_passphrase("backup", "original", "backups",
                                                         "--incremental", "-o", "json"))
                print(f"    after {count} writes: {backup}", flush=True)
                acknowledged[backup["id"]] = count
        client.check()
        return acknowledged

    def test_after_pruning_each_backup_has_all_writes_before_it(self):
        original = self.cluster_named("original")
        self.compose(original, "up", "--wait")
        acknowledged = self.back_up_under_load()
        original.command("destroy")
        self.with_passphrase("backup", "--prune", "backups", "--keep-last", 2)
        shutil.copytree(self.root / "backups", self.root / "copy", copy_function=shutil.copyfile)
        self.with_passphrase("backup", "--verify", "copy")
        listed = json.loads(self.with_passphrase("backup", "--list", "copy", "-o", "json"))
        remaining = [backup["id"] for backup in listed["backups"]]
        self.assertEqual(remaining, list(acknowledged)[1:])
        for number, backup in enumerate(remaining):
            restored = self.cluster_named(f"restored-{number}")
            self.with_passphrase("restore", "copy", restored.directory, "--backup", backup)
            restored.start()
            entries = self.entries(restored)
            self.assertGreaterEqual(len(entries), acknowledged[backup])
            self.assertEqual(entries, [str(index + 1) for index in range(len(entries))])
            self.compose(restored, "up", "--wait")
            self.write("restored")
            self.assertIn("restored", self.entries(restored))
            restored.command("destroy")
