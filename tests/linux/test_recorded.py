"""Each programs/NAME.expected is what the program prints on Linux, for root.

To record one, as root: build/tests/linux/NAME >tests/linux/programs/NAME.expected 2>&1
"""

import unittest

import compared
from privileges import needs_root
from sets import slow


@slow
@needs_root
class Recorded(unittest.TestCase):
    maxDiff = None

    def test_linux_prints_the_recorded_outputs(self):
        files = sorted(compared.SOURCES.glob("*.expected"))
        self.assertNotEqual(files, [])
        for file in files:
            with self.subTest(file.stem):
                self.assertEqual(compared.output_on_linux(file.stem), file.read_text())
