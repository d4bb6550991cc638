"""A running cluster of an earlier release takes this one, and its backup is restored.

tests/qemu/long/minor_releases.py does the same from each minor release."""

import contextlib
import filecmp
import json
import os
import subprocess

import compat
import earlier_releases
import large_files
import lab
from compose_project import Project, addresses
from lab import OK, wait_until
from processes import Process, read_line
from sets import release, slow

PAGING, COMPOSE, REPOSITORY = (0, 7, 0), (0, 8, 0), (0, 14, 0)  # the first releases that have them
KERNEL = os.path.join(lab.ROOT, "build", "kernel.elf")
UPGRADE_S = 600

OBJECTS = """
import itertools, threading, time
class Account:
    def __init__(self):
        self.entries, self.itself, self.ticks = [], self, 0
    def note(self, text):
        self.entries.append(text)
def tick(account):
    while True:
        account.ticks += 1
        time.sleep(0.5)
root.account = Account()
root.table = {number: str(number) for number in range(1000)}
threading.Thread(target=tick, args=[root.account]).start()
"""
READ_OBJECTS = """
import json, time
assert root.account.itself is root.account and isinstance(root.account, Account)
assert root.table == {number: str(number) for number in range(1000)}
ticks = root.account.ticks
while root.account.ticks == ticks:
    time.sleep(0.1)
print(json.dumps(root.account.entries))
"""
# It numbers the lines of each connection, so a connection that was opened again would show.
SERVICE = {"command": ["nc", "-ll", "-p", "80", "-e", "sh", "-c",
                       'while read line; do echo "$$((n += 1)) $$line"; done'],
           "ports": ["80"], "volumes": ["data:/data"], "healthcheck": {"disable": True}}
COUNTER = 'while read line; do echo "$((n += 1)) $line"; done'


