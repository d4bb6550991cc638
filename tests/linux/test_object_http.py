"""`eidolon.listen`: objects by HTTP, as clients outside the world see them."""

import http.client
import json
import random
import socket

import seeds
from linux_world import LinuxWorld
from with_objects import ANN, ObjectsTest

PORT = 8080
DEADLINE_S = 60
DAMAGE = b"", b"\0", b"\r\n", b"%", b"/", b"\xff", b"f" * 17, b" ", b"-"
SHOP = """
import asyncio, collections, dataclasses
eidolon.application()
@dataclasses.dataclass(frozen=True)
class Order:
    guest: str
    seats: int = 1
class SoldOut(Exception): pass
class Counter:
    count = 0
    def add(self, amount: int = 1) -> int:
        self.count += amount
        return self.count
    def clear(self): self.count = 0
class Shop(Counter):
    def __init__(self): self._opened = asyncio.Event()
    def book(self, order: Order) -> Order: return order
    def size(self, text: str) -> int: return len(text)
    def fail(self, how):
        self.count += 1
        raise {"own": SoldOut, "value": ValueError, "defect": ZeroDivisionError}[how](how)
    async def wait(self):
        self.count += 1
        await self._opened.wait()
        return self.count
    def open(self): self._opened.set()
root.shop, root.counters = Shop(), collections.defaultdict(Counter, {"a/\\u20ac": Counter()})
eidolon.listen(8080)
"""


class Client:
    """One connection. It sends each request in one piece."""

    def __init__(self, port, token):
        self.socket, self.token = socket.create_connection(("127.0.0.1", port), DEADLINE_S), token
        self.file = self.socket.makefile("rb")

    def close(self):
        self.file.close()
        self.socket.close()

    def head(self, path, *headers, verb="POST"):
        return "\r\n".join([f"{verb} {path} HTTP/1.1", f"Authorization: Bearer {self.token}",
                            *headers, "", ""]).encode()

    def request(self, path, body=b"", key=None, verb="POST"):
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        return self.head(path, f"Content-Length: {len(body)}",
                         *[f"Idempotency-Key: {key}"] * bool(key), verb=verb) + body

    def send(self, data):
        self.socket.sendall(data)
        return self

    def reply(self):
        """The status, and the result or the error's code."""
        status = int(self.file.readline().split()[1])
        self.headers = http.client.parse_headers(self.file)
        self.body = self.file.read(int(self.headers.get("Content-Length", 0)))
        if self.headers.get("Content-Type") != "application/json":
            return status, self.body.decode()
        value = json.loads(self.body)
        return status, value if status == 200 else value["error"]["code"]

    def __call__(self, *arguments, **options):
        return self.send(self.request(*arguments, **options)).reply()


class HttpTest(ObjectsTest):
    @classmethod
    def setUpClass(cls):
        cls.world = LinuxWorld({}, ports=(PORT,), memory_mib=cls.MEMORY_MIB)
        cls.addClassCleanup(cls.world.stop)
        cls.world.bring_python()

    def setUp(self):
        super().setUp()
        self.value(SHOP)
        self.shop = self.client("root.shop")

    def connect(self, token):
        client = Client(self.world.forwards[PORT], token)
        self.addCleanup(client.close)
        return client

    def client(self, *arguments):
        grant = f"eidolon.grant({', '.join(arguments)})"
        return self.connect(self.value(f"print(eidolon.token({grant}))"))


