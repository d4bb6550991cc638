"""The inspector calls and assigns as every other client does (objects/python/desktop/calls.py), and
what it shows is current or marked (getters.py)."""

import json
import os

from browser_clients import BINARY, TEXT
from test_python_desktop import DesktopTest
from world import wait_until

BOOKING = os.path.join(os.path.dirname(__file__), "../../objects/examples/booking")
SHOP = """
import asyncio, datetime, eidolon, threading
eidolon.application()
class Shop:
    stock: int
    def __init__(self): self.stock, self.jars = 1, {"tea": 2}
    def buy(self):
        if self.stock < 1: raise ValueError("sold out")
        entered.set()
        may_leave.wait()
        self.stock -= 1
    def close_on(self, day: datetime.date, hours: int = 8): return day
    def echo(self, value): return value
    def most(self): return float("inf")
    async def wait(self):
        await asyncio.sleep(0)
        return "woken"
entered, may_leave = threading.Event(), threading.Event()
root.shop = Shop()
"""
PROBE = """
import threading
gate, reads = threading.Event(), []
gate.set()
class Probe:
    level = 1
    @property
    def depth(self):
        reads.append(1)
        gate.wait()
        return self.level * 10
    def __repr__(self): return f"<at {self.depth}>"
root.probe, root.other = Probe(), 0
"""


class Calls(DesktopTest):
    def setUp(self):
        super().setUp()
        self.value(SHOP)
        self.addCleanup(self.value, "may_leave.set()")

    def call(self, name, *arguments):
        answer = self.client.answer("call", path=["shop", name], arguments=arguments)
        return answer.get("error", answer.get("value"))

    def test_the_manuals_reservation_is_built_from_its_json(self):
        self.shell("mkdir booking")
        for name in "hotel.py", "rooms.py", "main.py":
            with open(os.path.join(BOOKING, name)) as file:
                self.value(f"root.booking[{name!r}] = {file.read()!r}")
        self.world.value("import eidolon; eidolon.run('/booking/main.py')", "hotel")
        stay = {"guest": "ann", "room": 1, "arrival": "2027-05-01", "nights": 2}
        made = self.client.value("call", path=["hotel", "reserve"], arguments=[stay])
        self.assertEqual(json.loads(made)["stay"], {**stay, "arrival": {"$date": "2027-05-01"}})

    def test_calls_and_assignments_wait_for_another_callers_turn(self):
        self.value("threading.Thread(target=eidolon.connect('/shop').buy).start(); entered.wait()")
        for request in ({"op": "call", "path": ["shop", "buy"]},
                        {"op": "set", "path": ["shop", "jars", "tea"], "value": 3}):
            self.client.socket.send(TEXT, json.dumps({"id": 2, **request}).encode())
        self.client.value("beat")
        self.world.rest()
        self.prints("root.shop.jars['tea']", "2")
        self.value("may_leave.set()")
        answers = [self.client.hear().get("error") for _ in range(2)]
        self.assertEqual(answers, ["ValueError: sold out", None])
        self.prints("root.shop.stock, root.shop.jars['tea']", "(0, 3)")

    def test_an_async_method_runs(self):
        self.assertEqual(self.call("wait"), '"woken"')

    def test_values_of_the_wrong_type_are_refused(self):
        self.assertIn("'nonsense' is not a valid date", self.call("close_on", "nonsense"))
        for path in ["shop", "stock"], ["shop", "jars", "tea"]:
            self.assertIn("int", self.client.answer("set", path=path, value=2.5)["error"])
        self.prints("root.shop.stock, root.shop.jars", "(1, {'tea': 2})")

    def test_numbers_arrive_and_return_exactly(self):
        self.assertEqual(self.call("echo", 2**53 + 3), "9007199254740995")
        self.assertEqual(self.call("most"), '{"$float": "inf"}')
        self.value("root.ratio = 0.5")
        self.assertIn("would become",
                      self.client.answer("set", path=["ratio"], value=2**53 + 3)["error"])

    def test_parameters_are_shown_with_their_types(self):
        method = self.client.watch(["shop"])["close_on"]
        self.assertEqual(method[3], "(day: date, hours: int = ...)")


class Liveness(DesktopTest):
    def test_a_slow_property_is_marked_and_delays_only_itself(self):
        self.value(PROBE)
        self.addCleanup(self.value, "gate.set()")
        top, probe = self.client.watch([]), self.client.watch(["probe"])
        self.value("gate.clear(); root.probe.level = 2; root.other = 5")
        self.client.until(lambda: probe["level"][1] == "2" and top["other"][1] == "5")
        self.assertEqual([(item[1], len(item)) for item in (probe["depth"], top["probe"])],
                         [("10", 5), ("<at 10>", 5)])
        self.value("gate.set()")
        self.client.until(lambda: (probe["depth"], top["probe"]) == (
            ["number", "20", 0, ""], ["object", "<at 20>", 0, "Probe"]))
        self.settle()

    def test_properties_that_are_always_slow_let_the_world_become_idle(self):
        self.value("import time\nclass Slow: a = b = property(lambda self: time.sleep(0.2) or 7)\n"
                   "root.slow = Slow()")
        slow = self.client.watch(["slow"])
        self.client.until(lambda: slow["a"] == slow["b"] == ["number", "7", 0, ""])
        self.settle()

    def test_values_follow_while_a_browser_keeps_asking(self):
        top = self.client.watch([])
        self.value("root.n = 5")
        wait_until(lambda: self.client.value("beat") or "n" in top, "the new value")

    def test_a_change_of_a_node_wakes_the_desktop_of_an_idle_world(self):
        nodes = self.client.watch("@cluster")
        self.addCleanup(self.world.command, "down 3")
        for down in 2, 0:
            self.settle()
            self.world.command(f"down {down}")
            self.client.until(lambda down=down: all(nodes[n]["up"] == (n != down) for n in (2, 3)))

    def test_an_empty_binary_message_is_echoed(self):
        self.client.socket.send(BINARY, b"")
        self.assertEqual(self.client.socket.receive(), (BINARY, b""))
