"""What each release of ../shared/compat has stored opens whole, with its running programs."""

import json

import compat
import earlier_releases
import early_clusters
import lab
from lab import OK
from sets import release, slow
from stored_contents import NOTES, PROGRAM, Contents, tell_program

RELEASE_0_17_0 = earlier_releases.commits()["0.17.0"]


class Stopped(Contents):
    def open(self, cluster):
        cluster.old.stop()
        cluster.start()

    def test_cluster_restore_points_and_saved_files_open(self):
        cluster = self.create()
        self.save(cluster.old)
        self.open(cluster)
        cluster.wait_ok()
        self.assert_holds(cluster, NOTES)
        self.note(cluster, "opened")
        cluster.kill(leader := cluster.wait_host())
        self.assert_holds(cluster, [*NOTES, "opened"], step=16)
        cluster.start_node(leader)
        cluster.wait_ok()
        self.assert_restore_points_work(cluster, [*NOTES, "opened"])
        cluster.command("destroy")
        self.assert_saved_files_open()


@slow
@earlier_releases.needs(compat.RELEASE_0_8_5)
class Running_0_8_5(Stopped, lab.TestCase):
    RELEASE = earlier_releases.of_commit(compat.RELEASE_0_8_5)

    def open(self, cluster):
        """It is too old for a rolling upgrade, so the command stops it."""
        cluster.command("upgrade", timeout_s=600)
        compat.assert_code_is_current(self, cluster)
        self.assert_project_is_kept(cluster)


@release
@earlier_releases.needs(compat.RELEASE_0_14_1)
class Stopped_0_14_1(Stopped, lab.TestCase):
    RELEASE = earlier_releases.of_commit(compat.RELEASE_0_14_1)


@release
@earlier_releases.needs(RELEASE_0_17_0)
class Stopped_0_17_0(Stopped, lab.TestCase):
    RELEASE = earlier_releases.of_commit(RELEASE_0_17_0)


class WithMicroPython(lab.TestCase):
    def assert_lab(self, cluster, balance):
        """Each check deposits 1."""
        found = json.loads(cluster.execute(compat.CHECK))
        self.assertEqual(found.pop("balance"), balance)
        self.assertNotIn(False, found.values(), found)

    def restore(self, backup, passphrase):
        place = self.folder()
        with open(f"{place}/passphrase", "w") as file:
            file.write(passphrase)
        heir = lab.Cluster(f"{place}/heir")
        self.addCleanup(self.remove_cluster, heir)
        self.assertExit(lab.eidolon("restore", backup, heir.directory, "--passphrase-file",
                                    file.name), OK)
        heir.start()
        return heir


@release
@earlier_releases.needs(compat.RELEASE_81BB865)
class Stopped_81bb865(WithMicroPython):
    def open_all(self, *options):
        has_linux = "--system" in options
        cluster = compat.released_cluster(self, *options)
        backup, passphrase = f"{self.folder()}/backup", f"{self.folder()}/passphrase"
        with open(passphrase, "w") as file:
            file.write("four words of mine\n")

        def assert_holds(cluster, balance, notes):
            self.assert_lab(cluster, balance)
            if has_linux:
                self.assertEqual(tell_program(cluster), notes)

        cluster.old.execute(early_clusters.LAB)
        if has_linux:
            cluster.old.command("shell", "--", "sh", "-c", PROGRAM)
            tell_program(cluster.old, "first")
        cluster.old.command("history", "keep", "first")
        self.assert_lab(cluster.old, 42)
        if has_linux:
            tell_program(cluster.old, "second")
        cluster.old.command("backup", backup, "--passphrase-file", passphrase)
        cluster.old.stop()

        cluster.start()
        assert_holds(cluster, 43, ["first", "second"])
        cluster.command("rewind", "first", "--yes")
        assert_holds(cluster, 42, ["first"])
        cluster.command("destroy")
        assert_holds(self.restore(backup, "four words of mine\n"), 43, ["first", "second"])

    def test_world_without_a_system(self):
        self.open_all("--nodes", 1)

    def test_world_with_linux_programs(self):
        self.open_all("--system", "small")


@slow
@compat.needs_compat
class Stopped_0_1(WithMicroPython):
    RELEASE = compat.RELEASE_0_1

    def assert_more(self, cluster, nodes):
        pass

    def open_twice(self, name, nodes):
        with compat.StoredCluster(name, nodes, self.RELEASE) as cluster:
            for balance in 42, 43:
                cluster.start()
                cluster.wait_ok()
                self.assert_lab(cluster, balance)
                self.assert_more(cluster, nodes)
                cluster.stop()

    def test_one_node(self):
        self.open_twice("one", 1)

    def test_three_nodes(self):
        self.open_twice("three", 3)


@release
@compat.needs_compat
class Stopped_0_2(Stopped_0_1):
    RELEASE = compat.RELEASE_0_2

    def assert_more(self, cluster, nodes):
        self.assertEqual(cluster.command("get", "site/hello.txt", "-"), "Grüße\n")
        self.assertEqual(cluster.command("ssh", "--", "print(6 * 7)"), "42\n")
        if nodes > 1:  # Modbus: read holding register 7
            plant = self.connect(cluster.forward(502))
            plant.send(bytes.fromhex("0001 0000 0006 01 03 0007 0001"))
            self.assertEqual(int.from_bytes(plant.read_exactly(11)[-2:]), 4711)

    def test_backup(self):
        backup = earlier_releases.cached(self.RELEASE, "three.save", early_clusters.write_backup)
        heir = self.restore(backup, early_clusters.PASSPHRASE)
        self.assert_lab(heir, 42)
        self.assert_more(heir, 3)
