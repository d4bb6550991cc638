"""Who may call an object of Python, what a caller can reach, and what it can use up."""

from sets import slow
from with_objects import ANN, BOB, ObjectsTest


class Permissions(ObjectsTest):
    def test_owner_and_mode_decide(self):
        call = "print(code(lambda: root.acct.deposit(1)))"
        self.gives(call, "PermissionError", ANN)
        self.shell("chown ann /acct")
        self.gives(call, "1", ANN)
        self.gives(call, "PermissionError", BOB)
        self.shell("chmod 666 /acct")
        self.value("root.acct = Account(5)")
        self.gives(call, "6", BOB)

    def test_a_user_cannot_reach_the_listener_otherwise(self):
        self.gives("""
            os.mknod("/tmp/own", 0o140666, os.stat("/acct").st_rdev)
            print(*(code(lambda: Raw(path)) for path in ("/tmp/own", "/usr/lib/eidolon/objects")))
            os.unlink("/tmp/own")""", "ConnectionRefusedError PermissionError", ANN)

    def test_a_proxy_follows_no_link_of_another_user(self):
        self.shell("ln -s acct /own; ln -s acct /hers; chown -h ann /hers")
        self.prints("print(root.own.deposit(1))", "1")
        self.raises("another user's symbolic link", "root.hers.deposit(1)")

    def test_no_private_name_module_or_frame_is_reached(self):
        self.value("""
            class Text(str): pass
            vars(root.acct).update(module=os, frame=sys._getframe(), kind=Account, run=os.system,
                                   steps=(n for n in "a"), names=globals(), file=sys.stdout)
            root.module, root.steps, root.text = os, root.acct.steps, Text("{0._pin}")""")
        self.gives("""
            raw = Raw("/acct")
            print({raw(name) for name in ("_reset", "__init__", "run", "kind", "module.getpid")}
                  | {raw("rpc.get", name) for name in ("_pin", "__dict__", "deposit", 1)}
                  | {raw("rpc.set", name, 1) for name in ("_pin", "__class__", "deposit", "new")}
                  | {Raw("/text")("format", raw("rpc.reference"))})
            print({raw("rpc.get", name)
                   for name in "module frame kind run steps names file".split()})
            print({Raw("/module")("getpid"), Raw("/steps")("rpc.get", "gi_frame")})
            print("secret" in str(raw("rpc.describe")), raw("echo", {"$ref": "/acct"}))
            """, "{-32601}\n{-32603}\n{-32001}\nFalse -32602")

    def test_a_directory_leads_to_no_other_files(self):
        self.value("""
            root.shop = Directory(); root.shop._key = "k"; root.shop.till = Account()
            root.shop.public = Directory(); root.shop.top = root; root.acct.shop = root.shop""")
        self.shell("ln -s /etc/passwd /shop/link; chmod 777 /acct /shop/public")
        self.gives("""
            shop = root.acct.shop; shop.note = "hi"
            print(shop.till.deposit(1), shop.keys(), code(lambda: setattr(shop, "link", "x")))
            print(*(code(lambda: shop[name]) for name in ("_key", "link", "public", "top", "..")))
            """, "1 ['link', 'note', 'public', 'till', 'top'] -32001\n"
                   "-32601 -32001 -32603 -32603 -32000", ANN)

    def test_a_library_method_reads_a_reference_by_the_same_rules(self):
        self.value("""
            root.shop = Directory(); root.shop._key, root.shop.tea = "k", 1
            root.acct.shop, root.table = root.shop, {}
            Account.__repr__ = lambda self: self._pin""")
        self.shell("chmod 666 /acct /table")
        self.gives("""
            root.table.update(root.acct.shop)
            try:
                root.table.pop(root.acct)
            except KeyError as error:
                print(root.table.copy(), "secret" in str(error))""", "{'tea': 1} False", ANN)


