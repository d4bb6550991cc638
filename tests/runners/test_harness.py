"""harness.py: shared fixtures, the context around a group, and the processor time of a test."""

import os
import unittest

import results
from scratch_clone import ScratchClone

RUN = "tests/world/run"
HEAD = '''
import os, subprocess, sys, time, unittest

BUSY = "import os, time\\nprint(os.getpid())\\nwhile time.process_time() < 0.5: pass"


def note(word):
    with open("ran", "a") as file:
        file.write(word + "\\n")
'''
CLASS_FIXTURE = '''
class Sharing(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        note("class")

    def test_a(self):
        pass

    def test_b(self):
        pass
'''
MODULE_FIXTURE = '''
def setUpModule():
    note("module")


class Plain(unittest.TestCase):
    def test_c(self):
        pass
'''
DAEMONS = '''
def run_daemon():
    """Ends when the daemon is gone, which a zombie is not."""
    pid = int(subprocess.check_output(["setsid", "-f", sys.executable, "-c", BUSY]))
    end = time.monotonic() + 60
    while os.path.exists(f"/proc/{pid}"):
        assert time.monotonic() < end
        time.sleep(0.01)


class Daemons(unittest.TestCase):
    setUpClass = tearDownClass = classmethod(lambda cls: run_daemon())

    def test_1_after_the_fixture(self):
        pass

    def test_2_with_a_daemon(self):
        run_daemon()

    def test_3_with_a_child_that_still_runs(self):
        source = BUSY + "\\nprint(flush=True); input(); exit(7)"
        type(self).child = subprocess.Popen([sys.executable, "-c", source], stdin=subprocess.PIPE,
                                            stdout=subprocess.PIPE)
        self.child.stdout.readline(), self.child.stdout.readline()

    def test_4_that_ends_the_child(self):
        self.child.communicate(b"\\n")
        self.assertEqual(7, self.child.returncode)

    def test_5_before_the_clean_up(self):
        pass
'''
AROUND = '''#!/usr/bin/env python3
import contextlib, os, sys
sys.path += ["tests/runners", "tests/support"]
import harness


@contextlib.contextmanager
def around(group):
    os.environ["GROUP"] = str(len(group))
    yield
    print("left", len(group))


sys.exit(harness.run("world", [(harness.grouped(harness.load("world", "tests/world", [])), 1)],
                     True, around))
'''


class HarnessTest(unittest.TestCase):
    def setUp(self):
        self.clone = ScratchClone(self)
        self.clone.write("tests/world/test_one.py", HEAD + CLASS_FIXTURE)
        os.symlink("../runners/run", self.clone.path(RUN))

    def passes(self, program, *arguments, **variables):
        status, output = self.clone.run(program, *arguments, **variables)
        self.assertEqual(0, status, output)
        return output

    def test_the_fixture_of_a_class_or_module_is_made_once(self):
        self.clone.write("tests/world/test_two.py", HEAD + CLASS_FIXTURE + MODULE_FIXTURE)
        self.passes(RUN)
        self.assertEqual(["class", "class", "module"], sorted(self.clone.lines("tests/world/ran")))

    def test_a_group_runs_with_its_fixture_inside_the_context(self):
        self.clone.write("tests/world/test_one.py",
                         HEAD + CLASS_FIXTURE.replace('"class"', 'os.environ["GROUP"]'))
        self.clone.write("build/run", AROUND, 0o755)
        self.assertIn("left 2\n", self.passes("build/run"))
        self.assertEqual(["2"], self.clone.lines("ran"))

    def test_processor_time_goes_to_the_test_during_which_it_was_used(self):
        self.clone.write("tests/world/test_one.py", HEAD + DAEMONS)
        self.passes(RUN, EIDOLON_TEST_RECORD=self.clone.path("record"))
        used = [result.cpu_seconds for result in results.read(self.clone.path("record"))]
        self.assertEqual([True, True, True, False, True], [seconds > 0.4 for seconds in used], used)

    def test_a_unit_test_program_is_recorded_with_its_processor_time_and_its_tests(self):
        self.clone.write("build/test_busy", "#!/usr/bin/env python3\nimport time\n"
                         "while time.process_time() < 0.5: pass\n"
                         "print('[  PASSED  ] 10 test(s).')\n", 0o755)
        output = self.passes("tests/unit/run", "build/results", "build/test_busy",
                             EIDOLON_TEST_RECORD=self.clone.path("record"))
        self.assertEqual("10 passed, 0 failed", output.splitlines()[-1])
        (result,) = results.read(self.clone.path("record"))
        self.assertEqual(("ok", "test_busy", 10), (result.outcome, result.name, result.tests))
        self.assertGreater(result.cpu_seconds, 0.4)
