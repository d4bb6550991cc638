"""`eidolon world renew` of a cluster whose nodes stand on hosts of their own (test_migration.py has
what comes along)."""

import os
import signal
import subprocess

import compat
import lab
import programs
from lab import EIDOLON, wait_until
from sets import release
from test_hosts_command import OnHosts

SMALL = ("--world-memory", "32", "--memory", "192", "--disk", "128")
OBJECTS = """
import socket
root.kept = list(range(10000))
root.loop = [root.kept]
root.loop.append(root.loop)
root.socket = socket.socket()
"""
CHECK = "print(root.kept == list(range(10000)) and root.loop[1] is root.loop, root.socket)"


@compat.needs_compat
class RenewalOnHosts(OnHosts):
    OPTIONS = SMALL

    def environment_of_create(self):
        return compat.older_kernel(self)

    def setUp(self):
        super().setUp()
        self.wait_state("ok")
        self.done("exec", self.directory, programs.TICKER + OBJECTS)

    def renew(self, *options):
        words = (EIDOLON, "world", "renew", self.directory, *options)
        return self.client.run(*words, timeout=600)

    def begin_renewal(self):
        command = subprocess.Popen(
            self.client.command(EIDOLON, "world", "renew", self.directory, "--yes"),
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
        )
        self.addCleanup(command.wait)
        self.addCleanup(command.stderr.close)
        self.addCleanup(command.kill)
        return command

    def said(self, command, line):
        """Read what it says until it has said `line`."""
        lines = []
        for said in command.stderr:
            lines.append(said)
            if line in said:
                return
        raise AssertionError(f"it ended without saying {line!r}: {lines}")

    def leftovers(self):
        """Folders that a renewal works in, here and on the hosts."""
        names = [name for name in os.listdir(self.directory) if "renewal-" in name]
        return names + [
            host.name
            for host in self.hosts
            if os.path.exists(os.path.join(self.files(host), "next"))
        ]


@release
class ThereAndBack(RenewalOnHosts):
    def test_objects_come_along_the_old_world_is_kept_and_comes_back(self):
        self.assertExit(self.renew("--memory", "48", "--yes"), lab.OK, "root.socket", "old-world")
        self.wait_state("ok")
        self.assertEqual(self.text_of(CHECK), "True None")
        self.assertEqual(self.text_of("import eidolon; print(eidolon.restored())"), "None")
        self.assertEqual(self.leftovers(), [])
        self.done("exec", self.directory, "root.newer = 1")

        old = os.path.join(self.directory, "old-world")
        self.done("start", old)  # it can be looked into
        self.assertIn("socket", self.done("exec", old, CHECK))

        self.assertExit(self.renew("--back"), lab.OK)
        self.wait_state("ok")
        self.assertExit(self.renew("--yes"), lab.FAILED, "old-world")
        self.assertIn("True <socket", self.text_of(CHECK))
        ticks = int(self.text_of("print(ticks)"))
        wait_until(lambda: int(self.text_of("print(ticks)")) > ticks, "its thread counts on")
        self.done("start", old)
        self.assertEqual(self.done("exec", old, "print(root.newer)").strip(), "1")
        self.done("destroy", old)
        self.assertEqual(self.leftovers(), [])


@release
class Faults(RenewalOnHosts):
    def test_hosts_that_fail_amid_it_leave_one_world(self):
        # One that does not answer is named, and nothing stands still.
        gone = self.hosts[2]
        gone.pull_cable()
        self.assertExit(self.renew("--yes"), lab.FAILED, gone.address, "all hosts")
        gone.push_cable()
        self.wait_state("ok")

        # The command is killed: the old world comes back by `start`.
        ticks = int(self.text_of("print(ticks)"))
        command = self.begin_renewal()
        self.said(command, "objects to a new world")
        command.send_signal(signal.SIGKILL)
        command.wait()
        self.done("start", self.directory)
        self.assertGreater(int(self.text_of("print(ticks)")), ticks)
        self.assertEqual(self.leftovers(), [])

        # A host dies as soon as it has its part of the new world: whichever goes on, it joins that.
        command = self.begin_renewal()
        waits = os.path.join(self.files(gone), "next")
        wait_until(lambda: os.path.exists(waits) or command.poll() is not None,
                   "the new world waits on a host", 300, 0.001)
        if command.poll() is not None:
            self.fail(f"it ended too early: {command.stderr.read()}")
        gone.die()
        said = command.stderr.read()
        self.assertIn(command.wait(), (lab.FAILED, lab.DEGRADED, lab.TIMED_OUT), said)
        renewed = self.text_of("print(root.socket)") == "None"
        self.assertEqual(renewed, "old-world" in said, said)
        self.start(gone)
        wait_until(
            lambda: self.eidolon("node", "start", self.directory, 3).returncode == lab.OK,
            "the host's node starts",
        )
        self.wait_state("ok")
        self.hosts[0].die()
        wait_until(lambda: self.ask("len(root.kept)") == "10000", "the other two have all")
        self.assertEqual(self.leftovers(), [])
