"""Texts in the page's editor: long ones, several writers, answers that never come."""

import json

from stand_in import File
from test_page import TEXT, PageTest, setUpModule, tearDownModule  # noqa: F401

LONG = "A line of a long book.\n" * 435000  # 10 MB
FOCUS = "document.querySelector('.CodeMirror').CodeMirror.execCommand(arguments[0])"
LENGTH = "document.querySelector('.CodeMirror')?.CodeMirror.getValue().length"


class TextsTest(PageTest):
    def open_text(self, name="book", pages=1):
        opened = [self.page() for _ in range(pages)]
        opened[0].double_click(".thing", name)
        for page in opened:
            page.wait(LENGTH + " === arguments[0]", len(self.root[name]))
        return opened

    def sent_bytes(self):
        """Counts what browsers send from now on; returns the list."""
        sent, bring = [], self.world.browser.bring
        self.world.browser.bring = lambda client, text: (
            sent.append(len(text) if isinstance(text, str) else 0), bring(client, text))
        return sent

    def test_long_text_is_changed_by_what_is_typed_and_others_follow(self):
        self.root.book = LONG
        page, other = self.open_text(pages=2)
        sent = self.sent_bytes()
        for place, words in (("goDocEnd", "The end."), ("goDocStart", "Once. ")):
            page.js(FOCUS, place)
            page.type(words)
        expected = "Once. " + LONG + "The end."
        self.until(lambda: self.root.book == expected, "both changes")
        other.wait(LENGTH + " === arguments[0]", len(expected))
        self.assertLess(sum(sent), 10000)
        self.assertEqual(other.js("return " + TEXT + ".slice(-20)"), expected[-20:])

    def test_step_whose_answer_was_lost_is_taken_once(self):
        self.root.note = "begin "
        page, = self.open_text("note")
        page.js(FOCUS, "goDocEnd")
        deliver, lost = self.world.browser.deliver, []

        def lose(client, text):
            message = json.loads(text)
            if "rev" in (message.get("value") or {}) and not lost:
                lost.append(text)
                self.root.note += "and others. "  # somebody writes there meanwhile
                self.server.do("cut")
                return True
            return deliver(client, text)

        self.world.browser.deliver = lose
        page.type("mine ")
        self.until(lambda: lost, "the answer")
        expected = "begin mine and others. "
        page.wait(TEXT + " === arguments[0]", expected)
        page.find(".state", "Saved")
        self.assertEqual(self.root.note, expected)

    def test_long_paste_arrives_whole_here_and_there(self):
        self.root.note = "<>"
        page, other = self.open_text("note", pages=2)
        pasted = "Zeile \u20ac\n" * 9000
        page.js("""const m = document.querySelector('.CodeMirror').CodeMirror;
            m.replaceRange(arguments[0], {line: 0, ch: 1}, undefined, 'paste');""", pasted)
        self.until(lambda: self.root.note == f"<{pasted}>", "all of it")
        other.wait(TEXT + " === arguments[0]", f"<{pasted}>")

    def test_words_that_a_full_world_refused_can_be_saved_when_their_window_closes(self):
        self.root.note = "begin "
        page, = self.open_text("note")

        def refuse(*_):
            raise MemoryError

        replace, File.replace = File.replace, refuse
        self.addCleanup(setattr, File, "replace", replace)
        page.js(FOCUS, "goDocEnd")
        page.type("more")
        page.find(".state", "The world is full.")
        page.click(".window.editor header .button[aria-label=Close]")
        page.find(".notice .button", "Download")
        page.find(".notice", "The world is full.")

    def test_file_that_the_world_cannot_hold_is_refused_before_it_comes(self):
        self.world.memory = 5000000
        page = self.page()
        page.js("""const data = new DataTransfer();
            data.items.add(new File([new Uint8Array(9000000)], 'book.txt'));
            document.querySelector('.icons').dispatchEvent(
                new DragEvent('drop', {dataTransfer: data, bubbles: true, cancelable: true}));""")
        page.find(".notice", "book.txt has 9.0 MB, and this world has room for 5.0 MB more.")
        self.assertNotIn("book.txt", self.root)
