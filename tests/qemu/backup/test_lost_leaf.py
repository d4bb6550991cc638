"""The ways out when no disk has a leaf of the map (docs/storage.md, "A blocked world")."""

import json
import os
import re
import subprocess

import node_disk
from lab import DEGRADED, EIDOLON, NO_QUORUM, OK, Cluster, TestCase, wait_until
from sets import release, slow

WRITE = """
import os
os.makedirs("/mail", exist_ok=True)
for number in range({count}):
    with open(f"/mail/{{number}}", "wb", 0) as file:
        _ = file.write(b"kept".ljust(4096, b"\\0") * {pages})
"""
CHANGE = "for file in /mail/*; do echo $$ 1<>$file; done"
WRITE_NEW = "mkdir /new; for n in $(seq 3000); do echo $n >/new/$n; done; cat /new/* | wc -l"


def shell(cluster, script):
    return cluster.command("shell", "--", "sh", "-ec", script)


class LostLeaf(TestCase):
    def setUp(self):
        self.place = self.folder()
        self.secret = "--passphrase-file", f"{self.place}/secret"
        with open(self.secret[1], "w", encoding="ascii") as file:
            file.write("four words of mine\n")
        self.world = self.cluster(1, system="small", size="320M", memory=163)
        shell(self.world, "echo old >/report")
        self.world.command("history", "keep", "good")

    def lose_a_leaf(self):
        """Of those that only /mail has. The leaves of a checkpoint precede its root."""
        self.world.command("history", "keep", "written")
        shell(self.world, CHANGE)
        self.world.command("history", "keep", "changed")
        self.world.stop()
        root = node_disk.root_offset(self.world, 1)
        for distance in range(14, 30, 4):
            self.leaf = root - distance * node_disk.BLOCK
            node_disk.flip(self.world, 1, self.leaf)
            told = self.world.try_command("backup", f"{self.place}/{distance}", *self.secret).stderr
            if len(re.findall("damaged file: /mail/", told)) >= 4:
                return
            node_disk.flip(self.world, 1, self.leaf)
        self.fail(f"no such leaf was found: {told}")

    def block_by_deleting(self):
        command = [EIDOLON, "shell", self.world.directory, "--", "sh", "-c",
                   "rm -r /mail; sleep 600"]  # frames are discarded after a while
        program = subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(program.wait)
        self.addCleanup(program.kill)
        self.await_blocked()

    def await_blocked(self):
        wait_until(lambda: "world-blocked" in json.dumps(self.world.status()), "the world waits")
        status = self.world.try_command("status")
        self.assertExit(status, NO_QUORUM)
        for way_out in "backup", "rewind", "restore":
            self.assertIn(f"eidolon {way_out} ", status.stdout)

    def restored(self, *source):
        copy = Cluster(os.path.join(self.folder(), "c"))
        self.addCleanup(self.remove_cluster, copy)
        subprocess.run([EIDOLON, "restore", source[0], copy.directory, *source[1:]], check=True,
                       capture_output=True)
        copy.start()
        return copy

    def take_all_ways_out(self):
        saved = f"{self.place}/saved"
        self.assertExit(self.world.try_command("backup", saved, *self.secret), DEGRADED, "zeros")
        copy = self.restored(saved, *self.secret)
        self.assertEqual(shell(copy, f"cat /report; rm -rf /mail; {WRITE_NEW}"), "new\n3000\n")
        copy.stop()
        copy = self.restored(self.world.directory, "--at", "good")
        self.assertEqual(shell(copy, "cat /report"), "old\n")
        copy.stop()

        rewind = self.world.try_command("rewind", "good", "--yes")
        self.assertExit(rewind, OK)
        self.assertEqual(shell(self.world, f"cat /report; {WRITE_NEW}"), "old\n3000\n")
        for point in self.world.moments():
            self.world.command("history", "drop", point["number"])
        self.assertExit(self.world.try_command("scrub"), OK)
        self.world.wait_ok()
        return rewind

    @slow
    def test_ways_out_after_deleting_small_files(self):
        self.world.execute(WRITE.format(count=200, pages=8))
        self.lose_a_leaf()
        self.world.start()
        shell(self.world, "echo new >/report")
        self.block_by_deleting()
        self.assertIn("to take that back", self.take_all_ways_out().stdout)

    @release
    def test_ways_out_of_a_leaf_with_free_pages_after_a_restart(self):
        self.world.execute(WRITE.format(count=1600, pages=1))
        shell(self.world, "rm /mail/*[02468]; sleep 6")
        self.lose_a_leaf()
        self.world.start()
        shell(self.world, "echo new >/report")
        self.block_by_deleting()
        self.world.stop()
        self.world.try_command("start")
        self.await_blocked()
        self.take_all_ways_out()

    @release
    def test_ways_out_of_a_log_that_cannot_be_applied(self):
        self.world.execute(WRITE.format(count=200, pages=8))
        self.lose_a_leaf()
        node_disk.flip(self.world, 1, self.leaf)
        self.world.start()
        shell(self.world, f"echo new >/report; {CHANGE}")
        self.world.kill_all()
        node_disk.flip(self.world, 1, self.leaf)
        self.assertExit(self.world.try_command("start"), NO_QUORUM, "ways out")
        self.await_blocked()
        self.assertIn("cannot be undone", self.take_all_ways_out().stderr)

    @release
    def test_world_continues_when_the_disk_returns_the_leaf(self):
        self.world.execute(WRITE.format(count=200, pages=8))
        self.lose_a_leaf()
        self.world.start()
        self.block_by_deleting()
        node_disk.flip(self.world, 1, self.leaf)
        self.world.try_command("scrub")
        self.world.wait_ok()
        self.assertEqual(shell(self.world, WRITE_NEW), "3000\n")

    @slow
    def test_unreadable_restore_point_is_listed_and_returns(self):
        root = node_disk.root_offset(self.world, 1)
        shell(self.world, "echo new >/report")
        self.world.command("history", "keep", "later")
        self.world.stop()
        node_disk.flip(self.world, 1, root)
        self.world.start()
        self.assertExit(self.world.try_command("scrub"), DEGRADED)
        self.assertRegex(self.world.command("history"), r"good.*damaged")
        self.assertEqual([point["name"] for point in self.world.moments() if point["damaged"]],
                         ["good"])
        node_disk.flip(self.world, 1, root)
        self.assertExit(self.world.try_command("scrub"), OK)
        self.world.command("rewind", "good", "--yes")
        self.assertEqual(shell(self.world, "cat /report"), "old\n")
