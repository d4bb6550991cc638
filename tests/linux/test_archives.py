"""What a system's archive has, a world's files have, too: as Linux's own tar unpacks it."""

import os
import subprocess
import tempfile
import unittest

from linux_world import PROGRAMS, LinuxWorld
from privileges import needs_root
from sets import slow

WALK = os.path.join(PROGRAMS, "walk")


def make_files(folder):
    def at(*names):
        return os.path.join(folder, *names)

    deep = at("long", "n" * 120, "m" * 130)
    os.makedirs(deep)
    contents = {at("file"): b"hello" * 1000, at("empty"): b"", os.path.join(deep, "file"): b"x"}
    for path, data in contents.items():
        with open(path, "wb") as file:
            file.write(data)
    with open(at("holes"), "wb") as file:
        for place in range(1, 40):
            file.seek(place * 100000)
            file.write(b"some bytes")
        file.truncate(10000000)
    os.link(at("file"), at("second name"))
    os.symlink("t" * 150, at("link"))
    os.mkfifo(at("pipe"))
    os.mknod(at("device"), 0o020666, os.makedev(1, 3))
    os.chown(at("file"), 12345, 2500000)
    os.chmod(at("file"), 0o6755)
    os.utime(at("file"), (1, 1000000000))
    os.utime(at("long"), (1, 1000000001))


@slow
@needs_root
class Archives(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        temporary = tempfile.TemporaryDirectory(prefix="archive.")
        self.addCleanup(temporary.cleanup)
        self.folder = temporary.name
        self.world = LinuxWorld({"/tests/walk": WALK})
        self.addCleanup(self.world.stop)

    def send(self, archive):
        """What the world says of it."""
        client = self.world.connect(first=b"tar\n" + archive)
        client.socket.shutdown(1)
        said = client.read_to_end().decode()
        client.close()
        return said

    def check(self, *options, without=()):
        source, unpacked, archive = (os.path.join(self.folder, name)
                                     for name in ("in", "out", "tar"))
        os.mkdir(source)
        make_files(source)
        for name in without:
            subprocess.run(["rm", "-r", os.path.join(source, name)], check=True)
        subprocess.run(["tar", "-C", self.folder, "-cf", archive, *options, "in"], check=True)
        os.mkdir(unpacked)
        subprocess.run(["tar", "-C", unpacked, "-xpf", archive, "--same-owner"], check=True)
        expected = subprocess.run([WALK, os.path.join(unpacked, "in")], stdout=subprocess.PIPE,
                                  text=True, check=True).stdout
        with open(archive, "rb") as file:
            data = file.read()
        for _ in range(2):  # the second time over what is there
            self.assertRegex(self.send(data), r"^[0-9]+ members\n$")
            self.assertEqual(self.world.run("/tests/walk /in"), expected)

    def test_gnu(self):
        self.check("--format=gnu")

    def test_gnu_with_holes(self):
        self.check("--format=gnu", "--sparse")

    def test_posix(self):
        self.check("--format=posix")

    def test_posix_with_holes(self):
        self.check("--format=posix", "--sparse", "--sparse-version=1.0")

    def test_posix_with_holes_in_records(self):
        self.check("--format=posix", "--sparse", "--sparse-version=0.1")

    def test_posix_with_holes_in_many_records(self):
        self.check("--format=posix", "--sparse", "--sparse-version=0.0")

    def test_ustar(self):
        self.check("--format=ustar", "--owner=7", "--group=8", without=("long", "link"))

    def test_oldest(self):
        self.check("--format=v7", "--owner=7", "--group=8",
                   without=("long", "link", "pipe", "device"))
