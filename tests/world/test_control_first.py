"""Scans come before what else the world does, and leave others a share."""

import json

from sets import slow
from world import WorldTest

GREEDY = """
import _thread, control
counts = [0] * 20
begin = _thread.allocate_lock()
begin.acquire()
def work(at):
    with begin: pass
    while True: counts[at] += 1
for at in range(20): _thread.start_new_thread(work, (at,))
begin.release()
"""


class ControlFirstTest(WorldTest):
    @slow
    def test_others_get_less_than_a_scan_while_it_runs(self):
        self.run_source(GREEDY)
        self.run_source(
            """
import control
shares = []
@control.task(20)
def scan(t):
    own, before = 0, sum(counts)
    while sum(counts) == before:  # until others have had their share
        end = own + 20000
        while own < end: own += 1
    shares.append((sum(counts) - before, own))
"""
        )
        self.wait_value("len(shares) > 20")
        theirs, own = json.loads(self.world.value("[sum(one) for one in zip(*shares[:20])]"))
        self.assertLess(theirs, own)

    def test_scans_do_not_wait_for_the_turns_of_other_processes_and_sessions(self):
        """A turn of each is two periods: who waited for them would miss most cycles. The open file
        keeps the plant from a process of its own."""
        self.run_source("import control; log = open('/log', 'w')", "plant")
        self.run_source(
            "import _thread, os\ndef work():\n    while True: pass\n"
            "if os.fork() == 0: work()\n_thread.start_new_thread(work, ())"
        )
        told = self.run_source(
            "import time\n@control.task(5)\ndef scan(t): pass\n"
            "while scan.runs < 60: time.sleep(0.1)\nprint(scan.missed < scan.runs / 4)",
            "plant",
        )
        self.assertEqual(told.splitlines()[-1], "True")

    def test_scan_whose_cycle_was_begun_ahead_is_not_early_and_has_all_its_time(self):
        """The lead is as long as it can be, as on a slow machine, and longer than the limit."""
        self.run_source(
            """
import control, time
from control.lead import lead
lead.learn = lambda *cycle: setattr(lead, "us", 60000)
early = []
@control.task(100, limit_ms=50)
def scan(t):
    early.append(time.monotonic_ns() < (t._due_ms - t.ms) * 1000000)
"""
        )
        self.wait_value("scan.runs + scan.failed > 5")
        self.assertEqual(self.world.value("any(early), scan.failed"), "(False, 0)")

    def test_lead_follows_the_way_to_a_scan_within_a_part_of_the_shortest_period(self):
        told = self.run_source(
            """
from control.lead import Lead
def after(cycles, was_early, shortest_ms, due_ms=1 << 40):
    for _ in range(cycles): lead.learn(due_ms, was_early, lambda: shortest_ms)
    return lead.us
lead = Lead()
print(after(50, False, 20, due_ms=0), after(50, False, 5), after(50, False, 1000),
      after(500, True, 1000))
"""
        )
        self.assertEqual(told.split(), ["100", "1000", "4000", "100"])

    def test_epochs_are_closed_behind_scans_only_while_others_compute(self):
        """Here no epoch ends unless the world asks for it."""
        self.run_source(
            "import control, eidolon\nepochs = []\n"
            "@control.task(20)\ndef scan(t): epochs.append(eidolon.epoch())",
            "plant",
        )
        until = "import time; epochs.clear()\nwhile len(epochs) < 30: time.sleep(0.1)\n"
        self.run_source(until, "plant")
        self.assertEqual(self.run_source(until + "print(len(set(epochs)))", "plant"), "1\n")
        self.run_source("import _thread\ndef work():\n    while True: pass\n"
                        "_thread.start_new_thread(work, ())")
        self.run_source("import time\nwhile len(set(epochs)) < 4: time.sleep(0.1)", "plant")

    def test_scans_that_overrun_leave_other_tasks_their_turn(self):
        self.run_source(
            "import control, time\n@control.task(1)\ndef slow(t): time.sleep(0.01)\n"
            "@control.task(1)\ndef other(t): pass"
        )
        self.wait_value("slow.runs > 30")
        self.assertEqual(self.world.value("other.runs > slow.runs / 2"), "True")

    def test_scan_that_does_not_return_leaves_others_a_share(self):
        self.run_source("import control\n@control.task(20)\ndef scan(t):\n    while True: pass")
        self.assertEqual(self.world.value("'served'", "other"), "'served'")
