"""CPython's own tests: all of regrtest that needs no extra resource. A unit is a module."""

import re
import shlex
import tarfile

from suite import Base, Result

MODULE = re.compile(r"\./usr/lib/python3[.\d]+/test/(test_\w+)(?:\.py|/__init__\.py)")
TOLD = re.compile(r"^@@ (passed|failed|skipped) (\S+) (.*)", re.M)
# regrtest, which says besides what became of each test, at once and in a line of its own.
DRIVER = r'''
from os import write
from test.libregrtest import main
from test.support.testresult import RegressionTestResult

def tell(method, how):
    former = getattr(RegressionTestResult, method)
    def told(self, test, *more):
        if method != "addSubTest" or more[-1]:
            why = more[-1][1] if more and isinstance(more[-1], tuple) else more
            name = getattr(test, "test_case", test).id().replace(" ", "")
            write(1, f"\n@@ {how} {name} {ascii(why)[:200]}\n".encode())
        former(self, test, *more)
    setattr(RegressionTestResult, method, told)

for method in "addSuccess", "addExpectedFailure":
    tell(method, "passed")
for method in "addError", "addFailure", "addSubTest", "addUnexpectedSuccess":
    tell(method, "failed")
tell("addSkip", "skipped")
main()
'''


class Suite(Base):
    PACKAGES = ("libpython3.11-testsuite", "python3", "netbase", "tzdata")
    MEMORY_MIB = 2048
    LIMIT_S = 7200
    PYTHON = "python3"
    BEFORE = ""  # runs before the driver

    def units(self):
        with tarfile.open(self.archives()[0]) as system:
            return sorted(found[1] for found in map(MODULE.fullmatch, system.getnames()) if found)

    def script(self, unit, tests=None, left_out=()):
        # A test's last word is all that regrtest finds it by, whatever its class is called.
        names = {test.rpartition(".")[2] for test in tests or ()}
        whole = "import" in names or any("(" in test for test in tests or ())  # as setUpClass(...)
        only = "" if whole else "".join(f" -m {shlex.quote(name)}" for name in sorted(names))
        only += "".join(f" -i {shlex.quote(pattern)}" for pattern in left_out)
        return (f"{self.PYTHON} -u -c {shlex.quote(self.BEFORE + DRIVER)} "
                f"-v --timeout 1800{only} {unit}\n"
                "case $? in 0|2|4) ;; *) false;; esac")  # 2: failures; 4: no test

    def results(self, unit, output):
        """`import` stands for the module as a whole."""
        results = {}
        for how, name, why in TOLD.findall(output):
            name = name.removeprefix(f"test.{unit}.")
            if name not in results or how == "failed":
                results[name] = Result(how, why)
        if skipped := re.search(rf"^{unit} skipped -- (.*)", output, re.M):
            results["import"] = Result("skipped", skipped[1])
        elif re.search(rf"^test {unit} crashed", output, re.M):
            results["import"] = Result("failed", "it raised")
        elif re.search(r"^Tests result: ", output, re.M):
            results["import"] = Result("passed")
        return results
