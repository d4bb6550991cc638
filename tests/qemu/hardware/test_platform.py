"""A node runs on machines with other layouts and firmware than QEMU's defaults."""

import socket

from devices import Monitor
from firmware import make_iso
from lab import QEMU, START_S, TestCase, altered_hardware, wait_until
from sets import release

DEBIAN_QEMU = "qemu-system-x86_64"  # ours has no bridges and no IOMMUs
NVME = "-device nvme,serial=d,drive=disk"
SATA = "-device ich9-ahci,id=sata -device ide-hd,bus=sata.0,drive=disk"
E1000E = "-device e1000e,netdev=network,romfile="


@release
class Platform(TestCase):
    def setUp(self):
        self.machine = self.cluster(nodes=1, start=False, accel="tcg")
        self.monitor = f"{self.machine.directory}.monitor"

    def power_on(self, disk, nic, qemu=QEMU, board="", cpu="", firmware=None):
        changes = [("-M q35", f"-M q35 -qmp unix:{self.monitor},server=on,wait=off {board}"),
                   ("(-cpu .*)", rf"\1{cpu}"),
                   ("-device virtio-blk.*", disk), ("-device virtio-net.*", nic)]
        if firmware is not None:
            changes.append(("-kernel .* -initrd .*",
                            f"-boot d -cdrom {make_iso(self.machine, firmware)}"))
        lines = [["\n".join(text.split()) for text in change] for change in changes]
        self.machine.environment = {**altered_hardware(*lines), "EIDOLON_NEXT_QEMU": qemu}
        self.machine.start_node(1)

    def ask(self, command, **arguments):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(START_S)
            wait_until(lambda: connection.connect_ex(self.monitor) == 0, "QEMU's monitor listens")
            return Monitor(connection).ask(command, **arguments)

    def wait_log(self, *texts):
        for text in texts:
            wait_until(lambda text=text: text in self.machine.log(1), text, START_S)

    def assert_runs(self):
        self.machine.start()
        self.assertEqual(self.machine.execute("print(6 * 7)"), "42\n")

    def assert_shuts_down(self):
        self.ask("system_powerdown")
        self.wait_log("disk: it is shut down")

    def test_platform_server_with_two_roots_vtd_namespaces_and_meltdown(self):
        self.power_on(
            qemu=DEBIAN_QEMU, board="-device intel-iommu", cpu=",tcg-cpuid=off,hypervisor=off",
            disk="""-device pxb-pcie,id=root,bus_nr=128,bus=pcie.0
                    -device pcie-root-port,id=far,bus=root,chassis=1
                    -device nvme,serial=empty,bus=pcie.0 -device nvme,id=ssd,serial=d,bus=far
                    -drive if=none,id=small,driver=null-co,read-zeroes=on,size=4M
                    -device nvme-ns,bus=ssd,nsid=2,drive=small
                    -device nvme-ns,bus=ssd,nsid=5,drive=disk""",
            nic=f"-device pcie-root-port,id=near,bus=pcie.0,chassis=2,addr=9 {E1000E},bus=near",
            firmware="""setpci -d 8086:10d3 0xcc.w=3      # D3hot
                        setpci -s 0:9.0 4.w=0             # its bridge is disabled
                        write_dword 0xfed90020 0xfd000000 # an empty root table
                        write_dword 0xfed90018 0x40000000
                        write_dword 0xfed90018 0x82000000""")
        self.assert_runs()
        self.wait_log("DMA remapping was on", "interrupt remapping was on", "no active namespace",
                      "vulnerable to Meltdown")
        self.assertIn("vulnerable to Meltdown", self.machine.command("status"))
        self.assert_shuts_down()

    def test_platform_x2apic_and_a_late_link_on_a_second_nic_without_msi(self):
        self.power_on(NVME, """-device virtio-net-pci,id=empty,romfile=
                               -device virtio-net-pci,id=wired,netdev=network,romfile=,vectors=0""",
                      board="-S", cpu=",+x2apic,tcg-cpuid=off", firmware="wrmsr 0x1b 0xfee00d00")
        for name in "empty", "wired":
            self.ask("set_link", name=name, up=False)
        self.ask("cont")
        self.wait_log("x2APIC mode", "has no MSI", "none of 2 NICs has a link")
        for state in "up", "down", "up":
            self.ask("set_link", name="wired", up=state == "up")
            self.wait_log(f"the link of NIC 2 (virtio) is {state}")
            if state == "up":
                self.assert_runs()
        self.assertNotIn("Meltdown", self.machine.log(1))

    def test_platform_disk_behind_amd_vi_is_read_and_an_unknown_nic_is_named(self):
        self.power_on(NVME, "-device pcnet,netdev=network,romfile=", DEBIAN_QEMU,
                      board="-device amd-iommu", firmware="write_dword 0xfed80018 1")
        self.wait_log("AMD-Vi was on", "disk: NVMe", "no driver for PCI device 1022:2000")

    def test_platform_reserved_memory_within_the_kernel_is_explained(self):
        self.power_on(NVME, E1000E, firmware="cutmem 40M 41M")
        self.wait_log("but the firmware offers none at 0x2800000")

    def test_platform_lost_disk_command_ends_with_a_reset(self):
        def throttle(bytes_per_s):
            self.ask("block_set_io_throttle", device="disk", bps=bytes_per_s, bps_rd=0, bps_wr=0,
                     iops=0, iops_rd=0, iops_wr=0)

        self.power_on(NVME, E1000E)  # QEMU hangs in the reset of a throttled SATA disk
        self.assert_runs()
        self.machine.execute("root.kept = 42")
        throttle(1)
        self.machine.command("node", "manage", 1, "probe read 100")
        self.wait_log("a disk command timed out")
        throttle(0)
        self.assert_runs()
        self.assertEqual(self.machine.execute("print(root.kept)"), "42\n")

    def test_platform_intel_link_returns_and_a_sata_disk_is_shut_down(self):
        # SeaBIOS can spin for 32 s with a SATA disk.
        self.power_on(SATA, E1000E, board="-bios /usr/share/qemu/qboot.rom")
        self.assert_runs()
        self.ask("set_link", name="network", up=False)
        self.wait_log(") is down")
        self.ask("set_link", name="network", up=True)
        self.assert_runs()
        self.assert_shuts_down()
