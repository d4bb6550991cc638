"""`eidolon upgrade` on bare metal: trials, fallbacks, watchdogs and refusals."""

import signal
import struct
import subprocess
from pathlib import Path

import kernel_slots
import kernel_variants
import lab
import metal
from kernel_variants import KERNEL
from sets import release


def wdat_for_q35():
    """The body of a WDAT for ICH9's TCO, whose second timeout resets the machine."""
    tco, gcs = 0x660, 0xFED1C000 + 0x3410
    read, write, change, count = 0, 2, 0x82, 0x83
    entries = [  # action, instruction, address, bit, value, mask
        (1, write, tco, 0, 1, 1), (6, count, tco + 0x12, 0, 0, 0x3FF),
        (8, read, tco + 8, 11, 0, 1), (9, change, tco + 8, 11, 0, 1),
        (11, change, tco + 8, 11, 1, 1), (17, change, gcs, 5, 0, 1),
        (32, read, tco + 6, 1, 1, 1), (33, write, tco + 6, 1, 1, 1)]
    return struct.pack("<I8x5I", 32, 1200, 0x3FF, 4, 1, len(entries)) + b"".join(
        struct.pack("<BB2x4BQII", action, instruction, address != gcs, 16, bit, 2, address, *rest)
        for action, instruction, address, bit, *rest in entries)


@release
class OneNode(kernel_slots.TestCase):
    def survive_hang(self, device, options, function="disk_select", **hardware):
        self.install_alone(**hardware).power_on(options=options)
        self.start_world()
        self.assertIn(f"watchdog: node 1 unverified ({device})", self.plant.command("status"))
        hanging = kernel_variants.hanging(self.place, function)
        self.upgrade(hanging, lab.FAILED, "fell back to its previous kernel")
        self.assertRuns(KERNEL, failed=hanging)
        self.assertKeeps(KERNEL)
        self.assertWorldIsIntact()
        self.assertEqual(self.plant.node(1)["watchdog"], {"state": "verified", "device": device})
        for command in "status", "events":
            self.assertIn("node 1 fell back", self.plant.command(command))

    def test_i6300esb_ends_a_hang_and_the_next_upgrade_succeeds(self):
        self.survive_hang("i6300esb", "-device i6300esb", firmware="uefi")
        good = kernel_variants.good(self.place)
        self.upgrade(good, lab.OK)
        self.assertRuns(good)
        self.assertKeeps(good)
        self.assertWorldIsIntact()

    def test_wdat_ends_a_hang_after_the_node_has_started(self):
        table = kernel_variants.write(self.place, "wdat", wdat_for_q35())
        self.survive_hang("wdat", f"-acpitable sig=WDAT,data={table}", "loop_run", disk="sata")
        self.assertIn("nothing to do", self.plant.command("upgrade"))
        self.assertRuns(KERNEL)

    def test_a_kernel_whose_node_does_not_start_is_rejected(self):
        self.install_alone(disk="scsi").power_on()
        self.start_world()
        failing = kernel_variants.failing(self.place)
        self.upgrade(failing, lab.FAILED, "page tables", "run what they ran before")
        self.assertRuns(KERNEL, failed=failing)
        self.assertWorldIsIntact()

    def interrupt_upgrade(self, machine, kernel):
        machine.forget_log()
        with subprocess.Popen([lab.EIDOLON, "upgrade", self.plant.directory, "--to", kernel],
                              stderr=subprocess.PIPE, text=True) as command:
            try:
                machine.wait_log("agent: rebooting")
                machine.monitor("stop")
            finally:
                command.send_signal(signal.SIGINT)
            self.assertIn("interrupted", command.communicate(timeout=lab.DEADLINE_S)[1])
        machine.monitor("cont")
        machine.wait_log("on trial")
        self.assertEqual(self.plant.wait_host(deadline_s=metal.BOOT_S), 1)
        self.assertEqual(self.plant.execute("print(root.day)"), "monday\n")
        status = self.plant.try_command("status")
        self.assertExit(status, lab.DEGRADED)
        self.assertIn("`upgrade` is unfinished", status.stdout)
        self.assertRuns(kernel, trial=True)

    def test_an_interrupted_upgrade_is_undone_or_finished(self):
        machine = self.install_alone(disk="virtio")
        machine.power_on(options="-global ICH9-LPC.enable_tco=off")
        self.start_world()
        good, before = kernel_variants.good(self.place), f"{self.plant.directory}/kernel.before"
        self.interrupt_upgrade(machine, good)
        self.assertKeeps(KERNEL)
        self.assertIn("on trial", self.plant.try_command("status").stdout)
        self.upgrade(before, lab.OK, "node 1 has no watchdog")
        self.assertRuns(KERNEL)
        self.interrupt_upgrade(machine, good)
        machine.forget_log()
        self.assertIn("all nodes run release", self.upgrade(good, lab.OK).stdout)
        self.assertNotIn("rebooting", machine.log())
        self.assertRuns(good)
        self.assertKeeps(good)
        self.assertEqual(kernel_variants.hash_of(before), kernel_variants.hash_of(KERNEL))

    def test_unfit_kernels_are_refused(self):
        machine = self.install_alone()
        machine.power_on()
        self.start_world()
        kernel = Path(KERNEL).read_bytes()
        for content, why in ((kernel.replace(b"agent release", bytes(13)), "is no kernel of"),
                             (kernel.ljust(32 << 20), "too large"), (b"text", "not an ELF")):
            self.upgrade(kernel_variants.write(self.place, "unfit", content), lab.FAILED, why)
        self.assertNotIn("is ended", machine.log())

    def test_a_node_on_its_own_iso_is_not_stopped(self):
        self.plant, machine = self.create(), self.machine()
        self.boot_own_iso(self.plant, 1, machine)
        self.start_world()
        self.upgrade(kernel_variants.good(self.place), lab.FAILED, "its own ISO", "--iso FILE")
        self.assertExit(self.plant.try_command("upgrade"), lab.OK, "keeps the kernel")
        self.assertNotIn("is ended", machine.log())


@release
class MixedCluster(kernel_slots.TestCase):
    def test_a_fallback_returns_the_host_too(self):
        host = self.network.host("host")
        addresses = [host.address, *metal.ADDRESSES[1:3]]
        self.plant = self.create("--election-timeout", "1500", addresses=addresses)
        for address in addresses[1:]:
            self.write_installed_disk(self.plant, address, self.machine())
            self.machines[-1].power_on()
        host.run_node(f"{self.plant.directory}/{host.address}.node", f"{self.place}/host",
                      f"{self.place}/host.log")
        self.start_world()
        self.plant.command("move", 3)
        # A host's QEMU loads it, as it needs no Multiboot2 header.
        unloadable = kernel_variants.unloadable(self.place)
        result = self.upgrade(unloadable, lab.FAILED, "fell back", "run what they ran before")
        self.assertEqual([result.stderr.count(f"node {n} restarts") for n in (1, 2, 3)], [2, 1, 0])
        self.assertRuns(KERNEL, failed=unloadable, node=2)
        for node, address in enumerate(addresses, 1):
            self.assertKeeps(KERNEL, node, address)
        good = kernel_variants.good(self.place)
        self.upgrade(good, lab.OK)
        for node, address in enumerate(addresses, 1):
            self.assertKeeps(good, node, address)
        for node in 2, 3:
            self.assertRuns(good, node=node)
        self.assertWorldIsIntact()
