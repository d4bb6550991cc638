"""Stops, resizes, restores, recovers and destroys nodes that have a built-in agent."""

import os
import shutil

import lab
import metal
from lab import wait_until
from sets import release

SIZES = ("--world-memory", "128", "--disk", "512")
# Machines that boot beside each other must not cause elections.
TIMERS = ("--heartbeat", "200", "--election-timeout", "2000")
MIB = 1 << 20


@release
class Recovery(metal.TestCase):
    def run_command(self, cluster, *words, code=lab.OK, says=()):
        result = cluster.try_command(*words, timeout_s=2 * metal.BOOT_S)
        self.assertExit(result, code, *says)
        self.assertNotRegex(result.stdout + result.stderr, "QEMU|systemctl")
        return result.stdout

    def wait_advice(self, cluster, words):
        wait_until(lambda: words in cluster.try_command("status").stdout, words, metal.BOOT_S)

    def assert_blank(self, machine):
        with open(machine.disk_path, "rb") as disk:
            front = disk.read(MIB)
            disk.seek(-MIB // 4, os.SEEK_END)
            self.assertFalse(any(front + disk.read()))

    def test_one_machine_is_stopped_resized_destroyed_and_restored(self):
        cluster, machine = self.create(*SIZES), self.machine()
        iso = self.boot_own_iso(cluster, 1, machine, first_start=False)
        self.wait_advice(cluster, "send it the world")
        self.run_command(cluster, "node", "stop", 1)
        # A damaged store does not count as blank.
        with open(machine.disk_path, "r+b") as disk:
            with open(f"{cluster.directory}/node1/first-disk", "rb") as first:
                os.pwrite(disk.fileno(), first.read(64), 0)
            self.run_command(cluster, "start", "--timeout", metal.BOOT_S, code=lab.NO_QUORUM)
            self.assertIn("corrupt", cluster.node(1)["reason"])
            self.run_command(cluster, "node", "stop", 1)
            os.pwrite(disk.fileno(), bytes(64), 0)
        self.run_command(cluster, "node", "lose-disk", 1)
        self.run_command(cluster, "start", says=["sending it the world"])
        cluster.execute("root.kept = 75")

        self.run_command(cluster, "resize", "--disk", 4096, code=lab.FAILED,
                         says=["nothing was changed"])
        self.run_command(cluster, "resize", "--world-memory", 144, "--disk", 600,
                         says=["old sizes"])
        self.run_command(cluster, "stop")
        machine.pull_plug()
        self.wait_advice(cluster, "look at its screen")
        self.run_command(cluster, "destroy", code=lab.DEGRADED, says=["switch it on"])
        machine.power_on(iso)
        cluster.wait_state("stopped", metal.BOOT_S)
        self.run_command(cluster, "node", "lose-disk", 1, code=lab.FAILED, says=["only copy"])
        self.run_command(cluster, "start")
        self.assertEqual(cluster.execute("print(root.kept)"), "75\n")
        self.run_command(cluster, "world", "reboot")
        self.run_command(cluster, "scrub")

        backup, passphrase = f"{self.place}/save", f"{self.place}/passphrase"
        with open(passphrase, "w") as file:
            file.write("a long enough passphrase\n")
        self.run_command(cluster, "backup", backup, "--passphrase-file", passphrase)
        self.run_command(cluster, "destroy", says=["erase its boot medium"])
        machine.pull_plug()
        self.assert_blank(machine)

        self.assertExit(lab.eidolon("restore", backup, cluster.directory, "--passphrase-file",
                                    passphrase, "--hosts", metal.ADDRESSES[0],
                                    *metal.NETWORK_OPTIONS), lab.OK)
        cluster.command("image", 1, "--iso", iso)
        machine.power_on(iso)
        self.run_command(cluster, "start", "--timeout", metal.BOOT_S, says=["sending it the world"])
        self.assertEqual(cluster.execute("print(root.kept)"), "75\n")

        # The first disk is not given twice.
        machine.pull_plug()
        machine.replace_disk()
        machine.power_on(iso)
        self.wait_advice(cluster, "put its own disk back")
        self.run_command(cluster, "start", code=lab.NO_QUORUM)

    def test_a_mixed_cluster_moves_its_world_and_recovers_from_bare_metal(self):
        host = self.network.host("host")
        cluster = self.create(*SIZES, *TIMERS, addresses=[*metal.ADDRESSES[:2], host.address])
        old_copy = lab.Cluster(shutil.copytree(cluster.directory, f"{self.place}/copy"))
        survivor, other = self.machine(), self.machine(disk="sata")
        iso = self.boot_own_iso(cluster, 2, other, first_start=False)
        self.wait_advice(cluster, "send it the world")
        self.run_command(cluster, "start", "--timeout", 1, code=lab.TIMED_OUT,
                         says=["once all machines answer"])
        host.run_node(f"{cluster.directory}/{host.address}.node", f"{self.place}/host",
                      f"{self.place}/host.log")
        wait_until(lambda: cluster.node(3)["state"] == "up", "the host's node runs", metal.BOOT_S)
        self.run_command(cluster, "start", code=lab.DEGRADED)
        self.serve_dhcp()
        self.install(cluster, 1, survivor)
        cluster.wait_ok(metal.BOOT_S)
        for node in 3, 1:
            self.run_command(cluster, "move", node)
            self.assertEqual(cluster.host(), node)
            cluster.execute(f"root.on{node} = {node}")

        self.run_command(cluster, "node", "kill", 2)
        self.run_command(cluster, "node", "lose-disk", 2)
        host.die()
        shutil.rmtree(f"{self.place}/host")
        cluster.wait_state("no-quorum")
        self.run_command(cluster, "node", "start", 2)
        result = old_copy.try_command("start", "--timeout", 1, timeout_s=metal.BOOT_S)
        self.assertExit(result, lab.TIMED_OUT)
        self.assertNotIn("sending it the world", result.stderr)
        self.assertFalse(os.path.exists(f"{old_copy.directory}/node2/first-disk"))
        self.run_command(cluster, "recover", "--yes", says=["only with the present disk"])
        wait_until(lambda: cluster.node(2)["state"] == "up", "node 2 votes", metal.BOOT_S)

        # The old ISO finds the new keys. `start` waits for a stopped machine that is still booting.
        self.run_command(cluster, "node", "stop", 2)
        other.pull_plug()
        other.power_on(iso)
        self.run_command(cluster, "start", code=lab.DEGRADED)
        self.assertEqual(cluster.execute("print(root.on1, root.on3)"), "1 3\n")

        survivor.forget_log()
        self.run_command(cluster, "destroy", says=["can be installed again"])
        survivor.wait_log(metal.INSTALLER)
        self.assert_blank(survivor)
