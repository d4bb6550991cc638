"""The formats of release 0.12: `upgrade --finalize`, and AEGIS on nodes."""

import hashlib
import os
import pathlib
import re

import compat
import earlier_releases
from lab import DEGRADED, FAILED, OK, Cluster, TestCase, altered_hardware, eidolon, wait_until
from sets import release

RELEASE_0_11 = earlier_releases.commits()["0.11.0"]
WITHOUT_AES = altered_hardware(("\n-cpu\n([^\n]*)\n", "\n-cpu\n\\1,-aes\n"))
NODES = 1, 2, 3


def formats(cluster, nodes=NODES):
    return {re.search("^formats (.*)", cluster.command("node", "manage", node, "status"), re.M)[1]
            for node in nodes}


def disk_hash(cluster, node):
    with open(f"{cluster.directory}/node{node}/disk.img", "rb") as disk:
        return hashlib.file_digest(disk, "sha1").digest()


class FilesCase(TestCase):
    def write(self, cluster, name):
        cluster.command("shell", "--", "sh", "-c",
                        f"head -c 500000 /dev/urandom >/{name}; md5sum /{name} >>/sums")

    def assert_files(self, cluster, *names):
        self.assertEqual(cluster.command("shell", "--", "md5sum", "-c", "/sums"),
                         "".join(f"/{name}: OK\n" for name in names))


@release
@earlier_releases.needs(compat.RELEASE_0_8_5)
class DeadNode(FilesCase):
    def test_its_replacement_finalizes_the_cluster(self):
        cluster = compat.released_cluster(self, "--system", "small", release=compat.RELEASE_0_8_5)
        cluster.wait_ok()
        self.write(cluster, "old")
        cluster.command("upgrade")
        cluster.kill(3)
        self.assertExit(cluster.try_command("node", "add", "--spare"), FAILED, "not finalized")
        self.assertEqual(formats(cluster, (1, 2)), {"finalized 0 cipher chacha"})
        self.assertExit(cluster.try_command("node", "replace", 3), OK, "finalized the cluster")
        cluster.wait_ok()
        self.assertEqual(formats(cluster), {"finalized 1 cipher aegis"})
        self.assert_files(cluster, "old")


@release
@earlier_releases.needs(RELEASE_0_11)
class Upgraded(FilesCase):
    def test_rollback_works_until_the_cluster_is_finalized(self):
        cluster = compat.released_cluster(self, "--system", "small", release=RELEASE_0_11)
        before = os.path.join(cluster.directory, "kernel.before")
        cluster.wait_ok()
        self.write(cluster, "old")
        self.assertExit(cluster.try_command("upgrade", "--finalize"), FAILED, "release 0.11.0")
        self.assertExit(cluster.try_command("upgrade"), OK, "--finalize")
        self.assertEqual(formats(cluster), {"finalized 0 cipher chacha"})
        self.write(cluster, "upgraded")
        cluster.command("upgrade", "--to", before)
        self.assert_files(cluster, "old", "upgraded")

        cluster.command("upgrade")
        cluster.command("node", "stop", 3)
        self.assertExit(cluster.try_command("upgrade", "--finalize"), DEGRADED, "node 3")
        cluster.start_node(3)
        cluster.wait_ok()
        cluster.command("upgrade", "--finalize")
        self.assertEqual(formats(cluster), {"finalized 1 cipher aegis"})
        self.assertIn("nothing to do", cluster.command("upgrade", "--finalize"))
        self.write(cluster, "finalized")
        self.assertExit(cluster.try_command("upgrade", "--to", before), FAILED, "is finalized")
        self.check_older_kernel_is_excluded(cluster, before)
        cluster.command("move", 3)
        self.assert_files(cluster, "old", "upgraded", "finalized")
        self.assert_files(self.restored_by_older_release(cluster), "old", "upgraded", "finalized")

    def check_older_kernel_is_excluded(self, cluster, kernel):
        older = Cluster(cluster.directory, {"EIDOLON_KERNEL": kernel})
        cluster.command("node", "stop", 3)
        disk = disk_hash(cluster, 3)
        for reason in "another version", "the cluster is finalized":
            older.try_command("node", "start", 3)
            wait_until(lambda: reason in cluster.try_command("status").stdout, reason)
            if reason == "another version":
                cluster.kill(3)
                self.assertEqual(disk_hash(cluster, 3), disk)
                cluster.lose_disk(3)
        self.assertEqual(formats(cluster, (1, 2)), {"finalized 1 cipher aegis"})
        cluster.command("upgrade")
        self.assertEqual(formats(cluster), {"finalized 1 cipher aegis"})

    def restored_by_older_release(self, cluster):
        place = pathlib.Path(cluster.directory).parent
        (place / "secret").write_text("four words of mine\n")
        secret = "--passphrase-file", place / "secret"
        cluster.stop()
        cluster.command("backup", place / "backup", *secret)
        copy = Cluster(str(place / "copy"))
        copy.program = cluster.old_command
        self.addCleanup(self.remove_cluster, copy)
        self.assertExit(eidolon("restore", place / "backup", copy.directory, *secret,
                                program=copy.program), OK)
        copy.start()
        return copy


@release
class WithoutAes(FilesCase):
    def test_a_node_reads_aegis_and_its_peers_stop_writing_it(self):
        cluster = self.cluster(system="small")
        cluster.wait_ok()
        self.assertEqual(formats(cluster), {"finalized 1 cipher aegis"})
        cluster.command("node", "stop", 3)
        self.write(cluster, "aegis")
        Cluster(cluster.directory, WITHOUT_AES).start_node(3)
        wait_until(lambda: "lacks aes" in cluster.try_command("status").stdout, "node 3 is up")
        wait_until(lambda: formats(cluster) == {"finalized 1 cipher chacha"}, "all write ChaCha20")
        self.write(cluster, "chacha")
        cluster.wait_equal_digests()
        cluster.command("move", 3, "--force")
        self.assert_files(cluster, "aegis", "chacha")
