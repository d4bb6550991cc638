"""Nodes of different releases: which kernel a node starts with, what the command says of it."""
import os
import shutil
import signal
import subprocess

import compat
import earlier_releases
import fakes
import lab
import programs
from clients import CounterClient
from lab import FAILED, OK
from sets import release

OLD, NEW = b"kernel of an old release", b"kernel of a new release, which is longer"


NEW_KERNEL = os.path.join(lab.ROOT, "build", "kernel.elf")


def own_release():
    """Of the command, and so of the kernel beside it."""
    return lab.eidolon("--version").stdout.split()[1]


def counter_client(cluster):
    address, port = cluster.forward(programs.COUNTER_PORT).rsplit(":", 1)
    return CounterClient((address, int(port)))


class Installation:
    """The command in a folder of its own, beside a kernel that can be rebuilt at any time."""

    def __init__(self, folder, kernel):
        self.command = os.path.join(folder, "eidolon")
        self.kernel = os.path.join(folder, "kernel.elf")
        shutil.copy(lab.EIDOLON, self.command)
        self.rebuild(kernel)

    def rebuild(self, kernel):
        with open(self.kernel + ".new", "wb") as file:
            file.write(kernel)
        os.rename(self.kernel + ".new", self.kernel)

    def run(self, cluster, *words, **environment):
        """`eidolon WORDS`, with DIR for the cluster's folder."""
        words = [cluster.directory if word == "DIR" else str(word) for word in words]
        environment = {**os.environ, "EIDOLON_QEMU": fakes.FAKE_QEMU, **environment}
        return subprocess.run([self.command, *words], env=environment, capture_output=True,
                              text=True, timeout=180)


def ignore_file_size_signal():
    """So that a write past the limit of a file's size fails as one on a full disk does."""
    signal.signal(signal.SIGXFSZ, signal.SIG_IGN)


def kernel_of(cluster, node):
    """What the node's QEMU was given as its kernel."""
    with open(f"/proc/{cluster.node(node)['pid']}/cmdline", "rb") as file:
        arguments = file.read().split(b"\0")
    path = os.fsdecode(arguments[arguments.index(b"-kernel") + 1])
    with open(os.path.join(cluster.directory, path), "rb") as file:
        return file.read()


class KernelOfCluster(fakes.FakeTestCase):
    """Fake nodes: what counts is the kernel that their QEMU is given."""

    def start(self, nodes=3, kernel=OLD):
        self.installation = Installation(self.folder(), kernel)
        cluster = self.fake_cluster(nodes=nodes, start=False)
        self.do(cluster, "start", "DIR")
        return cluster

    def do(self, cluster, *words, **environment):
        result = self.installation.run(cluster, *words, **environment)
        self.assertExit(result, OK)
        return result

    def restart(self, cluster, node, **environment):
        self.do(cluster, "node", "kill", "DIR", node)
        self.do(cluster, "node", "start", "DIR", node, **environment)

    def assertKernels(self, cluster, *kernels):
        running = [kernel_of(cluster, node) for node in range(1, len(kernels) + 1)]
        self.assertEqual(running, list(kernels))

    def test_a_rebuild_changes_nothing_for_a_node_that_restarts(self):
        cluster = self.start()
        self.installation.rebuild(NEW)
        self.restart(cluster, 2)
        self.do(cluster, "node", "kill", "DIR", 3)
        self.do(cluster, "start", "DIR")
        self.assertKernels(cluster, OLD, OLD, OLD)

    def test_a_cluster_that_starts_as_a_whole_takes_the_kernel_beside_the_command(self):
        cluster = self.start()
        self.installation.rebuild(NEW)
        self.do(cluster, "stop", "DIR")
        self.do(cluster, "start", "DIR")
        self.assertKernels(cluster, NEW, NEW, NEW)

    def test_a_kernel_that_is_named_comes_in_node_by_node_and_stays_once_most_have_it(self):
        cluster = self.start()
        self.installation.rebuild(b"a kernel that nobody asked for")
        named = os.path.join(self.folder(), "named.elf")
        with open(named, "wb") as file:
            file.write(NEW)
        self.restart(cluster, 1, EIDOLON_KERNEL=named)
        self.assertKernels(cluster, NEW, OLD, OLD)
        self.restart(cluster, 1)
        self.assertKernels(cluster, OLD, OLD, OLD)
        self.restart(cluster, 1, EIDOLON_KERNEL=named)
        self.restart(cluster, 2, EIDOLON_KERNEL=named)
        os.unlink(named)
        self.restart(cluster, 3)
        self.restart(cluster, 1)
        self.assertKernels(cluster, NEW, NEW, NEW)

    def test_of_two_that_run_different_kernels_neither_wins_over_what_the_node_ran(self):
        cluster = self.start()
        self.installation.rebuild(NEW)
        self.restart(cluster, 1, EIDOLON_KERNEL=self.installation.kernel)
        for _ in range(2):
            self.restart(cluster, 3)
            self.assertKernels(cluster, NEW, OLD, OLD)

    def test_beside_nodes_whose_kernel_is_gone_the_command_says_what_it_takes(self):
        cluster = self.start()
        self.do(cluster, "node", "kill", "DIR", 3)
        for node in (1, 2):
            os.unlink(self.path(cluster, node, "kernel.elf"))
        self.installation.rebuild(NEW)
        result = self.do(cluster, "node", "start", "DIR", 3)
        self.assertIn("no longer there", result.stderr)
        self.assertEqual(kernel_of(cluster, 3), NEW)

    def test_a_kernel_before_the_previous_release_is_refused(self):
        cluster = self.start(nodes=1)
        self.do(cluster, "stop", "DIR")
        named = os.path.join(self.folder(), "named.elf")
        for content in b"\x7fELF", b"\x7fELF agent release 0.16.0\0":
            with open(named, "wb") as file:
                file.write(content)
            for words in ("start", "DIR"), ("create", named + ".new"):
                self.assertExit(self.installation.run(cluster, *words, EIDOLON_KERNEL=named),
                                FAILED, "is no kernel of release", "CHANGELOG.md")
        self.assertFalse(os.path.exists(named + ".new"))

    def test_a_kernel_for_which_there_is_no_room_is_not_kept_in_part(self):
        cluster = self.start(nodes=1)
        self.do(cluster, "stop", "DIR")
        self.installation.rebuild(bytes(8 << 20))
        kept = os.path.join(cluster.directory, "node1", "kernel.elf")
        command = self.installation.command
        limited = ["prlimit", f"--fsize={4 << 20}", command, "start", cluster.directory]
        result = subprocess.run(limited,
                                env={**os.environ, "EIDOLON_QEMU": fakes.FAKE_QEMU}, text=True,
                                capture_output=True, preexec_fn=ignore_file_size_signal)
        self.assertExit(result, FAILED, "cannot keep the kernel", "File too large")
        with open(kept, "rb") as file:
            self.assertEqual(file.read(), OLD)
        self.assertFalse(os.path.exists(kept + ".new"))


