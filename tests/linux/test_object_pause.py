"""The pause in which the command takes the snapshot for a move."""

import os

from with_objects import ObjectsTest
from world import TOP

with open(os.path.join(TOP, "cluster-sim/command/history/objects/pause.py")) as file:
    SCRIPT = file.read()

TANKS = """
import asyncio
from _rpc import limits, scheduler
eidolon.application()
class Tanks:
    def __init__(self):
        self.upper, self.lower, self.is_on, self.event = 1000, 0, True, asyncio.Event()
    def take(self): self.upper -= 1
    def give(self, again):
        self.lower += 1
        if self.is_on: eidolon.call_at(0, again)
    def blocks(self): self.take(); time.sleep(0.05); self.give(self.blocks)
    async def awaits(self): self.take(); await asyncio.sleep(0.05); self.give(self.awaits)
    def calls(self): self.take(); proxy.rest(); self.give(self.calls)
    def rest(self): time.sleep(0.05)
    def hangs(self): self.take(); gate.acquire()
    async def listens(self): self.take(); await self.event.wait(); self.lower += 1
    def approve(self): self.event.set()
tanks = root.tanks = Tanks()
proxy, gate = eidolon.connect("/tanks"), threading.Semaphore(0)
"""


class Pause(ObjectsTest):
    def setUp(self):
        super().setUp()
        self.value(TANKS)
        self.addCleanup(self.value, """
            tanks.is_on, limits.PAUSE_S = False, 10
            gate.release(); tanks.event.set(); scheduler.end_pauses(lambda pause: True)""")

    def ask(self, call):
        return self.world.value(f"{SCRIPT}\n{call}", "pause").strip()

    def test_it_begins_between_turns_and_holds_alarms_and_calls_until_it_is_released(self):
        for token, method in enumerate(("blocks", "awaits", "calls")):
            with self.subTest(method):
                self.value(f"tanks.is_on, was = True, tanks.upper\n"
                           f"eidolon.call_at(0, tanks.{method})")
                self.until("tanks.upper < was")
                self.assertEqual(self.ask(f"hold({token}, False)"), "held")
                self.value("(caller := threading.Thread(target=lambda: proxy.rest())).start()")
                self.until("len(scheduler.pool.waiting) == 2")
                self.prints("print(tanks.upper + tanks.lower, len(eidolon.alarms(tanks)))\n"
                            "tanks.is_on = False", "1000 1")
                self.assertEqual(self.ask(f"confirm({token}); release({token}); confirm({token})"),
                                 "held")
                self.value("caller.join()")
                self.until("not eidolon.alarms() and tanks.upper + tanks.lower == 1000")

    def test_what_does_not_return_is_named_and_nothing_stays_paused(self):
        self.value("limits.PAUSE_S = 0.1; eidolon.call_at(0, tanks.listens)")
        self.until("tanks.upper == 999")
        caller = self.start("root.tanks.hangs()")
        self.until("tanks.upper == 998")
        self.assertEqual(self.ask("hold(1, False)"),
                         "busy the alarm Tanks.listens, the call Tanks.hangs")
        self.prints("root.other = [1]; print(len(eidolon.connect('/other')))", "1")
        self.value("gate.release()")
        self.finish(caller)

    def test_a_forced_one_holds_the_others(self):
        self.value("limits.PAUSE_S = 0.1; eidolon.call_at(0, tanks.listens)")
        self.until("tanks.upper == 999")
        self.assertEqual(self.ask("hold(1, True); confirm(1)").splitlines(),
                         ["busy the alarm Tanks.listens", "held"])

    def test_the_call_that_an_unfinished_one_awaits_may_start(self):
        self.value("eidolon.call_at(0, tanks.listens)")
        self.until("tanks.upper == 999")
        self.value("""
            def approve():
                while not scheduler.pool.pauses: time.sleep(0.005)
                os.system("/usr/lib/eidolon/python/bin/eidolon-rpc call /tanks approve >/dev/null")
            threading.Thread(target=approve).start()""")
        self.assertEqual(self.ask("STALL_S = 0.1; hold(1, False)"), "held")
        self.prints("print(tanks.lower)", "1")

    def test_it_ends_by_itself_if_the_command_has_gone(self):
        self.assertEqual(self.ask("LEASE_S = 0.3; hold(1, False)"), "held")
        self.prints("print(proxy.rest(), scheduler.pool.pauses)", "None []")
