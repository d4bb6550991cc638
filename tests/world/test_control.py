"""The module `control`: tasks and their account, the process image, Modbus as clients see it."""

import json
import os
import re
import struct
import subprocess

from pymodbus.client import ModbusTcpClient

from world import DEADLINE_S, TOP, WorldTest, wait_until

TANK = """
import control
tank = control.modbus_server(502)
"""

# Its period is so long that only the test's clock makes a cycle due.
COPIES = (
    TANK
    + """
def fail_safe(t):
    tank.outputs[0] = 7
@control.task(60000, safe=fail_safe)
def scan(t):
    tank.outputs[0] = tank.inputs[0] + tank.registers[0]
    tank.signals[0] = tank.coils[0]
"""
)


class ControlTest(WorldTest):
    PORTS = (502,)

    def status(self, name="scan"):
        told = self.world.value("import control, json; print(json.dumps(control.status()))")
        return json.loads(told)[name]

    def cycle(self, cycles=1):
        """Let so many cycles of a minute become due while nothing runs; returns after the scan."""

        def scans():
            counts = self.status()
            return counts["runs"] + counts["failed"]

        wait_until(scans, "the first scan has run")
        self.world.rest()
        before = scans()
        self.world.rest()
        self.world.command(f"forward {60000 * cycles}")
        wait_until(lambda: scans() > before, "a scan runs")

    def modbus(self):
        client = ModbusTcpClient("127.0.0.1", self.world.forwards[502], timeout=DEADLINE_S)
        self.assertTrue(client.connect())
        self.addCleanup(client.close)
        return client


class TaskTest(ControlTest):
    def test_cycles_that_could_not_run_are_counted_as_missed(self):
        self.run_source(COPIES)
        self.cycle()
        self.cycle(5)
        status = self.status()
        self.assertEqual((status["runs"], status["missed"], status["state"]), (3, 4, "runs"))
        self.assertGreaterEqual(status["late_ms_max"], 240000)

    def test_scan_is_told_the_time_since_the_last_one_by_the_grid(self):
        self.run_source(TANK + "times = []\n@control.task(60000)\ndef scan(t): times.append(t.dt)")
        self.cycle()
        self.cycle(3)
        self.cycle()
        self.assertEqual(self.world.value("times"), "[60.0, 60.0, 180.0, 60.0]")

    def test_move_is_a_gap_with_a_length(self):
        self.run_source(COPIES)
        self.cycle()
        self.run_source("import eidolon; eidolon.move(2)")
        self.cycle(4)
        status = self.status()
        self.assertEqual((status["takeovers"], status["missed"]), (1, 3))
        self.assertGreaterEqual(status["gap_ms"], 180000)

    def test_changed_scan_that_raises_gives_way_to_the_one_before_in_the_same_cycle(self):
        self.run_source(COPIES)
        self.cycle()
        self.run_source(
            "@control.task(60000)\ndef scan(t):\n tank.outputs[0] = 99\n tank.outputs[1] = 1 // 0"
        )
        self.modbus().write_register(0, 5)
        self.cycle()
        self.assertEqual(self.modbus().read_input_registers(0, 2).registers, [5, 0])
        status = self.status()
        self.assertEqual((status["state"], status["runs"], status["failed"]), ("former", 3, 1))
        self.assertIn("ZeroDivisionError", status["error"])

    def test_safe_values_go_out_while_a_scan_raises_and_it_is_tried_again(self):
        self.run_source(
            COPIES.replace("def scan(t):", "def scan(t):\n    10 // (9 - tank.registers[0])")
        )
        client = self.modbus()
        client.write_register(0, 9)
        self.cycle()
        self.assertEqual(client.read_input_registers(0, 1).registers, [7])
        self.assertEqual(self.status()["state"], "safe")
        client.write_register(0, 3)
        self.cycle()
        self.assertEqual(client.read_input_registers(0, 1).registers, [3])
        self.assertEqual(self.status()["state"], "runs")

    def test_scan_that_raises_keeps_what_the_prompt_assigned_meanwhile(self):
        self.run_source(
            TANK
            + """
import threading
began, assigned = threading.Event(), threading.Event()
@control.task(60000)
def scan(t):
    tank.outputs[0] = tank.outputs[1] = 99
    began.set()
    assigned.wait()
    tank.outputs[2] = 99
    raise ValueError
began.wait()
tank.outputs[1], tank.outputs[2], tank.outputs[3] = 1, 2, 3
assigned.set()
"""
        )
        wait_until(lambda: self.status()["state"] == "safe", "the scan has raised")
        self.world.rest()
        self.assertEqual(self.world.value("tank.outputs[:4]"), "[0, 1, 2, 3]")
        self.assertEqual(self.modbus().read_input_registers(0, 4).registers, [0, 1, 2, 3])

    def test_task_that_stops_keeps_what_the_prompt_assigned_unless_safe_sets_it(self):
        self.run_source(COPIES)
        self.cycle()
        self.run_source("tank.outputs[0] = tank.outputs[1] = 5; scan.stop()")
        self.world.command("forward 60000")
        self.wait_value("tank.outputs[0]", "7")
        self.world.rest()
        self.assertEqual(self.modbus().read_input_registers(0, 2).registers, [7, 5])

    def test_scan_that_raises_gives_its_commands_to_the_version_before(self):
        source = "@control.task(60000)\ndef scan(t):\n    taken.extend(moves.take())"
        self.run_source(TANK + "moves, taken = tank.commands(0), []\n" + source)
        self.cycle()
        self.run_source(source.replace("taken.extend(moves.take())", "moves.take()[0].start()"))
        self.modbus().write_registers(0, [1, 42])
        self.cycle()
        self.assertEqual(self.world.value("taken"), "[42]")

    def test_task_whose_thread_is_ended_says_so_and_leaves_safe_values(self):
        self.run_source(COPIES)
        self.cycle()
        self.run_source(
            "import eidolon\nfor t in eidolon.threads():\n"
            "    if t['thread'] == scan._thread: eidolon.interrupt(t['thread'])"
        )
        wait_until(lambda: self.status()["state"] == "stopped", "the task has stopped")
        self.wait_value("tank.outputs[0]", "7")
        self.assertEqual(self.modbus().read_input_registers(1001, 1).registers, [3])

    def test_stopped_task_runs_again_once_it_is_defined_again(self):
        self.run_source(COPIES + "scan.stop()")
        self.assertEqual(self.status()["state"], "stopped")
        self.run_source("@control.task(60000)\ndef scan(t): tank.outputs[0] = 8")
        self.wait_value("tank.outputs[0]", "8")

    def test_bad_periods_are_refused(self):
        self.run_source(TANK)
        self.raises("whole milliseconds: @task(100)", "@control.task\ndef scan(t): pass")
        self.raises("1 to 86400000 ms, not 0", "@control.task(0)\ndef scan(t): pass")


