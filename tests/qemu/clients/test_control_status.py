"""What `eidolon status` tells of tasks that steer a plant: real ones, and whatever a world says."""

import json
import re

from fakes import FakeTestCase
from lab import DEGRADED, OK, wait_until
from scenario import Scenario
from sets import release

PROGRAM = """
import control
plant = control.modbus_server(502)
@control.task(100)
def scan(t):
    plant.outputs[0] = 1000 // plant.registers[0]
@control.task(100)
def display(t):
    while plant.registers[1]: pass
plant.registers[0] = 1
high = control.alarm("high")
high(True)
"""


@release
class Real(Scenario):
    def control(self):
        status = json.loads(self.cluster.try_command("status", "-o", "json").stdout)
        return status["worlds"][0]["control"]

    def states(self):
        told = self.control() or {"tasks": []}
        return {task["name"]: task["state"] for task in told["tasks"] if not task["overdue"]}

    def test_tasks_are_told_also_when_they_hang_and_when_their_node_died(self):
        nothing = {"tasks": [], "all": True, "forced": 0, "alarms": 0, "dropped": []}
        self.assertEqual(self.control(), nothing)
        self.cluster.execute(PROGRAM)
        wait_until(lambda: self.states() == {"scan": "runs", "display": "runs"}, "both run")
        self.cluster.execute("plant.registers.force(0, 0)")
        wait_until(lambda: self.states().get("scan") == "safe", "a scan raised")
        self.assertEqual(self.cluster.try_command("status").returncode, DEGRADED)
        self.assertRegex(self.cluster.command("status", "-o", "prometheus", "--passive"),
                         r'eidolon_task_failures_total{.*task="scan"} [1-9]')
        host = self.cluster.wait_host()
        self.cluster.kill(host)
        self.cluster.wait_host(other_than=host)
        wait_until(lambda: self.states() == {"scan": "safe", "display": "runs"}, "all is told")
        told = self.control()
        self.assertEqual((told["forced"], told["alarms"]), (1, 1))
        self.cluster.execute("plant.registers[1] = 1")
        wait_until(lambda: self.states() == {}, "both are overdue")
        self.assertIn("task-overdue", [one["kind"] for one in self.cluster.status()["conditions"]])
        self.cluster.execute("plant.registers[1] = 0; scan.stop()")
        self.cluster.start_node(host)
        self.cluster.wait_ok()


class Told(FakeTestCase):
    def cluster_with(self, *notices):
        cluster = self.fake_cluster()
        self.set_status(cluster, 1, notices=notices, release="0.2.0")
        return cluster

    def status(self, *notices, outcome=OK):
        cluster = self.cluster_with(*notices)
        shown = cluster.try_command("status")
        self.assertEqual(shown.returncode, outcome)
        return shown.stdout, cluster.status()["worlds"][0]["control"]

    def test_what_each_state_means_is_said(self):
        table, told = self.status(
            (0, "main task runs scan"),
            (0, "main task former display"),
            (1, "night task runs pump"),
            (0, "main forced 2"),
            (0, "night forced 1"),
            (0, "main alarms 1"),
            (0, 'main dropped recipes: {"a": 4'),
            (0, "- more"),
            outcome=DEGRADED,
        )
        self.assertRegex(table, r"\nmain scan +runs\nmain display +former: ")
        self.assertRegex(table, r"session show \S+ main\n")
        self.assertRegex(table, r"\nnight pump +runs; its next scan is overdue\n")
        self.assertIn("\nforced: 3 values\nalarms: 1 ", table)
        self.assertIn(
            '\ndropped command, after failed scans or an outage: main recipes: {"a": 4\n', table)
        self.assertEqual(told["dropped"], [{"session": "main", "command": 'recipes: {"a": 4'}])
        pump = {"session": "night", "name": "pump", "state": "runs", "overdue": True,
                "failing": False, "scans": None, "missed": None, "failures": None}
        self.assertEqual((told["tasks"][2], told["forced"], told["all"]), (pump, 3, False))

    def test_failing_and_overdue_tasks_are_conditions(self):
        status = self.cluster_with(
            (0, "main task safe 5 0 2 scan"), (0, "main task former display"),
            (1, "night task runs 9 1 0 pump"), (0, "night task stopped 1 0 7 old")).status()
        self.assertEqual(status["state"], "degraded")
        self.assertEqual({one["kind"]: one["text"] for one in status["conditions"]}, {
            "task-failing": "control tasks have raised an exception: main scan, main display",
            "task-overdue": "control tasks are overdue: night pump"})

    def test_past_failures_alarms_and_stopped_tasks_leave_the_cluster_ok(self):
        self.status((0, "main task runs 5 3 2 scan"), (0, "main task stopped 1 0 7 old"),
                    (0, "main alarms 1"))

    def test_counts_are_metrics_and_no_series_occurs_twice(self):
        text = self.cluster_with(
            (1, "main task safe 50000000000 3 2 scan"), (0, "main task runs old"),
            (0, 'main task runs 1 0 0 "??'), (0, 'main task safe 2 0 4 "??'), (0, "main alarms 6"),
        ).command("status", "-o", "prometheus")

        def samples(name):
            return re.findall(rf'\neidolon_{name}{{.*session="main",task="(.*)"}} (\d+)', text)
        twin = '\\"??'
        self.assertEqual(samples("task_scans_total"), [("scan", "50000000000"), (twin, "3")])
        self.assertEqual(samples("task_missed_scans_total"), [("scan", "3"), (twin, "0")])
        self.assertEqual(samples("task_failures_total"), [("scan", "2"), (twin, "4")])
        self.assertEqual(samples("task_failing"), [("scan", "1"), ("old", "0"), (twin, "1")])
        self.assertEqual(samples("task_overdue"), [("scan", "1"), ("old", "0"), (twin, "0")])
        self.assertRegex(text, r"\neidolon_control_alarms{.*} 6\n")

    def test_whatever_a_world_says_is_left_out_or_shown_as_text(self):
        long = "x" * 300
        table, told = self.status(
            (0, "main task dances scan"),
            (0, "main task runs two words"),
            (0, "main forced -5"),
            (0, "main dropped"),
            (0, "main forced 99999999999999999999"),
            (0, "main"),
            (0, ""),
            (0, 'main task runs "\x1b[31m'),
            (0, f"main task runs {long}"),
            *[(0, "main task runs many")] * 60,
        )
        self.assertNotIn("\x1b", table)
        self.assertEqual(told["tasks"][0]["name"], '"?[31m')
        self.assertLess(len(told["tasks"]), 32)
        self.assertTrue(all(len(task["name"]) < 121 for task in told["tasks"]))
        self.assertEqual(told["forced"], 999999)

    def test_cluster_without_tasks_is_shown_as_ever(self):
        table, told = self.status()
        self.assertEqual(told["tasks"], [])
        self.assertNotIn("task", table)
