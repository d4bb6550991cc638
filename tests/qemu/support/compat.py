"""Clusters, kernels and commands of earlier releases. earlier_releases.py has their files."""
import atexit
import contextlib
import os
import subprocess
import tempfile

import earlier_releases
import early_clusters
from lab import OK, Cluster, wait_until
from scenario import WatchedCluster

# Commits of tests/releases.
RELEASE_0_1 = "5ee5d5a"
RELEASE_0_2 = "737a081"
RELEASE_81BB865 = "81bb865"  # it calls itself 0.2.0, too
RELEASE_0_8_5 = "f4ef73b"
RELEASE_0_14_1 = "2065f94"
PREVIOUS = earlier_releases.previous().commit

# In earlier releases `create` rarely fails with this. test_system_marks.c covers the fix.
STALE_MARK = "pages of its system's files, not"

needs_compat = earlier_releases.needs(RELEASE_0_1)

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
    packed = earlier_releases.cached(release, name + ".zst",
                                     lambda path: early_clusters.write(release, name, path))
    with subprocess.Popen(["zstd", "-dc", packed], stdout=subprocess.PIPE) as content:
        if name.endswith(".tar"):
            subprocess.run(["tar", "-xf", "-", "-C", folder], stdin=content.stdout, check=True)
        else:
            with open(os.path.join(folder, name), "wb") as file:
                file.write(content.stdout.read())
    if content.returncode != 0:
        raise AssertionError(f"{packed} does not unpack")


def package(release=RELEASE_81BB865):
    return earlier_releases.built(release)


def released_command(folder, release=RELEASE_81BB865):
    """Unpacks the release's package into `folder`. Returns the path of its command."""
    earlier_releases.run("dpkg-deb", "-x", package(release), folder)
    return os.path.join(folder, "usr", "bin", "eidolon")


def released_kernel(directory, release):
    """Unpacks the release's package into `directory`. Returns the path of its kernel."""
    released_command(directory, release)
    return os.path.join(directory, "usr", "lib", "eidolon", "kernel.elf")


def released_cluster(test, *options, release=RELEASE_81BB865):
    """A running cluster that the release has created with `options` and started; `test` is a
    lab.TestCase. Its methods use today's command, and those of its member `old` the release's,
    whose path is `old_command`."""
    folder = test.folder()
    cluster = Cluster(os.path.join(folder, "c"))
    cluster.old = Cluster(cluster.directory)
    cluster.old_command = cluster.old.program = released_command(folder, release)
    test.addCleanup(test.remove_cluster, cluster)
    created = cluster.old.try_command("create", *options)
    if STALE_MARK in created.stderr:
        created = cluster.old.try_command("create", *options)
    test.assertExit(created, OK)
    cluster.old.start()
    return cluster


def assert_code_is_current(test, cluster):
    """`x 1`: the world runs its kernel's code, byte for byte (port_live_update.c)."""
    with contextlib.closing(cluster.connect("renew")) as world:
        world.wait_for("p 1\n")
        test.assertEqual(world.wait_for("\n"), b"x 1\n")


class Program:
    """A Python program in a world. It has no connection, so it outlives a stop of the cluster.
    Each method takes the cluster whose command is to be used."""

    def __init__(self, cluster, source):
        self.lines_read = 0
        cluster.command("shell", "--", "sh", "-ec", """
            mkfifo /tmp/input; : >/tmp/output
            setsid sh -c 'touch /tmp/begun; exec python3 -uc "$0"' "$0" \\
                <>/tmp/input >/tmp/output 2>&1 &
            until test -e /tmp/begun; do sleep 0.1; done""", source)

    def press_enter(self, cluster):
        cluster.command("shell", "--", "sh", "-c", "echo >/tmp/input")

    def read_line(self, cluster):
        def unread():
            text = cluster.command("shell", "--", "cat", "/tmp/output")
            return text.split("\n")[self.lines_read:-1]

        line = wait_until(unread, "the program prints a line", pause_s=0.5)[0]
        self.lines_read += 1
        return line


class StoredCluster(WatchedCluster):
    """A cluster that an earlier release wrote, stopped."""

    def __init__(self, name, nodes, release=RELEASE_0_1):
        self.parent = tempfile.mkdtemp(prefix="eidolon-")
        Cluster.__init__(self, os.path.join(self.parent, name))
        self.nodes = range(1, nodes + 1)
        self.digests = {}
        atexit.register(self.remove)
        unpack(f"{name}.tar", self.parent, release)
