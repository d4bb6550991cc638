"""Commands and policies that replace data, on a host file system that is full (docs/command.md).
Each must keep what exists, and succeed when there is space again."""

import os
import signal
import subprocess
from pathlib import Path

import fakes
import lab
from container_registry import Registry
from follower import Follower
from lab import EIDOLON, FAILED, OK, eidolon, wait_until
from privileges import needs_root
from processes import Process, wait_for
from sets import on_qemu, slow
from test_container_images import BASE, ONE, TWO, ImageCase, padded
from test_hosts_command import OnHosts

MIB = 1 << 20


class OwnFileSystem(lab.TestCase):
    """`place` is a tmpfs."""

    def setUp(self):
        super().setUp()
        self.place = Path(self.folder())
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=2g,mode=700", "none", self.place],
                       check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.place], check=True)

    def leave_free(self, count):
        """Shrink or grow it. Nothing may write meanwhile unless `count` has room for that."""
        about = os.statvfs(self.place)
        size = (about.f_blocks - about.f_bfree) * about.f_frsize + count
        assert size > 0, "a size of 0 means no limit"
        subprocess.run(["mount", "-o", f"remount,size={size}", self.place], check=True)

    def make_room(self):
        self.leave_free(2048 * MIB)

    def create(self, nodes=1, environment=None):
        cluster = lab.Cluster(f"{self.place}/c", environment)
        cluster.command("create", "--nodes", nodes)
        self.addCleanup(self.remove_cluster, cluster)
        return cluster

    def start_world(self, **options):
        cluster = self.create(**options)
        cluster.start()
        cluster.execute("root.kept = 42")
        return cluster

    def assert_kept(self, cluster):
        self.assertEqual(cluster.execute("print(root.kept)"), "42\n")


