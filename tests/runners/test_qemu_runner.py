"""`tests/qemu/run` and harness.py, with tests of each kind in the place of the real ones."""

import signal
import unittest

from scratch_clone import DEADLINE_S, ScratchClone

RUN = "tests/qemu/run"
MODULE = '''
import os, random, time, unittest

FOLDER = os.path.dirname(os.path.abspath(__file__))


def note(word):
    with open(os.path.join(FOLDER, "ran"), "a") as file:
        file.write(word + "\\n")


class Noted(unittest.TestCase):
    def setUp(self):
        note(self.id().rpartition(".")[2])
        running = os.path.join(FOLDER, "running")
        os.makedirs(running, exist_ok=True)
        self.others = len(os.listdir(running))
        open(os.path.join(running, self.id()), "w").close()
        self.addCleanup(os.unlink, os.path.join(running, self.id()))

    def meet(self, other):
        """Ends when `other` runs, too."""
        open(os.path.join(FOLDER, "met-" + self.id().rpartition("_")[2]), "w").close()
        end = time.monotonic() + 60
        while not os.path.exists(os.path.join(FOLDER, "met-" + other)):
            self.assertLess(time.monotonic(), end)
            time.sleep(0.01)


class Beside(Noted):
    BESIDE_OTHERS = True

    def test_beside_a(self):
        self.meet("b")

    def test_beside_b(self):
        self.meet("a")

    def test_beside_fails(self):
        self.fail("on purpose")


class Sharing(Noted):
    @classmethod
    def setUpClass(cls):
        note("set up")

    def test_sharing_c(self):
        self.meet("d")

    def test_sharing_e(self):
        self.assertLess(self.others, 2)

    def test_sharing_skipped(self):
        self.skipTest("on purpose")


class Pair(Noted):
    def test_pair_d(self):
        self.meet("c")

    def test_pair_dies(self):
        os._exit(3)


class Alone(Noted):
    ALONE = True

    def test_alone_f(self):
        self.assertEqual(0, self.others)

    def test_alone_g(self):
        self.assertEqual(0, self.others)
'''

FURTHER = '''
class Plain(Noted):
    def test_plain(self):
        pass


class Random(Noted):
    def test_random(self):
        print("drawn", random.getrandbits(64))


class Hanging(Noted):
    def test_hangs(self):
        self.addCleanup(note, "cleaned up")
        self.meet("nobody")


class SkippedFixture(Noted):
    @classmethod
    def setUpClass(cls):
        raise unittest.SkipTest("it needs root")

    def test_first(self):
        pass

    def test_second(self):
        pass


class BrokenFixture(SkippedFixture):
    @classmethod
    def setUpClass(cls):
        raise OSError("on purpose")


class BrokenCleanup(Noted):
    @classmethod
    def tearDownClass(cls):
        raise OSError("on purpose")

    def test_then_cleanup(self):
        pass


class Subtests(Noted):
    def test_one_part_fails(self):
        for part in range(3):
            with self.subTest(part):
                self.assertNotEqual(1, part)
'''


class QemuRunnerTest(unittest.TestCase):
    def setUp(self):
        self.clone = ScratchClone(self)
        self.clone.write("tests/qemu/test_module.py", MODULE + FURTHER)

    def closing(self, *words, **variables):
        """The exit status and the last line; `output` is all of it."""
        status, self.output = self.clone.run(RUN, *words, **variables)
        return status, self.output.splitlines()[-1]

    def test_each_test_runs_once_and_is_counted(self):
        self.clone.write("tests/qemu/test_module.py", MODULE.replace("test_pair_dies", "no_test"))
        self.assertEqual((1, "7 passed, 1 failed, 1 skipped"), self.closing(), self.output)
        names = ["alone_f", "alone_g", "beside_a", "beside_b", "beside_fails", "pair_d",
                 "sharing_c", "sharing_e", "sharing_skipped"]
        self.assertEqual(["set up", *("test_" + name for name in names)],
                         sorted(self.clone.lines("tests/qemu/ran")))
        for name in names:
            self.assertEqual(1, self.output.count(f"test_{name} ("), self.output)

    def test_a_test_whose_process_dies_fails(self):
        self.assertEqual((1, "1 passed, 1 failed"), self.closing("pair_dies", "plain"))
        self.assertIn("FAILED  test_module.Pair.test_pair_dies", self.output)

    def test_a_failed_subtest_fails_its_test(self):
        self.assertEqual((1, "0 passed, 1 failed"), self.closing("Subtests"))

    def test_a_failed_fixture_fails_its_tests(self):
        self.assertEqual((1, "0 passed, 3 failed"), self.closing("BrokenFixture"))

    def test_a_module_that_cannot_be_imported_fails(self):
        self.clone.write("tests/qemu/test_disks.py", "import missing\n")
        self.assertEqual((1, "0 passed, 1 failed"),
                         self.closing("test_disks", EIDOLON_TEST_SETS="slow"))

    def test_skips_are_listed_with_their_reason_and_fail_in_ci_only(self):
        for ci, status in (("", 0), ("true", 1)):
            self.assertEqual((status, "1 passed, 0 failed, 2 skipped"),
                             self.closing("SkippedFixture", "plain", CI=ci))
            self.assertIn("skipped, because it needs root:\n"
                          "    qemu:test_module.SkippedFixture.test_first\n", self.output)

    def test_a_run_without_a_passed_test_fails(self):
        self.assertEqual((1, "0 passed, 0 failed"), self.closing("misspelled"))

    def test_modules_in_subfolders_keep_their_names_and_import_each_other(self):
        self.clone.write("tests/qemu/support/base.py", "from test_module import Random\n")
        self.clone.write("tests/qemu/disks/test_disks.py",
                         "import base\nclass Disks(base.Random): pass\n")
        self.assertEqual((0, "1 passed, 0 failed"), self.closing("test_disks.Disks."), self.output)
        self.assertIn("ok      test_disks.Disks.", self.output)

    def test_two_modules_of_one_name_are_refused(self):
        self.clone.write("tests/qemu/disks/test_module.py", "")
        self.assertEqual(1, self.closing("plain")[0])
        self.assertIn("'test_module' module incorrectly imported", self.output)

    def test_random_choices_follow_the_commit_or_the_given_seed(self):
        def drawn(**variables):
            self.closing("random", **variables)
            return self.output.splitlines()[0]

        seed = int(self.clone.commit()[:7], 16)
        first = drawn()
        self.assertEqual(first, drawn())
        self.clone.commit()
        self.assertNotEqual(first, drawn())
        self.assertEqual(first, drawn(EIDOLON_SEED=str(seed)))

    def test_sigterm_lets_the_running_test_clean_up(self):
        with self.clone.start(RUN, "hangs") as run:
            try:
                self.clone.wait_for(run, "tests/qemu/met-hangs")
            finally:
                run.terminate()
            self.assertEqual(128 + signal.SIGTERM, run.wait(DEADLINE_S))
        self.assertEqual(["test_hangs", "cleaned up"], self.clone.lines("tests/qemu/ran"))
