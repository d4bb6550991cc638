"""Texts in the page's editor: long ones, several writers, answers that never come."""

import json
import os
import tempfile

from editing import ASKS, CURSOR_IS_SHOWN, LENGTH, TEXT, paste, put_cursor
from stand_in import Directory, File
from test_page import PageTest, setUpModule, tearDownModule  # noqa: F401

LONG = "A line of a long book.\n" * 435000  # 10 MB
AFTER_TWO_FRAMES = """
    return new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))"""
SCROLL_IN_EACH_FRAME = """
    const scroller = document.querySelector('.cm-scroller');
    (function frame() {
        scroller.scrollTop = scroller.scrollTop ? 0 : 2;
        for (const end = performance.now() + 10; performance.now() < end;);
        requestAnimationFrame(frame);
    })();"""


class EditorTest(PageTest):
    def open_text(self, name="book", pages=1):
        opened = [self.page() for _ in range(pages)]
        opened[0].double_click(".thing", name)
        for page in opened:
            page.wait(LENGTH + " === arguments[0]", len(self.root[name]))
        return opened

    def hold(self, word):
        """Delays the requests that contain the word. Returns them, and what lets them pass."""
        held, bring = [], self.world.browser.bring
        self.world.browser.bring = lambda client, text: (
            held.append((client, text)) if word in str(text) else bring(client, text))

        def release():
            self.world.browser.bring = bring
            for request in held:
                bring(*request)

        return held, release

    def disconnect(self, page):
        self.server.accepts = False
        self.server.do("cut")
        page.wait("document.body.dataset.state !== 'open'")

    def reconnect(self, page):
        self.server.accepts = True
        page.wait("document.body.dataset.state === 'open'")

    def sent_bytes(self):
        """Counts what browsers send from now on; returns the list."""
        sent, bring = [], self.world.browser.bring
        self.world.browser.bring = lambda client, text: (
            sent.append(len(text) if isinstance(text, str) else 0), bring(client, text))
        return sent


class TextsTest(EditorTest):
    def test_long_text_is_changed_by_what_is_typed_and_others_follow(self):
        self.root.book = LONG
        page, other = self.open_text(pages=2)
        sent = self.sent_bytes()
        page.click(".cm-scroller")
        for key, words in ("End", "The end."), ("Home", "Once. "):
            page.type("Control+" + key)
            page.wait(CURSOR_IS_SHOWN)
            page.type(words)
        expected = "Once. " + LONG + "The end."
        ends = page.js(f"const text = {TEXT}; return text.slice(0, 40) + text.slice(-40)")
        self.assertEqual(ends, expected[:40] + expected[-40:])
        page.find(".state", "Saved")
        self.until(lambda: self.root.book == expected, "both changes")
        other.wait(LENGTH + " === arguments[0]", len(expected))
        self.assertLess(sum(sent), 10000)
        self.assertEqual(other.js("return " + TEXT + ".slice(-20)"), expected[-20:])

    def test_each_jump_to_an_end_of_a_long_text_shows_that_end(self):
        self.root.book = LONG
        page, = self.open_text()
        page.click(".cm-scroller")
        for key in ("End", "Home") * 10:
            page.type("Control+" + key)
            page.js(AFTER_TWO_FRAMES)
            self.assertTrue(page.js("return " + CURSOR_IS_SHOWN), key)
            page.type("ab")

    def test_keys_keep_their_order_while_a_busy_page_scrolls(self):
        self.root.book = "line\n" * 200
        page, = self.open_text()
        put_cursor(page, 0)
        page.js(SCROLL_IN_EACH_FRAME)
        words = "abcdefghijklmnopqrstuvwxyz" * 6
        page.type(words)
        self.assertEqual(page.js(f"return {TEXT}.split('\\n')[0]"), words + "line")

    def test_program_is_indented_commented_and_run_by_keys(self):
        self.root["p.py"] = ""
        page, = self.open_text("p.py")
        page.find(".state", "Saved")
        for keys in "if 1:", "Enter", "root.ran = 1", "Enter", "oops", "Control+/", "Control+Enter":
            page.type(keys)
        self.until(lambda: "ran" in self.root, "the program")
        self.assertEqual(self.root["p.py"], "if 1:\n    root.ran = 1\n    # oops")

    def test_step_whose_answer_was_lost_is_taken_once(self):
        self.root.note = "begin "
        page, = self.open_text("note")
        put_cursor(page)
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
        put_cursor(page, 1)
        paste(page, pasted)
        self.until(lambda: self.root.note == f"<{pasted}>", "all of it")
        other.wait(TEXT + " === arguments[0]", f"<{pasted}>")

    def test_words_that_a_full_world_refused_can_be_saved_when_their_window_closes(self):
        self.root.note = "begin "
        page, = self.open_text("note")

        def refuse(*_):
            raise MemoryError

        replace, File.replace = File.replace, refuse
        self.addCleanup(setattr, File, "replace", replace)
        put_cursor(page)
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


