"""Calls between processes: to the interpreter's objects, and to those that a `python3` serves."""

import json

from sets import slow
from with_objects import ANN, ObjectsTest

COUNTER = """
class Counter:
    count, version = 0, {version}
    def add(self, step):
        self.count += step
        return self.count
    def bounce(self, other, depth):
        return other.bounce(self, depth - 1) + 1
    def leave(self):
        os._exit(0)
counter = Counter()
eidolon.serve("/counter", counter, upgrade={upgrade})
"""


class Interpreter(ObjectsTest):
    def test_a_socket_answers_lines_batches_and_notifications(self):
        self.gives(r"""
            raw = Raw("/acct")
            head = b'{"jsonrpc":"2.0","method":"deposit",'
            raw.socket.sendall(head + b'"params":[1]}\r\n\n[' + head + b'"params":{"amount":2},'
                               b'"id":"a"},7]\nnonsense\n' + head + b'"params":[4],"id":2}')
            raw.socket.shutdown(socket.SHUT_WR)
            batch, wrong, last = map(json.loads, raw.file)
            print(batch[0], batch[1]["error"]["code"], wrong["error"]["code"], last["result"])
            """, "{'jsonrpc': '2.0', 'id': 'a', 'result': 3} -32600 -32700 7")
        self.prints("print(root.acct.balance)", "7")

    def test_values_keep_their_types(self):
        self.gives(r"""
            import datetime, decimal
            sent = [None, True, -2**63, 2**63, 0.1, float("inf"), float("nan"), "\u20ac\n\0\ud800",
                    b"\0\xff", {"$ref": "text"}, {1: 2, (3, 4): {}}, decimal.Decimal("1.50"),
                    datetime.date(2027, 1, 31), datetime.datetime(2027, 1, 31, 1), "[" * 999999]
            print(repr(root.acct.echo(sent)) == repr(sent), root.acct.echo(value=(1, {2})))
            print(Raw("/acct")("echo", {"\0": "\ud800"}))
            """, "True [1, [2]]\n{'$map': [['\\x00', {'$text': '7aCA'}]]}")

    def test_exceptions_arrive_with_type_and_message(self):
        self.gives("""
            try:
                root.acct.deposit(-1)
            except ValueError as error:
                print(error, error.code, hasattr(root.acct, "nothing"))
            print(code(root.acct.deposit), code(lambda: root.acct.deposit("1")))
            """, "negative amount -32000 False\n-32602 -32000")

    def test_containers_functions_and_attributes(self):
        self.value("""
            async def later(n): return n + 1
            root.table, root.twice, root.later = {"a": 1}, lambda n: 2 * n, later""")
        self.gives("""
            root.table["b"] = 2; del root.table["a"]; root.acct.balance = 9
            print(root.table.items(), len(root.table), "b" in root.table, list(root.table),
                  root.twice(4), root.later(1), root.acct.balance)
            """, "[['b', 2]] 1 True ['b'] 8 2 9")

    def test_a_change_to_a_copy_is_refused_and_an_assignment_arrives(self):
        self.value("root.acct.orders, root.table = [], {'mail': {'ports': [25]}}")
        self.gives("""
            acct, table = root.acct, root.table
            for copy in (acct.orders, table["mail"], table["mail"]["ports"], table.get("mail"),
                         table.setdefault("new", []), table.values()[0], table.items()[0][1]):
                try: print("lost:", copy, copy.clear())
                except TypeError as error: assert "is a copy" in str(error)
            acct.orders = acct.orders + ["tea"]
            acct.echo([1]).clear(), table.pop("new").clear(), table.copy().clear()
            print(acct.orders, json.dumps(table["mail"]))
            """, "['tea'] {\"ports\": [25]}")

    def test_a_callers_own_object_is_read_back_as_itself(self):
        self.gives("""
            import dataclasses
            @dataclasses.dataclass(frozen=True)
            class Cart: items: list
            root.acct.balance = [cart := Cart([])]
            root.acct.balance[0].items.append("tea")
            print(root.acct.balance[0] is cart, cart.items)
            """, "True ['tea']")

    def test_a_connection_follows_rename_and_ends_with_unlink(self):
        self.gives("""
            raw, deep = Raw("/acct"), "/" + "d" * 200
            os.mkdir(deep); os.rename("/acct", deep + "/a")
            print(raw("deposit", 1), eidolon.connect(deep + "/a").deposit(1))
            os.unlink(deep + "/a")
            print(raw("deposit", 1))
            """, "1 2\n-32002")

    def test_calls_to_one_object_never_overlap(self):
        self.value("""
            def add(self):
                before = self.balance; time.sleep(0.001); self.balance = before + 1
                return before
            Account.add = add""")
        self.gives("""
            callers = [Raw("/acct").send("add") for _ in range(70)]
            print(sorted(raw.reply() for raw in callers) == list(range(70)))""", "True")

    @slow
    def test_a_stuck_method_blocks_only_its_object_and_can_be_interrupted(self):
        self.value("""
            def hang(self): self.balance = 1; time.sleep(999)
            Account.hang, root.other = hang, Account()""")
        stuck = self.start("print(code(root.acct.hang))")
        self.until("root.acct.balance")
        self.gives("""
            waiting = [Raw("/acct").send("echo", 1) for _ in range(70)]
            print(root.other.deposit(1), code(lambda: eidolon.connect("/acct", 0.05).balance))
            """, "1 TimeoutError")
        self.value("eidolon.interrupt(root.acct)")
        self.assertEqual(self.finish(stuck), "-32000")
        self.gives("print(root.acct.balance)", "1")

    def test_a_crash_or_exit_in_a_method_costs_only_its_call(self):
        self.value("""
            import ctypes
            Account.crash = lambda self: ctypes.string_at(0)
            Account.exit, Account.leave = lambda self: sys.exit(), lambda self: os._exit(0)""")
        self.gives("print(*map(Raw('/acct'), ['crash', 'exit', 'leave']), root.acct.deposit(1))",
                   "-32004 -32000 -32000 1")

    def test_calls_and_updates_continue_after_a_crash_in_an_update(self):
        self.gives("print(root.acct.deposit(1))", "1")
        self.raises("Segmentation fault", "import ctypes\n@eidolon.update\nclass Account:\n"
                    "    def __upgrade__(self): ctypes.string_at(0)")
        self.value("@eidolon.update\nclass Account: version = 3")
        self.gives("print(root.acct.balance, root.acct.version)", "1 3")

    def test_calls_outlive_the_session_that_made_the_object(self):
        token = self.value("print(eidolon.token(root.acct))")
        self.world.value("import eidolon; eidolon.stop('test')")
        self.gives(f"print(eidolon.connect('{token}').deposit(1))", "1", ANN)

    def test_objects_of_a_control_loop_can_be_called(self):
        self.addCleanup(self.world.value, "import eidolon; eidolon.stop('plant')")
        self.world.value("import control, queue\ncontrol.task\n"
                         "root.levels, root.orders = [1], queue.Queue()", "plant")
        self.gives("""
            root.levels.append(2); root.orders.put(3)
            print(root.orders.qsize(), Raw("/orders")("_get"))""", "1 -32601")
        self.assertEqual(self.world.value("import _world\nprint(root.levels, root.orders.get(), "
                                          "_world.ask(_world.FACT, _world.FACT_PLANT) > 0)",
                                          "plant"), "[1, 2] 3 True")

    def test_list_and_show(self):
        self.value("root.d = Directory(); root.d['a\\x1b'] = [1, Account()]; root.d.text = 'x'")
        rows = [row.split(None, 2) for row in self.finish(self.command("list")).splitlines()]
        self.assertEqual(rows[1:], [["/acct", "Account", "balance=0"],
                                    ["/d/a\\x1b", "list", "[1, <Account>]"]])
        self.assertEqual(json.loads(self.finish(self.command("show", "-o", "json", "/acct"))), {
            "class": "Account", "methods": ["deposit", "echo", "itself", "spawn"],
            "parameters": {"deposit": ["amount"], "echo": ["value"], "itself": [],
                           "spawn": ["count"]},
            "values": {"balance": 0}, "records": False})
        self.assertEqual(self.command("show", "/no").end(),
                         ("", "eidolon: /no: No such file or directory\n", 1))


