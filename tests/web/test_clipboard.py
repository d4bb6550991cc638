"""How noVNC, with our patch, compresses a paste."""

import base64
import os
import random
import subprocess
import unittest
import zlib

from chromium import Browser, find_browser
from sets import slow
from stand_in import TOP

SOURCES = os.path.join(os.environ.get("BUILD", os.path.join(TOP, "build")), "third-party")
DEFLATE = """
const bytes = new bundle.default().deflate(new TextEncoder().encode(arguments[0]));
return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
"""


@slow
@unittest.skipUnless(all(find_browser()), "no chromium and chromedriver here")
class PasteTest(unittest.TestCase):
    def test_a_text_that_just_overflows_an_output_buffer_is_compressed_whole(self):
        """Buffers have 100 KiB, and these texts compress to three quarters."""
        browser = Browser()
        self.addCleanup(browser.stop)
        script = subprocess.check_output(
            [f"{SOURCES}/esbuild/usr/bin/esbuild", "--bundle", "--global-name=bundle",
             f"{SOURCES}/novnc/usr/share/novnc/core/deflator.js"], text=True) + DEFLATE
        for kib in 1, 101, 201, 1001:
            text = base64.b64encode(random.Random(kib).randbytes(kib << 10))
            sent = browser.ask("POST", "/execute/sync", {"script": script, "args": [text.decode()]})
            received = zlib.decompressobj().decompress(base64.b64decode(sent))
            self.assertTrue(received == text, f"{len(received)} of {len(text)} bytes")
