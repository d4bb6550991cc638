"""AEGIS on nodes."""

import re

from lab import Cluster, TestCase, altered_hardware, wait_until
from sets import release

WITHOUT_AES = altered_hardware(("\n-cpu\n([^\n]*)\n", "\n-cpu\n\\1,-aes\n"))
NODES = 1, 2, 3


def formats(cluster, nodes=NODES):
    return {re.search("^formats (.*)", cluster.command("node", "manage", node, "status"), re.M)[1]
            for node in nodes}


class FilesCase(TestCase):
    def write(self, cluster, name):
        cluster.command("shell", "--", "sh", "-c",
                        f"head -c 500000 /dev/urandom >/{name}; md5sum /{name} >>/sums")

    def assert_files(self, cluster, *names):
        self.assertEqual(cluster.command("shell", "--", "md5sum", "-c", "/sums"),
                         "".join(f"/{name}: OK\n" for name in names))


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
