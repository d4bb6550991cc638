"""Threads on other cores, which under world_run stand still. alone/lending.c has the cases."""

import os
import unittest

import world
from linux_world import LinuxWorld
from sets import slow

PROGRAM = os.path.join(world.BUILD, "tests", "linux-alone", "lending")


@unittest.skipIf(world.HAND_OFF, "these test the usual policy")
class Lending(unittest.TestCase):
    def setUp(self):
        self.world = LinuxWorld({"/lending": PROGRAM})
        self.addCleanup(self.world.stop)
        self.resume(cores=2)
        self.world.command("stall 1")

    def resume(self, cores):
        self.world.command(f"cores {cores}")
        self.world.command("resume")

    def loans(self):
        words = self.world.command("loans").split()
        return dict(zip(words[::2], map(int, words[1::2])))

    def start(self, case, first_line):
        client = self.world.start(f"/lending {case}")
        self.addCleanup(client.close)
        client.expect(first_line)
        return client

    def check(self, case):
        self.assertEqual(self.world.run(f"/lending {case}"), "done\n")
        self.assertGreater(self.loans()["total"], 0)
        self.assertEqual(self.loans()["lent"], 0)

    def test_masks_are_checked_and_inherited(self):
        self.assertEqual(self.world.run("/lending masks"), "done\n")

    @slow
    def test_a_real_time_thread_excludes_others_from_its_cpu(self):
        self.check("priority")

    def test_a_stop_or_a_tracer_recalls(self):
        self.check("stops")

    def test_the_freezer_recalls(self):
        self.check("freezer")

    def test_the_cpu_limit_ends_a_lent_thread(self):
        self.check("limits")

    def test_a_lent_thread_is_running(self):
        self.check("states")

    def test_a_process_keeps_its_count_and_the_worlds_only_grows(self):
        old = self.start("count", "2\n")
        for cores in 3, 1:
            self.resume(cores)
            self.assertEqual(self.world.run("/lending count"), "3\ndone\n")
        old.socket.sendall(b"\n")
        self.assertEqual(old.expect(r"(\d+)\n").group(1), b"2")

    def check_progress_after(self, event):
        client = self.start("progress", "ready\n")
        world.wait_until(lambda: self.loans()["lent"] == 1, "a thread is lent")
        event()
        client.socket.sendall(b"\n.")
        client.expect("ready\ndone\n")

    def test_a_lent_thread_continues_on_a_node_that_takes_no_loans(self):
        self.check_progress_after(lambda: self.resume(cores=0))

    def test_a_lent_thread_continues_after_a_live_update(self):
        self.check_progress_after(lambda: (self.world.renew(), self.world.command("stall 0")))

    @slow
    def test_waiting_for_a_core_is_reported_until_there_is_another(self):
        def is_reported():
            return "\nW 1\n" in self.world.look()

        self.resume(cores=1)
        self.assertFalse(is_reported())
        self.start("progress", "ready\n")
        world.wait_until(is_reported, "programs wait")
        self.resume(cores=2)
        world.wait_until(lambda: not is_reported(), "none waits")

    def check_shares(self, children, expected):
        """world_run's clock counts only what the world computes, whatever the machine's load."""
        printed = self.world.run(f"/lending share {children}")
        for percent, wanted in zip(map(int, printed.split()[:-1]), expected, strict=True):
            self.assertAlmostEqual(percent, wanted, delta=12, msg=printed)

    @slow
    def test_three_threads_share_two_cores(self):
        self.check_shares("0:0:3 0:0:3 0:0:3", [67, 67, 67])

    @slow
    def test_nice_counts_on_all_cores(self):
        self.check_shares("0:0:3 0:0:3 0:10:3", [95, 95, 10])

    @slow
    def test_users_share_all_cores(self):
        self.check_shares("1:0:3 2:0:3 2:0:3 2:0:3", [100, 33, 33, 33])

    def test_a_nice_thread_yields_to_another_user_by_its_weight(self):
        self.resume(cores=1)
        self.check_shares("1:0:3 2:5:3", [75, 25])

    @slow
    def test_many_background_threads_yield_to_another_user(self):
        self.resume(cores=1)
        self.check_shares("1:0:3 0:19:3 0:19:3 2:20:3 2:20:3", [100, 0, 0, 0, 0])

    @slow
    def test_background_threads_yield_all_cores_but_use_a_free_one(self):
        self.check_shares("1:0:3 1:0:3 2:19:3 2:20:3", [100, 100, 0, 0])
        self.check_shares("1:0:3 2:20:3", [100, 100])

    @slow
    def test_a_background_thread_does_not_cost_its_user_the_share(self):
        self.resume(cores=1)
        self.check_shares("1:0:3 2:0:3 2:20:3", [50, 50, 0])

    @slow
    def test_no_nice_value_raises_the_share_of_a_user(self):
        self.resume(cores=1)
        self.check_shares("1:0:3 2:-20:3", [50, 50])
        self.check_shares("1:0:3 2:1:3 2:2:3 2:3:3 2:4:3", [50, 17, 14, 11, 9])

    @slow
    def test_pinned_threads_share_their_cpu(self):
        self.check_shares("0:0:1 0:0:2 0:0:2", [100, 50, 50])
