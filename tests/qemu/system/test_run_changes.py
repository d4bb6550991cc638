"""`run` replaces nothing that a program wrote, except source after an undo point."""

import pathlib
import re

import lab
from lab import FAILED, OK
from sets import slow

SHOP = """\
import json, os, sys
os.chdir(os.path.dirname(os.path.abspath(__file__)))
with open("data/orders.json") as file:
    orders = json.load(file) + sys.argv[1:]
with open("data/orders.json", "w") as file:
    json.dump(orders, file)
print(%r, *orders)
"""


class Changes:
    """For a lab.TestCase. Each test has a directory of its own in one world."""

    def setUp(self):
        self.world = self.cluster(nodes=1)
        with open(f"{self.world.directory}/cluster", "a") as file:
            file.write(self.STORED_LINES)

    def shop(self):
        """Runs it once."""
        self.here = pathlib.Path(self.folder())
        (self.here / "data").mkdir()
        self.write("data/orders.json", "[]")
        self.write("main.py", SHOP % "first")
        self.assertEqual(self.run_quietly("tea"), "first tea")
        self.there = self.shell(f"ls -d {self.HOME}/{re.sub('[^a-z0-9]', '_', self.here.name)}-*")

    def write(self, name, text):
        (self.here / name).write_text(text)

    def shell(self, script):
        return self.world.command("shell", "--", "sh", "-c", script).strip()

    def try_run(self, *arguments, name="main.py"):
        return self.world.try_command("run", self.here / name, *arguments)

    def run_quietly(self, *arguments, **options):
        result = self.try_run(*arguments, **options)
        self.assertEqual((result.returncode, result.stderr), (OK, ""))
        return result.stdout.strip()

    def test_edits_arrive_and_the_programs_data_stays(self):
        self.shop()
        self.write("main.py", SHOP % "later")
        self.assertEqual(self.run_quietly("milk"), "later tea milk")
        self.shell(f"rm -r {self.there}")
        self.assertEqual(self.run_quietly(), "later")
        self.write("data/orders.json", '["jam"]')
        self.assertEqual(self.run_quietly(), "later jam")

    def test_data_that_both_have_changed_stays_and_is_named_once(self):
        self.shop()
        self.write("data/orders.json", '["jam"]')  # of the same size as the world's
        result = self.try_run()
        self.assertExit(result, OK, f"{self.there}/data/orders.json differs", "it stays")
        self.assertEqual((result.stdout, self.run_quietly()), ("first tea\n", "first tea"))

    def test_deleted_data_stays_deleted_and_deleted_source_returns(self):
        self.shop()
        self.write("data/job", "once")
        self.run_quietly()
        self.shell(f"rm {self.there}/data/job {self.there}/main.py")
        self.assertEqual(self.run_quietly(), "first tea")
        self.assertEqual(self.shell(f"ls {self.there}/data"), "orders.json")
        self.write("data/job", "twice")
        self.assertExit(self.try_run(), OK, f"{self.there}/data/job was deleted in the world")
        self.assertEqual(self.shell(f"ls {self.there}/data"), "orders.json")

    def test_source_that_both_have_changed_is_replaced_after_an_undo_point(self):
        self.shop()
        self.shell(f"sed -i s/first/world/ {self.there}/main.py")
        result = self.try_run()
        self.assertExit(result, OK, f"{self.there}/main.py was changed only in the world")
        self.assertEqual(result.stdout, "world tea\n")
        self.write("main.py", SHOP % "later")
        result = self.try_run()
        self.assertExit(result, OK, f"{self.there}/main.py", "is replaced")
        self.assertEqual(result.stdout, "later tea\n")
        point = re.search(r"--at (\d+)", result.stderr)[1]
        self.assertEqual(self.world.command("get", f"{self.there}/main.py", "-", "--at", point),
                         SHOP % "world")


@slow
class PythonFirst(lab.Shared, Changes, lab.TestCase):
    """Applications of a cluster that was stored with this line keep their directories."""

    STORED_LINES, HOME = "python_first 1\n", "/programs"


@slow
class SmallSystem(lab.Shared, Changes, lab.TestCase):
    STORED_LINES, HOME = "", "/srv/programs"

    def test_without_a_record_data_stays_and_source_is_replaced(self):
        self.shop()
        self.shell(f"rm /var/lib/eidolon/run{self.there}")
        self.write("main.py", SHOP % "later")
        result = self.try_run()
        self.assertExit(result, OK, "orders.json differs", "main.py may have been changed", "--at")
        self.assertEqual((result.stdout, self.run_quietly()), ("later tea\n", "later tea"))

    def test_all_files_that_stay_are_named(self):
        self.shop()
        names = [f"note{number}.txt" for number in range(25)]
        self.shell(f"cd {self.there}; for name in {' '.join(names)}; do echo world >$name; done")
        for name in names:
            self.write(name, "workstation")
        self.assertExit(self.try_run(), OK, *(f"{name} differs" for name in names))

    def test_large_directory_brings_only_a_python_programs_modules(self):
        self.shop()
        self.write("large", "x" * (17 << 20))
        self.write("helper.py", "")
        self.assertExit(self.try_run(), OK, "only its Python files")
        self.assertEqual(self.shell(f"ls {self.there}").split(), ["data", "helper.py", "main.py"])

    def test_directory_replaces_no_file_of_the_program(self):
        self.shop()
        self.shell(f"echo kept >{self.there}/log")
        (self.here / "log").mkdir()
        self.assertExit(self.try_run(), FAILED, "log is a directory only on the workstation")
        self.assertEqual(self.shell(f"cat {self.there}/log"), "kept")

    def test_file_that_came_along_can_be_the_program(self):
        self.shop()
        self.write("tool", "#!/bin/sh\necho tool\n")
        self.write("PROG.PY", "print(6 * 7)\n")
        self.run_quietly()
        self.assertEqual(self.run_quietly(name="tool"), "tool")
        self.assertEqual(self.run_quietly(name="PROG.PY"), "42")
