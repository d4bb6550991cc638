"""All kinds of data that the command of an earlier release can store, and their checks."""

import json
import os

import compat
import lab
import large_files
from compose_project import Project, addresses
from lab import OK, wait_until

PAGING, COMPOSE, REPOSITORY, EXPORTS = (0, 7, 0), (0, 8, 0), (0, 14, 0), (0, 14, 0)  # since
NOTES = ["first", "second", "third"]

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
READ_IMPORTED = """
import json
assert root.imported is not root.account and root.imported.itself is root.imported
root.imported.note("imported")
print(json.dumps(root.imported.entries))
"""
# It numbers the lines of each connection, so a connection that was opened again would show.
SERVICE = {"command": ["nc", "-ll", "-p", "80", "-e", "sh", "-c",
                       'while read line; do echo "$$((n += 1)) $$line"; done'],
           "ports": ["80"], "volumes": ["data:/data"], "healthcheck": {"disable": True}}
# A Linux program whose memory has the only copy of its notes.
PROGRAM = """mkfifo /question /answer
setsid sh -c 'while :; do read text </question; notes="$notes $text"; echo $notes >/answer; done' \
    </dev/null >/dev/null 2>&1 &
"""


def tell_program(cluster, text=""):
    """Returns all that the program was told."""
    source = f"echo {text} >/question; cat /answer"
    return cluster.command("shell", "--", "sh", "-c", source).split()


class Contents:
    """For a lab.TestCase. Each note goes to an object, a file, a program and a Compose volume."""

    RELEASE = None  # of earlier_releases.table()

    def setUp(self):
        self.has_paging = self.RELEASE.version >= PAGING
        self.has_compose = self.RELEASE.version >= COMPOSE
        self.mib = 64 if self.has_paging else 8
        self.place = self.folder()
        self.project = Project(self.place)
        self.project.describe({"db": SERVICE}, volumes={"data": {}})
        self.secret = "--passphrase-file", os.path.join(self.place, "passphrase")
        self.project.write("passphrase", "four words of mine\n")

    def create(self, *options):
        """A running cluster of the release, as of compat.released_cluster, that has NOTES."""
        sizes = ("--size", "512M", "--memory", 176) if self.has_paging else ()
        cluster = compat.released_cluster(self, "--system", "small", *sizes, *options,
                                          release=self.RELEASE.commit)
        self.fill(cluster.old)
        return cluster

    def fill(self, old):
        old.execute(OBJECTS)
        old.command("shell", "--", "sh", "-c", PROGRAM)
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
        disks = len(old.status()["nodes"])
        wait_until(lambda: all(point["disks"] == disks for point in old.moments()),
                   "all disks have the restore points")
        self.points = {(point["number"], point["name"]) for point in old.moments()
                       if point["kind"] != "scheduled"}

    def save(self, old):
        """Writes a backup, and a repository and an export if the release has them."""
        self.backups = [os.path.join(self.place, "backup")]
        old.command("backup", self.backups[0], *self.secret)
        if self.RELEASE.version >= REPOSITORY:
            self.backups.append(os.path.join(self.place, "vault"))
            old.command("backup", self.backups[1], "--incremental", *self.secret)
        if self.RELEASE.version >= EXPORTS:
            old.command("object", "export", "/account", f"{self.place}/account.objects")

    def shells(self):
        """The options of `shell` for each place that has notes, and their file."""
        return [((), "/notes")] + [(("--service", "db"), "/data/notes")] * self.has_compose

    def note(self, cluster, text):
        cluster.execute(f"root.account.note({text!r})")
        tell_program(cluster, text)
        for options, path in self.shells():
            cluster.command("shell", *options, "--", "sh", "-c", f"echo {text} >>{path}")

    def up(self, cluster):
        """The address of the service."""
        cluster.environment = self.project.environment
        result = cluster.try_command("up", self.project.file)
        self.assertExit(result, OK)
        return addresses(result)["db"]

    def assert_holds(self, cluster, notes, step=1):
        self.assertEqual(json.loads(cluster.execute(READ_OBJECTS)), notes)
        self.assertEqual(tell_program(cluster), notes)
        for options, path in self.shells():
            self.assertEqual(cluster.command("shell", *options, "--", "cat", path).split(), notes)
        large_files.verify(cluster, "/large", self.mib, step)

    def assert_project_is_kept(self, cluster):
        """Its container may restart, but is not replaced."""
        if self.has_compose:
            cluster.command("shell", "--service", "db", "--", "touch", "/own")
            self.assertEqual(self.up(cluster), self.address)
            cluster.command("shell", "--service", "db", "--", "test", "-e", "/own")

    def assert_restore_points_work(self, cluster, notes):
        self.assertLessEqual(self.points,
                             {(point["number"], point["name"]) for point in cluster.moments()})
        cluster.command("get", "/deleted", f"{self.place}/deleted", "--at", "first")
        with open(f"{self.place}/deleted") as file:
            self.assertEqual(file.read(), "only then\n")
        cluster.command("shell", "--", "rm", "/large")
        cluster.command("rewind", "first", "--yes")
        self.assert_holds(cluster, ["first"])
        cluster.command("rewind", "last", "--yes")
        self.assertEqual(json.loads(cluster.execute(READ_OBJECTS)), notes)
        cluster.command("rewind", "second", "--yes")
        compat.assert_code_is_current(self, cluster)
        self.assert_holds(cluster, ["first", "second"], step=16)

    def assert_saved_files_open(self):
        """Those of `save`. The cluster must be stopped."""
        for backup in self.backups:
            self.assertEqual(lab.eidolon("get", backup, "/notes", "-", *self.secret).stdout.split(),
                             NOTES)
            heir = lab.Cluster(os.path.join(self.place, "heir"))
            self.addCleanup(self.remove_cluster, heir)
            self.assertExit(lab.eidolon("restore", backup, heir.directory, *self.secret), OK)
            heir.start()
            compat.assert_code_is_current(self, heir)
            self.assert_holds(heir, NOTES)
            self.note(heir, "restored")
            self.assert_holds(heir, [*NOTES, "restored"], step=16)
            heir.command("destroy")
        if self.RELEASE.version >= EXPORTS:
            other = self.cluster(1, system="small", python="3.11")  # its class has no source
            other.execute("root.account = None")
            other.command("object", "import", f"{self.place}/account.objects", "/imported")
            self.assertEqual(json.loads(other.execute(READ_IMPORTED)), [*NOTES, "imported"])
