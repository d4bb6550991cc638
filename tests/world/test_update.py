"""eidolon.update: new code for existing objects."""

from pathlib import Path

from sets import slow
from world import WorldTest

CASES = Path(__file__).with_name("update") / "cases.py"
OLD = "class Account:\n def __init__(self): self.n = 1\n def get(self): return -self.n\n"
NEW = """import eidolon
@eidolon.update
class Account:
 def get(self): return self.n
 def __upgrade__(self):
  self.n *= 100
"""
LOOP = "import control\n@control.task(60000)\ndef scan(t): pass\n"


class UpdateTest(WorldTest):
    def test_kinds_of_classes(self):
        self.assertRegex(self.run_source(CASES.read_text()), r"Ran \d\d tests.*\n\nOK")

    def test_all_sessions_take_the_new_class_of_a_module(self):
        self.run_source(f"root.lib = Directory(); root.lib['bank.py'] = {OLD!r}")
        for name in "one", "two":
            self.run_source("import pickle; from bank import Account; a = Account()", name)
        self.run_source(f"root.lib['bank.py'] = {NEW!r}; import bank")
        self.run_source("import bank", "later")
        for name in "one", "two":
            self.assertEqual(self.world.value(
                "isinstance(a, Account), pickle.loads(pickle.dumps(a)).get()", name), "(True, 100)")

    def test_interrupt_and_lack_of_memory_change_nothing(self):
        self.run_source(OLD + "import eidolon; a = [Account() for _ in range(1000)]")
        client = self.world.start_exec(NEW + "  print('converts')\n  while True: pass", "other")
        client.expect("converts")
        self.run_source("for one in eidolon.threads():\n"
                        " if one['session'] == 'other': eidolon.interrupt(one['thread'])")
        self.assertIn(b"KeyboardInterrupt\nAccount was not updated", client.read_to_end())
        self.raises("MemoryError", NEW + "  self.more = [[n] for n in range(5000)]")
        self.assertEqual(self.world.value("{(x.get(), len(vars(x))) for x in a}"), "{(-1, 1)}")

    def test_threads_see_no_instance_before_its_conversion(self):
        self.run_source(OLD + "import threading, time\na, seen = Account(), set()\n"
                        "def look():\n while 100 not in seen: seen.add(a.get()); time.sleep(0.01)\n"
                        "looker = threading.Thread(target=look); seen.add(a.get()); looker.start()")
        self.run_source(NEW + "  n, self.n = self.n, 0; time.sleep(0.1); self.n = n")
        self.run_source("looker.join()")
        self.assertEqual(self.world.value("sorted(seen), '__getattribute__' in vars(Account)"),
                         "([-1, 100], False)")

    @slow
    def test_100000_instances(self):
        self.new_world(memory_mib=160)
        self.run_source(OLD + "a = [Account() for _ in range(100_000)]\n" + NEW)
        self.assertEqual(self.world.value("{one.get() for one in a}"), "{100}")

    def test_process_without_sessions(self):
        source = OLD + "a = Account()\n" + NEW + "print(a.get())"
        self.run_source(f"import eidolon; root['p.py'] = {source!r}")
        self.assertEqual(self.run_source("eidolon.run_alone('/p.py')"), "100\n")

    def test_control_loop_that_has_not_read_an_object_gets_the_new_code(self):
        self.run_source(OLD + "root.a = Account()")
        self.run_source(LOOP, "loop")
        self.run_source(NEW)
        self.assertEqual(self.run_source("a = root.a; print(a.get())", "loop"), "100\n")
        self.run_source(NEW + "root.a.n += 1")
        self.assertEqual(self.world.value("a.get(), a is root.a", "loop"), "(101, True)")

    def test_instances_of_a_control_loop_are_updated_only_after_its_end(self):
        self.run_source(LOOP + OLD + "root.a = Account()", "loop")
        self.raises("End the loop's session", NEW)
        self.run_source("eidolon.stop('loop')\n" + NEW)
        self.assertEqual(self.world.value("root.a.get()"), "100")

    def test_call_from_outside_waits_for_the_conversion(self):
        self.run_source(OLD + "root.a = Account(); import eidolon; eidolon.connect('/a').get()")
        self.assertEqual(self.run_source(NEW + """\
  try: print(eidolon.connect('/a', timeout=0.3).get())
  except TimeoutError: print('waits')
print(eidolon.connect('/a').get())"""), "waits\n100\n")