@slow
@needs_root
class Worlds(OwnFileSystem):
    @on_qemu
    def test_changes_are_refused_before_a_node_stops(self):
        cluster = self.start_world()
        cluster.command("history", "keep", "then")
        cluster.execute("root.kept = 43")
        kernel = Path(self.folder(), "kernel")
        kernel.write_bytes((self.place / "c/node1/kernel.elf").read_bytes() + b"other")
        changes = (["resize", "--disk", 1024], ["upgrade", "--to", kernel],
                   ["rewind", "then", "--yes"])

        def state():
            return cluster.node(1)["pid"], (self.place / "c/cluster").read_text()
        before = state()
        self.leave_free(24 * MIB)
        for words in changes:
            self.assertExit(cluster.try_command(*words), FAILED, "free some space")
        self.make_room()
        self.assertEqual((state(), cluster.execute("print(root.kept)")), (before, "43\n"))
        for words in changes:
            cluster.command(*words)
        self.assert_kept(cluster)

    def test_nodes_that_fill_the_disk_announce_it_lose_nothing_and_return(self):
        cluster = self.start_world(nodes=3)
        cluster.wait_ok()
        cluster.command("history", "keep", "then")
        cluster.execute("root.kept = 43")
        self.leave_free(16 * MIB)
        wait_until(lambda: "of node 3 is nearly full" in cluster.command("events"), "the event")
        self.assertEqual(cluster.status()["state"], "degraded")
        self.assertIn('node="3",kind="host-full"} 1', cluster.command("status", "-o", "prometheus"))
        with Process([EIDOLON, "exec", cluster.directory,
                      "import os\nfor _ in range(3): root.noise = os.urandom(4 << 20)"]) as writer:
            wait_for(writer, lambda: [node["disk"] for node in cluster.status()["nodes"]].count(
                "failed") >= 2, "most nodes notice the full disk")
        self.make_room()
        cluster.wait_ok()
        wait_until(lambda: "of node 3 has space again" in cluster.command("events"), "its end")
        self.assertEqual(cluster.execute("print(root.kept)", "other"), "43\n")
        cluster.command("rewind", "then", "--yes")
        self.assert_kept(cluster)

    def test_create_warns_of_disks_that_cannot_reach_their_size(self):
        result = eidolon("create", "c", "--nodes", 1, "--disk", 4000, folder=self.place)
        self.assertExit(result, OK, "warning: the disk images can grow by")

    def lose_majority(self):
        cluster = self.start_world(nodes=3)
        cluster.wait_equal_digests()
        cluster.kill_all()
        for node in 1, 2:
            cluster.lose_disk(node)
        return cluster

    def test_restore_points_are_listed_while_the_node_cannot_write(self):
        cluster = self.start_world()
        cluster.command("history", "keep", "audit")
        self.leave_free(MIB)
        with Process([EIDOLON, "exec", cluster.directory,
                      "import os; root.noise = os.urandom(8 << 20)"]) as writer:
            wait_until(lambda: "no such command" in
                       cluster.try_command("node", "manage", 1, "moments").stderr,
                       "the node takes no part")
            self.assertIn("audit", cluster.command("history"))
            self.make_room()
            self.assertEqual(writer.wait(lab.START_S), OK)
        self.assert_kept(cluster)

    def test_recover_that_does_not_fit_gives_the_space_back(self):
        cluster = self.lose_majority()
        self.leave_free(4 * MIB)
        self.assertExit(cluster.try_command("recover", "--yes"), FAILED, "No space left")
        self.assertFalse((self.place / "c/renewal-next").exists())
        self.make_room()
        cluster.command("recover", "--yes")
        self.assert_kept(cluster)

    def test_recover_that_fails_between_the_keys_and_the_disk_is_completed(self):
        """A rename can fail with ENOSPC, but not on tmpfs. Onto a mount point it always fails."""
        cluster = self.lose_majority()
        cluster.start_node(3)
        disk = self.place / "c/node3/disk.img"
        subprocess.run(["mount", "--bind", disk, disk], check=True)
        results = cluster.try_command("recover", "--yes"), cluster.try_command("node", "start", 3)
        subprocess.run(["umount", "--lazy", disk], check=True)
        cluster.start()
        self.assert_kept(cluster)
        self.assertExit(results[0], FAILED, "to finish")
        self.assertExit(results[1], FAILED, "cannot finish")

    def test_restore_that_does_not_fit_or_is_interrupted_makes_no_cluster(self):
        first, files = self.cluster(1), Path(self.folder())
        first.execute("root.kept = 42")
        first.command("history", "keep", "then")
        (files / "secret").write_text("four words of mine\n")
        secret = "--passphrase-file", files / "secret"
        first.command("backup", files / "saved", *secret)
        first.stop()
        new = lab.Cluster(f"{self.place}/new")
        self.addCleanup(self.remove_cluster, new)

        self.leave_free(4 * MIB)
        for source, *options in (files / "saved", *secret), (first.directory, "--at", "then"):
            self.assertExit(eidolon("restore", source, new.directory, *options), FAILED,
                            "No space left")
            self.assertEqual(os.listdir(self.place), [])
        self.make_room()

        saved = (files / "saved").read_bytes()
        for number, leftovers in (signal.SIGTERM, []), (signal.SIGKILL, [".creating"]):
            with Process([EIDOLON, "restore", "-", new.directory, *secret],
                         stdin=subprocess.PIPE) as restore:
                restore.stdin.write(saved[:len(saved) // 2])
                restore.stdin.flush()
                wait_for(restore, lambda: os.listdir(self.place), "it writes the disk")
                restore.send_signal(number)
                restore.communicate(saved[len(saved) // 2:], lab.DEADLINE_S)
            self.assertEqual([name.split("-")[0] for name in os.listdir(self.place)], leftovers)
        self.assertExit(eidolon("restore", files / "saved", new.directory, *secret), OK)
        new.start()
        self.assert_kept(new)


@slow
@needs_root
class FullHost(OnHosts):
    def make(self):
        super().make()
        self.small = Path(self.place, "small")
        self.small.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=300m", "none", self.small], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.small], check=True)

    def files(self, host):
        return str(self.small / "node") if host is self.hosts[0] else super().files(host)

    def test_the_node_of_a_full_host_is_reported_and_returns(self):
        self.wait_state("ok")
        with open(self.small / "ballast", "wb") as ballast:
            subprocess.run(["cat", "/dev/zero"], stdout=ballast, stderr=subprocess.DEVNULL)
        self.text_of("import os; root.noise = os.urandom(1 << 20)")
        wait_until(lambda: self.status()["nodes"][0]["disk"] == "failed", "a write fails")
        self.assertEqual([(one["kind"], one["node"]) for one in self.status()["conditions"]
                          if one["degrades"]], [("host-full", 1)])
        wait_until(lambda: "nearly full" in Path(self.log(self.hosts[0])).read_text(),
                   "the agent's journal has it")
        (self.small / "ballast").unlink()
        self.wait_state("ok")
        wait_until(lambda: "of node 1 is nearly full" in self.done("events", self.directory),
                   "the event is written when there is space for it")


@slow
@needs_root
class Logs(OwnFileSystem, fakes.FakeTestCase):
    def test_the_log_of_a_running_node_is_rotated(self):
        cluster = self.create(environment=fakes.ENVIRONMENT)
        cluster.start_node(1)
        log = self.place / "c/node1/node.log"
        log.write_text("1.0 info event 1 start marked\n")
        follower = Follower(self, "log", cluster.directory, 1, "-f")
        follower.expect("marked\n")
        follower.process.send_signal(signal.SIGSTOP)
        os.truncate(log, 33 * MIB)
        wait_until(lambda: log.stat().st_size < MIB, "the rotation")
        log.write_text("rotated\n")
        follower.process.send_signal(signal.SIGCONT)
        follower.expect("rotated\n")
        self.assertTrue(follower.text().startswith(log.with_suffix(".log.1").read_text()))
        self.assertNotIn("missing]", follower.text().replace("\0", ""))
        self.assertIn("marked", cluster.command("events"))

    def test_a_log_stays_until_its_events_can_be_saved(self):
        cluster = self.create(environment=fakes.ENVIRONMENT)
        log = self.place / "c/node1/node.log"
        log.write_text("".join(f"1.0 info event {at} start {'x' * 200} marked\n"
                               for at in range(1, 1001)))
        os.truncate(log, 33 * MIB)
        for free, is_rotated in (128 << 10, False), (MIB, True):
            self.leave_free(free)
            cluster.start_node(1)
            cluster.stop()
            self.assertEqual(cluster.command("events").count("marked"), 1000)
            self.assertEqual(log.with_suffix(".log.1").exists(), is_rotated)


@slow
@needs_root
class Images(OwnFileSystem, ImageCase):
    def test_a_pull_that_does_not_fit_leaves_the_cached_image(self):
        self.environment["XDG_CACHE_HOME"] = str(self.place)
        registry = self.enterContext(Registry())
        name = registry.push("a:1", [BASE, ONE])
        self.fetch(name)
        registry.push("a:1", [BASE, TWO])
        for free in 0, 4096:
            self.leave_free(free)
            self.fetch(name, fails="(?i)no space left")
            self.assertEqual(self.unpack(name, policy="never")[1], padded(b"one"))
        self.make_room()
        self.assertEqual(self.unpack(name)[1], padded(b"two"))
