"""The window `Control` in a headless Chromium."""

from unittest import mock

import steering
import test_page
from test_control import STEERS
from test_page import setUpModule, tearDownModule  # noqa: F401


class Window(test_page.PageTest):
    def setUp(self):
        super().setUp()
        self.addCleanup(steering.stop)

    def open(self, **options):
        page = self.page(**options)
        page.click(".bar .new")
        page.click(".menu button", "Control")
        return page

    def click(self, page, selector, text=None):
        """What may stand further down in the window."""
        page.js("arguments[0].scrollIntoView({block: 'center'})", page.find(selector, text))
        page.click(selector, text)

    def test_tank_is_started_forced_and_marked(self):
        page = self.open()
        page.click(".window.control .button", "Start the tank")
        self.click(page, ".value .amount", "500")
        page.type("600")
        page.type("Enter")
        self.until(lambda: "of 600 mm" in self.root.get("tank", ""), "the set point")
        self.click(page, ".value .amount", "600")
        page.type("700")
        page.click(".window.control .title")
        self.assertEqual(page.js("return document.querySelector('.change .to').value"), "700")
        page.click(".change .button", "Write")
        self.until(lambda: "of 700 mm" in self.root["tank"], "the value that was left typed")
        self.click(page, ".image .button")
        page.find(".change select")
        page.type("3")
        page.js("document.querySelector('.change select').value = 'outputs'")
        page.click(".change .to")
        page.js("document.querySelector('.change .to').value = '77'")
        page.click(".change .forces")
        page.find(".told", "Forced: outputs 3")
        self.click(page, ".is-forced .button", "Unforce")
        page.wait("!document.querySelector('.told').checkVisibility()")

    def test_each_value_can_be_reached_and_no_notice_covers_one(self):
        page = self.page(height=500)
        page.click(".bar .new")
        page.click(".menu button", "Example: tank")
        page.find(".notice", "registers 0")
        page.find(".value", "outputs 0")
        self.server.do("kill")
        page.find(".story", "Node 1 died.")
        covered = page.js("""const list = document.querySelector('.window.control .body');
            return [...list.querySelectorAll('.value')].filter((row) => {
                list.scrollTop += row.getBoundingClientRect().bottom
                    - list.getBoundingClientRect().bottom;
                const box = row.getBoundingClientRect();
                return [20, box.width / 2, box.width - 20].some((x) =>
                    !row.contains(document.elementFromPoint(box.left + x, box.bottom - 9)));
            }).map((row) => row.textContent);""")
        self.assertEqual(covered, [])

    def test_program_of_tasks_says_that_it_runs_and_is_stopped_and_run(self):
        self.root["p.py"] = STEERS
        page = self.page()
        page.double_click(".thing", "p.py")
        page.click(".window .run", "Run")
        page.click(".window.editor .title")
        page.find(".window.editor .now", "Running")
        page.find(".window.editor .run", "Run again")
        page.find(".thing .running")
        page.click(".window.editor .run", "Stop")
        page.wait("!document.querySelector('.editor .now, .thing .running').checkVisibility()")
        page.click(".window.editor .run", "Run")
        page.find(".window.editor .now", "Running")

    def test_alarm_is_acknowledged_and_stays_text(self):
        self.root["p.py"] = STEERS
        self.root["p.py"] += "tank.inputs[0] = 950\n"
        page = self.open()
        page.find(".window.control .empty")
        self.world.browser.bring(1, '{"id": 0, "op": "run", "path": ["p.py"]}')
        page.find(".alarm", "<img src=x")
        page.click(".alarm .button", "Acknowledge")
        page.find(".alarm[data-state=acknowledged]")
        self.assertEqual(page.js("return [document.title, document.images.length]"), ["Eidolon", 0])

    def test_values_of_a_control_process_that_does_not_answer_show_their_age(self):
        self.root["p.py"] = STEERS
        page = self.open()
        self.world.browser.bring(1, '{"id": 0, "op": "run", "path": ["p.py"]}')
        page.find(".task")
        (_, module), = self.world.browser.loaded("control")
        with mock.patch.object(module.panel, "silent_since_ms", 1, create=True):
            page.find(".told[data-age$='s old']", "does not answer")

    def test_window_of_a_plant_at_rest_is_sent_nothing(self):
        self.root["p.py"] = STEERS
        page = self.open(width=390, height=780)
        self.world.browser.bring(1, '{"id": 0, "op": "run", "path": ["p.py"]}')
        page.click(".session .button", "Stop")
        page.find(".task[data-state=stopped]")
        page.hide()
        page.js("return new Promise((done) => setTimeout(done, 300))")
        before = self.server.frames
        page.js("return new Promise((done) => setTimeout(done, 700))")
        self.assertEqual(self.server.frames, before)
