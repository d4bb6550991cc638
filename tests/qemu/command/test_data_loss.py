"""Commands that delete or overwrite (docs/command.md) cost nothing that they were not asked for:
with a wrong argument, in a copied directory, on a full disk, and when they are interrupted."""

import filecmp
import os
import resource
import shutil
import signal
import socket
import subprocess

import fakes
import lab
from lab import DEGRADED, EIDOLON, FAILED, NOT_FOUND, OK, ROOT, USAGE, eidolon, wait_until
from privileges import needs_root
from scenario import Scenario
from sets import slow

MINE = b"the only copy\n"
BACKUP = b"EIDNSAVE" + bytes(100)


def write(path, data=MINE):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(data)
    return path


def read(path, count=-1):
    with open(path, "rb") as file:
        return file.read(count)


def files_in(directory):
    return sorted(os.path.relpath(os.path.join(parent, name), directory)
                  for parent, _, names in os.walk(directory) for name in names)


def copy_of(cluster, option="-a"):
    copy = lab.Cluster(cluster.directory + ".copy", cluster.environment)
    subprocess.run(["cp", option, cluster.directory, copy.directory], check=True)
    return copy


def limited(limit, *words, survives=True):
    """Run the command with files of at most `limit` bytes: a write beyond fails, or kills it."""
    def prepare():
        resource.setrlimit(resource.RLIMIT_FSIZE, (limit, limit))
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN if survives else signal.SIG_DFL)
    return subprocess.run([EIDOLON, *map(str, words)], capture_output=True, text=True,
                          preexec_fn=prepare, restore_signals=False, timeout=180)


