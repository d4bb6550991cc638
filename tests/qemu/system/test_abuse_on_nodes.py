"""Each case of tests/linux/abuse runs beside Redis and a control task of 20 ms, on three nodes.

Redis has one connection for the whole time, and every answer is checked. While the abuse is in
place, root logs in, and for every eighth case the leader is killed.

EIDOLON_ABUSE_KILLS=1 kills it in every case. EIDOLON_ABUSE=REGEX selects cases, and
EIDOLON_ABUSE_NODES=1 runs them on one node. Each line of output ends with the longest time for
which no program ran, if the nodes logged one of 100 ms or more.
"""

import os
import re
import subprocess
import time
from pathlib import Path

import faults
import redis_world
import system_files
from lab import DEGRADED, EIDOLON, ROOT, TestCase, wait_until
from sets import on_qemu, release

KILLS_EVERY = int(os.environ.get("EIDOLON_ABUSE_KILLS", "8"))
NODES = int(os.environ.get("EIDOLON_ABUSE_NODES", "3"))
SELECTED = os.environ.get("EIDOLON_ABUSE", "")
BUILT = Path(ROOT, "build", "tests")
ANSWERS = 5  # of Redis, at each step
CONTROL = """
import control
scans = 0
@control.task(20)
def scan(t):
    global scans
    scans += 1
"""
# What `status` must name.
EXHAUSTS = {"many_locks": "locks", "large_file": "memory", "many_processes": "processes",
            "short_timers": "timers", "many_terminals": "terminals"}
UPGRADED_IN = "empty_files"


def cases():
    for program in sorted(path for path in (BUILT / "linux-abuse").iterdir() if not path.suffix):
        for case in system_files.said(program, "--list").split():
            if re.search(SELECTED, case):
                yield f"/abusers/{program.name}", case


@on_qemu
@release
class Abuse(TestCase):
    LONG = True

    def begin(self):
        self.abused = self.cluster(nodes=NODES, world_memory=256)
        self.abused.command("put", BUILT / "linux-abuse", "--to", "/abusers")
        address = redis_world.start(self.abused)
        self.abused.execute(CONTROL)
        connection = self.connect(address)

        def increment(number):
            connection.send(b"INCR n\r\n")
            expected = b":%d\r\n" % number
            self.assertEqual(connection.read_exactly(len(expected), faults.ANSWER_S), expected)
        self.redis = faults.Client("Redis", increment, pause_s=0.1)
        self.addCleanup(self.redis.close)

    def shell(self, *words):
        return self.abused.command("shell", "--", *words)

    def scans(self):
        return int(self.abused.execute("print(scans)"))

    def exhausted(self):
        return self.abused.status()["worlds"][0]["exhausted"]

    def stalls(self):
        return [re.findall(r"no program ran for (\d+) ms: .* at (\w+)", self.abused.log(node))
                for node in range(1, NODES + 1)]

    def start_case(self, program, case):
        abuser = subprocess.Popen([EIDOLON, "shell", self.abused.directory, "--", program, case],
                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        self.addCleanup(abuser.communicate)
        self.addCleanup(abuser.kill)
        self.assertEqual(abuser.stdout.readline(), "done\n", case)
        return abuser

    def endure(self, program, case, kills):
        abuser = self.start_case(program, case)
        scans = self.scans()
        if case in EXHAUSTS:
            self.assertIn(EXHAUSTS[case], self.exhausted(), case)
            self.assertExit(self.abused.try_command("status"), DEGRADED)
        if case == UPGRADED_IN:
            self.abused.command("upgrade", "--to", BUILT / "linux_moved_kernel.elf")
        leader = self.abused.wait_host()
        if kills:
            self.abused.kill(leader)
        longest_s = faults.wait_answers([self.redis], ANSWERS)
        self.assertEqual(self.shell(program, "--probe"), "ok\n", case)
        self.assertGreater(self.scans(), scans, case)
        self.assertEqual(self.shell(program, "--clean"), "ok\n", case)
        abuser.wait()
        if kills:
            self.abused.start_node(leader)
        wait_until(lambda: self.exhausted() == "", f"nothing is exhausted after {case}")
        self.abused.wait_ok(3 * faults.ANSWER_S)
        return longest_s

    def test_redis_and_control_go_on_and_root_gets_in(self):
        self.begin()
        for number, (program, case) in enumerate(cases()):
            began, before = time.monotonic(), self.stalls()
            kills = NODES > 1 and number % KILLS_EVERY == 0
            longest_s = self.endure(program, case, kills)
            stalls = [(int(ms), at) for old, new in zip(before, self.stalls())
                      for ms, at in new[len(old):]]
            print(f"    {case}{', kill' if kills else ''}: {time.monotonic() - began:.0f} s, "
                  f"slowest answer {longest_s:.2f} s",
                  "{} ms at {}".format(*max(stalls)) if stalls else "", flush=True)
        self.assertNotIn("a defect", self.abused.command("events"))
