"""Emulated machines without a Linux host, on a LAN of their own. It needs root.

The thread of a metal.TestCase is in the workstation's network namespace. So are its sockets, the
commands of lab.Cluster, and all else that it starts. `self.network.host(NAME)` adds a Linux host.
"""

import ctypes
import os
import re
import shutil
import socket
import subprocess
import tempfile

import hosts
import lab
from lab import wait_until

WORKSTATION, WORLD = "192.168.1.50", "192.168.1.100"
ADDRESSES = [f"192.168.1.{last}" for last in range(101, 106)]
LEASES = "192.168.1.200,192.168.1.250"
NETWORK_OPTIONS = ("--world-address", f"{WORLD}/24", "--gateway", "none")
BOOT_S = 240
INSTALLER = r"installer: address (\S+) code (\S+)\s"

CPU = "Westmere,+fsgsbase,+rdrand,+rdtscp,+smap,+smep,+umip"
FIRMWARE = {"bios": "", "uefi": "-bios /usr/share/ovmf/OVMF.fd"}
DISKS = {"nvme": "-device nvme", "sata": "-device ide-hd,bus=ide.0",
         "virtio": "-device virtio-blk-pci", "scsi": "-device virtio-scsi-pci -device scsi-hd"}


def enter_namespace(file):
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0) != 0:
        raise OSError(ctypes.get_errno(), "setns")