class Directories(fakes.FakeTestCase):
    def stopped(self, nodes=1):
        return self.fake_cluster(nodes, world=False, speaking=False, start=False)

    def test_destroy_leaves_and_names_the_users_files(self):
        cluster = self.stopped()
        mine = ["monday.save", "node1/notes", "node2/disk.img", "ssh/config"]
        for name in mine:
            write(os.path.join(cluster.directory, name))
        self.assertExit(cluster.try_command("destroy"), FAILED, "(monday.save, node1, node2, ssh)")
        self.assertEqual(files_in(cluster.directory), mine)

    def test_destroy_follows_no_link(self):
        cluster, other = self.stopped(), self.stopped()
        before = files_in(other.directory)
        for name in "node1", "ssh":
            shutil.rmtree(os.path.join(cluster.directory, name))
            os.symlink(os.path.join(other.directory, name), os.path.join(cluster.directory, name))
        for name in "old-world", "renewal-next":
            os.symlink(other.directory, os.path.join(cluster.directory, name))
        self.assertExit(cluster.try_command("destroy"), FAILED, "node1, old-world")
        self.assertEqual(files_in(other.directory), before)

    def test_destroy_that_was_interrupted_is_completed(self):
        cluster = self.stopped(nodes=3)
        shutil.rmtree(os.path.join(cluster.directory, "node1"))
        os.unlink(self.path(cluster, 2, "boot.conf"))
        cluster.command("destroy")
        self.assertFalse(os.path.exists(cluster.directory))

    def assert_copy_is_refused(self, cluster, option):
        copy, pid = copy_of(cluster, option), cluster.node(1)["pid"]
        for words in ["stop"], ["start"], ["destroy"], ["node", "lose-disk", 1], ["fault", "heal"]:
            self.assertExit(copy.try_command(*words), FAILED, f"is a copy of {cluster.directory}")
        self.assertEqual(cluster.node(1)["pid"], pid)
        self.assertNotEqual(read(self.path(cluster, 1, "disk.img"), 4096), bytes(4096))

    def test_a_copy_of_hard_links_does_not_act_on_the_running_original(self):
        cluster = self.fake_cluster(nodes=1)
        self.assert_copy_is_refused(cluster, "-al")
        self.assertEqual(cluster.status()["state"], "ok")

    def test_a_copy_of_symbolic_links_does_not_act_on_the_original(self):
        self.assert_copy_is_refused(self.stopped(), "-as")

    def test_a_copy_does_not_act_on_a_disk_that_the_original_keeps_elsewhere(self):
        cluster = self.stopped()
        node = os.path.join(cluster.directory, "node1")
        os.symlink(shutil.move(node, self.folder()), node)
        self.assert_copy_is_refused(cluster, "-a")

    def test_a_directory_that_was_renamed_is_the_original_of_later_copies(self):
        cluster = self.stopped()
        cluster.directory = shutil.move(cluster.directory, cluster.directory + ".moved")
        cluster.status()
        self.assert_copy_is_refused(cluster, "-al")

    def test_lose_disk_keeps_the_last_disk_and_never_replaces_a_kept_one(self):
        cluster = self.stopped()
        disk, kept = (self.path(cluster, 1, name) for name in ("disk.img", "disk.img.erased"))
        before = read(disk, 4096)
        self.assertExit(cluster.try_command("node", "lose-disk", 1), OK, kept)
        cluster.lose_disk(1)
        self.assertEqual(read(disk, 4096), bytes(4096))
        write(disk)
        self.assertExit(cluster.try_command("node", "lose-disk", 1), FAILED, "File exists")
        self.assertEqual((read(disk), read(kept, 4096)), (MINE, before))
        cluster.command("destroy")

    def test_lose_disk_that_fails_leaves_the_disk_in_its_place(self):
        cluster = self.stopped()
        before = files_in(cluster.directory), read(self.path(cluster, 1, "disk.img"), 4096)
        self.assertExit(limited(1 << 20, "node", "lose-disk", cluster.directory, 1), FAILED)
        self.assertEqual(
            (files_in(cluster.directory), read(self.path(cluster, 1, "disk.img"), 4096)), before)

    def test_lose_disk_cut_short_still_keeps_the_last_disk(self):
        cluster = self.stopped()
        disk = self.path(cluster, 1, "disk.img")
        before = read(disk, 4096)
        result = limited(1 << 20, "node", "lose-disk", cluster.directory, 1, survives=False)
        self.assertEqual((result.returncode, read(disk, 4096)), (-signal.SIGXFSZ, before))
        cluster.lose_disk(1)
        self.assertEqual(read(f"{disk}.erased", 4096), before)

    def test_lose_disk_keeps_nothing_while_others_have_the_world(self):
        cluster = self.fake_cluster()
        cluster.kill(3)
        cluster.lose_disk(3)
        self.assertNotIn("node3/disk.img.erased", files_in(cluster.directory))

    def test_capture_and_image_replace_neither_a_backup_nor_a_file_of_any_cluster(self):
        cluster, other, place = self.fake_cluster(nodes=1), self.stopped(), self.folder()
        os.symlink(self.path(other, 1, "disk.img"), os.path.join(place, "link"))
        for path in (self.path(cluster, 1, "disk.img"), self.path(other, 1, "boot.conf"),
                     f"{other.directory}/node1/../cluster", f"{other.directory}/ssh//owner",
                     f"{place}/link", write(f"{place}/monday.save", BACKUP)):
            before = read(path, 4096)
            for words in ["capture", path], ["image", 1, "--iso", path]:
                self.assertExit(cluster.try_command(*words), FAILED, "is not overwritten")
                self.assertEqual(read(path, 4096), before)

    def test_capture_replaces_another_file_even_in_the_clusters_directory(self):
        cluster = self.fake_cluster(nodes=1)
        path = write(os.path.join(cluster.directory, "fake-frames"), MINE * 1000)
        cluster.command("capture", path)
        cluster.command("capture", "--stop")
        self.assertNotIn(MINE, read(path))

    def test_image_that_fails_leaves_the_old_file_and_the_nodes_kernel(self):
        cluster, place = self.fake_cluster(nodes=1), self.folder()
        path = write(f"{place}/node.iso")
        self.assertExit(limited(4096, "image", cluster.directory, 1, "--iso", path), FAILED)
        self.assertEqual((files_in(place), read(path)), (["node.iso"], MINE))
        eidolon("image", cluster.directory, 1, "--iso", path)
        self.assertTrue(filecmp.cmp(self.path(cluster, 1, "kernel.elf"), fakes.FAKE_QEMU, False))

    def test_create_that_fails_leaves_nothing(self):
        place = self.folder()
        self.assertExit(limited(1 << 20, "create", f"{place}/a/c", "--nodes", 1), FAILED)
        self.assertEqual(os.listdir(place), [])

    def test_uninstall_leaves_the_disks_of_nodes(self):
        place = self.folder()
        write(f"{place}/var/lib/eidolon/kernel.elf")
        write(f"{place}/var/lib/eidolon/abc-node1/node1/disk.img")
        subprocess.run(["make", "-C", ROOT, "uninstall", f"DESTDIR={place}", "PREFIX=/var"],
                       check=True, capture_output=True)
        self.assertEqual(files_in(place), ["var/lib/eidolon/abc-node1/node1/disk.img"])


