"""Marks, the selection by sets and directories, and the parts of `make test-all`."""

import os
import runpy
import shutil
import unittest

from scratch_clone import TESTS, ScratchClone

MARKED = '''
import random, unittest
from sets import quick, release, slow


class Plain(unittest.TestCase):
    def test_a(self):
        print("drawn", random.getrandbits(64))

    @slow
    def test_b(self):
        pass


@release
class Marked(unittest.TestCase):
    def test_c(self):
        pass

    @quick
    def test_d(self):
        pass


class Heir(Marked):
    pass


@slow
class MarkedHeir(Marked):
    pass
'''
OTHER = "import unittest\nclass Other(unittest.TestCase):\n    def test_e(self): pass\n"
MAKE = """#!/bin/sh
echo "$*:$EIDOLON_TEST_SETS:$EIDOLON_TEST_AREAS" >>build/ran
[ "$EIDOLON_TEST_SETS" != slow ]
"""


class Selection(unittest.TestCase):
    def setUp(self):
        self.clone = ScratchClone(self)
        self.clone.write("tests/qemu/backup/test_marked.py", MARKED)
        self.clone.write("tests/qemu/hosts/test_other.py", OTHER)

    def run_qemu(self, *words, sets="", areas="", **variables):
        return self.clone.run("tests/qemu/run", *words, EIDOLON_TEST_SETS=sets,
                              EIDOLON_TEST_AREAS=areas, **variables)

    def listed(self, **selection):
        output = self.run_qemu("-l", **selection)[1]
        return sorted(name.partition(".")[2].replace("test_", "") for name in output.split())

    def test_each_test_is_in_the_set_of_its_nearest_mark(self):
        self.assertEqual(["Heir.d", "Marked.d", "MarkedHeir.d", "Other.e", "Plain.a"],
                         self.listed(sets="quick"))
        self.assertEqual(["MarkedHeir.c", "Plain.b"], self.listed(sets="slow"))
        self.assertEqual(["Heir.c", "Marked.c"], self.listed(sets="release"))

    def test_without_a_selection_all_sets_run(self):
        self.assertEqual(9, len(self.listed()))
        self.assertEqual(self.listed(), self.listed(sets="quick slow,release"))

    def test_directories_narrow_the_sets(self):
        self.assertEqual(["Other.e"], self.listed(areas="hosts world"))
        self.assertEqual(["Heir.c", "Marked.c"], self.listed(sets="release", areas="backup hosts"))
        self.assertEqual(self.listed(), self.listed(areas="qemu"))

    def test_a_directory_without_a_test_of_the_set_passes_but_a_wrong_word_does_not(self):
        self.assertEqual((0, "0 passed, 0 failed\n"), self.run_qemu(sets="release", areas="hosts"))
        self.assertEqual((1, "0 passed, 0 failed\n"), self.run_qemu("misspelled", sets="release"))

    def test_an_unknown_name_is_refused_with_the_known_ones(self):
        self.assertEqual((1, "There is no set of tests 'fast'; choose from: quick slow release\n"),
                         self.run_qemu(sets="fast"))
        status, output = self.run_qemu(areas="host")
        self.assertEqual(1, status)
        self.assertRegex(output, "no directory of tests 'host'; choose from: .*world backup hosts")

    def test_only_the_quick_set_has_the_same_seed_at_each_commit(self):
        def drawn(sets, **variables):
            self.clone.commit()
            return self.run_qemu("test_a", sets=sets, **variables)[1].splitlines()[0]

        first = drawn("quick")
        self.assertEqual(first, drawn("quick"))
        self.assertNotEqual(first, drawn("quick", EIDOLON_SEED="17"))
        self.assertNotEqual(drawn("quick slow"), drawn("quick slow"))


class SimulatorSeeds(unittest.TestCase):
    def seeds(self, clone, sets):
        """Each seed that the simulator was given, with its other options."""
        clone.write("build/ran", "")
        clone.run("tests/sim/run", "build/sim", EIDOLON_TEST_SETS=sets, EIDOLON_SEED="500")
        found = []
        for words in map(str.split, clone.lines("build/ran")):
            first, last = map(int, words.pop(words.index("--seeds") + 1).split(".."))
            found += [(seed, *words) for seed in range(first, last + 1)]
        return found

    def test_the_sets_have_each_seed_once(self):
        clone = ScratchClone(self)
        clone.write("build/sim", '#!/bin/sh\necho "$@" >>build/ran\n', 0o755)
        clone.write("tests/sim/mutants", "#!/bin/sh\n", 0o755)
        shutil.copy(os.path.join(TESTS, "sim", "run"), clone.path("tests/sim"))
        quick, slow, release = (self.seeds(clone, name) for name in ("quick", "slow", "release"))
        self.assertTrue(quick and slow and release)
        self.assertEqual(sorted(self.seeds(clone, "")), sorted(quick + slow + release))
        self.assertNotIn(500, [seed for seed, *_ in quick])


class Parts(unittest.TestCase):
    def setUp(self):
        self.clone = ScratchClone(self)
        self.clone.write("build/make", MAKE, 0o755)

    def run_parts(self, *names):
        return self.clone.run("tests/runners/parts", "build/make", *names)

    def test_all_parts_run_after_a_failure_and_are_listed(self):
        status, output = self.run_parts()
        self.assertEqual(1, status, output)
        self.assertRegex(output, r"parts:\n +\d:\d\d  passed  quick\n +\d:\d\d  FAILED  slow\n")
        ran = self.clone.lines("build/ran")
        self.assertEqual(["test-selected:quick:", "test-selected ALSO=lint:slow:"], ran[:2])
        self.assertEqual("test-kvm::", ran[-1])

    def test_a_part_runs_alone(self):
        self.assertEqual(0, self.run_parts("exhaustive")[0])
        self.assertEqual(["test-selected:release:build docs fuzz linux runners sim unit web world"],
                         self.clone.lines("build/ran"))

    def test_an_unknown_part_is_refused_with_the_known_ones(self):
        status, output = self.run_parts("quick", "fast")
        self.assertEqual(1, status)
        self.assertRegex(output, "^`make test-all` has no part 'fast'; choose from: quick slow ")

    def test_a_directory_in_no_part_is_refused(self):
        self.clone.write("tests/qemu/unheard/test_other.py", OTHER)
        status, output = self.run_parts("quick")
        self.assertEqual(1, status)
        self.assertRegex(output, "^tests/qemu/unheard is in 0 parts")

    def test_each_directory_of_this_repository_is_in_one_part(self):
        runpy.run_path(os.path.join(TESTS, "runners", "parts"))["check_table"]()
