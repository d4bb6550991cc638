"""`needs_root` marks a test or a class that an ordinary user skips, or a function whose call skips
the test. tests/areas must keep such tests out of the core."""

import os
import unittest

needs_root = unittest.skipUnless(os.geteuid() == 0, "it needs root")
