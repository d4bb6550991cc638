"""The page in a headless Chromium, served by a real world with a system and CPython."""

import unittest

import with_python
from chromium import Browser, Page, find_browser, wait
from sets import slow
from test_page import SAYS, TEXT


@slow
@unittest.skipUnless(all(find_browser()), "no chromium and chromedriver here")
class SystemPageTest(with_python.PythonTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.stop)

    def setUp(self):
        super().setUp()
        port = self.world.forwards[with_python.DESKTOP_PORT]
        self.page = Page(self.browser, f"http://127.0.0.1:{port}/?link={self.link()}")
        self.addCleanup(self.page.close)
        self.page.find(".lead", "nothing to save")

    def tearDown(self):
        self.assertEqual(self.page.errors(), [])

    def test_key_outlasts_a_reload_and_is_in_no_cookie_address_or_other_origin(self):
        page = self.page
        self.assertEqual(page.js("return location.href"), page.address)
        self.assertEqual(page.devtools("Storage.getCookies")["cookies"], [])
        page.go(page.address.replace("127.0.0.1", "localhost"))
        page.find(".door", "new link")
        page.go(page.address)
        page.find(".lead", "nothing to save")

    def choose(self, entry):
        self.page.click(".bar .new")
        self.page.click(".menu button", entry)

    def test_a_note_is_a_file_and_what_a_program_adds_to_it_appears(self):
        self.page.click(".first", "note")
        self.page.find(".cm-editor")
        self.page.type("milk")
        wait(lambda: self.shell("cat note.txt") == "milk", "the note")
        self.shell("printf ', eggs' >> note.txt; mkdir made")
        self.page.wait(TEXT + " === 'milk, eggs'")
        self.page.find(".thing", "made")

    def test_the_example_runs_and_is_stopped(self):
        self.page.click(".first", "lighthouse")
        self.page.find(".window.plot canvas")
        wait(lambda: self.value("root.lighthouse.angle > 0") == "True", "the program")
        self.choose("Running programs")
        self.page.find("tr.is-prompt", "lighthouse.py")
        self.page.js("[...document.querySelectorAll('tr.is-prompt')].find((row) => "
                     "row.textContent.includes('lighthouse')).querySelector('.button:last-child')"
                     ".click()")
        wait(lambda: "lighthouse" not in self.value("__import__('eidolon').sessions()"), "its end")

    def test_the_tank_is_steered_and_its_tasks_are_shown(self):
        self.addCleanup(self.value, "__import__('eidolon').stop('tank')")
        self.choose("tank")
        self.page.find(".control .task[data-state=runs]", "scan")
        self.page.find(".thing", "tank.py")
        self.page.find(".plate.is-text", "of 500 mm")

    def test_a_shell_and_its_program_are_listed(self):
        self.choose("Shell")
        self.page.wait(SAYS, "# ")
        self.page.type("sleep 1000")
        self.page.type("Enter")
        self.choose("Running programs")
        self.page.find("tr.is-shell", "sleep 1000")
        self.page.click("tr.is-program:last-child .button", "End")
        self.page.wait(SAYS, "Terminated")

    def test_a_shell_that_has_exited_starts_again_as_a_shell(self):
        self.choose("Shell")
        self.page.wait(SAYS, "# ")
        self.page.type("exit")
        self.page.type("Enter")
        self.page.wait(SAYS, "This session has ended")
        self.page.type("Enter")
        self.page.wait("!document.querySelector('.body.cut')")
        self.page.type("echo $((6 * 7))th")
        self.page.type("Enter")
        self.page.wait(SAYS, "42th")
        self.value("__import__('eidolon').stop('shell')")

    def test_the_systems_folders_are_shown_when_asked_for(self):
        self.assertEqual(self.page.js("return document.querySelectorAll('.thing').length"), 0)
        self.choose("folders")
        self.page.double_click(".window.system .thing", "/etc")
        self.page.double_click(".window.folder .thing", "passwd")
        self.page.wait(TEXT + "?.startsWith('root:x:0')")
