"""The operation in progress and the settings, as other commands and directories see them."""

import os
import re
import shlex
import shutil
import signal
import struct

import host_site
import hosts
import lab
import test_fleet_members
from lab import DEGRADED, FAILED, OK, USAGE
from sets import release, slow

TIMERS_OFFSET = 48  # of struct boot_config


def timers_of(path):
    return struct.unpack_from("<II", path.read_bytes(), TIMERS_OFFSET)


def finishing_words(table):
    return shlex.split(re.search(r"^ *finish it: (.*)$", table, re.M)[1])[1:]


@slow
class Local(test_fleet_members.Local):
    def finish(self):
        result = self.plant.try_command("status")
        self.assertExit(result, DEGRADED)
        verb, *words = finishing_words(result.stdout)
        self.assertExit(lab.eidolon(verb, *words), OK)
        self.assertIsNone(self.plant.status()["operation"])

    def test_change_is_named_while_it_runs_and_degrades_once_it_is_killed(self):
        process = self.pause_at("joins", "replace", 1)
        operation = self.plant.status()["operation"]
        self.assertEqual(operation["running"], "node replace")
        self.assertEqual(self.plant.status()["conditions"], [])
        metrics = "status", "-o", "prometheus"
        self.assertRegex(self.plant.command(*metrics), "eidolon_operation_running{.*} 1")
        self.assertExit(self.plant.try_command("upgrade"), FAILED, "in progress: node replace")
        process.kill()
        process.wait()
        self.assertEqual(self.plant.status()["operation"]["unfinished"], ["node replace DIR 1"])
        self.assertRegex(self.plant.command(*metrics), "eidolon_operation_running{.*} 0")
        self.assertExit(self.plant.try_command("resize", "--size", "1G"), FAILED, "is unfinished")
        self.finish()
        self.assert_nodes([2])

    def test_sizes_of_a_killed_change_stay_pending_after_another_one(self):
        self.plant.command("node", "add", "--spare")
        with open(self.directory / "node2/qemu.pid") as file:
            spare = int(file.read().split()[0])
        os.kill(spare, signal.SIGSTOP)  # the change waits for it before any restart
        try:
            self.kill_at("waiting for node 2", "set", 2, "--memory", 300)
        finally:
            os.kill(spare, signal.SIGCONT)
        self.plant.command("node", "set", 1, "--memory", 320)
        status = self.plant.status()
        self.assertEqual(status["state"], "degraded")
        self.assertEqual([(each["kind"], each["node"]) for each in status["conditions"]],
                         [("sizes-pending", 2)])
        advice = re.search(r"restart it with them: (.*)", self.plant.try_command("status").stdout)
        self.assertExit(lab.eidolon(*shlex.split(advice[1])[1:]), OK)
        self.assertEqual((self.memory_of(1), self.memory_of(2)), (320, 300))
        self.assert_nodes([1], [2])

    def test_refused_change_leaves_nothing_unfinished(self):
        self.assertExit(self.plant.try_command("resize", "--size", "64M"), USAGE)
        self.assertNotEqual(self.plant.try_command("upgrade", "--to", __file__).returncode, OK)
        self.assertIsNone(self.plant.status()["operation"])

    def test_resize_that_an_earlier_release_left_is_finished(self):
        settings = self.directory / "cluster"
        settings.write_text(re.sub(r"\nmemory_mib \d+", "\nmemory_mib 448", settings.read_text()))
        (self.directory / "resizing").touch()
        self.finish()
        self.assertEqual(self.memory_of(1), 448)
        self.assert_nodes([1])

    @release
    def test_timers_change_in_both_directions_under_a_connection(self):
        def change(*options):
            return lab.eidolon("network", "set", self.directory, *options)

        self.assertExit(change("--heartbeat", "1000"), USAGE, "three times")
        self.assertExit(change("--mtu", "1400"), USAGE, "hosts")
        self.assertExit(lab.eidolon("node", "add", self.directory, "--count", "2"), OK)
        for timers in (900, 4000), (100, 700):
            options = "--heartbeat", str(timers[0]), "--election-timeout", str(timers[1])
            before = {node["pid"] for node in self.plant.status()["nodes"]}
            self.assertExit(change(*options), OK)
            self.assertEqual(set(map(timers_of, self.directory.glob("node*/boot.conf"))), {timers})
            self.assertFalse(before & {node["pid"] for node in self.plant.status()["nodes"]})
            self.assert_nodes([1, 2, 3])
        self.assertNotIn("restarts", change(*options).stderr)

    def test_timers_return_to_their_default(self):
        result = lab.eidolon("network", "set", self.directory, "--adaptive-timers")
        self.assertEqual(result.stdout, "heartbeat 50 ms, election timeout 200 ms, adaptive\n")
        self.assertEqual(timers_of(self.directory / "node1/boot.conf"), (50, 200))
        self.assert_nodes([1])


