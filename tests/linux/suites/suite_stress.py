"""stress-ng with --verify: a few operations of each stressor.

A unit has all stressors that begin with one letter."""

import re
import string

from suite import Base, Result

# Only these ever run on Linux itself. The others act on the machine: its devices, clock, memory,
# scheduler, kernel or other processes. A world is a machine of its own, and gets all.
HARMLESS = """access aio aiol alarm atomic bad-altstack branch bsearch cap chdir chmod chown chroot
    close context copy-file cpu crypt dentry dir dirdeep dirmany dnotify dup dynlib epoll eventfd
    exit-group fallocate fault fcntl fifo filename flock fork fp fp-error fpunch fsize fstat full
    funccall funcret futex getdent getrandom goto hash hdd heapsort hsearch inotify itimer jpeg judy
    kcmp lease link list locka lockf lockofd longjmp lsearch matrix matrix-3d membarrier memcpy
    memfd mergesort mincore mknod mmap mprotect mq mremap msg msync munmap mutex nanosleep nop null
    open personality pidfd pipe poll pthread ptrace pty qsort radixsort readahead regs rename revio
    rlimit rotate seal seek sem sem-sysv sendfile session shellsort shm shm-sysv sigabrt sigchld
    sigfd sigfpe sigio signal signest sigpending sigpipe sigq sigrt sigsegv sigsuspend sigtrap
    skiplist sock sockfd sockpair splice str switch symlink sync-file tee timer timerfd touch tree
    tsearch udp urandom utime vecfp vecmath vecshuf vecwide vfork vm-rw vm-splice wait wcs xattr
    yield zero zlib zombie""".split()
# By themselves these take much more.
FILLING = """fallocate fiemap hdd iomix memrate mmap mremap msync readahead revio shm shm-sysv
    sync-file vm vm-rw""".split()
SORTING = """bsearch heapsort hsearch judy list lsearch mergesort qsort radixsort shellsort skiplist
    tree tsearch""".split()
SIZES = {"copy-file": "bytes 128m", "chdir": "dirs 64", "stream": "l3-size 1m", "memfd": "fds 8",
         **dict.fromkeys(FILLING, "bytes 4m"), **dict.fromkeys(SORTING, "size 1024")}
# They would keep the others waiting, or end them: stress_missing has the reasons.
LEFT_OUT = ("resources", "tmpfs", "vm-segv")
SKIPS = re.compile("skipp(ed|ing.* stressor)|not implemented")
OPERATIONS = 5
LIMIT_S = 300  # ends a stressor that hangs


def one_of(names):
    return "|".join(names)


def function():
    """For sh: `try NAME` runs a stressor, if it may run here."""
    sizes = "".join(f"{name}) size='--{name}-{size}';; " for name, size in SIZES.items())
    return f"""try() {{
    case $1 in {one_of(HARMLESS)}) ;; *) grep -q '(eidolon)' /proc/version || return;; esac
    case $1 in {sizes}*) size=;; esac
    echo; echo "begins $1"
    case $1 in {one_of(LEFT_OUT)}) return;; esac
    timeout -s KILL {LIMIT_S} stress-ng --verify --timeout 1 --$1 1 --$1-ops {OPERATIONS} $size
    echo "status $?"
}}
"""


def result_of(output):
    status = re.search(r"status (\d+)$", output, re.M)
    if status is None:
        return Result("failed", "it did not come to an end")
    said = re.findall(r"^stress-ng: (\w+): +\[\d+\] (.*)", output, re.M)
    wrong = [text for kind, text in said if kind in ("fail", "error")]
    skipped = [text for _, text in said if SKIPS.search(text)]
    if status[1] in ("0", "3", "4") and skipped:
        return Result("skipped", skipped[0][:200])
    if status[1] != "0" or "fail" in dict(said):
        return Result("failed", (wrong + [status[0]])[0][:200])
    return Result("passed")


class Suite(Base):
    PACKAGES = ("stress-ng", "acl", "attr", "libcap2-bin", "mount")  # the others for --script
    LIMIT_S = 3600

    def units(self):
        return list(string.ascii_lowercase)

    def script(self, unit, tests=None):
        return (f"{function()}cd /tmp; for name in $(stress-ng --stressors); do\n"
                f"case $name in {one_of(tests or [unit + '*'])}) try $name;; esac; done; true")

    def results(self, unit, output):
        parts = re.split(r"^begins (\S+)\n", output, flags=re.M)
        return {name: result_of(said) for name, said in zip(parts[1::2], parts[2::2])}
