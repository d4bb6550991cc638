"""A program that is sent again: the tasks that it has no more end."""

from test_control import COPIES, ControlTest

SCREEN = "\n@control.task(60000)\ndef screen(t): root.level = tank.outputs[0]\n"


class ProgramTest(ControlTest):
    def states(self):
        self.world.rest()
        told = self.world.value("sorted([(t.name, t.state()) for t in control.tasks.tasks])")
        return dict(eval(told))  # of this test's own world

    def test_task_that_is_renamed_ends_and_its_outputs_are_the_new_ones(self):
        self.run_source(COPIES)
        self.cycle()
        client = self.modbus()
        client.write_register(0, 30)
        said = self.run_source(COPIES.replace("def scan", "def control_loop"))
        self.assertIn("task scan has ended", said)
        self.assertEqual(self.states(), {"scan": "stopped", "control_loop": "runs"})
        self.world.command("forward 60000")
        self.world.rest()
        self.assertEqual(client.read_input_registers(0, 1).registers, [30])
        self.assertIn("has no task scan any more", self.status()["error"])

    def test_task_that_is_renamed_and_changed_ends(self):
        self.run_source(COPIES)
        self.cycle()
        changed = COPIES.replace("def scan", "def control_loop").replace("tank.registers[0]", "5")
        self.assertIn("task scan has ended", self.run_source(changed))
        self.assertEqual(self.states(), {"scan": "stopped", "control_loop": "runs"})
        self.assertIn("task control_loop has ended", self.run_source(COPIES))
        self.assertEqual(self.states(), {"scan": "runs", "control_loop": "stopped"})

    def test_copy_for_another_plant_goes_on_beside_the_first_one(self):
        self.run_source(COPIES)
        self.cycle()
        copy = COPIES.replace("tank", "boiler").replace("scan", "heat").replace("502", "503")
        self.assertEqual(self.run_source(copy), "")
        self.assertEqual(self.states(), {"scan": "runs", "heat": "runs"})

    def test_other_program_that_writes_the_same_is_told(self):
        self.run_source(COPIES)
        self.cycle()
        said = self.run_source("@control.task(60000)\ndef night(t): tank.outputs[0] = 0")
        self.assertIn("task scan still runs. This program writes port 502 outputs[0], too", said)
        self.assertEqual(self.states(), {"scan": "runs", "night": "runs"})

    def test_task_that_is_deleted_ends_with_its_safe_values(self):
        self.run_source(COPIES + SCREEN)
        self.cycle()
        again = COPIES[: COPIES.index("@control.task")] + SCREEN
        self.assertIn("task scan has ended", self.run_source(again))
        self.assertEqual(self.states(), {"scan": "stopped", "screen": "runs"})
        self.world.command("forward 60000")
        self.world.rest()
        self.assertEqual(self.modbus().read_input_registers(0, 1).registers, [7])
        self.run_source(COPIES + SCREEN)
        self.assertEqual(self.states(), {"scan": "runs", "screen": "runs"})

    def test_program_in_a_file_is_known_by_its_name(self):
        self.run_source(f"import eidolon\nroot.plant = {COPIES!r}\neidolon.run('/plant')")
        self.assertEqual(self.states(), {"scan": "runs"})
        self.run_source("root.plant = 'print(1)'\neidolon.run('/plant')")
        self.assertEqual(self.states(), {"scan": "stopped"})

    def test_tasks_of_another_program_go_on(self):
        self.run_source(COPIES)
        self.cycle()
        self.assertEqual(self.run_source(SCREEN), "")
        self.assertEqual(self.run_source(COPIES), "")
        self.assertEqual(self.states(), {"scan": "runs", "screen": "runs"})

    def test_part_of_a_program_ends_nothing_and_says_what_goes_on(self):
        self.run_source(COPIES + SCREEN)
        said = self.run_source(SCREEN.replace("root.level", "root.height"))
        self.assertIn("task scan still runs", said)
        self.assertEqual(self.states(), {"scan": "runs", "screen": "runs"})
        self.run_source(COPIES)
        self.assertEqual(self.states(), {"scan": "runs", "screen": "stopped"})

    def test_program_that_raises_ends_nothing(self):
        self.run_source(COPIES + SCREEN)
        self.raises("ZeroDivisionError", COPIES + "1 // 0" + SCREEN)
        self.assertEqual(self.states(), {"scan": "runs", "screen": "runs"})

    def test_task_that_is_defined_once_stays(self):
        once = "if 'scan' not in globals():" + COPIES.replace("\n", "\n    ")
        self.run_source(once + SCREEN)
        self.run_source(once + SCREEN)
        self.assertEqual(self.states(), {"scan": "runs", "screen": "runs"})

    def test_places_of_tasks_that_ended_are_given_again(self):
        for number in range(20):
            self.run_source(COPIES.replace("def scan", f"def scan_{number}"))
        self.assertEqual(self.states()["scan_19"], "runs")
