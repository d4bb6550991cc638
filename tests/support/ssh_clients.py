"""OpenSSH's client as a user has it, for the tests of world/ and qemu/."""

import base64
import fcntl
import os
import re
import select
import signal
import struct
import subprocess
import termios
import time

DEADLINE_S = float(os.environ.get("WORLD_TEST_DEADLINE_S", "300"))


def make_key(path, *options):
    subprocess.run(
        ["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "test", *options, "-f", path],
        check=True,
    )
    return path


def texts(data):
    """The strings of SSH's wire format that `data` is made of."""
    while data:
        (size,) = struct.unpack(">I", data[:4])
        yield data[4 : 4 + size]
        data = data[4 + size :]


def public_text(path):
    with open(path + ".pub") as file:
        return " ".join(file.read().split()[:2])


def public_bytes(path):
    """The 32 bytes of an Ed25519 key."""
    return list(texts(base64.b64decode(public_text(path).split()[1])))[1]


def seed_bytes(path):
    """The seed of an Ed25519 key: its file has it in front of the public key, 64 bytes together."""
    with open(path) as file:
        data = base64.b64decode("".join(file.read().splitlines()[1:-1]))
    public = public_bytes(path)
    at = data.index(struct.pack(">I", 64)) + 4
    while data[at + 32 : at + 64] != public:
        at = data.index(struct.pack(">I", 64), at) + 4
    return data[at : at + 32]


def options(folder, port, key=None):
    """What `ssh`, `scp` and `sftp` need to know. The folder has the keys `host` and `owner`."""
    with open(os.path.join(folder, "known_hosts"), "w") as file:
        file.write(f"world {public_text(os.path.join(folder, 'host'))}\n")
    settings = {
        "HostKeyAlias": "world",
        "UserKnownHostsFile": os.path.join(folder, "known_hosts"),
        "StrictHostKeyChecking": "yes",
        "IdentitiesOnly": "yes",
        "IdentityAgent": "none",
        "IdentityFile": key or os.path.join(folder, "owner"),
        "Port": port,
    }
    words = ["-F", "none"]
    for name, value in settings.items():
        words += ["-o", f"{name}={value}"]
    return words


class Terminal:
    """ssh at a terminal of its own, whose output is gathered and can be waited for."""

    def __init__(self, command, columns=80, rows=24):
        self.master, slave = os.openpty()
        self.resize(columns, rows)
        self.process = subprocess.Popen(
            command,
            stdin=slave,
            stdout=slave,
            stderr=slave,
            start_new_session=True,
            preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0),
        )
        os.close(slave)
        self.received = b""
        self.taken = 0

    def resize(self, columns, rows):
        fcntl.ioctl(self.master, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))
        if hasattr(self, "process"):
            self.process.send_signal(signal.SIGWINCH)

    def send(self, text):
        os.write(self.master, text.encode())

    def receive(self, timeout_s):
        """Gather what comes next; False when nothing did."""
        if not select.select([self.master], [], [], timeout_s)[0]:
            return False
        try:
            data = os.read(self.master, 1 << 16)
        except OSError:  # all at the other end have closed it
            data = b""
        self.received += data
        return data != b""

    def expect(self, pattern):
        """Wait until the pattern matches what came and was not taken yet; takes up to its end."""
        compiled = re.compile(pattern.encode(), re.S)
        deadline = time.monotonic() + DEADLINE_S
        while True:
            found = compiled.search(self.received, self.taken)
            if found:
                self.taken = found.end()
                return found
            if not self.receive(max(deadline - time.monotonic(), 0)):
                raise AssertionError(f"waited for {pattern!r}; got {self.received[self.taken:]!r}")

    def wait_end(self):
        """The exit status."""
        while self.receive(DEADLINE_S):
            pass
        return self.process.wait(DEADLINE_S)

    def close(self):
        self.process.kill()
        self.process.wait()
        os.close(self.master)