class Hosts(lab.TestCase):
    """The host is a loopback port that refuses connections; its ssh only records that it ran."""

    BESIDE_OTHERS = True

    def setUp(self):
        self.place = self.folder()
        os.chmod(write(f"{self.place}/ssh", b'#!/bin/sh\necho "$@" >>"$0.ran"\n'), 0o755)
        self.agent = socket.socket()
        self.addCleanup(self.agent.close)
        self.agent.bind(("127.0.0.1", 0))
        self.plant = self.create("plant")

    def create(self, name):
        plant = lab.Cluster(f"{self.place}/{name}",
                            {"PATH": f"{self.place}:{os.environ['PATH']}", **lab.UNBORN})
        plant.command("create", "--hosts", "127.0.0.1", "--agent-port", self.agent.getsockname()[1],
                      "--world-address", "192.0.2.100/24", "--gateway", "none")
        self.addCleanup(plant.try_command, "destroy", "--leave-hosts")
        return plant

    @slow
    def test_destroy_of_a_copy_leaves_the_nodes_on_their_hosts(self):
        os.unlink(f"{self.plant.directory}/node1/first-disk")  # as when its node has been seen
        copy = copy_of(self.plant)
        self.addCleanup(copy.try_command, "destroy", "--leave-hosts")
        self.assertExit(copy.try_command("destroy"), FAILED, f"a copy of {self.plant.directory}")
        self.assertExit(copy.try_command("destroy", "--leave-hosts"), OK, "stay on their hosts")
        self.assertFalse(os.path.exists(copy.directory) or os.path.exists(f"{self.place}/ssh.ran"))
        self.plant.command("destroy")
        self.assertIn(b"--erase", read(f"{self.place}/ssh.ran"))

    def test_deploy_with_a_wrong_host_installs_on_none(self):
        self.assertExit(self.plant.try_command("deploy", "127.0.0.1", "typo"), NOT_FOUND, "`typo`")
        self.assertFalse(os.path.exists(f"{self.place}/ssh.ran"))

    def test_monitor_key_cut_short_keeps_the_old_key(self):
        self.assertExit(self.plant.try_command("monitor-key"), DEGRADED)
        before = read(f"{self.plant.directory}/ssh/monitor")
        for survives, code in (True, FAILED), (False, -signal.SIGXFSZ):
            result = limited(8, "monitor-key", self.plant.directory, "--new", survives=survives)
            self.assertExit(result, code)
            self.assertEqual(read(f"{self.plant.directory}/ssh/monitor"), before)
        self.plant.command("destroy", "--leave-hosts")

    def test_monitor_key_that_is_refused_keeps_the_old_key(self):
        self.assertExit(self.plant.try_command("monitor-key", f"{self.place}/eyes"), DEGRADED)
        before = read(f"{self.plant.directory}/ssh/monitor")
        result = self.plant.try_command("monitor-key", f"{self.place}/eyes", "--new")
        self.assertExit(result, FAILED, "exists already")
        self.assertEqual(read(f"{self.plant.directory}/ssh/monitor"), before)
        self.plant.try_command("monitor-key", "--new")
        self.assertNotEqual(read(f"{self.plant.directory}/ssh/monitor"), before)