class ModbusTest(ControlTest):
    def test_writes_of_clients_come_when_a_scan_begins(self):
        self.run_source(COPIES)
        self.cycle()
        client = self.modbus()
        client.write_registers(1000, [20])
        client.write_register(0, 3)
        client.write_coil(0, True)
        self.assertEqual(self.world.value("tank.inputs[0], tank.coils[0]"), "(0, False)")
        self.assertEqual(client.read_holding_registers(0, 1).registers, [3])
        self.assertEqual(client.read_input_registers(0, 1).registers, [0])
        self.cycle()
        self.assertEqual(client.read_input_registers(0, 1).registers, [23])
        self.assertTrue(client.read_discrete_inputs(0, 1).bits[0])

    def test_what_a_scan_has_written_is_seen_when_it_has_ended(self):
        self.run_source(
            TANK
            + """
import threading
half, go_on = threading.Event(), threading.Event()
@control.task(60000)
def scan(t):
    tank.outputs[0] = 1
    half.set(); go_on.wait()
    tank.outputs[1] = 1
half.wait()
"""
        )
        client = self.modbus()
        self.assertEqual(client.read_input_registers(0, 2).registers, [0, 0])
        self.run_source("go_on.set()")
        wait_until(lambda: self.status()["runs"] == 1, "the scan has ended")
        self.assertEqual(client.read_input_registers(0, 2).registers, [1, 1])

    def test_all_functions_answer_pymodbus(self):
        self.run_source(TANK)
        client = self.modbus()
        client.write_coils(3, [True, False, True] * 4)
        self.assertEqual(client.read_coils(3, 12).bits[:12], [True, False, True] * 4)
        client.write_registers(998, [1, 2, 3, 65535])
        self.assertEqual(client.read_holding_registers(998, 4).registers, [1, 2, 3, 65535])
        client.mask_write_register(1001, 0x00FF, 0x1200)
        both = client.readwrite_registers(
            read_address=1000, read_count=2, write_address=1000, write_registers=[9]
        )
        self.assertEqual(both.registers, [9, 0x12FF])

    def test_mbpoll_reads_what_it_has_written(self):
        self.run_source(TANK)
        command = ["mbpoll", "-0", "-1", "-q", "-p", str(self.world.forwards[502]), "-r", "4"]
        subprocess.run([*command, "127.0.0.1", "42", "43"], check=True, stdout=subprocess.PIPE)
        read = subprocess.run([*command, "-c", "2", "127.0.0.1"], stdout=subprocess.PIPE, text=True)
        self.assertRegex(read.stdout, r"\[4\]:\s+42\n\[5\]:\s+43\n")

    def test_what_is_wrong_with_a_request_is_answered_as_the_protocol_has_it(self):
        self.run_source(TANK)
        connection = self.world.connect(502)
        for request, code in (
            ("2b0e0100", 1),  # a function that is not there
            ("0103e70002", 2),  # coils 999 and 1000
            ("0307d00001", 2),  # holding register 2000
            ("0300000000", 3),  # none
            ("030000007e", 3),  # 126
            ("0500000001", 3),  # neither on nor off
            ("100000000204ffff", 3),  # two registers announced, one sent
            ("0300", 3),
        ):
            body = bytes.fromhex(request)
            connection.send(struct.pack(">HHHB", 77, 0, len(body) + 1, 5) + body)
            answer = struct.pack(">HHHBBB", 77, 0, 3, 5, body[0] | 128, code)
            connection.expect(b"^" + b"".join(b"\\x%02x" % byte for byte in answer) + b"$")
            connection.received, connection.taken = b"", 0

    def test_requests_in_pieces_and_in_a_row_are_answered_in_order(self):
        self.run_source(TANK)
        connection = self.world.connect(502)
        requests = b"".join(struct.pack(">HHHBBHH", n, 0, 6, 1, 6, n, n) for n in range(300))
        connection.send(requests[:5])
        self.world.rest()
        connection.send(requests[5:])
        wait_until(lambda: connection.receive() and len(connection.received) >= 3600, "all answers")
        self.assertEqual(connection.received, requests)

    def test_what_is_not_modbus_ends_its_connection_alone(self):
        self.run_source(TANK)
        client = self.modbus()
        self.world.connect(502, b"GET / HTTP/1.1\r\n\r\n").wait_end()
        self.assertEqual(client.read_coils(0, 1).bits[0], False)

    def test_client_beyond_the_bound_takes_the_place_of_the_one_idle_longest(self):
        self.run_source(TANK)
        idle = self.world.connect(502, bytes.fromhex("000100000006010100000001"))
        idle.expect(b"\x01\x01\x01\x00$")
        for client in [self.modbus() for _ in range(64)]:
            self.assertFalse(client.read_coils(0, 1).isError())
        idle.wait_end()

    def test_server_whose_thread_was_ended_starts_again_with_its_values(self):
        self.run_source(TANK)
        self.modbus().write_register(0, 42)
        connection = self.world.connect(502)
        self.run_source(
            "import eidolon\nfor t in eidolon.threads():\n"
            "    if t['kind'] == 'thread': eidolon.interrupt(t['thread'])"
        )
        connection.wait_end()
        self.run_source("assert control.modbus_server(502) is tank")
        self.assertEqual(self.modbus().read_holding_registers(0, 1).registers, [42])

    def test_clients_can_be_limited_to_reading_and_by_address(self):
        self.run_source(TANK + "control.modbus_server(502, writers=['10.9.0.0/16'])")
        client = self.modbus()
        self.assertEqual(client.write_register(0, 1).exception_code, 1)
        self.assertEqual(client.read_holding_registers(0, 1).registers, [0])
        self.run_source("control.modbus_server(502, clients=['10.9.8.7'])")
        self.world.connect(502).wait_end()
        self.raises("is not an address such as", "control.modbus_server(502, clients=['plc'])")

    def test_command_that_is_sent_again_is_taken_once(self):
        self.run_source(
            TANK
            + """
moves, taken = tank.commands(10), []
@control.task(60000)
def scan(t): taken.extend(moves.take())
"""
        )
        client = self.modbus()
        for sequence, value in ((65535, 5), (0, 6), (0, 6), (1, 6)):
            self.assertFalse(client.write_registers(10, [sequence, value]).isError())
        self.assertEqual(client.write_registers(10, [0, 6]).exception_code, 3)  # old
        self.assertEqual(client.write_registers(10, [1, 7]).exception_code, 3)  # another command
        self.assertEqual(client.write_register(11, 7).exception_code, 2)  # without its number
        self.cycle()
        self.cycle()
        self.assertEqual(self.world.value("taken"), "[5, 6, 6]")
        self.assertEqual(client.read_holding_registers(10, 2).registers, [1, 6])

    def test_commands_that_no_scan_takes_are_refused_as_busy(self):
        self.run_source(TANK + "doses = tank.commands(0, words=2)")
        client = self.modbus()
        codes = [
            getattr(client.write_registers(0, [n, n, n]), "exception_code", 0) for n in range(65)
        ]
        self.assertEqual(codes, [0] * 64 + [6])

    def test_account_of_a_task_is_read_by_modbus(self):
        self.run_source(COPIES)
        self.cycle()
        self.cycle(3)
        account = self.modbus().read_input_registers(1000, 8).registers
        self.assertEqual(account[:7], [3, 0, 2, 0, 0, 0, 0])

    def test_value_that_a_register_cannot_hold_is_refused(self):
        self.run_source(TANK + "tank.outputs[0] = -1.6")
        self.assertEqual(self.world.value("control.signed(tank.outputs[0])"), "-2")
        self.raises("outputs[3] cannot be 65536", "tank.outputs[3] = 65536")
        self.raises("outputs end at 999: no 1000", "tank.outputs[1000] = 1")


