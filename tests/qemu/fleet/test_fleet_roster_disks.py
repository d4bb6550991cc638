"""The roster on real nodes' disks and wires: damage, an older kernel, a replaced node's return."""

import hashlib
import pathlib
import shutil
import tempfile

from lab import TestCase, wait_until
from sets import on_qemu, release

COPY_OFFSETS = 48 * 4096, 50 * 4096


@release
@on_qemu
class RosterDisks(TestCase):
    def test_a_node_gets_in_only_with_a_roster_that_has_its_key(self):
        self.plant = self.cluster(system="small", heartbeat=100, election_timeout=1500)
        self.plant.wait_ok()
        self.number = self.plant.host() % 3 + 1
        self.files = pathlib.Path(self.plant.directory, f"node{self.number}")
        self.plant.command("node", "set", "--spare-after", 70)
        self.await_status("roster generation 1 ")
        self.plant.kill(self.number)
        self.check_lost_copies_are_rebuilt()
        self.check_replaced_node_halts()

    def await_status(self, text, node=None):
        def status():
            return self.plant.try_command("node", "manage", node or self.number, "status").stdout
        wait_until(lambda: text in status(), text)

    def disk_hash(self):
        with open(self.files / "disk.img", "rb") as disk:
            return hashlib.file_digest(disk, "sha1").digest()

    def assert_start_writes_nothing(self, cluster, reason):
        before = self.disk_hash()
        cluster.try_command("node", "start", self.number)
        self.await_status(reason)
        self.plant.kill(self.number)
        self.assertEqual(self.disk_hash(), before)

    def check_lost_copies_are_rebuilt(self):
        with open(self.files / "disk.img", "r+b") as disk:
            for offset in COPY_OFFSETS:
                disk.seek(offset + 1000)
                disk.write(b"damaged")
        self.plant.try_command("node", "start", self.number)
        self.await_status("removed 0 ready 1")
        self.assertIn("neither copy of the roster", self.plant.log(self.number))

    def check_replaced_node_halts(self):
        """It gets no link, so only a broadcast can tell it."""
        saved = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.plant.kill(self.number)
        shutil.copy(self.files / "boot.conf", saved)
        shutil.move(self.files / "disk.img", saved)
        # Only the successor of a node that is known to be dead takes its number.
        self.await_status(f"peer {self.number} link 0", self.plant.wait_host(self.number))
        self.plant.command("node", "replace", self.number)
        self.plant.kill(self.number)
        for name in "boot.conf", "disk.img":
            shutil.move(saved / name, self.files / name)
        self.plant.try_command("node", "start", self.number)
        self.await_status("removed 1")
        self.plant.kill(self.number)
        self.assert_start_writes_nothing(self.plant, "removed 1")
        self.assertEqual(self.plant.command("shell", "--", "echo", "alive"), "alive\n")
