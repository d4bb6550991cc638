"""The ordinary commands, on a node with a built-in agent."""

import os
import signal
import socket

import lab
import metal
from follower import Follower
from lab import wait_until
from processes import Process, wait_for
from sets import release
from vlan_port import VlanPort

VLAN_ADDRESS = "192.168.20.5"


@release
class BuiltInAgent(metal.TestCase):
    def setUp(self):
        super().setUp()
        self.plant, self.box = self.create("--world-memory", "48", "--disk", "512"), self.machine()
        self.iso = self.boot_own_iso(self.plant, 1, self.box)
        self.plant.start()

    def test_commands_work_and_their_effects_survive_a_power_cut(self):
        plant = self.plant
        self.rewind_back_up_and_scrub()
        revoked = self.monitor("revoked")
        self.assertEqual(revoked.status()["state"], "ok")
        monitor = self.monitor("monitor", "--new")
        plant.command("vlan", f"20:{VLAN_ADDRESS}/24", timeout_s=metal.BOOT_S)
        self.assertNotIn("Meltdown", plant.command("status"))
        log, events = plant.log(1), plant.command("events")
        self.assertIn("a backup of the world was made", events)
        # The first batch may have begun before, and the last may not have ended.
        for _ in range(3):
            self.log_until_written()

        follower = Follower(self, "log", monitor.directory, 1, "-f", "--tail", 1)
        follower.expect("\n")
        self.box.pull_plug()
        self.box.cpu += ",tcg-cpuid=off,hypervisor=off"  # like a physical Westmere
        self.box.power_on(self.iso)
        self.box.wait_log("net: node")
        plant.wait_ok(metal.BOOT_S)

        follower.expect("boot: node 1 of 1")
        self.assertNotIn("missing]", follower.text())
        self.assertEqual(follower.text().count("boot: node 1 of 1"), 1)
        follower.end(signal.SIGTERM)
        self.assertEqual(monitor.log(1)[:len(log)], log)
        self.assertIn("boot: node 1 of 1", monitor.log(1)[len(log):])
        self.assertLess(set(events.splitlines()), set(monitor.command("events").splitlines()))
        self.assertIn("Meltdown", monitor.command("status"))
        metrics = monitor.command("status", "-o", "prometheus")
        self.assertRegex(metrics, r"eidolon_node_up\{.*\} 1")
        self.assertIn("eidolon_last_backup_timestamp_seconds{", metrics)
        self.assertNotIn("eidolon_host_free_bytes{", metrics)
        self.assertExit(monitor.try_command("node", "stop", 1), lab.FAILED)
        self.assertExit(revoked.try_command("log", 1), lab.FAILED)
        self.assertEqual(plant.execute("print(root.day)"), "monday\n")
        self.connect_over_vlan()

    def test_a_backup_follows_its_log_and_a_monitor_sees_the_lag(self):
        monitor, words = self.monitor("monitor"), os.path.join(self.place, "words")
        with open(words, "w") as file:
            file.write("only for this test\n")
        vault = os.path.join(self.place, "vault"), "--passphrase-file", words
        with Process([lab.EIDOLON, "backup", self.plant.directory, *vault, "--follow"]) as service:
            for text in "first", "second":
                self.plant.execute(f"open('/root/text', 'w').write({text!r})")
                wait_for(service, lambda: monitor.status()["far_copy_behind_ms"] == 0,
                         "the copy is level", metal.BOOT_S, pause_s=0.5)
        self.assertEqual(lab.eidolon("get", *vault, "/root/text", "-").stdout, "second")

    def rewind_back_up_and_scrub(self):
        plant = self.plant
        plant.execute("root.day = 'monday'")
        plant.command("history", "keep", "monday")
        plant.execute("root.day = 'tuesday'")
        self.assertIn("monday", plant.command("history"))
        plant.command("rewind", "monday", "--yes")
        passphrase = os.path.join(self.place, "passphrase")
        with open(passphrase, "w") as file:
            file.write("only for this test\n")
        plant.command("backup", os.path.join(self.place, "backup"), "--passphrase-file", passphrase)
        scrub = plant.try_command("scrub")
        self.assertExit(scrub, lab.OK)
        self.assertNotIn("page cache", scrub.stderr)

    def connect_over_vlan(self):
        device = self.network.host("device")
        port = VlanPort(device, 20, "192.168.20.9/24")
        self.addCleanup(port.close)
        self.plant.execute("import socket; server = socket.create_server(('', 4840))")
        with device.inside(socket.socket) as client:
            client.settimeout(lab.DEADLINE_S)
            client.connect((VLAN_ADDRESS, 4840))

    def monitor(self, name, *options):
        self.plant.command("monitor-key", os.path.join(self.place, name), *options)
        return lab.Cluster(os.path.join(self.place, name))

    def state_region(self):
        with open(self.box.disk_path, "rb") as disk:
            disk.seek(-10 << 20, os.SEEK_END)
            return disk.read()

    def log_until_written(self):
        before = self.state_region()
        self.plant.execute("print('a console line', file=open('/dev/console', 'w'), flush=True)")
        wait_until(lambda: self.state_region() != before, "the log is written")
