# `timeout 10 ls` in a script writes from a background group; shells and sudo move the foreground,
# and Ctrl-C and Ctrl-Z reach the job in front.
import os
import pty
import signal
import termios

from probe import say


def job(work, front=False, key=b""):
    """Runs `work` in a group of its own below a session's leader. How did it end or stop?"""
    told, tell = os.pipe()
    leader, terminal = pty.fork()
    if leader == 0:
        pid = os.fork()
        if pid == 0:
            signal.signal(signal.SIGINT, signal.SIG_DFL)
            os.setpgid(0, 0)
            if front:
                take_front()
            os.write(tell, b".")
            work()
            os._exit(0)
        status = os.waitpid(pid, os.WUNTRACED)[1]
        number = os.WSTOPSIG(status) if os.WIFSTOPPED(status) else os.WTERMSIG(status)
        os.write(tell, signal.Signals(number).name.encode() if number else b"ended")
        os._exit(0)
    os.read(told, 1)
    os.write(terminal, key)
    result = os.read(told, 20).decode()
    os.waitpid(leader, 0)
    os.close(terminal)
    return result


def take_front():
    before = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTTOU, signal.SIGUSR1])
    os.tcsetpgrp(0, os.getpgrp())
    signal.pthread_sigmask(signal.SIG_SETMASK, before)


def write_under_tostop():
    modes = termios.tcgetattr(0)
    modes[3] |= termios.TOSTOP
    signal.signal(signal.SIGTTOU, signal.SIG_IGN)
    termios.tcsetattr(0, termios.TCSANOW, modes)
    signal.signal(signal.SIGTTOU, signal.SIG_DFL)
    os.write(1, b"x")


say("writes from behind", lambda: job(lambda: os.write(1, b"x")))
say("reads from behind", lambda: job(lambda: os.read(0, 1), key=b"typed\r"))
say("sets modes from behind", lambda: job(lambda: termios.tcsetattr(0, 0, termios.tcgetattr(0))))
say("writes under `stty tostop`", lambda: job(write_under_tostop))
say("takes the front", lambda: job(lambda: os.tcsetpgrp(0, os.getpgrp())))
say("takes it with SIGTTOU blocked", lambda: job(take_front))
say("Ctrl-C", lambda: job(signal.pause, True, b"\x03"))
say("Ctrl-Z", lambda: job(signal.pause, True, b"\x1a"))
