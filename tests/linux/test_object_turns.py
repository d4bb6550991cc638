"""An application's turn, its async methods, and the log of failures."""

import json

from sets import slow
from with_objects import ANN, ObjectsTest

HOTEL = """
import asyncio, ctypes, functools
eidolon.application()
def plainly(method):
    return functools.wraps(method)(lambda *arguments: method(*arguments))
class Room:
    def __init__(self):
        self.count, self.steps, self.waiting, self._event = 0, 0, 0, asyncio.Event()
    def add(self):
        before = self.count; time.sleep(0.001); self.count = before + 1
    def bounce(self, other):
        return other.echo(1)
    def hang(self):
        self.waiting += 1; time.sleep(999)
    def approve(self):
        self._event.set()
    async def approve_later(self):
        self._event.set()
    async def wait(self):
        self.waiting += 1
        await self._event.wait()
        return self.waiting
    @plainly
    async def twice(self, number):
        await asyncio.sleep(0)
        return 2 * number
    async def start(self, name):
        asyncio.create_task(getattr(self, name)())
    async def spin(self):
        while not self._event.is_set():
            self.add(); self.steps += 1
            await asyncio.sleep(0)
    async def block(self): self.hang()
    async def crash(self): ctypes.string_at(0)
    async def exit(self): sys.exit()
    async def divide(self): 1 / 0
class Agency:
    def add(self): root.room.add()
    def echo(self, value): return value
root.room, root.agency = Room(), Agency()
"""

SERVED = """
import asyncio
eidolon.application()
class Gate:
    waiting, version = 0, {version}
    async def wait(self):
        self.waiting += 1
        while not os.path.exists("/open"): await asyncio.sleep(0.005)
        self.waiting -= 1
        return self.version
    def leave(self): os._exit(0)
gate = Gate()
eidolon.serve("/gate", gate, upgrade=vars(gate).update)
"""


class WithHotel(ObjectsTest):
    def setUp(self):
        super().setUp()
        self.value(HOTEL + "room, agency = eidolon.connect('/room'), eidolon.connect('/agency')")


