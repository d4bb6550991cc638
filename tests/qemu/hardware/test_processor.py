"""All nodes have one processor, whatever this machine has: programs choose instructions by it."""

import os
import signal
import subprocess

import compat
import host_site
import programs
import system_files
from lab import (DEGRADED, EIDOLON, OK, ROOT, USAGE, Cluster, TestCase, altered_hardware, eidolon,
                 wait_until)
from sets import release

KERNEL = os.path.join(ROOT, "build", "kernel.elf")
LESSER = ("\n-cpu\n[^\n]*\n", "\n-cpu\nWestmere,+fsgsbase,+rdrand\n")
GREATER = ("\n-cpu\n[^\n]*\n", "\n-cpu\nmax\n")
WITH_ADX = (r"(-cpu\n.*)", r"\1,+adx")
MODEL = "Westmere,+fsgsbase"  # as it begins; cluster-sim/command/state/accel.h has all of it
HOLD_YMM = os.path.join(ROOT, "build", "tests", "processor", "hold_ymm")


def model(cluster, node):
    pid = cluster.node(node)["pid"]
    with open(f"/proc/{pid}/cmdline") as file:
        words = file.read().split("\0")
    return words[words.index("-cpu") + 1]


@release
class Processor(TestCase):
    def test_a_node_gets_the_model_without_protection_keys(self):
        given = model(self.cluster(1), 1)
        self.assertTrue(given.startswith(MODEL), given)
        self.assertNotIn("pku", given)  # which would cost all programs time

    @compat.needs_compat
    def test_a_lesser_processor_runs_worlds_of_earlier_releases(self):
        cluster = compat.StoredCluster("one", 1, compat.RELEASE_0_2)
        self.addCleanup(cluster.remove)
        cluster.environment = altered_hardware(LESSER)
        cluster.start()
        self.assertEqual(cluster.execute("print(6 * 7)").strip(), "42")
        cluster.wait_ok()

    def test_a_lesser_processor_is_named_where_linux_programs_need_another(self):
        system = os.path.join(self.folder(), "system.tar")
        with open(system, "wb") as file:
            file.write(system_files.archive({"/bin/none": b""}))
        environment = {**altered_hardware(LESSER), "EIDOLON_KERNEL": KERNEL}
        cluster = self.cluster(1, False, environment, system=system)  # a world is not born yet
        cluster.start_node(1)
        wait_until(lambda: cluster.host() == 1, "the node leads")
        told = cluster.try_command("status").stdout
        self.assertIn("world main: none on node 1", told)
        self.assertIn("node 1: its processor lacks smep,smap", told)
        self.assertIn(f"the model {MODEL}", told)

    def test_a_world_waits_for_the_features_that_it_has_seen_unless_it_is_forced(self):
        cluster = self.cluster(1, environment=altered_hardware(WITH_ADX))
        cluster.execute("root.kept = 42")
        backup = os.path.join(self.folder(), "backup")
        passphrase = os.path.join(self.folder(), "passphrase")
        with open(passphrase, "w") as file:
            file.write("a long passphrase\n")
        cluster.command("backup", backup, "--passphrase-file", passphrase)
        cluster.stop()
        cluster.environment = {}
        self.assertExit(cluster.try_command("start"), DEGRADED, "intact", "lacks adx")

        cluster.stop()
        restored = Cluster(os.path.join(self.folder(), "restored"))
        self.addCleanup(self.remove_cluster, restored)
        eidolon("restore", backup, restored.directory, "--passphrase-file", passphrase)
        self.assertExit(restored.try_command("start"), DEGRADED, "lacks adx")
        told = restored.try_command("status")
        self.assertEqual(told.returncode, DEGRADED)
        self.assertIn("its processor lacks adx", told.stdout)
        self.assertIn(f"move {restored.directory} 1 --force", told.stdout)
        self.assertExit(restored.try_command("move", 1, "--force"), OK, "SIGILL")
        self.assertEqual(restored.execute("print(root.kept)").strip(), "42")
        restored.wait_ok()

    def test_a_lesser_node_votes_takes_no_world_and_does_not_hold_up_an_upgrade(self):
        greater = altered_hardware(WITH_ADX)
        cluster = self.cluster(environment=greater)
        cluster.execute("root.kept = 42")
        first = cluster.wait_host()
        lesser, heir = {1, 2, 3} - {first}
        cluster.command("node", "stop", lesser)
        cluster.environment = {}
        cluster.start_node(lesser)
        wait_until(lambda: "lacks adx" in (cluster.node(lesser)["reason"] or ""), "status says why")
        self.assertExit(cluster.try_command("move", lesser), DEGRADED, "lacks adx")
        self.assertExit(cluster.try_command("upgrade"), OK)
        cluster.kill(first)
        self.assertEqual(cluster.wait_host(other_than=first), heir)
        self.assertEqual(cluster.execute("print(root.kept)").strip(), "42")


