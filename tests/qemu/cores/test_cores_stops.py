"""Whatever needs stopped cores, while threads write on them: also if a core is late."""

import os
import signal
import time

from lab import ROOT, wait_until
from parallel import ParallelCase, metrics, shell
from sets import release

PLANTED_KERNEL = os.path.join(ROOT, "build", "tests", "linux_planted_kernel.elf")
FOR_GOOD_MS = 3600000
RESTART_S = 10
LAST_WORDS = "a processor core does not respond"


@release
class Stops(ParallelCase):
    def begin(self, work="20000 1000 64", **options):
        self.compile("checksums")
        self.load = f"/app/checksums threads 2 {work} none"
        self.nodes = self.world(cores=2, **options)
        shell(self.nodes, f": >/sums; setsid {self.load} 1000000 >>/sums 2>&1 </dev/null &")
        return self.nodes.wait_host()

    def manage(self, node, line):
        return self.nodes.command("node", "manage", node, line)

    def metrics(self, node):
        return metrics(self.nodes, node)

    def hold(self, node, ms):
        """Returns when a core is held."""
        self.manage(node, f"hold-core {ms}")
        wait_until(lambda: not self.metrics(node)["cores_hold_pending"], "a core is held")

    def assert_work_goes_on(self):
        """Each checksum depends on all before it."""
        count = len(shell(self.nodes, "cat /sums").split()) + 2
        sums = shell(self.nodes, f"""
            while [ $(wc -l </sums) -lt {count} ]; do pidof checksums >/dev/null; sleep 0.2; done
            head -n {count} /sums""")
        self.assertEqual(sums, self.on_linux(f"{self.load} {count}"))

    def test_a_sole_node_waits_for_a_core_and_restarts_in_the_end(self):
        self.begin(nodes=1)
        pid = self.nodes.node(1)["pid"]
        self.hold(1, FOR_GOOD_MS)
        before = self.metrics(1)
        os.kill(pid, signal.SIGSTOP)
        try:
            time.sleep(RESTART_S + 1)  # a paused VM does not count
        finally:
            os.kill(pid, signal.SIGCONT)
        after = self.metrics(1)
        self.manage(1, "hold-core 0")
        self.assertEqual(after["cores_late"], 1)
        self.assertEqual(after["world_freezes"], before["world_freezes"])  # so, no output
        self.assert_work_goes_on()
        self.assertNotIn(LAST_WORDS, self.nodes.log(1))

        self.hold(1, FOR_GOOD_MS)
        wait_until(lambda: LAST_WORDS in self.nodes.log(1), "the node restarts", 300)
        self.nodes.wait_ok()
        self.assert_work_goes_on()

    def test_a_leader_bears_a_late_core_and_hands_over_for_a_stuck_one(self):
        leader = self.begin(nodes=3, election_timeout=1500)
        self.hold(leader, 500)
        self.assert_work_goes_on()
        self.assertEqual(self.nodes.host(), leader)

        self.hold(leader, FOR_GOOD_MS)
        successor = self.nodes.wait_host(other_than=leader)
        # It takes its memory back only now, unless it is restarting already.
        self.nodes.try_command("node", "manage", leader, "hold-core 0")
        self.assert_work_goes_on()
        self.nodes.wait_ok()

        wait_until(lambda: self.metrics(successor)["cores_lent"], "a thread is lent")
        self.nodes.isolate(successor)
        self.nodes.wait_host(other_than=successor)
        self.nodes.heal()
        self.assert_work_goes_on()
        shell(self.nodes, "killall checksums")
        self.assert_equal_digests(self.nodes)
        for node in leader, successor:
            self.assertNotRegex(self.nodes.log(node), "no longer has the hash|another digest|CHECK")

    def test_an_undo_takes_lent_threads_back(self):
        self.begin(nodes=1, environment={"EIDOLON_KERNEL": PLANTED_KERNEL})

        def undo():
            wait_until(lambda: self.metrics(1)["cores_lent"], "a thread is lent")
            self.nodes.try_command("shell", "--", "sh", "-c", "echo >/file; mv /file /undo-null")
            return self.metrics(1)["world_undone_epochs"] >= 4
        wait_until(undo, "four epochs are undone", 300)
        self.assert_work_goes_on()

    def test_pages_of_lent_threads_are_evicted(self):
        self.begin("6000 20000 6000", nodes=1, size="320M", memory=165)
        for _ in range(3):
            self.hold(1, 20)
            least = self.metrics(1)["paging_evictions"] + 2000
            wait_until(lambda least=least: self.metrics(1)["paging_evictions"] > least,
                       "pages are evicted", 300)
        self.assert_work_goes_on()