class NothingLostTest(EditorTest):
    def test_text_typed_while_disconnected_is_guarded_and_merged_in_place(self):
        self.root.note = "eggs 2\nmilk\n"
        page, = self.open_text("note")
        self.assertFalse(page.js("return " + ASKS))
        self.disconnect(page)
        put_cursor(page, 5)
        page.type("1")
        page.find(".state", "Not saved yet")
        self.assertTrue(page.js("return " + ASKS))
        self.root.note = "Shopping\neggs 2\nmilk\nbread\n"
        self.reconnect(page)
        page.find(".state", "Saved")
        self.assertEqual(self.root.note, "Shopping\neggs 12\nmilk\nbread\n")
        self.assertFalse(page.js("return " + ASKS))

    def test_window_that_is_closed_while_disconnected_still_saves(self):
        self.root.note = ""
        page, = self.open_text("note")
        page.find(".state", "Saved")
        self.disconnect(page)
        page.type("late")
        page.type("Alt+w")
        page.find(".notice", "are not saved")
        self.reconnect(page)
        page.wait(f"!document.querySelector('.notice') && !({ASKS})")
        self.assertEqual(self.root.note, "late")

    def test_undo_removes_the_own_words_and_not_those_of_another(self):
        self.root.note = "\n"
        page, other = self.open_text("note", pages=2)
        put_cursor(page, 0)
        page.js("document.execCommand('insertText', false, 'mine')")
        other.wait(TEXT + " === 'mine\\n'")
        put_cursor(other, 2)
        other.type("their words")
        page.wait(TEXT + " === 'mitheir wordsne\\n'")
        for keys, expected in (("Control+z", "their words\n"), ("Control+y", "mitheir wordsne\n")):
            page.type(keys)
            self.until(lambda: self.root.note == expected, expected)

    def test_rename_disturbs_nobody_who_types(self):
        self.root.note = ""
        page, other = self.open_text("note", pages=2)
        put_cursor(page)
        held, release = self.hold('"op":"edit"')
        page.type("before ")
        self.until(lambda: held, "a step on its way")
        other.click(".thing", "note")
        for keys in "F2", "new.py", "Enter":
            other.type(keys)
        page.find(".window .title", "new.py")
        page.type("during ")
        release()
        page.find(".window .run", "Run")
        page.type("after")
        self.until(lambda: self.root["new.py"] == "before during after", "all that was typed")

    def test_window_that_a_program_points_at_another_text_does_not_mix_them(self):
        self.root.note, self.root.second = "one", "two"
        page, = self.open_text("note")
        self.root.desktop.windows["w1"]["path"] = ["second"]
        self.world.browser.poke()
        page.wait(TEXT + " === 'two'")
        self.assertEqual((self.root.note, self.root.second), ("one", "two"))

    def test_deleted_note_says_so_sends_nothing_and_is_saved_again(self):
        self.root.box = Directory()
        self.root.box.note = "old "
        page = self.page()
        page.double_click(".thing", "box")
        page.double_click(".window .thing", "note")
        page.wait(TEXT + " === 'old '")
        for parent, words, expected in ((self.root.box, "new", "old new"),
                                        (self.root, "er", "old newer")):
            del parent["box" if parent is self.root else "note"]
            self.world.browser.poke()
            page.find(".state", "deleted")
            held, release = self.hold('"editor"')
            put_cursor(page)
            page.type(words)
            page.js("return new Promise((done) => setTimeout(done, 400))")  # two rests
            self.assertEqual((held, page.js("return " + ASKS)), ([], True))
            release()
            page.click(".offer .button", "Save again")
            page.find(".state", "Saved")
            self.assertEqual((parent.note, page.js("return " + TEXT)), (expected, expected))

    def test_text_without_a_key_event_stays_when_a_key_follows_at_once(self):
        self.root.note = ""
        page, = self.open_text("note")
        page.find(".state", "Saved")
        for _ in range(10):
            page.devtools("Input.insertText", text="\u00e9")
            page.devtools("Input.dispatchKeyEvent", type="keyDown", key="Enter", code="Enter",
                          windowsVirtualKeyCode=13)
        self.until(lambda: self.root.note == "\u00e9\n" * 10, "all of it")

    def test_line_ends_and_a_byte_order_mark_stay_as_they_are(self):
        self.root.note = ""
        page, = self.open_text("note")
        for text, line_end in ("\ufeffa\r\nb\r\n", "\r\n"), ("a\r\nb\nc\r", "\n"):
            self.root.note = text
            self.world.browser.poke()
            page.wait(TEXT + "[0] === arguments[0]", text[0])
            put_cursor(page)
            page.type("x")
            page.type("Enter")
            self.until(lambda: self.root.note == text + "x" + line_end, "the same line ends")


