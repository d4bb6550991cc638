"""The number of cores: how it is set and kept, and what programs and `status` show."""

import os
import pathlib
import re
import tempfile

import host_site
import lab
import metal
from lab import FAILED, OK, USAGE, wait_until
from sets import on_qemu, release

VIEW = """
cd /sys/devices/system/cpu
nproc; grep -c ^processor /proc/cpuinfo; grep -c '^cpu[0-9]' /proc/stat; echo cpu[0-9]* | wc -w
wc -w </proc/interrupts; wc -l </proc/net/softnet_stat
cat online possible present cpu0/node0/cpulist cpu0/topology/core_siblings_list
grep Cpus_allowed_list /proc/self/status | cut -f2
"""


def view_of(cpus):
    return [str(cpus)] * 6 + [f"0-{cpus - 1}" if cpus > 1 else "0"] * 6


def shell(cluster, script):
    return cluster.command("shell", "--", "sh", "-c", script).split()


def await_cores(status, configured, online):
    def reported():
        now = status()
        return now["worlds"][0]["cores"], now["nodes"][0]["cores_online"]
    wait_until(lambda: reported() == (configured, online), f"{online} of {configured} cores")


def await_line(cluster, text):
    wait_until(lambda: text in cluster.try_command("status").stdout, f"status says {text!r}")


@release
class Local(lab.TestCase):
    def test_resize_follows_the_hint_and_only_new_programs_see_more(self):
        cluster = self.cluster(nodes=1, system="small")
        self.assertEqual(shell(cluster, VIEW), view_of(1))
        shell(cluster, "trap '' HUP; for n in 1 2; do awk 'BEGIN {for (;;);}' >&- 2>&- & done")
        await_line(cluster, f"resize {cluster.directory} --cores 2")
        cluster.wait_ok()
        shell(cluster, "killall awk")
        shell(cluster, "mkfifo /ask /answer; cd /sys/devices/system/cpu; trap '' HUP; "
                       "(read go </ask; read all <online; echo $all cpu* >/answer) >&- 2>&- &")

        self.assertIn("from now on see 3 CPUs", cluster.command("resize", "--cores", 3))
        self.assertNotIn("restarts", cluster.try_command("resize", "--cores", 3).stderr)
        await_cores(cluster.status, 3, 3)
        self.assertEqual(shell(cluster, VIEW), view_of(3))
        self.assertEqual(shell(cluster, "echo >/ask; cat /answer"), ["0", "cpu0"])
        self.assertEqual(shell(cluster, "taskset 5 grep Cpus /proc/self/status | cut -f2; "
                                        "taskset 4 cut -d' ' -f39 /proc/self/stat; "
                                        "cat /sys/devices/system/cpu/cpu2/cache/*/shared_cpu_map"),
                         ["5", "0,2", "2", "4", "4", "4", "7"])

        self.assertIn("still see 3 CPUs", cluster.command("resize", "--cores", 1))
        await_cores(cluster.status, 1, 1)
        self.assertNotIn("cores", pathlib.Path(cluster.directory, "cluster").read_text())
        cluster.command("world", "reboot")
        self.assertEqual(shell(cluster, VIEW), view_of(1))

    def test_a_limit_is_for_one_node_and_copies_keep_the_setting(self):
        cluster = self.cluster(nodes=1, system="small", cores=2)
        self.assertEqual(cluster.execute("import os; print(os.cpu_count())").strip(), "2")
        cluster.command("node", "set", 1, "--cores", 1)
        await_line(cluster, "node 1 has 1 online, its limit")
        cluster.wait_ok()
        self.assertEqual(shell(cluster, VIEW), view_of(2))
        wait_until(lambda: re.search(r'cores_online{cluster="c",cluster_id="\w+",node="1"} 1',
                                     cluster.command("status", "-o", "prometheus")), "the metric")

        place = pathlib.Path(cluster.directory).parent
        (place / "passphrase").write_text("a long passphrase\n")
        secret = "--passphrase-file", place / "passphrase"
        cluster.command("backup", place / "backup", *secret)
        cluster.command("history", "keep", "kept")
        self.assertExit(lab.eidolon("restore", place / "backup", place / "restored", *secret), OK)
        cluster.command("restore", place / "clone", "--at", "kept")
        for name in "restored", "clone":
            lines = (place / name / "cluster").read_text().splitlines()
            self.assertEqual([line for line in lines if "cores" in line], ["cores 2"])

        cluster.command("node", "set", 1, "--cores", 2)
        await_cores(cluster.status, 2, 2)
        file = pathlib.Path(cluster.directory, "cluster")
        file.write_text(file.read_text().replace("cores 2", "cores 4"))
        self.assertExit(cluster.try_command("upgrade"), FAILED, "nodes have 2", "--cores 4")

    def test_more_cores_than_the_machine_has_get_one_warning(self):
        allowed = os.sched_getaffinity(0)
        self.addCleanup(os.sched_setaffinity, 0, allowed)
        os.sched_setaffinity(0, [min(allowed)])
        place = self.enterContext(tempfile.TemporaryDirectory())
        result = lab.eidolon("create", f"{place}/c", "--cores", 2)
        self.assertExit(result, OK, "6 cores in all, and this machine has 1")
        self.assertEqual(result.stderr.count("cores in all"), 1)


@release
@on_qemu
class Host(host_site.Site):
    def test_a_nodes_own_cores_outlive_a_resize(self):
        host = self.add_host("a")
        self.create("plant", [host])
        self.done("deploy", "plant")
        self.wait_state("plant")
        self.done("resize", "plant", "--cores", 3)
        self.await_cores(3, 3)

        self.done("node", "set", "plant", 1, "--cores", 2)
        self.await_cores(3, 2)
        self.restart(host)
        self.done("resize", "plant", "--cores", 4)
        self.await_cores(4, 2)
        self.assertEqual(self.shell("plant", VIEW).split(), view_of(4))

    def restart(self, host):
        self.power_off(host)
        self.power_on(host)
        self.wait_state("plant")

    def await_cores(self, configured, online):
        await_cores(lambda: self.status("plant"), configured, online)


@release
class BareMetal(metal.TestCase):
    def test_resize_outlives_a_power_cut_and_the_machine_limits_it(self):
        plant = self.create("--system", "small", "--cores", "2", "--disk", "512")
        machine = self.machine()
        self.write_installed_disk(plant, metal.ADDRESSES[0], machine)
        machine.power_on(options="-smp 3")
        machine.wait_log("net: node")
        plant.start()
        await_cores(plant.status, 2, 2)
        plant.command("resize", "--cores", 4, timeout_s=metal.BOOT_S)
        await_line(plant, "node 1 has 3 online; its machine")
        self.assertExit(plant.try_command("node", "set", 1, "--cores", 1), USAGE, "bare metal")

        machine.pull_plug()
        machine.power_on()
        plant.wait_ok(metal.BOOT_S)
        await_cores(plant.status, 4, 1)
        self.assertEqual(shell(plant, VIEW), view_of(4))