class ManualTest(ControlTest):
    def test_tank_of_the_manual_keeps_its_level_also_when_its_code_is_broken(self):
        with open(os.path.join(TOP, "docs", "control.md")) as page:
            tank, plant = re.findall(r"```python\n(.*?)```", page.read(), re.S)
        self.run_source(tank)
        client = self.modbus()
        wait_until(lambda: client.read_discrete_inputs(1, 1).bits[0], "the alarm: it is empty")
        self.run_source(plant)
        self.wait_level(client, 500)
        self.assertFalse(client.read_discrete_inputs(1, 1).bits[0])
        self.run_source(tank.replace("level = tank", "level = tonk"))
        client.write_register(0, 700)
        self.wait_level(client, 700)
        self.assertEqual(self.status()["state"], "former")
        self.run_source(tank)
        self.world.pass_time(lambda: self.status()["state"] == "runs", "the mended scan runs")
        self.assertIn(" of 700 mm, ok", self.world.value("root.tank"))

    def test_gain_that_is_changed_in_the_manuals_program_counts_when_it_is_sent_again(self):
        with open(os.path.join(TOP, "docs", "control.md")) as page:
            tank = re.search(r"```python\n(.*?)```", page.read(), re.S)[1]
        self.run_source(tank)
        self.run_source("level_control.integral = 12")
        self.run_source(re.sub(r"(level_control.kp.* = )5, 5", r"\g<1>7, 9", tank))
        known = "level_control.kp, level_control.ti, level_control.integral >= 12"
        self.assertEqual(self.world.value(known), "(7, 9, True)")

    def wait_level(self, client, level):
        def is_there():
            return abs(client.read_holding_registers(1000, 1).registers[0] - level) < 3

        self.world.pass_time(is_there, f"the tank has {level} mm")


class PidTest(ControlTest):
    def test_output_stays_in_its_range_and_returns_at_once(self):
        """A tank that cannot be filled in time: its valve closes when the level is reached."""
        self.run_source(
            """
import control
pid, level, valves = control.PID(2, ti=10), 0, []
for _ in range(3000):
    valve = pid(level, 50, 0.1)
    valves.append(valve)
    level += valve / 100 - 0.3
"""
        )
        self.assertEqual(self.world.value("min(valves) >= 0, max(valves)"), "(True, 100)")
        self.assertEqual(self.world.value("round(level, 1), round(valve)"), "(50.0, 30)")
