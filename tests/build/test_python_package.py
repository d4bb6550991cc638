"""The Python package for workstations, as it is installed, under Debian's pytest and mypy."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from sets import slow

ROOT = Path(__file__).resolve().parents[2]

CASES = '''
import asyncio, datetime, os, time
from time import time as imported_time
import eidolon, pytest
from eidolon import root

eidolon.application()

class Order:
    def __init__(self):
        self.seen, self.approved = [], asyncio.Event()
    def tick(self, left):
        self.seen.append(time.time())
        if left:
            eidolon.call_at(datetime.datetime.now() + datetime.timedelta(seconds=10),
                            self.tick, left - 1)
    def spin(self):
        eidolon.call_at(0, self.spin)
    async def ship(self, error=None):
        await self.approved.wait()
        await asyncio.sleep(3600.1)
        if error:
            raise error
        return "shipped"

@pytest.mark.parametrize("again", range(2))
def test_nothing_is_left_and_no_file_is_written(again, clock):
    assert (list(root), eidolon.alarms()) == ([], [])
    root.eidolon_test = eidolon.Directory()
    root.eidolon_test.text = "hello"
    assert isinstance(eidolon.call_at(0, print), eidolon.Alarm)
    eidolon.commit()
    assert root["eidolon_test"].text == "hello" and not os.path.exists("/eidolon_test")

def test_each_alarm_fires_at_its_time(clock):
    order, start = Order(), time.time()
    eidolon.call_at(start + 5, order.tick, 9)
    eidolon.call_at(start + 6, order.tick, 9).cancel()
    clock.advance(30)
    assert order.seen == [start + 5, start + 15, start + 25]
    assert imported_time() == time.time_ns() / 1e9 == start + 30

def test_dates_follow(clock):
    before = datetime.datetime.now(datetime.timezone.utc), datetime.date.today()
    clock.advance(datetime.timedelta(days=400))
    assert (datetime.datetime.now(datetime.timezone.utc) - before[0]).days == 400
    assert (datetime.date.today() - before[1]).days >= 399

def test_a_task_waits_for_events_and_for_the_clock(clock):
    order = Order()
    task = clock.start(order.ship())
    order.approved.set()
    clock.advance(3600)
    assert not task.done()
    clock.advance(1)
    assert task.result() == "shipped"

def test_a_failed_alarm_fails_the_test(clock):
    order = Order()
    order.approved.set()
    eidolon.call_at(0, order.tick)
    eidolon.call_at(0, order.ship, KeyError())
    pytest.raises(TypeError, clock.advance)
    pytest.raises(KeyError, clock.advance, 4000)

def test_bad_uses_are_refused(clock, monkeypatch):
    pytest.raises(ValueError, clock.advance, -1)
    pytest.raises(TypeError, eidolon.call_at, "soon", print)
    pytest.raises(RuntimeError, eidolon.node).match("needs a world")
    pytest.raises(RuntimeError, eidolon.grant, []).match("needs a world")
    monkeypatch.setattr("eidolon.testing.STEPS_AT_ONE_TIME_MAX", 10)
    Order().spin()
    pytest.raises(RuntimeError, clock.advance).match("repeats")

def test_update_converts():
    class Wallet:
        euros = 5
    root.wallet = Wallet()
    @eidolon.update
    class Wallet:
        def __upgrade__(self):
            self.cents = 500
    assert root.wallet.cents == 500
'''

MISTAKES = '''
import eidolon
eidolon.call_at("soon", print)
eidolon.cal_at(0, print)
eidolon.alarms()[0].cancle()
eidolon.grant([], 5)
'''


class Installed(unittest.TestCase):
    def setUp(self):
        top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.packages, self.project = top / "packages", top / "booking"
        subprocess.run([ROOT / "packaging/python", self.packages, "1.2.3"], check=True)
        shutil.copytree(ROOT / "objects/examples/booking", self.project)

    def python(self, *arguments):
        return subprocess.run(["/usr/bin/python3", *arguments], cwd=self.project, text=True,
                              env={**os.environ, "PYTHONPATH": str(self.packages)},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout

    def test_the_example_and_the_rules_of_root_and_the_clock_pass(self):
        (self.project / "test_cases.py").write_text(CASES)
        self.assertRegex(self.python("-m", "pytest", "-q"), r"\n11 passed in ")

    def test_the_example_notices_an_alarm_that_does_nothing(self):
        hotel = self.project / "hotel.py"
        hotel.write_text(hotel.read_text().replace("self.expired.append(number)", "return"))
        self.assertIn("1 failed, 2 passed", self.python("-m", "pytest", "-q"))

    def test_outside_tests_classes_can_be_imported_but_root_is_refused(self):
        self.assertEqual(self.python("-c", "import hotel, importlib.metadata as all\n"
                                     "print(all.version('eidolon'))"), "1.2.3\n")
        self.assertIn("root exists only in tests", self.python("main.py"))

    def test_removal_leaves_nothing(self):
        self.python("-c", "import hotel")
        subprocess.run([ROOT / "packaging/python", self.packages], check=True)
        self.assertEqual(os.listdir(self.packages), [])

    @slow
    def test_mypy_accepts_the_example_and_finds_mistakes(self):
        (self.project / "mistakes.py").write_text(MISTAKES)
        found = self.python("-m", "mypy", "--strict", "--cache-dir=/dev/null", ".")
        self.assertEqual([line.split(": ")[0] for line in found.splitlines() if ": error" in line],
                         [f"mistakes.py:{line}" for line in (3, 4, 5, 6)], found)
