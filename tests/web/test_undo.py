"""Undo of actions on files and objects, when two people work; and limits of names and downloads."""

import json

from stand_in import Directory, File
from test_protocol import Client, DeskTest


class UndoTest(DeskTest):
    def upload(self, client, name, path=(), **fields):
        return client.value("upload", path=path, name=name, upload=1, data="aGk=", last=True,
                            **fields)

    def names(self):
        return [name for name in self.root.keys() if name != "desktop"]

    def test_undo_takes_back_the_own_action_and_not_a_later_one_of_another(self):
        self.root.mine = "text"
        self.client.value("delete", paths=[["mine"]])
        self.upload(self.other, "theirs")
        self.assertEqual(self.client.value("undo"), "deletion of mine")
        self.assertIn("nothing to undo", self.client.error("undo"))
        self.assertEqual(self.names(), ["mine", "theirs"])

    def test_page_keeps_its_actions_across_connections(self):
        self.client.value("page", page="tab")
        self.upload(self.client, "a")
        self.world.browser.bring(1, None)
        again = Client(self, 3)
        again.value("page", page="tab")
        self.assertEqual(again.watch("@undo")[1], {"tab": "upload of a"})
        again.value("undo")
        self.assertEqual(self.names(), [])

    def test_named_action_is_undone_whole_and_a_later_one_stays(self):
        self.root.box, self.root.a, self.root.b, self.root.c = Directory(), 1, 2, 3
        for name in "abc":
            self.client.value("move", path=[name], to=["box"], action="drag")
        self.upload(self.client, "later")
        self.assertEqual(self.client.value("undo", action="drag"), "move of 3 items")
        self.assertEqual((self.names(), len(self.root.box)), (["a", "b", "box", "c", "later"], 0))

    def test_action_that_cannot_be_undone_whole_stays_whole(self):
        self.root.box, self.root.a, self.root.b = Directory(), 1, 2
        for name in "ab":
            self.client.value("move", path=[name], to=["box"], action="drag")
        self.upload(self.other, "a")
        self.assertIn("a already exists", self.client.error("undo"))
        self.assertEqual(self.root.box.keys(), ["a", "b"])

    def test_deleted_file_returns_beside_one_that_took_its_name(self):
        self.root.a = "mine"
        self.client.value("delete", paths=[["a"]])
        self.upload(self.other, "a")
        self.assertEqual(self.client.value("undo"), "deletion of a, as a 2")
        self.assertEqual((self.root.a, self.root["a 2"]), ("hi", "mine"))

    def test_deleted_file_returns_to_its_renamed_directory_or_else_to_the_desktop(self):
        self.root.box = Directory()
        self.root.box.a, self.root.box.b = 1, 2
        for name in "ab":
            self.client.value("delete", paths=[["box", name]])
        self.other.value("move", path=["box"], to=[], name="tin")
        self.client.value("undo")
        self.assertEqual(self.root.tin.b, 2)
        self.other.value("delete", paths=[["tin"]])
        self.client.value("undo")
        self.assertEqual(self.root.a, 1)

    def test_move_out_of_a_directory_that_is_deleted_since_is_not_undone(self):
        self.root.box = Directory()
        self.root.box.a = 1
        self.client.value("move", path=["box", "a"], to=[])
        self.other.value("delete", paths=[["box"]])
        self.assertIn("box no longer exists", self.client.error("undo"))
        self.assertEqual(self.root.a, 1)

    def test_new_or_copied_directory_stays_if_another_has_put_something_into_it(self):
        self.client.value("new", path=[], kind="folder", name="box")
        self.client.value("new", path=["box"], kind="folder", name="inner")
        self.client.value("copy", path=["box"], to=[])
        for box in "box 2", "box":
            self.upload(self.other, "theirs", [box, "inner"])
            self.assertIn("inner has changed since", self.client.error("undo"))
            self.assertEqual(self.root[box].inner.theirs, "hi")

    def test_rename_is_undone_with_what_was_typed_since(self):
        note = self.root.a = File("one")
        self.client.value("move", path=["a"], to=[], name="b")
        note.replace(3, 0, " two")
        self.client.value("undo")
        self.assertEqual((self.names(), self.root.a), (["a"], "one two"))


class RenameTest(DeskTest):
    def test_running_program_is_known_by_its_new_name(self):
        self.root["p.py"] = "pass"
        session = self.client.value("run", path=["p.py"])
        self.client.value("move", path=["p.py"], to=[], name="q.py")
        self.assertEqual(self.client.watch("@sessions")[1][session][1], ["q.py"])


class LimitsTest(DeskTest):
    def test_name_that_no_file_can_have_is_refused(self):
        self.assertIn("255 bytes", self.client.error("new", path=[], kind="text", name="€" * 100))
        for _ in range(2):
            name = self.client.value("new", path=[], kind="text", name="€" * 85)
            self.assertLessEqual(len(name.encode()), 255)

    def test_cancelled_upload_leaves_no_pieces(self):
        file = {"path": [], "name": "a", "upload": 1, "data": "aGk="}
        self.client.value("upload", **file, last=False)
        self.client.value("cancel", upload=1)
        self.client.value("upload", **file, last=True)
        self.assertEqual(self.root.a, "hi")

    def test_large_dict_is_downloaded_as_it_was_at_the_start(self):
        table = {f"key {number}": number for number in range(6000)}
        self.root.table = dict(table)
        text, piece = "", {"next": 0, "size": 1}
        while piece["next"] < piece["size"]:
            piece = self.client.value("read", path=["table"], editor="d", **{"from": piece["next"]})
            text += piece["text"]
            self.root.table.popitem()
        self.assertEqual(json.loads(text), table)
