"""Where a script runs: in a world, or on Linux itself with the same files.

`run` of both writes the script's output and errors to `log` as they come, and returns None if it
ended with status 0, else what happened."""

import os
import subprocess
import tempfile
import threading

from linux_world import LinuxWorld
from way_client import Run

ENVIRONMENT = ("PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root",
               "USER=root", "LOGNAME=root", "LANG=C.UTF-8")  # as programs of a world have it
# What comes with a machine's installation, not with a package.
PROLOGUE = """exec </dev/null 2>&1; cd /; hostname world
printf '127.0.0.1 localhost world\\n::1 localhost\\n' >/etc/hosts; : >/etc/resolv.conf
"""
# In name spaces of its own. Its files are memory, as a world's are, and go with it.
ON_LINUX = """set -e
root=$1 script=$2; shift 2
ip link set lo up
mount -t tmpfs -o mode=755 none "$root"; cd "$root"
for archive; do tar -xf "$archive" --exclude=./dev/*; done
mkdir -p proc dev/pts dev/shm tmp; chmod 1777 dev/shm tmp
mount -t proc none proc
mount -t devpts -o newinstance,ptmxmode=666 none dev/pts
for name in null zero full random urandom tty; do cp -a /dev/$name dev; done
ln -s pts/ptmx dev/ptmx; ln -s /proc/self/fd dev/fd
ln -s fd/0 dev/stdin; ln -s fd/1 dev/stdout; ln -s fd/2 dev/stderr
chroot . /bin/sh -c "$script" | cat
exit ${PIPESTATUS[0]}
"""


class LoggedRun(Run):
    def __init__(self, world, script, log):
        super().__init__(world, "/bin/sh", "-c", script)
        self.log = log

    def hear(self):
        """However long it is silent."""
        self.log.write(self.output + self.errors)
        self.log.flush()
        self.output = self.errors = self.client.received = b""
        self.client.taken = 0
        while not super().hear():
            if self.client.ended:
                return False
        return True


class InWorld:
    def __init__(self, archives, memory_mib):
        self.world = LinuxWorld(None, memory_mib=memory_mib)
        try:
            for number, path in enumerate(archives):
                self.bring(b"files" if number else b"system", path)
        except BaseException:
            self.close()
            raise

    def bring(self, service, path):
        client = self.world.connect(first=b"%s %d\n" % (service, os.path.getsize(path)))
        with open(path, "rb") as tar:
            client.socket.sendfile(tar)
        client.expect(r"\nx \d+\n")
        client.close()

    def run(self, script, log, limit_s):
        late = threading.Event()
        timer = threading.Timer(limit_s, lambda: (late.set(), self.world.process.kill()))
        timer.daemon = True
        timer.start()
        program = LoggedRun(self.world, PROLOGUE + script, log)
        program.end()
        timer.cancel()
        if late.is_set():
            return f"it did not end in {limit_s} s"
        if program.signal is not None:
            return f"signal {program.signal}"
        if program.status is None:
            return "its world was lost: " + " ".join(self.world.wait_end().splitlines()[-2:])
        return f"status {program.status}" if program.status else None

    def close(self):
        self.world.stop()


class OnLinux:
    def __init__(self, archives):
        self.archives = archives

    def run(self, script, log, limit_s):
        with tempfile.TemporaryDirectory() as root:
            command = ["env", "-i", *ENVIRONMENT, "unshare", "--net", "--mount", "--ipc", "--uts",
                       "--pid", "--kill-child", "setsid", "bash", "-c", ON_LINUX, "bash", root,
                       PROLOGUE + script, *self.archives]
            try:
                status = subprocess.run(command, stdout=log, stderr=log, timeout=limit_s).returncode
            except subprocess.TimeoutExpired:
                return f"it did not end in {limit_s} s"
        return f"status {status}" if status else None

    def close(self):
        pass
