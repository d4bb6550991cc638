"""Two people share the desktop, in Chromium and in Firefox, while nodes die.

Screenshots go to the directory of the tests' results."""

import json
import os
import pathlib
import tempfile
import unittest

import chromium
import firefox
from chromium import wait
from editing import ASKS, TEXT, put_cursor
from lab import RESULTS
from scenario import Scenario
from sets import release

# Ends the page's connection when it next sends, and all new ones until `WebSocket` is `Real` again.
DISCONNECT = """const Real = window.Real = WebSocket, send = Real.prototype.send;
    Real.prototype.send = function () { Real.prototype.send = send; this.close(); };
    window.WebSocket = class extends Real {
        constructor(...all) { super(...all); this.close(); }
    };"""


@release
@unittest.skipUnless(all(chromium.find_browser()) and firefox.PROGRAM, "no Chromium or Firefox")
class TwoUsers(Scenario):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.pages = []
        for kind in chromium, firefox:
            browser = kind.Browser()
            cls.addClassCleanup(browser.stop)
            cls.pages.append(kind.Page(browser, cls.cluster.command("desktop").strip()))

    def begin(self, source):
        self.value("root.desktop.windows.clear(); root.desktop.places.clear()\n"
                   "for name in set(root.keys()) - {'desktop'}: del root[name]\n" + source)
        return self.pages

    def setUp(self):
        super().setUp()
        for page in self.pages:
            page.wait("document.body.dataset.state === 'open'")

    def tearDown(self):
        self.picture("end")
        self.assertEqual(self.pages[1].errors(), [])
        super().tearDown()

    def picture(self, name):
        os.makedirs(RESULTS, exist_ok=True)
        for page, browser in zip(self.pages, ("chromium", "firefox")):
            page.picture(os.path.join(RESULTS, f"{self._testMethodName}-{name}-{browser}.png"))

    def value(self, source):
        return self.cluster.execute(source).strip()

    def await_value(self, source, expected):
        wait(lambda: self.value(source) == repr(expected), f"{source} is {expected!r}")

    def await_text(self, name, expected):
        for page in self.pages:
            page.wait(TEXT + " === arguments[0]", expected)
        self.await_value(f"root[{name!r}]", expected)

    def kill_leader(self):
        self.cluster.kill(leader := self.cluster.wait_host())
        return leader

    def restart(self, node):
        self.cluster.start_node(node)
        self.cluster.wait_ok()

    def menu(self, page, name, entry):
        page.click(".thing", name)
        page.js("arguments[0].dispatchEvent(new MouseEvent('contextmenu', {bubbles: true}))",
                page.find(".thing", name))
        page.click(".menu button", entry)

    def test_texts_lose_no_key(self):
        ann, bob = self.begin(r"root.note = 'eggs 2\nmilk\n'")
        bob.double_click(".thing", "note")
        self.await_text("note", "eggs 2\nmilk\n")

        bob.js(DISCONNECT)
        put_cursor(bob, 5)
        bob.type("1")
        bob.find(".state", "Not saved yet")
        leader = self.kill_leader()
        for at, words in (None, "bread"), (0, "To buy: "):
            put_cursor(ann, at)
            ann.type(words)
        self.await_value("root.note", "To buy: eggs 2\nmilk\nbread")
        self.picture("disconnected")
        bob.js("window.WebSocket = window.Real")
        self.await_text("note", "To buy: eggs 12\nmilk\nbread")
        self.restart(leader)

        put_cursor(bob)
        bob.type(" and some butter")
        self.await_text("note", "To buy: eggs 12\nmilk\nbread and some butter")
        while ann.js("return " + TEXT).startswith("T"):  # slow keys are undone one by one
            ann.type("Control+z")
        self.await_text("note", text := "eggs 12\nmilk\nbread and some butter")

        letters = "abcdefghijklmnopqrstuvwxyz"
        ann.click(".thing", "note")
        for keys in "F2", "list":
            ann.type(keys)
        bob.type(letters)
        leader = self.kill_leader()
        ann.type("Enter")
        bob.type(letters * 3)
        self.await_text("list", text := text + letters * 4)
        self.restart(leader)

        ann.click(".thing", "list")
        ann.type("Delete")
        bob.find(".state", "deleted")
        bob.type("!")
        self.picture("deleted")
        bob.click(".offer .button", "Save again")
        self.await_text("list", text + "!")

        self.cluster.stop()
        for page, key in (ann, "1"), (bob, "2"):
            put_cursor(page, 0 if page is ann else None)
            page.type(key)
            page.find(".state", "Not saved yet")
            self.assertTrue(page.js("return " + ASKS))
        self.cluster.start()
        self.await_text("list", "1" + text + "!2")

        ann.devtools("Input.insertText", text="\u00e9")
        ann.type("Enter")
        self.await_text("list", "1\u00e9\n" + text + "!2")

    def test_files_are_moved_uploaded_and_undone(self):
        ann, bob = self.begin("root.a, root.b, root.c, root.zoo = 'a', 'b', 'c', Directory()")
        names = "[name for name in root.keys() if name != 'desktop']"
        bob.click(".thing", "zoo")
        for name in "abc":
            bob.find(f".thing[aria-label^='{name},']")
        bob.js("""for (const thing of document.querySelectorAll('.thing'))
            thing.dispatchEvent(new PointerEvent('pointerdown',
                {ctrlKey: true, bubbles: true}));""")
        bob.drag(bob.place(".thing.chosen"), bob.place(".thing", "zoo"))
        bob.find(".notice", "Moved 3 items")
        leader = self.kill_leader()
        bob.click(".bar .undo")
        self.await_value(names, ["a", "b", "c", "zoo"])

        bob.click(".thing[aria-label^='a,']")
        bob.type("Delete")
        self.await_value(names, ["b", "c", "zoo"])
        with tempfile.TemporaryDirectory() as top:
            os.makedirs(f"{top}/site/img")
            pathlib.Path(top, "site/img/big.bin").write_bytes(bytes(range(256)) * 2000)
            pathlib.Path(top, "x.py").write_text("import time\nwhile True:  # wait\n"
                                                 "    time.sleep(60), 'text'\n")
            ann.drop_paths((40, 700), f"{top}/site", f"{top}/x.py")
            ann.wait("document.querySelector('progress')?.position > 0.1")
            self.picture("upload")
            self.await_value("'img' in root.site and len(root.site.img.get('big.bin', ''))", 512000)
        bob.click(".bar .undo")
        self.await_value(names, ["a", "b", "c", "site", "x.py", "zoo"])
        self.restart(leader)

        bob.double_click(".thing", "x.py")
        bob.click(".run", "Run")
        bob.find(".xterm")
        for name, answer in ("\u20ac" * 100, ".notice.wrong"), ("y", ".thing.chosen"):
            self.menu(ann, "x.py", "Rename")
            ann.devtools("Input.insertText", text=name)
            ann.type("Enter")
            ann.find(answer, "255 bytes" if name != "y" else "y.py")
        bob.find(".thing[aria-label^='y.py,'][aria-label$=running]")
        self.picture("program")
        bob.click(".run", "Stop")

        self.cluster.command("history", "keep", "early")
        self.begin("root.table = {f'key {n}': n for n in range(600)}; root.late = 'text'")
        with tempfile.TemporaryDirectory() as top:
            ann.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=top)
            self.menu(ann, "table", "Download")
            saved = pathlib.Path(top, "table.json")
            wait(saved.exists, "the download")
            self.assertEqual(len(json.loads(saved.read_text())), 600)
        self.menu(bob, "late", "Earlier versions")
        bob.find(".history button", "older than the present file")
        bob.find(".ways p", "Choose a restore point")
