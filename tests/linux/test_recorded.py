"""Each programs/NAME.expected is what the program prints on Linux, for root.

To record one, as root: build/tests/linux/NAME >tests/linux/programs/NAME.expected 2>&1
"""

import unittest

import compared
from privileges import needs_root
from sets import slow

# Lines that Linux may print in place of recorded ones. A world must print the recorded line.
ALTERNATIVES = {
    # poll(2) disregards SO_RCVLOWAT while the host or the cgroup is short of memory for TCP.
    ("socket_options", "is_readable(peer, 0): 1\n"): "is_readable(peer, 0): 0\n",
}


def usual_output(name):
    lines = compared.output_on_linux(name).splitlines(keepends=True)
    return "".join(ALTERNATIVES.get((name, line), line) for line in lines)


@slow
@needs_root
class Recorded(unittest.TestCase):
    maxDiff = None

    def test_linux_prints_the_recorded_outputs(self):
        files = sorted(compared.SOURCES.glob("*.expected"))
        self.assertNotEqual(files, [])
        for file in files:
            with self.subTest(file.stem):
                self.assertEqual(usual_output(file.stem), file.read_text())
