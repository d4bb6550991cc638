"""Disks that are put back as they were earlier (NO-AMNESIA, KEPT)."""

import os
import signal
import subprocess

from lab import DEGRADED, FAILED, NO_QUORUM, OK, TestCase, wait_until
from node_disk import path_of
from sets import release, slow

SMALL = {"world_memory": 32, "memory": 192, "disk": 128}


def copy(source, target):
    subprocess.run(["cp", "--sparse=always", source, target], check=True)


@slow
class OldDisk(TestCase):
    def begin(self, nodes):
        self.copies = self.folder()
        cluster = self.cluster(nodes, **SMALL)
        cluster.wait_ok()
        cluster.execute("root.orders = ['first']")
        return cluster

    def take_copy(self, cluster, *nodes):
        """As a hypervisor's snapshot of running machines. All stop together, so that no copy knows
        another to be outdated."""
        pids = [cluster.node(node)["pid"] for node in nodes]
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        try:
            for node in nodes:
                copy(path_of(cluster, node), f"{self.copies}/{node}")
        finally:
            for pid in pids:
                os.kill(pid, signal.SIGCONT)

    def start_copy(self, cluster, node):
        copy(f"{self.copies}/{node}", path_of(cluster, node))
        cluster.try_command("node", "start", node)

    def order(self, cluster, name):
        cluster.execute(f"root.orders.append('{name}')")

    def orders(self, cluster):
        return cluster.execute("print(*root.orders)").strip()

    def backup(self, cluster):
        with open(f"{self.copies}/words", "w") as file:
            file.write("four words of mine\n")
        return cluster.try_command("backup", f"{self.copies}/saved", "--passphrase-file", file.name)

    def await_status(self, cluster, text):
        wait_until(lambda: text in cluster.try_command("status").stdout, f"status says {text}")

    def test_copy_of_a_former_sole_voter_yields_and_rejoins(self):
        cluster = self.begin(1)
        self.take_copy(cluster, 1)
        cluster.command("node", "add", "--count", 2)
        cluster.wait_ok()
        cluster.kill(1)
        self.order(cluster, "second")
        self.start_copy(cluster, 1)
        wait_until(lambda: "what it committed alone" in cluster.command("events"), "the event")
        cluster.wait_ok()
        self.assertEqual(self.orders(cluster), "first second")

    @release
    def test_recover_passes_over_a_copy_that_has_a_later_term(self):
        cluster = self.begin(1)
        self.take_copy(cluster, 1)
        cluster.command("node", "add", "--count", 2)
        cluster.wait_ok()
        self.order(cluster, "second")
        cluster.command("history", "keep", "audit")
        cluster.kill_all()
        self.start_copy(cluster, 1)
        cluster.wait_host()
        self.order(cluster, "alone")
        cluster.stop()
        cluster.lose_disk(3)
        recovered = cluster.try_command("recover", "--yes")
        self.assertIn("its disk is an old copy", recovered.stderr)
        cluster.wait_ok()
        self.assertEqual(self.orders(cluster), "first second")

    @release
    def test_stale_node_keeps_its_disk_and_its_silence_without_a_majority(self):
        cluster = self.begin(3)
        leader = cluster.wait_host()
        stale, away = sorted({1, 2, 3} - {leader})
        cluster.kill(away)
        self.take_copy(cluster, stale)
        self.order(cluster, "second")
        cluster.kill(stale)
        cluster.start_node(stale)
        self.order(cluster, "third")
        cluster.kill(stale)
        self.start_copy(cluster, stale)
        self.await_status(cluster, "newer state of this disk")
        cluster.kill_all()
        cluster.try_command("node", "start", stale)
        cluster.start_node(away)
        self.await_status(cluster, "newer state of this disk")
        status = cluster.try_command("status")
        self.assertExit(status, NO_QUORUM)
        self.assertNotIn("corrupt", status.stdout)
        cluster.start_node(leader)
        cluster.wait_ok()
        self.assertEqual(self.orders(cluster), "first second third")

    def test_majority_that_went_back_erases_nothing_and_the_owner_chooses(self):
        cluster = self.begin(3)
        leader = cluster.wait_host()
        other, intact = sorted({1, 2, 3} - {leader})
        cluster.command("history", "keep", "before")
        self.take_copy(cluster, leader, other)
        cluster.kill(other)
        self.order(cluster, "paid")
        self.order(cluster, "shipped")
        cluster.command("history", "keep", "audit")  # a checkpoint, so the disk knows of the commit
        cluster.kill_all()
        for node in leader, other:
            self.start_copy(cluster, node)
        cluster.wait_host()
        self.order(cluster, "forked")
        self.assertEqual(self.orders(cluster), "first forked")
        cluster.start_node(intact)
        self.await_status(cluster, "different commits")
        status = cluster.try_command("status")
        self.assertExit(status, DEGRADED)
        self.assertIn(f"node {intact}: it has commits that others lack", status.stdout)
        self.assertIn("--from NODE", status.stdout)
        cluster.stop()
        self.assertExit(self.backup(cluster), DEGRADED, "other commits")
        self.assertExit(cluster.try_command("recover", "--yes"), FAILED, "--from NODE")
        recovered = cluster.try_command("recover", "--from", intact, "--yes")
        self.assertIn(recovered.returncode, (OK, DEGRADED), recovered.stderr)
        cluster.wait_ok()
        self.assertEqual(self.orders(cluster), "first paid shipped")
