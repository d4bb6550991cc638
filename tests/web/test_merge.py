"""merge.js, by itself: texts that two change at once."""

import os
import random
import unittest

from chromium import Browser, find_browser
from sets import slow
from stand_in import TOP

PAGE = os.path.join(TOP, "objects", "python", "desktop", "page")


@slow
@unittest.skipUnless(all(find_browser()), "no chromium and chromedriver here")
class MergeTest(unittest.TestCase):
    def test_all_have_the_same_whatever_two_write_at_once(self):
        browser = Browser()
        self.addCleanup(browser.stop)
        with open(os.path.join(PAGE, "merge.js")) as file:
            merge = file.read().replace("export ", "")
        with open(os.path.join(os.path.dirname(__file__), "merge_fuzz.js")) as file:
            script = merge + file.read()
        seed = int(os.environ.get("SEED", random.randrange(1 << 30)))
        body = {"script": script, "args": [seed]}
        with self.subTest(f"SEED={seed}"):
            self.assertEqual(browser.ask("POST", "/execute/sync", body), "the same")
