#!/usr/bin/env python3
"""Counts the processor time of a process with all its descendants, daemons included.

Linux adds a process's time to that of whoever waits for it, and for a daemon that is init. So a
reaper takes init's place: a parent that only waits. Orphans never stay zombies under it, and the
measured process still gets the status of its own children.

    tests/runners/reaper.py COMMAND...    runs it under a reaper; wait4 then gives the whole time
"""

import collections
import contextlib
import ctypes
import os
import signal
import sys

PR_SET_CHILD_SUBREAPER = 36
SI_KERNEL = 0x80
ENDING_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def continue_under_reaper() -> None:
    """Returns in a child. The calling process becomes its reaper: it passes the ending signals on,
    and exits with the child's status as a shell reports it."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "prctl(PR_SET_CHILD_SUBREAPER)")
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, [*ENDING_SIGNALS, signal.SIGCHLD])
    child = os.fork()
    if child == 0:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
        return
    status = None
    while status is None:
        received = signal.sigwaitinfo([*ENDING_SIGNALS, signal.SIGCHLD])
        # A terminal's signal has no sender, and has reached the child, too.
        if received.si_signo != signal.SIGCHLD and received.si_code != SI_KERNEL:
            os.kill(child, received.si_signo)
        with contextlib.suppress(ChildProcessError):
            while (ended := os.waitpid(-1, os.WNOHANG))[0] != 0:
                if ended[0] == child:
                    status = os.waitstatus_to_exitcode(ended[1])
    os._exit(status if status >= 0 else 128 - status)


def processor_seconds(root: int) -> float:
    """Of this process and all its descendants so far, running or ended."""
    ticks, children = {}, collections.defaultdict(list)
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/stat", "rb", buffering=0) as file:
            fields = file.read(1024).rpartition(b")")[2].split()
            children[int(fields[1])].append(pid)
            ticks[pid] = sum(map(int, fields[11:15]))  # utime, stime, cutime, cstime
    tree = [root]
    for pid in tree:
        tree += children.pop(pid, [])
    return sum(ticks.get(pid, 0) for pid in tree) / os.sysconf("SC_CLK_TCK")


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    continue_under_reaper()
    for ignored_by_python in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored_by_python, signal.SIG_DFL)
    os.execvp(sys.argv[1], sys.argv[1:])
