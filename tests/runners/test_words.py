"""The check of retired words, on a small repository."""

import unittest

from scratch_clone import ScratchClone

OLD = "int gizmo_count;\n/* One gizmo. */\n"


class WordsTest(unittest.TestCase):
    def setUp(self):
        self.clone = ScratchClone(self)
        self.clone.write("tests/lint/words", "gizmos?: device\nlook up: check\nkept: --gizmo\n")
        self.clone.write("tests/lint/before", "exempt.c\n")
        self.clone.write("exempt.c", "void gizmo_open(void);\n")
        self.clone.write("old.c", OLD)
        self.clone.git("add", "--all")
        self.clone.git("commit", "--amend", "--no-edit")

    def assert_found(self, *places):
        status, output = self.clone.run("tests/lint/words.py")
        found = [line.partition(": ")[0] for line in output.splitlines()[:-1]]
        self.assertEqual((status, found), (int(bool(places)), list(places)), output)

    def test_added_words_are_found_in_prose_and_identifiers_also_after_a_commit(self):
        self.clone.write("old.c", OLD + "Gizmos\nGIZMO_MAX\nnewGizmo\nlook_up_now\ngizmodo\n")
        for _ in range(2):
            self.assert_found("old.c:3", "old.c:4", "old.c:5", "old.c:6")
            self.clone.commit()

    def test_a_new_file_is_checked_with_its_name(self):
        self.clone.write("gizmo.md", "\nA gizmo.\n")
        self.assert_found("gizmo.md", "gizmo.md:2")

    def test_edited_and_moved_lines_keep_their_words(self):
        self.clone.write("old.c", "long gizmo_count;\n")
        self.clone.write("new.c", "    /* One gizmo. */\n")
        self.assert_found()

    def test_released_quoted_and_exempt_names_are_allowed(self):
        self.clone.write("new.c", "--gizmo\n`a gizmo`\ngizmo_open();\n")
        self.clone.write("exempt.c", "void gizmo_open(void);\n/* Another gizmo. */\n")
        self.assert_found()
