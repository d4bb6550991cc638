"""`needs_root` marks a test or a class that an ordinary user skips. tests/areas must keep it out of
the core."""

import os
import unittest

needs_root = unittest.skipUnless(os.geteuid() == 0, "it needs root")
