"""The module `control` after a long pause of the world: nothing from before it drives the plant."""

import subprocess

from coupler import INPUTS, OUTPUTS, Coupler
from test_control import TANK, ControlTest
from test_control_mqtt import MqttTest
from world import DEADLINE_S, World, WorldTest, wait_until

PUMP = """
import control
rack = control.device("10.0.2.2", port=%d, read=(0, 1), write=(100, 2), setup=[(300, 1)],
                      stale_ms=600000, bad_ms=600000)
seen = []
@control.task(20)
def scan(t):
    rack.outputs[0], rack.outputs[1] = rack.inputs[0] < 900, rack.inputs[0]
    seen.append((t.outages, rack.quality, rack.inputs[0]))
"""
# A machine that is busy with other tests makes no outage, then.
PATIENT = "import control; control.outage.OUTAGE_MS = 100000"
LONG_MS, SHORT_MS = 400000, 20000


class RecordingCoupler(Coupler):
    def __init__(self):
        self.writes = []
        super().__init__()

    def setValues(self, function, address, values):  # noqa: N802
        if address == OUTPUTS:
            self.writes.append(tuple(values))
        super().setValues(function, address, values)


class DeviceTest(WorldTest):
    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.stop)
        self.coupler = RecordingCoupler()
        self.addCleanup(self.coupler.stop)
        self.coupler.words[INPUTS] = 500
        self.run_source(PUMP % self.coupler.port + PATIENT)
        wait_until(lambda: (1, 500) in self.coupler.writes, "the pump runs")

    def fill_tank_during(self, *commands):
        """The device's thread waits before an exchange, while scans keep computing outputs."""
        self.run_source(
            "import _thread; gate = _thread.allocate_lock(); gate.acquire()\n"
            "def waits(talk=rack._talk):\n"
            "    global scans\n"
            "    rack._talk, scans = talk, len(seen); gate.acquire(); talk()\n"
            "rack._talk = waits"
        )
        self.wait_value("'scans' in globals() and len(seen) > scans + 2")
        self.coupler.words[INPUTS] = 990
        self.coupler.writes.clear()
        for command in commands:
            self.world.command(command)
        self.run_source("scans = len(seen)")
        self.wait_value("len(seen) > scans + 2")
        self.run_source("after = seen[-1]; gate.release()")
        wait_until(lambda: (0, 990) in self.coupler.writes, "the loop continues")

    def assert_outage(self, *commands):
        self.fill_tank_during(*commands)
        self.assertEqual(self.world.value("after"), "(1, 'bad', 500)")
        self.assertEqual(set(self.coupler.writes), {(0, 990)})
        self.wait_value("seen[-1], rack.error", "((1, 'good', 990), None)")

    def test_power_failure_makes_inputs_bad_and_drops_outputs(self):
        self.assert_outage(f"off {LONG_MS}", "resume")

    def test_lost_quorum_does_so(self):
        self.assert_outage(f"stand {LONG_MS}")

    def test_restore_does_so_however_quick(self):
        self.assert_outage("history 7")

    def test_slow_failover_is_harmless(self):
        self.fill_tank_during(f"stand {SHORT_MS}")
        self.assertEqual(self.world.value("after"), "(0, 'good', 500)")
        self.assertEqual(self.coupler.writes[0], (1, 500))

    def test_write_does_not_wait_in_the_log_for_a_quorum(self):
        self.run_source(
            "import eidolon, time\n"
            "def waits(commit=eidolon.commit):\n"
            "    global scans\n"
            "    eidolon.commit, scans = commit, len(seen)\n"
            "    while not scan.outages: time.sleep(0.01)\n"
            "eidolon.commit = waits"
        )
        self.wait_value("'scans' in globals()")
        self.coupler.words[INPUTS] = 990
        self.coupler.writes.clear()
        self.world.command(f"stand {LONG_MS}")
        wait_until(lambda: self.coupler.writes, "the loop continues")
        self.assertEqual(self.coupler.writes[0], (0, 990))


