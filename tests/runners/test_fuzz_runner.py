"""tests/fuzz/run, with a script in the place of a fuzzer."""

import os
import re
import shutil
import unittest

from scratch_clone import TESTS, ScratchClone

FUZZER = '#!/bin/sh\necho "$@"\necho "stat::number_of_executed_units: 1"\n'


class Seed(unittest.TestCase):
    def seed(self, **variables):
        status, output = self.clone.run("tests/fuzz/run", "runs", "build/results", "build/fuzz_a",
                                        **variables)
        self.assertEqual(0, status, output)
        return re.search(r"-seed=(\d+)", self.clone.lines("build/results/a/log")[0])[1]

    def test_each_commit_has_its_own_and_a_run_can_be_repeated(self):
        self.clone = ScratchClone(self)
        self.clone.write("tests/fuzz/runs", "a 100 64\n")
        self.clone.write("build/fuzz_a", FUZZER, 0o755)
        shutil.copy(os.path.join(TESTS, "fuzz", "run"), self.clone.path("tests/fuzz"))
        first, printed = self.seed(), self.clone.run("tests/runners/seeds.py")[1].strip()
        self.clone.commit()
        self.assertNotEqual(first, self.seed())
        self.assertEqual(first, self.seed(EIDOLON_SEED=printed))
