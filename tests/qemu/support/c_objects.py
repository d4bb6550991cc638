"""Programs on libeidolon, compiled as docs/object-protocol.md says."""

import os
import shlex
import subprocess
import tempfile

from lab import OK, ROOT, wait_until

EXAMPLES = os.path.join(ROOT, "objects", "examples")
COUNTER, COUNTER2, CALLER = (f"{EXAMPLES}/{name}.c" for name in ("counter", "counter2", "caller"))
CALLS = os.path.join(ROOT, "tests", "programs", "object_calls.c")
SAVING_SERVER = os.path.join(ROOT, "tests", "programs", "saving_server.c")


def build(source, directory, prefix=os.path.join(ROOT, "build", "libeidolon")):
    """Returns the path of the static program."""
    flags = subprocess.check_output(
        ["pkg-config", "--cflags", "--libs", "eidolon"], text=True,
        env={**os.environ, "PKG_CONFIG_PATH": f"{prefix}/lib/pkgconfig"})
    program = os.path.join(directory, os.path.basename(source).removesuffix(".c"))
    subprocess.run(["gcc", "-O2", "-Wall", "-Wextra", "-Werror", "-static", "-s", source,
                    *shlex.split(flags), "-o", program], check=True)
    return program


def install(cluster, *sources):
    with tempfile.TemporaryDirectory(prefix="eidolon-") as directory:
        cluster.command("put", *(build(source, directory) for source in sources),
                        "--to", "/usr/local/bin/")


def serve(cluster, command, path, deadline_s=60, pause_s=0.5):
    """Starts `command path` in the background, and returns its process ID once `path` answers."""
    def answers():
        if cluster.try_command("call", path, "rpc.describe").returncode == OK:
            return True
        cluster.command("shell", "--", "sh", "-c", f"cat /tmp/server.log >&2; kill -0 {pid}")
        return False

    pid = cluster.command("shell", "--", "sh", "-c",
                          f"{command} {path} >>/tmp/server.log 2>&1 & echo $!")
    wait_until(answers, f"{path} answers", deadline_s, pause_s)
    return pid.strip()
