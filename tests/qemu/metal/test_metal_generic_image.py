"""`image --generic` and `image --netboot`: each medium runs the installer by BIOS and by UEFI, and
boots the installed disk if it is left on."""

import os
import subprocess
import tempfile

import hosts
import lab
import metal
from lab import FAILED, OK, USAGE, eidolon
from sets import release

# Eidolon's own QEMU has no USB.
DISTRIBUTION_QEMU = "/usr/bin/qemu-system-x86_64"


@release
class Media(metal.TestCase):
    def install_and_boot_by_both_firmwares(self, machine, options=""):
        cluster = self.create()
        machine.power_on(options=options)
        first_code = machine.wait_log(metal.INSTALLER)[2]
        machine.pull_plug()
        machine.firmware = "uefi"
        machine.power_on(options=options)
        address, code = machine.wait_log(metal.INSTALLER).groups()
        self.assertNotEqual(code, first_code)
        cluster.command("deploy", metal.ADDRESSES[0], "--address", address, "--code", code,
                        timeout_s=600)
        self.assertIn("press Tab", machine.log())
        machine.pull_plug()
        machine.firmware = "bios"
        machine.power_on(options=options)
        machine.wait_log("(?s)press Tab.*boot: node 1 of 1")

    def test_usb_stick(self):
        self.serve_dhcp()
        self.install_and_boot_by_both_firmwares(
            self.machine(qemu=DISTRIBUTION_QEMU),
            f"-drive if=none,id=stick,format=raw,readonly=on,file={self.generic_iso()} "
            "-device qemu-xhci -device usb-storage,drive=stick,bootindex=0")

    def test_pxe(self):
        self.assertExit(eidolon("image", "--netboot", f"{self.place}/eidolon"), OK)
        self.serve_dhcp("--enable-tftp", f"--tftp-root={self.place}",
                        "--dhcp-match=set:bios,option:client-arch,0",
                        "--dhcp-boot=tag:bios,eidolon/bios.0",
                        "--dhcp-boot=tag:!bios,eidolon/uefi.efi")
        machine = self.machine(nic="virtio-net-pci,disable-legacy=on")
        machine.nic_options = "romfile=/usr/lib/ipxe/qemu/efi-virtio.rom,bootindex=0"
        self.install_and_boot_by_both_firmwares(machine)

    def test_cd_by_uefi_without_dhcp(self):
        hosts.ip("address", "add", "169.254.0.1/16", "dev", "eth0")
        machine = self.machine(firmware="uefi")
        self.install(self.create(), 1, machine)
        self.assertRegex(machine.log(), r"(?s)no DHCP.*installer: address 169\.254\.")


def image_in(directory, *words):
    return subprocess.run([lab.EIDOLON, "image", *words], cwd=directory, capture_output=True,
                          text=True)


@release
class Files(lab.TestCase):
    BESIDE_OTHERS = True

    def test_netboot_replaces_no_file_and_is_readable_by_a_tftp_server(self):
        place = self.enterContext(tempfile.TemporaryDirectory())
        self.assertExit(image_in(place, "--netboot", "pxe/"), OK)
        names = sorted(os.listdir(f"{place}/pxe"))
        self.assertEqual(names, ["bios.0", "grub.cfg", "installer", "kernel.elf", "uefi.efi"])
        self.assertEqual([os.stat(f"{place}/pxe/{name}").st_mode & 0o777 for name in ["", *names]],
                         [0o755] + [0o644] * 5)
        for target in "pxe", "pxe/grub.cfg":
            self.assertExit(image_in(place, "--netboot", target), FAILED, "exists")
        self.assertEqual(os.listdir(place), ["pxe"])

    def test_incomplete_or_mixed_forms_are_refused(self):
        place = self.enterContext(tempfile.TemporaryDirectory())
        for line in ("", "--generic", "--iso a", "--generic --iso a --netboot b",
                     "--netboot=", "--generic --iso="):
            self.assertExit(image_in(place, *line.split()), USAGE)
        self.assertEqual(os.listdir(place), [])
