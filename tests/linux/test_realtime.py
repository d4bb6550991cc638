"""Real-time scheduling (docs/linux.md). alone/realtime.c has the cases."""

import os
import unittest

import system_files
import world
from linux_world import LinuxWorld
from puppet import PuppetWorld
from python_world import PythonTest

PROGRAM = os.path.join(world.BUILD, "tests", "linux-alone", "realtime")
DIRTIER = os.path.join(world.BUILD, "tests", "linux-alone", "dirtier")


class Realtime(unittest.TestCase):
    def setUp(self):
        self.world = LinuxWorld({"/tests/realtime": PROGRAM})
        self.addCleanup(self.world.stop)

    def start(self, mode):
        client = self.world.start(f"/tests/realtime {mode}")
        self.addCleanup(client.close)
        return client

    def test_policies_locks_and_limits_act_as_on_linux(self):
        self.assertEqual(self.world.run("/tests/realtime"), "done\n")

    def test_an_inherited_priority_survives_a_live_update(self):
        client = self.start("hold")
        client.socket.sendall(b"\n")
        client.expect("30\n")
        self.world.renew()
        client.socket.sendall(b"\n.")
        client.expect("30\ndone\n")

    def test_a_loop_at_the_top_priority_stops_no_live_update_or_program(self):
        self.start("loop").expect(r"\d+\n")
        self.world.renew()
        self.assertEqual(self.world.run("/tests/realtime none"), "done\n")


class WriteThrottling(unittest.TestCase):
    """A real-time thread sleeps for 1,000 s beside a writer that the cluster keeps up with."""

    def setUp(self):
        self.world = PuppetWorld({**system_files.python("signal"), "/tests/dirtier": DIRTIER})
        self.addCleanup(self.world.stop)
        self.world.do("import signal, time\n"
                      "signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM])\n"
                      "os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(30))")
        self.world.command("faults 200")
        self.addCleanup(self.world.start("/tests/dirtier").close)
        world.wait_until(lambda: " dirtier\n" in self.world.look(), "the writer runs")

    def let_the_writer_run(self):
        end = self.world.stats()["ticks"] + 20
        world.wait_until(lambda: self.world.stats()["ticks"] >= end, "the writer has had turns")

    def wake(self, sleep, late_s):
        self.world.puppet.send(repr(f"print('sleeps', flush=True); {sleep}") + "\n")
        self.world.puppet.expect("sleeps\n")
        self.let_the_writer_run()
        self.world.command(f"forward {(1000 + late_s) * 1000}")
        self.world.puppet.expect("None\n")

    def is_throttled(self):
        return b"dirtier" in bytes.fromhex(self.world.command("notices"))

    def assert_throttled_only_after_a_late_wake(self, sleep):
        self.wake(sleep, late_s=100)
        self.let_the_writer_run()
        self.assertFalse(self.is_throttled())
        self.wake(sleep, late_s=300)
        world.wait_until(self.is_throttled, "the writer is throttled")
        self.world.command("forward 10000")
        world.wait_until(lambda: not self.is_throttled(), "the writer runs freely again")

    def test_epochs_stay_small_only_beside_short_sleeps(self):
        self.wake("time.sleep(1000)", late_s=0)
        self.assertEqual(self.world.command("small"), "0")
        self.world.puppet.send(repr("while True: time.sleep(0.02)") + "\n")
        world.wait_until(lambda: self.world.command("small") == "1", "it asks for small epochs")

    def test_a_writer_is_throttled_only_after_a_sleep_has_ended_late(self):
        self.assert_throttled_only_after_a_late_wake("time.sleep(1000)")

    def test_a_writer_is_throttled_only_after_a_timer_was_served_late(self):
        self.assert_throttled_only_after_a_late_wake(
            "signal.alarm(1000); signal.sigwait([signal.SIGALRM])")


class Control(PythonTest):
    def test_a_control_task_has_priority_50_unless_it_chooses_another(self):
        self.run_source("""
import concurrent.futures, eidolon, os
def priority():
    return int(open("/proc/thread-self/stat").read().split()[-35])
def in_thread(function):
    return concurrent.futures.ThreadPoolExecutor().submit(function).result()
def task():
    eidolon.schedule()
    seen = [priority(), in_thread(priority)]
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(80))
    return seen + [priority()]
""")
        self.assertEqual(self.world.value("in_thread(task)"), "[-51, 20, -81]")
