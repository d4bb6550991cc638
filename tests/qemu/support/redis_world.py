"""This machine's Redis in a world with the small root file system."""

import os
import shutil
import tempfile

import system_files

PORT = 6379
START = """
/redis/ld-linux-x86-64.so.2 --library-path /redis /redis/redis-server --protected-mode no \
    --save '' >/redis.log 2>&1 &
until grep -qs 'eady to accept' /redis.log; do sleep 0.1; done
"""


def launch(command):
    """`command` takes a verb and the words after DIR."""
    with tempfile.TemporaryDirectory(prefix="eidolon-") as folder:
        # The server is this program under another name.
        for path, source in system_files.programs("/usr/bin/redis-check-rdb").items():
            name = os.path.basename(path).replace("check-rdb", "server")
            shutil.copy(source, os.path.join(folder, name))
        command("put", folder, "--to", "/redis")
    command("shell", "--", "sh", "-c", START)


def start(cluster):
    """Returns its address on this machine."""
    launch(cluster.command)
    return cluster.forward(PORT)
