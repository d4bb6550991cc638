# `tail -F`, webpack's watcher and log shippers follow a file by inotify, through its rotation.
# Inspired by microsoft/WSL #3942, moby/moby #11705.
import ctypes
import os
import select
import struct
import tempfile

libc = ctypes.CDLL(None)
NAMES = {2: "modify", 4: "attrib", 8: "close_write", 0x40: "moved_from", 0x80: "moved_to",
         0x100: "create", 0x200: "delete", 0x400: "delete_self", 0x800: "move_self",
         0x8000: "ignored"}


def after(what, work):
    work()
    data, seen = os.read(watcher, 4096) if select.select([watcher], [], [], 0)[0] else b"", []
    while data:
        watch, mask, _, size = struct.unpack_from("iIII", data)
        name, data = data[16:16 + size].rstrip(b"\0").decode(), data[16 + size:]
        seen.append(f"{NAMES.get(mask, mask)} {name or '(file)'}")
    print(f"{what}: {sorted(set(seen))}")


with tempfile.TemporaryDirectory() as top:
    os.chdir(top)
    log, source = (os.open(name, os.O_RDWR | os.O_CREAT) for name in ("log", "source"))
    os.write(source, b"copied")
    watcher = libc.inotify_init()
    for path in b".", b"log":
        libc.inotify_add_watch(watcher, path, 0xfce)
    after("write", lambda: os.write(log, b"line\n"))
    after("read and list", lambda: (open("log").read(), os.listdir()))
    after("sendfile", lambda: os.sendfile(log, source, 0, 6))
    after("copy_file_range", lambda: os.copy_file_range(source, log, 6, 0))
    after("truncate", lambda: os.truncate("log", 0))
    after("rotate", lambda: os.rename("log", "log.1"))
    after("write to the old one", lambda: os.write(log, b"late\n"))
    after("close", lambda: os.close(log))
    after("remove", lambda: os.unlink("log.1"))
