"""`eidolon upgrade`: another release for a running cluster, whatever dies on the way."""
import concurrent.futures
import os
import signal
import subprocess

import compat
import earlier_releases
import fakes
import lab
import programs
from lab import DEGRADED, FAILED, NO_QUORUM, OK
from processes import Process, wait_for
from sets import release, slow
from test_releases import NEW, OLD, Installation, counter_client, kernel_of, own_release

BAD = b"a kernel that does not start"


class UpgradeOfFakes(fakes.FakeTestCase):
    """Fake nodes: what counts is the kernel that their QEMU is given."""

    def set_status(self, cluster, node, **facts):
        super().set_status(cluster, node, **{"release": own_release(), **facts})

    def start(self, nodes):
        self.installation = Installation(self.folder(), OLD)
        self.qemu = os.path.join(self.folder(), "qemu")
        with open(self.qemu, "w") as file:
            file.write(f"""#!/usr/bin/env python3
import os, sys
with open(sys.argv[sys.argv.index("-kernel") + 1], "rb") as file:
    kernel = file.read()
if kernel == {BAD!r}:
    sys.exit("this is no kernel")
if kernel == {NEW!r} and os.path.exists("fake-status-of-newer"):
    os.replace("fake-status-of-newer", "node1/fake-status")
os.execv({fakes.FAKE_QEMU!r}, sys.argv)
""")
        os.chmod(self.qemu, 0o755)
        cluster = self.fake_cluster(nodes=nodes, start=False)
        self.assertExit(self.run_command(cluster, "start", "DIR"), OK)
        return cluster

    def run_command(self, cluster, *words):
        return self.installation.run(cluster, *words, EIDOLON_QEMU=self.qemu)

    def test_a_node_gets_the_kernel_of_the_command_and_goes_back_on_purpose(self):
        cluster = self.start(1)
        self.installation.rebuild(NEW)
        self.assertExit(self.run_command(cluster, "upgrade", "DIR"), OK, "kernel.before")
        self.assertEqual(kernel_of(cluster, 1), NEW)
        before = os.path.join(cluster.directory, "kernel.before")
        self.assertExit(self.run_command(cluster, "upgrade", "DIR", "--to", before), OK)
        self.assertEqual(kernel_of(cluster, 1), OLD)

    def upgraded(self):
        """A cluster that runs NEW, and the words that return it to OLD."""
        cluster = self.start(1)
        self.installation.rebuild(NEW)
        self.assertExit(self.run_command(cluster, "upgrade", "DIR"), OK)
        return cluster, ["upgrade", cluster.directory, "--to", f"{cluster.directory}/kernel.before"]

    def test_a_wrong_kernel_does_not_cost_the_undo_of_the_last_upgrade(self):
        cluster, undo = self.upgraded()
        self.installation.rebuild(BAD)
        self.assertExit(self.run_command(cluster, "upgrade", "DIR"), FAILED, "not upgraded")
        self.assertExit(self.run_command(cluster, *undo), OK)
        self.assertEqual(kernel_of(cluster, 1), OLD)

    def test_an_undo_that_is_interrupted_or_killed_can_be_repeated(self):
        cluster, undo = self.upgraded()
        for number, kernel in (signal.SIGTERM, OLD), (signal.SIGKILL, NEW):
            self.set_status(cluster, 1, nodes=1, world="filling")  # so the command waits
            with Process([self.installation.command, *undo]) as command:
                wait_for(command, lambda: "restore point" in command.output(), "it has begun")
                command.send_signal(number)
                command.wait(lab.DEADLINE_S)
                advice = command.output()
            self.set_status(cluster, 1, nodes=1)
            self.assertExit(self.run_command(cluster, *undo), OK)
            self.assertEqual(kernel_of(cluster, 1), kernel)
            if number == signal.SIGTERM:
                self.assertIn(" ".join(undo), advice)

    def test_with_nothing_to_do_no_node_restarts(self):
        cluster = self.start(1)
        pid = cluster.node(1)["pid"]
        result = self.run_command(cluster, "upgrade", "DIR")
        self.assertExit(result, OK)
        self.assertIn("nothing to do", result.stdout)
        self.assertEqual(cluster.node(1)["pid"], pid)

    def test_a_kernel_that_does_not_start_goes_no_further_than_one_node(self):
        cluster = self.start(3)
        pids = [node["pid"] for node in cluster.status()["nodes"]]
        self.installation.rebuild(BAD)
        result = self.run_command(cluster, "upgrade", "DIR")
        self.assertExit(result, FAILED, "not upgraded", "this is no kernel")
        self.assertEqual([kernel_of(cluster, node) for node in (1, 2, 3)], [OLD] * 3)
        self.assertEqual([cluster.node(node)["pid"] for node in (1, 3)], [pids[0], pids[2]])

    def test_the_world_stays_on_a_third_node_that_wins_the_election(self):
        cluster = self.start(3)
        self.installation.rebuild(NEW)
        self.set_file(cluster, 1, "fake-move", "ok\n")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            upgrade = pool.submit(self.run_command, cluster, "upgrade", "DIR")
            lab.wait_until(lambda: "b'move 2'" in cluster.log(1), "the leader is asked to move")
            self.set_status(cluster, 2, leader=3)
            self.set_status(cluster, 3, leader=3)
            self.set_status(cluster, 1, leader=3,
                            move="move state failed target 2 stopped_us 0 reason another node won")
            self.assertExit(upgrade.result(), OK)
        self.assertNotIn("b'move", cluster.log(3))
        self.assertEqual(kernel_of(cluster, 1), NEW)

    def test_a_stopped_cluster_is_told_to_start(self):
        cluster = self.start(1)
        self.assertExit(self.run_command(cluster, "stop", "DIR"), OK)
        self.assertExit(self.run_command(cluster, "upgrade", "DIR"), NO_QUORUM, "eidolon start")

    def test_a_world_that_stopped_is_not_touched(self):
        cluster = self.start(1)
        self.installation.rebuild(NEW)
        self.set_status(cluster, 1, nodes=1, world="stopped", reason="a fault")
        self.assertExit(self.run_command(cluster, "upgrade", "DIR"), DEGRADED, "world reset")
        self.assertEqual(kernel_of(cluster, 1), OLD)

    def test_a_node_whose_disk_a_newer_release_wrote_gets_that_release(self):
        cluster = self.start(1)
        with open(os.path.join(cluster.directory, "fake-status-of-newer"), "w") as file:
            file.write(fakes.status_text(1, nodes=1, release=own_release()))
        self.set_status(cluster, 1, nodes=1, leader=0, majority=0, voter=0, role="joining",
                        disk="foreign", reason="written by another version of this system")
        self.installation.rebuild(NEW)
        self.assertExit(self.run_command(cluster, "upgrade", "DIR"), OK)
        self.assertEqual(kernel_of(cluster, 1), NEW)
        self.assertEqual(cluster.status()["state"], "ok")

    def test_nodes_that_are_too_old_all_restart_after_a_notice(self):
        cluster = self.start(3)
        for node in 1, 2, 3:
            self.set_status(cluster, node, release="0.16.0")
        self.installation.rebuild(NEW)
        result = self.run_command(cluster, "upgrade", "DIR")
        self.assertExit(result, OK)
        self.assertRegex(result.stderr, "(?s)all of them will stop.*starting node 1")
        self.assertEqual([kernel_of(cluster, node) for node in (1, 2, 3)], [NEW] * 3)

    def test_a_restart_of_all_nodes_that_fails_is_finished_by_a_repetition(self):
        cluster = self.start(1)
        self.set_status(cluster, 1, nodes=1, release="0.16.0")
        self.installation.rebuild(BAD)
        self.assertExit(self.run_command(cluster, "upgrade", "DIR"), FAILED, "is unfinished")
        self.set_status(cluster, 1, nodes=1)
        self.installation.rebuild(NEW)
        self.assertExit(self.run_command(cluster, "upgrade", "DIR"), OK)
        self.assertEqual((kernel_of(cluster, 1), cluster.status()["state"]), (NEW, "ok"))

    def test_a_kernel_that_is_not_there_changes_nothing(self):
        cluster = self.start(1)
        self.assertExit(self.run_command(cluster, "upgrade", "DIR", "--to", "missing"), FAILED,
                        "cannot read the kernel", "missing")
        self.assertEqual(kernel_of(cluster, 1), OLD)