class References(ObjectsTest):
    def test_one_is_passed_on_and_comes_back_as_its_object(self):
        self.value("Account.pin_of = lambda self, other: other._pin; os.chmod('/acct', 0o666)")
        token = self.finish(self.start("print(eidolon.token(root.acct.spawn(1)[0]))", ANN))
        head = f"new = eidolon.connect('{token}')\n"
        self.gives(head + "print(new.deposit(2), root.acct.pin_of(new), "
                   "*(code(lambda: eidolon.revoke(one)) for one in (new, root.acct)))",
                   "2 secret -32001 -32001", BOB)
        self.gives(head + "print(new.balance, eidolon.revoke(new), code(lambda: new.balance))",
                   "2 None -32002", ANN)

    def test_a_grant_cannot_be_widened_or_escape_its_revocation(self):
        self.gives("""
            limited = eidolon.grant(root.acct, ["itself", "echo", "balance"])
            copy = eidolon.grant(limited)
            print(copy.balance, dir(copy), copy.itself() == copy == root.acct.echo(copy))
            print({code(one) for one in (lambda: copy.deposit(1),
                                         lambda: setattr(copy, "balance", 1),
                                         lambda: eidolon.grant(copy, ["deposit"]))})
            eidolon.revoke(limited)
            print(code(lambda: copy.echo(1)))
            """, "0 ['balance', 'echo', 'itself'] True\n{-32001}\n-32002")

    def test_a_callback_gets_no_more_than_its_grant(self):
        token = self.value("""
            Account.watch = lambda self, callback: callback(self)
            print(eidolon.token(eidolon.grant(root.acct, ["watch"])))""")
        self.gives(f"""
            callback = eidolon.grant(lambda account: code(lambda: account.deposit(1)))
            print(eidolon.connect("{token}").watch(callback))""", "-32001", ANN)

    def test_revoking_an_object_frees_it(self):
        token = self.value("import weakref; one = Account(); print(eidolon.token(one))")
        self.gives(f"print(eidolon.connect('{token}').deposit(1))", "1", ANN)
        self.value("weak = weakref.ref(one); eidolon.revoke(one); del one")
        self.until("weak() is None")
        self.gives(f"print(code(lambda: eidolon.connect('{token}').balance))", "-32002", ANN)

    def test_another_user_cannot_answer_for_a_dead_server(self):
        self.gives("""
            name = "0-" + "a" * 16
            listener = socket.socket(socket.AF_UNIX)
            listener.bind("/usr/lib/eidolon/references/" + name); listener.listen()
            print(code(lambda: eidolon.connect(name + "." + "a" * 32).balance))
            print(listener.accept()[0].recv(99))""", "-32002\nb''", ANN)


class Limits(ObjectsTest):
    def setUp(self):
        super().setUp()
        self.shell("chmod 666 /acct")

    def test_references_are_bounded_for_each_user(self):
        self.gives("""
            raw = Raw("/acct")
            print(raw("spawn", 10001), len(raw("spawn", 10000)), raw("rpc.grant"))
            """, "-32603 10000 -32003", ANN)
        self.gives("print(len(root.acct.spawn(1)))", "1", BOB)
        self.value(f"eidolon.revoke(user={ANN})")
        self.gives("print(len(root.acct.spawn(1)))", "1", ANN)

    def test_size_and_nesting_are_bounded(self):
        self.value("""
            root.acct.cycle = []; root.acct.cycle.append(root.acct.cycle)
            root.acct.huge = [[["x" * 1000] * 1000] * 1000]""")
        self.gives(r"""
            raw = Raw("/acct")
            print(raw("rpc.get", "cycle"), raw("rpc.get", "huge"), end=" ")
            for line in (b"[" * 65 + b"]" * 65, b"[" * 3000000, b"x" * (4 << 20) + b"x"):
                code(lambda: raw.socket.sendall(line + b"\n"))
                print(raw.reply(), end=" ")
            """, "-32603 -32603 -32700 -32700 -32003", ANN)

    @slow
    def test_callers_that_stall_block_nobody(self):
        self.value("Account.large = lambda self: 'x' * 3000000")
        self.gives("""
            root.acct.deposit(1)
            silent = [Raw("/acct") for _ in range(200)]
            silent[-1].socket.sendall(b'{"json')
            unread = [Raw("/acct").send("large") for _ in range(20)]
            heads = [raw.socket.recv(40, socket.MSG_PEEK) for raw in unread]
            print(root.acct.deposit(1), sum(b"result" in head for head in heads), silent[0].reply())
            """, "2 2 -32005", ANN)

    @slow
    def test_a_reference_that_never_answers_holds_few_threads(self):
        self.value("Account.size = lambda self: len(self.balance); root.acct.full = False")
        silent = self.start("""
            name = f"{os.getuid()}-" + "b" * 16
            listener = socket.socket(socket.AF_UNIX)
            listener.bind("/usr/lib/eidolon/references/" + name); listener.listen()
            root.acct.balance = eidolon.connect(name + "." + "b" * 32)
            held = [listener.accept() for _ in range(16)]
            root.acct.full = True
            while root.acct.full: time.sleep(0.05)""", ANN)
        self.until("root.acct.balance")
        self.gives("""
            calls = [Raw("/acct").send("size") for _ in range(16)]
            while not root.acct.full: time.sleep(0.05)
            try:
                root.acct.size()
            except eidolon.CallError as error:
                print(error)
            root.acct.full = False""", f"16 methods wait for user {ANN}")
        self.finish(silent)

    @slow
    def test_one_user_cannot_take_all_threads(self):
        self.value("""
            inside, go = [], threading.Event()
            Account.wait = lambda self: inside.append(1) or go.wait()
            for n in range(60): root[f"o{n}"] = Account(); os.chmod(f"/o{n}", 0o666)""")
        greedy = self.start("calls = [Raw(f'/o{n}').send('wait') for n in range(60)]\n"
                            "print(sum(call.reply() for call in calls))", ANN)
        self.until("len(inside) >= 16")
        self.gives("print(root.acct.deposit(1))", "1", BOB)
        self.prints("print(len(inside)); go.set()", "16")
        self.assertEqual(self.finish(greedy), "60")
