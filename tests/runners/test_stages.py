"""`stages`, with a script in the place of make."""

import os
import signal
import unittest

from scratch_clone import DEADLINE_S, ScratchClone

STAGES = "tests/runners/stages"
COMPLETE = ("test-qemu", "test-unit")
MAKE = r"""#!/bin/bash
# A goal notes that it ran, then does what its name says.
cd "$(dirname "$0")"
set -- "${!#}"
echo "$1" >>ran
case $1 in
fails*) printf 'FAILED\t1\tunit\ttest_x\tx.c:7\n' >>"$EIDOLON_TEST_RECORD"; exit 1 ;;
skips) printf 'skipped\t0\tqemu\ttest_y\tit needs root\n' >>"$EIDOLON_TEST_RECORD" ;;
slow) for n in {1..12}; do printf 'ok\t%d.5\tweb\ttest_%d\n' $n $n; done >>"$EIDOLON_TEST_RECORD" ;;
test-*) printf 'complete\t0\t%s\t\n' "${1#*-}" >>"$EIDOLON_TEST_RECORD" ;;
*-a-disk) printf '%s\t0\tqemu\ttest_disks.A.test_b\n' "${1%%-*}" >>"$EIDOLON_TEST_RECORD" ;;
lint) [ ! -e unclean ] || exit 1 ;;
edits) echo >../source.c ;;
dies*) kill -9 $$ ;;
hangs*) trap 'echo "$1" >>ended; exit 1' TERM; touch "begun-$1"; while :; do sleep 0.01; done ;;
meets-*) touch "$1"; until [ -e meets-a ] && [ -e meets-b ]; do sleep 0.01; done ;;
esac
echo "7 passed, 0 failed"
"""


class StagesTest(unittest.TestCase):
    def setUp(self):
        self.clone = ScratchClone(self)
        self.clone.write("build/make", MAKE, 0o755)

    def run_stages(self, *goals, **variables):
        return self.clone.run(STAGES, "build/make", *goals, **variables)

    def last_full_runs(self):
        lines = self.clone.lines("tests/last-full-run")
        return dict(line.split() for line in lines if not line.startswith("#"))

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
                self.assertRegex(output, r"\d:\d\d  (fails|dies)  FAILED\n")
                ran = sorted(self.clone.lines("build/ran"))
                self.assertEqual(sorted(goal for goal in goals if goal != "--"), ran)
                os.unlink(self.clone.path("build/ran"))

    def test_computing_stages_run_beside_waiting_ones(self):
        status, output = self.run_stages("meets-a", "--", "meets-b")  # each waits for the other
        self.assertEqual(0, status, output)

    def test_sigterm_ends_the_running_stages_and_starts_no_others(self):
        with self.clone.start(STAGES, "build/make", "hangs-a", "b", "--", "hangs-c", "d") as run:
            try:
                self.clone.wait_for(run, "build/begun-hangs-a", "build/begun-hangs-c")
            finally:
                run.terminate()
            self.assertEqual(128 + signal.SIGTERM, run.wait(DEADLINE_S))
        self.assertEqual(["hangs-a", "hangs-c"], sorted(self.clone.lines("build/ended")))
        self.assertEqual(["hangs-a", "hangs-c"], sorted(self.clone.lines("build/ran")))

    def test_the_summary_has_the_ten_slowest_tests(self):
        output = self.run_stages("slow", "--")[1]
        self.assertIn("12.5 s  web     test_12\n", output)
        self.assertIn("3.5 s  web     test_3\n", output)
        self.assertNotIn("test_2\n", output)

    def test_the_summary_adds_up_the_time_of_each_area(self):
        self.assertIn("1:24  core\n   0:00  disks\n", self.run_stages("slow", "ok-a-disk", "--")[1])

    def test_the_summary_ends_with_skips_failures_and_the_seed(self):
        output = self.run_stages("skips", "fails", "a", "--", EIDOLON_SEED="17")[1]
        self.assertEqual(["skipped, because it needs root:", "    qemu:test_y",
                          "FAILED  unit:test_x", "        x.c:7",
                          "EIDOLON_SEED=17 repeats the random choices of this run."],
                         output.splitlines()[-5:])

    def test_a_complete_run_is_recorded_for_the_checks_that_ran(self):
        first = self.clone.commit()
        self.run_stages(*COMPLETE, "--", "lint")
        second = self.clone.commit()
        self.run_stages(*COMPLETE, "--", EIDOLON_TEST_AREAS="disks")
        self.assertEqual({"disks": second, "network": first, "analyzer": first},
                         self.last_full_runs())

    def test_an_area_with_a_failure_a_skip_or_an_unfinished_runner_is_not_recorded(self):
        self.clone.write("build/unclean", "")
        for goals in (("FAILED-a-disk", *COMPLETE), ("skipped-a-disk", *COMPLETE),
                      ("test-unit",)):
            with self.subTest(goals=goals):
                commit = self.clone.commit()
                self.run_stages(*goals, "--", "lint")
                self.assertEqual({"network": commit, "analyzer": "unknown"}, self.last_full_runs())

    def test_a_run_of_the_core_or_of_uncommitted_sources_is_not_recorded(self):
        for goal, areas in (("a", "core"), ("edits", "all"), ("a", "all")):  # the file stays edited
            with self.subTest(goal=goal, areas=areas):
                self.run_stages(goal, *COMPLETE, "--", "lint", EIDOLON_TEST_AREAS=areas)
                self.assertEqual({"analyzer": "unknown"}, self.last_full_runs())

    def test_run_areas_runs_the_stages_of_the_areas_that_are_left(self):
        path = self.clone.path("build") + os.pathsep + os.environ["PATH"]
        commit = self.clone.commit()
        self.clone.write("tests/last-full-run", f"network {commit}\n")
        for _ in range(2):
            status, output = self.clone.run("tests/runners/run-areas", PATH=path)
            self.assertEqual(0, status, output)
        self.assertEqual("No area is left to run.\n", output)
        self.assertEqual(["built-first", "test-qemu"], self.clone.lines("build/ran"))
        self.assertEqual({"network": commit, "disks": commit}, self.last_full_runs())

    def test_run_areas_names_as_left_only_areas_that_have_not_passed(self):
        path = self.clone.path("build") + os.pathsep + os.environ["PATH"]
        _, output = self.clone.run("tests/runners/run-areas", "disks", PATH=path)
        self.assertEqual("Areas left to `make test-all`: network", output.splitlines()[-1])
        self.clone.write("tests/last-full-run", f"network {self.clone.commit()}\n")
        status, output = self.clone.run("tests/runners/run-areas", "disks", PATH=path)
        self.assertEqual(0, status, output)
        self.assertNotIn("Areas left", output)

    def test_an_unknown_area_is_refused_before_any_stage(self):
        self.assertEqual(
            (1, "tests/areas has no area 'disk'; choose from: all core disks network\n"),
            self.run_stages("a", "--", EIDOLON_TEST_AREAS="core disk"))
