"""An installed disk is valid for other tools, boots by BIOS and UEFI, and is found among others."""

import os
import subprocess

import lab
import metal
from sets import release

HOST = metal.ADDRESSES[0]
MIB = 1 << 20


def attach_disk_of(other):
    return (f"-drive if=none,id={other.name},{other.drive} "
            f"{metal.DISKS[other.disk]},drive={other.name},serial={other.serial}")


@release
class InstalledDisk(metal.TestCase):
    def setUp(self):
        super().setUp()
        self.plant = self.create()

    def tool(self, *words):
        result = subprocess.run(words, capture_output=True, text=True)
        self.assertEqual((result.returncode, result.stderr), (0, ""), result.stdout)
        return result.stdout

    def test_other_tools_accept_the_table_and_the_esp(self):
        machine = self.machine()
        for sector, size in (512, 2000 * MIB + 512), (4096, 2000 * MIB + 4096), (512, 3 << 40):
            with self.subTest(sector=sector, size=size), open(machine.disk_path, "w+b") as disk:
                disk.truncate(size)
                self.write_installed_disk(self.plant, HOST, machine, sector)
                listing = self.tool("/sbin/fdisk", "-b", str(sector), "-x", disk.name)
                self.assertIn("Eidolon data", listing)
                if sector == 512:
                    self.assertIn("No errors", self.tool("/sbin/sfdisk", "--verify", disk.name))
                disk.seek(2 * MIB)
                with open(f"{self.place}/esp", "wb") as esp:
                    esp.write(disk.read(32 * MIB))
                self.assertIn("16 bit entries", self.tool("/sbin/fsck.fat", "-nv", esp.name))

    def test_an_unfit_disk_is_not_written(self):
        machine = self.machine(disk_mib=128)
        for sector, message in (512, "use one of at least"), (2048, "512 or 4096"):
            self.assertIn(message, self.write_installed_disk(self.plant, HOST, machine, sector,
                                                             code=lab.FAILED))
        self.assertEqual(os.stat(machine.disk_path).st_blocks, 0)

    def test_a_first_disk_gets_no_old_state_or_log(self):
        machine, places = self.machine(), (100 * MIB, 120 * MIB)
        with open(machine.disk_path, "r+b") as disk:
            for place in places:
                os.pwrite(disk.fileno(), b"old", place)
            self.write_installed_disk(self.plant, HOST, machine)
            for place in places:
                self.assertEqual(os.pread(disk.fileno(), 3, place), bytes(3))

    def assertServes(self, machine):
        machine.wait_log(f"disk: serial number {machine.serial}, installed")
        machine.wait_log("net: node")
        self.plant.command("start")
        self.assertIn("42", self.plant.command("exec", "print(6 * 7)"))

    def test_bios_boots_sata_beside_blank_disks(self):
        machine = self.machine(disk="sata")
        self.write_installed_disk(self.plant, HOST, machine)
        others = [self.machine(disk=disk) for disk in ("virtio", "scsi", "nvme")]
        machine.power_on(options=" ".join(map(attach_disk_of, others)))
        self.assertServes(machine)
        self.assertNotIn("is failing", self.plant.command("status"))
        self.assertEqual([os.stat(other.disk_path).st_blocks for other in others], [0, 0, 0])

    def test_uefi_boots_failing_nvme_with_large_sectors_once_it_is_complete(self):
        machine = self.machine(firmware="uefi")
        options = ("-global nvme.logical_block_size=4096 -global nvme.physical_block_size=4096 "
                   "-global nvme.smart_critical_warning=4")
        self.write_installed_disk(self.plant, HOST, machine, 4096)
        self.write_installed_disk(self.plant, HOST, machine, 4096, ["--interrupt"])
        machine.power_on(options=options)
        machine.wait_log("failed to load .*NVMe")
        machine.pull_plug()
        self.write_installed_disk(self.plant, HOST, machine, 4096)
        machine.power_on(options=options)
        self.assertServes(machine)
        self.assertIn("is failing: its reliability is degraded", self.plant.command("status"))

    def test_two_installations_of_a_node_are_named_and_refused(self):
        machine, other = self.machine(disk="virtio"), self.machine(disk="scsi")
        self.write_installed_disk(self.plant, HOST, machine)
        self.write_installed_disk(self.plant, HOST, other)
        machine.power_on(options=attach_disk_of(other))
        machine.wait_log("installed on two disks, DISK1 and DISK2")


@release
class MediumDisk(metal.TestCase):
    def test_settings_survive_an_enlarged_disk(self):
        plant, machine = self.create(), self.machine(disk="virtio")
        iso = self.boot_own_iso(plant, 1, machine, first_start=False)
        plant.command("start")
        plant.command("stop")
        machine.pull_plug()
        os.truncate(machine.disk_path, 3000 * MIB)
        machine.power_on(iso)
        machine.wait_log("the node waits for `eidolon start`")
        self.assertRegex(plant.command("log", 1), r"(?s)virtio, 2048 MiB.*virtio, 3000 MiB")