class Calls(HttpTest):
    def test_arguments_are_an_array_an_object_or_absent(self):
        for body, count in ([2], 2), ({"amount": 3}, 5), (b"", 6), (b"\xef\xbb\xbf [4]\r\n", 10):
            self.assertEqual(self.shop("/shop/add?x=1", body), (200, count))
        self.assertEqual(self.shop("/shop/book", [{"guest": "\u20ac"}]),
                         (200, {"guest": "\u20ac", "seats": 1}))

    def test_errors_have_their_statuses_and_keep_the_connection(self):
        for path, body, expected in (
                ("/shop/add", b"[", (400, -32700)), ("/shop/add", 1, (400, -32602)),
                ("/shop/add", ["1"], (400, -32602)), ("/shop/add", [1, 2], (400, -32602)),
                ("/shop/size", [], (400, -32602)), ("/shop/add", b"[" * 99, (400, -32700)),
                ("/shop/none", [], (404, -32601)), ("/counters/add", [], (404, -32601)),
                ("/shop/a/add", [], (404, -32601)), ("/shop", [], (404, -32601)),
                ("/shop/__init__", [], (404, -32601)), ("/shop/%ff", [], (400, -32600)),
                ("/shop/fail", ["own"], (422, -32000)), ("/shop/fail", ["value"], (422, -32000)),
                ("/shop/fail", ["defect"], (500, -32000)), ("/shop/rpc.revoke", [], (403, -32001))):
            self.assertEqual(self.shop(path, body), expected, (path, body))
        self.assertEqual(self.shop("/shop/add", verb="GET")[0], 405)
        self.assertEqual(self.shop("/shop/add", [0]), (200, 3))

    def test_a_key_selects_an_item_within_the_tokens_methods_until_it_is_revoked(self):
        client = self.client("root.counters", "['add', 'keys']")
        self.assertEqual(client("/counters/other/keys"), (404, -32601))
        for count in 1, 2:
            self.assertEqual([client(f"/counters/{key}/add") for key in ("a%2F%E2%82%AC", "new")],
                             [(200, count)] * 2)
        for path in "/counters/new/clear", "/counters/clear", "/counters/other/clear":
            self.assertEqual(client(path), (403, -32001))
        self.prints(f"eidolon.revoke({client.token!r}); print(len(root.counters))", "2")
        self.assertEqual(client("/counters/new/add"), (401, -32002))

    def test_a_name_may_be_below_directories_and_follows_a_move(self):
        self.value("root.east = Directory(); root.east.till = Counter()")
        till, east = self.client("root.east.till"), self.client("root.east")
        self.assertEqual([one("/east/till/add") for one in (till, east)], [(200, 1), (200, 2)])
        self.value("os.rename('/east', '/west')")
        self.assertEqual([till("/west/till/add"), till("/east/till/add")[0]], [(200, 3), 404])

    def test_json_rpc_has_batches_and_notifications(self):
        call = {"jsonrpc": "2.0", "method": "add"}
        self.assertEqual(self.shop("/", call), (204, ""))
        self.assertEqual(self.shop("/", {**call, "id": "a"}),
                         (200, {"jsonrpc": "2.0", "id": "a", "result": 2}))
        self.assertEqual(self.shop("/", [call, {**call, "id": 1}])[1][0]["result"], 4)
        self.assertEqual(self.shop("/", b"")[1]["error"]["code"], -32700)

    def test_metrics_and_openapi_show_what_the_token_permits(self):
        def value(name, method):
            return f'eidolon_object_call{name}{{class="__main__.Till",method="{method}"'

        self.value("root.tills = {'a': type('Till', (Counter,), {})()}")
        whole, limited = self.client("root.tills"), self.client("root.tills", "['add']")
        for path, body in ("add", []), ("add", []), ("add", ["1"]), ("clear", []):
            whole(f"/tills/a/{path}", body)
        text = limited("/metrics", verb="GET")[1]
        for line in (value("s_total", "add") + "} 3", value("_errors_total", "add") + "} 1",
                     value("_duration_seconds_bucket", "add") + ',le="+Inf"} 3'):
            self.assertIn(line + "\n", text)
        self.assertNotIn("clear", text)
        self.assertNotIn("Shop", text)
        watcher = self.client("root.tills", "['rpc.metrics']")
        self.assertIn(value("s_total", "clear"), watcher("/metrics", verb="GET")[1])
        self.assertEqual(list(limited("/tills/openapi.json", verb="GET")[1]["paths"]),
                         ["/tills/{key}/add"])

    def test_a_closed_port_still_answers_its_call_and_can_be_opened_again(self):
        self.shop.send(self.shop.request("/shop/wait"))
        self.until("root.shop.count")
        self.value("eidolon.unlisten(8080); root.shop.open()")
        self.assertEqual((self.shop.reply(), self.shop.file.read()), ((200, 1), b""))
        for source, words in (("unlisten(8080)", "has not opened"), ("listen('80')", "an integer"),
                              ("listen(80, 'localhost')", "like 127.0.0.1"),
                              ("listen(7000)", "cannot listen on port 7000")):
            self.raises(words, f"eidolon.{source}")