class Interrupted(lab.TestCase):
    def upgrade_until(self, line, *words):
        """Begin an upgrade, and return when it says `line`."""
        command = subprocess.Popen([lab.EIDOLON, "upgrade", self.cluster.directory, *words],
                                   stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        self.addCleanup(command.wait)
        self.addCleanup(command.stderr.close)
        self.addCleanup(command.kill)
        said = []
        for said_line in command.stderr:
            said.append(said_line)
            if line in said_line:
                return command
        raise AssertionError(f"the upgrade ended without saying {line!r}: {said}")

    def assertReleases(self, *releases):
        found = [node["release"] for node in self.cluster.status()["nodes"]]
        self.assertEqual(found, list(releases))


@release
@earlier_releases.needs(compat.PREVIOUS)
class UpgradeFromThePreviousRelease(Interrupted):
    """One client counts all the time: it sees no gap, no repeat and no line of a lost story."""

    def setUp(self):
        self.cluster = compat.released_cluster(self, "--system", "small", release=compat.PREVIOUS)
        self.cluster.wait_ok()
        self.previous = self.cluster.node(1)["release"]
        self.cluster.execute(programs.CALM_COUNTER)
        self.client = counter_client(self.cluster)
        self.addCleanup(self.client.close)
        self.client.wait_more(10)

    def make_checkpoints(self):
        """Whatever this release adds to them is on each disk then."""
        epoch = self.cluster.status()["worlds"][0]["epoch"]
        for node in 1, 2, 3:
            keep = f"keep-checkpoint {epoch}"
            lab.wait_until(lambda: "kept 1" in self.cluster.command("node", "manage", node, keep),
                           f"node {node} has a checkpoint of epoch {epoch}")
            self.cluster.command("node", "manage", node, "keep-checkpoint none")

    def test_a_client_counts_on_through_kills_of_the_command_and_of_nodes(self):
        for way in (signal.SIGKILL, signal.SIGINT):
            command = self.upgrade_until("restarts")
            command.send_signal(way)
            command.wait()
        host = self.cluster.wait_host()
        command = self.upgrade_until("restarts")
        self.cluster.kill(host)
        self.assertEqual(command.wait(), OK)
        self.client.wait_more(10)
        self.assertReleases(*[own_release()] * 3)
        self.assertEqual(self.cluster.status()["state"], "ok")
        self.make_checkpoints()
        before = os.path.join(self.cluster.directory, "kernel.before")
        self.cluster.command("upgrade", "--to", before, timeout_s=300)
        self.client.wait_more(10)
        self.assertReleases(*[self.previous] * 3)


@slow
@earlier_releases.needs(compat.RELEASE_0_14_1)
class UpgradeFromAnOlderRelease(Interrupted):
    def test_all_nodes_restart_and_a_program_continues_although_the_command_is_killed(self):
        cluster = self.cluster = compat.released_cluster(self, "--system", "small",
                                                         release=compat.RELEASE_0_14_1)
        program = compat.Program(cluster.old, "import os; own = os.getpid(); input('ready\\n')\n"
                                              "print(own == os.getpid())")
        self.assertEqual(program.read_line(cluster.old), "ready")
        forward = cluster.old.forward(8000)
        self.assertReleases(*["0.14.1"] * 3)
        for words in ["start"], ["history"], ["resize", "--size", "1G"], ["compose", "ps"]:
            self.assertExit(cluster.try_command(*words), FAILED, "only `status`, `stop` and",
                            f"upgrade {cluster.directory}")

        for line in "all of them will stop", "starting node 1", "starting node 2":
            command = self.upgrade_until(line)
            command.kill()
            command.wait()
        self.assertExit(cluster.try_command("upgrade", timeout_s=600), OK)
        self.assertReleases(*[own_release()] * 3)
        self.assertExit(cluster.try_command("status"), OK)
        program.press_enter(cluster)
        self.assertEqual(program.read_line(cluster), "True")
        self.assertEqual(cluster.forward(8000), forward)
        self.assertIn("upgrade", [point["kind"] for point in cluster.moments()])

        kernel = compat.released_kernel(self.folder(), compat.RELEASE_0_14_1)
        self.assertExit(cluster.try_command("upgrade", "--to", kernel), FAILED,
                        "nothing was changed", "CHANGELOG.md")
