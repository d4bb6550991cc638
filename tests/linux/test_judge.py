"""What counts as a failure of others' tests (suites/judge.py, missing.py)."""

import tempfile
import unittest

from judge import verdicts
from missing import Missing
from suite import Result
from suite_selftests import results_of
from suite_stress import result_of


def results(tests):
    return {name: Result(how) for name, how in {"end": "passed", **tests}.items()}


def counted(in_world, on_linux=None, listed=""):
    """`on_linux` None: it must not be asked."""
    with tempfile.NamedTemporaryFile("w") as file:
        print(listed, file=file, flush=True)
        missing = Missing(file.name)
    counts, complaints = verdicts("unit", results(in_world), lambda _: results(on_linux), missing)
    assert bool(complaints) == bool(counts["failed"]), complaints
    return dict(counts)


class Verdicts(unittest.TestCase):
    def test_what_passes_is_not_run_on_linux(self):
        self.assertEqual(counted({"a": "passed"}), {"passed": 1})

    def test_what_only_linux_passes_has_failed(self):
        self.assertEqual(counted({"a": "failed", "b": "skipped"}, {"a": "passed", "b": "passed"}),
                         {"failed": 2})

    def test_what_linux_does_not_pass_is_counted_apart(self):
        self.assertEqual(counted({"a": "failed"}, {"a": "skipped"}), {"not on Linux either": 1})

    def test_what_linux_says_nothing_of_has_failed(self):
        self.assertEqual(counted({"a": "failed"}, {}), {"failed": 1})

    def test_unit_that_does_not_end_fails_with_all_that_it_did_not_reach(self):
        self.assertEqual(counted({"end": "failed"}, {"end": "failed", "a": "passed"}),
                         {"failed": 2})

    def test_listed_test_must_fail(self):
        self.assertEqual(counted({"a1": "failed", "a2": "passed"}, listed="unit:a* a reason"),
                         {"listed": 1, "failed": 1})

    def test_unsteady_test_may_do_either(self):
        self.assertEqual(counted({"a1": "failed", "a2": "passed"}, listed="?unit:a* a reason"),
                         {"listed": 1, "passed": 1})

    def test_list_without_a_reason_is_refused(self):
        with self.assertRaisesRegex(ValueError, "no reason"):
            counted({}, listed="unit:a")


class Outputs(unittest.TestCase):
    def test_a_selftest_fails_itself_unless_its_cases_explain_its_status(self):
        for output, status, expected in (
                ("1..2\nok 1 a\nnot ok 2 b c\n", 1, {"p.a": "passed", "p.2": "failed"}),
                ("1..2\nnot ok 1 a\n", 1, {"p.a": "failed", "p": "failed"}),
                ("1..2\nnot ok 1 a\nok 2 a\n", 1, {"p.a": "failed"}),
                ("1..1\nok 1 a\n", 139, {"p.a": "passed", "p": "failed"}),
                ("1..1\nok 1 # SKIP no disk\n", 0, {"p.SKIP_no_disk": "skipped"}),
                ("", 4, {"p": "skipped"}), ("", None, {"p": "failed"})):
            found = results_of("p", output, status)
            self.assertEqual({name: result.how for name, result in found.items()}, expected)

    def test_a_stressor_does_not_pass_by_its_status_alone(self):
        for line, how in (("metrc: [1] cpu  5  1.00", "passed"), ("fail:  [1] wrong sum", "failed"),
                          ("metrc: [1] cpu  0  1.00", "skipped"),
                          ("info:  [1] no device, skipping stress test", "skipped")):
            self.assertEqual(result_of("cpu", "stress-ng: " + line, 0).how, how)
