"""`eidolon.call_at`."""

import re

from sets import release, slow
from with_objects import ObjectsTest

CLOCK = """
import asyncio, datetime, pickle
from _sessions import alarms
class Plain:
    def ring(self, *what): rung.extend(what)
    def hang(self): rung.append("hangs"); gate.acquire()
    def __hidden(self): rung.append("hidden")
    async def later(self, what):
        rung.append(what)
        await asyncio.sleep(0)
rung, gate, FAR = [], threading.Semaphore(0), time.time() + 1e6
clock = root.clock = Plain()
"""


class WithClock(ObjectsTest):
    def setUp(self):
        super().setUp()
        self.value(CLOCK)
        self.addCleanup(self.value, "for alarm in alarms.unfinished(): alarm.cancel()")


class Alarms(WithClock):
    def test_they_fire_once_in_order_with_the_present_code(self):
        self.value("""
            eidolon.application()
            eidolon.call_at(0, clock.hang)
            for number in range(6): eidolon.call_at(2, clock, ["ring", "later"][number % 2], number)
            eidolon.call_at(datetime.datetime.fromtimestamp(3), clock._Plain__hidden)
            eidolon.call_at(4, lambda what: rung.append(what), "function")""")
        self.until("rung")
        self.value("Plain.ring = lambda self, what: rung.append(-what); gate.release()")
        self.until("len(rung) == 9")
        self.prints("print(rung, eidolon.alarms())",
                    "['hangs', 0, 1, -2, 3, -4, 5, 'hidden', 'function'] []")

    def test_one_that_waits_for_its_turn_is_pending_and_holds_up_no_other(self):
        self.value("""
            first, second = eidolon.call_at(0, clock.hang), eidolon.call_at(1, clock.ring, "no")
            eidolon.call_at(2, clock.later, "last"); eidolon.call_at(3, rung.append, "other")""")
        self.until("len(rung) == 2")
        self.prints("print([one.method for one in eidolon.alarms(clock)], first.cancel(), "
                    "second.cancel(), second.cancel()); gate.release()",
                    "['ring', 'later'] False True False")
        self.until("'last' in rung")
        self.prints("print(sorted(rung))", "['hangs', 'last', 'other']")

    def test_a_distant_one_needs_no_polling_and_counts_time_that_nodes_were_off(self):
        self.value("alarm = eidolon.call_at(time.time() + 3 * 86400, clock.ring, 1)")
        self.world.pass_time(lambda: self.world.is_idle() or self.world.rest() > 86400_000,
                             "the world is idle")
        self.prints("print(rung)", "[]")
        self.world.command(f"off {3 * 86400_000}")
        self.until("rung")

    def test_a_crash_costs_only_its_alarm(self):
        self.value("""
            import ctypes
            Plain.crash = lambda self: ctypes.string_at(0)
            eidolon.call_at(0, clock.crash); eidolon.call_at(0, clock.ring, 1)""")
        self.until("rung")
        self.prints("print(*[one.error for one in eidolon.alarms(failed=True)])",
                    "Refusal: the method has crashed: Segmentation fault")

    def test_a_loaded_one_waits_until_it_is_scheduled(self):
        self.prints("""
            alarm = eidolon.call_at(FAR, [], "append", 1)
            loaded = pickle.loads(pickle.dumps(alarm))
            print(eidolon.alarms() == [alarm], loaded.when == FAR, loaded.arguments)
            alarm.cancel(); alarms.schedule([loaded, loaded, alarm])
            print(alarms.pending() == [loaded])""", "True True (1,)\nTrue")

    def test_a_failed_block_is_undone(self):
        self.prints("""
            old = [eidolon.call_at(FAR, clock.ring) for _ in range(2)]
            try:
                with alarms.undoable():
                    with alarms.undoable():
                        old[0].cancel(); eidolon.call_at(FAR, clock.ring).cancel()
                    eidolon.call_at(FAR, clock.ring); 1 / 0
            except ZeroDivisionError:
                print(eidolon.alarms() == old)""", "True")

    def test_mistakes_are_refused_at_once(self):
        for error, arguments in [("no attribute 'rign'", "0, clock, 'rign'"),
                                 ("is not a method", "0, root.acct, 'balance'"),
                                 ("the name of its method", "0, clock"),
                                 ("must be finite", "float('nan'), clock.ring"),
                                 ("not a timedelta", "datetime.timedelta(1), clock.ring")]:
            self.raises(error, f"eidolon.call_at({arguments})")

    def test_other_processes_are_refused(self):
        attempt = "try: eidolon.call_at(0, print)\nexcept RuntimeError as error: print(error)\n"
        self.assertIn("only in sessions", self.finish(self.start(attempt)))
        self.assertIn("this is a fork", self.value(
            f"if not os.fork(): exec({attempt!r}); os._exit(0)\nos.wait()"))

    @slow
    def test_a_control_loop_is_refused(self):
        self.addCleanup(self.world.value, "import eidolon; eidolon.stop('plant')")
        output, _ = self.world.exec("import control, eidolon\ncontrol.task\n"
                                    "eidolon.call_at(0, print)", "plant")
        self.assertIn("a control loop's own process", output)


