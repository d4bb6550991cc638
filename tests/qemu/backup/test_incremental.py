"""Incremental backups. tests/unit/command/test_repository.c has the faults at each write."""

import fcntl
import shutil
import subprocess

from lab import DEGRADED, EIDOLON, FAILED, NOT_FOUND, OK, USAGE
from processes import Process, wait_for
from sets import slow
from vault import SMALL, VaultCase, files_of

FILL = """
import os, random
data = os.open("/data", os.O_RDWR | os.O_CREAT)
block = random.randbytes(1 << 20)
for _ in range(MIB):
    _ = os.write(data, block)
def scatter(count):
    for page in random.sample(range(MIB * 256), count):
        os.pwrite(data, random.randbytes(16), page * 4096)
"""


@slow
class Incremental(VaultCase):
    def test_scattered_change_of_one_percent_costs_three_percent(self):
        cluster = self.cluster(1, world_memory=256)
        cluster.execute(FILL.replace("MIB", "128"), timeout_s=600)
        full = self.add(cluster)
        cluster.execute(f"scatter({full['world_bytes'] // 4096 // 100})")
        second = self.add(cluster)
        self.assertEqual(second["parent"], full["id"])
        # Python and the Linux layer change pages too, so the share is measured.
        share = second["changed_bytes"] / full["world_bytes"]
        self.assertTrue(0.01 <= share < 0.1, share)
        for count in "read_bytes", "written_bytes":
            self.assertLessEqual(second[count] / full[count], 3 * share, (full, second))

    def test_backups_are_listed_pruned_copied_and_restored(self):
        cluster = self.cluster(1, **SMALL)
        cluster.execute("import os; root.day, root.much = 1, os.urandom(2 << 20)")
        cluster.command("history", "keep", "monday")
        first = self.add(cluster, "--at", "monday")
        self.assertIsNone(cluster.status()["last_backup"])
        before = files_of(self.vault)
        cluster.execute("root.day = 2")
        self.add(cluster)
        self.assertIsNotNone(cluster.status()["last_backup"])
        cluster.command("rewind", "monday", "--yes")
        cluster.execute("root.day += 10; root.much = None")
        cluster.kill_all()  # so the last changes are only in its log
        third = self.add(cluster)
        self.assertLess(third["changed_bytes"], first["changed_bytes"] / 2)
        self.assertEqual(self.add(cluster, "--read-all")["changed_bytes"], 0)
        self.assertTrue(before.items() < files_of(self.vault).items())

        before = files_of(self.vault)
        self.assertEqual(self.states("--prune", "vault", "--keep-last", 2, "--dry-run"),
                         ["to delete"] * 2 + ["kept"] * 2)
        with open(self.vault / "lock") as lock:
            fcntl.flock(lock, fcntl.LOCK_SH)  # as a backup does
            prune = self.enterContext(Process(
                [EIDOLON, "backup", "--prune", str(self.vault), "--keep-last", "2",
                 "--max-unused", "0", *self.secret]))
            wait_for(prune, lambda: "waiting for another command" in prune.output(), "it waits")
            self.assertTrue(files_of(self.vault) == before)
        self.assertEqual(prune.wait(180), OK, prune.output())
        self.assertLess(*(sum(map(len, each.values())) for each in (files_of(self.vault), before)))
        self.assertEqual(self.states("--list", "vault"), ["finished"] * 2)
        self.assertExit(self.restore("vault", "--backup", first["id"]), NOT_FOUND, "--list")

        # A copy from which nothing is deleted keeps all. No lock can be created, as on a CD.
        copy = shutil.copytree(self.vault, self.place / "copy")
        for path, content in before.items():
            (copy / path.relative_to(self.vault)).write_bytes(content)
        (copy / "lock").unlink()
        (copy / "lock").symlink_to("absent/lock")
        self.assertEqual(self.states("--verify", "copy"), ["intact"] * 4)

        clone = self.restored("vault", "--backup", third["id"][:8])
        self.assertEqual(clone.execute("print(root.day, root.much)"), "11 None\n")
        self.assertLess(self.add(clone)["changed_bytes"], first["changed_bytes"] / 2)
        self.assertExit(self.restore("vault"), USAGE, "several clusters", "--backup ID")

    def test_damage_is_named_and_no_new_backup_builds_on_it(self):
        cluster = self.cluster(1, **SMALL)
        cluster.stop()
        self.assertExit(self.backup(cluster.directory, ".", "--incremental"), FAILED, "or empty")
        first = self.add(cluster)
        pack, = self.vault.glob("packs/00/*")
        whole = pack.read_bytes()
        pack.unlink()
        self.assertExit(self.restore("vault"), FAILED, f"{first['id']}-00000-* is missing")
        self.assertFalse(list(self.place.glob("*new*")))
        pack.write_bytes(whole[:-1] + bytes([whole[-1] ^ 1]))
        self.assertExit(self.backup("--verify", "vault"), FAILED, f"{pack.name} is damaged")
        self.add(cluster, code=DEGRADED)
        self.assertEqual(self.states("--verify", "vault", code=FAILED), ["damaged", "intact"])
        self.assertEqual(self.states("--prune", "vault", "--backup", first["id"]),
                         ["deleted", "kept"])
        self.assertExit(self.backup("--verify", "vault"), OK)

        size = self.report(cluster.directory, "single")["written_bytes"]
        self.assertEqual(self.states("single", "--verify"), ["intact"])
        for end, code in (size, OK), (size - 1, FAILED):
            piped = subprocess.run([EIDOLON, "backup", "--verify", "-", *self.secret], timeout=180,
                                   input=(self.place / "single").read_bytes()[:end],
                                   capture_output=True)
            self.assertEqual(piped.returncode, code, piped.stderr)

        (self.place / "passphrase").write_text("another\n")
        self.assertExit(self.backup("--list", "vault"), FAILED, "does not open")
        next(self.vault.glob("key-*")).unlink()
        self.assertExit(self.backup(cluster.directory, "vault", "--incremental"), FAILED,
                        "key is missing")
