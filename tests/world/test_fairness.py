"""Programs that would hold all others up: whatever one does, others are served, and it can be interrupted."""
import unittest

from sets import slow
from world import PYTHON, WorldTest, parse_exec


class FairnessTest(WorldTest):
    def assert_fair(self, source, name="greedy"):
        """While `source` runs in one session others are served, and Ctrl-C ends it."""
        client = self.world.session(name)
        client.send("print('go'); exec(%r)\n" % source)
        client.expect("go\n")
        self.assertEqual(self.world.exec("'served'", "other"), ("'served'\n", False))
        client.send(b"\x03")
        client.expect("KeyboardInterrupt.*>>> $")

    def test_recursion_without_loops_is_fair(self):
        self.assert_fair("def fib(n): return n if n < 2 else fib(n - 1) + fib(n - 2)\nfib(60)")

    def test_generators_are_fair(self):
        self.assert_fair("def g():\n    while True: yield 1\nsum(g())")

    def test_c_loops_over_iterators_are_fair(self):
        self.assert_fair("sum(range(10**15))")
        self.assert_fair("max(map(abs, range(10**15)))", "greedy2")
        self.assert_fair("min(filter(None, range(10**15)))", "greedy3")

    def test_c_loops_over_digits_are_fair(self):
        sources = ["x = 3\nx ** 2**40", "pow(3, 1 << 100000, (1 << 100000) - 1)"]
        if PYTHON == "3.11":  # later ones divide that quickly, and in Python
            sources.append("x = 1 << 8000000\nx // ((1 << 4000000) - 1)")
        for number, source in enumerate(sources):
            self.assert_fair(source, f"digits{number}")

    def test_constant_that_is_folded_for_ever_is_fair(self):
        client = self.world.session("folding")
        client.send("3 ** 2**40\n")
        self.assertEqual(self.world.exec("'served'", "other"), ("'served'\n", False))
        client.send(b"\x03")
        client.expect("KeyboardInterrupt.*>>> $")
        running = self.world.start_exec("3 ** 2**40")
        self.assertEqual(self.world.exec("'served'", "other"), ("'served'\n", False))
        running.send(b"\x03")
        self.assertIn("KeyboardInterrupt", parse_exec(running.read_to_end())[0])

    def test_interrupted_exception_of_several_bases_gives_its_lock_back(self):
        self.world.exec("class B: pass\nfor i in range(9):\n    class L(B): pass\n    class R(B): pass\n    class B(L, R): pass\n"
                        "class E(B, Exception): pass\nimport _thread, eidolon\nlock = _thread.allocate_lock()\ndef f():\n    while True:\n"
                        "        try:\n            with lock: raise E()\n        except ValueError: pass\n")
        for turns in range(0, 60):
            self.world.exec(f"t = _thread.start_new_thread(f, ())\nfor i in range({turns}):\n    for i in range(256): pass\n"
                            "try: eidolon.interrupt(t)\nexcept ValueError: pass\n")
            self.assertEqual(self.world.exec("with lock: print('free')"), ("free\n", False))

    def test_regular_expression_that_backtracks_for_ever_is_fair(self):
        self.assert_fair("import re\nre.match('(a|aa)+$', 'a' * 60 + 'b')")

    def test_padding_beyond_the_memory_raises(self):
        for source in ("'%1000000000d' % 5", "'%-1000000000d' % 5", "'{:x>1000000000}'.format(5)"):
            self.raises("MemoryError", source)

    def test_sleep_of_a_negative_or_no_number_raises(self):
        for seconds in ("-0.001", "-1"):
            output, raised = self.world.exec(f"import time\ntime.sleep({seconds})")
            self.assertTrue(raised)
            self.assertIn("ValueError: sleep length must be non-negative", output)
        self.assertEqual(self.world.exec("import time\ntime.sleep(0); print('over')"), ("over\n", False))

    @slow
    def test_deep_structures_stop_nothing(self):
        self.new_world(memory_mib=256)  # so that their depth stops them, and not the memory
        self.run_source("mark = 1")  # it would end with the interpreter
        for source in ("x = []\nfor i in range(100000): x = [x]\nrepr(x)", "eval('[' * 3000 + ']' * 3000)", "eval('-' * 5000 + '1')",
                       "eval('(' * 5000 + '1' + ')' * 5000)", "eval('lambda: ' * 1000 + '1')", "eval('1' + '+(1' * 3000 + ')' * 3000)",
                       "import json; json.loads('[' * 100000 + ']' * 100000)", "import re; re.match('(a|b)*c', 'ab' * 50000)",
                       "import re; re.compile('(' * 2000 + 'a' + ')' * 2000)", "x = {}\nfor i in range(100000): x = {1: x}\nx == x\nstr(x)",
                       "exec('if 1:\\n' + ''.join(' ' * i + 'if 1:\\n' for i in range(1, 300)) + ' ' * 300 + 'pass')",
                       "x = []\nfor i in range(100000): x = [x]\ny = []\nfor i in range(100000): y = [y]\nx == y",
                       "x = ()\nfor i in range(100000): x = (x,)\nhash(x)", "it = iter([1])\nfor i in range(50000): it = map(abs, it)\nnext(it)", "10 ** 20000", "'%5000s' % 1", "1 << 100000"):
            for thread in (False, True):
                run = source
                if thread:
                    run = ("import _thread, time\ndone = []\ndef work():\n    try: exec(%r, {})\n    except Exception as e: pass\n    done.append(1)\n"
                           "_thread.start_new_thread(work, ())\nwhile not done: time.sleep(0.001)\n" % source)
                self.world.exec(run)
                self.assertEqual(self.world.value("mark"), "1", source)


if __name__ == "__main__":
    unittest.main()