class UploadTest(EditorTest):
    def test_dropped_directory_and_file_arrive_whole_and_one_undo_removes_them(self):
        page = self.page()
        with tempfile.TemporaryDirectory() as top:
            os.makedirs(f"{top}/site/deep/empty")
            for name in "a.txt", "site/deep/b.txt", *(f"site/{number}" for number in range(101)):
                with open(f"{top}/{name}", "w") as file:
                    file.write(name)
            page.drop_paths((40, 700), f"{top}/site", f"{top}/a.txt")
            page.find(".notice", "Uploaded 106 items.")
        deep = self.root.site.deep
        self.assertEqual((self.root["a.txt"], len(self.root.site), deep["b.txt"], len(deep.empty)),
                         ("a.txt", 102, "site/deep/b.txt", 0))
        page.click(".notice .button", "Undo")
        self.until(lambda: self.root.keys() == ["desktop"], "an empty desktop")

    def test_upload_shows_its_progress_and_can_be_cancelled(self):
        page = self.page()
        sent, bring = [], self.world.browser.bring
        self.world.browser.bring = lambda client, text: (sent.append(text), bring(client, text))
        held, release = self.hold('"data":"AQEB')
        page.drop(".icons", "a.bin", bytes(36000) + b"\1" * 36000)
        self.until(lambda: held, "the third piece")
        page.find(".notice", "Uploading a.bin")
        self.assertEqual(page.js("return document.querySelector('progress').position"), 0.5)
        self.assertTrue(page.js("return " + ASKS))
        page.click(".notice [aria-label=Close]")
        release()
        page.find(".notice", "a.bin: The upload was cancelled.")
        self.until(lambda: any('"op":"cancel"' in str(text) for text in sent), "the pieces go")
        self.assertNotIn("a.bin", self.root)

    def test_one_undo_returns_three_moved_files(self):
        self.root.a, self.root.b, self.root.c, self.root.zoo = 1, 2, 3, Directory()
        page = self.page()
        page.drag((250, 400), (5, 5))
        page.drag(page.place(".thing .plate.is-number"), page.place(".thing", "zoo"))
        page.find(".notice", "Moved 3 items to zoo.")
        page.click(".notice .button", "Undo")
        page.find(".notice", "Undid the move of 3 items.")
        self.assertEqual(len(self.root.zoo), 0)
