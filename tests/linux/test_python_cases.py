"""Programs that people bring (../shared/cases) print in a session what they print on Linux."""

import unittest
from pathlib import Path

import world
from python_world import PythonTest, ending_of

CASES = Path(world.TOP).parent / "shared" / "cases"
DEBIAN = Path("/usr/lib/python3/dist-packages")
LIBRARIES = ("bottle.py", "tinydb", "tomli", "croniter", "dateutil", "six.py", "pytz",
             "pynmea2", "cachetools", "transitions", "crontab.py", "cronlog.py", "dotenv",
             "construct", "simplejson", "apscheduler", "tzlocal",
             "pkg_resources")
ZONES = ("Europe", "UTC", "tzdata.zi", "zone1970.tab")
CLIENTS = ("other_clients_of_ssh.py", "run_table.py")  # runs outside; is a part of the tables
# A world hears no multicast, and says so: joining a group is ENODEV.
DIFFERENT = {"'0.0.0.0')))]\") => [None, None, None]":
             "'0.0.0.0')))]\") => [None, None, ('OSError', 19)]"}


def expected_of(program):
    text = program.with_suffix(".expected").read_text()
    for on_linux, here in DIFFERENT.items():
        text = text.replace(on_linux, here)
    return text


def files_of(*paths):
    return [file for path in paths for file in (path.rglob("*") if path.is_dir() else [path])
            if file.is_file()]


@unittest.skipUnless(CASES.is_dir(), "there is no ../shared/cases")
class Cases(PythonTest):
    MEMORY_MIB = 192
    maxDiff = None

    def check(self, folder, least):
        self.world.put({f"/cases/{file.name}": file for file in folder.glob("*.py")})
        programs = [file for file in sorted(folder.glob("*.py")) if file.name not in CLIENTS]
        self.assertGreaterEqual(len(programs), least)
        for program in programs:
            with self.subTest(program.name):
                self.assertEqual(ending_of(self.world.start_file(f"/cases/{program.name}"), b"o"),
                                 (expected_of(program), 0))

    def test_programs(self):
        self.check(CASES, 23)

    def test_tables(self):
        self.check(CASES / "tables", 6)

    def test_programs_with_debians_libraries(self):
        self.world.put({str(file): file for file in files_of(*map(DEBIAN.joinpath, LIBRARIES))})
        zones = map(Path("/usr/share/zoneinfo").joinpath, ZONES)
        self.world.put({str(file): file for file in files_of(*zones)})
        self.check(CASES / "with_libraries", 3)
