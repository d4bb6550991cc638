"""With CPython a plant has a process of its own: what comes along, and how it shares `root`."""

from sets import slow
from test_control import COPIES, ControlTest
from world import wait_until

IDLE = "import control\n@control.task(60000)\ndef scan(t): pass\n"
PROCESS = "__import__('os').getpid()"
STUCK = "import itertools; print('stuck'); sum(itertools.count())"


class PlantTest(ControlTest):
    def plant(self, source):
        return self.run_source(source, "plant")

    def wait_for_runs(self, count):
        wait_until(lambda: self.world.value("scan.runs", "plant") == str(count), "it has run")

    def has_parted(self, name="plant"):
        return self.world.value(PROCESS, name) != self.world.value(PROCESS, "witness")


class PartingTest(PlantTest):
    def test_scans_go_on_beside_c_code_that_never_looks_up_and_outlive_its_end(self):
        self.run_source("root.settings = {'step': 2}")
        shared = self.world.value(PROCESS)
        self.plant(
            "import control, time\nroot.count = 0\n@control.task(5)\n"
            "def scan(t): root.count += root.settings['step']"
        )
        stuck = self.world.start_exec(STUCK)
        stuck.expect("stuck")
        self.plant("end = scan.runs + 5\nwhile scan.runs < end: time.sleep(0.01)")
        self.plant(f"import os; os.kill({shared}, 9)")
        self.assertIn(b"The world's Python has ended", stuck.read_to_end())
        count = int(self.world.value("root.count"))
        self.wait_value(f"root.count > {count}")
        self.assertEqual(self.world.value("scan.failed", "plant"), "0")

    def test_names_come_along_with_what_they_share(self):
        self.run_source("root.lib = Directory(); root.lib['units.py'] = 'seen = []'")
        self.plant(
            """
import dataclasses, enum, os, random, sys, units
from control import PID
class State(enum.Enum):
    EMPTY, FULL = 0, 1
    def other(self): return State(1 - self.value)
@dataclasses.dataclass
class Valve:
    state: State = State.EMPTY
    @property
    def is_open(self): return self.state is State.FULL
def counter():
    count = 0
    def step():
        nonlocal count
        count += size
        return count
    return step
size, valve, step, pid = 1, Valve(), counter(), PID(2)
same = [valve, valve]
root.limits = limits = {}
step(), units.seen.append(1), random.seed(1), sys.path.append('/more'), os.chdir('/lib')
os.environ['SITE'] = 'north'
"""
        )
        self.assertFalse(self.has_parted())
        self.assertEqual(self.plant(IDLE), "")
        self.assertTrue(self.has_parted())
        told = self.plant(
            "size = 10; valve.state = valve.state.other(); limits['high'] = 9\n"
            "print(step(), same[1].is_open, dataclasses.astuple(valve), pid(0, 1, 1), units.seen,"
            " random.random() == random.Random(1).random(), sys.path[-1], os.getcwd(),"
            " os.environ['SITE'], sys.modules['units'] is units)"
        )
        self.assertEqual(told, "11 True (<State.FULL: 1>,) 2.0 [1] True /more /lib north True\n")
        self.assertEqual(self.world.value("root.limits"), "{'high': 9}")

    @slow
    def test_prompt_goes_along_whoever_begins_the_plant(self):
        self.new_world(memory_mib=192)  # for two plants
        typing, watching = self.world.session("plant"), self.world.session("watched")
        typing.send("import control; mark = 6\ntank = control.modbus_server(502)\nmark * 7\n")
        typing.expect("42\n>>> $")
        self.run_source("mark = 7\n" + IDLE, "watched")
        watching.send("mark * 7\n")
        watching.expect("49\n>>> $")
        self.assertNotIn(b">>> >>> ", watching.received)
        self.assertTrue(self.has_parted() and self.has_parted("watched"))

    def test_plant_is_seen_in_files_and_modules_but_a_look_at_one_is_none(self):
        self.run_source(
            f"root.app = Directory(); root.app['steer.py'] = {IDLE!r}\n"
            "root.app['main.py'] = 'import os, steer'\nimport control; control.status()"
        )
        self.plant("__import__('eidolon').run('/app/main.py')")
        self.assertEqual((self.has_parted(), self.has_parted("main")), (True, False))

    def test_session_with_what_cannot_go_stays_whole_and_is_told_why(self):
        for name, before, reason in (
            ("file", "log = open('/log', 'w')", "had the name log before"),
            ("thread", "import _thread, time; _thread.start_new_thread(time.sleep, (1e6,))", "ran"),
            ("object", "import queue; root.orders = queue.Queue()", "orders in `root`"),
            ("unmade", "class U:\n def __reduce__(self): return int, ('x',)\nu = U()", "recreated"),
        ):
            with self.subTest(name):
                self.run_source("mark = 1\n" + before, name)
                told = self.run_source(IDLE + "# root.orders" * (name == "object"), name)
                self.assertRegex(told, f"no process of its own, as .*{reason}")
                self.assertFalse(self.has_parted(name))
                self.assertEqual(self.world.value("mark, scan.state()", name), "(1, 'runs')")

    def test_plant_that_ends_by_a_fault_is_told_and_others_keep_all(self):
        self.run_source("mark = 1")
        self.plant(IDLE + "root.level = 5")
        self.run_source(f"import os; os.kill({self.world.value(PROCESS, 'plant')}, 9)")
        self.world.rest()
        prompt = self.world.connect(first=b"session plant\n")
        prompt.expect("This plant's Python has ended by signal 9")
        self.assertEqual(self.world.value("mark, root.level"), "(1, 5)")
        self.raises("NameError", "scan", "plant")

    def test_session_ends_with_its_process_and_its_ports_even_amid_c_code(self):
        for lines in ("", STUCK):
            with self.subTest(lines):
                self.plant(COPIES + "root.rows = list(range(50000))")
                process = self.world.value(PROCESS, "plant")
                if lines:
                    self.world.start_exec(lines, "plant").expect("stuck")
                ending = self.world.start_exec("import eidolon; eidolon.stop('plant')")
                while not ending.ended:
                    self.world.command("forward 500")
                    ending.receive(0.1)
                self.assertEqual(ending.received, b"x 0\n")
                self.wait_value(f"__import__('os').path.exists('/proc/{process}')", "False")
                if not lines:
                    self.assertEqual(self.world.value("len(root.rows)"), "50000")


