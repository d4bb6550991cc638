"""The page shows what is true, says when it cannot know, and changes no number."""

import threading

import test_page
from test_page import PageTest

setUpModule, tearDownModule = test_page.setUpModule, test_page.tearDownModule
COUNT = """window.sent = 0; const send = WebSocket.prototype.send;
    WebSocket.prototype.send = function (data) { sent++; send.call(this, data); };"""
ENTER = """const input = document.querySelector(arguments[0]); input.focus();
    input.value = arguments[1];
    input.dispatchEvent(new KeyboardEvent('keydown', {key: 'Enter'}));"""


class NumbersTest(PageTest):
    def test_a_field_keeps_a_number_exactly_or_refuses_it(self):
        self.root.n = 5
        page = self.page()
        page.double_click(".thing", "n")
        page.find(".number")
        for text, why in (("1,000", "is ambiguous"), ("1e999", "would become"),
                          ("0.12345678901234567890", "would become"), ("0x10", "is not a number")):
            page.js(ENTER, ".number", text)
            page.find(".notice", f"{text}\u201d {why}")
        self.assertEqual(self.root.n, 5)
        page.js(ENTER, ".number", "9007199254740995")
        page.type("Up")
        page.type("Up")
        self.until(lambda: self.root.n == 9007199254740997, "two more")
        page.js(ENTER, ".number", "1,5")
        self.until(lambda: self.root.n == 1.5, "a decimal comma")

    def test_arguments_arrive_as_typed_or_are_refused(self):
        def show(*values: int):
            return repr(values)

        self.root.show = show
        page = self.page()
        page.double_click(".thing", "show")
        page.find(".parameters", "(*values: int)")
        for text, answer in (("9007199254740995, 2.0", "(9007199254740995, 2.0)"),
                             ("1,500", "is ambiguous"), ("01234", "double quotes"),
                             ('ann, None, "a,b", [1,200]', "('ann', None, 'a,b', [1, 200])"),
                             ('{"a": 1e999}', "would become"), ('{"a" 1}', "is not JSON")):
            page.js(ENTER, ".arguments", text)
            page.find("output", answer)


class LivenessTest(PageTest):
    def test_silence_is_shown_by_the_pages_own_timer_and_its_length_is_reported(self):
        page = self.page()
        page.click(".chip")
        page.find(".node.host")
        held, bring = [], self.world.browser.bring
        self.world.browser.bring = lambda *message: held.append(message)
        page.find(".silence", "No answer for")
        page.find(".chip", "No answer for")
        page.wait("parseInt(document.querySelector('.silence').textContent.slice(14)) >= 2")
        self.world.browser.bring = bring
        self.world.go_on(2, None, "start")
        for message in held:
            bring(*message)
        page.find(".event", "The cluster was stopped and started.")
        page.wait("parseFloat(document.querySelector('.event b').textContent) > 1.5")
        self.assertFalse(page.js("return document.querySelector('.silence')"))

    def test_a_move_that_the_page_has_not_asked_for_is_no_failure(self):
        page = self.page()
        page.click(".chip")
        page.find(".node.host")
        self.world.move(3)
        page.find(".event", "The world moved to node 3.")

    def test_a_slow_call_is_no_outage(self):
        may_return = threading.Event()
        self.addCleanup(may_return.set)
        self.root.wait = lambda: may_return.wait()
        page = self.page(before=COUNT)
        page.double_click(".thing", "wait")
        page.click(".caller .button")
        sent = page.js("return sent")
        page.wait("sent >= arguments[0]", sent + 2)  # heartbeats, three seconds apart
        self.assertEqual(page.js("return document.querySelector('output').textContent"),
                         "running\u2026")
        page.find(".chip", "Node 1")
        may_return.set()
        page.find("output", "true")

    def test_a_value_that_is_late_shows_its_age(self):
        gate = threading.Event()
        gate.set()
        self.addCleanup(gate.set)
        self.root.probe = type("Probe", (), {"depth": property(lambda _: gate.wait() and 7)})()
        page = self.page()
        page.double_click(".thing", "probe")
        page.find(".row.of-number")
        gate.clear()
        self.world.browser.poke()
        page.find(".row.of-number[data-age$='s old']")
        gate.set()
        page.wait("!document.querySelector('[data-age]')")
