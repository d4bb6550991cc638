"""CPython's own tests: all of regrtest that needs no extra resource. A unit is a module."""

import re
import shlex
import tarfile
from xml.etree import ElementTree

from suite import Base, Result

MODULE = re.compile(r"\./usr/lib/python3[.\d]+/test/(test_\w+)(?:\.py|/__init__\.py)")
REPORT = "--- report ---"
OUTCOMES = {"failure": "failed", "error": "failed", "skipped": "skipped"}


class Suite(Base):
    PACKAGES = ("libpython3.11-testsuite", "python3", "netbase", "tzdata")
    MEMORY_MIB = 2048
    LIMIT_S = 3600

    def units(self):
        with tarfile.open(self.archives()[0]) as system:
            return sorted(found[1] for found in map(MODULE.fullmatch, system.getnames()) if found)

    def script(self, unit, tests=None):
        # A test's last word is all that regrtest finds it by, whatever its class is called.
        names = {test.rpartition(".")[2] for test in tests or ()}
        whole = "import" in names or any("(" in test for test in tests or ())  # as setUpClass(...)
        only = "" if whole else "".join(f" -m {shlex.quote(name)}" for name in names)
        return (f"rm -f /tmp/report; python3 -m test -v --junit-xml /tmp/report{only} {unit}\n"
                f"status=$?; echo '{REPORT}'; cat /tmp/report\n"
                "[ $status = 0 -o $status = 2 -o $status = 4 ]")  # 2: tests failed, 4: none ran

    def results(self, unit, output):
        said, _, report = output.partition(REPORT + "\n")
        if skipped := re.search(rf"^{unit} skipped -- (.*)", said, re.M):
            return {"import": Result("skipped", skipped[1])}
        results = {}
        report = re.sub(r"[\0-\x08\x0b-\x1f]|&#\d+;", "?", report)  # not all are allowed in XML
        if report.startswith("<"):
            for case in ElementTree.fromstring(report).iter("testcase"):
                name, result = case.get("name").removeprefix(f"test.{unit}."), result_of(case)
                name = name.replace(" ", "")
                if name not in results or result.how == "failed":
                    results[name] = result
        if re.search(rf"^test {unit} crashed", said, re.M):
            return {**results, "import": Result("failed", "it raised")}
        if not results and "Tests result: SUCCESS" in said:  # it does not use unittest
            return {"import": Result("passed")}
        return {**results, "import": Result("passed")} if results else {}


def result_of(case):
    for part in case:
        if part.tag in OUTCOMES:
            lines = (part.get("message") or part.text or "").strip().splitlines()
            return Result(OUTCOMES[part.tag], "".join(lines[:1])[:200])
    return Result("passed")
