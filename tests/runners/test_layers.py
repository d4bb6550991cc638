"""The check of layers, on small trees of sources."""

import unittest

from scratch_clone import ScratchClone

LAYERS = """
./
    top  # a comment
    left  right
    base
top/
    .
    inner
"""
HEADERS = ("top/a.h", "top/inner/b.h", "left/c.h", "right/d.h", "base/e.h", "base/deep/f.h")


class LayersTest(unittest.TestCase):
    def setUp(self):
        self.clone = ScratchClone(self)
        self.clone.write("tests/lint/layers", LAYERS)
        for header in HEADERS:
            self.clone.write(header, "")

    def assert_findings(self, *beginnings):
        status, output = self.clone.run("tests/lint/layers.py")
        found = output.splitlines()[:-1]
        self.assertEqual((int(bool(beginnings)), len(beginnings)), (status, len(found)), output)
        for line, beginning in zip(found, beginnings):
            self.assertEqual(beginning, line[:len(beginning)])

    def test_includes_of_lower_layers_the_own_folder_and_libraries_pass(self):
        self.clone.write("top/a.c", "".join(f'#include "{header}"\n' for header in HEADERS))
        self.clone.write("base/deep/f.c", '#include "base/e.h"\n#include <a.h>\n#include "x/y.h"\n')
        self.assert_findings()

    def test_include_of_a_higher_layer_is_found_however_it_is_written(self):
        self.clone.write("base/e.c", '\n#include "left/c.h"\n# include <left/c.h>\n'
                                     '#include "../left/c.h"\n#include "c.h" /* by -I */\n')
        self.assert_findings(*(f"base/e.c:{line}: includes left/c.h, but left/ is above base/"
                               for line in (2, 3, 4, 5)))

    def test_include_within_a_line_is_found(self):
        self.clone.write("left/c.S", '#include "right/d.h"\n')
        self.assert_findings("left/c.S:1: includes right/d.h, but right/ is beside left/")

    def test_joined_folders_include_each_other_but_not_what_is_above(self):
        self.clone.write("tests/lint/layers", LAYERS.replace("left  right", "left+right"))
        self.clone.write("left/c.h", '#include "right/d.h"\n')
        self.clone.write("right/d.h", '#include "left/c.h"\n#include "top/a.h"\n')
        self.assert_findings("right/d.h:2: includes top/a.h, but top/ is above right/")

    def test_subfolders_have_their_own_order(self):
        self.clone.write("top/inner/b.h", '#include "top/a.h"\n')
        self.assert_findings("top/inner/b.h:1: includes top/a.h, but top/* is above top/inner/")

    def test_folder_of_sources_without_a_layer_is_found(self):
        self.clone.write("top/new/g.c", "")
        self.clone.write("top/scripts/h.py", "")
        self.assert_findings("tests/lint/layers: top/new/ has sources but no layer")

    def test_listed_folder_that_does_not_exist_is_found(self):
        self.clone.write("tests/lint/layers", LAYERS + "    gone\nlost/\n")
        self.assert_findings("tests/lint/layers:9: top/gone/ has no sources",
                             "tests/lint/layers: lost/ has no sources")

    def test_errors_of_the_list_are_found(self):
        self.clone.write("tests/lint/layers", "    early" + LAYERS + "    inner\ntop/ inner\n")
        self.assert_findings("tests/lint/layers:1: a layer needs a folder",
                             "tests/lint/layers:9: inner is listed twice",
                             "tests/lint/layers:10: name one folder")
