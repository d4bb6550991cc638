"""The check of sizes, on a small repository."""

import unittest

from scratch_clone import ScratchClone

CEILINGS = """# A remark.
source-lines 3  # another one
command-lines 1
test-lines 100000
manual-words 2
old-release-lines 0
"""


class CeilingsTest(unittest.TestCase):
    def setUp(self):
        self.clone = ScratchClone(self)
        self.clone.write("tests/lint/ceilings", CEILINGS)
        self.clone.write("tests/lint/before", "exempt.c\n")

    def assert_exceeded(self, *names):
        status, output = self.clone.run("tests/lint/ceilings.py")
        found = [line.split()[1] for line in output.splitlines() if "above its ceiling" in line]
        self.assertEqual((status, found), (int(bool(names)), list(names)), output)

    def test_a_size_may_reach_its_ceiling_and_not_pass_it(self):
        self.clone.write("kernel/a.S", "1\n2\n")
        self.clone.write("cluster-sim/command/b.c", "3\n")
        self.clone.write("docs/a.md", "two words\n")
        self.assert_exceeded()
        self.clone.write("cluster-sim/command/b.py", "4\n")
        self.clone.write("CHANGELOG.md", "three\n")
        self.clone.write("tests/large", "\n" * 100000)
        self.assert_exceeded("source-lines", "command-lines", "test-lines", "manual-words")

    def test_only_readers_and_exempt_files_may_name_old_releases(self):
        self.clone.write("exempt.c", "/* An older agent. */\n")
        self.clone.write("objects/compat/a.c", "/* Before 0.9. */\n")
        self.assert_exceeded()
        self.clone.write("objects/a.c", "/* Before 0.9. */\n")
        self.assert_exceeded("old-release-lines")