class Upgrade:
    """For a lab.TestCase. Each note is appended to an object, a file and a file in the volume."""

    RELEASE = None
    GOES_BACK = False

    def setUp(self):
        self.has_paging = self.RELEASE.version >= PAGING
        self.has_compose = self.RELEASE.version >= COMPOSE
        self.mib = 64 if self.has_paging else 8
        self.place = self.folder()
        self.project = Project(self.place)
        self.project.describe({"db": SERVICE}, volumes={"data": {}})
        self.secret = "--passphrase-file", os.path.join(self.place, "passphrase")
        self.project.write("passphrase", "four words of mine\n")

    def shells(self):
        """The options of `shell` for each place that has notes, and their file."""
        return [((), "/notes")] + [(("--service", "db"), "/data/notes")] * self.has_compose

    def note(self, cluster, text):
        cluster.execute(f"root.account.note({text!r})")
        for options, path in self.shells():
            cluster.command("shell", *options, "--", "sh", "-c", f"echo {text} >>{path}")

    def assert_holds(self, cluster, notes, step=1):
        self.assertEqual(json.loads(cluster.execute(READ_OBJECTS)), notes)
        for options, path in self.shells():
            self.assertEqual(cluster.command("shell", *options, "--", "cat", path).split(), notes)
        large_files.verify(cluster, "/large", self.mib, step)

    def up(self, cluster):
        """The address of the service."""
        cluster.environment = self.project.environment
        result = cluster.try_command("up", self.project.file)
        self.assertExit(result, OK)
        return addresses(result)["db"]

    def fill(self, old):
        old.execute(OBJECTS)
        self.address = self.up(old) if self.has_compose else None
        large_files.write(old, "/large", self.mib)
        if self.has_paging:
            self.assertGreater(self.mib << 20, old.node(1)["cache_bytes"])
        self.note(old, "first")
        old.command("shell", "--", "sh", "-c", "echo only then >/deleted")
        old.command("history", "keep", "first")
        old.command("shell", "--", "rm", "/deleted")
        self.note(old, "second")
        old.command("history", "keep", "second")
        self.note(old, "third")
        wait_until(lambda: all(point["disks"] == 3 for point in old.moments()),
                   "all disks have the restore points")

    def open_connections(self, old):
        """Returns a function that asks each connection for its line with the given number."""
        shell = self.enterContext(Process(
            [old.program, "shell", old.directory, "--", "sh", "-c", COUNTER],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
        client = self.connect(self.address) if self.has_compose else None

        def ask(number):
            shell.stdin.write(b"line\n")
            self.assertEqual(read_line(shell), b"%d line\n" % number)
            if client:
                client.send("line\n")
                self.assertEqual(client.wait_for("\n"), b"%d line\n" % number)
        return ask

    def update_linux_layer(self, cluster):
        """`upgrade` also succeeds if the new code refuses the world's state. So ask the world:
        `x 1` says that it runs its kernel's code already (port_live_update.c)."""
        said = cluster.command("upgrade", timeout_s=UPGRADE_S)
        with contextlib.closing(cluster.connect("renew")) as world:
            world.wait_for("p 1\n")
            self.assertEqual(world.wait_for("\n"), b"x 1\n", said)

    def upgrade(self, cluster):
        """The versions may be equal, before this release has its number. The kernels are not."""
        def is_new(node):
            return filecmp.cmp(f"{cluster.directory}/node{node}/kernel.elf", KERNEL, shallow=False)

        self.assertEqual([is_new(node) for node in (1, 2, 3)], [False] * 3)
        self.update_linux_layer(cluster)
        self.assertEqual([is_new(node) for node in (1, 2, 3)], [True] * 3)
        cluster.wait_ok()

    def go_back(self, cluster):
        """To the release's kernel; the Linux layer stays. Its command then works as before."""
        cluster.command("upgrade", "--to", f"{cluster.directory}/kernel.before",
                        timeout_s=UPGRADE_S)
        cluster.old.wait_ok()
        version = ".".join(map(str, self.RELEASE.version))
        self.assertEqual([node["release"] for node in cluster.status()["nodes"]], [version] * 3)

    def assert_restore_points_work(self, cluster, notes):
        cluster.command("get", "/deleted", f"{self.place}/deleted", "--at", "first")
        with open(f"{self.place}/deleted") as file:
            self.assertEqual(file.read(), "only then\n")
        cluster.command("shell", "--", "rm", "/large")
        cluster.command("rewind", "first", "--yes")
        self.assert_holds(cluster, ["first"])
        cluster.command("rewind", "last", "--yes")
        self.assertEqual(json.loads(cluster.execute(READ_OBJECTS)), notes)
        cluster.command("rewind", "second", "--yes")
        self.update_linux_layer(cluster)  # the restore point has the old one
        self.assert_holds(cluster, ["first", "second"], step=16)

    def assert_backup_is_restored(self, backup, notes):
        heir = lab.Cluster(os.path.join(self.place, "heir"))
        self.addCleanup(self.remove_cluster, heir)
        self.assertExit(lab.eidolon("restore", backup, heir.directory, *self.secret), OK)
        heir.start()
        self.assert_holds(heir, notes)
        self.update_linux_layer(heir)
        self.note(heir, "restored")
        self.assert_holds(heir, [*notes, "restored"], step=16)
        heir.command("destroy")

    def test_data_connections_restore_points_and_the_backup_survive(self):
        sizes = ("--size", "512M", "--memory", 176) if self.has_paging else ()
        cluster = compat.released_cluster(self, "--system", "small", *sizes,
                                          release=self.RELEASE.commit)
        self.fill(cluster.old)
        notes = ["first", "second", "third"]
        backup = os.path.join(self.place, "backup")
        cluster.old.command("backup", backup, *self.secret)
        vaults = [os.path.join(self.place, "vault")] * (self.RELEASE.version >= REPOSITORY)
        for vault in vaults:
            cluster.old.command("backup", vault, "--incremental", *self.secret)
        points = {(point["number"], point["name"]) for point in cluster.old.moments()
                  if point["kind"] != "scheduled"}
        ask = self.open_connections(cluster.old)
        ask(1)

        self.upgrade(cluster)
        ask(2)
        self.assertLessEqual(points, {(one["number"], one["name"]) for one in cluster.moments()})
        self.assert_holds(cluster, notes)
        self.note(cluster, "upgraded")
        cluster.kill(leader := cluster.wait_host())
        ask(3)
        cluster.start_node(leader)
        cluster.wait_ok()
        if self.GOES_BACK:
            self.go_back(cluster)
            ask(4)
            self.assert_holds(cluster.old, [*notes, "upgraded"], step=16)
            self.upgrade(cluster)
            ask(5)
        if self.has_compose:  # the same project; its container may restart, but is not replaced
            cluster.command("shell", "--service", "db", "--", "touch", "/own")
            self.assertEqual(self.up(cluster), self.address)
            cluster.command("shell", "--service", "db", "--", "test", "-e", "/own")

        self.assert_restore_points_work(cluster, [*notes, "upgraded"])
        cluster.command("destroy")
        for source in backup, *vaults:
            self.assert_backup_is_restored(source, notes)


RELEASES = {release.commit: release for release in earlier_releases.table()}
PREVIOUS = earlier_releases.table()[-1]


@slow
@earlier_releases.needs(compat.RELEASE_0_8_5)
class Stored_0_8_5(Upgrade, lab.TestCase):
    RELEASE = RELEASES[compat.RELEASE_0_8_5]


@release
@earlier_releases.needs(compat.RELEASE_0_14_1)
class Stored_0_14_1(Upgrade, lab.TestCase):
    RELEASE = RELEASES[compat.RELEASE_0_14_1]


@slow
@earlier_releases.needs(PREVIOUS.commit)
class PreviousRelease(Upgrade, lab.TestCase):
    RELEASE = PREVIOUS
    GOES_BACK = True
