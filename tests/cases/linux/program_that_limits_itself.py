# Lepton, vsftpd, OpenSSH and Elasticsearch give up system calls that they do not need (seccomp);
# some do not start if they cannot.
import ctypes
import errno
import struct

from probe import say

libc = ctypes.CDLL(None, use_errno=True)


def call(*words):
    if libc.syscall(*[ctypes.c_long(x) if isinstance(x, int) else x for x in words]) < 0:
        raise OSError(ctypes.get_errno(), "")
    return "done"


# The call's number; getppid gets EDOM; all others pass.
rules = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in [
    (0x20, 0, 0, 0), (0x15, 0, 1, 110), (6, 0, 0, 0x50000 | errno.EDOM), (6, 0, 0, 0x7fff0000)]))
say("no new privileges", lambda: call(157, 38, 1, 0, 0, 0))
say("PR_GET_SECCOMP", lambda: call(157, 21, 0, 0, 0, 0))
say("filter", lambda: call(157, 22, 2, struct.pack("HP", 4, ctypes.addressof(rules)), 0, 0))
say("getppid", lambda: call(110))
