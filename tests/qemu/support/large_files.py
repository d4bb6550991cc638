"""Files in a world in which every page is unique, written and verified by the world's Python."""

from lab import wait_until

SECONDS_PER_MIB = 3  # at most, for emulated nodes on a busy machine
CONTENT = """
def mebibyte(path, number):
    return b"".join((b"%24s%8d" % (path.encode()[-24:], page)) * 128
                    for page in range(256 * number, 256 * number + 256))
"""


def patience_s(mib):
    return 120 + SECONDS_PER_MIB * mib


def write(cluster, path, mib):
    cluster.execute(CONTENT + f"""
with open({path!r}, "wb") as file:
    for number in range({mib}):
        _ = file.write(mebibyte({path!r}, number))
""", timeout_s=patience_s(mib))


def verify(cluster, path, mib, step=1):
    """Compares the file's length, and one MiB in `step`."""
    cluster.execute(CONTENT + f"""
with open({path!r}, "rb") as file:
    assert file.seek(0, 2) == {mib} << 20, "the length differs"
    for number in range(0, {mib}, {step}):
        _ = file.seek(number << 20)
        assert file.read(1 << 20) == mebibyte({path!r}, number), f"MiB {{number}} differs"
""", timeout_s=patience_s(mib))


def keep(cluster, name):
    """Takes a restore point, and waits until every disk has it."""
    cluster.command("history", "keep", name)
    nodes = ",".join(str(node["id"]) for node in cluster.status()["nodes"])
    wait_until(lambda: f"nodes {nodes} name {name}\n" in cluster.command(
        "node", "manage", 1, "moments"), f"all nodes have {name}")
