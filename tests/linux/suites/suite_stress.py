"""stress-ng with --verify: a few operations of each stressor. A unit is a stressor."""

import re
import tarfile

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
# Those that fill files or memory take much more by themselves.
SIZED = """copy-file fallocate fiemap hdd iomix memfd mmap mremap msync readahead revio shm shm-sysv
    sync-file vm vm-rw""".split()
OPERATIONS = 20


class Suite(Base):
    PACKAGES = ("stress-ng", "acl", "attr", "libcap2-bin", "mount")
    LIMIT_S = 120

    def units(self):
        with tarfile.open(self.archives()[0]) as system:
            program = system.extractfile("./usr/bin/stress-ng").read()
        return sorted({name.decode() for name in re.findall(rb"\0([-a-z0-9]+)-ops(?=\0)", program)})

    def script(self, unit, tests=None):
        guard = "" if unit in HARMLESS else "grep -q '(eidolon)' /proc/version || exit 0\n"
        size = f" --{unit}-bytes 4m" if unit in SIZED else ""
        return (f"{guard}cd /tmp; stress-ng --verify --timeout 2 --{unit} 1 "
                f"--{unit}-ops {OPERATIONS}{size}; echo \"status $?\"")

    def results(self, unit, output):
        status = re.search(r"^status (\d+)$", output, re.M)
        if status is None:
            return {}
        said = re.findall(r"^stress-ng: (\w+): +\[\d+\] (.*)", output, re.M)
        wrong = [text for kind, text in said if kind in ("fail", "error")]
        skipped = [text for _, text in said if re.search("skip|not implemented|disabled", text)]
        if status[1] in ("0", "3", "4") and skipped and not wrong:
            return {"verify": Result("skipped", skipped[0][:200])}
        if status[1] != "0" or wrong:
            return {"verify": Result("failed", (wrong + [status[0]])[0][:200])}
        return {"verify": Result("passed")}
