"""Reads the kernel slots of an installed disk (docs/formats.md), and tests of installed nodes."""

import hashlib
import mmap
import re
import struct
from pathlib import Path

import compat
import kernel_variants
import lab
import metal
from lab import wait_until

BLOCK = 4096
SECTION_COUNT = slice(60, 62)


class Disk:
    """A disk file with sectors of 512 bytes. `data` may be changed."""

    def __init__(self, path):
        with open(path, "r+b") as file:
            self.data = mmap.mmap(file.fileno(), 0)
        table, = struct.unpack_from("<Q", self.data, 512 + 72)
        bounds = (struct.unpack_from("<QQ", self.data, table * 512 + 128 * index + 32)
                  for index in range(7))
        _, esp, *self.slots, _, self.state, self.store = (
            range(first * 512, (last + 1) * 512) for first, last in bounds)
        self.environment = self.data.find(b"# GRUB Environment Block\ntrial=", esp.start, esp.stop)

    def write(self, offset, data):
        self.data[offset:offset + len(data)] = data

    def variables(self, offset):
        return dict(re.findall(r"^(\w+)=(.*)$", self.data[offset:offset + 512].decode(), re.M))

    def headers(self):
        return [self.variables(slot.start) for slot in self.slots]

    def next_boot(self):
        """The header of the slot that GRUB is to choose."""
        wants_trial = self.variables(self.environment)["trial"] == "next"
        states = ("good", "test") if wants_trial else ("good",)
        return max((header for header in self.headers() if header["state"] in states),
                   key=lambda header: header["generation"])

    def hash_of_slot(self, slot, kernel):
        """The hash of its file, if that has the length and the section count of `kernel`."""
        original = Path(kernel).read_bytes()
        start = self.slots[slot].start + BLOCK
        content = bytearray(self.data[start:start + len(original)])
        content[SECTION_COUNT] = original[SECTION_COUNT]
        return hashlib.blake2b(content, digest_size=16).hexdigest()


class TestCase(metal.TestCase):
    def install_alone(self, **hardware):
        """Sets `plant`, a cluster of one node, and returns its machine, which is off."""
        self.plant = self.create()
        machine = self.machine(**hardware)
        self.write_installed_disk(self.plant, metal.ADDRESSES[0], machine)
        return machine

    def install_release(self, commit):
        """Sets `plant`, a running node of that release. Returns it with the old command."""
        self.plant = lab.Cluster(f"{self.place}/plant")
        old = lab.Cluster(self.plant.directory)
        old.program = compat.released_command(f"{self.place}/old", commit)
        old.command("create", "--system", "small", "--hosts", metal.ADDRESSES[0],
                    *metal.NETWORK_OPTIONS[:-1], "none")
        self.assertExit(lab.eidolon("image", "--generic", "--iso", f"{self.place}/generic.iso",
                                    program=old.program), lab.OK)
        self.serve_dhcp()
        self.install(old, 1, self.machine())
        old.start()
        return old

    def start_world(self):
        for machine in self.machines:
            machine.wait_log("net: node")
        self.plant.start()
        self.plant.execute("root.day = 'monday'")

    def assertWorldIsIntact(self):
        self.plant.wait_ok(metal.BOOT_S)
        self.assertEqual(self.plant.execute("print(root.day)"), "monday\n")

    def upgrade(self, kernel, code, *words):
        result = self.plant.try_command("upgrade", "--to", kernel, timeout_s=900)
        self.assertExit(result, code, *words)
        return result

    def reported_kernel(self, node=1):
        return wait_until(lambda: self.plant.node(node)["kernel"], "the agent answers",
                          metal.BOOT_S, pause_s=0.5)

    def assertRuns(self, kernel, trial=False, failed=None, node=1):
        self.assertEqual(self.reported_kernel(node),
                         {"hash": kernel_variants.hash_of(kernel), "trial": trial,
                          "failed": failed and kernel_variants.hash_of(failed)})

    def assertKeeps(self, kernel, node=1, host=metal.ADDRESSES[0]):
        """The directory's copy and the node's bundle have this kernel."""
        content = Path(kernel).read_bytes()
        bundle = Path(self.plant.directory, f"{host}.node").read_bytes()
        copy = Path(self.plant.directory, f"node{node}/kernel.elf").read_bytes()
        self.assertTrue(copy == content)
        self.assertTrue(b"part kernel.elf %d" % len(content) in bundle and content in bundle)
