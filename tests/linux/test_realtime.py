"""Real-time scheduling (docs/scheduling.md). alone/realtime.c has the cases."""

import os
import unittest

import world
from linux_world import LinuxWorld
from python_world import PythonTest

PROGRAM = os.path.join(world.BUILD, "tests", "linux-alone", "realtime")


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