@slow
@needs_root
class FullDisk(fakes.FakeTestCase):
    def test_commands_on_a_full_disk_damage_no_file_and_destroy_makes_room(self):
        place = self.folder()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "none", place], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", place], check=True)
        cluster = self.fake_cluster(nodes=1, start=False)
        cluster = lab.Cluster(shutil.move(cluster.directory, place, copy_function=self.copy),
                              cluster.environment)
        self.addCleanup(self.remove_cluster, cluster)
        cluster.start()
        write(f"{place}/node.iso")
        with self.assertRaises(OSError):
            write(f"{place}/filler", bytes(64 << 20))
        names = "c/cluster", "c/node1/boot.conf", "c/node1/disk.img", "c/ssh/owner", "node.iso"
        before = [read(f"{place}/{name}", 4096) for name in names]
        for words in (["ntp", "127.0.0.1"], ["image", 1, "--iso", f"{place}/node.iso"],
                      ["capture", f"{place}/frames"]):
            self.assertExit(cluster.try_command(*words), FAILED, "No space left")
        cluster.stop()
        self.assertEqual([read(f"{place}/{name}", 4096) for name in names], before)
        self.destroy_fakes(cluster)
        cluster.command("destroy")

    @staticmethod
    def copy(source, target):
        subprocess.run(["cp", "-a", "--sparse=always", source, target], check=True)