class Turn(WithHotel):
    def test_calls_and_tasks_never_overlap_and_neither_starves(self):
        self.gives("""
            root.room.start("spin")
            calls = [Raw(path).send("add") for path in ["/room", "/agency"] * 15]
            [call.reply() for call in calls]
            assert [root.room.bounce(root.agency) for _ in range(3)] == [1] * 3
            root.room.approve()
            print(root.room.count - root.room.steps, root.room.steps > 0)""", "30 True")

    def test_a_method_does_not_resume_while_another_waits_for_a_child_process(self):
        self.prints("""
            import subprocess
            def run(self):
                self.waiting = 1; subprocess.run(["sleep", "0.3"], timeout=99); self.waiting = 2
            def watch():
                threading.Thread(target=room.run).start()
                while not root.room.waiting: time.sleep(0.005)
            Room.run, Room.out = run, lambda self: (eidolon.connect("/callback")(), self.waiting)
            root.callback = functools.partial(watch)  # so it is no part of the application
            print(room.out())""", "[None, 2]")

    def test_a_pause_holds_only_its_program_and_may_be_made_by_a_call(self):
        self.world.value("class Other:\n    def echo(self, value): return value\n"
                         "root.other = Other()")
        self.prints("""
            from _rpc import scheduler
            def pause(self):
                with scheduler.paused(program=__program__), scheduler.paused(): return "paused"
            Agency.pause = pause
            room.start("spin")
            with scheduler.paused(program=__program__):
                steps = root.room.steps
                (late := threading.Thread(target=room.approve)).start()
                print(eidolon.connect("/other").echo(1), root.room.steps - steps, late.is_alive())
            late.join(); print(agency.pause())""", "1 0 True\npaused")

    def test_an_interrupt_ends_a_call_or_whatever_has_the_turn(self):
        for count, (method, target) in enumerate(
                [("hang", "agency"), ("wait", "room"), ("block", "room")], 1):
            self.value(f"""
                def call():
                    try: room.{method}()
                    except eidolon.CallError as error: root.room.ended = error.type
                (caller := threading.Thread(target=call)).start()""")
            self.until(f"root.room.waiting == {count}")
            self.prints(f"eidolon.interrupt(root.{target}); caller.join(); print(root.room.ended)",
                        "CancelledError" if method == "wait" else "KeyboardInterrupt")
        self.value("room.start('block')")
        self.until("root.room.waiting == 4")
        self.prints("eidolon.interrupt(root.agency); print(room.twice(1))", "2")

    def test_a_plain_method_an_alarm_or_a_prompt_wakes_an_idle_loop(self):
        for wake in "room.approve()", "eidolon.call_at(0, approve)", "approve()":
            self.value("root.room.__init__(); approve = root.room.approve\n"
                       "(caller := threading.Thread(target=room.wait)).start()")
            self.until("root.room.waiting")
            self.until("agency.echo(True)")
            self.value(f"{wake}; caller.join()")
        self.world.pass_time(self.world.is_idle, "the world is idle")

    def test_a_prompt_that_sets_an_event_wakes_all_its_waiters(self):
        callers = self.start("""
            calls = [Raw("/room").send("wait") for _ in range(3)]
            print([call.reply() for call in calls])""")
        self.until("root.room.waiting == 3")
        self.value("""
            sys.setprofile(lambda *_: time.sleep(0.002))  # the loop can run at any point
            try: root.room.approve()
            finally: sys.setprofile(None)""")
        self.assertEqual(self.finish(callers), "[3, 3, 3]")

    def test_a_batch_runs_in_order_and_a_stored_coroutine_is_not_awaited(self):
        self.value("root.room.stored = root.room.approve_later(); root.all = [root.room.stored]")
        self.gives("""
            raw = Raw("/room")
            raw.socket.sendall(json.dumps([
                dict(jsonrpc="2.0", id=1, method=method, params=params) for method, *params in
                [["add"], ["twice", 2], ["add"], ["twice", 3], ["rpc.get", "count"]]]).encode())
            raw.socket.sendall(b"\\n")
            print([one["result"] for one in json.loads(raw.file.readline())],
                  raw("rpc.get", "stored"), Raw("/all")("pop"))
            """, "[None, 4, None, 6, 2] -32603 -32603")
        self.prints("print(root.room._event.is_set()); root.room.stored.close()", "False")

    def test_a_crash_or_exit_on_the_loop_costs_only_its_task(self):
        self.gives("""
            waiter, raw = Raw("/room").send("wait"), Raw("/room")
            print(raw("crash"), raw("exit"), raw("start", "crash"), raw("start", "exit"),
                  raw("twice", 1), raw("approve"), waiter.reply())
            """, "-32004 -32000 None None 2 None 1")

    def test_the_loop_ends_with_its_application(self):
        self.value("room.twice(1); from _rpc import scheduler\n"
                   "scheduler.last = scheduler.turns.turn_of(root.room).loop")
        self.world.value("import eidolon, gc, time\nfrom _rpc import scheduler\n"
                         "eidolon.stop('test')\nfor name in root.keys(): del root[name]\n"
                         "while not scheduler.last.is_closed(): gc.collect(); time.sleep(0.01)")

    @slow
    def test_500_calls_await_without_threads(self):
        self.gives("""
            calls, room = [Raw("/room").send("wait") for _ in range(250)], Raw("/room")
            while room("rpc.get", "waiting") < 250: time.sleep(0.01)
            calls += [Raw("/room").send("wait") for _ in range(250)]
            while room("rpc.get", "waiting") < 500: time.sleep(0.01)
            room("approve_later")
            print({call.reply() for call in calls})""", "{500}")

    @slow
    def test_awaiting_calls_are_bounded_but_abandoned_ones_do_not_count(self):
        self.value("os.chmod('/room', 0o666)")
        self.gives("""
            room, calls = Raw("/room"), []
            while len(calls) < 56:
                calls.append(Raw("/room").send("wait"))
                while room("rpc.get", "waiting") < len(calls): pass
            print(room("wait"), room("add"))
            calls[0].socket.shutdown(socket.SHUT_RDWR)
            print(room("approve_later"), {call.reply() for call in calls[1:]})
            """, "-32003 None\nNone {56}", ANN)

    @slow
    def test_a_served_application_finishes_its_async_calls_before_a_handover(self):
        old = self.start(SERVED.format(version=1))
        self.until("'gate' in root")
        waiter = self.start("print(root.gate.wait())")
        self.until("root.gate.waiting")
        new = self.start(SERVED.format(version=2))
        self.until("any(name.startswith('.object') for name in os.listdir('/'))")
        self.value("root.open = ''")
        self.assertEqual((self.finish(waiter), self.finish(old)), ("1", ""))
        self.prints("print(root.gate.wait(), root.gate.waiting)", "2 0")
        self.raises("eidolon.Lost", "root.gate.leave()")
        self.finish(new)


# Section 7 of the specification of JSON-RPC 2.0: each request, and its reply.
def request(method, params=None, **more):
    return {"jsonrpc": "2.0", "method": method, **({"params": params} if params else {}), **more}


