"""`needs_root` marks a test or a class that an ordinary user skips, or a function whose call skips
the test. Such a test is never in the quick set: mark it `slow` or `release` (sets.py)."""

import os
import unittest

needs_root = unittest.skipUnless(os.geteuid() == 0, "it needs root")
