"""The example of docs/control.md, through failovers and outages.

`make test-long` runs it with EIDOLON_KILLS=30 and EIDOLON_OUTAGES=5."""

import collections
import os
import runpy
import subprocess
import threading
import time

import transcript
from lab import DEADLINE_S, ROOT, TestCase, wait_until
from scenario import Scenario
from sets import release

KILLS = int(os.environ.get("EIDOLON_KILLS", "3"))
OUTAGES = int(os.environ.get("EIDOLON_OUTAGES", "2"))
EXAMPLE = os.path.join(ROOT, "docs", "examples", "tank")
OUTAGE_S = 8  # tank.service allows 5
SERVER_START_S = 180  # see the guide
EMPTY_MM, FULL_MM = 0, 1000
NEIGHBOURS = ("while :; do :; done",
              "while dd if=/dev/urandom of=/tmp/written bs=64k count=128; do :; done")

Write = collections.namedtuple("Write", "pump doses cycles")


class Plant(runpy.run_path(f"{EXAMPLE}/plant.py")["Plant"]):
    """The test sets the level, and all writes are recorded."""

    def __init__(self):
        super().__init__()
        self.level, self.writes = EMPTY_MM, []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def read_level(self):
        return self.level

    def write_outputs(self, *outputs):
        self.writes.append(Write(*outputs))


class Panel:
    """`lines` has the second words of the program's lines, by their first words."""

    def __init__(self, *command):
        self.lines = collections.defaultdict(list)
        self.keeps_dosing, self.doses_sent = False, 0
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        text=True, bufsize=1)
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            name, value = line.split()
            self.lines[name].append(int(value) if value.isdigit() else value)
            if self.keeps_dosing and name == "doses" and int(value) == self.doses_sent:
                self.dose()

    def call(self, method):
        print(method, file=self.process.stdin)

    def dose(self):
        self.doses_sent += 1
        self.call("dose")

    def wait_more(self, name, count):
        wanted = len(self.lines[name]) + count

        def has_them():
            if self.process.poll() is not None:
                raise AssertionError("the panel has lost its session")
            return len(self.lines[name]) >= wanted
        wait_until(has_them, f"the panel prints {name} {count} more times")

    def close(self):
        self.keeps_dosing = False
        self.process.kill()
        self.reader.join()
        self.process.communicate()


@release
class Tank(Scenario):
    OPTIONS = {"system": "small", "size": "256M"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        built = os.path.join(cls.cluster.parent, "tank")
        subprocess.run([f"{EXAMPLE}/compile", built], check=True)
        cls.cluster.command("put", built, "--to", "/opt/")
        cls.cluster.command("put", f"{EXAMPLE}/tank.service", "--to", "/etc/systemd/system/")
        cls.panel = f"{built}/panel", "opc.tcp://" + cls.cluster.forward(4840)

    def setUp(self):
        super().setUp()
        self.plant = Plant()
        self.addCleanup(self.plant.server_close)
        self.addCleanup(self.plant.shutdown)
        self.shell(f"echo '{self.plant.configuration()}' >/etc/tank.conf; systemctl restart tank")
        self.start_pump()

    def shell(self, script):
        return self.cluster.command("shell", "--", "sh", "-c", script)

    def start_pump(self):
        def accepted():  # the server may not listen yet
            return subprocess.run(self.panel, input=b"start\n", capture_output=True,
                                  timeout=DEADLINE_S).returncode == 0
        self.plant.level = EMPTY_MM
        wait_until(accepted, "the controller accepts `start`", SERVER_START_S, pause_s=1)
        wait_until(lambda: self.plant.writes and self.plant.writes[-1].pump, "the pump runs")

    def outage_events(self):
        return self.cluster.command("events").count("controller")

    def assertConsecutive(self, numbers):  # noqa: N802
        self.assertEqual(numbers, list(range(numbers[0], numbers[0] + len(numbers))))

    def test_kills_beside_busy_neighbours_lose_and_repeat_nothing(self):
        events = self.outage_events()
        panel = Panel(*self.panel, "updates", "doses", "missed")
        self.addCleanup(panel.close)
        neighbours = " ".join(self.shell(f"setsid sh -c '{script}' >/dev/null 2>&1 & echo $!")
                              .strip() for script in NEIGHBOURS)
        panel.wait_more("updates", 3)
        panel.keeps_dosing = True
        panel.dose()
        for _ in range(KILLS):
            leader = self.cluster.wait_host()
            self.cluster.kill(leader)
            panel.wait_more("dose", 3)
            self.cluster.start_node(leader)
            self.cluster.wait_ok()
        panel.keeps_dosing = False
        self.shell(f"kill {neighbours}")
        wait_until(lambda: panel.lines["doses"][-1] >= panel.doses_sent, "the last dose is taken")
        panel.wait_more("updates", 10)

        writes = list(self.plant.writes)
        print(f"{KILLS} kills: {len(panel.lines['updates'])} notifications, {panel.doses_sent} "
              f"commands, {len(writes)} cycles, {panel.lines['missed'][-1]} missed")
        self.assertConsecutive(list(panel.lines["updates"]))
        self.assertConsecutive([write.cycles for write in writes])
        self.assertEqual(panel.lines["doses"], list(range(panel.doses_sent + 1)))
        self.assertEqual(writes[-1].doses, panel.doses_sent)
        self.assertEqual(self.outage_events(), events)

    def test_outages_restart_it_without_a_write_from_old_inputs(self):
        events = self.outage_events()
        for number in range(OUTAGES):
            if loses_quorum := number % 2:
                for node in self.cluster.others(self.cluster.wait_host()):
                    self.cluster.isolate(node)
            else:
                self.cluster.kill_all()
            time.sleep(OUTAGE_S)
            self.plant.level, self.plant.writes = FULL_MM, []
            if loses_quorum:
                self.cluster.heal()
            else:
                self.cluster.start()
            wait_until(lambda: len(self.plant.writes) >= 10, "the controller writes again",
                       SERVER_START_S)
            self.assertEqual(self.plant.writes[:10], [(0, 0, cycle) for cycle in range(1, 11)])
            self.cluster.wait_ok()
            self.start_pump()
            self.assertConsecutive([write.cycles for write in self.plant.writes])
        self.assertEqual(self.outage_events(), events + OUTAGES)


@release
class Guide(TestCase):
    def test_guide_as_printed_keeps_the_plant_running_and_then_stopped(self):
        steps = transcript.run(self, "docs/control.md")
        values = [step for step in steps if "$url running" in step.command]
        self.assertEqual(len(values), 2)
        self.assertEqual([step.output for step in values], [step.shown for step in values])
