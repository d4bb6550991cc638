"""A Linux guest on the machine that a node would have: the same QEMU, switch and disk cache."""
import os
import shutil
import subprocess
import tempfile

from lab import QEMU, ROOT
from scenario import WatchedCluster

FOLDER = os.path.join(ROOT, "build", "bench", "guest")
SOURCES = os.path.join(ROOT, "tests", "bench", "guest")
SYSTEM_DISK_MIB = 2048
SYSTEM_MEMORY_MIB = 1024


class Guest(WatchedCluster):
    """A cluster whose node boots Linux, with the files of the tar `system`, and runs
    server_scripts/shell. `eidolon status` knows its pid, and nothing else."""

    def __init__(self, system):
        super().__init__(1, memory=SYSTEM_MEMORY_MIB, disk=512)
        self.environment = {
            "EIDOLON_QEMU": os.path.join(SOURCES, "qemu"),
            "EIDOLON_KERNEL": os.path.join(FOLDER, "vmlinuz"),
            "GUEST_QEMU": QEMU,
            "GUEST_INITRD": os.path.join(FOLDER, "initrd"),
        }
        make_disk(os.path.join(self.directory, "node1", "disk.img"), system)

    def start(self):
        self.start_node(1)


def make_disk(path, system):
    """A file system with nothing left to be done to it in the background."""
    with open(path, "wb") as file:
        file.truncate(SYSTEM_DISK_MIB << 20)
    tool = shutil.which("mke2fs", path=os.environ.get("PATH", "") + ":/usr/sbin:/sbin")
    command = [tool, "-q", "-F", "-t", "ext4", "-E", "lazy_itable_init=0,lazy_journal_init=0", path]
    with tempfile.TemporaryDirectory() as files:  # with their owners, also for who is not root
        subprocess.run(["fakeroot", "sh", "-c", 'tar -xf "$1" -C "$2" && shift 2 && "$@"', "sh",
                        system, files, *command, "-d", files], check=True, timeout=300)
