"""A power cut at any write of an upgrade, or damage to a slot, leaves a node that boots."""

import os
import subprocess

import kernel_slots
import kernel_variants
import lab
import write_log
from kernel_slots import BLOCK, Disk
from kernel_variants import KERNEL, hash_of
from sets import release


def copy_disk(source, target):
    subprocess.run(["cp", "--sparse=always", source, target], check=True)


@release
class PowerCuts(kernel_slots.TestCase):
    def record_upgrades(self, machine, kernels):
        """Returns all writes of the machine, including GRUB's, as (offset, data)."""
        plain = machine.drive
        with open(f"{self.place}/writes", "w+b") as log:
            machine.drive = ("driver=blklogwrites,file.driver=file,file.cache.no-flush=on,"
                             f"file.filename={machine.disk_path},log.driver=file,"
                             f"log.cache.no-flush=on,log.filename={log.name},log-sector-size=512")
            machine.power_on()
            self.start_world()
            for kernel in kernels:
                self.upgrade(kernel, lab.OK)
            machine.process.terminate()
            machine.process.wait()
            machine.drive = plain
            entries = write_log.read_entries(log.fileno(), os.path.getsize(log.name))
            return [(entry.offset, os.pread(log.fileno(), entry.bytes, entry.data))
                    for entry in entries if entry.bytes]

    def choose_cuts(self, disk, writes):
        """The indexes of ten writes of the second upgrade, which replaces a good kernel."""
        slot = disk.slots[0]
        offsets = list(enumerate(offset for offset, _ in writes))
        void, complete, confirmed = (at for at, offset in offsets if offset == slot.start)
        *_, cleared, requested, by_grub = (at for at, offset in offsets
                                           if offset == disk.environment)
        self.assertIn(b"trial=used", writes[by_grub][1])
        chunks = [at for at, offset in offsets if offset in slot[BLOCK:]]
        cuts = {void, cleared, chunks[len(chunks) // 2], chunks[-1], complete, requested,
                by_grub - 1, by_grub, confirmed - 1, confirmed}
        self.assertEqual(len(cuts), 10)
        return cuts

    def assertBoots(self, machine, header):
        machine.power_on()
        machine.wait_log("watchdog: ")
        kernel = self.reported_kernel()
        self.assertEqual((kernel["hash"], kernel["trial"]),
                         (header["hash"], header["state"] == "test"))
        self.plant.start()  # the upgrade may have stopped it
        self.assertWorldIsIntact()
        machine.pull_plug()

    def test_every_prefix_of_two_upgrades_is_bootable_and_ten_boot(self):
        machine, replay = self.install_alone(disk="virtio"), f"{self.place}/replay.img"
        copy_disk(machine.disk_path, replay)
        kernels = [KERNEL, kernel_variants.good(self.place), kernel_variants.stripped(self.place)]
        by_hash = {hash_of(kernel): kernel for kernel in kernels}
        writes, disk = self.record_upgrades(machine, kernels[1:]), Disk(replay)
        cuts, choices = self.choose_cuts(disk, writes), []
        writable = [*disk.slots, disk.state, disk.store,
                    range(disk.environment, disk.environment + BLOCK)]
        for at, (offset, data) in enumerate(writes):
            self.assertTrue(any(offset in part and offset + len(data) - 1 in part
                                for part in writable), f"write {at} at {offset}")
            disk.write(offset, data)
            self.assertIn("good", [header["state"] for header in disk.headers()])
            for slot, header in enumerate(disk.headers()):
                if header["state"] != "void" and (at == 0 or offset in disk.slots[slot]):
                    self.assertEqual(disk.hash_of_slot(slot, by_hash[header["hash"]]),
                                     header["hash"], f"after write {at}")
            choice = kernels.index(by_hash[disk.next_boot()["hash"]])
            if choices[-1:] != [choice]:
                choices.append(choice)
            if at in cuts:
                disk.data.flush()
                copy_disk(replay, machine.disk_path)
                self.assertBoots(machine, disk.next_boot())
        self.assertEqual(choices, [0, 1, 0, 1, 2, 1, 2])
        print(f"{len(writes)} prefixes checked, {len(cuts)} booted")


@release
class Damage(kernel_slots.TestCase):
    def test_grub_finds_a_good_kernel(self):
        machine = self.install_alone(disk="virtio")
        disk = Disk(machine.disk_path)
        first, second = (slot.start for slot in disk.slots)
        original = disk.data[first:first + BLOCK + os.path.getsize(KERNEL)]
        newer = original.replace(b"0x00000001", b"0x0000000a", 1)
        untested = newer.replace(b"state=good", b"state=test", 1)
        trial = disk.data[disk.environment:disk.environment + BLOCK].replace(b"none", b"next")
        garbage, plain = bytes(range(256)) * 16, machine.drive
        for name, slots, environment, drive, expected in (
                ("garbage environment", (original, newer), garbage, "", "1 (good)"),
                ("torn environment", (original, untested), trial[:512] + garbage[512:], "",
                 "0 (good)"),
                ("GRUB cannot write", (original, untested), trial, ",readonly=on", "0 (good)"),
                ("newest does not load", (original, newer[:BLOCK] + garbage * 8), trial, "",
                 "0 (good)"),
                ("lost header", (untested, garbage + newer[BLOCK:]), garbage, "", "1 (lost)")):
            with self.subTest(name):
                machine.pull_plug()
                for offset, data in zip((first, second, disk.environment), (*slots, environment)):
                    disk.write(offset, data)
                machine.drive = plain + drive
                machine.power_on()
                machine.wait_log("watchdog: ")
                self.assertEqual(machine.log().rpartition("kernel slot ")[2][:8], expected)
