"""`eidolon check` and the installer's screen, on fit and unfit machines.

Stalls, drift and flush times depend on the host's load, so only unit tests judge them.
"""

import json
import os
import pathlib
import re
import struct
import subprocess

import metal
from lab import DEADLINE_S, DEGRADED, EIDOLON, FAILED, OK, ROOT, eidolon, wait_until
from metal import INSTALLER
from scenario import covers
from sets import release

SCRATCH_OFFSET = 16 << 20


@release
class Check(metal.TestCase):
    def setUp(self):
        super().setUp()
        self.serve_dhcp()

    def write_file(self, name, content):
        path = pathlib.Path(self.place, name)
        path.write_bytes(content)
        return path

    def power_on(self, machine, options=""):
        module = self.write_file("module", b"eidolon installer\n")
        machine.power_on(options=f"-kernel {ROOT}/build/kernel.elf -initrd {module} {options}")

    def words(self, machine):
        address, code = machine.wait_log(INSTALLER).groups()
        return "check", address, "--code", code, "--duration", "1"

    def check(self, machine, *options):
        return eidolon(*self.words(machine), *options)

    def begin(self, machine, *options):
        self.messages = self.write_file("messages", b"")
        with open(self.messages, "w") as messages:
            self.process = self.enterContext(subprocess.Popen(
                [EIDOLON, *self.words(machine), *options], text=True,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=messages))
        self.addCleanup(self.process.kill)

    def wait_message(self, text):
        wait_until(lambda: text in self.messages.read_text() or self.process.poll() is not None,
                   text)
        self.assertIn(text, self.messages.read_text())

    def enter(self, line):
        print(line, file=self.process.stdin, flush=True)

    def finish(self, *exit_codes):
        output, _ = self.process.communicate(timeout=DEADLINE_S)
        self.assertIn(self.process.returncode, exit_codes, output + self.messages.read_text())
        return output

    def cut_power(self, machine, options=""):
        self.wait_message("Pull the machine's power plug")
        machine.pull_plug()
        self.power_on(machine, options)
        return machine.wait_log(INSTALLER).groups()

    def assert_lines(self, report, *starts):
        for start in starts:
            self.assertIn(f"\n{start}", re.sub(" +", " ", report))

    def nonzero_bytes(self, machine):
        with open(machine.disk_path, "rb") as disk:
            start = disk.read(2 * SCRATCH_OFFSET)
        return len(start) - start.count(0)

    @covers("check")
    def test_check_of_a_uefi_machine_writes_nothing_and_can_be_published(self):
        machine = self.machine(firmware="uefi", disk="sata")
        self.boot_installer(machine, "-smbios type=1,serial=SECRET -smbios "
                                     "type=2,manufacturer=Acme,product=B\033[2J,serial=SECRET")
        machine.wait_log("check: no failure so far; warnings: 0")
        result = self.check(machine, "-o", "json")
        report = json.loads(result.stdout)
        self.assertIn((report["verdict"], result.returncode),
                      [("fit as far as tested", OK), ("warnings", DEGRADED)], report)
        self.assert_lines(
            "\n".join("{result} {name} {finding}".format(**line) for line in report["checks"]),
            "info board Acme B?[2J", "info firmware UEFI, E", "pass processor", "pass ram-size",
            "info nic 8086:10d3: driver intel, tested on emulators only", "pass link",
            "pass interrupts 8086:10d3", "pass interrupts 8086:2922", "pass disk-health",
            "pass second-mac", "pass rtc", "not tested flush", "not tested power-cut",
            "not tested watchdog", "info cores 1 listed")
        for private in "SECRET", machine.serial, machine.mac, *machine.wait_log(INSTALLER).groups():
            self.assertNotIn(private, result.stdout + result.stderr)
        self.assertEqual(os.stat(machine.disk_path).st_blocks, 0)

    def test_check_with_consent_passes_an_honest_disk_and_fires_the_watchdog(self):
        machine = self.machine(nic="virtio-net-pci")
        self.power_on(machine)
        self.begin(machine, "--flush", "--power-cut", "--watchdog")
        address, code = self.cut_power(machine)
        self.assertGreater(self.nonzero_bytes(machine), 0)
        machine.forget_log()
        for line in "mistyped", "0000-0000-0000-0000", f"{code.replace('-', ' ')} {address}":
            self.enter(line)
        self.wait_message("The watchdog should now reset")
        self.enter(machine.wait_log(INSTALLER)[2])
        report = self.finish(OK, DEGRADED)
        self.assert_lines(report, "info firmware BIOS, SeaBIOS", "pass power-cut disk 1: 0 of",
                          "pass interrupts 1b36:0010", "pass watchdog")
        self.assertRegex(report, r"flush +disk 1: median \d+ us")
        self.assertEqual(self.nonzero_bytes(machine), 0)

    def test_check_fails_a_disk_that_loses_flushed_writes(self):
        machine = self.machine(disk="virtio")
        machine.drive += ",snapshot=on"
        self.power_on(machine)
        self.begin(machine, "--power-cut")
        self.enter(self.cut_power(machine)[1])
        self.assert_lines(self.finish(FAILED), "fail power-cut", "not tested disk-health",
                          "verdict: unfit")

    def test_check_writes_only_where_it_may_and_cleans_up_after_a_signal(self):
        machine = self.machine(disk="scsi")
        self.power_on(machine)
        self.begin(machine, "--power-cut")
        self.wait_message("Pull the machine's power plug")
        self.process.terminate()
        self.assert_lines(self.finish(FAILED), "not tested power-cut", "verdict: incomplete")
        self.assertEqual(self.nonzero_bytes(machine), 0)

        for offset in SCRATCH_OFFSET, 0:
            with open(machine.disk_path, "r+b") as disk:
                os.pwrite(disk.fileno(), b"data", offset)
            self.assertExit(self.check(machine, "--flush", "--disk", machine.serial), FAILED,
                            "is not blank")
        self.assertExit(self.check(machine, "--flush"), FAILED, "no disk is blank")
        self.assertExit(self.check(machine, "--flush", "--erase", "other"), FAILED, "`other`")
        self.assertEqual(self.nonzero_bytes(machine), 8)
        self.assertIn("median", self.check(machine, "--flush", "--erase", machine.serial).stdout)

    def test_check_names_each_defect_of_an_unfit_machine(self):
        machine = self.machine(nic="e1000", memory_mib=256,
                               cpu=f"{metal.CPU},-smap,tcg-cpuid=off,hypervisor=off")
        for words in (f"link set dev {machine.name} learning off flood off",
                      f"fdb add {machine.mac} dev {machine.name} master static"):
            subprocess.run(["bridge", "-n", machine.wire, *words.split()], check=True)
        mcfg = self.write_file("mcfg", struct.pack("<8xQHBB4x", 1 << 36, 1, 0, 255))
        self.power_on(machine, "-global nvme.smart_critical_warning=1 -rtc base=2020-01-01 "
                               f"-acpitable sig=MCFG,data={mcfg} -acpitable sig=TPM2,data={mcfg} "
                               "-action watchdog=none")
        machine.wait_log("check: unfit")
        result = self.check(machine, "--watchdog")
        self.assertExit(result, FAILED)
        self.assert_lines(result.stdout, "fail processor", "warning meltdown", "fail ram-size",
                          "warning interrupts 8086:100e", "fail disk-health", "fail second-mac",
                          "warning rtc", "warning pci-segments", "info tpm listed",
                          "warning watchdog it did not reset", "verdict: unfit")
        self.assertIn("segments other than 0", machine.log())

    def test_check_is_on_the_screen_without_a_usable_nic_or_disk(self):
        machine = self.machine(nic="pcnet", disk_mib=16, qemu="qemu-system-x86_64")
        self.power_on(machine)
        machine.wait_log("check: unfit")
        for text in "no usable disk", "link: no usable NIC", "1022:2000: no driver":
            self.assertIn(text, machine.log())