INVALID = (None, -32600)
EXAMPLES = [
    (request("subtract", [42, 23], id=1), (1, 19)),
    (request("subtract", [23, 42], id=2), (2, -19)),
    (request("subtract", {"subtrahend": 23, "minuend": 42}, id=3), (3, 19)),
    (request("subtract", {"minuend": 42, "subtrahend": 23}, id=4), (4, 19)),
    (request("update", [1, 2, 3, 4, 5]), None),
    (request("foobar"), None),
    (request("foobar", id="1"), ("1", -32601)),
    ('{"jsonrpc": "2.0", "method": "foobar, "params": "bar", "baz]', (None, -32700)),
    (request(1, "bar"), INVALID),
    ('[{"jsonrpc": "2.0", "method": "sum", "params": [1,2,4], "id": "1"},'
     '{"jsonrpc": "2.0", "method"]', (None, -32700)),
    ([], INVALID),
    ([1], [INVALID]),
    ([1, 2, 3], [INVALID] * 3),
    ([request("sum", [1, 2, 4], id="1"), request("notify_hello", [7]),
      request("subtract", [42, 23], id="2"), {"foo": "boo"},
      request("foo.get", {"name": "myself"}, id="5"), request("get_data", id="9")],
     [("1", 7), ("2", 19), INVALID, ("5", -32601), ("9", ["hello", 5])]),
    ([request("notify_sum", [1, 2, 4]), request("notify_hello", [7])], None)]


def outcome(reply):
    if type(reply) is list:
        return list(map(outcome, reply))
    assert reply["jsonrpc"] == "2.0" and len(reply) == 3, reply
    return reply["id"], reply["result"] if "result" in reply else reply["error"]["code"]


class Errors(WithHotel):
    def test_all_examples_of_the_specification(self):
        self.value("""
            class Example:
                def subtract(self, minuend, subtrahend): return minuend - subtrahend
                def sum(self, *numbers): return sum(numbers)
                def get_data(self): return "hello", 5
                update = notify_hello = notify_sum = sum
            root.example = Example()""")
        lines = [one if type(one) is str else json.dumps(one) for one, _ in EXAMPLES]
        replies = self.finish(self.start(f"""
            for line in {lines!r}:
                raw = Raw("/example")
                raw.socket.sendall(line.encode() + b"\\n"); raw.socket.shutdown(socket.SHUT_WR)
                print(raw.file.read().decode().strip() or "null")""")).splitlines()
        self.assertEqual([(reply := json.loads(line)) and outcome(reply) for line in replies],
                         [reply for _, reply in EXAMPLES])
        self.assertEqual(len(replies), 15)

    def test_tracebacks_are_logged_within_bounds_and_cannot_be_forged(self):
        self.value("""
            def _inner(text): raise ValueError(text)
            Account.fail = lambda self, text: _inner(text)
            os.chmod("/acct", 0o666)""")
        self.gives(r"""
            for _ in range(30):
                try: root.acct.fail("x\nforged\r\x1b" + "long" * 9999)
                except ValueError as error: assert "_inner" not in str(error)""", "", ANN)
        self.value("eidolon.call_at(0, root.acct, 'fail', 'rang'); room.start('divide')")
        log = self.logged("ZeroDivisionError")
        self.assertEqual(log.count(f"Account.fail failed for user {ANN}:"), 20)
        for text in ("in _inner", "| forged\\r\\x1b", "ValueError: rang",
                     f"Further failures of calls by user {ANN} are not logged",
                     "The alarm Account.fail failed", "The task Room.divide failed"):
            self.assertIn(text, log)
        self.assertEqual(log.count("forged"), log.count("| forged"))
        self.assertLess(len(log), 20_000)

    def test_show_gives_parameters_but_no_default(self):
        self.value("""
            @plainly
            def book(self, guest: str, nights: "list[int]" = [], key="secret", _pin=7, *, late): ...
            Agency.book, Agency.echo = book, staticmethod(lambda *all, **named: 0)""")
        self.assertEqual(self.finish(self.command("show", "/agency")).splitlines(), [
            "class: Agency", "methods: add book echo", "  add()",
            "  book(guest: str, nights: list[int] = ..., key=..., *, late)",
            "  echo(*all, **named)"])
        self.prints("""
            from _rpc import client
            limited = eidolon.grant(root.agency, ["add"])
            print(client.call(limited, "rpc.describe", [])["parameters"]); eidolon.revoke(limited)
            """, "{'add': []}")
