"""Moments of a Linux system of 500 MB on three nodes: what one costs clients and disks, and how
long the ways back take."""
import os
import subprocess
import tempfile
import time

from instruments import Metrics, load, manage, percentile, started_cluster  # first: for the others
import debian_system
from lab import ROOT, wait_until
from load import LatencyClient

SYSTEM_MB, QUICK_MB = 200, 50
PAGES = 1000
ECHO_PORT = 8007
CHANGE = f"dd if=/usr/share/data/{{}} of=/srv/changed bs=4096 count={PAGES} conv=notrunc"


def write_system(folder, megabytes):
    """BusyBox, and files that cannot be packed."""
    subprocess.run(["tar", "-xf", f"{ROOT}/build/small.tar", "-C", folder], check=True)
    os.mkdir(f"{folder}/usr/share/data")
    for number in range(megabytes // 5):
        with open(f"{folder}/usr/share/data/{number}", "wb") as file:
            file.write(os.urandom(5_000_000))


def timed(cluster, *words):
    began = time.monotonic_ns()
    cluster.command(*words, timeout_s=900)
    return time.monotonic_ns() - began


def shell(cluster, line):
    return cluster.command("shell", "--", "sh", "-c", line)


def stored(cluster):
    return sum(Metrics(cluster, node).values["disk_store_bytes"] for node in cluster.nodes)


def keep(cluster, name):
    """How long it took until most nodes had it; returns when all have."""
    took = timed(cluster, "history", "keep", name)
    wait_until(lambda: cluster.moments()[-1]["disks"] == len(cluster.nodes), "all disks have it")
    return took


def make_checkpoints(cluster):
    """What nodes do now and then anyway."""
    line = f"keep-checkpoint {cluster.node(cluster.host())['worlds'][0]['committed']}"
    wait_until(lambda: all([manage(cluster, node, line)[0].startswith("kept 1")
                            for node in cluster.nodes]), "all have a checkpoint")
    for node in cluster.nodes:
        manage(cluster, node, "keep-checkpoint none")


def measure_keeping(results, cluster, turns):
    cluster.command("shell", "--session", "echo", "--", "nc", "-ll", "-p", ECHO_PORT, "-e", "cat")
    wait_until(lambda: debian_system.listens(cluster, ECHO_PORT), "the echo listens")
    client = LatencyClient(cluster.address(ECHO_PORT))
    took, written, usual, worst, worst_without = [], [], [], [], []
    for turn in range(turns):
        shell(cluster, CHANGE.format(turn))
        before = stored(cluster)
        client.mark()
        took.append(keep(cluster, f"turn{turn}"))
        worst.append(max(client.mark()))
        written.append((stored(cluster) - before) / len(cluster.nodes) / 4096)
        time.sleep(took[-1] / 1e9)
        usual += client.mark()
        shell(cluster, CHANGE.format(turns + turn))
        client.mark()
        make_checkpoints(cluster)
        worst_without.append(max(client.mark()))
    client.stop()
    results.add(f"moments: keep, {PAGES} pages changed", turns, percentile(took, 50), max(took),
                note=f"load {load():.1f}")
    results.add("moments: a client's longest answer meanwhile", turns, percentile(worst, 50),
                max(worst), reference=percentile(worst_without, 50),
                formula="the same during a plain checkpoint",
                note=f"between them {percentile(usual, 50) / 1e6:.1f} ms, "
                     f"at most {max(usual) / 1e6:.0f}")
    results.add("moments: blocks that a node writes to its store for it", turns,
                percentile(written, 50), max(written), unit="blocks")


def measure_rewinding(results, cluster, turns):
    took, answered, written = [], [], []
    for turn in range(turns):
        keep(cluster, f"before{turn}")
        then = shell(cluster, "md5sum /srv/changed")
        shell(cluster, CHANGE.format(turns + turn))
        before, began = stored(cluster), time.monotonic_ns()
        took.append(timed(cluster, "rewind", f"before{turn}", "--yes"))
        shell(cluster, "true")
        answered.append(time.monotonic_ns() - began)
        assert shell(cluster, "md5sum /srv/changed") == then
        cluster.wait_equal_digests()
        written.append((stored(cluster) - before) / len(cluster.nodes) / 4096)
    results.add(f"moments: rewind, {PAGES} pages changed", turns, percentile(took, 50), max(took),
                note=f"load {load():.1f}")
    results.add("moments: ... until a shell has answered", turns, percentile(answered, 50),
                max(answered))
    results.add("moments: ... blocks that a node writes, with the present", turns,
                percentile(written, 50), max(written), unit="blocks")


def measure_moments(results, quick):
    megabytes, turns = (QUICK_MB, 2) if quick else (SYSTEM_MB, 3)
    with tempfile.TemporaryDirectory() as folder:
        write_system(folder, megabytes)
        with started_cluster(3, system=folder) as cluster:
            measure_keeping(results, cluster, turns)
            measure_rewinding(results, cluster, turns)
            took = timed(cluster, "get", "/srv/changed", "--at", "last", "--to", "/srv/earlier")
            results.add(f"moments: get --at, of a system of {megabytes} MB", 1, took,
                        note=f"load {load():.1f}")
