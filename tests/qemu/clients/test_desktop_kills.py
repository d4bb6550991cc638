"""The desktop in a real browser, whose page goes on when the machine behind it dies (GATE)."""

import hashlib
import json
import unittest
from urllib.parse import urlsplit

import browser_clients
from chromium import Browser, Page, find_browser, wait
from editing import TEXT, paste, put_cursor
from scenario import Scenario
from sets import release

SAYS = """[...document.querySelectorAll('.xterm-rows')]
    .some((rows) => rows.textContent.includes(arguments[0]))"""
# How many messages the page sent, and how many of its WebSockets ended.
COUNTS = """window.ended = window.sent = 0; const Real = WebSocket;
    window.WebSocket = class extends Real {
        constructor(...all) { super(...all); this.addEventListener('close', () => ended++); }
        send(data) { super.send(data); sent++; }
    };"""
PROGRAM = """import time
root.starts += 1
while True:
    root.beats += 1
    time.sleep(0.01)
"""
FILE = bytes((at * at >> 7) & 255 for at in range(1 << 20))
LONG_TEXT = "".join(f"{number} l\u00e4uft\n" for number in range(60000))
PIECES = 5  # of some 50 in which either is sent
MESSAGES_MAX = 200  # that a page needs for either


class Load:
    """A page's way to `link`: before documents and scripts it waits for `go_on` (DevTools)."""

    def __init__(self, page, link):
        devtools = browser_clients.Browser(page.browser.devtools_port)
        self.socket = devtools.open(f"/devtools/page/{page.window}", Origin=None)
        kinds = "Document", "Script"
        self.tell("Fetch.enable", patterns=[{"resourceType": kind} for kind in kinds])
        self.tell("Page.navigate", url=link)

    def tell(self, method, **parameters):
        message = {"id": 1, "method": method, "params": parameters}
        self.socket.send(browser_clients.TEXT, json.dumps(message).encode())

    def next_path(self):
        """What the page asks for next."""
        message = {}
        while message.get("method") != "Fetch.requestPaused":
            message = json.loads(self.socket.receive()[1])
        self.request = message["params"]["requestId"]
        return urlsplit(message["params"]["request"]["url"]).path

    def go_on(self):
        self.tell("Fetch.continueRequest", requestId=self.request)


