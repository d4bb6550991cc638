"""No case of abuse/ keeps root from starting a program, upgrading, and removing the cause.

Each program is a class and each case a test: tests/linux/run test_abuse.Files.test_many_locks
"""

import re
import unittest
from pathlib import Path

import world
from linux_world import LinuxWorld
from sets import slow

SOURCES = Path(__file__).resolve().parent / "abuse"
PROGRAMS = Path(world.BUILD) / "tests" / "linux-abuse"


def abuse_test(program, case):
    def test(self):
        machine = LinuxWorld({"/tests/abuse": str(PROGRAMS / program)}, memory_mib=192)
        self.addCleanup(machine.stop)
        self.assertEqual(machine.run("/tests/abuse --probe"), "ok\n")
        abuser = machine.start(f"/tests/abuse {case}")
        self.addCleanup(abuser.close)
        self.assertEqual(abuser.expect("(.*?)\n").group(1).decode(), "done")
        self.assertEqual(machine.run("/tests/abuse --probe"), "ok\n")
        machine.renew()
        self.assertEqual(machine.run("/tests/abuse --clean"), "ok\n")
        abuser.wait_end()
        self.assertEqual(machine.run("/tests/abuse --probe"), "ok\n")
    return test


class Shares(unittest.TestCase):
    def test_root_does_not_wait_for_all_threads_of_another_user(self):
        machine = LinuxWorld({"/tests/shares": str(PROGRAMS.parent / "linux-alone" / "shares")})
        self.addCleanup(machine.stop)
        self.assertEqual(machine.run("/tests/shares users"), "done\n")

    @slow
    def test_a_nice_process_gets_fewer_turns(self):
        machine = LinuxWorld({"/tests/shares": str(PROGRAMS.parent / "linux-alone" / "shares")})
        self.addCleanup(machine.stop)
        self.assertEqual(machine.run("/tests/shares nice"), "done\n")


class Stacks(unittest.TestCase):
    def test_the_stacks_of_ended_threads_are_free_memory_again(self):
        machine = LinuxWorld({"/tests/abuse": str(PROGRAMS / "processes"),
                              "/tests/free": str(PROGRAMS.parent / "linux-alone" / "free")},
                             memory_mib=256)
        self.addCleanup(machine.stop)
        before_mib = int(machine.run("/tests/free"))
        for _ in range(2):
            abuser = machine.start("/tests/abuse many_threads")
            self.addCleanup(abuser.close)
            abuser.expect("done\n")
            self.assertLess(int(machine.run("/tests/free")), before_mib - 64)
            self.assertEqual(machine.run("/tests/abuse --clean"), "ok\n")
            abuser.wait_end()
            self.assertGreater(int(machine.run("/tests/free")), before_mib - 16)


def class_of(source):
    cases = re.findall(r"ABUSE_CASE\((\w+)\)", source.read_text())
    tests = {f"test_{case}": abuse_test(source.stem, case) for case in cases}
    return type(source.stem.title(), (unittest.TestCase,), {"__module__": __name__, **tests})


globals().update({tests.__name__: tests for tests in map(class_of, sorted(SOURCES.glob("*.c")))})
slow(globals()["Stalls"])
slow(globals()["Processes"])
