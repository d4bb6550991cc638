# `tty`, `ps`, screen and Python's pty.spawn need a terminal's name, its modes and its end. sshd and
# telnetd use its packet mode.
# Inspired by google/gvisor #13535, #9335, #9333.
import fcntl
import os
import pty
import select
import struct
import termios
import tty

from probe import say, wait_for


def read(end):
    return os.read(end, 100) if wait_for(end, select.POLLIN) else "nothing"


def typed(keys, prepare=lambda slave: None):
    master, slave = os.openpty()
    prepare(slave)
    os.write(master, keys)
    return read(slave)


def in_a_session():
    pid, master = pty.fork()
    if pid == 0:
        number = int(open("/proc/self/stat").read().rsplit(")", 1)[1].split()[4])
        named = os.ttyname(0).startswith("/dev/pts/")
        os.write(1, b"%d %d" % (named, number == os.fstat(0).st_rdev))
        os._exit(0)
    os.waitpid(pid, 0)
    print("name, and number in stat:", read(master))
    return read(master)


def packets():
    master, slave = os.openpty()
    fcntl.ioctl(master, termios.TIOCPKT, struct.pack("i", 1))
    os.write(slave, b"ab")
    first = read(master)
    termios.tcflush(slave, termios.TCIFLUSH)
    return first, read(master)


say("behind its end", in_a_session)
say("raw", lambda: typed(b"\x03", tty.setraw))
say("erased", lambda: typed(b"one twx\x7fo three\x17\r"))
say("Ctrl-D", lambda: typed(b"\x04"))
say("packets", packets)
