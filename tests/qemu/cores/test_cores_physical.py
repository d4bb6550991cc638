"""Lending as on a physical processor, where a core leaves its page tables after each run.

QEMU hides that it is a hypervisor and an emulator, so the kernel takes its paths for real hardware.
"""

import os
import re
import select
import signal

import conversations
import runtimes
from faults import ANSWER_S, kill
from lab import EIDOLON, altered_hardware, wait_until
from parallel import ParallelCase, metrics
from scenario import WatchedCluster
from sets import release

PHYSICAL = altered_hardware((r"(-cpu\n.*)", r"\1,tcg-cpuid=off,-hypervisor"))
MEMORY_MIB = 184
PAGES_PER_THREAD = 6000  # two threads' pages exceed the cache that MEMORY_MIB leaves
WORK_PER_LEADER = {"cores_lends": 50, "paging_evictions": 500}
POLL_S = 2  # `status` ends an epoch, and epochs should grow large
PATIENCE_S = 300  # the nodes have more cores than a small machine
ALARMS = "another digest|dirty bit|in memory was damaged|node starts|CHECK|in the kernel|defect"


def pause(cluster, host):
    pid = cluster.node(host)["pid"]
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


def move(cluster, host):
    cluster.move(host % len(cluster.nodes) + 1)
    yield


FAULTS = (kill, kill, pause, move, kill, kill, pause, kill)


@release
class Physical(ParallelCase):
    LONG = True

    def ask(self, line=b""):
        """Returns the rounds of churn's threads. No answer is lost or repeated, or goes back."""
        self.churn.stdin.write(line + b"\n")
        self.assertTrue(select.select([self.churn.stdout], [], [], ANSWER_S)[0], "no answer")
        number, *rounds = map(int, conversations.read_line(self.churn).split())
        self.assertEqual(number, self.answers + 1)
        for before, now in zip(self.rounds, rounds, strict=True):
            self.assertGreaterEqual(now, before)
        self.answers, self.rounds = number, rounds
        return rounds

    def await_progress(self):
        first = self.ask()
        wait_until(lambda: all(now > before for before, now in zip(first, self.ask())),
                   "each thread advances", PATIENCE_S)

    def busy_leader(self, cluster):
        """Returns the leader once it has lent threads and evicted pages."""
        def has_worked():
            self.assertIsNone(self.churn.poll(), "churn has ended")
            leader = cluster.wait_host()
            now = metrics(cluster, leader)
            before = first.setdefault(leader, now)
            return all(now[name] - before[name] >= least
                       for name, least in WORK_PER_LEADER.items()) and leader

        first = {}
        cluster.wait_ok(PATIENCE_S)
        return wait_until(has_worked, f"a leader counts {WORK_PER_LEADER}", PATIENCE_S, POLL_S)

    def assert_physical(self, cluster):
        """Each boot's line would end with "; they are emulated" otherwise."""
        for node in cluster.nodes:
            self.assertEqual(cluster.node(node)["accelerator"], "none")
            self.assertEqual(set(re.findall(r"cores: (\d+ of .*)", cluster.log(node))),
                             {"2 of 2 configured are online; ACPI lists 2"})

    def test_sums_in_registers_and_memory_agree_through_kills_pauses_and_a_move(self):
        self.compile("churn", "-mavx2")
        with WatchedCluster(environment=PHYSICAL, system=runtimes.system((), self.app), cores=2,
                            cpu="x86-64-v3", size="2G", memory=MEMORY_MIB, heartbeat=200,
                            election_timeout=2000) as cluster:
            cluster.start()
            cluster.wait_ok(PATIENCE_S)
            self.assert_physical(cluster)
            self.churn = conversations.start(self, EIDOLON, "shell", cluster.directory, "--",
                                             "/app/churn", str(PAGES_PER_THREAD))
            self.answers, self.rounds = 0, [0, 0, 0]
            self.await_progress()
            for fault in FAULTS:
                leader = self.busy_leader(cluster)
                self.ask()
                for _ in fault(cluster, leader):
                    self.await_progress()
                print(f"    {fault.__name__} of node {leader}: rounds {self.rounds}", flush=True)
            self.busy_leader(cluster)
            self.ask(b"end")
            self.assertEqual(self.churn.wait(ANSWER_S), 0)
            self.assert_equal_digests(cluster)
            self.assert_physical(cluster)
            for node in cluster.nodes:
                self.assertNotRegex(cluster.log(node), ALARMS)
