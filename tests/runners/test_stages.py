"""`stages`, with a script in the place of make."""

import os
import signal
import unittest

from scratch_clone import DEADLINE_S, ScratchClone

STAGES = "tests/runners/stages"
MAKE = r"""#!/bin/bash
# A goal notes that it ran, then does what its name says.
cd "$(dirname "$0")"
set -- "${!#}"
[ "$1" != first ] || exit 0
echo "$1" >>ran
case $1 in
fails*) printf 'FAILED\t1\t1\tunit\ttest_x\tx.c:7\n' >>"$EIDOLON_TEST_RECORD"; exit 1 ;;
skips) printf 'skipped\t0\t0\tqemu\ttest_y\tit needs root\n' >>"$EIDOLON_TEST_RECORD" ;;
many-*) for n in {1..12}; do
    printf 'ok\t%d\t%d.5\tunit\t%s_%d\t\t2\n' $((20 - n)) $n "$1" $n
    done >>"$EIDOLON_TEST_RECORD" ;;
daemon) pid=$(setsid -f python3 -c "import os, time
print(os.getpid())
while time.process_time() < 1: pass")
    while [ -e "/proc/$pid" ]; do sleep 0.01; done ;;
dies*) kill -9 $$ ;;
hangs*) trap 'echo "$1" >>ended; exit 1' TERM; touch "begun-$1"; while :; do sleep 0.01; done ;;
meets-*) printf 'ok\t0\t0\tweb\t%s\n' "$1" >>"$EIDOLON_TEST_RECORD"
    touch "$1"; until [ -e meets-a ] && [ -e meets-b ]; do sleep 0.01; done ;;
esac
echo "7 passed, 0 failed"
"""


class StagesTest(unittest.TestCase):
    def setUp(self):
        self.clone = ScratchClone(self)
        self.clone.write("build/make", MAKE, 0o755)

    def run_stages(self, *goals, **variables):
        return self.clone.run(STAGES, "build/make", "first", *goals, **variables)

    def test_each_stage_runs_once_and_its_closing_line_is_shown(self):
        status, output = self.run_stages("a", "b", "--", "c", "d", "e")
        self.assertEqual(0, status, output)
        self.assertEqual(["a", "b", "c", "d", "e"], sorted(self.clone.lines("build/ran")))
        self.assertEqual(5, output.splitlines().count("7 passed, 0 failed"))

    def test_a_failed_stage_fails_the_run_and_the_others_still_run(self):
        for goals in (("fails", "b", "--", "c"), ("a", "b", "--", "fails", "d"),
                      ("a", "--", "c", "dies"), ("dies", "--", "c")):
            with self.subTest(goals=goals):
                status, output = self.run_stages(*goals)
                self.assertEqual(1, status, output)
                self.assertRegex(output, r"\d:\d\d[ \d]+  (fails|dies)  FAILED\n")
                ran = sorted(self.clone.lines("build/ran"))
                self.assertEqual(sorted(goal for goal in goals if goal != "--"), ran)
                os.unlink(self.clone.path("build/ran"))

    def test_computing_stages_run_beside_waiting_ones(self):
        status, output = self.run_stages("meets-a", "--", "meets-b")  # each waits for the other
        self.assertEqual(0, status, output)

    def test_sigterm_ends_the_running_stages_and_starts_no_others(self):
        goals = "hangs-a", "b", "--", "hangs-c", "d"
        with self.clone.start(STAGES, "build/make", "first", *goals) as run:
            try:
                self.clone.wait_for(run, "build/begun-hangs-a", "build/begun-hangs-c")
            finally:
                run.terminate()
            self.assertEqual(128 + signal.SIGTERM, run.wait(DEADLINE_S))
        self.assertEqual(["hangs-a", "hangs-c"], sorted(self.clone.lines("build/ended")))
        self.assertEqual(["hangs-a", "hangs-c"], sorted(self.clone.lines("build/ran")))

    def test_no_stage_runs_if_the_first_fails(self):
        status, output = self.clone.run(STAGES, "build/make", "fails", "a", "--", "b")
        self.assertEqual((1, ["fails"]), (status, self.clone.lines("build/ran")), output)

    def test_the_summary_has_the_ten_most_expensive_tests_of_each_stage(self):
        output = self.run_stages("many-a", "--", "many-b")[1]
        for goal in ("many-a", "many-b"):
            self.assertIn(f"most expensive in {goal}:\n   12.5 CPU-s  {goal}_12\n", output)
            self.assertIn(f"3.5 CPU-s  {goal}_3\n\n", output)

    def test_the_summary_counts_the_tests(self):
        output = self.run_stages("many-a", "--", "many-b")[1]
        self.assertIn(" 24  many-a\n", output)
        self.assertIn(" 48  in total\n", output)

    def test_the_processor_time_of_a_stage_includes_its_daemons(self):
        output = self.run_stages("daemon", "--", "idle")[1]
        self.assertRegex(output, r"\d:\d\d +[1-9]\d* +daemon\n")

    def test_two_runs_at_once_each_count_their_own_tests(self):
        with self.clone.start(STAGES, "build/make", "first", "meets-a", "--") as other:
            outputs = self.run_stages("meets-b", "--")[1], other.communicate(timeout=DEADLINE_S)[0]
        for output in outputs:
            self.assertIn(" 1  in total\n", output)
        self.assertEqual(1, len(self.clone.lines("build/test-results/record")))

    def test_the_summary_ends_with_skips_failures_and_the_seed(self):
        output = self.run_stages("skips", "fails", "a", "--", EIDOLON_SEED="17")[1]
        self.assertEqual(["skipped, because it needs root:", "    qemu:test_y",
                          "FAILED  unit:test_x", "        x.c:7",
                          "EIDOLON_SEED=17 repeats the random choices of this run."],
                         output.splitlines()[-5:])

    def test_an_unknown_directory_is_refused_before_any_stage(self):
        status, output = self.run_stages("a", "--", EIDOLON_TEST_AREAS="world disk")
        self.assertEqual(1, status)
        self.assertRegex(output, "^There is no directory of tests 'disk'; choose from: .*world\n$")