class RootTest(PlantTest):
    def test_objects_go_both_ways_and_are_listed_moved_and_deleted(self):
        self.run_source("root.early = (1, 2); root.d = Directory(); root.d.x = [1]; root.run = 1")
        self.plant(IDLE + "root.made = root.early + (root.run,); root.d.x.append(2); root.tmp = 3")
        told = "sorted(root), root.made, root.d.x, root.tmp"
        self.assertEqual(
            self.world.value(told), "(['d', 'early', 'made', 'run', 'tmp'], (1, 2, 1), [1, 2], 3)"
        )
        self.run_source("import os; os.rename('/made', '/d/y'); del root.run; root.early = 'text'")
        self.plant("del root.tmp, root.d.x")
        told = "sorted(root), root.d.items(), root.early"
        for name in ("main", "plant"):
            self.assertEqual(
                self.world.value(told, name), "(['d', 'early'], [('y', (1, 2, 1))], 'text')"
            )

    def test_scan_reads_what_others_changed_and_they_what_it_did(self):
        self.plant(
            "import control\nclass Tank: level = 0\nroot.tank = tank = Tank(); tank.wish = 1\n"
            "@control.task(60000)\ndef scan(t): tank.level += tank.wish"
        )
        self.wait_for_runs(1)
        self.run_source("held = root.tank; held.wish = 10")
        self.world.rest()
        self.world.command("forward 60000")
        self.wait_for_runs(2)
        self.assertEqual(self.world.value("held.level"), "11")
        self.assertEqual(self.world.value("root.tank is tank", "plant"), "True")

    def test_changes_of_both_at_the_same_time_stay(self):
        self.plant(IDLE + "root.state = {'a': 0, 'b': 0, 'log': [0]}")
        self.run_source("import os; os.mkfifo('/meet')")
        slow = self.world.start_exec(
            "import time; state = root.state; time.sleep(0.1)\n"  # behind the look that is put off
            "state['a'] = 1; state['log'].append(1); print('changed'); open('/meet').read()"
        )
        slow.expect("changed")
        self.plant("root.state['b'] = 2; root.state['log'].append(2)")
        self.plant("open('/meet', 'w').close()")
        slow.read_to_end()
        told = "root.state['a'], root.state['b'], sorted(root.state['log'])"
        for name in ("main", "plant"):
            self.assertEqual(self.world.value(told, name), "(1, 2, [0, 1, 2])")

    def test_change_through_a_variable_is_sent_when_its_line_ends(self):
        self.plant(IDLE + "root.state = state = {'wish': 1}")
        self.run_source("from _sessions import copies; copies.CALM_TIMES = 1e6; held = root.state")
        self.run_source("held['wish'] = 10")
        self.assertEqual(self.world.value("state", "plant"), "{'wish': 10}")

    def test_process_that_stalls_before_it_writes_overwrites_nothing(self):
        self.plant(IDLE + "root.state = state = {'a': 0, 'log': []}")
        self.run_source("import os; os.mkfifo('/meet')")
        slow = self.world.start_exec(
            "from _sessions import copies\n"
            "def stalls(*arguments, write=copies.write):\n"
            "    copies.write = write; open('/meet').read(); write(*arguments)\n"
            "copies.write = stalls; root.state['log'].append(1)"
        )
        self.plant("meet = open('/meet', 'w')")
        self.plant("state['a'] = 1; state['log'].append(2)")
        self.plant("meet.close()")
        slow.read_to_end()
        for name in ("main", "plant"):
            told = self.world.value("root.state['a'], sorted(root.state['log'])", name)
            self.assertEqual(told, "(1, [1, 2])")

    def test_large_objects_come_when_they_are_wanted(self):
        self.run_source("root.table = list(range(50000)); root.grows = []")
        self.plant(IDLE + "grows = root.grows")
        self.assertEqual(self.world.value("sum(root.table)", "plant"), "1249975000")
        self.run_source("root.grows.extend(range(50000))")
        wait_until(lambda: self.world.value("len(grows)", "plant") == "50000", "it has grown")

    def test_what_cannot_go_by_value_is_used_where_it_is(self):
        self.plant(COPIES + "root.tank = tank")
        self.run_source("root.tank.outputs.force(3, 9)")
        self.assertEqual(self.world.value("tank.outputs.forced", "plant"), "{3: 9}")
        self.raises("IndexError", "root.tank.outputs[5000]")
        self.run_source("import queue; root.orders = queue.Queue(); root.orders.put([1])")
        self.assertEqual(self.world.value("root.orders.get()", "plant"), "[1]")
        self.run_source("import eidolon; eidolon.stop('plant')")
        self.world.rest()
        self.raises("a plant's Python has ended", "root.tank.outputs")

    def test_world_rests_and_nothing_stays_behind_the_last_plant(self):
        self.run_source("root.kept = [1]")
        self.plant(IDLE + "root.kept.append(2); scan.stop()")
        self.run_source("import eidolon; eidolon.stop('plant')")
        wait_until(self.world.is_idle, "nothing is due")
        self.assertEqual(self.world.value("root.kept"), "[1, 2]")
        left = "__import__('os').listdir('/usr/lib/eidolon/shared')"
        self.assertEqual(self.world.value(left), "['python-0']")
