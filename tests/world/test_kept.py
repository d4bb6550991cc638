"""Texts as folders keep them, changed in the middle (the module `_kept`)."""

import os
import random

from world import WorldTest

# A file and a plain model of it, changed alike. Pieces are cut everywhere, also amid letters.
FUZZ = """
from _kept import file, held
import random
def fuzz(seed, rounds, text):
    random.seed(seed)
    model, copies = b"", []
    for number in range(rounds):
        at = random.randrange(len(model) + 1)
        remove = random.choice((0, 0, 1, 7, 300, 5000)) % (len(model) - at + 1)
        data = random.choice((b"", b"x", b"gr\\xc3\\xbcn", b"0123456789" * random.randrange(300)))
        text.replace(at, remove, data)
        model = model[:at] + data + model[at + remove:]
        at = random.randrange(len(model) + 1)
        assert len(text) == len(model), (number, len(text), len(model))
        assert text.read(at, 3000) == model[at:at + 3000], number
        if number % 16 == 0:
            assert text == file(model) and not text == file(model + b"."), number
            copies.append((text.copy(), model))
        if number % 40 == 0:
            value = text.value()
            assert (value.encode() if type(value) is str else value) == model, number
    for copy, was in copies:
        assert copy.read(0, len(was) + 1) == was
"""


class KeptTest(WorldTest):
    def test_any_changes_leave_what_a_plain_text_would_have(self):
        seed = int(os.environ.get("SEED", random.randrange(1 << 30)))
        self.assertEqual(self.world.exec(FUZZ), ("", False))
        self.world.exec("root.text = file('')")
        for text in "file('')", "held(root, 'text')":
            self.assertEqual(self.world.exec(f"fuzz({seed}, 800, {text})"), ("", False),
                             f"SEED={seed}")

    def test_text_stays_one_when_letters_are_cut_by_pieces(self):
        self.world.exec("from _kept import file\n"
                        "t = file(('\\u20ac' * 3000).encode()); t.judge()\n"
                        "t.replace(4500, 0, '\\u20ac'.encode())")
        self.assertEqual(self.world.value("t.is_text(), len(t.value())"), "(True, 3001)")
        self.world.exec("t.replace(4501, 0, b'x')")
        self.assertEqual(self.world.value("t.is_text(), type(t.value())"),
                         "(False, <class 'bytes'>)")

    def test_change_at_the_end_of_a_long_text_and_one_that_keeps_its_length_write_little(self):
        self.new_world(carriers=0)
        self.run_source("import _kept\n"
                        "root.book = _kept.file('A line of a long book.\\n' * 200000)\n"
                        "book = _kept.held(root, 'book')\nbook.replace(0, 1, 'x')")
        self.world.command("watch")
        self.run_source("book.replace(2000000, 1, 'y'); book.replace(4599999, 0, 'yz')")
        self.assertLess(self.world.stats()["pages_written"], 700)  # of 1,120; any program has 400
        self.assertEqual(self.world.value("len(book), book.read(4599998, 9)"),
                         "(4600002, b'.yz\\n')")

    def test_place_that_is_not_there_is_refused(self):
        self.world.exec("from _kept import file\nt = file('abc')")
        for places in ("4, 0", "2, 2", "-1, 0"):
            self.assertIn("ValueError", self.world.exec(f"t.replace({places}, 'x')")[0])
        self.assertEqual(self.world.value("t.value()"), "'abc'")
