"""Objects of a world without a system in one with CPython (cluster-sim/command/legacy/carry/world).

carried/told.xz is what such a world told of the programs in carried/. Each has a `check()`, which
has to print in the new world what it prints where CPython has run the program itself."""

import unittest

import old_world
from python_world import PythonWorld

SESSIONS = [file.stem for file in old_world.TYPED]


class Carried(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.world = PythonWorld()
        self.addCleanup(self.world.stop)
        self.run_source = old_world.runner_of(self.world)
        digest, told = old_world.recorded()
        self.assertEqual(digest, old_world.digest(), "run tests/linux/carried/record DIR")
        self.said = old_world.carry(self.world, told, SESSIONS)

    def test_programs_go_on_as_if_cpython_had_run_them(self):
        own = PythonWorld()
        self.addCleanup(own.stop)
        run_own = old_world.runner_of(own)
        own.put({f"/lib/{file.name}": file for file in old_world.FILES})
        for file in old_world.TYPED:
            if file.stem != "hindered":
                with self.subTest(file.stem):
                    run_own(file.read_text(), file.stem)
                    self.assertEqual(self.run_source("check()", file.stem),
                                     run_own("check()", file.stem))
        # They can go to a plant's process, as any function.
        self.run_source("import marshal\nfor one in calls, names, comprehensions:\n"
                        "    marshal.dumps(one.__code__)", "expressions")
        # The old world kept no texts of documentation, so who has one is from its source.
        expected = run_own("[one.__doc__ == 'From its source.' for one in functions]", "modules")
        self.assertEqual(self.run_source("[bool(one.__doc__) for one in functions]", "modules"),
                         expected)

    def test_what_cannot_come_is_named_and_the_system_keeps_its_files(self):
        self.assertEqual(sorted(line.split(" ", 1)[1][:48] for line in self.said), [
            "TypeError: Cannot create a consistent method res",
            "TypeError: Cannot create a consistent method res",
            "an instance of Shortcut, for the class that it i",
            "argparse.ArgumentParser",
            "generator",
            "socket",
            "the files of root.etc stay in it, but are not be",
            "the files of root.usr stay in it, but are not be",
            "the function deep: too many statically nested bl"])
        self.assertEqual(self.run_source(
            "print(by_second_name())\n"
            "print(server.port, server.socket, tangled, running, deep, root.tmp.server is server)\n"
            "for path in '/var/log/plant.log', '/tmp/note', '/etc/passwd':\n"
            "    print(open(path).read()[:5])\n"
            "print(root.var.log['plant.log'], root.etc.passwd, root.usr.mine, sep='\\n')",
            "hindered"), "[1]\n80 None None None None True\nof th\nof th\nroot:\n"
            + "of the old world\n" * 3)
