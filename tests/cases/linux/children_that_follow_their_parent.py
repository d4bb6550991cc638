# BitBake's workers end with their parent (PR_SET_PDEATHSIG); `tini -s` adopts orphans.
# Inspired by microsoft/WSL #1037.
import ctypes
import os
import signal
import threading
import time

from probe import DEADLINE_S, say

prctl = ctypes.CDLL(None).prctl


def end_of(pid):
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def follower(program=None):
    ready, tell = os.pipe()
    pid = os.fork()
    if pid == 0:
        prctl(1, signal.SIGTERM, 0, 0, 0)
        if program:
            os.execvp(program[0], program)
        os.close(tell)
        time.sleep(DEADLINE_S)
        os._exit(0)
    os.close(tell)
    os.read(ready, 1)
    return pid


def orphaned(program=None):
    told, tell = os.pipe()
    between = os.fork()
    if between == 0:
        os.write(tell, b"%d" % follower(program))
        os._exit(0)
    end_of(between)
    return end_of(int(os.read(told, 20)))


def of_a_thread():
    pids = []
    thread = threading.Thread(target=lambda: pids.append(follower()))
    thread.start()
    thread.join()
    return end_of(pids[0])


say("adopts", lambda: prctl(36, 1, 0, 0, 0))
say("an orphan ends by", orphaned)
say("after exec, too", lambda: orphaned(["sleep", str(DEADLINE_S)]))
say("when the thread that made it ends", of_a_thread)