@slow
class TwoDirectories(host_site.Site):
    def deploy(self, names):
        self.hosts = [self.add_host(name) for name in names]
        self.create("plant", self.hosts)
        self.done("deploy", "plant")
        self.done("start", "plant")
        shutil.copytree(self.place / "plant", self.place / "copy",
                        ignore=shutil.ignore_patterns("*.sock", "control", "*.pid"))

    def on_hosts(self, name):
        return [next(self.files(host).glob(f"var/eidolon/*/{name}")) for host in self.hosts]

    @release
    def test_killed_resize_is_seen_and_finished_from_the_other_one(self):
        self.deploy("abc")
        self.serve_echo("plant")
        connection = self.connect_echo("plant")
        process = self.spawn("resize", "plant", "--size", "1G")
        seen = ""
        while seen.count("restarts") < 2:
            seen += process.stdout.readline() or self.fail(seen)
        process.send_signal(signal.SIGSTOP)
        self.assertEqual(self.status("copy")["operation"]["unfinished"], ["resize DIR --size 1024"])
        process.kill()
        process.wait()
        # It waits for the lease.
        self.assertExit(self.eidolon("vlan", "copy", "20:192.0.2.5/24"), FAILED, "is unfinished")
        result = self.eidolon("status", "copy")
        self.assertExit(result, DEGRADED)
        self.done(*finishing_words(result.stdout))
        for directory in "copy", "plant":
            self.wait_state(directory)
            self.assertIn("\nworld_memory_mib 1024\n",
                          (self.place / directory / "cluster").read_text())
        self.done("deploy", "plant")
        self.assertEchoes(connection)

    def test_exec_in_the_other_one_fetches_a_rotated_host_key(self):
        self.deploy("a")
        self.done("keys", "rotate", "plant")
        self.assertEqual(self.done("exec", "copy", "print(6 * 7)"), "42\n")

    def test_of_two_simultaneous_changes_each_succeeds_whole_or_not_at_all(self):
        self.deploy("a")
        changes = {"plant": ("--resolver", "192.0.2.53"), "copy": ("--mtu", "1400")}
        processes = {name: self.spawn("network", "set", name, *options)
                     for name, options in changes.items()}
        outputs = {name: process.communicate()[0] for name, process in processes.items()}
        settings = self.on_hosts("cluster")[0].read_text()
        for name, (option, value) in changes.items():
            self.assertEqual(f"\n{option[2:]} {value}\n" in settings,
                             processes[name].returncode == OK, outputs)
        self.assertIn(OK, [process.returncode for process in processes.values()], outputs)
        self.wait_state("plant")

    def test_older_copy_takes_over_all_settings_instead_of_undoing_them(self):
        self.deploy("a")
        self.done("vlan", "plant", "20:192.0.2.5/24")
        self.done("resize", "plant", "--memory", 448)
        self.done("network", "set", "plant", "--election-timeout", 3000)
        files = self.on_hosts("cluster") + self.on_hosts("node1/boot.conf")
        before = [file.read_bytes() for file in files]
        self.done("deploy", "copy")
        self.assertEqual([file.read_bytes() for file in files], before)
        self.assertEqual(timers_of(self.place / "copy/node1/boot.conf")[1], 3000)
        self.assertEqual(self.done("vlan", "copy"), "20:192.0.2.5/24\n")

        address = f"{self.network.address()}/{hosts.WIRE_PREFIX}"
        self.done("network", "set", "plant", "--world-address", address)
        self.assertIn(address, self.shell("copy", "ip address"))

    def test_edit_of_accel_reaches_the_hosts_and_the_other_one(self):
        def edit(directory, accel):
            file = self.place / directory / "cluster"
            file.write_text(re.sub(r"accel \w+\n", "", file.read_text()) + f"accel {accel}\n")

        def is_emulated():
            return "accel" not in self.on_hosts("cluster")[0].read_text()

        self.deploy("a")
        self.assertFalse(is_emulated())
        edit("plant", "tcg")
        self.status("plant")
        self.done("deploy", "plant")
        self.assertTrue(is_emulated())
        self.assertExit(self.eidolon("deploy", "copy"), OK, "now has `accel tcg`")
        self.assertTrue(is_emulated())
        edit("plant", "auto")
        self.done("network", "set", "copy", "--mtu", 1400)
        self.done("deploy", "plant")
        self.assertFalse(is_emulated())

    def abandon_replacement(self, at="is installed"):
        """Kills it when it has printed `at`. Returns the new node's host."""
        new = self.add_host("d").address
        process = self.spawn("node", "replace", "plant", 3, new)
        seen = ""
        while at not in seen:
            seen += process.stdout.readline() or self.fail(seen)
        process.kill()
        process.wait()
        return new

    def assert_voters(self, *hosts):
        for directory in "copy", "plant":
            self.wait_state(directory)
            nodes = self.status(directory)["nodes"]
            self.assertEqual([(node["host"], node["voter"]) for node in nodes],
                             [(host, True) for host in hosts])

    @release
    def test_abandoned_replacement_is_finished_from_the_other_one(self):
        self.deploy("abc")
        new = self.abandon_replacement()
        self.done("node", "replace", "copy", 3, new)
        self.assert_voters(self.hosts[0].address, self.hosts[1].address, new)

    @release
    def test_abandoned_replacement_continues_after_its_host_was_deployed(self):
        self.deploy("abc")
        new = self.abandon_replacement(at="node 4 joins")
        self.done("deploy", "plant", new)
        self.done("node", "replace", "plant", 3, new)
        self.assert_voters(self.hosts[0].address, self.hosts[1].address, new)

    @release
    def test_abandoned_replacement_of_a_dead_node_ends_in_the_other_one(self):
        self.deploy("abc")
        self.done("node", "kill", "plant", 3)
        lab.wait_until(lambda: "copies: 2 of 3" in self.eidolon("status", "plant").stdout,
                       "the leader misses the node")
        new = self.abandon_replacement()
        self.assertExit(self.eidolon("node", "replace", "copy", 3, new), FAILED, "already")
        self.assert_voters(self.hosts[0].address, self.hosts[1].address, new)

    def test_drained_host_is_known_to_the_other_one(self):
        self.deploy("abc")
        self.done("host", "drain", self.hosts[2].address)
        self.assertExit(self.eidolon("upgrade", "copy"), FAILED, "drained")
        self.done("node", "start", "copy", 3)
        self.wait_state("plant")
