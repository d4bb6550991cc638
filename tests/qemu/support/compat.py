"""What earlier releases left, from the folder `shared/compat` beside the clone: each has a folder
there with clusters that it wrote and its kernel. A clone without it skips the tests that need it.
"""
import atexit
import os
import subprocess
import tempfile
import unittest

from lab import ROOT, START_S, Cluster
from scenario import WatchedCluster

COMPAT = os.path.join(ROOT, "..", "shared", "compat")
RELEASE_0_1 = os.path.join(COMPAT, "5ee5d5a")
RELEASE_0_2 = os.path.join(COMPAT, "737a081")
PACKAGE_81BB865 = os.path.join(COMPAT, "81bb865", "eidolon.deb")

needs_compat = unittest.skipUnless(
    os.path.isdir(RELEASE_0_1), "shared/compat is not beside the clone")

# Each value of the expression must be true; what it has besides, the test looks at.
CHECK = r"""
import json, time
lab = root.lab
ticks = lab.ticks
time.sleep_ms(500)
print(json.dumps({
    "numbers": lab.numbers == list(range(1000)),
    "text": lab.text == "gr\u00fcn \u2603",
    "nested": lab.nested == {"a": [1, 2.5, None, True], "b": b"\x00\xff"},
    "thread runs": lab.ticks > ticks,
    "balance": lab.account.deposit(1),
}))
"""


def unpack(name, folder, release=RELEASE_0_1):
    """Unpack NAME.tar.zst into `folder`, or NAME.zst to the file `folder`/NAME."""
    packed = os.path.join(release, name + ".zst")
    with subprocess.Popen(["zstd", "-dc", packed], stdout=subprocess.PIPE) as content:
        if name.endswith(".tar"):
            subprocess.run(["tar", "-xf", "-", "-C", folder], stdin=content.stdout, check=True)
        else:
            with open(os.path.join(folder, name), "wb") as file:
                file.write(content.stdout.read())
    if content.returncode != 0:
        raise AssertionError(f"{packed} does not unpack")


def older_kernel(test, release=RELEASE_0_2):
    """An environment in which `create` and `start` take that release's kernel."""
    folder = tempfile.TemporaryDirectory(prefix="eidolon-")
    test.addCleanup(folder.cleanup)
    unpack("kernel.elf", folder.name, release)
    return {"EIDOLON_KERNEL": os.path.join(folder.name, "kernel.elf")}


def older_world(test, nodes=1, **options):
    """A fresh world of release 0.2, started on nodes of this one."""
    cluster = WatchedCluster(nodes, older_kernel(test), **options)
    test.addCleanup(cluster.remove)
    cluster.start()
    cluster.stop()
    cluster.environment = {}
    cluster.start()
    return cluster


def released_cluster(test, *options):
    """A running cluster that the package of 81bb865 has created with `options` and started; `test`
    is a lab.TestCase. Its methods use today's command; `old_command` is the path of that one."""
    folder = test.folder()
    subprocess.run(["dpkg-deb", "-x", PACKAGE_81BB865, folder], check=True)
    cluster = Cluster(os.path.join(folder, "c"))
    cluster.old_command = os.path.join(folder, "usr", "bin", "eidolon")
    test.addCleanup(test.remove_cluster, cluster)
    for verb, *rest in ("create", *options), ("start", "--timeout", START_S):
        result = subprocess.run([cluster.old_command, verb, cluster.directory, *map(str, rest)],
                                stdin=subprocess.DEVNULL, capture_output=True, text=True)
        test.assertEqual(result.returncode, 0, result.stderr)
    return cluster


class StoredCluster(WatchedCluster):
    """A cluster that an earlier release wrote, stopped. `old_kernel` is that release's."""

    def __init__(self, name, nodes, release=RELEASE_0_1):
        self.parent = tempfile.mkdtemp(prefix="eidolon-")
        Cluster.__init__(self, os.path.join(self.parent, name))
        self.nodes = range(1, nodes + 1)
        self.digests = {}
        atexit.register(self.remove)
        unpack(f"{name}.tar", self.parent, release)
        unpack("kernel.elf", self.parent, release)
        self.old_kernel = os.path.join(self.parent, "kernel.elf")
