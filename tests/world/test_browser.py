"""Port 7080: who may enter by browser, and what one gets."""

import gzip
import json

from browser_clients import BINARY, PING, PONG, TEXT, Browser
from sets import slow
from world import World, WorldTest

PORT = 7080
STRANGER, REFUSED, TOO_LONG = 4401, 1013, 1009


class BrowserTest(WorldTest):
    def setUp(self):
        self.world = World(ports=(PORT,))
        self.addCleanup(self.world.stop)
        self.browser = Browser(self.world.forwards[PORT])

    def new_link(self):
        return self.world.value("__import__('_browser').link()").strip("'")

    def enter(self):
        self.assertTrue(self.browser.redeem(self.new_link()))

    def open(self, path, **fields):
        socket = self.browser.open(path, **fields)
        self.addCleanup(socket.close)
        return socket


class Entrance(BrowserTest):
    def test_a_link_is_good_once(self):
        link = self.new_link()
        self.assertTrue(self.browser.redeem(link))
        self.assertFalse(Browser(self.browser.port).redeem(link))
        self.open("/terminal?session=main").expect(b">>> ")

    def test_neither_the_page_nor_the_key_comes_with_a_cookie(self):
        link = self.new_link()
        for path in "/", "/screen", "/key":
            status, fields, _ = self.browser.get(f"{path}?link={link}")
            self.assertEqual(status, 200)
            self.assertNotIn("set-cookie", fields)
        self.assertEqual(fields["cache-control"], "no-store")

    def test_without_a_key_or_with_a_wrong_one_the_page_learns_what_to_do(self):
        self.assertEqual(self.open("/ws").close_code(), STRANGER)
        self.enter()
        right = self.browser.keys[""]
        for key in "0" * 32, right[:-1], right + "0", self.new_link():
            self.browser.keys[""] = key
            self.assertEqual(self.open("/terminal?session=main").close_code(), STRANGER)
        for link in "", "0" * 32, right:
            self.assertFalse(self.browser.redeem(link))

    def test_other_pages_and_other_names_of_this_machine_are_refused(self):
        self.enter()
        for fields in (
            {"Origin": "http://example.org"},
            {"Origin": None},
            {"Host": "example.org"},
            {"Host": "127.0.0.1.example.org"},
            {"Host": f"example.org:{self.browser.port}", "Origin": "http://example.org"},
        ):
            with self.subTest(fields):
                self.assertEqual(self.open("/ws", **fields).status, 403)
        self.assertEqual(self.browser.get("/", Host="example.org")[0], 403)

    def test_the_page_comes_compressed_and_only_once(self):
        status, fields, content = self.browser.get("/")
        self.assertEqual((status, fields["content-encoding"]), (200, "gzip"))
        self.assertIn(b"<!doctype html>", gzip.decompress(content)[:100].lower())
        self.assertEqual(self.browser.get("/", If_None_Match=fields["etag"])[0], 304)
        self.assertEqual(self.browser.get("/other")[0], 404)


class Terminal(BrowserTest):
    def setUp(self):
        super().setUp()
        self.enter()

    def test_keys_go_in_and_output_comes_out(self):
        socket = self.open("/terminal?session=lab&columns=100&rows=30")
        socket.expect(b">>> ")
        socket.send(BINARY, b"6 * 7\r")
        socket.expect(b"42\r\n")
        socket.send(TEXT, b"61x17")
        socket.send(BINARY, b"__import__('eidolon').size()\r")
        socket.expect(b"(61, 17)\r\n")
        self.assertIn("'lab'", self.world.value("__import__('eidolon').sessions()"))

    @slow
    def test_much_that_is_pasted_arrives_whole(self):
        socket = self.open("/terminal?session=main")
        socket.expect(b">>> ")
        lines = b"".join(b"n%d = %d\r" % (number, number) for number in range(2000))
        for at in range(0, len(lines), 30000):
            socket.send(BINARY, lines[at : at + 30000])
        socket.send(BINARY, b"n0 + n1999 + 1000\r")
        socket.expect(b"2999\r\n")

    def test_an_open_terminal_costs_nothing(self):
        socket = self.open("/terminal?session=main")
        socket.expect(b">>> ")
        socket.send(PING, b"there?")
        self.assertEqual(socket.receive(), (PONG, b"there?"))
        self.world.pass_time(self.world.is_idle, "the world has no deadline")

    def test_a_message_that_is_too_long_ends_only_its_socket(self):
        socket = self.open("/terminal?session=main")
        socket.expect(b">>> ")
        socket.send(BINARY, bytes(40000))
        self.assertEqual(socket.close_code(), TOO_LONG)
        self.assertEqual(self.open("/terminal?session=no%20name").close_code(), REFUSED)
        self.assertEqual(self.world.value("1 + 1"), "2")


class Messages(BrowserTest):
    def test_fragments_that_are_too_long_together_end_their_socket(self):
        self.enter()
        socket = self.open("/ws")
        socket.send(TEXT, b" " * 20000, last=False)
        socket.send(0, b" " * 13000)
        self.assertEqual(socket.close_code(), TOO_LONG)

    def test_messages_that_come_together_are_answered_one_by_one(self):
        self.enter()
        socket = self.open("/ws")
        socket.send(TEXT, *(b'{"id": %d, "op": "hello"}' % number for number in range(40)))
        for number in range(40):
            kind, text = socket.receive()
            self.assertEqual((kind, json.loads(text)["id"]), (TEXT, number))

    def test_long_answers_come_though_short_news_find_room_before_them(self):
        self.world.exec("root.book, root.beats = 'x' * 3000000, 0")
        self.enter()
        socket = self.open("/ws")
        socket.send(TEXT, b'{"id": 0, "op": "watch", "path": ["beats"]}')
        read = b'{"id": %d, "op": "read", "path": ["book"], "from": 0, "most": 24000}'
        self.world.exec("import _thread, time\ndef beat():\n"
                        "  while root.beats < 20: time.sleep(0.1); root.beats += 1\n"
                        "_thread.start_new_thread(beat, ())")
        self.world.command("hold")  # nothing is acknowledged, so the connection fills up
        socket.send(TEXT, *(read % number for number in range(1, 7)))
        for _ in range(40):
            self.world.rest()
            self.world.command("forward 100")
        self.world.command("release")
        answered = set()
        while answered != set(range(7)):
            answered |= {json.loads(socket.receive()[1]).get("id", 0)}

    def test_open_page_costs_an_idle_world_nothing(self):
        self.enter()
        socket = self.open("/ws")
        for path in (b"[]", b'"@windows"', b'"@cluster"', b'"@sessions"', b'"@undo"'):
            socket.send(TEXT, b'{"id": 1, "op": "watch", "path": ' + path + b"}")
            socket.expect(b'"id": 1')
        self.world.pass_time(self.world.is_idle, "the world has no deadline")
        wakes = self.world.stats()["wakes"]
        self.world.rest()
        self.assertEqual(self.world.stats()["wakes"], wakes)
        # What a program changes is told all the same.
        self.world.exec("root.lamp = 5")
        self.world.pass_time(self.world.is_idle, "the world has no deadline")
        socket.expect(b'["lamp", ["number", "5"')
