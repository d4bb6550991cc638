"""Texts that several change at once: the page's code under Node.js, with the world's logic.

EIDOLON_SEEDS is the number of seeds, from EIDOLON_SEED on."""

import json
import os
import shutil
import subprocess
import unittest

from server import BUILT, PAGE
from sets import slow
from stand_in import Directory, File, World, value_of

FUZZ = ["node", os.path.join(os.path.dirname(os.path.abspath(__file__)), "merge_fuzz.js"), PAGE,
        os.path.join(BUILT, "codemirror.js.gz")]
needs_node = unittest.skipUnless(shutil.which("node"), "no Node.js here")


@slow
@needs_node
class MergeTest(unittest.TestCase):
    def merged(self, base, ours, theirs):
        return subprocess.check_output(FUZZ, input=json.dumps([base, ours, theirs]), text=True)

    def test_change_between_two_of_another_stays_in_its_line(self):
        for top in "Shopping\n", "eggs are good, get 2\n", "\n\n":
            self.assertEqual(
                self.merged("eggs 2\nmilk\n", "eggs 12\nmilk\n", top + "eggs 2\nmilk\nbread\n"),
                top + "eggs 12\nmilk\nbread\n")

    def test_changes_of_one_line_stay_at_their_words(self):
        self.assertEqual(self.merged("buy eggs 2 now", "buy eggs 12 now", "do buy eggs 2 today"),
                         "do buy eggs 12 today")

    def test_change_stays_in_place_when_every_line_of_a_long_text_changes(self):
        lines = [f"line {number} of many\n" for number in range(5000)]
        ours = "".join(lines).replace(" 2500 ", " 2500 mine ")
        self.assertEqual(self.merged("".join(lines), ours, "".join("# " + one for one in lines)),
                         ours.replace("line", "# line"))

    def test_text_that_was_typed_into_a_deleted_line_is_kept(self):
        self.assertEqual(self.merged("a\nold line\nb\n", "a\nold new line\nb\n", "a\nb\n"),
                         "a\nnew b\n")


@slow
@needs_node
class ThreeClientsTest(unittest.TestCase):
    def answer(self, client, text):
        """The world of merge_fuzz.js."""
        self.frames, root = [], self.world.root
        if client == "begin":
            for name in root.keys():
                del root[name]
            self.note = root.note = File(text)
            self.desk = self.desktop.Desktop(self.world.browser, root, Directory)
        elif client == "append":  # as a program does
            self.note.replace(len(self.note), 0, text)
            self.desk.take(0, None)
        elif client == "end":
            self.ended += 1
            others = [value for name, value in root._entries.items()
                      if value is not self.note and name != "desktop"]
            return [value_of(value) for value in [self.note, *others]]
        else:
            self.desk.take(client, text)
        return self.frames

    def test_all_end_with_every_key_whatever_they_edit_undo_disconnect_and_rename(self):
        self.world = World(lambda *frame: self.frames.append(frame) is None)
        self.desktop, self.ended = self.world.install(), 0
        seed, count = os.environ.get("EIDOLON_SEED", "1"), os.environ.get("EIDOLON_SEEDS", "40")
        with subprocess.Popen([*FUZZ, seed, count], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              encoding="utf-8") as clients:
            for line in clients.stdout:
                print(json.dumps(self.answer(*json.loads(line))), file=clients.stdin, flush=True)
        self.assertEqual((clients.returncode, self.ended), (0, int(count)))
