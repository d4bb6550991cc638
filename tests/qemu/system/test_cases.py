"""The cases of tests/cases/linux and tests/cases/commands pass on a node: one test for each."""

import subprocess
from functools import partialmethod
from pathlib import Path

from lab import EIDOLON, OK, ROOT
from scenario import Scenario
from sets import on_qemu, release

CASES = Path(ROOT) / "tests" / "cases"
CASE_S = 180


@on_qemu
@release
class Cases(Scenario):
    OPTIONS = {"nodes": 1, "system": "small"}
    maxDiff = None

    def check_program(self, expected):
        program = expected.with_suffix(".py")
        result = self.cluster.try_command("run", "--alone", program, timeout_s=CASE_S)
        self.assertEqual(result.stdout, expected.read_text(), result.stderr)
        self.assertEqual(result.returncode, OK, result.stderr)

    def check_script(self, script):
        result = subprocess.run(["sh", script, EIDOLON, self.cluster.directory], input="",
                                capture_output=True, text=True, timeout=CASE_S)
        self.assertEqual(result.returncode, OK, result.stdout + result.stderr)


def add_tests(directory, pattern, check):
    files = sorted((CASES / directory).glob(pattern))
    if not files:
        raise FileNotFoundError(f"no {pattern} in {CASES / directory}")
    for file in files:
        setattr(Cases, f"test_{directory}_{file.stem}", partialmethod(check, file))


add_tests("linux", "*.expected", Cases.check_program)
add_tests("commands", "*.sh", Cases.check_script)
