# `mv`, package managers and editors put a file in its place at one stroke.
# Inspired by microsoft/WSL #3028, google/gvisor #7895.
import ctypes
import os
import tempfile

from probe import say

libc = ctypes.CDLL(None, use_errno=True)


def rename(old, new, flags):
    if libc.syscall(316, -100, old.encode(), -100, new.encode(), flags) != 0:
        raise OSError(ctypes.get_errno(), "")
    return "done"


def without_a_name():
    number = os.open(".", os.O_TMPFILE | os.O_WRONLY, 0o640)
    os.write(number, b"whole")
    os.link(f"/proc/self/fd/{number}", "named", src_dir_fd=number, follow_symlinks=True)
    return open("named").read(), oct(os.stat("named").st_mode), os.stat("named").st_nlink


def folder_in_use():
    with open("folder/inner", "w") as file:
        os.rename("folder", "moved")
        return os.readlink(f"/proc/self/fd/{file.fileno()}").endswith("/moved/inner")


with tempfile.TemporaryDirectory() as top:
    os.chdir(top)
    os.umask(0o022)
    for name in "a", "b":
        open(name, "w").write(name)
    os.mkdir("folder")
    say("to a folder that is not there", lambda: rename("a", "missing/", 0))
    say("NOREPLACE", lambda: rename("a", "b", 1))
    say("EXCHANGE", lambda: (rename("a", "b", 2), open("a").read()))
    say("into itself", lambda: rename("folder", "folder/below", 0))
    say("O_TMPFILE", without_a_name)
    say("a folder with an open file", folder_in_use)
