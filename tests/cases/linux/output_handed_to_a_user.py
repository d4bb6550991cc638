# Entry scripts give their output to the server's user (`chown --dereference USER /proc/$$/fd/1`)
# and end with `exec gosu USER nginx`, or setpriv or su. The server then opens /dev/stdout.
# Inspired by moby/moby #6880.
import os

from probe import say


def as_user(looks):
    child = os.fork()
    if child == 0:
        os.dup2(writer, 1)
        if looks:
            os.listdir("/proc/self/fd")
        os.setuid(3000)
        os.execvp("sh", ["sh", "-c", "exec 2>/dev/null; echo x >/dev/stdout"])
    return "opens" if os.waitpid(child, 0)[1] == 0 else "is refused"


reader, writer = os.pipe()
say("root's pipe", lambda: as_user(False))
say("chown by its link", lambda: os.chown(f"/proc/self/fd/{writer}", 3000, -1))
say("the user's pipe", lambda: as_user(False))
say("... if the process has looked into /proc as root", lambda: as_user(True))
