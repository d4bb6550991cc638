"""Emulated nodes run on our QEMU and compute correct results. A node on another leads last."""

import os
import shutil
import subprocess

import compat
import lab
from lab import DEGRADED, EIDOLON, FAILED, OK, QEMU, ROOT, Cluster
from sets import on_qemu, release, slow

BUILD = os.path.join(ROOT, "build")
OTHER_QEMU = "qemu-system-x86_64"  # the distribution's
DEFECT = "SETcc"
ALL_RIGHT = {
    "restart_matrix": "1460 pairs: 0 with a wrong result, 0 with wrong flags alone\n",
    "setcc_snapshot": "10000 stores: 0 wrong\n",
}


def run_check(cluster, name):
    """Run a program of tests/qemu/hardware/processor in the world."""
    cluster.command("put", os.path.join(BUILD, "tests", "processor", name), "--to", "/tmp/")
    return cluster.try_command("shell", "--", f"/tmp/{name}")


def executable_of(cluster):
    return os.readlink(f"/proc/{cluster.node(1)['pid']}/exe")


@release
class Emulator(lab.TestCase):
    def start(self, **environment):
        """A started cluster of one emulated node, and what `start` printed."""
        cluster = self.cluster(nodes=1, start=False, accel="tcg", environment=environment)
        result = cluster.try_command("start", "--timeout", lab.START_S)
        self.assertExit(result, OK)
        return cluster, result.stderr

    def test_instructions_restart_correctly_after_page_faults_and_snapshots(self):
        cluster, printed = self.start()
        for name, expected in ALL_RIGHT.items():
            with self.subTest(name):
                result = run_check(cluster, name)
                self.assertEqual((result.stdout, result.returncode), (expected, OK), result.stderr)
        self.assertEqual(executable_of(cluster), os.path.realpath(QEMU))
        self.assertNotIn(DEFECT, printed + cluster.log(1))
        self.assertEqual(cluster.status()["worlds"][0]["isolation"], "on")

    def test_shortcuts_for_jumps_strings_and_vectors_change_no_result(self):
        result = run_check(self.start()[0], "shortcuts")
        self.assertEqual((result.stdout, result.returncode), ("all right\n", OK), result.stderr)

    def test_other_qemu_works_and_both_command_and_node_warn(self):
        cluster, printed = self.start(EIDOLON_QEMU=OTHER_QEMU)
        self.assertRegex(printed, f"warning: {OTHER_QEMU} is not .*{DEFECT}.*unset EIDOLON_QEMU")
        self.assertRegex(cluster.log(1), f"warn.* boot: .*{DEFECT}")
        lets_programs_out = "read and write the node's memory" in cluster.log(1)
        self.assertEqual("isolation: none" in cluster.try_command("status").stdout,
                         lets_programs_out)
        strays = os.path.join(BUILD, "tests", "linux-alone", "strays")
        cluster.command("put", strays, "--to", "/tmp/")
        self.assertEqual("far_return" in cluster.command("shell", "--", "/tmp/strays"),
                         lets_programs_out)
        # The warning is true, and the checks can fail.
        for name in ALL_RIGHT:
            with self.subTest(name):
                result = run_check(cluster, name)
                self.assertEqual(result.returncode, 1, result.stdout + result.stderr)

    def test_our_qemu_is_recognised_under_another_name_and_behind_a_script(self):
        folder = self.folder()
        copy, script = os.path.join(folder, "copy"), os.path.join(folder, "script")
        shutil.copy(QEMU, copy)
        with open(script, "w") as file:
            file.write(f'#!/bin/sh\nexec {copy} "$@"\n')
        os.chmod(script, 0o755)
        cluster = self.cluster(nodes=1, start=False, environment={"EIDOLON_QEMU": script})
        result = cluster.try_command("node", "start", 1)
        self.assertExit(result, OK)
        self.assertNotIn(DEFECT, result.stderr)

    def test_boot_medium_comes_with_the_warning(self):
        cluster = self.cluster(nodes=1, start=False)
        result = cluster.try_command("image", 1, "--iso", os.path.join(self.folder(), "a.iso"))
        self.assertExit(result, OK, "warning: ", DEFECT)

    @compat.needs_compat
    def test_upgrade_moves_a_running_cluster_of_81bb865_to_our_qemu(self):
        cluster = compat.released_cluster(self, "--nodes", 1)
        self.assertEqual(executable_of(cluster), os.path.realpath(shutil.which(OTHER_QEMU)))
        cluster.command("upgrade")
        self.assertEqual(executable_of(cluster), os.path.realpath(QEMU))
        self.assertEqual(run_check(cluster, "setcc_snapshot").stdout, ALL_RIGHT["setcc_snapshot"])


