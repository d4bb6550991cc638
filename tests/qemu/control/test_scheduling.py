"""Real-time scheduling on nodes (docs/linux.md)."""

import errno
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from compose_project import Project
from container_images import member
from lab import ROOT, TestCase, wait_until
from sets import release

REALTIME = Path(ROOT, "build", "tests", "linux-alone", "realtime")
RT_TESTS = "cyclictest", "pi_stress", "pip_stress"
# pip_stress causes its inversion only if a fork fits into its sleep of 0.5 ms.
LONGER_SLEEP = b"unsigned sleep(unsigned); int usleep(unsigned us) { return sleep(2); }"


def sh(cluster, line):
    return cluster.command("shell", "--", "sh", "-c", line).strip()


@release
class Scheduling(TestCase):
    def test_policies_locks_and_limits_act_as_on_linux(self):
        cluster = self.cluster(nodes=1, system="small")
        cluster.command("put", REALTIME, "--to", "/tmp/realtime")
        self.assertEqual(sh(cluster, "/tmp/realtime"), "done")

    def test_debians_rt_tests_pass(self):
        cluster = self.cluster(nodes=1, system="small")
        programs = [f"/usr/bin/{name}" for name in RT_TESTS]
        libraries = re.findall(r"(/\S+) \(", subprocess.check_output(["ldd", *programs], text=True))
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()), "rt")
        directory.mkdir()
        for path in {*programs, *libraries}:
            shutil.copy(path, directory)
        subprocess.run(["gcc", "-shared", "-fPIC", "-xc", "-", "-o", directory / "sleep.so"],
                       input=LONGER_SLEEP, check=True)
        cluster.command("put", directory, "--to", "/tmp/")

        def run(line):
            return sh(cluster, f"cd /tmp/rt; ./ld-linux-x86-64.so.2 --library-path . {line} 2>&1")

        for options in "", "--policy=rr --posix_timers":
            self.assertRegex(run(f"./cyclictest -q -m -p 80 -i 10000 -l 100 {options}"),
                             r"P:80 I:10000 C: +100 ")
        for options in "", "--rr":
            self.assertRegex(run(f"./pi_stress -q -u -g 1 -i 500 {options}"),
                             r"Total inversion performed: 50\d")
        run("./pip_stress")
        self.assertIn("Successfully used priority inheritance",
                      run("--preload ./sleep.so ./pip_stress"))

    def test_root_kills_a_loop_at_priority_99_after_a_failover(self):
        cluster = self.cluster(system="small")
        cluster.command("put", REALTIME, "--to", "/tmp/realtime")
        pid = sh(cluster, "trap '' HUP; mkfifo /pid; /tmp/realtime loop >/pid 2>&1 & head -1 /pid")
        leader = cluster.host()
        cluster.kill(leader)
        cluster.wait_host(other_than=leader)
        self.assertEqual(sh(cluster, f"cut -d' ' -f3,18,40,41 /proc/{pid}/stat; kill {pid}"),
                         "R -100 99 1")
        wait_until(lambda: sh(cluster, "pidof realtime; true") == "", "the loop has ended")

    def test_a_container_needs_capabilities_or_limits(self):
        cluster = self.cluster(nodes=1, system="small")
        project = Project(self.enterContext(tempfile.TemporaryDirectory()))
        cluster.environment.update(project.environment)
        project.image = project.save("rt", member("realtime", REALTIME.read_bytes(), mode=0o755),
                                     Cmd=["sh", "-c", "/realtime try >/tmp/said; exec sleep 1d"])
        cluster.command("up", project.describe({
            "plain": {},
            "capable": {"cap_add": ["SYS_NICE", "IPC_LOCK", "SYS_RESOURCE"]},
            "limited": {"user": "nobody", "ulimits": {"rtprio": 40, "memlock": -1}}}))
        script = "until grep -qs done /tmp/said; do sleep 0.1; done; head -1 /tmp/said"
        for service, errors in (("plain", [errno.EPERM, errno.ENOMEM, errno.EPERM]),
                                ("capable", [0, 0, 0]), ("limited", [0, 0, errno.EPERM])):
            said = cluster.command("shell", "--service", service, "--", "sh", "-c", script)
            self.assertEqual([int(word) for word in said.split()], errors, service)
