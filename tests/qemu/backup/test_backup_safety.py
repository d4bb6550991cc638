"""No backup destroys an earlier one, and one that succeeds can be restored."""

import fcntl
import os
import re
import shutil
import subprocess
from pathlib import Path
from unittest import mock

import compat
import earlier_releases
from lab import DEGRADED, EIDOLON, FAILED, OK, ROOT, USAGE, Cluster, eidolon
from processes import Process, wait_for
from sets import release, slow
from vault import SMALL, VaultCase, files_of

NEW = "--new-repository"
NEXT_YEAR = """#include <time.h>
time_t time(time_t *unused)
{ struct timespec now; clock_gettime(CLOCK_REALTIME, &now); return now.tv_sec + 365 * 86400; }"""
NO_LINKS = "#include <errno.h>\nint link(char *from, char *to) { errno = EIO; return -1; }"


class Safety(VaultCase):
    def stopped(self):
        return self.cluster(1, start=False, **SMALL)

    def assert_not_created(self, directory, name="vault"):
        self.assertExit(self.backup(directory, name, "--incremental"), FAILED, NEW)
        self.assertEqual(files_of(self.place / name), {})

    def preloading(self, source):
        library = self.place / "preload.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-x", "c", "-o", library, "-"], input=source,
                       text=True, check=True)
        return mock.patch.dict(os.environ, LD_PRELOAD=str(library))

    def back_up_beside(self, cluster, *command):
        """The backup waits for the repository's lock while the command runs."""
        words = "backup", cluster.directory, self.vault, "--incremental", *self.secret
        subprocess.run([cluster.program, *words], check=True, capture_output=True)
        cluster.execute("root.day = 2")
        with open(self.vault / "lock") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            backup = self.enterContext(Process([cluster.program, *words]))
            wait_for(backup, lambda: "waiting for another" in backup.output(), "it waits")
            cluster.command(*command)
        self.assertEqual(backup.wait(180), OK, backup.output())

    def assert_resized_world_is_restored(self):
        heir = self.restored("vault")
        self.assertEqual(heir.execute("print(root.day)"), "2\n")
        self.assertEqual(heir.status()["worlds"][0]["memory"], 1 << 30)


@slow
class Nightly(Safety):
    def night(self):
        """Runs the manual's unit."""
        steps = re.findall(r"^ExecStart=(.*)",
                           Path(ROOT, "docs/backup.md").read_text(), re.M)
        job = " && ".join(steps).replace("offsite:vault", "offsite")
        return subprocess.run(
            job.replace(".vault-words", "passphrase"), shell=True, cwd=self.place, text=True,
            env={**os.environ, "PATH": f"{os.path.dirname(EIDOLON)}:{os.environ['PATH']}"},
            stdin=subprocess.DEVNULL, capture_output=True, timeout=300)

    def test_copy_survives_an_unmounted_disk_and_a_new_workstation(self):
        (self.place / "c").symlink_to(self.stopped().directory)
        self.assertExit(self.night(), OK)
        copy = files_of(self.place / "offsite")
        shutil.rmtree(self.vault)
        self.vault.mkdir()
        self.assertExit(self.night(), FAILED, "has had one there", NEW)
        (self.place / "c").unlink()
        self.assertExit(self.eidolon("restore", "offsite", "c"), OK)
        self.assertExit(self.night(), FAILED, "restored", NEW)
        self.assertTrue(files_of(self.place / "offsite") == copy)

        self.assertExit(self.backup("c", "vault", "--incremental", NEW), OK)
        shutil.copytree(self.vault, self.place / "offsite", dirs_exist_ok=True)
        self.assertEqual(self.states("--verify", "offsite"), ["intact"] * 2)


