"""What the desktop tells of tasks, values and alarms of a program that steers a plant, and does."""

import os
import re
from unittest import mock

import steering
from chromium import wait
from stand_in import TOP
from test_protocol import DeskTest

STEERS = """
from control import alarm, modbus_server, task
tank = modbus_server(502)
high = alarm("<img src=x onerror='document.title=666'>")
@task(20)
def scan(t):
    high(tank.inputs[0] > 900)
    tank.outputs[0] = tank.inputs[0]
"""


class Protocol(DeskTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(steering.stop)
        self.root["p.py"] = STEERS
        self.assertEqual(self.client.value("run", path=["p.py"]), "p")
        wait(lambda: not self.world.sessions["p"].busy, "the program has run through")
        wait(lambda: self.task()[5] > 0, "the scan has run")

    def told(self):
        items = self.client.watch("@control")[1]
        self.client.value("unwatch", path="@control")
        return items

    def task(self):
        return self.told().get("p/task/scan")

    def act(self, do, **fields):
        where = {"session": "p", "image": "port 502", "table": "inputs", "at": 0}
        return self.client.ask("control", do=do, **{**where, **fields})

    def value(self, key):
        """[the value, whether it is forced]; empty: it was never written."""
        return self.told().get(f"p/value/port 502/{key}", [])[5:7]

    def wait_output(self, value):
        wait(lambda: self.value("outputs/0") == [value, False], f"the scan writes {value}")

    def test_value_is_written_forced_and_free_again(self):
        self.act("write", value=5)
        self.wait_output(5)
        self.act("force", value=950)
        self.wait_output(950)
        self.assertEqual(self.value("inputs/0"), [950, True])
        self.act("force", value=None)
        self.wait_output(5)

    def test_what_cannot_be_done_is_refused_in_a_sentence(self):
        for error, request in {
            "only be forced": {"do": "write", "table": "outputs", "value": 1},
            "end at 999": {"do": "force", "at": 1000, "value": 1},
            "-32768 to 65535": {"do": "write", "value": 70000},
            "tasks no longer exist": {"do": "force", "session": "q", "value": 1},
            "no lists": {"do": "force", "table": "lists", "value": 1},
        }.items():
            self.assertIn(error, self.act(**request)["error"])

    def test_changed_program_takes_over_in_the_session_that_has_its_tasks(self):
        self.root["p.py"] = STEERS.replace("= tank.inputs[0]", "= 7")
        self.assertEqual(self.client.value("run", path=["p.py"]), "p")
        self.wait_output(7)

    def test_stopped_tasks_are_told_and_run_again(self):
        self.act("stop")
        wait(lambda: self.task()[3] == "stopped", "it has stopped")
        self.assertEqual(self.client.value("run", path=["p.py"]), "p")
        wait(lambda: self.task()[3] == "runs", "it runs again")

    def test_task_runs_from_its_definition_on(self):
        """Others may look before the thread that defined it knows its new thread."""
        from world_modules.control import panel, tasks

        seen, start = [], tasks.start_thread

        def start_and_look(*what):
            number = start(*what)
            seen.append(panel.runs())
            return number

        self.act("stop")
        wait(lambda: self.task()[3] == "stopped", "it has stopped")
        self.root["p.py"] = STEERS.replace("def scan", "def another")
        with mock.patch.object(tasks, "start_thread", start_and_look):
            self.client.value("run", path=["p.py"])
            wait(lambda: seen, "it has begun")
        self.assertEqual(seen, [True])

    def test_program_runs_while_its_tasks_do(self):
        runs = {"p": [True, ["p.py"], True]}
        self.assertEqual(self.client.watch("@sessions")[1], runs)
        self.client.value("unwatch", path="@sessions")
        self.client.value("stop", session="p")
        wait(lambda: self.task()[3] == "stopped", "it has stopped")
        self.assertEqual(self.client.watch("@sessions")[1], {"p": [False, ["p.py"], False]})


class Example(DeskTest):
    def test_tank_is_the_one_of_the_manual(self):
        self.assertEqual(self.client.value("example", name="tank"), ["tank.py"])
        with open(os.path.join(TOP, "docs", "control.md")) as page:
            parts = re.findall(r"```python\n(.*?)```", page.read(), re.S)[:2]
        self.assertEqual(self.root["tank.py"], "\n\n".join(parts))
