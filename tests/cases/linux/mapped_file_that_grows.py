# LMDB and Berkeley DB (rpm) map far more than their file has, and let it grow and shrink beneath.
# Inspired by microsoft/WSL #3451, #902.
import ctypes
import os
import signal
import tempfile

from probe import say

libc = ctypes.CDLL(None, use_errno=True)
libc.mmap.restype = ctypes.c_long
libc.mmap.argtypes = [ctypes.c_long] * 6


def touched(address):
    child = os.fork()
    if child == 0:
        ctypes.string_at(address, 1)
        os._exit(0)
    status = os.waitpid(child, 0)[1]
    return signal.Signals(os.WTERMSIG(status)).name if status else "readable"


with tempfile.TemporaryFile() as file:
    number = file.fileno()
    at = libc.mmap(0, 64 << 30, 3, 1, number, 0)
    say("64 GiB of an empty file", lambda: at > 0)
    say("behind its end", lambda: touched(at))
    os.pwrite(number, b"first", 0)
    os.pwrite(number, b"far", 5 << 30)
    say("what was written", lambda: (ctypes.string_at(at, 5), ctypes.string_at(at + (5 << 30), 3)))
    os.utime(number, (1000, 1000))
    ctypes.memmove(at + 8192, b"mapped", 6)
    libc.msync(ctypes.c_long(at), ctypes.c_long(16384), 4)
    say("what was stored", lambda: os.pread(number, 6, 8192))
    os.ftruncate(number, 2)
    say("cut", lambda: (ctypes.string_at(at, 5), touched(at + 8192)))
    os.ftruncate(number, 16384)
    say("grown again", lambda: ctypes.string_at(at + 8192, 6))
