"""The programs of tests/cases/python print in a session what they print on Linux."""

from pathlib import Path

import world
from python_world import PythonTest, ending_of

CASES = Path(world.TOP) / "tests" / "cases" / "python"
DEBIAN = Path("/usr/lib/python3/dist-packages")
LIBRARIES = ("bottle.py", "tinydb", "tomli", "croniter", "dateutil", "six.py", "pytz",
             "pynmea2", "cachetools", "transitions", "crontab.py", "cronlog.py", "dotenv",
             "construct", "simplejson", "apscheduler", "tzlocal",
             "pkg_resources", "pytz_deprecation_shim")
ZONES = ("Europe", "UTC", "tzdata.zi", "zone1970.tab")


def files_of(*paths):
    return [file for path in paths for file in (path.rglob("*") if path.is_dir() else [path])
            if file.is_file()]


def expected_of(case):
    """With the rows of tables that differ in this version of Python."""
    rows = CASES / f"tables/python{world.PYTHON}.rows"
    lines = rows.read_text().splitlines(True) if rows.exists() else []
    own = {line.partition(" => ")[0]: line for line in lines}
    return "".join(own.get(line.partition(" => ")[0], line)
                   for line in case.with_suffix(".expected").read_text().splitlines(True))


class Cases(PythonTest):
    MEMORY_MIB = 192
    maxDiff = None

    def check(self, cases, least):
        """Each case runs as /cases/NAME.py."""
        self.assertGreaterEqual(len(cases), least)
        for case in cases:
            with self.subTest(case.name):
                self.assertEqual(ending_of(self.world.start_file(f"/cases/{case.stem}.py"), b"o"),
                                 (expected_of(case), 0))

    def check_programs(self, directory, least):
        programs = sorted(directory.glob("*.py"))
        self.world.put({f"/cases/{file.name}": file for file in programs})
        self.check(programs, least)

    def test_programs(self):
        self.check_programs(CASES, 23)

    def test_tables(self):
        tables = sorted(CASES.glob("tables/*.table"))
        files = {f"/cases/{file.name}": file for file in [*tables, CASES / "tables/run_table.py"]}
        for table in tables:
            files[f"/cases/{table.stem}.py"] = (
                f"from run_table import run_table\nrun_table('/cases/{table.name}')")
        self.world.put(files)
        self.check(tables, 6)

    def test_programs_with_debians_libraries(self):
        self.new_world(python="3.11")  # they are Debian 12's
        self.world.put({str(file): file for file in files_of(*map(DEBIAN.joinpath, LIBRARIES))})
        zones = map(Path("/usr/share/zoneinfo").joinpath, ZONES)
        self.world.put({str(file): file for file in files_of(*zones)})
        self.check_programs(CASES / "with_libraries", 3)
