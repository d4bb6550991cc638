"""A Linux world with users, and OpenSSH's clients for it. Used by the tests of this folder."""

import os
import subprocess
import tempfile
import unittest

import ssh_clients
import world
from linux_world import LinuxWorld
from system_files import programs
from port_client import Run

TOOLS = "cat chmod chown env id ln mkdir rm sleep stat stty seq".split()
USERS = {
    "/etc/passwd": b"root:x:0:0::/root:/bin/sh\nann:x:1000:1000::/home/ann:/bin/sh\n"
                   b"bob:x:1001:1001::/home/bob:/bin/sh\nweb:x:33:33::/:/usr/sbin/nologin\n"
                   b"git:x:34:34::/:/bin/only-git\n",
    "/etc/group": b"root:x:0:\nann:x:1000:\nstaff:x:50:ann\n",
    "/usr/sbin/nologin": b"#!/bin/sh\necho let in\n",
    "/bin/only-git": b"#!/bin/sh\nexit 1\n",
}


class SshTest(unittest.TestCase):
    """All tests of a class have one world. Its keys: `host`, `owner`, and `other`, of nobody."""

    more_programs = ()
    memory_mib = 512

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.folder = folder.name
        host, owner, cls.other = (ssh_clients.make_key(os.path.join(cls.folder, name))
                                  for name in ("host", "owner", "other"))
        files = programs("/bin/sh", *(f"/usr/bin/{name}" for name in TOOLS), *cls.more_programs)
        keys = (ssh_clients.seed_bytes(host), ssh_clients.public_bytes(owner))
        cls.world = LinuxWorld({**files, **USERS}, ports=(22,), keys=keys,
                               memory_mib=cls.memory_mib)
        cls.addClassCleanup(cls.world.stop)
        cls.as_root("mkdir -p /root /home/ann /home/bob; chown ann:ann /home/ann")

    @classmethod
    def as_root(cls, source):
        output, errors, status = Run(cls.world, "/bin/sh", "-ec", source).end()
        assert status == 0, errors
        return output

    def allow_ann(self, options):
        """The key `other` logs in as ann, with these options."""
        self.as_root("mkdir -p /home/ann/.ssh; cat >/home/ann/.ssh/authorized_keys <<'E'\n"
                     f"{options} {ssh_clients.public_text(self.other)}\nE")

    def options(self, key=None):
        """The cheapest exchange of keys: the others have their tests."""
        return [*ssh_clients.options(self.folder, self.world.forwards[22], key),
                "-o", "HostName=127.0.0.1", "-o", "KexAlgorithms=curve25519-sha256"]

    def client(self, program, *words, key=None, said=b"", **more):
        return subprocess.run([program, *self.options(key), *words], input=said, check=False,
                              capture_output=True, timeout=world.DEADLINE_S, **more)

    def ssh(self, *words, **more):
        return self.client("ssh", *words, **more)

    def terminal(self, *words, key=None, **size):
        terminal = ssh_clients.Terminal(["ssh", *self.options(key), *words], **size)
        self.addCleanup(terminal.close)
        return terminal
