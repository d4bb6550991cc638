"""Copies by a user's own scp go on when the machine behind them dies (GATE)."""

import os
import subprocess
import tempfile
import time

from processes import wait_for
from scenario import Scenario
from sets import release

FILE_BYTES = 8 << 20


@release
class Sftp(Scenario):
    def setUp(self):
        super().setUp()
        self.folder = tempfile.TemporaryDirectory(prefix="sftp.")
        self.addCleanup(self.folder.cleanup)
        self.config, self.source, self.copy = (
            os.path.join(self.folder.name, name) for name in ("config", "source", "copy")
        )
        with open(self.config, "w") as file:
            file.write(self.cluster.command("ssh", "main", "--config"))
        self.data = os.urandom(FILE_BYTES)
        with open(self.source, "wb") as file:
            file.write(self.data)

    def scp_over_a_death(self, begun, *words):
        host = self.cluster.wait_host()
        self.assertFalse(begun())  # also reads Python's pages, which can take as long as the copy
        client = subprocess.Popen(["scp", "-q", "-F", self.config, *words])
        self.addCleanup(client.kill)
        wait_for(client, begun, "the copy is under way")
        self.assertIsNone(client.poll())
        self.cluster.kill(host)
        self.assertEqual(client.wait(), 0)
        self.cluster.start_node(host)
        self.cluster.wait_ok()

    def bytes_there(self):
        return int(self.cluster.command("exec", "print(len(getattr(root, 'file', '')))"))

    def test_host_killed_amid_copies_every_byte_arrives(self):
        begun = time.monotonic()
        self.scp_over_a_death(lambda: self.bytes_there() > 0, self.source, "eidolon:/file")
        self.scp_over_a_death(
            lambda: os.path.exists(self.copy) and os.path.getsize(self.copy) > 0,
            "eidolon:/file",
            self.copy,
        )
        print(f"two copies of {FILE_BYTES} bytes: {time.monotonic() - begun:.1f} s")
        with open(self.copy, "rb") as file:
            self.assertEqual(file.read(), self.data)
