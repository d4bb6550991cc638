"""Linux guests on the machines that nodes of ours would have been: same command, switch, emulation, disks' caching (tests/bench/guest/)."""
import os
import shutil
import subprocess
import tempfile

from lab import QEMU, ROOT
from scenario import WatchedCluster

FOLDER = os.path.join(ROOT, "build", "bench", "guest")
SOURCES = os.path.join(ROOT, "tests", "bench", "guest")
DISK_MIB = 512
MEMORY_MIB = 512
SYSTEM_DISK_MIB = 2048
SYSTEM_MEMORY_MIB = 1024


class Guests(WatchedCluster):
    """A cluster whose nodes boot Linux with `service` instead of our kernel. Only processes, network and disks of it are ours: `eidolon status`
    knows pids, and nothing else. `system`: a tar that their disks begin with."""

    def __init__(self, nodes, service, fast=False, system=None):
        super().__init__(nodes, memory=SYSTEM_MEMORY_MIB if system else MEMORY_MIB, disk=DISK_MIB)
        self.environment = {
            "EIDOLON_QEMU": os.path.join(SOURCES, "qemu"),
            "EIDOLON_KERNEL": os.path.join(FOLDER, "vmlinuz"),
            "GUEST_QEMU": QEMU,
            "GUEST_INITRD": os.path.join(FOLDER, "initrd"),
            "GUEST_APPEND": f"service={service}{' detection=fast' if fast else ''}",
        }
        for node in self.nodes:
            if system and node > 1:
                subprocess.run(["cp", "--sparse=always", self.disk(1), self.disk(node)], check=True)
            else:
                make_disk(self.disk(node), system)

    def disk(self, node):
        return os.path.join(self.directory, f"node{node}", "disk.img")

    def start(self):
        for node in self.nodes:
            self.start_node(node)


def make_disk(path, system=None):
    """A file system of the size of a node's disk, with nothing left to be done to it in the
    background; empty, or with the files of the tar `system`."""
    with open(path, "wb") as file:
        file.truncate((SYSTEM_DISK_MIB if system else DISK_MIB) << 20)
    tool = shutil.which("mke2fs", path=os.environ.get("PATH", "") + ":/usr/sbin:/sbin")
    command = [tool, "-q", "-F", "-t", "ext4", "-E", "lazy_itable_init=0,lazy_journal_init=0", path]
    with tempfile.TemporaryDirectory() as files:
        if system:  # with their owners, also for who is not root
            command = ["fakeroot", "sh", "-c", 'tar -xf "$1" -C "$2" && shift 2 && "$@"', "sh",
                       system, files, *command, "-d", files]
        subprocess.run(command, check=True, timeout=300)
