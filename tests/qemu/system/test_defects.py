"""A defect of the world's own code costs one process. tests/linux/planted.c has the defects."""

import contextlib
import os
import subprocess

import programs
from lab import DEGRADED, EIDOLON, ROOT, TestCase
from processes import wait_for
from sets import on_qemu, release, slow

KERNEL = os.path.join(ROOT, "build", "tests", "linux_planted_kernel.elf")
KILLED = 137
PLANTED_PORT = 8001


class Planted(TestCase):
    def begin(self, nodes):
        self.planted = self.cluster(nodes=nodes, environment={"EIDOLON_KERNEL": KERNEL})
        self.planted.execute(programs.ECHO)
        self.echo = self.connect(self.planted.forward(programs.ECHO_PORT))
        self.echoes = 0
        self.assert_echo_answers()
        return self.planted

    def assert_echo_answers(self):
        self.echoes += 1
        self.echo.send(f"{self.echoes}\n")
        self.assertEqual(self.echo.wait_for("\n"), b"%d\n" % self.echoes)

    def world(self):
        return self.planted.status()["worlds"][0]

    def rename_to(self, name):
        """Which of the two names the file has afterwards."""
        self.planted.command("shell", "--", "sh", "-c", f"rm -f {name}; echo kept >/file")
        self.assertExit(self.planted.try_command("shell", "--", "mv", "/file", name), KILLED)
        self.assert_echo_answers()
        found = self.planted.try_command("shell", "--", "grep", "-ls", "kept", "/file", name)
        return found.stdout.strip()

    def assert_undone_or_reported(self, name):
        """A freeze may fall into the call, between the rename and the defect. True: none did."""
        found = self.rename_to(name)
        if self.world()["damaged_ms"] is None:
            self.assertEqual(found, "/file")
            return True
        self.assertEqual(found, name)
        self.planted.command("world", "acknowledge")
        return False


@slow
@on_qemu
class OneNode(Planted):
    def test_a_failing_call_is_undone_and_its_process_is_killed(self):
        cluster = self.begin(nodes=1)
        reasons = {"check": "does not hold", "null": "touched 8 at", "code": "touched 10200000 at",
                   "trap": "exception 6", "jump": "touched 8 at 8", "stack": "end of its stack"}
        undone = 0
        for name, reason in reasons.items():
            undone += self.assert_undone_or_reported("/undo-" + name)
            self.assertRegex(cluster.command("events"),
                             rf"a defect in rename of process \d+ \(mv\); .*{reason}")
        self.assertGreater(undone, 0)
        cluster.command("status")

    def test_a_call_that_cannot_be_undone_leaves_a_damaged_world(self):
        cluster = self.begin(nodes=1)
        for name in "/committed", "/then-yield", "/then-park":
            self.assertEqual(self.rename_to(name), name)
        self.assertNotIn("undone", cluster.command("events"))
        cluster.stop()
        cluster.start()
        self.assertExit(cluster.try_command("status"), DEGRADED)
        self.assertIn("world acknowledge", cluster.try_command("status").stdout)
        self.assertIn("may be damaged", cluster.command("events"))
        cluster.command("world", "acknowledge")
        cluster.command("status")

    def test_a_packet_that_makes_lwip_fail_costs_its_connection(self):
        cluster = self.begin(nodes=1)
        cluster.execute("import socket; server = socket.socket()\n"
                        f"server.bind(('', {PLANTED_PORT})); server.listen(8)")
        address = cluster.forward(PLANTED_PORT)
        for _ in range(4):
            victim = self.connect(address)
            victim.send("poison")
            with contextlib.suppress(ConnectionResetError):
                self.assertEqual(victim.socket.recv(1), b"")
            self.assert_echo_answers()
        self.assertIn("a defect outside of system calls", cluster.command("events"))
        cluster.command("status")


@on_qemu
@release
class Slow(Planted):
    def test_an_endless_call_shows_in_status_and_the_watchdog_ends_it(self):
        cluster = self.begin(nodes=1)
        cluster.command("shell", "--", "touch", "/file")
        with subprocess.Popen([EIDOLON, "shell", cluster.directory, "--", "mv", "/file",
                               "/endless"]) as client:
            self.addCleanup(client.kill)
            wait_for(client, lambda: self.world()["hangs"], "status reports the hang")
            self.assertEqual(client.wait(), KILLED)
        self.assert_echo_answers()
        self.assertFalse(self.world()["hangs"])
        self.assertRegex(cluster.command("events"), r"rename of process .*it does not return")

    def test_followers_have_the_same_world_after_defects_and_failovers(self):
        cluster = self.begin(nodes=3)
        for name in "/undo-null", "/undo-check":
            self.assert_undone_or_reported(name)
            cluster.wait_equal_digests()
            leader = cluster.wait_host()
            cluster.kill(leader)
            self.assert_echo_answers()
            cluster.start_node(leader)
            cluster.wait_ok()
