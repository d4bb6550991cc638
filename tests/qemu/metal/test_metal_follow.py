"""Another machine follows installed nodes with a follow key. test_follow_key has it on hosts."""

import pathlib

import follow_key
import kernel_slots
import kernel_variants
import lab
import metal
from lab import DEGRADED, EIDOLON, FAILED, OK
from processes import Process, wait_for
from sets import release

SIZES = ("--world-memory", "48", "--disk", "512")
# Machines that boot beside each other must not cause elections.
TIMERS = ("--heartbeat", "200", "--election-timeout", "2000")


@release
class MetalFollow(kernel_slots.TestCase):
    def follow(self):
        """Returns the directory with the key."""
        place = pathlib.Path(self.place)
        key, self.far = lab.Cluster(str(place / "key")), place / "far"
        (place / "words").write_text("only for this test\n")
        self.secret = "--passphrase-file", place / "words"
        self.plant.command("monitor-key", key.directory, "--follow")
        self.service = self.enterContext(Process(
            [EIDOLON, "backup", key.directory, place / "vault", "--follow", "--to", self.far,
             "--every", "1s", *self.secret]))
        return key

    def write(self, text):
        self.plant.execute(f"root.text = {text!r}; open('/root/text', 'w').write(root.text)")
        wait_for(self.service, lambda: self.plant.status()["far_copy_behind_ms"] == 0,
                 "the copy is level", metal.BOOT_S, pause_s=1)
        self.assertEqual(lab.eidolon("get", self.far, "/root/text", "-", *self.secret).stdout, text)

    def test_it_follows_through_an_upgrade(self):
        self.install_alone().power_on()
        self.start_world()
        self.follow()
        self.write("before")
        good = kernel_variants.good(self.place)
        self.upgrade(good, OK)
        self.assertRuns(good)
        self.write("after")

    def test_it_follows_through_faults_obeys_a_take_over_and_is_revoked(self):
        place = pathlib.Path(self.place)
        self.plant = plant = self.create(*SIZES, *TIMERS, addresses=metal.ADDRESSES[:3])
        machines = {node: self.machine() for node in (1, 2, 3)}
        for node, machine in machines.items():
            self.write_installed_disk(plant, metal.ADDRESSES[node - 1], machine)
            machine.power_on()
            machine.wait_log("net: node")
        plant.start(metal.BOOT_S)
        plant.wait_ok(metal.BOOT_S)
        key = self.follow()
        self.write("first")
        follow_key.assert_refusals(self, lab.eidolon, key.directory)
        plant.command("keys", "rotate")
        self.write("rotated")

        # The second failover needs the key that the first machine has stored.
        for turn in 1, 2:
            leader = plant.wait_host()
            machines[leader].pull_plug()
            plant.wait_host(other_than=leader, deadline_s=metal.BOOT_S)
            self.write(f"failover {turn}")
            machines[leader].power_on()
            plant.wait_ok(metal.BOOT_S)
        for node in machines:
            self.assertRegex(key.log(node), "boot: node")
        follow_key.assert_stores_no_key_of_the_cluster(self, key.directory, plant.directory)

        plant.execute("root.text = 'last'")
        result = lab.eidolon("restore", place / "copy", place / "new", "--from", self.far,
                             "--take-over", *self.secret, timeout_s=600)
        self.assertExit(result, OK, "nothing is lost")
        self.assertExit(plant.try_command("status"), DEGRADED)
        self.assertIn("another site", key.status()["worlds"][0]["reason"])
        self.assertNotEqual(*((place / name / "ssh/owner.pub").read_text()
                              for name in ("plant", "new")))

        plant.command("monitor-key", "--follow", "--new")
        self.assertExit(key.try_command("log", 1), FAILED)
        wait_for(self.service, lambda: "cannot be read" in self.service.output().rpartition(
            "suspended")[2], "the service is locked out", pause_s=1)
        for machine in machines.values():
            machine.pull_plug()
        new = lab.Cluster(str(place / "new"))
        self.addCleanup(new.try_command, "destroy", "--yes")
        new.start()
        self.assertEqual(new.execute("print(root.text)"), "last\n")
