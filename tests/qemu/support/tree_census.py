"""Runs in a world: `make` fills /srv/all with files of every kind; any verb describes them."""

import errno
import fcntl
import hashlib
import os
import stat
import struct
import sys

PAGE = 4096
FICLONE = 0x40049409
ACL = struct.pack("<I" + "HHi" * 5, 2, 1, 6, -1, 2, 4, 77, 4, 4, -1, 16, 4, -1, 32, 0, -1)


def write(path, *pieces, size=None):
    with open(path, "wb") as file:
        for offset, data in pieces:
            os.pwrite(file.fileno(), data, offset)
        if size is not None:
            file.truncate(size)


def make():
    deep = "/".join(["d" * 255] * 15)
    os.makedirs(deep)
    for name in deep + "/f", b"\xff\n= x", "owned", "old", "acl":
        write(name, (0, os.urandom(5000)))
    write("empty")
    write("hole", size=1 << 50)
    write("sparse", (5, b"a"), (1 << 40, b"b"), size=1 << 41)
    write("comb", *[(2 * PAGE * tooth, b"%d" % tooth) for tooth in range(4200)])
    write("short-clone")  # older than its source
    write("source", (0, os.urandom(2 << 20)))
    for name in "short-clone", "cut-clone", *(f"clone{number}" for number in range(8)):
        with open("source") as source, open(name, "w") as clone:
            fcntl.ioctl(clone, FICLONE, source.fileno())
    os.truncate("short-clone", PAGE + 9)
    os.truncate("cut-clone", 3 * PAGE + 9)
    os.link("owned", deep + "/link")
    os.symlink(deep, "symlink")
    os.link("symlink", "linked-symlink", follow_symlinks=False)
    os.lchown("symlink", 7, 8)
    os.chown("owned", 4000000000, 3000000)
    os.chmod("owned", 0o6751)
    os.utime("old", ns=(-5, -10**18 - 1))
    os.mkfifo("fifo")
    os.mknod("device", stat.S_IFBLK | 0o640, os.makedev(300, 70000))
    os.setxattr("owned", "user.a=b", b"\0\n" * 30000)
    os.setxattr(".", "user.empty", b"")
    os.setxattr("acl", "system.posix_acl_access", ACL)


def digest_of_extents(path):
    digest, end = hashlib.md5(), 0
    with open(path, "rb") as file:
        try:
            while True:
                start = os.lseek(file.fileno(), end, os.SEEK_DATA)
                end = os.lseek(file.fileno(), start, os.SEEK_HOLE)
                digest.update(b"%d" % start + os.pread(file.fileno(), end - start, start))
        except OSError as error:
            if error.errno != errno.ENXIO:
                raise
    return digest.hexdigest()


def describe(path):
    facts = os.lstat(path)
    xattrs = sorted((name, hashlib.md5(os.getxattr(path, name)).hexdigest())
                    for name in os.listxattr(path, follow_symlinks=False))
    content = (digest_of_extents(path) if stat.S_ISREG(facts.st_mode)
               else os.readlink(path) if stat.S_ISLNK(facts.st_mode) else None)
    print(ascii((path, facts.st_mode, facts.st_uid, facts.st_gid, facts.st_nlink, facts.st_size,
                 facts.st_blocks, facts.st_rdev, facts.st_mtime_ns, xattrs, content)))
    for name in os.listdir(path) if stat.S_ISDIR(facts.st_mode) else ():
        describe(f"{path}/{name}")


if __name__ == "__main__":
    os.makedirs("/srv/all", exist_ok=True)
    os.chdir("/srv/all")
    if sys.argv[1] == "make":
        make()
    for top in ".", "/etc", "/tmp":
        describe(top)