@release
class Avx(TestCase):
    def test_two_processes_keep_their_registers_through_signals_and_a_failover(self):
        cluster = self.cluster(cpu="x86-64-v3")
        cluster.command("put", HOLD_YMM, "--to", "/tmp/")
        command = [EIDOLON, "shell", cluster.directory, "--", "/tmp/hold_ymm", "/tmp/enough"]
        holder = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        self.addCleanup(holder.communicate)
        self.addCleanup(holder.kill)
        self.assertEqual(holder.stdout.readline(), b"holding\n")
        killed = cluster.wait_host()
        cluster.kill(killed)
        cluster.command("shell", "--", "touch", "/tmp/enough")
        self.assertEqual(holder.wait(), 0)
        self.assertIn(" avx2", cluster.command("shell", "--", "cat", "/proc/cpuinfo"))

        cluster.environment = altered_hardware((r",\+avx2", ""))
        cluster.try_command("node", "start", killed)
        wait_until(lambda: "lacks x86-64-v3" in cluster.try_command("status").stdout,
                   "status names what the processor lacks")

    def test_a_world_without_the_option_gets_no_avx_from_a_processor_that_has_it(self):
        cluster = self.cluster(1, environment=altered_hardware(GREATER))
        cluster.command("put", HOLD_YMM, "--to", "/tmp/")
        self.assertExit(cluster.try_command("shell", "--", "/tmp/hold_ymm", "/"),
                        128 + signal.SIGILL)
        flags = set(cluster.command("shell", "--", "grep", "^flags", "/proc/cpuinfo").split())
        self.assertEqual(flags & {"avx", "avx2", "fma", "f16c", "xsave", "bmi2"}, {"bmi2"})

    def test_resize_and_a_cold_reboot_give_it_to_an_existing_world(self):
        cluster = self.cluster(system="small")
        cluster.command("put", HOLD_YMM, "--to", "/root/")
        hold = "shell", "--", "/root/hold_ymm", "/"
        self.assertExit(cluster.try_command(*hold), 128 + signal.SIGILL)
        self.assertIn("resize DIR --cpu x86-64-v3", cluster.command("shell", "--", "dmesg"))
        cluster.execute(programs.ECHO)
        echo = self.connect(cluster.forward(programs.ECHO_PORT))

        self.assertIn("--cold", cluster.command("resize", "--cpu", "x86-64-v3"))
        echo.send("still\n")
        echo.wait_for("still\n")
        self.assertExit(cluster.try_command("resize", "--cpu", "x86-64-v2"), USAGE, "only rises")
        cluster.command("world", "reboot", "--cold", timeout_s=600)
        cluster.kill(cluster.wait_host())
        self.assertExit(cluster.try_command(*hold), OK)

    def test_another_level_is_refused(self):
        result = eidolon("create", os.path.join(self.folder(), "c"), "--cpu", "x86-64-v4")
        self.assertExit(result, USAGE)
        self.assertIn("x86-64-v2 or x86-64-v3", result.stderr)


@release
class AvxOnHosts(host_site.Site):
    def test_resize_reaches_the_host_and_other_directories(self):
        host = self.add_host("a")
        self.create("plant", [host])
        self.done("deploy", "plant")
        self.wait_state("plant")
        subprocess.run(["cp", "-a", "plant", "copy"], cwd=self.place, check=True)
        self.done("resize", "plant", "--cpu", "x86-64-v3")
        self.done("world", "reboot", "plant", "--cold")
        self.assertIn(" avx2", self.shell("plant", "cat /proc/cpuinfo"))
        self.assertExit(self.eidolon("resize", "copy", "--cpu", "x86-64-v2"), USAGE, "only rises")