class Framing(HttpTest):
    def test_pieces_chunks_and_pipelines_give_the_same_requests(self):
        choose, client = random.Random(seed := seeds.seed()), self.shop
        client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for _ in range(40):
            sizes, stream = [choose.choice((0, 9, 20000, 200000)) for _ in range(3)], b""
            for size in sizes:
                body, cut = json.dumps(["x" * size]).encode(), choose.randrange(1, size + 4)
                stream += client.request("/shop/size", body) if choose.random() < 0.5 else (
                    client.head("/shop/size", "Transfer-Encoding: chunked")
                    + b"".join(b"%x;a=b\r\n%b\r\n" % (len(one), one)
                               for one in (body[:cut], body[cut:]))
                    + b"0\r\n" + choose.choice((b"", b"Trailer: 1\r\n")) + b"\r\n")
            cuts = sorted(choose.randrange(len(stream)) for _ in range(5))
            for first, end in zip([0, *cuts], [*cuts, None]):
                client.send(stream[first:end])
            self.assertEqual([client.reply() for _ in sizes], [(200, size) for size in sizes],
                             f"EIDOLON_SEED={seed}")

    def test_damaged_requests_get_a_reply_or_an_end_and_harm_nobody(self):
        choose = random.Random(seed := seeds.seed())
        whole = [self.shop.request("/shop/size", ["a"], "k"),
                 self.shop.request("/metrics", verb="GET"),
                 self.shop.head("/shop/size", "Transfer-Encoding: chunked")
                 + b'5\r\n["a"]\r\n0\r\n\r\n']
        for _ in range(300):
            data = choose.choice(whole)
            for _ in range(choose.randrange(1, 4)):
                at = choose.randrange(len(data))
                data = data[:at] + choose.choice(DAMAGE) + data[at + choose.randrange(3):]
            client = self.connect("").send(data)
            client.socket.shutdown(socket.SHUT_WR)
            self.assertRegex(client.file.read(), rb"^(HTTP/1.1 [24]\d\d |$)",
                             f"EIDOLON_SEED={seed}: {data}")
            client.close()
        self.assertEqual(self.shop("/shop/add"), (200, 1))

    def test_the_head_is_judged_before_the_body_comes(self):
        expect = "Expect: 100-continue"
        for token, headers, status in (
                ("", [], 401), (self.shop.token[:-32] + "0" * 32, [expect], 401),
                ("0-" + "0" * 16 + "." + "0" * 32, [expect], 401),
                (self.shop.token, ["Cookie: " + "x" * 20000], 431),
                (self.shop.token, ["Content-Length: 3"], 400)):
            client = self.connect(token)
            reply = client.send(client.head("/shop/add", "Content-Length: 3", *headers)).reply()
            self.assertEqual((reply[0], client.file.read()), (status, b""), client.body)
        head = self.shop.head("/shop/add", "Content-Length: 3", expect)
        self.assertEqual(self.shop.send(head).reply(), (100, ""))
        self.assertEqual(self.shop.send(b"[5]").reply(), (200, 5))

    def test_a_client_that_sends_too_much_still_reads_the_refusal(self):
        body = json.dumps(["x" * (5 << 20)]).encode()
        self.assertEqual(self.shop("/shop/size", body), (413, -32003))
        chunked = self.connect(self.shop.token)
        self.assertEqual(chunked.send(chunked.head("/shop/size", "Transfer-Encoding: chunked")
                                      + b"%x\r\n" % len(body) + body).reply(), (413, -32003))

    def test_http_1_0_gets_its_reply_and_an_end(self):
        self.shop.send(self.shop.request("/shop/add").replace(b"HTTP/1.1", b"HTTP/1.0"))
        self.assertEqual((self.shop.reply(), self.shop.file.read()), ((200, 1), b""))

    def test_a_slow_client_is_refused_and_an_idle_one_stays(self):
        slow = self.connect(self.shop.token).send(b"POST /shop/a")
        self.assertEqual(self.shop("/shop/add"), (200, 1))
        slow.socket.setblocking(False)
        self.world.pass_time(lambda: slow.file.peek(1), "the slow client is refused")
        slow.socket.settimeout(DEADLINE_S)
        self.assertEqual([slow.reply(), self.shop("/shop/add")], [(408, -32003), (200, 2)])

    def test_connections_without_a_token_make_way_first(self):
        self.value("from _rpc import limits; limits.OF_HTTP.connections = 8")
        self.addCleanup(self.value, "limits.OF_HTTP.connections = 256")
        self.assertEqual(self.shop("/shop/add"), (200, 1))
        silent = [self.connect("") for _ in range(12)]
        self.assertEqual([silent[0].reply(), self.shop("/shop/add")], [(503, -32005), (200, 2)])


