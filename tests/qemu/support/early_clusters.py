"""Stopped clusters of releases 0.1 and 0.2, written by their own commands from the git history.

compat.py uses them where ../shared/compat has no stored ones. They have the same content."""

import contextlib
import os
import tempfile

import earlier_releases
from lab import Cluster

FIRST, SECOND = "5ee5d5a", "737a081"
PASSPHRASE = "open sesame 4711"
NODES = {"one": 1, "three": 3}

LAB = r"""
import _thread, time
class Account:
    def __init__(self):
        self.balance = 41
    def deposit(self, amount):
        self.balance += amount
        return self.balance

class Lab:
    pass

lab = root.lab = Lab()
lab.numbers, lab.text = list(range(1000)), "gr\u00fcn \u2603"
lab.nested = {"a": [1, 2.5, None, True], "b": b"\x00\xff"}
lab.account, lab.ticks = Account(), 0
def tick():
    while True:
        root.lab.ticks += 1
        time.sleep_ms(100)

_thread.start_new_thread(tick, ())
"""
SITE = {"hello.txt": "Grüße\n", "tool.py": "def double(number):\n    return 2 * number\n"}
PLANT = """
from control import modbus_server, task
image = modbus_server(502)
image.registers[7] = 4711
@task(100)
def scan(t):
    image.outputs[0] = image.registers[7]
"""


def fill(cluster, commit, nodes, scratch):
    cluster.execute(LAB)
    if commit != FIRST:
        for name, text in SITE.items():
            with open(os.path.join(scratch, name), "w", encoding="utf-8") as file:
                file.write(text)
            cluster.command("put", file.name, "--to", "site/")
        if nodes > 1:
            cluster.execute(PLANT, "plant")
    if nodes > 1:  # a node that joins again needs a checkpoint
        follower = cluster.wait_host() % nodes + 1
        cluster.kill(follower)
        cluster.lose_disk(follower)
        cluster.start_node(follower)
        cluster.wait_ok()


@contextlib.contextmanager
def filled(commit, name):
    """A running cluster in a directory `name`, which is a key of NODES."""
    kernel = earlier_releases.built(commit, "kernel.elf")
    with tempfile.TemporaryDirectory(prefix="eidolon-") as scratch:
        cluster = Cluster(os.path.join(scratch, name), {"EIDOLON_KERNEL": kernel})
        cluster.program = earlier_releases.built(commit, "eidolon")
        cluster.command("create", "--nodes", NODES[name], "--world-memory", 32, "--memory", 192,
                        "--disk", 128)
        try:
            cluster.start()
            cluster.wait_ok()
            fill(cluster, commit, NODES[name], scratch)
            yield cluster
        finally:
            cluster.stop()


def write_archive(commit, name, path):
    """A .tar.zst with the directory `name`."""
    with filled(commit, name) as cluster:
        cluster.stop()
        earlier_releases.run("tar", "--zstd", "--sparse", "-cf", path,
                             "-C", os.path.dirname(cluster.directory), name)


def write_backup(path):
    """The file that ../shared/compat calls three.save."""
    with filled(SECOND, "three") as cluster, tempfile.NamedTemporaryFile("w") as passphrase:
        print(PASSPHRASE, file=passphrase, flush=True)
        cluster.command("backup", path, "--passphrase-file", passphrase.name)


def write(commit, name, path):
    """The file that ../shared/compat calls NAME.zst."""
    if name.endswith(".tar"):
        write_archive(commit, name.removesuffix(".tar"), path)
    else:
        earlier_releases.run("zstd", earlier_releases.built(commit, name), "-o", path)
