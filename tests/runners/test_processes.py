"""tests/support/processes.py reports a process that exits, long before the deadline."""

import subprocess
import unittest

from processes import Process, read_line, wait_for

FAILS = ["sh", "-c", "echo $((6 * 7)) reasons >&2; exit 3"]
REPORT = r"exited with status 3\n42 reasons"
PIPES = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}


class Waiting(unittest.TestCase):
    def test_an_exit_ends_the_wait_with_the_output_from_the_log_or_the_pipes(self):
        for options in {}, PIPES:
            with Process(FAILS, **options) as process:
                with self.assertRaisesRegex(AssertionError, REPORT):
                    wait_for(process, lambda: False, "never")

    def test_what_a_process_did_before_its_exit_counts(self):
        with Process(FAILS) as process:
            process.wait()
            self.assertEqual(wait_for(process, process.output, "it writes"), "42 reasons\n")

    def test_the_deadline_does_not_wait_for_the_pipes_of_a_running_process(self):
        with Process(["sleep", "1000"], **PIPES) as process:
            with self.assertRaisesRegex(AssertionError, "still runs"):
                wait_for(process, lambda: False, "never", deadline_s=0)

    def test_a_missing_line_is_reported_with_the_errors(self):
        with Process(FAILS, **PIPES) as process:
            with self.assertRaisesRegex(AssertionError, REPORT):
                read_line(process)
