"""What `eidolon status` tells of tasks that steer a plant: real ones, and whatever a world says."""

import json

from fakes import FakeTestCase
from lab import OK, wait_until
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
        host = self.cluster.wait_host()
        self.cluster.kill(host)
        self.cluster.wait_host(other_than=host)
        wait_until(lambda: self.states() == {"scan": "safe", "display": "runs"}, "all is told")
        told = self.control()
        self.assertEqual((told["forced"], told["alarms"]), (1, 1))
        self.cluster.execute("plant.registers[1] = 1")
        wait_until(lambda: self.states() == {}, "both are overdue")


class Told(FakeTestCase):
    def status(self, *notices):
        cluster = self.fake_cluster()
        self.set_status(cluster, 1, notices=notices, release="0.2.0")
        shown = cluster.try_command("status")
        self.assertEqual(shown.returncode, OK, "it judges the cluster alone")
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
        )
        self.assertRegex(table, r"\nmain scan +runs\nmain display +former: ")
        self.assertRegex(table, r"session show \S+ main\n")
        self.assertRegex(table, r"\nnight pump +runs; its next scan is overdue\n")
        self.assertIn("\nforced: 3 values\nalarms: 1 ", table)
        self.assertIn(
            '\ndropped command, after failed scans or an outage: main recipes: {"a": 4\n', table)
        self.assertEqual(told["dropped"], [{"session": "main", "command": 'recipes: {"a": 4'}])
        pump = {"session": "night", "name": "pump", "state": "runs", "overdue": True}
        self.assertEqual((told["tasks"][2], told["forced"], told["all"]), (pump, 3, False))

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
