"""Linux's selftests (tools/testing/selftests), from Debian's linux-source package.

A unit is a directory. A test is a program, judged by its exit status, or a case that it reports,
as PROGRAM.CASE. The programs are built here by their own Makefiles, and run only in a world."""

import fcntl
import hashlib
import os
import re
import subprocess
import tarfile
import tempfile

import debian_system
import sources
from suite import NodeBase, Result, sections

PACKAGE = "linux-source-6.1"  # the version that uname reports
SELFTESTS = "tools/testing/selftests"
# Those that test the system call interface. Left out are the tests of drivers, modules, 32-bit
# code, user namespaces, huge pages, setting the clock, latency, networks other than loopback, and
# of calls that docs/compatibility.md lists as absent. So are pidfd_test, which forks 32,768 times,
# and test_unix_oob, which hangs on a current Linux, too.
PROGRAMS = {
    "cgroup": "test_core test_freezer test_kill",
    "clone3": "clone3 clone3_clear_sighand",
    "core": "close_range_test",
    "exec": """execveat non-regular null-argv recursion-depth load_address.0x1000
        load_address.0x200000 load_address.static.0x200000""",
    "filesystems/epoll": "epoll_wakeup_test",
    "futex/functional": """futex_requeue futex_requeue_pi_mismatched_ops futex_wait
        futex_wait_private_mapped_file futex_wait_timeout futex_wait_uninitialized_heap
        futex_wait_wouldblock""",
    "kcmp": "kcmp_test",
    "membarrier": "membarrier_test_multi_thread membarrier_test_single_thread",
    "memfd": "memfd_test",
    "mincore": "mincore_selftest",
    "mqueue": "mq_open_tests",
    "net": """reuseaddr_conflict reuseport_dualstack sk_bind_sendto_listen sk_connect_zero_addr
        socket tcp_inq""",
    "net/af_unix": "unix_connect",
    "openat2": "openat2_test resolve_test",
    "pidfd": "pidfd_fdinfo_test pidfd_getfd_test pidfd_open_test pidfd_poll_test pidfd_wait",
    "proc": """fd-001-lookup fd-002-posix-eq proc-loadavg-001 proc-self-map-files-001
        proc-self-syscall proc-self-wchan proc-tid0 proc-uptime-001 self setns-dcache setns-sysvipc
        thread-self""",
    "ptrace": "get_syscall_info peeksiginfo",
    "seccomp": "seccomp_bpf",
    "sigaltstack": "sas",
    "timers": "nanosleep posix_timers",
    "tmpfs": "bug-link-o-tmpfile",
    "vDSO": "vdso_test_abi vdso_test_clock_getres vdso_test_getcpu vdso_test_gettimeofday",
    "vm": "map_fixed_noreplace map_populate mlock2-tests mremap_dontunmap",
    "x86": """check_initial_reg_state_64 sigaltstack_64 single_step_syscall_64 syscall_nt_64
        sysret_rip_64 test_vsyscall_64""",
}
DATA = {"exec": "Makefile execveat.denatured execveat.symlink script subdir"}
ARGUMENTS = {"mq_open_tests": "/test", "pidfd_poll_test": "100"}
SKIP_STATUS = 4
LIMIT_S = 240  # ends a program that hangs
CASE = re.compile(r"^(ok|not ok) (\d+) (.*)", re.M)


def build(path):
    with tempfile.TemporaryDirectory() as top, tarfile.open(path, "w") as tar:
        sources.unpack_linux(PACKAGE, [SELFTESTS, "tools/include", "mm/gup_test.h"], top)
        for unit, programs in PROGRAMS.items():
            directory = os.path.join(top, SELFTESTS, unit)
            names = programs.split() + DATA.get(unit, "").split()
            made = subprocess.run(
                ["make", "-C", directory, f"OUTPUT={directory}", "USERCFLAGS=-g0 -fno-sanitize=all",
                 *(os.path.join(directory, name) for name in names)],
                env={"PATH": os.environ["PATH"]}, capture_output=True, text=True)
            if made.returncode != 0:
                raise RuntimeError(f"cannot build the selftests of {unit}:\n{made.stderr[-2000:]}")
            for name in names:
                tar.add(os.path.join(directory, name), f"selftests/{unit}/{name}")


def cases_of(output):
    """By name if that is one word, otherwise by number: sentences contain pids and addresses."""
    for verdict, number, text in CASE.findall(output):
        name = text if re.fullmatch(r"[\w.]+", text) else number
        if text.startswith("# SKIP "):  # the reason takes the place of the name
            name = "_".join(re.findall(r"\w+", text))
        how = "failed" if verdict != "ok" else "skipped" if "# SKIP" in text else "passed"
        yield name, Result(how, text[:200])


def results_of(program, output, status):
    """The program itself has a result unless its cases are complete and explain its status."""
    cases = list(cases_of(output))
    results = {f"{program}.{name}": result
               for name, result in sorted(cases, key=lambda case: case[1].how != "passed")}
    has_failure = any(result.how == "failed" for result in results.values())
    is_complete = cases and re.search(rf"^1\.\.{len(cases)}$", output, re.M)
    if not is_complete or status not in (0, int(has_failure)):
        how = {0: "passed", SKIP_STATUS: "skipped"}.get(status, "failed")
        last_line = output.strip().rpartition("\n")[2]
        results[program] = Result(how, f"status {status}: {last_line[:200]}")
    return results


class Suite(NodeBase):
    def archives(self):
        archives = super().archives()
        key = hashlib.sha256(repr((PROGRAMS, DATA)).encode()).hexdigest()[:16]
        path = os.path.join(debian_system.CACHE, f"{PACKAGE}-{key}")
        with open(path + ".lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not os.path.exists(path + ".tar"):
                build(path + ".new")
                os.rename(path + ".new", path + ".tar")
        return [*archives, path + ".tar"]

    def units(self):
        return list(PROGRAMS)

    def script(self, unit, tests=None):
        """With a pipe for stdout, forked children would print buffered lines again."""
        return f"mount -t tmpfs none /tmp; cd /selftests/{unit}\n" + "".join(
            f"echo 'begins {name}'; timeout -s KILL {LIMIT_S} stdbuf -oL ./{name} "
            f"{ARGUMENTS.get(name, '')}; printf '\\nstatus %d\\n' $?\n"
            for name in PROGRAMS[unit].split())

    def results(self, unit, output):
        return {test: result for section in sections(output)
                for test, result in results_of(*section).items()}
