"""What one session may do to the interpreter that all share."""
from world import WorldTest


class BoundsTest(WorldTest):
    def test_sys_path_of_one_session_leaves_imports_of_others(self):
        for change in ("sys.path = 5", "sys.path.clear()", "sys.path[0] = 5"):
            self.world.exec("import sys\n" + change, "one")
            for name in ("other", "new" + str(len(change))):
                self.assertEqual(self.world.exec("import sys, time, json.tool\nprint(sys.path[:2])", name), ("['', '/lib']\n", False))

    def test_disabled_collection_takes_no_memory_from_others(self):
        self.world.exec("import gc\na, b = [], []\ntry:\n    while True:\n        a.append(bytearray(1000))\n        b.append(bytearray(1000))\n"
                        "except MemoryError: pass\nb = None\ngc.collect()\ngc.disable()", "one")
        self.assertEqual(self.world.exec("for i in range(5):\n    x = bytearray(700000)\n    x = None\nprint('fits')", "other"), ("fits\n", False))