@slow
class World(Scenario, lab.TestCase):
    OPTIONS = {"nodes": 1, "system": "small"}
    PROGRAM = "open('/tmp/large', 'wb').write(b'new' * 2**20)"

    def shell(self, line):
        return self.cluster.command("shell", "--", "sh", "-c", line)

    def test_get_that_fails_or_is_killed_leaves_the_old_file_and_nothing_else(self):
        place = self.folder()
        path = write(f"{place}/large")
        for survives, code in (True, FAILED), (False, -signal.SIGXFSZ):
            result = limited(1 << 20, "get", self.cluster.directory, "/tmp/large", path,
                             survives=survives)
            self.assertExit(result, code)
            self.assertEqual((files_in(place), read(path)), (["large"], MINE))
        self.assertExit(self.cluster.try_command("get", "/tmp/missing", path), FAILED)
        self.assertEqual(read(path), MINE)

    def test_get_replaces_the_file_behind_a_link_and_keeps_its_permissions(self):
        place = self.folder()
        path = write(f"{place}/{'x' * 255}")
        os.chmod(path, 0o640)
        os.symlink(path, f"{place}/link")
        self.cluster.command("get", "/tmp/large", f"{place}/link")
        self.assertEqual((os.path.getsize(path), os.stat(path).st_mode & 0o777), (3 << 20, 0o640))

    def test_get_into_the_clusters_directory_spares_its_files(self):
        self.shell("mkdir -p /tmp/node1; echo a >/tmp/node1/disk.img; echo b >/tmp/node1/other")
        result = self.cluster.try_command("get", "/tmp/node1", self.cluster.directory)
        self.assertExit(result, FAILED, "disk.img is one of a cluster's own files")
        os.unlink(f"{self.cluster.directory}/node1/other")
        self.assertGreater(os.path.getsize(f"{self.cluster.directory}/node1/disk.img"), 1 << 20)

    def test_put_of_an_empty_name_does_not_copy_the_current_directory(self):
        place = os.path.dirname(write(f"{self.folder()}/file"))
        result = self.cluster.try_command("put", "", "--to", "/tmp/empty/", folder=place)
        self.assertExit(result, USAGE, "empty")

    def test_put_and_run_into_a_full_world_leave_the_old_file(self):
        program = write(f"{self.folder()}/prints.sh", b"echo old\n")
        self.assertEqual(self.cluster.command("run", program), "old\n")
        there = self.shell("ls /srv/programs/*/prints.sh").strip()
        self.addCleanup(self.shell, "rm /tmp/filler")
        self.shell("dd if=/dev/zero of=/tmp/room bs=1M count=1; "
                   "cat /dev/zero >/tmp/filler; rm /tmp/room")
        write(program, b"#" * (8 << 20))
        for words in ["put", program, "--to", there], ["run", program]:
            self.assertExit(self.cluster.try_command(*words), FAILED, "memory")
            self.assertEqual(self.shell(f"cat {there}; ls -A {os.path.dirname(there)}"),
                             "echo old\nprints.sh\n")

    def test_put_whose_connection_ends_leaves_the_old_file_and_nothing_else(self):
        """As `put` speaks, since a real one cannot be stopped at a known byte."""
        def is_receiving():
            return "file-server" in self.shell("ls -l /proc/[0-9]*/exe 2>/dev/null; true")
        self.shell("mkdir /tmp/cut; echo old >/tmp/cut/file")
        put = self.connect(self.cluster.attach_address())
        put.send("exec /files 1\n")
        put.wait_for("files 1\n")
        put.send("put 12 1000000\ntmp/cut/file" + "x" * 100000)
        self.assertTrue(is_receiving())
        put.close()
        wait_until(lambda: not is_receiving(), "the world gives up")
        self.assertEqual(self.shell("cat /tmp/cut/file; ls -A /tmp/cut"), "old\nfile\n")

    def test_backup_that_fails_leaves_no_file_and_replaces_none(self):
        place = self.folder()
        secret = "--passphrase-file", write(f"{place}/secret", b"four words of mine\n")
        for name in "secret", "new":
            result = limited(1 << 16, "backup", self.cluster.directory, f"{place}/{name}", *secret)
            self.assertExit(result, FAILED)
        self.assertEqual((files_in(place), read(secret[1])), (["secret"], b"four words of mine\n"))

    def test_reset_of_a_running_world_is_refused(self):
        self.assertExit(self.cluster.try_command("world", "reset"), FAILED, "would destroy it")

    def test_shell_whose_program_is_not_started_fails(self):
        self.cluster.command("shell", "--session", "taken", "--", "sleep", 999)
        result = self.cluster.try_command("shell", "--session", "taken", "--", "true")
        self.assertExit(result, 255, "`true` was not started")
        self.cluster.command("session", "end", "taken")

    def test_forced_reboot_gives_programs_no_notice_and_keeps_the_files(self):
        self.shell("(trap 'touch /tmp/noticed' TERM HUP; touch /tmp/waits; sleep 999 & wait) "
                   ">/dev/null 2>&1 & until [ -e /tmp/waits ]; do sleep 0.1; done")
        self.cluster.command("world", "reboot", "--force")
        self.assertEqual(self.shell("ls /tmp/waits /tmp/noticed; true"), "/tmp/waits\n")

    def test_desktop_opens_its_link_only_when_asked_to(self):
        place = self.folder()
        os.chmod(write(f"{place}/xdg-open", b'#!/bin/sh\necho "$1" >>"$0.ran"\n'), 0o755)
        desk = lab.Cluster(self.cluster.directory, {"PATH": f"{place}:{os.environ['PATH']}"})
        desk.command("desktop")
        link = desk.command("desktop", "--open").encode()
        wait_until(lambda: os.path.exists(f"{place}/xdg-open.ran") and
                   read(f"{place}/xdg-open.ran") == link, "the second link alone is opened")

    def test_the_last_disk_comes_back_after_lose_disk(self):
        self.shell("echo kept >/tmp/last")
        self.cluster.kill(1)
        self.cluster.lose_disk(1)
        disk = f"{self.cluster.directory}/node1/disk.img"
        os.rename(f"{disk}.erased", disk)
        self.cluster.start()
        self.assertEqual(self.shell("cat /tmp/last"), "kept\n")
