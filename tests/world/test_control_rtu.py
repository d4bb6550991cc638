"""`control.device` with Modbus RTU over TCP."""

from pymodbus.framer.rtu_framer import ModbusRtuFramer

from coupler import INPUT_BITS, INPUTS, Coupler
from serial_line import SerialLine, frame
from sets import slow
from world import World, WorldTest, wait_until

UNITS = """
import control
def connect(unit, **options):
    options = {"reply_ms": 20000, "stale_ms": 60000, "bad_ms": 60000, **options}
    return control.device("10.0.2.2", port=%d, framing="rtu", unit=unit, read=(0, 1), **options)
units, seen = [], set()
@control.task(20)
def scan(t):
    seen.update((at, unit.inputs[0]) for at, unit in enumerate(units) if unit.quality != "bad")
"""


class RtuTest(WorldTest):
    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.stop)

    def line(self, reply=None):
        line = SerialLine(reply)
        self.addCleanup(line.stop)
        self.run_source(UNITS % line.port)
        return line

    def wait_true(self, condition):
        wait_until(lambda: self.world.value(condition) == "True", condition)

    def test_pymodbus_is_read_and_written_after_the_framing_is_corrected(self):
        coupler = Coupler(framer=ModbusRtuFramer)
        self.addCleanup(coupler.stop)
        coupler.words.update({INPUTS: 41, INPUT_BITS + 9: 1})
        self.run_source(f"""
import control
for framing in "tcp", "rtu":
    rack = control.device("10.0.2.2", port={coupler.port}, framing=framing, read=(0, 2),
                          write=(100, 2), heartbeat=200, setup=[(300, 1)], read_bits=(400, 10),
                          write_bits=(500, 2))
@control.task(20)
def scan(t): rack.outputs[0], rack.output_bits[1] = rack.inputs[0] + 1, rack.input_bits[9]
""")
        wait_until(lambda: coupler.outputs()[0] == 42 and coupler.output_bits()[:2] == [0, 1]
                   and coupler.beats > 2, "outputs follow inputs")

    @slow
    def test_32_units_take_turns_on_one_connection(self):
        line = self.line()
        self.run_source("units += [connect(unit) for unit in range(1, 33)]")
        line.wait_requests(range(1, 33), 5)
        self.wait_true("seen == {(at, at + 1) for at in range(32)}")
        self.assertEqual((line.connections, line.collisions), (1, 0))

    def test_silent_unit_leaves_the_others_working_and_returns(self):
        silent = {2}
        line = self.line(lambda unit, right: b"" if unit in silent else right)
        self.run_source("units += connect(1, setup=[(300, 1)]), connect(2, reply_ms=200)")
        line.wait_requests([2], 2)
        line.wait_requests([1], 5)
        self.wait_true("'unit 2 is silent for 200 ms' in units[1].error")
        self.assertEqual((self.world.value("seen"), line.writes), ("{(0, 1)}", 1))
        silent.clear()
        self.wait_true("seen == {(0, 1), (1, 2)}")

    def test_lost_connection_repeats_the_setup_of_all_units(self):
        faults = []

        def reply(unit, right):
            if faults:
                raise faults.pop()
            return right
        line = self.line(reply)
        self.run_source("units += [connect(unit, setup=[(300, 1)]) for unit in (1, 2, 3)]")
        line.wait_requests([1, 2, 3], 3)
        faults.append(ConnectionError())
        line.wait_requests([1, 2, 3], 5)
        self.assertEqual((line.connections, line.writes), (2, 6))

    def test_late_reply_of_another_unit_and_noise_are_discarded(self):
        line = self.line(lambda unit, right: frame(b"\x09\3\2\0\x63") + right + b"\xff")
        self.run_source("units.append(connect(1))")
        line.wait_requests([1], 10)
        self.assertEqual((self.world.value("seen"), line.connections), ("{(0, 1)}", 1))

    def test_wrong_replies_are_named_and_never_inputs(self):
        self.line(lambda unit, right: {
            1: right[:4] + b"\x63" + right[5:], 2: frame(b"\2\x83\2"), 3: frame(b"\3\3\0"),
            4: frame(b"\4\4\2\0\1"), 5: frame(b"\5\6\0\0\0\1"), 6: frame(b"\7\3\0") * 32}[unit])
        errors = ("wrong CRC", "exception 2", "wrong number", "another request", "another write",
                  "second client")
        for unit, error in enumerate(errors, 1):
            self.run_source(f"units.append(connect({unit}))")
            self.wait_true(f"{error!r} in units[-1].error")
        self.assertEqual(self.world.value("seen"), "set()")

    def test_bad_settings_are_refused(self):
        self.run_source("""
import control
def error(**options):
    try: control.device("10.0.2.2", **options)
    except ValueError as error: return str(error)
""")
        for options, error in (("framing='ascii'", "framing is"), ("reply_ms=5", "is for framing"),
                               ("framing='rtu', unit=0", "broadcast"),
                               ("framing='rtu', reply_ms=0", "1 to 60000")):
            self.assertIn(error, self.world.value(f"error({options})"))
