"""Files in a world in which every page is unique, written and verified by the world's Python."""

from lab import wait_until

SECONDS_PER_MIB = 3  # at most, for emulated nodes on a busy machine
# Buffers are small and reused: whatever the program writes to is replicated, too.
CONTENT = """
from array import array
from random import Random

def pieces(path, mib, step=1):
    piece = bytearray(Random(path).randbytes(64 * 4096))
    words = memoryview(piece).cast("Q")
    for number in range(0, mib, step):
        for page in range(256 * number, 256 * number + 256, 64):
            words[::512] = words[511::512] = array("Q", range(page, page + 64))
            yield page * 4096, piece
"""


def patience_s(mib):
    return 120 + SECONDS_PER_MIB * mib


def write(cluster, path, mib):
    cluster.execute(CONTENT + f"""
with open({path!r}, "wb") as file:
    for _, piece in pieces({path!r}, {mib}):
        _ = file.write(piece)
""", timeout_s=patience_s(mib))


def verify(cluster, path, mib, step=1):
    """Compares the file's length, and one MiB in `step`."""
    cluster.execute(CONTENT + f"""
with open({path!r}, "rb") as file:
    assert file.seek(0, 2) == {mib} << 20, "the length differs"
    found = bytearray(64 * 4096)
    for offset, piece in pieces({path!r}, {mib}, {step}):
        _ = file.seek(offset)
        assert file.readinto(found) == len(piece) and found == piece, f"it differs at {{offset}}"
""", timeout_s=patience_s(mib))


def keep(cluster, name):
    """Takes a restore point, and waits until every disk has it."""
    cluster.command("history", "keep", name)
    nodes = ",".join(str(node["id"]) for node in cluster.status()["nodes"])
    wait_until(lambda: f"nodes {nodes} name {name}\n" in cluster.command(
        "node", "manage", 1, "moments"), f"all nodes have {name}")
