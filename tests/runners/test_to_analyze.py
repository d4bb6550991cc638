"""Which C files clang's analyzer checks."""

import contextlib
import io
import os
import unittest
from unittest import mock

import history
from scratch_clone import ScratchClone


def code(name):
    """Enough lines that git recognises the file after a move with a small change."""
    return "".join(f"int {name}{number};\n" for number in range(30))


def header(guard):
    return f"#ifndef {guard}\n#define {guard}\n{code('shared')}#endif\n"


class ToAnalyzeTest(unittest.TestCase):
    def setUp(self):
        self.clone = ScratchClone(self)
        self.enterContext(mock.patch.object(history, "ROOT", self.clone.root))
        self.enterContext(mock.patch.dict(os.environ, self.clone.environment, clear=True))
        self.clone.write("a.c", '#include "a.h"\n' + code("a"))
        self.clone.write("a.h", header("A_H"))
        self.clone.write("b.c", code("b"))
        self.clone.write("tests/releases", f"0.1.0 {'2' * 7}\n0.2.0 {self.clone.commit()[:7]}\n")

    def analyzed(self):
        return history.to_analyze([name for name in history.all_files() if name.endswith(".c")])

    def move_a(self, more=""):
        self.clone.git("rm", "a.c", "a.h")
        self.clone.write("sub/a.c", '#include <stdio.h>\n\n#include "sub/a.h"\n' + code("a") + more)
        self.clone.write("sub/a.h", header("SUB_A_H"))
        self.clone.commit()

    def test_a_move_with_other_includes_and_guards_is_no_change(self):
        self.move_a()
        self.assertEqual([], self.analyzed())

    def test_a_move_with_new_code_is_a_change(self):
        self.move_a("++ count;\n")
        self.assertEqual(["sub/a.c"], self.analyzed())

    def test_a_removed_line_and_a_file_that_is_not_added_yet_are_changes(self):
        self.clone.write("b.c", code("b").replace("int b7;\n", ""))
        self.clone.write("c.c", "")
        self.assertEqual(["b.c", "c.c"], self.analyzed())

    def test_a_change_of_its_own_header_counts(self):
        self.clone.write("a.h", header("A_H") + "#define A_MAX 1\n")
        self.assertEqual(["a.c"], self.analyzed())

    def test_other_settings_select_all(self):
        self.clone.write(".clang-tidy", "Checks: '*'\n")
        self.assertEqual(["a.c", "b.c"], self.analyzed())

    def test_a_commit_that_the_clone_lacks_selects_all(self):
        self.clone.write("tests/releases", f"0.2.0 {'1' * 7}\n")
        with contextlib.redirect_stderr(io.StringIO()) as said:
            self.assertEqual(["a.c", "b.c"], self.analyzed())
        self.assertIn("git fetch --unshallow", said.getvalue())