class Served(ObjectsTest):
    def serve(self, version, upgrade="None"):
        return self.start(COUNTER.format(version=version, upgrade=upgrade))

    def setUp(self):
        super().setUp()
        self.server = self.serve(1)
        self.until("'counter' in root")

    def tearDown(self):
        self.raises("eidolon.Lost", "root.counter.leave()")
        self.finish(self.server)

    def test_it_is_a_proxy_below_root_and_can_get_a_second_name(self):
        self.prints("print(root.counter.add(2), root.counter.count); root.again = root.counter",
                    "2 2")
        self.gives("print(root.again.add(1), oct(os.stat('/counter').st_mode))", "3 0o140600")
        self.assertRegex(self.finish(self.command("list")), r"/counter +Counter +count=3")

    def test_crossing_cycles_do_not_deadlock(self):
        self.value("Account.bounce = lambda self, other, n: n and other.bounce(self, n)")
        self.gives("""
            refs = [Raw(path)("rpc.reference") for path in ("/counter", "/acct")]
            calls = [Raw(path).send("bounce", ref, 5)
                     for path, ref in zip(("/acct", "/counter"), refs)]
            print([call.reply() for call in calls])""", "[5, 5]")

    @slow
    def test_a_method_may_hold_a_lock_while_it_calls_out(self):
        self.value("""
            def count(self, lock=threading.Lock()):
                with lock:
                    self.balance = root.counter.add(1)
                    return self.balance
            Account.count = count""")
        self.gives("""
            calls = [Raw("/acct").send("count") for _ in range(5)]
            print(sorted(call.reply() for call in calls))""", "[1, 2, 3, 4, 5]")

    def test_a_method_resumes_only_when_no_other_runs(self):
        self.value("""
            def alone(self):
                self.balance += 1; time.sleep(0.02); self.balance -= 1
                return self.balance
            Account.count = lambda self: alone(self) + root.counter.add(0) + alone(self)""")
        self.gives("""
            calls = [Raw("/acct").send("count") for _ in range(5)]
            print(sum(call.reply() for call in calls))""", "0")

    @slow
    def test_a_new_version_takes_over_without_losing_a_call(self):
        self.value("os.chmod('/counter', 0o666)")
        caller = self.start("""
            count = 0
            while root.counter.version == 1:
                count += 1
                assert root.counter.add(1) == count
            print(root.counter.count == count)""", ANN)
        self.until("root.counter.count")
        self.assertIn("name is in use", self.serve(2).end()[1])
        self.assertIn("KeyError", self.serve(2, "lambda state: state['no']").end()[1])
        old, self.server = self.server, self.serve(2, "vars(counter).update")
        self.assertEqual((self.finish(old), self.finish(caller)), ("", "True"))
        self.prints("print(root.keys())", "['acct', 'counter']")


class LittleMemory(ObjectsTest):
    MEMORY_MIB = 128

    @slow
    def test_root_calls_objects_for_whose_sockets_there_is_no_memory(self):
        self.value("""
            ballast = bytearray(max(eidolon.memory()[0] - eidolon.memory()[1] - (30 << 20), 0))
            root.many = Directory()
            for n in range(2100): root.many[f"o{n}"] = Account(n)""")
        self.gives("""print(os.path.exists("/many/o2099"), root.many.o2099.deposit(1),
            Raw("/many/o2100")("echo", 1))""", "False 2100 -32002")
        self.gives("print(code(lambda: Raw('/many/o2099')))", "FileNotFoundError", ANN)
        listing = json.loads(self.finish(self.command("list", "/many", "-o", "json")))
        self.assertEqual(len(listing), 2100)