class Keys(HttpTest):
    def test_a_repeated_key_gets_the_first_reply_of_its_own_token(self):
        other = self.client("root.shop")
        self.assertEqual([one("/shop/add", key="k") for one in (self.shop, self.shop, other)],
                         [(200, 1), (200, 1), (200, 2)])
        self.assertEqual([self.shop("/shop/fail", ["own"], "f") for _ in "12"], [(422, -32000)] * 2)
        self.assertEqual(self.shop("/shop/add", [2], "k"), (422, -32600))
        self.assertEqual(self.shop("/shop/add", key="k" * 256), (400, -32600))
        self.prints(f"eidolon.revoke({other.token!r}); print(root.shop.count)", "3")
        self.assertEqual(other("/shop/add", key="k"), (401, -32002))

    def test_a_refusal_leaves_the_key_free_and_a_crash_does_not(self):
        self.value("import ctypes; Shop.crash = lambda self: (self.add(), ctypes.string_at(8))")
        self.assertEqual([self.shop("/shop/add", [value], "k") for value in ("1", 1)],
                         [(400, -32602), (200, 1)])
        self.assertEqual([self.shop("/shop/crash", key="c") for _ in "12"], [(500, -32004)] * 2)
        self.prints("print(root.shop.count)", "2")

    def test_the_keys_of_a_closed_port_move_too(self):
        self.assertEqual(self.shop("/shop/add", key="k"), (200, 1))
        self.value("""
            import pickle
            from _sessions import ports
            eidolon.unlisten(8080)
            saved, = pickle.loads(pickle.dumps(ports.saved()))
            ports.ports.clear()
            assert not ports.restore(*saved) and ports.ports[8080].is_closed
            eidolon.listen(8080)""")
        self.assertEqual(self.connect(self.shop.token)("/shop/add", key="k"), (200, 1))

    def test_a_move_gives_up_only_the_keys_of_calls_that_have_begun(self):
        self.shop.send(self.shop.request("/shop/wait", key="begun"))
        self.until("root.shop.count")
        self.value("from _sessions import ports; from _rpc import scheduler\n"
                   "pause = scheduler.paused(); pause.__enter__(); None")
        queued = self.connect("").send(self.shop.request("/shop/open", key="queued"))
        self.until("scheduler.pool.waiting")
        self.prints("print([(name[1], entry[-1]) for name, entry in ports.saved()[0][3]\n"
                    "       if name[1] in ('begun', 'queued')])\n"
                    "pause.__exit__(None, None, None); None",
                    "[('begun', 500)]")
        self.assertEqual([queued.reply(), self.shop.reply()], [(200, None), (200, 1)])

    def test_a_repetition_waits_for_the_call_in_progress(self):
        request = self.shop.request("/shop/wait", key="k")
        self.shop.send(request)
        self.until("root.shop.count")
        self.shop.close()
        self.value("from _sessions.ports import ports\n"
                   "pending, = ports[8080].replies.pending.values()")
        waiting = [self.connect("").send(request) for _ in range(8)]
        self.until("len(pending.repeaters) == 8")
        self.assertEqual(self.connect("").send(request).reply(), (409, -32600))
        waiting.pop().close()
        self.until("any(one.is_abandoned() for one in pending.repeaters)")
        waiting.append(self.connect("").send(request))
        self.until("not any(one.is_abandoned() for one in pending.repeaters)")
        self.value("root.shop.open()")
        self.assertEqual([one.reply() for one in waiting], [(200, 1)] * 8)

    def test_a_full_table_refuses_new_keys_until_old_ones_expire(self):
        self.value("from _sessions.ports import ports; replies = ports[8080].replies\n"
                   "eidolon.listen(8080, key_seconds=1e-9); replies.expire()\n"
                   "eidolon.listen(8080); replies.bytes_max = 4000")
        self.assertEqual([self.shop("/shop/add", key=f"k{number}") for number in (*range(6), 0)],
                         [*((200, count) for count in range(1, 6)), (429, -32003), (200, 1)])
        self.assertEqual(self.client("root.shop")("/shop/add", key="k"), (200, 6))
        granted = self.connect(self.shop("/shop/rpc.grant")[1]["$ref"])
        self.assertEqual(granted("/shop/add", key="k"), (429, -32003))
        self.value("replies.kept_s = 1e-9")
        self.assertEqual(self.shop("/shop/add", key="k0"), (200, 7))