class BlockTest(ControlTest):
    def start(self, scan):
        self.run_source(f"{TANK}{PATIENT}\n{scan}")
        self.cycle()

    def pause(self, command):
        runs = self.status()["runs"]
        self.world.rest()
        self.world.command(command)
        wait_until(lambda: self.status()["runs"] > runs, "a scan runs")

    def test_pid_neither_integrates_nor_kicks_and_dt_is_one_period(self):
        self.start("""
pid, level, outputs, times = control.PID(1, ti=60, td=60, low=-9999, high=9999), 490, [], []
@control.task(60000)
def scan(t):
    times.append(t.dt)
    outputs.append(round(pid(level, 500, t.dt)))
""")
        self.pause("stand 6000000")
        self.run_source("level = 400")  # the device has been read again
        self.cycle()
        self.assertEqual(self.world.value("outputs"), "[20, 30, 30, 220]")
        self.assertEqual(self.world.value("set(times)"), "{60.0}")
        self.assertEqual(self.status()["outages"], 1)
        self.assertGreater(self.status()["missed"], 90)

    def test_suspended_machine_is_an_outage_without_a_resume(self):
        self.start("@control.task(60000)\ndef scan(t): pass")
        self.pause("forward 6000000")
        self.assertEqual(self.status()["outages"], 1)

    def test_failover_between_two_distant_scans_is_no_outage(self):
        self.run_source("import control\n@control.task(900000)\ndef scan(t): pass")
        self.wait_value("scan.runs", "1")
        self.world.rest()
        self.world.command("forward 800000")
        self.world.command("resume")
        self.assertEqual(self.world.value("control.outage.outages.look()"), "0")

    def test_command_from_before_is_dropped_and_reported_and_one_from_after_is_taken(self):
        self.start("moves, done = tank.commands(0), []\n"
                   "@control.task(60000)\ndef scan(t): done.extend(moves.take())")
        client = self.modbus()
        self.assertFalse(client.write_registers(0, [1, 11]).isError())
        self.world.command(f"off {LONG_MS}")
        self.assertFalse(client.write_registers(0, [2, 22]).isError())
        self.cycle()
        self.assertEqual(self.world.value("done, control.status()['! DROPPED']"),
                         "([22], {'port 502 registers[0]': 11})")

    def test_trend_row_does_not_span_a_power_failure(self):
        self.start("level, values = control.trend('level', seconds=86400), [1]\n"
                   "@control.task(60000)\ndef scan(t): level(values[-1])")
        self.run_source("values.append(9)")
        self.world.command(f"off {LONG_MS}")
        self.cycle()
        self.assertEqual(self.world.value("[row[1:] for row in level.read()]"), "[(1.0, 1.0, 1.0)]")


class BrokerTest(MqttTest):
    def test_broker_is_bad_until_it_answers_and_waiting_commands_are_dropped(self):
        self.run_source(f"""
site, seen = connect(keep_alive=60000), []
moves = site.commands("moves")
@control.task(20)
def scan(t): seen.append((t.outages, site.quality))
{PATIENT}""")
        self.wait_subscribed("moves")
        self.broker.publish("moves", "1 open")
        self.wait_value("len(moves._ready), seen[-1]", "(1, (0, 'good'))")
        self.world.command(f"stand {LONG_MS}")
        self.wait_value("seen[-1], site.error", "((1, 'good'), None)")
        self.assertEqual(self.world.value("[one for one in seen if one[0]][0]"), "(1, 'bad')")
        self.assertEqual(self.world.value("moves.take(), site.dropped['moves'][0]"), "([], 1)")


class KeptCommandsTest(MqttTest):
    COUNT = 50  # mosquitto sends 20, and the others as those are acknowledged
    PROGRAM = f"""
{PATIENT}
import _thread
gate, talk = _thread.allocate_lock(), control.mqtt_connection.Connection.talk
def waits(connection):
    with gate: pass
    talk(connection)
control.mqtt_connection.Connection.talk = waits
gate.acquire()
site, taken = connect(client="tank", keep_alive=60000, bad_ms=50000), []
level, moves = site.value("set", 500), site.commands("moves")
@control.task(20)
def scan(t): taken.extend(moves.take())
"""

    def connect_and_lose(self):
        self.run_source(self.PROGRAM + "gate.release()")
        self.wait_value("site.quality", "'good'")
        self.run_source("gate.acquire()")
        self.broker.end()
        self.wait_value("site.error is not None")
        self.broker.start()

    def publish(self):
        self.broker.publish("moves", *[f"{number} open {number}" for number in range(self.COUNT)])
        self.broker.publish("set", 600)

    def assert_dropped(self):
        self.wait_value("level.value, site.quality", "(600, 'good')")
        self.broker.publish("moves", f"{self.COUNT} close")
        self.wait_value("taken[-1:]", "['close']")
        self.assertEqual(
            self.world.value("taken, site.dropped['moves'][0], control.status()['! DROPPED']"),
            repr((["close"], self.COUNT, {"moves": f"open {self.COUNT - 1}"})))

    def test_outage_drops_the_commands_and_keeps_the_set_point(self):
        self.connect_and_lose()
        self.publish()
        self.world.command(f"off {LONG_MS}")
        self.run_source("gate.release()")
        self.assert_dropped()

    def test_outage_that_the_connection_survives_does_so(self):
        self.run_source(self.PROGRAM + "gate.release()")
        self.wait_value("site.quality", "'good'")
        self.run_source(
            "def waits(connection, receive=control.mqtt_connection.Connection._receive):\n"
            "    with gate: receive(connection)\n"
            "control.mqtt_connection.Connection._receive = waits; gate.acquire()")
        self.publish()
        self.world.command(f"stand {LONG_MS}")
        self.run_source("gate.release()")
        self.assert_dropped()
        self.assertEqual(self.broker.log().count(" as tank ("), 1)

    def test_disconnection_beyond_bad_ms_does_so(self):
        self.connect_and_lose()
        self.publish()
        self.world.command("forward 51000")
        self.run_source("gate.release()")
        self.assert_dropped()
        self.assertEqual(self.world.value("scan.outages"), "0")

    def test_first_connection_to_an_earlier_programs_session_does_so(self):
        subprocess.run(self.broker.command("sub", "-i", "tank", "-c", "-E", "-t", "moves", "-t",
                                           "set"), check=True, timeout=DEADLINE_S)
        self.publish()
        self.run_source(self.PROGRAM + "gate.release()")
        self.assert_dropped()
