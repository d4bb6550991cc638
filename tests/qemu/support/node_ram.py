"""The RAM of QEMU nodes as files, and a page of the world in which a test can flip a bit."""

import os

from lab import altered_hardware

PAGE = 4096
MARK = bytes(at * at * 7 % 251 for at in range(32))
# The page stays clean, since Python keeps its own data elsewhere.
OPEN_ACCOUNT = """
import mmap, time
account = mmap.mmap(-1, 4096, mmap.MAP_PRIVATE)
for at in range(32):
    account[at] = at * at * 7 % 251
time.sleep(3)
"""


def in_files(directory):
    """The environment for nodes whose RAM is DIRECTORY/ramN."""
    return altered_hardware((
        r"(?s)(-node(\d)\n.*-M\nq35)(.*\n-m\n(\d+))",
        r"\1,memory-backend=ram\3\n-object\n"
        rf"memory-backend-file,id=ram,share=on,size=\4M,mem-path={directory}/ram\2"))


def open_account(cluster):
    """Its page is clean afterwards, and in the checkpoint."""
    cluster.execute(OPEN_ACCOUNT, session="bank")
    cluster.command("history", "keep", "opened")


def flip_balance(directory, node):
    """From 0 to 1. Any further pages with the mark are freed shadows."""
    with open(f"{directory}/ram{node}", "r+b") as ram:
        pages = [at for at in range(0, os.path.getsize(ram.name), PAGE)
                 if os.pread(ram.fileno(), len(MARK), at) == MARK]
        assert pages, "the account is not in this node's RAM"
        for at in pages:
            os.pwrite(ram.fileno(), b"\1", at + 100)


def visit(cluster):
    """Writes elsewhere in the page. Returns the balance and the number of visits."""
    source = "account[2000] += 1; print(account[100], account[2000])"
    return tuple(map(int, cluster.execute(source, session="bank").split()))
