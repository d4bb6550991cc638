"""The page in a headless Chromium, used as people do."""

import os
import tempfile
import unittest

from chromium import Browser, Page, find_browser, wait
from editing import TEXT, VIEW, put_cursor
from server import Server
from sets import slow
from stand_in import Directory

SAYS = """[...document.querySelectorAll('.xterm-rows')]
    .some((rows) => rows.textContent.includes(arguments[0]))"""


@unittest.skipUnless(all(find_browser()), "no chromium and chromedriver here")
def setUpModule():
    global browser
    os.environ["BUNDLED"] = "1"  # what the world serves
    browser = Browser()


def tearDownModule():
    browser.stop()


@slow
class PageTest(unittest.TestCase):
    def setUp(self):
        self.server = Server()
        self.server.start()
        self.world, self.root = self.server.world, self.server.world.root
        self.pages = []

    def page(self, **options):
        page = Page(browser, f"http://127.0.0.1:{self.server.port}/", **options)
        self.pages.append(page)
        page.wait("document.body.dataset.state === 'open'")
        return page

    def tearDown(self):
        for page in self.pages:
            errors = page.errors()
            page.close()
            self.assertEqual(errors, [])

    def until(self, holds, what):
        return wait(holds, what)


class ThingsTest(PageTest):
    def test_first_note_is_in_the_world_as_it_is_typed(self):
        page = self.page()
        page.find(".lead", "nothing to save: everything persists as you type")
        page.click(".first", "note")
        page.find(".cm-editor")
        page.type("milk, eggs")
        self.until(lambda: self.root.get("note.txt") == "milk, eggs", "the note")
        page.find(".state", "Saved")
        self.assertEqual(page.js("return " + TEXT), "milk, eggs")

    def test_words_typed_before_the_text_has_come_are_kept(self):
        late, bring = [], self.world.browser.bring
        self.world.browser.bring = lambda client, text: (
            late.append((client, text)) if '"op":"read"' in str(text) else bring(client, text))
        page = self.page()
        page.click(".first", "note")
        page.wait("document.activeElement.closest('.cm-editor') !== null")
        page.type("milk")
        page.wait(TEXT + " === 'milk'")
        self.until(lambda: late, "the page reads the text")
        self.world.browser.bring = bring
        bring(*late.pop())
        self.until(lambda: self.root.get("note.txt") == "milk", "what was typed")

    def test_example_runs_and_follows_a_changed_value(self):
        page = self.page()
        page.click(".first", "lighthouse")
        page.find(".window.plot canvas")
        page.click(".notice .button", "turns a minute")
        page.click(".number")
        page.type("Up")
        self.until(lambda: self.root.lighthouse["turns a minute"] == 7, "the value")
        first = self.root.lighthouse.angle
        self.until(lambda: self.root.lighthouse.angle != first, "the program")

    def test_thing_is_moved_deleted_and_back_by_mouse_and_keys(self):
        self.root.box, self.root.coin = Directory(), 5
        page = self.page()
        page.drag(page.place(".thing .plate.is-number"), page.place(".thing .plate.is-folder"))
        self.until(lambda: "coin" in self.root.box, "the coin in the box")
        page.click(".thing", "box")
        page.type("Delete")
        self.until(lambda: "box" not in self.root, "no box")
        page.find(".notice", "Deleted")
        page.click(".notice .button", "Undo")
        self.until(lambda: "box" in self.root and self.root.box.coin == 5, "the box")

    def test_names_and_values_stay_text(self):
        bad = "<img src=x onerror='document.title=666'>"
        self.root[bad[:-1] + "\u2044>"], self.root.note = bad, "x"
        page = self.page()
        page.click(".thing", "note")
        page.type("F2")
        page.find(".name input")
        page.js("document.querySelector('.name input').value = arguments[0]", bad)
        page.type("Enter")
        self.until(lambda: bad in self.root, "the new name")
        page.find(".thing", bad)
        page.double_click(".thing", bad)
        page.find(".window .title", bad)
        page.wait(TEXT + " === 'x'")  # an empty editor has an image of its own
        self.assertEqual(page.js("return [document.title, document.images.length]"), ["Eidolon", 0])

    def test_place_of_an_icon_and_windows_survive_a_reload(self):
        self.root.coin = 5
        page, other = self.page(), self.page()
        page.drag(page.place(".thing", "coin"), (620, 480))
        page.click(".chip")
        page.drag(page.place(".window .title"), (400, 200))
        place = "document.querySelector(arguments[0])?.style.transform"
        self.until(lambda: self.root.desktop.places.get("coin") == [6, 4], "the place")
        moved = [page.js("return " + place, name) for name in (".thing", ".window")]
        page.go(page.js("return location.href"))
        for name, value in zip((".thing", ".window"), moved):
            for each in (page, other):
                each.wait(place + " === arguments[1]", name, value)

    def test_new_window_lies_beside_all_or_leaves_titles_in_sight(self):
        page = self.page()
        for name in ("Example: tank", "Cluster"):
            page.click(".bar .new")
            page.click(".menu button", name)
        page.find(".window.top .title", "Cluster")
        boxes = page.js("""return [...document.querySelectorAll('.window, .thing')].map((e) => {
            const b = e.getBoundingClientRect(); return [b.left, b.top, b.right, b.bottom]; });""")
        covered = [(a, b) for a in boxes for b in boxes if a is not b
                   and a[0] < b[2] and b[0] < a[2] and a[1] < b[3] and b[1] < a[3]]
        self.assertEqual(covered, [])
        for name in ("Python prompt", "Keyboard shortcuts", "Errors"):
            page.click(".bar .new")
            page.click(".menu button", name)
            page.find(".window.top")
        hidden = page.js("""return [...document.querySelectorAll('.window .title')].filter((e) => {
            const b = e.getBoundingClientRect();
            return !e.contains(document.elementFromPoint(b.left + 20, b.top + 9));
        }).map((title) => title.textContent);""")
        self.assertEqual(hidden, [])

    def test_no_icon_moves_when_another_is_deleted_and_comes_back(self):
        self.root.zoo = Directory()
        for name in "abcd":
            self.root[name], self.root.zoo[name] = 5, 5
        page = self.page()
        page.double_click(".thing", "zoo")
        page.find(".window .thing", "d")
        places = """return Object.fromEntries([...document.querySelectorAll('.thing')].map((t) =>
            [(t.closest(".window") ? "zoo/" : "") + t.name, t.style.transform]))"""
        before = page.js(places)
        for where, folder, name in ((".surface .thing", self.root, "b"),
                                    (".window .thing", self.root.zoo, "a")):
            page.click(where, name)
            page.type("Delete")
            self.until(lambda: name not in folder, "it is gone")
            page.wait("document.querySelectorAll('.thing').length === 8")
            after = page.js(places)
            if folder is self.root:
                self.assertEqual(after, {n: at for n, at in before.items() if n != name})
            page.type("Control+z")
            page.wait("document.querySelectorAll('.thing').length === 9")
            self.assertEqual(page.js(places), before)
        page.go(page.js("return location.href"))
        page.wait("document.querySelectorAll('.thing').length === 9")
        self.assertEqual(page.js(places), before)

    def test_file_is_dropped_in_and_saved_out(self):
        page = self.page()
        page.drop(".icons", "a.bin", b"\0\1\xff")
        self.until(lambda: self.root.get("a.bin") == b"\0\1\xff", "the file")
        with tempfile.TemporaryDirectory() as folder:
            page.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=folder)
            page.double_click(".thing", "a.bin")
            page.click(".window .button", "Download")
            saved = os.path.join(folder, "a.bin")
            self.until(lambda: os.path.exists(saved), "the file on this computer")
            with open(saved, "rb") as file:
                self.assertEqual(file.read(), b"\0\1\xff")

    def test_value_of_an_object_is_changed_and_its_method_called(self):
        class Pump:
            def __init__(self):
                self.on = False

            def add(self, a, b):
                return a + b

        self.root.pump = Pump()
        page = self.page()
        page.double_click(".thing", "pump")
        page.click(".row .switch")
        self.until(lambda: self.root.pump.on is True, "the switch")
        page.click(".row .arguments")
        page.type("30, 12")
        page.type("Enter")
        page.find("output", "42")

    def test_number_is_kept_when_its_field_is_left(self):
        self.root.coin = 5
        page = self.page()
        page.double_click(".thing", "coin")

        def enter(text):
            page.click(".number")
            page.type("Control+a")
            page.type(text)

        enter("70")
        page.click(".surface")
        self.until(lambda: self.root.coin == 70, "the number")
        enter("80")
        page.click(".amount .button", "+")
        page.click(".amount .button", "+")
        self.until(lambda: self.root.coin == 82, "two more than what was typed")
        enter("7x")
        page.click(".surface")
        page.find(".notice", "\u201c7x\u201d is not a number. It is still 82.")
        enter("90")
        page.type("Escape")
        page.wait("document.querySelector('.number').value === '82'")
        enter("91")
        page.type("Alt+w")
        self.until(lambda: self.root.coin == 91, "the number of a closed window")