class Failed(WithClock):
    def setUp(self):
        super().setUp()
        self.value("""
            eidolon.application()
            first = eidolon.call_at(0, clock.later)
            async def divide(self): await asyncio.sleep(0); 1 / 0
            Plain.divide = divide
            second = eidolon.call_at(1, clock.divide); eidolon.call_at(2, clock.ring, 0)""")
        self.until("len(eidolon.alarms(clock, failed=True)) == 2 and rung")

    def notices(self):
        page = bytes.fromhex(self.world.command("notices")).decode("latin-1")
        return re.findall("- alarm[^\0]*", page)

    def test_they_are_kept_and_counted_until_each_is_repeated_or_cancelled(self):
        self.prints("print(eidolon.alarms(), eidolon.alarms(rung, failed=True), second.error)",
                    "[] [] ZeroDivisionError: division by zero")
        self.assertEqual(self.notices(), ["- alarm-failed 2 Plain.divide"])
        self.prints("print(second.cancel(), second.cancel(), second.repeat(), second.error)",
                    "True False False None")
        self.assertEqual(self.notices(), ["- alarm-failed 1 Plain.later"])
        self.prints("first.arguments = (7,); print(first.repeat(), first.repeat() and rung)",
                    "True False")
        self.until("not alarms.unfinished()")
        self.prints("print(rung, first.error)", "[0, 7] None")
        self.assertEqual(self.notices(), [])

    def test_one_that_fails_again_is_kept_again(self):
        self.value("Plain.divide = lambda self: rung[9]; second.repeat()")
        self.until("'IndexError' in (second.error or '')")
        self.assertEqual(self.notices(), ["- alarm-failed 2 Plain.divide"])

    def test_a_failed_block_gives_them_back(self):
        self.prints("""
            try:
                with alarms.undoable(): second.cancel(); 1 / 0
            except ZeroDivisionError:
                print(eidolon.alarms(failed=True) == [first, second], second.error[:4])
            """, "True Zero")


class Many(WithClock):
    @slow
    def test_100000_fit_a_world_of_256_mib(self):
        self.prints("""
            for number in range(100_000): eidolon.call_at(FAR + number, Plain(), "ring", number)
            print(len(eidolon.alarms()), eidolon.memory()[0] - eidolon.memory()[1] > 64 << 20)
            """, "100000 True")

    def fire(self, target):
        self.value(f"for number in range(100_000): eidolon.call_at(0, {target}, 'ring', number)")
        for count in range(5000, 100_001, 5000):
            self.until(f"len(rung) >= {count}")

    @release
    def test_100000_of_one_application_fire_at_once(self):
        self.value("eidolon.application()")
        self.fire("Plain()")
        self.prints("print(rung == list(range(100_000)))", "True")

    @release
    def test_100000_of_as_many_objects_fire_at_once(self):
        self.fire("Plain()")
        self.prints("print(sorted(rung) == list(range(100_000)))", "True")