@slow
@on_qemu
class Unsound(lab.TestCase):
    def restart(self, cluster, node, qemu):
        cluster.command("node", "stop", node)
        result = lab.eidolon("node", "start", cluster.directory, node,
                             environment={**cluster.environment, "EIDOLON_QEMU": qemu})
        self.assertExit(result, OK)
        lab.wait_until(lambda: cluster.node(node)["state"] == "up", f"node {node} is up",
                       lab.START_S)

    def test_node_on_other_qemu_degrades_and_leads_only_without_a_sound_one(self):
        cluster = self.cluster(accel="tcg", environment={"EIDOLON_QEMU": QEMU}, heartbeat=100,
                               election_timeout=1500)
        for node in 2, 3:
            cluster.wait_host()
            self.restart(cluster, node, OTHER_QEMU)
        lab.wait_until(lambda: cluster.host() == 1, "the sound node runs the world", lab.START_S)
        result = cluster.try_command("status")
        self.assertExit(result, DEGRADED)
        self.assertRegex(result.stdout, "(?s)node 2 is emulated .* wrong results.*with KVM")
        self.assertExit(cluster.try_command("move", 2), DEGRADED, "computes wrong results")
        refused = cluster.try_command("exec", "import eidolon; eidolon.move(2)")
        self.assertExit(refused, FAILED)
        self.assertEqual(cluster.host(), 1)

        cluster.command("node", "stop", 1)
        cluster.wait_host(other_than=1)
        self.assertEqual(cluster.execute("print(6 * 7)"), "42\n")
        cluster.start_node(1)
        lab.wait_until(lambda: cluster.host() == 1, "the world returns", lab.START_S)

        for node in 2, 3:
            self.restart(cluster, node, QEMU)
        cluster.wait_ok()


class WithoutOurQemu(lab.TestCase):
    """The command in a directory that has all its files but QEMU."""

    def setUp(self):
        self.place = self.folder()
        shutil.copy(EIDOLON, self.place)
        for name in ("kernel.elf", "small.tar", "python3.13.tar"):
            os.symlink(os.path.join(BUILD, name), os.path.join(self.place, name))

    def command(self, *words, **environment):
        return subprocess.run(
            [os.path.join(self.place, "eidolon"), *words],
            env={**os.environ, **environment},
            capture_output=True,
            text=True,
        )

    def test_nodes_fall_back_to_the_distributions_with_a_warning(self):
        cluster = self.cluster(nodes=1, start=False, accel="tcg")
        result = self.command("node", "start", cluster.directory, "1")
        self.assertExit(result, OK, DEFECT, "install Eidolon again")
        self.assertEqual(executable_of(cluster), os.path.realpath(shutil.which(OTHER_QEMU)))

    def test_without_any_qemu_a_cluster_is_made_all_the_same(self):
        cluster = Cluster(os.path.join(self.place, "c"))
        self.addCleanup(self.remove_cluster, cluster)
        self.assertExit(self.command("create", cluster.directory, PATH="/nonexistent"), OK)
        result = self.command("start", cluster.directory, PATH="/nonexistent")
        self.assertExit(result, FAILED, "apt-get install qemu-system-x86")