class SurvivalTest(PageTest):
    def test_death_of_the_node_is_told_and_closes_nothing(self):
        self.root.a = 1
        page = self.page()
        page.find(".thing", "a")
        self.server.do("kill")
        page.find(".story", "Node 1 died.")
        page.find(".story", "Node 2 took over after 0.14 s.")
        page.find(".chip", "Node 2, 1 of 3 down")
        self.assertEqual(self.server.next_client, 1)

    def test_what_is_typed_while_the_connection_ends_is_there_once(self):
        self.root.note = "begin "
        page = self.page()
        page.double_click(".thing", "note")
        page.wait(TEXT + " === 'begin '")
        page.type("Control+a")
        page.type("Right")
        for number in range(1, 9):
            page.type(f"{number}{number} ")
            if number % 3 == 0:
                self.server.do("cut")
        expected = "begin 11 22 33 44 55 66 77 88 "
        self.until(lambda: self.root.note == expected, "all that was typed, once")
        self.assertEqual(page.js("return " + TEXT), expected)

    def test_two_write_into_one_text_and_nothing_is_lost(self):
        self.root.note = "one\ntwo\n"
        pages = [self.page(), self.page()]
        pages[0].double_click(".thing", "note")
        for page in pages:
            page.wait(TEXT + " === 'one\\ntwo\\n'")
        for number in range(5):
            for page, line in zip(pages, (1, 2)):
                page.js(f"""const view = {VIEW}, from = view.state.doc.line(arguments[0]).to;
                    view.dispatch({{changes: {{from, insert: arguments[1]}}}});""",
                        line, str(number))
        self.until(lambda: self.root.note == "one01234\ntwo01234\n", "what both wrote")
        for page in pages:
            page.wait(TEXT + " === 'one01234\\ntwo01234\\n'")

    def test_terminal_goes_on_and_comes_back(self):
        page = self.page()
        page.click(".first", "Python")
        page.wait(SAYS, ">>>")
        page.type("root.x = 6 * 7; root.x")
        page.type("Enter")
        page.wait(SAYS, "42")
        self.assertEqual(self.root.x, 42)
        self.server.do("cut")
        page.wait("document.body.dataset.state === 'open'")
        page.wait(SAYS, "42")
        page.click(".xterm")
        page.type("'again' * 2")
        page.type("Enter")
        page.wait(SAYS, "'againagain'")

    def test_program_is_run_stopped_and_its_error_told(self):
        self.root["p.py"] = "import time\nwhile True: time.sleep(0.01)\n"
        self.root["bad.py"] = "1 / 0\n"
        page = self.page()
        page.double_click(".thing", "p.py")
        page.click(".run", "Run")
        page.find(".window.top .title", "Session p")
        page.click(".run", "Stop")
        page.find(".run", "Run")
        page.double_click(".thing", "bad.py")
        page.find(".window.top .title", "bad.py")
        page.click(".window.top .run", "Run")
        page.click(".bar .new")
        page.click(".menu button", "Errors")
        page.find(".failure", "ZeroDivisionError")

    def test_browser_without_a_key_is_told_how_to_get_in(self):
        page = self.page()
        self.server.do("leave")
        page.find(".door", "eidolon desktop DIR")

    def test_hidden_page_sends_nothing_and_is_sent_nothing(self):
        self.root.a = 1
        page = self.page()
        page.click(".chip")
        page.find(".window.cluster .node")
        page.hide()
        page.js("""window.sent = 0; const send = WebSocket.prototype.send;
            WebSocket.prototype.send = function (data) { sent++; send.call(this, data); };""")
        before = self.server.frames
        page.js("return new Promise((done) => setTimeout(done, 3500))")  # beyond a heartbeat
        self.assertEqual((page.js("return window.sent"), self.server.frames), (0, before))


