# strace, gdb and py-spy attach to a program, stop it at its system calls and step through it.
import ctypes
import os
import signal
import time

from probe import say

libc = ctypes.CDLL(None, use_errno=True)
STEP, ATTACH, SYSCALL, OPTIONS, SEIZE, INTERRUPT = 9, 16, 24, 0x4200, 0x4206, 0x4207


def ptrace(request, pid, data=0):
    if libc.syscall(*map(ctypes.c_long, (101, request, pid, 0, data))) < 0:
        raise OSError(ctypes.get_errno(), "")


def traced(*steps):
    pid = os.fork()
    while pid == 0:
        time.sleep(0.02)
    try:
        for request, data, stops in steps:
            ptrace(request, pid, data)
            seen = hex(os.waitpid(pid, 0)[1]) if stops else None
        return seen
    finally:
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)


say("attach", lambda: traced((ATTACH, 0, True)))
say("seize", lambda: traced((SEIZE, 0, False), (INTERRUPT, 0, True)))
say("stop at a call", lambda: traced((ATTACH, 0, True), (OPTIONS, 1, False), (SYSCALL, 0, True)))
say("one step", lambda: traced((ATTACH, 0, True), (STEP, 0, True)))
