"""The module `control` and a coupler in the field that it reads and writes."""

import socket
import threading

from coupler import INPUT_BITS, INPUTS, SAFE, WATCHDOG_MS, Coupler
from world import World, WorldTest, wait_until

DEVICE = """
import control
def connect(**options):
    return control.device("10.0.2.2", read=(0, 2), write=(100, 2), heartbeat=200,
                          setup=[(300, 1)], port=%d, **options)
"""
SCAN = """
@control.task(20)
def scan(t):
    rack.outputs[0] = rack.inputs[0] + 1
"""
WATCH = """
rack, seen = connect(), []
@control.task(20)
def scan(t): seen.append((%s))
"""
# Pauses of minutes stand for a failover here. test_control_outage.py has the real outages.
NO_OUTAGES = "control.outage.OUTAGE_MS = 10000000"
QUALITY = "rack.quality, rack.inputs[0]"


class LiarTest(WorldTest):
    """Devices that answer each request wrongly."""

    def setUp(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(self.listener.close)
        self.world = World()
        self.addCleanup(self.world.stop)
        self.connections = 0

    def serve(self, answer):
        """Until the listener is closed."""
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                return
            self.connections += 1
            with connection:
                while request := connection.recv(100):
                    connection.sendall(answer(request))

    def connects_once_a_second(self, answer):
        thread = threading.Thread(target=self.serve, args=(answer,))
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(self.listener.shutdown, socket.SHUT_RDWR)
        port = self.listener.getsockname()[1]
        clock = "print(__import__('time').monotonic_ns() // 1000000)"
        begun_ms = int(self.world.value(clock))
        self.run_source(
            f"import control\nrack = control.device('10.0.2.2', read=(0, 1), port={port})\n"
            "@control.task(20)\ndef scan(t): rack.inputs[0]"
        )
        self.world.pass_time(lambda: self.connections > 4, "it is connected to again")
        connections = self.connections
        passed_ms = int(self.world.value(clock)) - begun_ms
        self.assertLessEqual(connections, 1 + passed_ms / 1000)

    def test_device_that_answers_another_request_is_connected_to_once_a_second(self):
        self.connects_once_a_second(lambda request: b"\xff\xff" + request[2:5] + b"\5\1\3\2\0\0")

    def test_device_that_refuses_is_connected_to_once_a_second(self):
        self.connects_once_a_second(lambda request: request[:5] + b"\3\1\x83\4")
        self.assertIn("exception 4", self.world.value("rack.error"))


class DeviceTest(WorldTest):
    def setUp(self):
        self.world = World()
        self.addCleanup(self.world.stop)
        self.coupler = Coupler()
        self.addCleanup(self.coupler.stop)
        self.run_source(DEVICE % self.coupler.port)

    def wait_output(self, value):
        wait_until(lambda: self.coupler.outputs()[0] == value, f"the output is {value}")

    def write_bits(self, bits):
        with self.coupler.lock:
            self.coupler.words.update({INPUT_BITS + at: bit for at, bit in enumerate(bits)})

    def wait_bits(self, bits):
        wait_until(lambda: self.coupler.output_bits() == bits, f"the bits are {bits}")

    def wait_beat(self):
        beats = self.coupler.beats
        wait_until(lambda: self.coupler.beats > beats, "the heartbeat rises")

    def test_inputs_are_read_and_outputs_written_with_each_scan(self):
        self.run_source("rack = connect()" + SCAN)
        for value in (41, 65000):
            self.coupler.words[INPUTS] = value
            self.wait_output(value + 1)
        self.wait_value(QUALITY, "('good', 65000)")

    def test_bits_are_read_and_written_with_each_scan(self):
        self.run_source(
            f"""
rack = connect(read_bits=(400, 10), write_bits=(500, 9), bits_function=1)
lamp = control.device("10.0.2.2", port={self.coupler.port}, unit=2, read_bits=(409, 1),
                      write_bits=(509, 1))
{SCAN}
    for at in range(9): rack.output_bits[at] = not rack.input_bits[at]
    lamp.output_bits[0] = lamp.input_bits[0]
"""
        )
        self.write_bits([1, 0, 0, 1, 1, 0, 1, 0, 1, 1])
        self.wait_bits([0, 1, 1, 0, 0, 1, 0, 1, 0, 1])
        self.write_bits([0, 1, 1, 0, 0, 1, 0, 1, 0, 0])
        self.wait_bits([1, 0, 0, 1, 1, 0, 1, 0, 1, 0])

    def test_bits_of_a_device_that_does_not_answer_are_safe(self):
        self.write_bits([0] * 10)
        self.coupler.answers.clear()
        settings = "read_bits=(400, 2), safe_bits=[1, 0], bad_ms=600000"
        self.run_source(f"rack = connect({settings})" + SCAN)
        self.wait_value("rack.input_bits[:]", "[True, False]")

    def test_watchdog_trips_when_nothing_is_committed_any_more_and_never_before(self):
        self.run_source("rack = connect()" + SCAN)
        self.wait_output(1)
        for _ in range(20):
            self.wait_beat()
            self.coupler.pass_time(WATCHDOG_MS - 1)
        self.wait_beat()
        self.assertEqual((self.coupler.trips, self.coupler.outputs()), (0, [1, 0]))
        self.world.command("hold")  # as the gate does without a majority

        def trips():
            self.coupler.pass_time(100)
            return self.coupler.trips == 1

        wait_until(trips, "the watchdog trips")
        self.assertEqual(self.coupler.outputs(), SAFE)
        self.world.command("release")
        self.wait_output(1)

    def test_device_that_does_not_answer_is_stale_then_bad_with_safe_values(self):
        self.coupler.words[INPUTS] = 5
        self.run_source("rack = connect(safe=[77, 0], stale_ms=100, bad_ms=600000)" + SCAN)
        self.wait_value(QUALITY, "('good', 5)")
        self.coupler.answers.clear()
        self.wait_value(QUALITY, "('stale', 5)")
        self.run_source("assert connect(safe=[77, 0], stale_ms=100, bad_ms=200) is rack")
        self.wait_value(QUALITY, "('bad', 77)")
        self.coupler.answers.set()
        self.wait_value(QUALITY, "('good', 5)")

    def test_inputs_are_safe_before_the_first_answer(self):
        self.coupler.answers.clear()
        self.run_source("rack = connect(safe=[77, 0], bad_ms=600000)" + SCAN)
        self.wait_value("rack.inputs[0]", "77")
        self.assertEqual(self.world.value("rack.quality"), "'bad'")

    def test_first_scan_after_a_program_begins_has_inputs(self):
        self.coupler.words[INPUTS] = 5
        self.run_source(WATCH % "rack.quality, rack.inputs[0]")
        self.wait_value("len(seen) > 0")
        self.assertEqual(self.world.value("seen[0]"), "('good', 5)")

    def test_bad_device_has_a_reason_also_when_it_is_but_slow(self):
        self.run_source(WATCH % "rack.quality, rack.error is None")
        self.run_source("connect(stale_ms=20, bad_ms=60)")
        self.wait_value("len(seen) > 0")
        for _ in range(3):
            self.coupler.answers.clear()
            self.wait_value("seen[-1][0]", "'bad'")
            self.coupler.answers.set()
            self.wait_value("seen[-1]", "('good', True)")  # the reason has gone
        self.assertEqual(self.world.value("('bad', True) in seen"), "False")

    def test_failover_just_after_a_scan_has_asked_for_one_is_not_the_devices_fault(self):
        self.run_source(WATCH.replace("connect()", "connect(bad_ms=300000)") % "rack.quality")
        self.run_source(NO_OUTAGES)
        self.wait_value("seen[-1:]", "['good']")
        self.coupler.answers.clear()
        self.wait_value("seen[-1]", "'stale'")
        self.run_source(
            "import _thread; lock = _thread.allocate_lock(); lock.acquire(); del seen[:-1]\n"
            "def stalls(was=rack._standstill.was):\n"
            "    global asked\n"
            "    rack._standstill.was = was; asked = was(); lock.acquire(); return asked\n"
            "rack._standstill.was = stalls"
        )
        self.wait_value("'asked' in globals()")
        self.world.command("stand 400000")
        self.run_source("count = len(seen); lock.release()")
        self.wait_value("len(seen) > count + 2")
        self.assertEqual(self.world.value("'bad' in seen"), "False")

    def test_time_in_which_the_world_stood_is_not_the_devices(self):
        patient = "connect(stale_ms=50, bad_ms=300000)"
        self.run_source(WATCH.replace("connect()", patient) % "rack.quality")
        self.run_source(NO_OUTAGES)
        self.wait_value("seen[-1:]", "['good']")
        self.run_source("del seen[:-1]")  # scans before the first answer
        connections = dict(self.coupler.server.active_connections)
        self.coupler.answers.clear()
        self.wait_value("seen[-1]", "'stale'")
        self.world.command("stand 400000")
        scans = int(self.world.value("len(seen)"))
        self.wait_value(f"len(seen) > {scans} + 2")
        self.assertEqual(self.world.value("'bad' in seen, rack.error"), "(False, None)")
        self.coupler.answers.set()
        self.wait_value("seen[-1]", "'good'")
        self.assertEqual(self.coupler.server.active_connections, connections)
        self.world.command("forward 400000")  # this time is its own, as it has to answer
        self.wait_value("seen[-1]", "'good'")

    def test_scan_that_raises_stops_the_heartbeat_unless_safe_sets_outputs(self):
        self.run_source(
            "rack = connect()\n@control.task(20)\ndef scan(t): rack.outputs[0] = 1 // 0"
        )
        for value in (6, 7):
            self.coupler.words[INPUTS] = value
            self.wait_value("rack.inputs[0]", str(value))  # it is read on
        self.assertEqual((self.coupler.beats, self.coupler.outputs()), (0, SAFE))
        self.run_source(
            "def hold(t): rack.outputs[0] = 30\n"
            "@control.task(20, safe=hold)\ndef scan(t): rack.outputs[0] = 1 // 0"
        )
        self.wait_output(30)
        self.wait_beat()

    def test_nothing_is_written_before_the_program_has_set_an_output(self):
        self.run_source("rack = connect()\n@control.task(20)\ndef display(t): rack.inputs[0]")
        for value in (6, 7):
            self.coupler.words[INPUTS] = value
            self.wait_value("rack.inputs[0]", str(value))
        self.assertEqual((self.coupler.beats, self.coupler.outputs()), (0, SAFE))
        self.run_source("rack.outputs[1] = 4")
        wait_until(lambda: self.coupler.outputs() == [0, 4], "it is written")

    def test_forced_inputs_and_outputs_hold_for_a_device_too(self):
        self.run_source("rack = connect()" + SCAN + "rack.inputs.force(0, 5)")
        self.wait_output(6)
        self.run_source("rack.outputs.force(0, 44)")
        self.wait_output(44)
        self.run_source("rack.inputs.unforce(); rack.outputs.unforce()")
        self.wait_output(1)

    def test_device_that_ends_its_connection_gets_a_new_one(self):
        self.run_source("rack = connect()" + SCAN)
        for value in range(1, 6):
            self.coupler.words[INPUTS] = value
            self.wait_output(value + 1)
            self.coupler.end_connections()

    def test_reason_of_a_refusal_is_told(self):
        self.run_source(f"rack = control.device('10.0.2.2', read=(7, 1), port={self.coupler.port})")
        self.wait_value("'exception 2' in (rack.error or '')", "True")
        self.assertEqual(self.world.value("rack"), f"<device 10.0.2.2:{self.coupler.port}/1: bad>")

    def test_bad_settings_are_refused(self):
        self.raises("safe has 1 values for 2 inputs", "connect(safe=[1])")
        self.raises("with a count up to 1968", "control.device('10.0.2.2', write_bits=(0, 1969))")
        self.raises("bits_function is 1", "connect(bits_function=3)")
        self.raises("with a count up to 125", "control.device('10.0.2.2', read=(0, 126))")
        self.raises("no register 70000", "control.device('10.0.2.2', heartbeat=70000)")
        self.raises("stale first, then bad", "connect(stale_ms=2000)")