class ReleasesInStatus(fakes.FakeTestCase):
    def test_status_names_the_release(self):
        cluster = self.fake_cluster()
        for node in (1, 2, 3):
            self.set_status(cluster, node, release="0.7.1")
        self.assertIn("\nrelease: 0.7.1\n", cluster.command("status"))
        self.assertEqual([node["release"] for node in cluster.status()["nodes"]], ["0.7.1"] * 3)

    def test_status_names_nodes_of_another_release_and_what_to_do(self):
        cluster = self.fake_cluster()
        for node in (2, 3):
            self.set_status(cluster, node, release="0.7.1")
        text = cluster.command("status")
        self.assertIn("releases differ: node 1 0.1, node 2 0.7.1, node 3 0.7.1\n", text)
        self.assertRegex(text, r"let node 1 run 0\.7\.1 .*node stop \S+ 1; .*node start \S+ 1\n")
        self.assertNotIn("let node 2", text)
        releases = [node["release"] for node in cluster.status()["nodes"]]
        self.assertEqual(releases, ["0.1", "0.7.1", "0.7.1"])

    def test_a_disk_that_an_older_release_does_not_know_is_not_given_up(self):
        cluster = self.fake_cluster()
        for node in (1, 2):
            self.set_status(cluster, node, release="0.7.1")
        self.set_status(cluster, 3, disk="foreign", reason="unknown version")
        text = cluster.try_command("status").stdout
        self.assertIn("release 0.1 may not know what release 0.7.1 wrote", text)
        self.assertNotIn("lose-disk", text)

    def test_a_node_that_does_not_answer_has_no_release(self):
        cluster = self.fake_cluster()
        self.silence(cluster, 2)
        self.assertIsNone(cluster.node(2)["release"])


@release
@earlier_releases.needs(compat.PREVIOUS)
class MixedReleases(lab.TestCase):
    """One client counts all the time: it sees no gap, no repeat and no line of a lost story."""

    def open(self, *old):
        """A cluster of the previous release, whose kernel only the nodes of `old` still run."""
        self.cluster = compat.released_cluster(self, "--system", "small", release=compat.PREVIOUS)
        self.previous = self.cluster.node(1)["release"]
        kernel = compat.released_kernel(self.folder(), compat.PREVIOUS)
        self.environments = {node: {"EIDOLON_KERNEL": kernel} for node in old}
        for node in {1, 2, 3} - set(old):
            self.cluster.wait_ok()
            self.cluster.kill(node)
            self.start_node(node)
        self.cluster.wait_ok()
        self.cluster.execute(programs.CALM_COUNTER)
        self.client = counter_client(self.cluster)
        self.addCleanup(self.client.close)
        self.client.wait_more(10)

    def start_node(self, node):
        self.cluster.environment = self.environments.get(node, {"EIDOLON_KERNEL": NEW_KERNEL})
        self.cluster.start_node(node)
        self.cluster.environment = {}

    def host_on(self, node):
        if self.cluster.wait_host() != node:
            self.cluster.command("move", node)
        self.client.wait(lambda: self.client.node == node, f"a line of node {node}")

    def assertReleases(self, *releases):
        found = [node["release"] for node in self.cluster.status()["nodes"]]
        self.assertEqual(found, list(releases))

    def kill_hosts(self, *nodes):
        for node in nodes:
            self.host_on(node)
            self.cluster.kill(node)
            self.client.wait_other_host(node)
            self.client.wait_more(10)
            self.start_node(node)
            self.cluster.wait_ok()

    def lose_disk(self, node, host):
        """The disk of `node` is filled anew while `host` runs the world."""
        self.host_on(host)
        self.cluster.kill(node)
        self.cluster.lose_disk(node)
        self.start_node(node)
        self.cluster.wait_ok()
        self.client.wait_more(10)

    def test_one_old_node_among_new_ones_hosts_follows_and_joins(self):
        self.open(1)
        self.assertReleases(self.previous, own_release(), own_release())
        self.kill_hosts(1, 2, 1)
        self.lose_disk(1, host=2)
        self.lose_disk(3, host=1)
        self.kill_hosts(3)
        self.assertReleases(self.previous, own_release(), own_release())

    def test_a_cluster_changes_its_release_node_by_node_under_a_client(self):
        self.open(1, 2, 3)
        self.assertReleases(*[self.previous] * 3)
        for node in (3, 1, 2):
            del self.environments[node]
            self.kill_hosts(node)
        self.assertReleases(own_release(), own_release(), own_release())
        self.client.wait_more(10)
