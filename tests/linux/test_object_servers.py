"""A server on libeidolon leaves its objects to the next one, and never starts without them.

tests/qemu/objects/test_calls.py has the crash points, and reboots."""

import os
import pathlib

import world
from port_client import Run
from system_files import archive
from with_python import PythonTest

SERVER = pathlib.Path(world.BUILD, "tests", "saving_server")
LOST = "has ended without saving its objects"


class Servers(PythonTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.world.bring(archive({"/usr/bin/server": str(SERVER)}))

    def setUp(self):
        super().setUp()
        self.path = f"/tmp/{self._testMethodName}"
        self.value(f"import eidolon, os; counter = eidolon.connect({self.path!r})")

    def start(self, variant="", program="/usr/bin/server"):
        self.server = Run(self.world, program, self.path, variant, input=None)
        self.addCleanup(self.server.client.close)
        self.server.until(b"ready\n")

    def kill(self, number):
        self.value(f"os.kill({int(self.server.output.split()[0])}, {number})")
        self.server.end()

    def is_refused(self, words, variant=""):
        """Returns the last word of the error."""
        _, errors, status = Run(self.world, "/usr/bin/server", self.path, variant).end()
        self.assertEqual(status, 1)
        self.assertIn(words, errors)
        return errors.split()[-1]

    def test_objects_and_references_outlive_each_signal_but_sigkill(self):
        self.start()
        self.value("part = counter.spawn()")
        for count, number in enumerate((15, 2, 1, 11, 13), 1):
            self.prints("counter.add(), part.add()", f"({count}, {100 + count})")
            self.kill(number)
            self.assertEqual(self.server.signal, number)
            self.start()

    def test_they_outlive_a_method_that_ends_the_process(self):
        self.start()
        for count, how in enumerate(("overflow", "abort", "exit", "stop"), 1):
            self.world.exec(f"counter.misbehave({how!r})", "test")
            self.server.end()
            self.start()
            self.prints("counter.count", str(count))

    def test_they_outlive_a_method_that_never_returns(self):
        self.start()
        call = self.world.start_exec("counter.misbehave('hang')", "test")
        self.world.pass_time(lambda: call.receive(0.05) is not None and call.ended, "it has ended")
        self.server.end()
        self.start()
        self.prints("counter.count", "1")

    def test_an_own_handler_stays_and_a_user_has_own_state(self):
        for variant, status in ("handler", 0), ("user", None):
            for count in "12":
                self.start(variant)
                self.prints("counter.add()", count)
                self.kill(15)
                self.assertEqual(self.server.status, status)

    def test_after_sigkill_it_refuses_until_that_is_acknowledged_or_the_file_is_removed(self):
        self.start()
        self.value("counter.add()")
        self.kill(15)
        self.start()
        self.value("counter.misbehave('fork')")
        self.kill(9)
        self.is_refused(LOST)
        self.world.connect(first=b"set acknowledged\n").read_to_end()
        self.start()
        self.prints("counter.add()", "1")
        self.kill(9)
        self.shell("rm " + self.is_refused(LOST))
        self.start()
        self.prints("counter.add()", "1")

    def test_a_state_of_another_class_or_a_damaged_one_is_refused_and_kept(self):
        self.start()
        self.is_refused("in use")
        self.value("counter.add()")
        self.kill(15)
        file = self.is_refused("its class is Counter", "other")
        self.start()
        self.prints("counter.add()", "2")
        self.kill(15)
        self.value(f"os.truncate({file!r}, 20)")
        self.is_refused("damaged")

    def test_only_another_executable_converts_the_state(self):
        self.shell("cp /usr/bin/server /tmp/second; echo >>/tmp/second")
        for program, count in ("/usr/bin/server", 1), ("/tmp/second", 101), ("/tmp/second", 102):
            self.start(program=program)
            self.prints("counter.add()", str(count))
            self.kill(15)

    def test_a_replaced_server_leaves_the_saving_to_its_successor(self):
        self.start()
        self.value("counter.add()")
        old = self.server
        self.start("replace")
        self.assertEqual(old.end()[2], 0)
        self.prints("counter.add()", "101")
        self.kill(15)
        self.start("replace")
        self.prints("counter.add()", "102")

    def test_a_name_that_another_user_has_taken_is_not_used(self):
        self.start()
        self.kill(15)
        self.shell(f"chown ann /var/lib/eidolon/servers/{os.path.basename(self.path)}*")
        for count in "12":
            self.start()
            self.prints("counter.add()", count)
            self.kill(15)

    def test_a_transient_server_always_starts_with_its_initial_state(self):
        for number in 15, 9, 15:
            self.start("transient")
            self.prints("counter.add()", "1")
            self.kill(number)
