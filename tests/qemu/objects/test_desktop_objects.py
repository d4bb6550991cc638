"""A C counter and an updated Python object in a real browser."""

import time
import unittest

import c_objects
import lab
from chromium import Browser, Page, find_browser
from sets import release
from transfers import counters

ACCOUNT = """
import eidolon
class Account: pass
root.account = Account()
root.account.euros = 5
"""
UPDATE = """
import eidolon
@eidolon.update
class Account:
    def __upgrade__(self): self.cents = 100 * vars(self).pop("euros")
"""
SHOWS = "document.querySelector(`input[aria-label=${arguments[0]}]`)?.value === arguments[1]"
IDLE_S = 5


@release
@unittest.skipUnless(all(find_browser()), "no chromium and chromedriver here")
class DesktopObjects(lab.TestCase):
    def test_windows_follow_a_c_counter_and_an_update_and_cause_no_epoch(self):
        cluster = self.cluster(nodes=1, system="small")
        c_objects.install(cluster, c_objects.COUNTER)
        c_objects.serve(cluster, "counter", "/counter")
        cluster.execute(ACCOUNT)
        browser = Browser()
        self.addCleanup(browser.stop)
        page = Page(browser, cluster.command("desktop").strip())
        self.addCleanup(page.close)
        page.double_click(".thing", "Account")
        cluster.execute(UPDATE, "other")
        page.wait(SHOWS, "cents", "500")
        page.double_click(".thing", "Counter")
        page.click("input.arguments")
        page.type("2")
        page.type("Enter")
        page.wait(SHOWS, "count", "2")
        page.hide()

        def is_idle():  # `status` would wake the world
            before = counters(cluster, 1)["world_freezes"]
            time.sleep(IDLE_S)
            return before == counters(cluster, 1)["world_freezes"]

        lab.wait_until(is_idle, "the world becomes idle")
        cluster.command("call", "/counter", "add", 5)
        page.wait(SHOWS, "count", "7")
        self.assertEqual(page.errors(), [])
