"""A node starts its cores on various machines and firmware, and reports their failures."""

import pathlib
import re
import socket
import struct

from devices import Monitor
from firmware import make_iso
from lab import QEMU, START_S, TestCase, altered_hardware, wait_until
from sets import release

DEBIAN_QEMU = "qemu-system-x86_64"
UEFI = "/usr/share/ovmf/OVMF.fd"
FSGSBASE = 1 << 16  # of CR4; core 0 has it only while a world runs


def madt(*apic_ids):
    entries = b"".join(struct.pack("<4BI", 0, 8, each, each, 1) for each in apic_ids)
    table = bytearray(struct.pack("<4sI36x", b"APIC", 44 + len(entries)) + entries)
    table[9] = -sum(table) % 256
    return table


@release
class Boot(TestCase):
    def create(self, cores):
        self.machine = self.cluster(nodes=1, start=False, accel="tcg", cores=cores)
        self.monitor = f"{self.machine.directory}.monitor"

    def power_on(self, smp, iso=None, cpu="", qemu=QEMU):
        changes = [("-smp .*", f"-smp {smp} -qmp unix:{self.monitor},server=on,wait=off"),
                   ("(-cpu .*)", rf"\1{cpu}")]
        if iso:
            changes.append(("-kernel .* -initrd .*", f"-boot d -cdrom {iso}"))
        lines = [["\n".join(text.split()) for text in change] for change in changes]
        self.machine.environment = {**altered_hardware(*lines), "EIDOLON_NEXT_QEMU": qemu}
        self.machine.start_node(1)

    def ask(self, line):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(START_S)
            connection.connect(self.monitor)
            return Monitor(connection).ask("human-monitor-command", **{"command-line": line})

    def registers(self, name):
        """Of each core."""
        found = re.findall(rf"\b{name}=(\w+)", self.ask("info registers -a"))
        return [int(value, 16) for value in found]

    def cores_in_long_mode(self):
        return [core for core, value in enumerate(self.registers("EFER")) if value != 0]

    def wait_log(self, text, count=1):
        wait_until(lambda: self.machine.log(1).count(text) >= count, text, START_S)

    def assert_runs(self):
        self.machine.start()
        self.assertEqual(self.machine.execute("print(6 * 7)"), "42\n")

    def test_sixteen_cores_have_the_same_protections_and_halt_when_idle(self):
        self.create(16)
        self.power_on("17")
        self.wait_log("info cores: 16 of 16 configured are online; ACPI lists 17")
        self.assert_runs()
        wait_until(lambda: self.registers("HLT") == [1] * 17, "all cores halt")
        self.assertEqual(self.cores_in_long_mode(), list(range(16)))
        for name, ignored in ("CR0", 0), ("CR4", FSGSBASE), ("EFER", 0):
            self.assertEqual(len({value | ignored for value in self.registers(name)[:16]}), 1, name)

    def test_the_default_starts_no_core(self):
        self.create(1)
        self.power_on("2")
        self.wait_log("boot: node 1")
        self.assertEqual(self.cores_in_long_mode(), [0])

    def test_physical_cores_come_first_and_a_failure_of_one_restarts_the_node(self):
        self.create(2)
        self.power_on("4,threads=2")
        self.wait_log("boot: node 1")
        self.assertEqual(self.cores_in_long_mode(), [0, 2])
        self.ask("mce 2 1 0xbd00000000000134 0x5 0x1000 0x86")
        self.wait_log("error core 1: a machine check")
        self.wait_log("last words of the previous boot: core 1: a machine check")
        self.wait_log("cores: 2 of 2", count=2)
        self.assert_runs()

    def test_x2apic_with_a_missing_and_a_different_core_runs_on_the_rest(self):
        self.create(4)
        table = pathlib.Path(self.machine.directory).with_name("madt")
        table.write_bytes(madt(0, 9, 2, 1, 1))
        iso = make_iso(self.machine, "acpi -x APIC /madt\nwrmsr 0x1b 0xfee00d00", files=[table])
        self.power_on("2,maxcpus=3 -device Westmere-x86_64-cpu,socket-id=0,core-id=2,thread-id=0,"
                      "aes=off", iso, cpu=",+x2apic")
        self.wait_log("warning cores: 2 of 4 configured are online; ACPI lists 4")
        for text in ("x2APIC mode", "id 9 stays unused: it does not answer",
                     "id 2 stays unused: its features differ"):
            self.assertIn(text, self.machine.log(1))
        self.assert_runs()

    def test_the_image_starts_cores_by_bios_and_by_uefi_and_recognizes_emulation(self):
        self.create(3)
        iso = f"{self.machine.directory}.iso"
        self.machine.command("image", 1, "--iso", iso)
        for smp, qemu in ("2", DEBIAN_QEMU), (f"3 -bios {UEFI}", QEMU):
            self.power_on(smp, iso, qemu=qemu)
            self.wait_log(f"{smp[0]} of 3 configured are online; ACPI lists {smp[0]}; "
                          "they are emulated")
            self.machine.start()
            self.ask("system_powerdown")
            wait_until(lambda: self.machine.node(1)["pid"] is None, "the machine is off")
