"""Debian's own tools for mounts, holes, attributes and IPC tell in a world what is so."""

import io
import os
import struct
import subprocess
import tarfile
import tempfile
import unittest

import system_files
from linux_world import LinuxWorld
from sets import slow

TOOLS = "mount umount findmnt mountpoint df cp ls tar stat install mkdir ipcmk ipcs grep".split()
TOOLS += ["unshare", "nsenter", "lsns", "ps", "mkfifo"]
LIST = "system.posix_acl_access"
# The owner and user 7 may write, the group may read.
RIGHTS = struct.pack("<I" + "HHi" * 5, 2, 1, 6, -1, 2, 6, 7, 4, 4, -1, 16, 6, -1, 32, 0, -1)


class Tools(unittest.TestCase):
    maxDiff = None

    def run_script(self, script, archive=None):
        files = system_files.programs("/bin/sh", *(f"/usr/bin/{name}" for name in TOOLS))
        world = LinuxWorld({**files, "/script": f"export PATH=/usr/bin\n{script}".encode()})
        self.addCleanup(world.stop)
        if archive:
            client = world.connect(first=b"tar\n" + archive)
            client.socket.shutdown(1)
            client.read_to_end()
            client.close()
        return [" ".join(line.split()) for line in world.run("/bin/sh /script").splitlines()]

    def test_pid_namespace_is_made_entered_and_ended(self):
        said = self.run_script("""
            mkfifo /ready /never
            unshare -pf --mount-proc /bin/sh -c 'echo >/ready; : </never' &
            read line </ready; read init </proc/$!/task/$!/children
            nsenter -a -t $init ps -e -o pid=,ppid=,comm=
            lsns -n -t pid -o NPROCS -p $init
            : >/never; wait $!; echo $?""")
        self.assertEqual(said, ["1 0 sh", "2 0 ps", "1", "0"])

    def test_mounts_are_made_and_told(self):
        said = self.run_script("""
            mkdir /a /b
            mount -t tmpfs -o size=2m,mode=700,noexec small /a && mount --bind -o ro /a /b
            findmnt -nr /a; findmnt -nro OPTIONS /b; mount | grep ' /proc '
            mkdir /b/new
            df -k --output=source,size,used,target /a
            mount -o remount,size=3m /a; df -k --output=size /a
            (cd /b; umount /b); umount /b /a; mountpoint /a; findmnt -nro TARGET""")
        self.assertEqual(said, [
            "/a small tmpfs rw,noexec,relatime,size=2048k,mode=700",
            "ro,relatime,size=2048k,mode=700",
            "proc on /proc type proc (rw,nosuid,nodev,noexec,relatime)",
            "mkdir: cannot create directory '/b/new': Read-only file system",
            "Filesystem 1K-blocks Used Mounted on", "small 2048 0 /a", "1K-blocks", "3072",
            "umount: /b: target is busy.", "/a is not a mountpoint",
            "/", "/proc", "/sys", "/dev", "/dev/pts", "/dev/shm", "/dev/mqueue", "/sys/fs/cgroup"])

    def test_namespaces_are_made_listed_and_entered(self):
        said = self.run_script("""
            unshare -muiC lsns -nro TYPE
            unshare -m /bin/sh -c "mount -t tmpfs own /tmp; nsenter -a -t $$ mountpoint /tmp"
            """)
        self.assertEqual(said.pop(), "/tmp is not a mountpoint")
        self.assertCountEqual(said, ["net", "pid", "user"] + 2 * ["mnt", "uts", "ipc", "cgroup"])

    @slow
    def test_holes_attributes_and_lists_of_rights_outlive_copies(self):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "file")
            with open(path, "wb") as file:
                file.seek(1 << 24)
                file.write(b"x")
                file.truncate(1 << 26)
            try:
                os.setxattr(path, "user.colour", b"red")
                os.setxattr(path, LIST, RIGHTS)
            except OSError:
                self.skipTest("this machine's temporary files have no attributes")
            archive = subprocess.run(["tar", "-S", "--xattrs", "-cf-", "-C", folder, "file"],
                                     stdout=subprocess.PIPE, check=True).stdout
        said = self.run_script("""
            cd /; mkdir again; cp -a file copy; install file installed
            tar -S --xattrs --acls -cf archive copy; tar --xattrs --acls -C again -xf archive
            stat -c '%s %b' file copy again/copy
            ls -l file copy again/copy installed | grep -o '^[^ ]*'
            tar --xattrs -cf- again/copy | grep -ao 'user.colour=red'""", archive)
        self.assertEqual(said, [f"{1 << 26} 8"] * 3 + ["-rw-rw----+"] * 3
                         + ["-rwxr-xr-x", "user.colour=red"])

    def test_an_archive_leaves_dev_shm_open_to_all(self):
        made, folder = io.BytesIO(), tarfile.TarInfo("dev/shm")
        folder.type, folder.mode = tarfile.DIRTYPE, 0o755
        with tarfile.open(fileobj=made, mode="w") as tar:
            tar.addfile(folder)
        self.assertEqual(self.run_script("stat -c %a /dev/shm", made.getvalue()), ["1777"])

    def test_ipcs_finds_what_ipcmk_made(self):
        said = self.run_script("{ ipcmk -Q; ipcmk -S 3; ipcmk -M 5000; } >/dev/null\n"
                               "ipcs | grep -o 'root .*'")
        self.assertEqual(said, ["root 644 0 0", "root 644 5000 0", "root 644 3"])
