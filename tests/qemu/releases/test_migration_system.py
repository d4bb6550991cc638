"""`eidolon world renew --system small`: a world with CPython in place of one of an earlier release.
tests/linux/test_carry.py has what comes along, migration_long.py the other releases and faults."""

import compat
import test_migration
from compat import StoredCluster
from sets import release

CHECK = test_migration.RenewalOfAnEarlierRelease.CHECK
SMALL = ("--system", "small")


@release
@compat.needs_compat
class RenewalWithASystem(test_migration.Renewal):
    def make_cluster(self):
        cluster = StoredCluster("one", 1, compat.RELEASE_0_2)
        cluster.start()
        return cluster

    def test_objects_come_into_cpython_and_texts_become_files(self):
        self.cluster.execute("import socket\nroot.lab.socket = socket.socket()")
        self.renew(*SMALL, "--yes", words=("root.lab.socket: socket", "128 MiB", "not 32"))
        self.assertAllThere(CHECK)
        said = self.cluster.execute("import sys; print(sys.implementation.name, root.lab.socket)")
        self.assertEqual(said.split(), ["cpython", "None"])
        said = self.cluster.command("shell", "--", "sh", "-c", "hostname; cat /site/hello.txt")
        self.assertEqual(said, "one\nGrüße\n")
