"""The module `control` from outside of its session: what it tells for `eidolon status`, and what
the desktop does with it."""

import json
import re
import struct

from test_control import COPIES, ControlTest
from world import wait_until


class NoticeTest(ControlTest):
    def notices(self):
        """Without the counts of tasks."""
        return {re.sub(r"( \d+){3} ", " ", text): until for text, until in self.texts().items()}

    def texts(self):
        """{text: until when it holds, by the world's clock}"""
        self.world.value("0")  # what was due has had its turn
        page = bytes.fromhex(self.world.command("notices"))  # include/abi/abi.h
        self.assertEqual(page[0] % 2, 0)
        entries = struct.iter_unpack("<Q120s", page[128:])
        return {text.rstrip(b"\0").decode(): until for until, text in entries if text[0]}

    def cycle_all(self):
        self.world.rest()
        self.world.command("forward 60000")
        self.world.rest()

    def now(self):
        return int(self.world.value("__import__('time').monotonic_ns()"))

    def test_state_of_a_task_is_told_and_when_it_hangs(self):
        self.run_source(COPIES)
        self.cycle()
        self.assertGreater(self.notices()["main task runs scan"], self.now())
        self.run_source("@control.task(60000)\ndef other(t): 1 // 0\nscan.stop()")
        self.cycle_all()
        told = self.notices()
        self.assertEqual(set(told), {"main task stopped scan", "main task safe other"})
        self.assertEqual(told["main task stopped scan"], 0)
        self.run_source("@control.task(60000)\ndef other(t):\n while True: pass")
        self.world.command("forward 60000")
        self.world.command("forward 60000")
        self.assertLess(self.notices()["main task safe other"], self.now())

    def test_scans_missed_scans_and_failures_are_counted_and_a_stopped_task_is_idle(self):
        self.run_source("import control\n@control.task(600000)\n"
                        "def scan(t): assert t.runs + t.failed != 1")
        for ms, counts in ((0, "runs 1 0 0"), (600000, "safe 1 0 1"), (2400000, "runs 2 3 1")):
            self.world.command(f"forward {ms}")
            wait_until(lambda: list(self.texts()) == [f"main task {counts} scan"], counts)
        self.run_source("scan.stop()")
        self.world.command("forward 600000")
        wait_until(lambda: self.texts() == {"main task stopped 2 3 1 scan": 0}, "it has stopped")
        wait_until(self.world.is_idle, "nothing is due")

    def test_stop_ends_the_notice_of_a_task_whose_thread_vanished(self):
        self.run_source(COPIES)
        self.cycle()
        self.run_source("scan._thread = -1; scan.stop()")
        self.assertEqual(self.notices(), {"main task stopped scan": 0})

    def test_forced_values_and_alarms_are_counted_until_they_are_over(self):
        self.run_source(COPIES + "high = control.alarm('high')\nhigh(1)\ntank.inputs.force(5, 1)")
        self.cycle()
        self.assertLessEqual({"main forced 1", "main alarms 1"}, set(self.notices()))
        self.run_source("control.acknowledge(); tank.inputs.unforce()")
        self.assertEqual(set(self.notices()), {"main task runs scan"})

    def test_session_that_ends_takes_its_notices_along(self):
        self.new_world(memory_mib=192)  # else one notice would say that it is full
        for name in ("one", "two", "three"):
            many = "".join(
                f"@control.task(60000)\ndef t{number}(t): pass\n" for number in range(15)
            )
            output, raised = self.world.exec("import control\n" + many, name)
            self.assertFalse(raised, output)
        self.cycle_all()
        self.assertIn("- more", self.notices())
        self.run_source("import eidolon; eidolon.stop('one'); eidolon.stop('two')")
        self.cycle_all()
        self.assertEqual({text.split()[0] for text in self.notices()}, {"three"})
        self.assertEqual(len(self.notices()), 15)


class DesktopTest(ControlTest):
    def loaded(self, then):
        """In a session of its own, as the desktop's."""
        source = f"""
import _browser, json
def run():
    found = {{session: module.panel for session, module in _browser.loaded("control")}}
    {then}
run()
"""
        output, raised = self.world.exec(source, "desktop")
        self.assertFalse(raised, output)
        return output

    def test_tasks_of_another_session_are_seen_and_acted_on(self):
        self.run_source(COPIES + "level = control.trend('level', seconds=60); level(5)")
        self.run_source("high = control.alarm('high'); high(True)")
        self.cycle()
        self.run_source("level(7)")
        told = json.loads(self.loaded('print(json.dumps([list(found), found["main"].look()]))'))
        self.assertEqual(told[0], ["main"])
        self.assertIn(["task", "scan", "runs", 60000, 2, 0, 0, 0], told[1])
        self.assertIn(["value", "port 502", "outputs", 0, 0, False, False], told[1])
        self.assertIn(["trend", "level", 60], told[1])
        rows = json.loads(self.loaded('print(json.dumps(found["main"].trend_rows("level", 0)))'))
        self.assertEqual((rows[0], rows[1][0][1:]), (1, [5, 5, 5]))
        self.loaded("""found["main"].force("port 502", "outputs", 3, 9)
    found["main"].write("port 502", "registers", 0, 30); found["main"].see(None)""")
        self.cycle()
        client = self.modbus()
        self.assertEqual(client.read_input_registers(0, 4).registers, [30, 0, 0, 9])
        self.assertEqual(self.world.value("high"), "<alarm high: acknowledged>")

    def test_program_runs_again_where_its_tasks_are(self):
        self.world.exec("root.p = 'mark = eidolon.session()'\nimport eidolon", "plant")
        self.assertEqual(self.loaded("print(_browser.run('/p', 'plant'))"), "plant\n")
        self.world.pass_time(
            lambda: "mark" in self.world.value("print(list(globals()))", "plant"), "it has run"
        )
        self.assertEqual(self.world.value("mark", "plant"), "'plant'")
