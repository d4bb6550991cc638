"""The module `control` after a device's link was bad: no output from before drives the plant."""

from coupler import INPUTS, OUTPUTS, Coupler
from test_control_outage import PATIENT
from world import World, WorldTest, wait_until

BAD_MS = 50000  # only `forward` gets there
RACK = f"""
{PATIENT}
def connect(read=(0, 1)):
    return control.device("10.0.2.2", port=%d, read=read, write=(100, 2), setup=[(300, 1)],
                          bad_ms={BAD_MS})
"""
PUMP = """
rack = connect()
@control.task(%d)
def scan(t):
    if rack.quality != "bad":
        rack.outputs[0], rack.outputs[1] = rack.inputs[0] < 900, rack.inputs[0]
"""


class Rack(Coupler):
    """Answers with exception 4 while `fails` has the function, and 2 while `lacks` has it."""

    def __init__(self):
        self.writes, self.fails, self.lacks, self.reads = [], (), (), 0
        super().__init__()

    def validate(self, function, address, count=1):
        if function in self.fails:
            raise RuntimeError("out of order")
        self.reads += function == 3
        return function not in self.lacks

    def setValues(self, function, address, values):  # noqa: N802
        if address == OUTPUTS:
            self.writes.append(tuple(values))
        super().setValues(function, address, values)


class LinkTest(WorldTest):
    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.stop)
        self.rack = Rack()
        self.addCleanup(self.rack.stop)
        self.rack.words[INPUTS] = 500
        self.run_source(RACK % self.rack.port)

    def break_link(self, functions=(3, 6, 16)):
        wait_until(lambda: (1, 500) in self.rack.writes, "the pump runs")
        self.rack.fails = functions
        self.wait_value("'exception 4' in (rack.error or '')")
        self.world.command(f"forward {BAD_MS + 1}")

    def fill_tank_and_repair(self):
        self.wait_value("rack.quality", "'bad'")
        self.rack.words[INPUTS] = 990
        self.rack.writes.clear()
        self.rack.fails = ()

    def assert_first_write(self, outputs):
        wait_until(lambda: self.rack.writes, "it is written")
        self.assertEqual(self.rack.writes[0], outputs)

    def test_first_write_is_computed_from_new_inputs(self):
        self.run_source(PUMP % 20)
        self.break_link()
        self.fill_tank_and_repair()
        self.assert_first_write((0, 990))
        self.wait_value("rack.quality, rack.error, scan.outages", "('good', None, 0)")

    def test_device_that_was_absent_from_the_start_is_read_first(self):
        self.rack.fails = 3, 6, 16
        self.run_source("rack = connect()\n@control.task(20)\n"
                        "def scan(t): rack.outputs[0] = rack.inputs[0] < 900")
        self.wait_value("scan.runs > 0")
        self.fill_tank_and_repair()
        self.assert_first_write((0, 0))

    def test_scan_of_another_task_does_not_release_old_outputs(self):
        self.run_source(PUMP % 3600000 + "@control.task(20)\ndef display(t): pass")
        self.break_link()
        self.fill_tank_and_repair()
        self.wait_value("rack.inputs[0]", "990")
        reads = self.rack.reads
        wait_until(lambda: self.rack.reads > reads + 2, "more exchanges")
        self.assertEqual(self.rack.writes, [])
        self.run_source("scan.stop()\n@control.task(20)\ndef display(t): rack.outputs[0] = 0")
        wait_until(lambda: (0, 500) in self.rack.writes, "a stopped task is not awaited")

    def test_device_without_inputs_is_probed_even_if_it_supports_no_read(self):
        self.rack.lacks = (3,)
        self.run_source("rack, level = connect(read=(0, 0)), 500\n@control.task(20)\ndef scan(t):\n"
                        "    if rack.quality != 'bad':\n"
                        "        rack.outputs[0], rack.outputs[1] = level < 900, level")
        self.break_link(functions=(3, 16))
        self.wait_value("rack.quality", "'bad'")
        self.run_source("level = 990")
        runs = self.world.value("scan.runs")
        self.wait_value(f"scan.runs > {runs} + 2")
        self.fill_tank_and_repair()
        self.assert_first_write((0, 990))

    def test_device_that_refuses_only_writes_keeps_its_error(self):
        self.run_source(PUMP % 20 + "    errors.add((rack.inputs[0], rack.error))\nerrors = set()")
        self.break_link(functions=(16,))
        self.rack.words[INPUTS] = 990
        self.world.pass_time(lambda: self.world.value("rack.inputs[0]") == "990", "it is read")
        runs = self.world.value("scan.runs")
        self.wait_value(f"scan.runs > {runs} + 2")
        self.assertEqual(self.world.value("{error for level, error in errors if level == 990}"),
                         "{'Refusal: exception 4'}")

    def test_tcp_does_not_repeat_a_write_that_timed_out_behind_a_cut_cable(self):
        self.run_source(PUMP % 100000)  # the ARP entry must outlast it, or the write waits there
        self.wait_value("scan.runs, rack._waits_from_ms", "(1, None)")
        self.world.rest()
        self.world.command("hold")
        self.world.command("forward 100000")
        self.world.rest(held=1)
        self.world.command(f"forward {BAD_MS + 1}")
        self.world.rest()
        self.world.command("drop")
        self.rack.words[INPUTS] = 990
        self.rack.writes.clear()
        self.world.command("release")
        self.world.pass_time(lambda: self.rack.writes, "it is written")
        self.assert_first_write((0, 990))
