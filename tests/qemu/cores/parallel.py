"""The programs of tests/programs/cores in a world."""

import os
import re
import subprocess
import tempfile

import runtimes
from lab import ROOT, TestCase, wait_until

SOURCES = os.path.join(ROOT, "tests", "programs", "cores")


def shell(cluster, script):
    return cluster.command("shell", "--", "sh", "-ec", script, timeout_s=600)


def metrics(cluster, node):
    text = cluster.command("node", "manage", node, "metrics")
    return {name: int(value) for name, value in re.findall(r"^metric (\w+) (\d+)", text, re.M)}


class ParallelCase(TestCase):
    def setUp(self):
        self.app = os.path.join(self.enterContext(tempfile.TemporaryDirectory()), "app")
        os.mkdir(self.app)

    def compile(self, name, *flags):
        subprocess.run(["gcc", "-O2", "-static", "-s", "-pthread", *flags, f"{SOURCES}/{name}.c",
                        "-o", f"{self.app}/{name}"], check=True)

    def world(self, paths=(), **options):
        """A cluster that has self.app as /app, and these files of this machine."""
        return self.cluster(system=runtimes.system(paths, self.app), **options)

    def on_linux(self, command):
        return subprocess.check_output(command.replace("/app", self.app).split(), text=True)

    def assert_equal_digests(self, cluster):
        """It asks the nodes. `status` also asks the world, and followers lag behind that epoch."""
        def digests_of_one_epoch():
            worlds = [re.findall(r"epoch (\d+) committed (\d+) digest (\w+)",
                                 cluster.command("node", "manage", node, "status"))[0]
                      for node in (1, 2, 3)]
            epochs = {epoch for world in worlds for epoch in world[:2]}
            return len(epochs) == 1 and {world[2] for world in worlds}
        digests = wait_until(digests_of_one_epoch, "all nodes hold the same epoch")
        self.assertEqual(len(digests), 1, digests)
