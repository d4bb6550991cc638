"""After the world's Python has ended with objects, nothing starts on an empty `root`.

tests/qemu/system/test_python_loss.py has the crash points, and the restore."""

import unittest

from port_client import Run
from with_objects import PYTHON
from with_python import Client, PythonTest, new_world
from world import wait_until

KILL = "import ctypes, os; ctypes.CDLL(None).kill(os.getpid(), 9)"
REFUSAL = "eidolon object restore DIR MOMENT. To continue without them: eidolon world acknowledge"
USES = ("root.seats", "root['seats']", "'seats' in root", "root.get('seats')", "ls()", "list(root)",
        "hasattr(root, 'seats')", "getattr(root, 'seats', 0)", "root.seats = 1", "del root.seats",
        "root['/etc']")


class Loss(unittest.TestCase):
    value, prints, raises = PythonTest.value, PythonTest.prints, PythonTest.raises
    shell, link = PythonTest.shell, PythonTest.link

    def setUp(self):
        self.world = new_world()
        self.addCleanup(self.world.stop)
        self.world.bring_python()

    def crash(self):
        self.raises("has ended by signal 9", KILL)

    def acknowledge(self):
        self.assertEqual(self.world.connect(first=b"set acknowledged\n").read_to_end(),
                         b"p 1\nx 0\n")

    def errors_of(self, source):
        return Run(self.world, PYTHON, "-c", "import eidolon\n" + source).end()[1]

    def test_each_use_is_refused_also_after_a_second_crash_until_it_is_acknowledged(self):
        self.value("root.seats = [1]; root.note = 'stays'")
        for _ in range(2):
            self.crash()
            for use in USES:
                with self.subTest(use):
                    self.raises(REFUSAL, use)
        self.prints("own = Directory(); own.x = open('/note').read(); print(own.x)", "stays")
        self.acknowledge()
        wait_until(lambda: "seats" not in self.shell("ls"), "the old socket is gone")
        self.prints("list(root)", "['note']")
        self.value("root.seats = [2]")
        self.crash()
        self.raises(REFUSAL, "root.seats")

    def test_other_processes_get_the_reason_and_cannot_take_the_name(self):
        self.value("root.seats = [1]")
        self.crash()
        wait_until(lambda: REFUSAL in self.errors_of("len(eidolon.root.seats)"), "it is refused")
        self.assertIn("The name is in use", self.errors_of("eidolon.serve('/seats', [])"))

    def test_an_object_without_a_socket_counts(self):
        self.value("root['a/b'] = [1]")
        self.crash()
        self.raises(REFUSAL, "'a/b' in root")

    def test_an_alarm_counts_and_none_fires_meanwhile(self):
        self.value("import eidolon, time; eidolon.call_at(time.time() + 1e6, print)")
        self.crash()
        self.raises(REFUSAL, "list(root)")
        self.value("import eidolon; eidolon.call_at(0, lambda: setattr(root, 'fired', 1))")
        self.world.rest()
        self.acknowledge()
        self.world.pass_time(lambda: self.value("'fired' in root") == "True", "it has fired")

    def test_the_desktop_runs_and_has_the_reason(self):
        self.value("root.seats = [1]")
        self.crash()
        client = Client(self.world, self.link())
        self.addCleanup(client.socket.close)
        for topic in [], "@windows", "@places", "@system":
            self.assertEqual(client.watch(topic), {})
        self.assertIn(REFUSAL, str(client.watch("@failures")))
        self.acknowledge()
        self.value("root.other = 1")
        client.until(lambda: "other" in client.things["[]"])

    def test_a_barred_thread_cannot_use_root(self):
        self.value("import _thread; tree = __import__('_sessions').tree")
        self.raises("Barred", "tree.barred_threads.add(_thread.get_ident())\n"
                              "try: root.get('x')\nfinally: tree.barred_threads.clear()")
        self.prints("list(root)", "[]")
