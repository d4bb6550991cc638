"""Both pages in a real browser show the cluster as it is, and say when they cannot know."""

import time
import unittest

import mock_screen
from chromium import Browser, Page, find_browser
from lab import wait_until
from scenario import Scenario
from screens import Screen
from sets import release
from transfers import counters

IDLE_S = 5  # longer than between two heartbeats
OUTAGE_S = 6
# As much of RFB 3.8 as a viewer needs to be open: no authentication, and a screen of 640 x 480.
SERVER = mock_screen.SERVER.replace("""f"RFB of {os.environ['USER']}\\n".encode())""", """(
        b"RFB 003.008\\n\\1\\1" + bytes(4) + bytes.fromhex("028001e02018000100ff00ff00ff100800")
        + bytes(7)))""").replace("viewer.sendall(data)", "pass")
SILENT_S = "parseInt(document.querySelector('.silence')?.textContent.slice(14))"
LAST_PAUSE_S = "parseFloat(document.querySelector('.event b').textContent)"


@release
@unittest.skipUnless(all(find_browser()), "no chromium and chromedriver here")
class DesktopLive(Scenario):
    OPTIONS = {"system": "small", "world_memory": 192}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        install = mock_screen.INSTALL.replace(mock_screen.SERVER, SERVER)
        cls.cluster.command("shell", "--", "sh", "-ec", install)
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.stop)

    def setUp(self):
        super().setUp()
        self.page = Page(self.browser, self.cluster.command("desktop").strip())
        self.addCleanup(self.page.close)
        self.page.click(".chip")
        self.page.find(".node.host")
        self.screen = Screen(self.browser, self.cluster.command("screen"))
        self.addCleanup(self.screen.close)
        self.screen.wait_state("open")
        self.leader = self.cluster.wait_host()
        self.follower = self.cluster.others(self.leader)[0]

    def wait_silence(self):
        for page in self.page, self.screen:
            page.wait(f"{SILENT_S} >= {OUTAGE_S}")

    def wait_answers(self):
        for page in self.page, self.screen:
            page.wait("!document.querySelector('.silence')")

    def test_hidden_pages_leave_the_world_idle_and_follow_a_followers_death(self):
        def is_idle():
            before = counters(self.cluster, self.leader)["world_freezes"]
            time.sleep(IDLE_S)
            return before == counters(self.cluster, self.leader)["world_freezes"]

        self.page.hide()
        self.screen.hide()
        wait_until(is_idle, "the world is idle")
        self.cluster.kill(self.follower)
        self.page.find(".chip", "1 of 3 down")
        self.cluster.start_node(self.follower)
        self.page.wait("document.querySelector('.corner').dataset.state === 'well'")

    def test_both_pages_say_that_there_is_no_quorum_and_the_outage_has_its_length(self):
        time.sleep(IDLE_S)
        self.wait_answers()
        self.cluster.kill(self.follower)
        self.cluster.kill(self.leader)
        self.wait_silence()
        self.cluster.start_node(self.leader)
        self.wait_answers()
        self.page.wait(f"{LAST_PAUSE_S} >= {OUTAGE_S}")

    def test_a_stop_and_a_move_are_no_failures(self):
        self.cluster.stop()
        self.wait_silence()
        self.cluster.start()
        self.wait_answers()
        self.page.find(".story", "The cluster was stopped and started.")
        self.page.wait(f"{LAST_PAUSE_S} >= {OUTAGE_S}")
        self.cluster.wait_ok()
        target = self.cluster.others(self.cluster.wait_host())[0]
        self.cluster.move(target)
        self.page.find(".story", f"The world moved to node {target}.")
