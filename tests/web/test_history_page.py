"""The window of the world's past, in a headless Chromium."""

import shlex

import test_page
from test_page import PageTest

setUpModule, tearDownModule = test_page.setUpModule, test_page.tearDownModule

MOMENTS = [{"number": 3, "time": 1700000000.0, "kind": "scheduled", "name": None},
           {"number": 7, "time": 1700000600.0, "kind": "named", "name": "release-2"},
           {"number": 8, "time": 1700001200.0, "kind": "rewind", "name": None}]


class HistoryTest(PageTest):
    def open_history(self):
        page = self.page()
        page.click(".bar .new")
        page.click(".menu button", "History")
        return page

    def test_chosen_moment_has_both_ways_back(self):
        self.world.moments = MOMENTS
        self.root["notes.txt"] = "now"
        page = self.open_history()
        page.find(".moment", "before a rewind")
        page.find(".history .command", "eidolon rewind DIR 8")
        page.click(".moment", "release-2")
        page.find(".history .command", "eidolon rewind DIR 7")
        page.click(".history input")
        page.type("notes")  # nothing has that name now
        page.find(".history .command", "eidolon get DIR notes --at 7 --to notes")
        page.type(".txt")
        page.find(".history .command", "eidolon get DIR notes.txt --at 7 --to notes-7.txt")

    def test_name_is_one_word_for_the_shell(self):
        self.world.moments = MOMENTS
        name = "it's; $(true)"
        self.root[name] = "now"
        page = self.page()
        page.click(".thing")
        page.js("document.querySelector('.thing').dispatchEvent("
                "new MouseEvent('contextmenu', {bubbles: true}))")
        page.click(".menu button", "Earlier versions")
        page.find(".history .command", "eidolon get")
        line = page.js("return document.querySelector('.history .command code').textContent")
        self.assertEqual(shlex.split(line)[3:], [name, "--at", "8", "--to", name + "-8"])

    def test_moment_kept_in_a_terminal_is_there_when_the_user_returns(self):
        page = self.open_history()
        page.find(".history .empty", "No restore point yet")
        self.world.moments = MOMENTS
        page.js("dispatchEvent(new Event('focus'))")
        page.find(".moment", "release-2")

    def test_older_nodes_are_to_be_upgraded(self):
        self.world.moments = None
        self.open_history().find(".history .command", "eidolon upgrade DIR")

    def test_page_begins_anew_after_a_rewind_and_says_so(self):
        page = self.page()
        page.find(".chip", "Node 1")
        page.js("window.before = true")
        self.world.restored = MOMENTS[0]["time"]
        self.server.loop.call_soon_threadsafe(self.world.go_on, 1, None)
        page.wait("!window.before")
        page.find(".story", "The world was rewound.")
