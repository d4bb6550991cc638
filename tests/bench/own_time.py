"""Where native nodes spend their processor time, by `perf`: which of it hardware would need too."""

import bisect
import collections
import contextlib
import functools
import glob
import itertools
import os
import re
import shutil
import signal
import subprocess
import time

from lab import ROOT, wait_until

HERTZ = 1000
FUNCTION_BYTES_MAX = 1 << 20  # a longer gap follows a symbol of the linker's
NODE, LAYER, PROGRAMS, STAND_INS = "node", "Linux layer", "programs", "stand-ins"
OWN_PARTS = (NODE, LAYER, PROGRAMS)


def symbols(*files):
    """The address and name of each function."""
    table = subprocess.check_output(["nm", *files], text=True, stderr=subprocess.DEVNULL)
    return sorted((int(at, 16), name) for at, name in re.findall(r"(\w+) [tTW] (.*)", table))


@functools.cache
def functions():
    """The address, end, part and name of each function of a native node and the Linux layer."""
    stand_ins = glob.glob(f"{ROOT}/build/host/tests/native/**/*.o", recursive=True)
    theirs = {name for _, name in symbols(*stand_ins)}
    table = []
    for program, part in ("native-node", NODE), ("linux.elf", LAYER):
        table += [(start, end, STAND_INS if part == NODE and name in theirs else part, name)
                  for (start, name), (end, _) in itertools.pairwise(
                      symbols(f"{ROOT}/build/{program}"))
                  if end - start <= FUNCTION_BYTES_MAX]
    return sorted(table)


def place_of(address):
    """The part and the function. The host's kernel stands in for hardware, too."""
    start, end, *place = functions()[bisect.bisect(functions(), (address + 1,)) - 1]
    if start <= address < end:
        return tuple(place)
    return (STAND_INS, "the host's Linux") if address >> 63 else (PROGRAMS, "")


def processes(pid):
    """It and all its descendants."""
    with open(f"/proc/{pid}/task/{pid}/children") as file:
        return [pid, *(one for child in file.read().split() for one in processes(int(child)))]


def processor_s(pids):
    """Of these processes and their living descendants, such as a native node's carriers."""
    seconds = 0
    for pid in pids:
        with (contextlib.suppress(OSError),  # it has ended
              open(f"/proc/{pid}/task/{pid}/children") as file):
            seconds += time.clock_gettime(~pid << 3 | 2)  # Linux's clock of a process
            seconds += processor_s(map(int, file.read().split()))
    return seconds


def is_available():
    return bool(shutil.which("perf")) and subprocess.run(
        ["perf", "stat", "-e", "cpu-clock:k", "true"], capture_output=True).returncode == 0


@contextlib.contextmanager
def sampled(cluster):
    """Yields a Counter, which afterwards has the seconds by (node, part, function)."""
    nodes = {one: node for node, pid in cluster.pids().items() for one in processes(pid)}
    path, seconds = os.path.join(cluster.parent, "perf.data"), collections.Counter()
    command = ["perf", "record", "-q", "-N", "-B", "--synth=no", "-e", "cpu-clock", "-F",
               str(HERTZ), "-o", path, "-p", ",".join(map(str, nodes))]
    with subprocess.Popen(command) as perf:
        try:
            wait_until(lambda: os.path.exists(path) and os.path.getsize(path), "perf records")
            yield seconds
        finally:
            perf.send_signal(signal.SIGINT)
    samples = subprocess.check_output(["perf", "script", "-i", path, "-Fpid,ip"], text=True)
    os.remove(path)
    for pid, address in map(str.split, samples.splitlines()):
        seconds[nodes[int(pid)], *place_of(int(address, 16))] += 1 / HERTZ


def by_part(seconds, node):
    return {part: sum(value for key, value in seconds.items() if key[:2] == (node, part))
            for part in (*OWN_PARTS, STAND_INS)}