class Machine:
    """A machine with one disk, whose serial number is `serial`. Its hardware is in attributes,
    which may change while it is off."""

    def __init__(self, test, number, firmware="bios", disk="nvme", nic="e1000e", memory_mib=384,
                 disk_mib=2048, cpu=CPU, qemu=lab.QEMU):
        self.firmware, self.disk, self.nic = firmware, disk, nic
        self.memory_mib, self.cpu, self.qemu = memory_mib, cpu, qemu
        self.name, self.serial = f"machine{number}", f"DISK{number}"
        self.mac = f"52:54:00:00:75:{number:02x}"
        self.disk_path, self.log_path, self.monitor_path = (
            f"{test.place}/{self.name}.{ending}" for ending in ("img", "log", "monitor"))
        self.drive = f"format=raw,file={self.disk_path}"
        self.nic_options = "romfile="
        self.process, self.log_start = None, 0
        self.wire = test.network.space("wire")
        hosts.ip("-n", self.wire, "tuntap", "add", self.name, "mode", "tap")
        hosts.ip("-n", self.wire, "link", "set", self.name, "master", "switch", "up")
        self.replace_disk(disk_mib)

    def replace_disk(self, mib=2048):
        with open(self.disk_path, "wb") as blank:
            blank.truncate(mib << 20)

    def power_on(self, iso=None, options=""):
        """Boot from `iso`, or else from the disk. `options` are more for QEMU."""
        medium = (f"-drive if=none,id=cd,media=cdrom,file={iso} "
                  "-device ide-cd,bus=ide.2,drive=cd,bootindex=0" if iso else "")
        words = (f"-nodefaults -display none -M q35 -m {self.memory_mib} -cpu {self.cpu} "
                 f"{FIRMWARE[self.firmware]} -serial stdio "
                 f"-monitor unix:{self.monitor_path},server=on,wait=off "
                 f"-drive if=none,id=disk,{self.drive} "
                 f"{DISKS[self.disk]},drive=disk,serial={self.serial},bootindex=1 "
                 f"-netdev tap,id=lan,ifname={self.name},script=no,downscript=no "
                 f"-device {self.nic},netdev=lan,mac={self.mac},{self.nic_options} "
                 f"{medium} {options}")
        with open(self.log_path, "ab") as log:
            self.log_start = log.tell()
            self.process = subprocess.Popen(
                ["ip", "netns", "exec", self.wire, self.qemu, *words.split()],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def pull_plug(self):
        if self.process:
            self.process.kill()
            self.process.wait()
        self.process = None

    def log(self):
        """The serial port's output since `power_on` or `forget_log`."""
        with open(self.log_path, "rb") as log:
            log.seek(self.log_start)
            return log.read().decode(errors="replace")

    def forget_log(self):
        self.log_start = os.path.getsize(self.log_path)

    def wait_log(self, pattern, deadline_s=BOOT_S):
        """Returns the match."""
        def found():
            has_ended = self.process.poll() is not None
            match = re.search(pattern, self.log())
            if has_ended and not match:
                raise AssertionError(f"{self.name} is off:\n{self.log()[-2000:]}")
            return match
        return wait_until(found, f"{self.name} logs {pattern!r}", deadline_s)

    def monitor(self, line):
        """Run a command of QEMU's monitor, and return its output."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(lab.DEADLINE_S)
            connection.connect(self.monitor_path)
            for request in "", line + "\n":
                connection.sendall(request.encode())
                answer = b""
                while not answer.endswith(b"(qemu) "):
                    answer += connection.recv(65536) or b"(qemu) "
        return answer.decode().split("\n", 1)[-1].removesuffix("(qemu) ")


class TestCase(lab.TestCase):
    def setUp(self):
        self.place = self.enterContext(tempfile.TemporaryDirectory(prefix="eidolon-"))
        self.machines = []
        self.network = hosts.Network(network="192.168.1.0")
        self.addCleanup(self.network.remove)
        self.workstation = self.network.machine("desk", address=WORKSTATION)
        self.addCleanup(enter_namespace, self.enterContext(open("/proc/thread-self/ns/net")))
        with open(f"/run/netns/{self.workstation.space}") as namespace:
            enter_namespace(namespace)
        self.addCleanup(self.remove_machines)

    def machine(self, **hardware):
        self.machines.append(Machine(self, len(self.machines) + 1, **hardware))
        return self.machines[-1]

    def remove_machines(self):
        for machine in self.machines:
            machine.pull_plug()
        if self.has_failed():
            kept = os.path.join(lab.RESULTS, self.id())
            os.makedirs(kept, exist_ok=True)
            for machine in self.machines:
                if os.path.exists(machine.log_path):
                    shutil.copy(machine.log_path, kept)
            print(f"kept: {kept}")

    def create(self, *options, addresses=ADDRESSES[:1], name="plant", environment=None,
               gateway="none"):
        """A lab.Cluster for those addresses. Its processes end with the workstation."""
        directory = os.path.join(self.place, name)
        self.assertExit(lab.eidolon("create", directory, "--hosts", ",".join(addresses),
                                    *NETWORK_OPTIONS[:-1], gateway, *options,
                                    environment=environment), lab.OK)
        return lab.Cluster(directory, environment)

    def boot_own_iso(self, cluster, node, machine, first_start=True):
        """Boot the node's own ISO, and return its path."""
        iso = f"{cluster.directory}-{node}.iso"
        cluster.command("image", node, "--iso", iso)
        machine.power_on(iso)
        if first_start:
            machine.wait_log("FIRST START")
            machine.monitor("sendkey tab")
        machine.wait_log("net: node")
        return iso

    def write_installed_disk(self, cluster, host, machine, sector_bytes=512, options=(),
                             code=lab.OK):
        """Install the node of `host` straight into the disk file of a machine that is off."""
        result = subprocess.run(
            [f"{lab.ROOT}/build/tests/install_tool", cluster.directory,
             f"{cluster.directory}/{host}.node", machine.disk_path, str(sector_bytes), *options],
            capture_output=True, text=True)
        self.assertEqual(result.returncode, code, result.stderr)
        return result.stderr

    def generic_iso(self):
        iso = f"{self.place}/generic.iso"
        if not os.path.exists(iso):
            self.assertExit(lab.eidolon("image", "--generic", "--iso", iso), lab.OK)
        return iso

    def boot_installer(self, machine, options=""):
        """Boot the generic image, after `serve_dhcp`. Returns the address and the code."""
        machine.power_on(self.generic_iso(), options)
        return machine.wait_log(INSTALLER).groups()

    def install(self, cluster, node, machine, options=""):
        """The same, and deploy the node ADDRESSES[node - 1]. Returns when it answers."""
        address, code = self.boot_installer(machine, options)
        cluster.command("deploy", ADDRESSES[node - 1], "--address", address, "--code", code,
                        timeout_s=600)

    def serve_dhcp(self, *options):
        """dnsmasq on the workstation, with more `options`."""
        server = subprocess.Popen(
            ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--port=0", "--no-ping",
             "--interface=eth0", "--leasefile-ro", f"--dhcp-range={LEASES}", *options],
            stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