@slow
class Repositories(Safety):
    def test_only_a_missing_repository_needs_the_option_under_any_name(self):
        directory = self.place / "c"
        shutil.move(self.stopped().directory, directory)
        (self.place / "disk").mkdir()
        self.vault.symlink_to("disk")
        self.report(directory, "single")
        self.report(directory, "vault", "--incremental")
        self.report(directory, "second", "--incremental")
        shutil.rmtree(self.place / "disk")
        self.vault.unlink()
        for name in "vault", "disk", "./second/../vault/", self.vault:
            self.assert_not_created(directory, name)
        (self.place / "home").mkdir()
        self.assert_not_created(shutil.move(directory, self.place / "home"), "home/vault")

    def test_repositories_with_two_passphrases_in_one_directory_can_only_be_read(self):
        cluster = self.stopped()
        first = self.add(cluster)["id"]
        (self.place / "passphrase").write_text("another\n")
        second = self.report(cluster.directory, "other", "--incremental")["id"]
        shutil.copytree(self.place / "other", self.vault, dirs_exist_ok=True)
        before = files_of(self.vault)
        self.assertExit(self.backup("--prune", "vault", "--backup", first), FAILED, "2 repos")
        self.assertExit(self.backup("--verify", "vault"), FAILED, "may be intact")
        self.assertTrue(files_of(self.vault) == before)
        self.assertExit(self.restore("vault", "--backup", second), OK)

    def test_copy_of_the_same_name_is_another_cluster_and_a_renamed_one_is_not(self):
        original = Cluster(shutil.move(self.stopped().directory, f"{self.place}/shop"))
        self.add(original)
        original.directory = shutil.move(original.directory, f"{self.place}/store")
        self.add(original)
        copy = Cluster(f"{self.folder()}/store")
        subprocess.run(["cp", "-a", original.directory, copy.directory], check=True)
        self.add(copy)
        self.assertEqual(self.states("--prune", "vault", "--keep-last", 1),
                         ["deleted", "kept", "kept"])
        self.assertExit(self.restore("vault"), USAGE, "--backup ID")

    def test_neither_a_wrong_date_nor_a_restore_point_counts_as_the_newest(self):
        cluster = self.cluster(1, **SMALL)
        cluster.command("history", "keep", "early")
        cluster.execute("root.day = 1")
        with self.preloading(NEXT_YEAR):
            self.add(cluster)
        cluster.execute("root.day = 2")
        with self.preloading(NEXT_YEAR.replace("+", "-")):
            self.add(cluster)
        self.add(cluster, "--at", "early")
        self.assertEqual(self.restored("vault").execute("print(root.day)"), "2\n")

    def test_file_gets_its_name_where_links_fail(self):
        cluster = self.stopped()
        with self.preloading(NO_LINKS):
            self.report(cluster.directory, "single")
        self.assertEqual(self.states("--verify", "single"), ["intact"])
        self.assertEqual(len(list(self.place.glob("single*"))), 1)

    def test_owners_key_is_restored_without_its_public_file(self):
        directory = Path(self.stopped().directory)
        key = (directory / "ssh/owner.pub").read_text().split()[1]
        (directory / "ssh/owner.pub").unlink()
        self.report(directory, "single")
        self.assertExit(self.restore("single"), OK)
        self.assertIn(key, (self.place / "new/ssh/owner.pub").read_text())

    def test_backup_fails_without_readable_keys_or_with_impossible_sizes(self):
        directory = Path(self.stopped().directory)
        for name, added, word in (("ssh/owner", "x" * 5000, "keys"),
                                  ("cluster", "memory_mib 1\n", "undo any edit")):
            before = (directory / name).read_text()
            (directory / name).write_text(before + added)
            self.assertExit(self.backup(directory, "single"), FAILED, word)
            (directory / name).write_text(before)
        self.assertEqual(list(self.place.glob("single*")), [])


@slow
class BesideOtherCommands(Safety):
    def test_resize(self):
        self.back_up_beside(self.cluster(1, system="small"), "resize", "--size", "1G")
        self.assert_resized_world_is_restored()

    @release
    def test_replacement_of_the_first_node(self):
        def keys(directory):
            return [Path(directory, "ssh", name).read_text().split()[at]
                    for name, at in (("owner.pub", 1), ("known_hosts", 2))]
        cluster = self.cluster(3, system="small")
        cluster.wait_ok()
        self.back_up_beside(cluster, "node", "replace", 1)
        self.assertExit(self.restore("vault"), OK)
        self.assertEqual(keys(self.place / "new"), keys(cluster.directory))
        last = cluster.status()["last_backup"]
        self.assertIsNotNone(last)
        cluster.command("node", "replace", 2)
        self.assertEqual(cluster.status()["last_backup"], last)

    def test_start(self):
        cluster = self.stopped()
        backup = self.enterContext(Process(
            [EIDOLON, "backup", cluster.directory, "-", *self.secret], stdout=subprocess.PIPE))
        content = backup.stdout.read(100000)
        cluster.start()
        self.assertIsNone(backup.poll())
        (self.place / "single").write_bytes(content + backup.stdout.read())
        # The node may have overwritten what it had yet to read.
        self.assertIn(backup.wait(180), (OK, FAILED), backup.output())
        self.assertExit(self.backup("--verify", "single"), backup.returncode)


@slow
@earlier_releases.needs(compat.RELEASE_0_14_1)
class EarlierRelease(Safety):
    def test_repository_of_0_14_1_is_guarded_rescued_and_continued(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=compat.RELEASE_0_14_1)
        self.back_up_beside(cluster.old, "resize", "--size", "1G")
        self.assert_resized_world_is_restored()
        cluster.command("upgrade", timeout_s=600)
        self.report(cluster.directory, "single")
        self.assert_not_created(cluster.directory, "unmounted")
        self.assertIsNotNone(self.add(cluster)["parent"])
        self.assertEqual(self.states("--prune", "vault", "--keep-last", 1),
                         ["deleted", "deleted", "kept"])
        self.assertEqual([path.name for path in self.vault.glob("key*")], ["key"])
        subprocess.run([cluster.old_command, "backup", "--verify", self.vault, *self.secret],
                       check=True, capture_output=True)
        self.report(cluster.directory, "second", "--incremental")

    def test_unfinished_cold_reboot_on_nodes_of_0_14_1_is_known_to_status_and_backup(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=compat.RELEASE_0_14_1)
        cluster.old.execute("root.day = 1")  # objects make the reboot long
        with Process([cluster.old_command, "world", "reboot", cluster.directory, "--cold",
                      "--force"]) as reboot:
            wait_for(reboot, lambda: "loading" in reboot.output(), "the world is reset")
        cluster.environment = {"EIDOLON_NO_LIST": "", "XDG_STATE_HOME": str(self.place)}
        status = cluster.try_command("status")
        self.assertEqual(status.returncode, DEGRADED)
        self.assertIn("cold reboot is unfinished: only restore point", status.stdout)
        self.assertIn(" degraded ", eidolon("list", environment=cluster.environment).stdout)
        cluster.stop()
        self.assertExit(self.backup(cluster.directory, "single"), DEGRADED, "saving restore point")
