"""Threaded programs print Linux's checksums, whatever happens to their nodes."""

import itertools
import os
import subprocess

import compat
import earlier_releases
import runtimes
from lab import ROOT, wait_until
from parallel import SOURCES, ParallelCase, metrics, shell
from sets import release

FAULTS = int(os.environ.get("EIDOLON_CORES_FAULTS", 6))
OTHER_KERNEL = os.path.join(ROOT, "build", "tests", "linux_moved_kernel.elf")
PROGRAMS = {
    "c": "/app/checksums threads 3 400 20000 32 clock",
    "go": "/app/go",
    "java": "/app/java/bin/java -Xmx16m -XX:+UseParallelGC -cp /app Checksums",
}
PATIENCE_S = 300  # the nodes have more cores than a small machine


class ChecksumsCase(ParallelCase):
    def launch(self, cluster, name):
        shell(cluster, f": >/{name}; setsid sh -c '{PROGRAMS[name]} 1000000; echo ended $?' "
                       f">>/{name} 2>&1 </dev/null &")

    def await_progress(self, cluster, name):
        """Returns all checksums so far."""
        def printed():
            text = shell(cluster, f"cat /{name}")
            self.assertNotIn("ended", text)
            return text.split("\n")[:-1]

        count = len(printed())
        wait_until(lambda: len(printed()) > count, f"{name} advances", PATIENCE_S, 0.5)
        return printed()

    def assert_as_on_linux(self, cluster, *names):
        for name in names:
            sums = self.await_progress(cluster, name)
            self.assertEqual(sums, self.on_linux(f"{PROGRAMS[name]} {len(sums)}").split(), name)
            print(f"{name}: {len(sums)} checksums")

    def await_loan(self, cluster, node):
        wait_until(lambda: metrics(cluster, node)["cores_lent"], "a thread is lent", PATIENCE_S)


@release
class Proof(ChecksumsCase):
    def start_cluster(self):
        """Node N has N cores."""
        subprocess.run([f"{ROOT}/third-party/setup.sh", "packages-languages"], check=True)
        self.compile("checksums")
        subprocess.run(["go", "build", "-o", f"{self.app}/go", f"{SOURCES}/checksums.go"],
                       check=True, env={**os.environ, "GOCACHE": f"{self.app}.cache"})
        subprocess.run(["javac", "-d", self.app, f"{SOURCES}/Checksums.java"], check=True)
        cluster = self.world(runtimes.java(self.app), cores=3, memory=512, heartbeat=200,
                             election_timeout=2000)
        for node in 1, 2:
            cluster.wait_ok(PATIENCE_S)
            cluster.command("node", "set", node, "--cores", node, timeout_s=PATIENCE_S)
        self.assertEqual([node["cores_online"] for node in cluster.status()["nodes"]], [1, 2, 3])
        return cluster

    def busy_leader(self, cluster):
        cluster.wait_ok(PATIENCE_S)
        leader = cluster.wait_host()
        if leader > 1:
            self.await_loan(cluster, leader)
        return leader

    def test_c_go_and_java_through_kills_moves_a_rewind_and_an_upgrade(self):
        cluster = self.start_cluster()
        for name in PROGRAMS:
            self.launch(cluster, name)
        self.assert_as_on_linux(cluster, *PROGRAMS)
        targets = itertools.cycle([3, 2, 1])
        for fault in range(FAULTS):
            leader = self.busy_leader(cluster)
            print("killed" if fault % 2 else "left", f"node {leader}")
            if fault % 2:
                cluster.kill(leader)
                cluster.wait_host(other_than=leader)
                cluster.start_node(leader)
            else:
                cluster.command("move", next(node for node in targets if node != leader))
            self.await_progress(cluster, "c")

        cluster.wait_ok(PATIENCE_S)
        cluster.command("move", 2)
        self.busy_leader(cluster)
        cluster.command("history", "keep", "earlier")
        self.assert_as_on_linux(cluster, *PROGRAMS)
        shell(cluster, "killall checksums go java")
        cluster.command("rewind", "earlier", "--yes", timeout_s=PATIENCE_S)
        self.busy_leader(cluster)
        self.assertIn("its programs kept running",
                      cluster.command("upgrade", "--to", OTHER_KERNEL, timeout_s=PATIENCE_S))
        self.assert_as_on_linux(cluster, *PROGRAMS)
        shell(cluster, "killall checksums go java")
        self.assert_equal_digests(cluster)
        for node in 1, 2, 3:
            self.assertNotRegex(cluster.log(node), "does not respond|another digest|CHECK")


@release
@earlier_releases.needs(compat.RELEASE_0_8_5)
class EarlierRelease(ChecksumsCase):
    def test_its_world_gets_cores(self):
        self.compile("checksums")
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=compat.RELEASE_0_8_5)
        cluster.old.command("put", self.app, "--to", "/app")
        cluster.command("upgrade")
        cluster.command("resize", "--cores", 2)
        self.launch(cluster, "c")
        self.await_loan(cluster, 1)
        self.assertIn("its programs kept running", cluster.command("upgrade", "--to", OTHER_KERNEL))
        self.await_loan(cluster, 1)
        self.assert_as_on_linux(cluster, "c")