class SizesTest(PageTest):
    def test_thousand_things_are_shown_and_found_by_name(self):
        for number in range(1000):
            self.root[f"thing {number}"] = number
        self.root["zebra"] = "last of all"
        page = self.page()
        page.wait("document.querySelectorAll('.thing').length === 1001")
        page.type("z")
        page.find(".thing.chosen", "zebra")

    def test_text_of_ten_megabytes_is_changed_at_its_end(self):
        self.root.book = "A line of a long book.\n" * 435000
        page = self.page()
        page.double_click(".thing", "book")
        page.wait(TEXT + "?.length === arguments[0]", len(self.root.book))
        put_cursor(page)
        page.type("The end.")
        self.until(lambda: self.root.book.endswith("book.\nThe end."), "the end")

    def test_phone_shows_one_window_at_a_time(self):
        self.root.note = "short"
        page = self.page(width=390, height=780, touch=True)
        page.find(".thing")
        page.js("""const thing = document.querySelector('.thing');
            for (const type of ['pointerdown', 'pointerup']) thing.dispatchEvent(
                new PointerEvent(type, {pointerType: 'touch', bubbles: true, button: 0}));""")
        page.find(".cm-editor", "short")
        self.assertTrue(page.js("""const window = document.querySelector('.window');
            return window.clientWidth === innerWidth && window.clientLeft === 0;"""))
        page.click(".bar .home")
        page.find(".thing", "note")
        self.assertFalse(page.js("return document.querySelector('.window').checkVisibility()"))
