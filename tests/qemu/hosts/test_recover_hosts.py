"""`eidolon recover` of a cluster whose nodes stand on hosts of their own (test_hosts.py), most of
which are lost for good."""

import os
import shutil
import subprocess

import lab
import programs
from lab import EIDOLON, wait_until
from processes import wait_for
from sets import release, slow
from test_hosts_command import OnHosts

SMALL = ("--world-memory", "32", "--memory", "192", "--disk", "128")
CHECK = "import eidolon; print(root.kept == list(range(1000)), eidolon.restored() is None)"


@slow
class MostHostsAreLost(OnHosts):
    OPTIONS = SMALL

    def setUp(self):
        super().setUp()
        self.wait_state("ok")
        self.done("exec", self.directory, programs.TICKER + "root.kept = list(range(1000))")

    def burn(self, *numbers):
        """These hosts are gone, with their disks."""
        for number in numbers:
            self.hosts[number].remove()
            shutil.rmtree(self.files(self.hosts[number]))

    def replace(self, number):
        """Another machine in the place of a lost one, as `eidolon deploy` leaves it."""
        lost = self.hosts[number]
        self.hosts[number] = self.network.machine(
            f"{lost.name}2", bridge=True, address=lost.address
        )
        self.start(self.hosts[number])

    def recover(self, code, *words, options=("--yes",)):
        result = self.eidolon("recover", self.directory, *options, input="", timeout=300)
        self.assertExit(result, code, *words)

    def come_back_while_it_asks(self, host):
        """Nobody wants two worlds: the one that comes back makes a majority."""
        command = subprocess.Popen(
            self.client.command(EIDOLON, "recover", self.directory),
            stdin=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )
        self.addCleanup(command.wait)
        self.addCleanup(command.kill)
        said = b""
        while not said.endswith(b"[y/N] "):
            byte = command.stderr.read(1)
            self.assertTrue(byte, said)
            said += byte
        self.start(host)
        node = self.hosts.index(host)
        wait_until(lambda: self.status()["nodes"][node]["pid"], "the host is back")
        said = command.communicate(b"y\n")[1].decode()
        self.assertEqual(command.returncode, lab.FAILED, said)
        self.assertIn(f"node {node + 1} ({host.address}) has come back", said)
        self.assertEqual(self.text_of(CHECK), "True True")

    def wait_advice_to_recover(self):
        """It comes when the last node misses the others."""
        wait_until(
            lambda: f"recover {self.directory}" in self.eidolon("status", self.directory).stdout,
            "status names the way",
        )

    def assert_backup_saves_what_is_left(self):
        saved, secret = (os.path.join(self.place, name) for name in ("saved", "secret"))
        with open(secret, "w") as file:
            file.write("words\n")
        self.assertExit(self.eidolon("backup", self.directory, saved, "--passphrase-file", secret),
                        lab.DEGRADED, "its host does not answer", "may lack the latest changes")
        self.assertTrue(os.path.exists(saved))

    def assert_bundle_is_refused(self, host, directory):
        bundle = os.path.join(directory, f"{host.address}.node")
        result = host.run(EIDOLON, "node", "run", bundle, "--bridge", "br0", "--folder",
                          self.files(host))
        self.assertExit(result, lab.FAILED, "out of date", "other keys")

    def assert_world_goes_on(self):
        self.assertEqual(self.text_of(CHECK), "True False")
        ticks = int(self.text_of("print(ticks)"))
        wait_until(lambda: int(self.text_of("print(ticks)")) > ticks, "its thread counts on")

    def test_world_goes_on_at_once_and_old_disks_have_no_vote(self):
        self.recover(lab.FAILED, "needs no recovery")
        self.assertNotIn("page cache", self.eidolon("scrub", self.directory).stderr)
        older = os.path.join(self.place, "older")
        shutil.copytree(self.directory, older,
                        ignore=shutil.ignore_patterns("*.sock", "control", "*.pid"))
        self.burn(0)
        back = self.hosts[1]  # is assumed lost, and turns up with its old disk
        back.die()
        self.wait_advice_to_recover()
        self.assert_backup_saves_what_is_left()
        self.recover(lab.FAILED, self.hosts[0].address, "ago", "--yes", options=())
        self.come_back_while_it_asks(back)
        back.die()
        self.recover(lab.OK, f"deploy {self.directory} {self.hosts[0].address} {back.address}")
        self.assert_world_goes_on()
        self.assertEqual(self.ask("len(root.kept)"), "1000")  # the user's own ssh, by the same keys
        self.assertExit(self.eidolon("upgrade", older), lab.FAILED, "out of date", "other keys")
        self.assertExit(self.eidolon("recover", older, "--yes"), lab.FAILED, "needs no recovery")
        self.assert_bundle_is_refused(self.hosts[2], older)
        self.assertIn(
            f"deploy {self.directory} {back.address}", self.eidolon("status", self.directory).stdout
        )

        self.hosts[2].die()
        self.replace(0)
        self.start(back)
        wait_until(lambda: self.status()["nodes"][1]["pid"], "the old disk's node runs")
        self.start(self.hosts[2])
        self.wait_state("ok")
        self.assert_bundle_is_refused(back, older)
        self.assert_world_goes_on()
        self.hosts[2].die()
        wait_until(lambda: self.ask("len(root.kept)") == "1000", "the other two have all")

    @release
    def test_new_machines_stand_there_already_and_the_survivor_dies_amid_it(self):
        self.burn(0, 2)
        self.replace(0)
        self.replace(2)
        wait_until(
            lambda: [node["role"] for node in self.status()["nodes"]].count("joining") == 2,
            "the new machines ask to join",
        )
        self.wait_advice_to_recover()
        survivor = self.hosts[1]
        command = subprocess.Popen(
            self.client.command(EIDOLON, "recover", self.directory, "--yes"),
            stderr=subprocess.PIPE,
            text=True,
        )
        part = os.path.join(self.files(survivor), "bundle.part")
        wait_for(command, lambda: os.path.exists(part), "its new disk comes", 120, 0.001)
        survivor.die()
        said = command.communicate()[1]
        self.assertNotEqual(command.returncode, lab.OK, said)
        self.start(survivor)
        wait_until(lambda: "node stop" in self.status()["nodes"][1]["reason"], "its agent answers")
        self.recover(lab.OK)
        self.assert_world_goes_on()
        self.wait_state("ok")
        survivor.die()
        wait_until(lambda: self.ask("len(root.kept)") == "1000", "the other two have all")


@slow
class JustLost(OnHosts):
    OPTIONS = (*SMALL, "--election-timeout", "1500")  # a link outlasts its peer by 4.5 s

    def test_hosts_that_the_last_node_has_not_missed_yet_are_taken_for_lost(self):
        self.wait_state("ok")
        for host in self.hosts[:2]:
            host.die()
        result = self.eidolon("recover", self.directory, input="", timeout=300)
        lost = [f"({host.address}) is assumed lost" for host in self.hosts[:2]]
        self.assertExit(result, lab.FAILED, *lost, "pass --yes")