@release
@unittest.skipUnless(all(find_browser()), "no chromium and chromedriver here")
class DesktopKills(Scenario):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.stop)

    def setUp(self):
        super().setUp()
        self.value("for name in root.keys(): del root[name]")

    def page(self):
        link = self.cluster.command("desktop").strip()
        page = Page(self.browser, link, before=COUNTS)
        self.addCleanup(page.close)
        page.wait("document.body.dataset.state === 'open'")
        return page

    def value(self, source):
        return self.cluster.execute(source).strip()

    def assert_value(self, source, data):
        """Bytes in the world, too many to be printed."""
        digest = self.value(f"__import__('hashlib').sha256({source}).digest().hex()")
        self.assertEqual(digest.strip("'"), hashlib.sha256(data).hexdigest())

    def kill_host(self):
        host = self.cluster.wait_host()
        self.cluster.kill(host)
        return host

    def kill_amid(self, page, action, messages=1):
        """The host dies as soon as the page has sent so many messages because of `action`."""
        host = self.cluster.wait_host()
        sent = page.js("return sent")
        action()
        page.wait("sent >= arguments[0]", sent + messages)
        self.cluster.kill(host)
        return host

    def restart(self, node):
        self.cluster.start_node(node)
        self.cluster.wait_ok()

    def assert_unbroken(self, page):
        self.assertEqual((page.js("return ended"), page.errors()), (0, []))

    def test_hosts_die_while_the_page_loads_and_it_gets_ready_by_itself(self):
        self.value("root.coin = 5")
        link = self.cluster.command("desktop").strip()
        page = Page(self.browser, "about:blank", before=COUNTS)
        self.addCleanup(page.close)
        page.address = link.partition("?")[0]
        load = Load(page, link)
        while load.next_path() != "/main.js":
            host = self.kill_host()
            load.go_on()
            self.restart(host)
        host = self.cluster.wait_host()
        load.go_on()
        self.cluster.kill(host)  # amid the script, or as the WebSocket begins
        page.find(".thing", "coin")
        self.assert_unbroken(page)

    def test_hosts_die_while_a_user_types_and_drags_and_nothing_is_lost_or_doubled(self):
        self.value("root.note = ''; root.coin = 5")
        page = self.page()
        page.double_click(".thing", "note")
        page.wait(TEXT + " === ''")
        words = ""
        for death in range(2):
            put_cursor(page)
            host = self.kill_host()
            for number in range(10):
                page.type(f"{death}{number} ")
                words += f"{death}{number} "
            wait(lambda: self.value("print(root.note)") == words.strip(), "what was typed")
            page.find(".story", f"Node {host}")
            page.drag(page.place(".thing", "coin"), (156 + 96 * death, 500))
            wait(lambda: self.value("root.desktop.places['coin']") == f"[{1 + death}, 4]",
                 "the coin where it was put")
            self.restart(host)
        self.assertEqual(page.js("return " + TEXT), words)
        self.assert_unbroken(page)

    def test_host_dies_while_a_file_is_dropped_and_it_is_there_once_and_whole(self):
        page = self.page()
        self.kill_amid(page, lambda: page.drop(".icons", "a.bin", FILE), PIECES)
        self.assertIsNone(page.js("return document.querySelector('.thing')"))
        page.find(".thing", "a.bin")
        self.assert_value("root['a.bin']", FILE)
        self.assertEqual(self.value("root.keys()"), "['a.bin', 'desktop']")
        self.assert_unbroken(page)

    def test_hosts_die_as_a_program_is_started_and_as_it_is_stopped(self):
        self.value(f"root.starts = root.beats = 0; root['p.py'] = {PROGRAM!r}")
        page = self.page()
        page.double_click(".thing", "p.py")
        host = self.kill_amid(page, lambda: page.click(".run", "Run"))
        page.find(".run", "Stop")
        wait(lambda: self.value("root.beats") != "0", "the program runs")
        self.restart(host)
        self.kill_amid(page, lambda: page.click(".run", "Stop"))
        page.find(".run", "Run")
        beats = self.value("root.beats")
        self.assertEqual(self.value("root.starts, root.beats"), f"(1, {beats})")
        self.assert_unbroken(page)

    def test_hosts_die_while_the_editor_saves_and_the_text_is_there_once(self):
        self.value("root.note = ''")
        page = self.page()
        page.double_click(".thing", "note")
        page.wait(TEXT + " === ''")
        host = self.kill_amid(page, lambda: paste(page, LONG_TEXT), PIECES)
        self.assertNotEqual(page.js("return document.querySelector('.state').textContent"), "Saved")
        kept = "document.querySelector('.state').textContent === 'Saved'"
        for sent in range(MESSAGES_MAX):  # the deadline is for each piece, not for their sum
            if page.wait(f"{kept} ? 'all' : sent > {sent}") == "all":
                break
        self.assertTrue(page.js(f"return {kept}"))
        self.assert_value("root.note.encode()", LONG_TEXT.encode())
        self.restart(host)

        def finish():
            page.type("the end")  # kept by itself after a while, and then there is nothing to save
            page.type("Control+s")

        self.kill_amid(page, finish)
        page.find(".state", "Saved")
        self.assert_value("root.note.encode()", (LONG_TEXT + "the end").encode())
        self.assert_unbroken(page)

    def test_program_and_terminal_go_on_over_a_killed_host(self):
        page = self.page()
        page.click(".bar .new")
        page.click(".menu button", "lighthouse")
        page.find(".window.plot canvas")
        page.click(".bar .new")
        page.click(".menu button", "Python prompt")
        page.wait(SAYS, ">>>")
        page.type("''.join(['")
        self.kill_host()
        for letter in "abcdefghijklm":
            page.type(letter)
        page.type("'] * 2)")
        page.type("Enter")
        page.wait(SAYS, "'abcdefghijklmabcdefghijklm'")
        angle = self.value("root.lighthouse.angle")
        wait(lambda: self.value("root.lighthouse.angle") != angle, "the lighthouse turns")
        self.assert_unbroken(page)
        self.cluster.command("session", "end", "lighthouse")
