"""Far ends for `backup --to`: real servers, each in a network namespace (hosts.py), with their data
on a small file system of their own. They need root.

`Sftp` is rclone's own server. `S3` is SeaweedFS, which Debian lacks, from PATH or SEAWEEDFS. `Link`
is a slow line to one of them.
"""

import collections
import contextlib
import errno
import fcntl
import json
import os
import pathlib
import random
import select
import shutil
import signal
import socket
import struct
import subprocess
import tempfile
import threading
import time

from processes import Process, wait_for

USER, PASSWORD = "plant", "only-for-tests"
SEAWEEDFS = os.path.expanduser("~/.cache/eidolon/seaweedfs")
WEED = shutil.which("weed") or shutil.which(f"{SEAWEEDFS}/bin/weed")


class FarEnd:
    """The server runs on `machine`. Programs with `environment` know it as the remote `far`."""

    def __init__(self, test, machine, address=None):
        self.test, self.machine, self.address = test, machine, address or machine.address
        self.place = pathlib.Path(test.enterContext(tempfile.TemporaryDirectory()))
        self.data = self.place / "data"
        self.data.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=512m", "far", self.data], check=True)
        test.addCleanup(subprocess.run, ["umount", "--lazy", self.data], check=True)
        (self.place / "rclone.conf").write_text("[far]\n" + self.settings())
        self.environment = {"RCLONE_CONFIG": str(self.place / "rclone.conf"), "no_proxy": "*",
                            "AWS_CA_BUNDLE": "", "XDG_CACHE_HOME": str(self.place)}
        self.start()

    def rclone(self, *words):
        return self.machine.run("rclone", "--retries=1", "--low-level-retries=1", *words,
                                env={**os.environ, **self.environment})

    def start(self):
        self.server = self.test.enterContext(Process(
            self.machine.command(*self.command()), cwd=self.place,
            env={**os.environ, **self.environment}))

        def listens():
            with self.machine.inside(socket.socket) as probe:
                return probe.connect_ex((self.address, self.PORT)) == 0
        wait_for(self.server, listens, "the far end listens", 120)
        wait_for(self.server, lambda: self.rclone("touch", "far:backups/ready").returncode == 0,
                 "the far end takes files", 120, pause_s=0.5)

    def stop(self):
        self.server.terminate()
        self.server.wait()

    @contextlib.contextmanager
    def stopped(self):
        self.stop()
        yield
        self.start()

    @contextlib.contextmanager
    def hanging(self):
        self.server.send_signal(signal.SIGSTOP)
        yield
        self.server.send_signal(signal.SIGCONT)

    @contextlib.contextmanager
    def full(self):
        with open(self.data / "ballast", "wb", buffering=0) as ballast:
            try:
                while True:
                    ballast.write(bytes(1 << 20))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
        yield
        (self.data / "ballast").unlink()

    def files(self, path):
        """Their sizes, by name."""
        result = self.rclone("lsjson", "-R", "--files-only", "--no-modtime", "--no-mimetype", path)
        self.test.assertEqual(result.returncode, 0, result.stderr)
        return {file["Path"]: file["Size"] for file in json.loads(result.stdout)}


class Sftp(FarEnd):
    PORT = 2022

    def settings(self):
        obscured = subprocess.check_output(["rclone", "obscure", PASSWORD], text=True).strip()
        return (f"type = sftp\nhost = {self.address}\nport = {self.PORT}\nuser = {USER}\n"
                f"pass = {obscured}\nshell_type = none\n")

    def command(self):
        return ("rclone", "serve", "sftp", self.data, "--addr", f"{self.address}:{self.PORT}",
                "--user", USER, "--pass", PASSWORD, "--authorized-keys", "", "--dir-cache-time", 0)


class S3(FarEnd):
    PORT = 8333

    def __init__(self, test, *arguments):
        if not WEED:
            test.skipTest("it needs SeaweedFS's `weed`; put that on PATH, or run: "
                          f"micromamba create -y -p {SEAWEEDFS} -c conda-forge seaweedfs")
        super().__init__(test, *arguments)

    def settings(self):
        (self.place / "s3.json").write_text(json.dumps({"identities": [{
            "name": USER, "credentials": [{"accessKey": USER, "secretKey": PASSWORD}],
            "actions": ["Admin", "Read", "List", "Write"]}]}))
        return (f"type = s3\nprovider = SeaweedFS\nendpoint = http://{self.address}:{self.PORT}\n"
                f"env_auth = false\naccess_key_id = {USER}\nsecret_access_key = {PASSWORD}\n")

    def command(self):
        """Its sockets have fixed names in /tmp, so each server gets its own."""
        return ("unshare", "-m", "sh", "-c", 'mount -n --rbind "$PWD" /tmp && exec "$@"', "sh",
                WEED, "server", "-dir=/tmp/data", f"-ip={self.address}", "-s3",
                "-s3.config=s3.json", "-master.telemetry=false", "-master.electionTimeout=1s",
                "-master.volumeSizeLimitMB=256", "-volume.max=32", "-volume.preStopSeconds=0",
                "-volume.minFreeSpace=0")


class Link:
    """A line between two machines, as two TUN devices. In each direction it has `rate` bit/s with a
    queue of one second, half of `round_trip_s` as its delay, and a share `loss` of lost packets."""

    NEAR, FAR = "10.99.0.1", "10.99.0.2"
    TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 1, 0x1000

    def __init__(self, test, near, far):
        self.rate, self.round_trip_s, self.loss = 1e9, 0, 0
        self.ends = [self.attach(near, self.NEAR, self.FAR), self.attach(far, self.FAR, self.NEAR)]
        self.is_over = False
        thread = threading.Thread(target=self.carry)
        thread.start()
        test.addCleanup(thread.join)
        test.addCleanup(setattr, self, "is_over", True)

    def attach(self, machine, address, peer):
        end = machine.inside(lambda: os.open("/dev/net/tun", os.O_RDWR))
        request = struct.pack("16sH", b"line", self.IFF_TUN | self.IFF_NO_PI)
        fcntl.ioctl(end, self.TUNSETIFF, request)
        machine.ip("address", "add", address, "peer", peer, "dev", "line")
        machine.ip("link", "set", "line", "up")
        return end

    def carry(self):
        chance, free_at = random.Random(1), [0.0, 0.0]
        queues = [collections.deque(), collections.deque()]
        while not self.is_over:
            due = min([queue[0][0] - time.monotonic() for queue in queues if queue] + [0.1])
            ready = select.select(self.ends, [], [], max(due, 0))[0]
            now = time.monotonic()
            for side, queue in enumerate(queues):
                packet = os.read(self.ends[side], 65536) if self.ends[side] in ready else None
                if packet and free_at[side] < now + 1 and chance.random() >= self.loss:
                    free_at[side] = max(free_at[side], now) + 8 * len(packet) / self.rate
                    queue.append((free_at[side] + self.round_trip_s / 2, packet))
                while queue and queue[0][0] <= now:
                    os.write(self.ends[1 - side], queue.popleft()[1])
        for end in self.ends:
            os.close(end)
