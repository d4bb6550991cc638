"""The window of the world's past, in a headless Chromium."""

import shlex

import test_page
from stand_in import File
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

    def earlier_versions(self, name, created):
        self.world.moments = MOMENTS
        self.root[name] = file = File("now")
        file.created_at = created
        page = self.page()
        page.click(".thing")
        page.js("document.querySelector('.thing').dispatchEvent("
                "new MouseEvent('contextmenu', {bubbles: true}))")
        page.click(".menu button", "Earlier versions")
        return page

    def test_restore_point_from_before_the_file_is_marked_and_not_preselected(self):
        page = self.earlier_versions("new", created=1700001201)
        page.find(".history button", "older than the present file")
        page.find(".ways p", "Choose a restore point")
        self.assertIsNone(page.js("return document.querySelector('[aria-pressed=true]')"))

    def test_name_is_one_word_for_the_shell(self):
        name = "it's; $(true)"
        page = self.earlier_versions(name, created=1700000000)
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