class OtherServers(HttpTest):
    def setUp(self):
        super().setUp()
        server = self.start("""
            from _rpc import references
            class Till(dict):
                def add(self, amount):
                    self["sum"] = self.get("sum", 0) + amount
                    return self["sum"]
                def users(self): return sorted({one.user for one in __import__(
                    "_rpc.server").server.instance().connections.values()})
            till = Till(log=[])
            with open("/tmp/new", "w") as file:
                file.write(eidolon.token(eidolon.grant(till, ["add", "users", "append"])))
            os.rename("/tmp/new", "/tmp/token")
            threading.Thread(target=lambda: (sys.stdin.read(), os._exit(0))).start()
            eidolon.serve("/tmp/till", till)""", ANN)
        self.addCleanup(self.value, "os.unlink('/tmp/till'); os.unlink('/tmp/token')")
        self.addCleanup(server.end)
        self.until("os.path.exists('/tmp/till')")
        self.till = self.connect(self.value("print(open('/tmp/token').read())"))

    def test_their_objects_answer_an_ordinary_user_under_their_own_names(self):
        till = self.till
        self.assertEqual([till("/tmp/till/add", [2], "k") for _ in "12"], [(200, 2)] * 2)
        call = {"jsonrpc": "2.0", "id": 1, "method": "add", "params": [1]}
        self.assertEqual(till("/", call)[1]["result"], 3)
        for path, body, expected in (
                ("/tmp/till/users", [], (200, [0x6fffffff])), ("/shop/add", [1], (404, -32601)),
                ("/tmp/till/log/append", [1], (200, None)), ("/tmp/till/clear", [], (403, -32001)),
                ("/tmp/till/add", ["1"], (500, -32000))):
            self.assertEqual(till(path, body), expected, path)
        self.assertIn('s_total{class="1000:Till",method="add"}', till("/metrics", verb="GET")[1])
        self.assertIn("/tmp/till/add", till("/tmp/till/openapi.json", verb="GET")[1]["paths"])

    def test_their_tokens_are_checked_before_a_body_and_before_a_stored_reply(self):
        head = self.till.head("/tmp/till/add", "Content-Length: 3", "Expect: 100-continue",
                              "Idempotency-Key: k")
        self.assertEqual([self.till.send(head).reply(), self.till.send(b"[1]").reply()],
                         [(100, ""), (200, 1)])
        self.value(f"eidolon.revoke({self.till.token!r})")
        self.assertEqual(self.till("/tmp/till/add", [1], "k"), (401, -32002))
        self.assertEqual(self.connect("").send(head).reply(), (401, -32002))
