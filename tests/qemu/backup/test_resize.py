"""`eidolon resize`, and what `status` tells of a world's memory."""

import os
import re
import shutil
import signal
import subprocess

import compat
from lab import EIDOLON, FAILED, NO_QUORUM, OK, ROOT, UNBORN, USAGE, TestCase, eidolon, wait_until
from sets import slow

FILL = "head -c 40000000 /dev/zero | tr '\\0' x >/large"  # more than is left beside BALLAST
BALLAST = "head -c 36000000 /dev/zero | tr '\\0' x >/ballast"
PARTS = ("files", "programs", "own", "free")


def memory_of(cluster):
    """`status` does not wait for a world that is busy: it tells less then."""
    def told():
        world = cluster.world()
        return world["memory_free"] is not None and world
    return wait_until(told, "the world tells of its memory")


@slow
class Resize(TestCase):
    def test_a_running_world_gets_more_though_the_command_and_all_power_are_lost(self):
        cluster = self.cluster(start=False, environment=UNBORN, system="small")
        # Without Python, as the first releases with systems made it.
        shutil.copy(os.path.join(ROOT, "build", "small.tar"), f"{cluster.directory}/system.tar")
        cluster.environment = {}
        cluster.start()
        cluster.command("shell", "--", "sh", "-c", BALLAST)
        echo = subprocess.Popen([EIDOLON, "shell", cluster.directory, "--", "cat"], bufsize=0,
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(echo.communicate)
        self.addCleanup(echo.kill)

        def goes_on():
            echo.stdin.write(b"on\n")
            self.assertEqual(echo.stdout.readline(), b"on\n")
        goes_on()
        self.assertExit(cluster.try_command("exec", "1"), FAILED, "no Python prompt", "upgrade")
        self.assertExit(cluster.try_command("upgrade"), OK, "gets no Python", "--world-memory 192")
        world = memory_of(cluster)
        self.assertLess(world["memory_free"], 40_000_000)
        self.assertIn("cat", [process["name"] for process in world["processes"]])

        with subprocess.Popen([EIDOLON, "resize", cluster.directory, "--world-memory", "200"],
                              stderr=subprocess.PIPE, text=True) as first:
            self.assertIn("restarts", first.stderr.readline())
            first.send_signal(signal.SIGKILL)
        self.assertIn("the world has 200 MiB", cluster.command("resize", "--world-memory", 200))
        goes_on()
        cluster.command("shell", "--", "sh", "-c", FILL)
        cluster.kill_all()
        cluster.start()
        cluster.wait_ok()
        goes_on()
        grown = memory_of(cluster)
        self.assertEqual(sum(grown[f"memory_{part}"] for part in PARTS), 200 << 20)
        self.assertAlmostEqual(grown["memory_files"] - world["memory_files"], 40e6, delta=4096)
        wait_until(lambda: re.search(r"(?s)memory: files 7\d MiB, .* MiB  cat \(",
                                     cluster.try_command("status").stdout), "people are told, too")
        cluster.command("upgrade")
        self.assertEqual(cluster.command("exec", "__import__('os').path.getsize('/large')"),
                         "40000000\n")
        cluster.wait_equal_digests()

    def test_what_cannot_be_is_said_and_changes_nothing(self):
        cluster = self.cluster(1, system="small", disk=385)
        for mib, code, words in ((32, USAGE, "only grows"), (5000, USAGE, "not possible"),
                                 (200, FAILED, "cannot grow")):
            self.assertExit(cluster.try_command("resize", "--world-memory", mib), code, words)
        for options, words in (([], "is missing"), (["--size", "64M"], "only grows"),
                               (["--memory", 100], "--memory takes"),
                               (["--disk", 384], "only grow")):
            self.assertExit(cluster.try_command("resize", *options), USAGE, words)
        cluster.stop()
        self.assertExit(cluster.try_command("resize", "--world-memory", 129), NO_QUORUM, "start")

    def test_less_room_for_files_is_said(self):
        cluster = self.cluster(1, system="small", size="512M", world_memory=300)
        self.assertExit(cluster.try_command("resize", "--size", "600M"), OK, "files have less room")
        self.assertNotIn("less room", cluster.try_command("resize", "--size", "700M").stderr)
        for size, is_said in ("128M", True), ("1G", False):
            result = eidolon("create", "c", "--size", size, "--world-memory", "64",
                             environment=UNBORN, folder=self.folder())
            self.assertEqual((result.returncode, "little room" in result.stderr), (OK, is_said))

    def test_memory_changes_without_a_quorum(self):
        cluster = self.cluster(system="small")
        cluster.command("shell", "--", "sh", "-c", "echo kept >/file")
        cluster.kill(2)
        cluster.kill(3)
        cluster.wait_state("no-quorum")
        self.assertExit(cluster.try_command("resize", "--memory", 320), OK)
        with open(f"/proc/{cluster.node(1)['pid']}/cmdline", "rb") as arguments:
            self.assertIn(b"-m\x00320", arguments.read())
        cluster.start()
        self.assertEqual(cluster.command("shell", "--", "cat", "/file"), "kept\n")

    @compat.needs_compat
    def test_a_world_of_an_earlier_release_names_its_own_way(self):
        cluster = self.enterContext(compat.StoredCluster("one", 1, compat.RELEASE_0_2))
        self.assertExit(cluster.try_command("resize", "--world-memory", 200),
                        FAILED, "world renew")
