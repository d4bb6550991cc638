"""stress-ng with --verify: each stressor for a second, or 100 operations if that is less.

A unit has all stressors that begin with one letter."""

import re
import string

from suite import NodeBase, Result, sections

# By themselves these take much more.
FILLING = """fallocate fiemap hdd iomix memrate mmap mremap msync readahead revio shm shm-sysv
    sync-file vm vm-rw""".split()
SORTING = """bsearch heapsort hsearch judy list lsearch mergesort qsort radixsort shellsort skiplist
    tree tsearch""".split()
SIZES = {"copy-file": "bytes 128m", "chdir": "dirs 64", "stream": "l3-size 1m", "memfd": "fds 8",
         **dict.fromkeys(FILLING, "bytes 4m"), **dict.fromkeys(SORTING, "size 1024")}
# stress_missing has the reasons.
LEFT_OUT = """far-branch forkheavy icmp-flood inode-flags rawpkt rawsock rawudp resources sockdiag
    tmpfs tun udp-flood""".split()
REFUSE_ROOT = ("exec", "spawn")
SKIPS = re.compile("skipp(ed|ing.* stress)|not implemented")
NO_OPERATION = "metrc: [^ ]+ [^ ]+ +0 "
OPERATIONS = 100
SLOW_S = 300  # for a stressor that has not finished one operation in a second
# Seconds and operations of the first try, where they differ. vm-segv fails if it is cut short, and
# fpunch always sleeps until its timeout.
FIRST_TRIES = {"vm-segv": (SLOW_S, 5), "fpunch": (10, OPERATIONS)}
LIMIT_S = 900  # ends a stressor that hangs; madvise reads /proc for minutes on a busy machine


def function():
    """For sh: `try NAME` runs a stressor."""
    sizes = "".join(f"{name}) size='--{name}-{size}';; " for name, size in SIZES.items())
    firsts = "".join(f"{name}) s={s} ops={ops};; " for name, (s, ops) in FIRST_TRIES.items())
    return f"""try() {{
    case $1 in {firsts}*) s=1 ops={OPERATIONS};; esac
    case $1 in {sizes}*) size=;; esac
    case $1 in {"|".join(REFUSE_ROOT)}) as='setpriv --reuid=65534';; *) as=;; esac
    echo "begins $1"
    case $1 in {"|".join(LEFT_OUT)}) return;; esac
    for limit in "$s --$1-ops $ops" "{SLOW_S} --$1-ops 1"; do
        timeout -s KILL {LIMIT_S} $as stress-ng --verify --metrics-brief --$1 1 $size \\
            --timeout $limit >output 2>&1
        status=$?
        [ $status = 0 ] && grep -Eq '{NO_OPERATION}' output && ! grep -q fail: output || break
    done
    cat output; printf '\\nstatus %d\\n' $status
}}
"""


def result_of(name, output, status):
    if status is None:
        return Result("skipped", "not run") if name in LEFT_OUT else Result("failed", "no end")
    lines = re.findall(r"^stress-ng: (\w+): +\[\d+\] (.*)", output, re.M)
    errors = [text for kind, text in lines if kind in ("fail", "error")]
    skips = [text for _, text in lines if SKIPS.search(text)]
    skips += ["it finished no operation"] if re.search(NO_OPERATION, output) else []
    if "fail" in dict(lines) or status not in ((0, 3, 4) if skips else (0,)):
        return Result("failed", [*errors, f"status {status}"][0][:200])
    return Result("skipped", skips[0][:200]) if skips else Result("passed")


class Suite(NodeBase):
    def units(self):
        return list(string.ascii_lowercase)

    def script(self, unit, tests=None):
        return (f"{function()}cd /tmp; for name in $(stress-ng --stressors); do\n"
                f"case $name in {unit}*) try $name;; esac; done; true")

    def results(self, unit, output):
        return {section[0]: result_of(*section) for section in sections(output)}
