"""Where a script runs: in a world under world_run or on a node, or on Linux with the same files.

`run` of each writes the script's output and errors to `log` as they come, and returns None if it
ended with status 0, else what happened."""

import contextlib
import os
import re
import socket
import subprocess
import tempfile
import threading

from linux_world import LinuxWorld
from node_world import NodeWorld
from port_client import Run

ENVIRONMENT = ("PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root",
               "USER=root", "LOGNAME=root", "LANG=C.UTF-8")  # as programs of a world have it
CARRIERS = 48  # of world_run: processes of a test that take turns quickly
# What comes with a machine's installation, not with a package.
PROLOGUE = """exec </dev/null 2>&1; cd /
printf '127.0.0.1 localhost world\\n::1 localhost\\n' >/etc/hosts; : >/etc/resolv.conf
"""
# In name spaces of its own. What it writes is memory, as in a world, and goes with it.
# Root has no right there that reaches the whole machine: tests set the clock if they may.
ON_LINUX = """set -e
cd "$1"; script=$2
ip link set lo up; hostname world
mount -t tmpfs none own; mkdir own/upper own/work own/root
mount -t overlay -o lowerdir=system,upperdir=own/upper,workdir=own/work none own/root; cd own/root
mount -t tmpfs none tmp; mount -t tmpfs -o mode=755 none dev
mkdir dev/pts; mkdir -m 1777 dev/shm
mount -t proc none proc
for name in sys sysrq-trigger irq bus; do
    [ ! -e proc/$name ] || mount --bind -o ro proc/$name proc/$name
done
mount -t devpts -o newinstance,ptmxmode=666 none dev/pts
for name in null zero full random urandom tty; do cp -a /dev/$name dev; done
ln -s pts/ptmx dev/ptmx; ln -s /proc/self/fd dev/fd
ln -s fd/0 dev/stdin; ln -s fd/1 dev/stdout; ln -s fd/2 dev/stderr
may=+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap,+setfcap,+lease,+ipc_owner
may=$may,+net_bind_service,+net_admin,+net_raw,+sys_chroot,+sys_ptrace
setpriv --bounding-set=-all,$may --inh-caps=-all chroot . /bin/sh -c "$script" | cat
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
        self.world = self.create(memory_mib)
        try:
            for number, path in enumerate(archives):
                self.bring(b"files" if number else b"system", path)
        except BaseException:
            self.close()
            raise

    def create(self, memory_mib):
        return LinuxWorld(None, memory_mib=memory_mib, carriers=CARRIERS)

    def last_words(self):
        return self.world.wait_end()

    def bring(self, service, path):
        client = self.world.connect(first=b"%s %d\n" % (service, os.path.getsize(path)))
        with open(path, "rb") as tar:
            client.socket.sendfile(tar)
        client.expect(r"\nx \d+\n")
        client.close()

    def run(self, script, log, limit_s):
        late = threading.Event()
        timer = threading.Timer(limit_s, lambda: (late.set(), self.interrupt()))
        timer.daemon = True
        timer.start()
        program = self.program = LoggedRun(self.world, "hostname world\n" + PROLOGUE + script, log)
        program.end()
        timer.cancel()
        if late.is_set():
            return f"it did not end in {limit_s} s"
        if program.signal is not None:
            return f"signal {program.signal}"
        if program.status is None:
            return "its world was lost: " + " ".join(self.last_words().splitlines()[-2:])
        return f"status {program.status}" if program.status else None

    def interrupt(self):
        self.world.process.kill()

    def close(self):
        self.world.stop()


class OnNode(InWorld):
    program = None

    def create(self, memory_mib):
        return NodeWorld(None, memory_mib)

    def last_words(self):
        return self.world.cluster.log(1)

    def run(self, script, log, limit_s):
        """A defect of the Linux layer or a restart of the node fails it, whatever is listed."""
        trouble = super().run(script, log, limit_s)
        if defect := re.search(".*a defect .*", self.last_words()):
            return defect[0]
        return trouble or (None if self.world.alive() else "its node restarted")

    def interrupt(self):
        """A forward keeps its connections while the node is down."""
        self.world.cluster.try_command("node", "kill", 1)
        if self.program:
            with contextlib.suppress(OSError):  # it has ended
                self.program.client.socket.shutdown(socket.SHUT_RDWR)


def world_for(suite):
    return (OnNode if suite.ON_NODE else InWorld)(suite.archives(), suite.MEMORY_MIB)


class OnLinux:
    """Several may run at a time: none sees what another one writes."""

    def __init__(self, archives):
        self.archives = archives
        self.running = set()
        self.folder, self.unpacking = None, threading.Lock()

    def unpacked(self):
        with self.unpacking:
            if self.folder is None:
                self.folder = tempfile.TemporaryDirectory(prefix="eidolon-suite.")
                for name in "own", "system":
                    os.mkdir(os.path.join(self.folder.name, name))
                for archive in self.archives:
                    subprocess.run(["tar", "-xf", archive, "--numeric-owner", "--exclude=./dev/*",
                                    "-C", os.path.join(self.folder.name, "system")], check=True)
        return self.folder.name

    def run(self, script, log, limit_s):
        command = ["env", "-i", *ENVIRONMENT, "unshare", "--net", "--mount", "--ipc", "--uts",
                   "--pid", "--kill-child", "env", "--default-signal", "setsid", "bash", "-c",
                   ON_LINUX, "bash", self.unpacked(), PROLOGUE + script]
        process = subprocess.Popen(command, stdout=log, stderr=log)
        self.running.add(process)
        try:
            return f"status {process.returncode}" if process.wait(limit_s) else None
        except subprocess.TimeoutExpired:
            return f"it did not end in {limit_s} s"
        finally:
            self.running.remove(process)
            process.kill()
            process.wait()

    def interrupt(self):
        for process in list(self.running):
            process.kill()

    def close(self):
        if self.folder is not None:
            self.folder.cleanup()
