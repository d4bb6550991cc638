"""Large epochs and hot pages, on nodes of 256 MiB: few write faults, and no lost write."""

import select
import subprocess
from pathlib import Path

from lab import DEADLINE_S, EIDOLON, ROOT, TestCase
from sets import release, slow
from transfers import counters

SCATTER = Path(ROOT, "build", "tests", "linux-alone", "scatter")
PAGES = 2048


@slow
class LargeEpochs(TestCase):
    def start(self, **options):
        """Runs the program in a world, and here."""
        cluster = self.cluster(system="small", size="1G", memory=256, **options)
        cluster.command("put", SCATTER, "--to", "/tmp/scatter")
        self.programs = []
        for command in [EIDOLON, "shell", cluster.directory, "--", "/tmp/scatter"], [SCATTER]:
            program = self.enterContext(
                subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
            self.addCleanup(program.kill)
            self.programs.append(program)
        return cluster

    def request(self, *counts):
        for count in counts:
            for program in self.programs:
                program.stdin.write(b"%d\n" % count)
                self.assertTrue(select.select([program.stdout], [], [], DEADLINE_S)[0], "a reply")
            self.assertEqual(*(program.stdout.readline() for program in self.programs))

    def test_scattered_writes_fault_once_for_each_page_and_epoch(self):
        cluster = self.start(nodes=1)
        self.request(10 * PAGES)
        before = counters(cluster, 1)["world_write_faults"]
        self.request(500 * PAGES)
        self.assertLess(counters(cluster, 1)["world_write_faults"] - before, 50 * PAGES)

    @release
    def test_followers_have_the_whole_image_of_a_leader_with_hot_pages(self):
        cluster = self.start()
        for _ in range(2):
            self.request(10 * PAGES, *[200] * 20, *[1] * 100)
            leader = cluster.wait_host()
            self.assertEqual(counters(cluster, leader)["world_unseen_writes"], 0)
            self.request(*[200] * 20)
            cluster.kill(leader)
            self.request(0)
            cluster.start_node(leader)
            cluster.wait_ok()
        cluster.wait_equal_digests()
