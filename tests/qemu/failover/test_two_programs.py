"""Programs that run beside a world's own code do not notice that their hosts die: they look at each
turn whether a register, a byte or the time has changed (tests/two_programs)."""

import os
import re

import system_files
import world_program
from lab import OK, ROOT, UNBORN, Cluster, TestCase, eidolon, wait_until
from sets import on_qemu, slow

KERNEL = os.path.join(ROOT, "build", "tests", "two_programs_kernel.elf")
LINE = re.compile(
    r"two programs: line (\d+) counts (\d+) (\d+) ticks (\d+) faults (\d+) wrong (\d+)"
)


@on_qemu
@slow
class TwoPrograms(TestCase):
    def two_programs(self, nodes=3, **options):
        """They stand where the program for Linux' own is in other kernels, and read no system."""
        system = os.path.join(self.folder(), "system.tar")
        with open(system, "wb") as file:
            file.write(system_files.archive({"/bin/none": b""}))
        environment = {"EIDOLON_KERNEL": KERNEL}
        cluster = self.cluster(nodes, False, environment, system=system, **options)
        for node in range(1, nodes + 1):
            cluster.start_node(node)
        self.wait_further(cluster)
        return cluster

    def lines(self, cluster):
        """What the world said, by the number of each line; one that two nodes have is the same."""
        said = {}
        for node in range(1, len(cluster.status()["nodes"]) + 1):
            for match in LINE.finditer(cluster.log(node)):
                number, *numbers = map(int, match.groups())
                self.assertEqual(said.setdefault(number, numbers), numbers)
        return said

    def wait_further(self, cluster):
        """Wait until both programs are further than now."""
        before = self.lines(cluster)
        last = before[max(before)] if before else [0, 0]

        def further():
            said = self.lines(cluster)
            now = said[max(said)] if said else [0, 0]
            return now[0] > last[0] and now[1] > last[1]
        wait_until(further, "both programs go on")

    def test_programs_beside_a_worlds_own_code_go_on_whoever_dies(self):
        cluster = self.two_programs()
        host = cluster.wait_host()
        for _ in range(3):
            cluster.kill(host)
            other = cluster.wait_host(other_than=host)
            self.wait_further(cluster)
            cluster.start_node(host)
            host = other
        cluster.kill_all()
        for node in (1, 2, 3):
            cluster.start_node(node)
        self.wait_further(cluster)
        said = self.lines(cluster)
        previous = [0, 0]
        for number in sorted(said):
            *counts, _, faults, wrong = said[number][0], said[number][1], *said[number][2:]
            self.assertEqual(wrong, 0, said[number])
            self.assertTrue(counts[0] >= previous[0] and counts[1] >= previous[1], said)
            self.assertLessEqual(faults, 2 * 64)
            previous = counts

    def test_a_world_of_4_gib_goes_on_and_its_nodes_take_what_it_uses(self):
        cluster = self.two_programs(world_memory=4096)
        host = cluster.wait_host()
        cluster.kill(host)
        cluster.lose_disk(host)
        cluster.wait_host(other_than=host)
        cluster.start_node(host)
        self.wait_further(cluster)
        wait_until(lambda: cluster.node(host)["state"] == "up", "the node has all data again")
        cluster.command("move", host)
        self.wait_further(cluster)
        for node in cluster.status()["nodes"]:
            with open(f"/proc/{node['pid']}/status") as file:
                taken_kib = int(re.search(r"VmRSS:\s+(\d+)", file.read())[1])
            self.assertLess(taken_kib >> 10, 2048)

    def test_a_restored_cluster_has_program_and_memory_of_the_first_one(self):
        cluster = self.two_programs(nodes=1, world_memory=4096)
        place = self.folder()
        secret, saved = os.path.join(place, "secret"), os.path.join(place, "saved")
        with open(secret, "w") as file:
            file.write("of two programs\n")
        os.chmod(secret, 0o600)
        cluster.command("backup", saved, "--passphrase-file", secret)
        other = Cluster(os.path.join(place, "other"), cluster.environment)
        result = eidolon("restore", saved, other.directory, "--passphrase-file", secret)
        self.assertEqual(result.returncode, OK, result.stderr)
        self.addCleanup(self.remove_cluster, other)
        self.assertEqual(world_program.chosen(other), 1)
        other.start_node(1)
        self.wait_further(other)

    def test_a_world_of_a_program_that_the_kernel_lacks_is_not_born(self):
        cluster = self.cluster(nodes=1, start=False, environment=UNBORN)
        world_program.choose(cluster, 7, nodes=1)
        cluster.start_node(1)
        world = wait_until(
            lambda: (world := cluster.status()["worlds"][0])["host"] and world, "a node leads"
        )
        self.assertEqual(world["state"], "none")
        self.assertIn("does not have the program", world["reason"])
        self.assertIn("eidolon upgrade", world["reason"])
        self.assertEqual(cluster.status()["state"], "degraded")
        self.assertEqual(cluster.log(1).count("no world is born yet: this node's release"), 1)
