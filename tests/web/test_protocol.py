"""What browsers may ask, and what they are told: the desktop's logic without any browser."""

import json
import queue
import threading
import unittest

from stand_in import Directory, World

DEADLINE_S = 30


class Client:
    """A browser, as the logic sees it."""

    def __init__(self, desk, number):
        self.desk, self.number, self.takes = desk, number, True
        self.frames, self.pushed, self.last = queue.Queue(), [], 0
        desk.clients[number] = self
        desk.world.browser.bring(number, "")

    def ask(self, op, **fields):
        """The answer; what was pushed before it is kept."""
        self.last += 1
        request = json.dumps({"id": self.last, "op": op, **fields})
        self.desk.world.browser.bring(self.number, request)
        while True:
            message = self.frames.get(timeout=DEADLINE_S)
            if message.get("id") == self.last:
                return message
            self.pushed.append(message)

    def value(self, op, **fields):
        answer = self.ask(op, **fields)
        assert "error" not in answer, answer
        return answer["value"]

    def error(self, op, **fields):
        return self.ask(op, **fields)["error"]

    def push(self):
        return self.pushed.pop(0) if self.pushed else self.frames.get(timeout=DEADLINE_S)

    def watch(self, path):
        """What is there now: its last frame, and all its items."""
        self.value("watch", path=path)
        items = {}
        while True:
            message = self.push()
            items.update(message["items"])
            if not message["more"]:
                return message, items


class DeskTest(unittest.TestCase):
    def setUp(self):
        self.clients = {}
        self.world = World(self.deliver)
        self.root = self.world.root
        desktop = self.world.install()
        arguments = (self.world.browser, self.root, Directory)
        threading.Thread(target=desktop.serve, args=arguments, daemon=True).start()
        self.client, self.other = Client(self, 1), Client(self, 2)

    def deliver(self, number, text):
        self.assertLessEqual(len(text.encode()), 32768)
        client = self.clients[number]
        if client.takes:
            client.frames.put(json.loads(text))
        return client.takes


class TextTest(DeskTest):
    def test_edit_is_told_to_others_as_it_was_made(self):
        self.root.note = "h\u00e4llo"
        rev = self.client.watch(["note"])[0]["rev"]
        self.other.watch(["note"])
        new = self.client.value("edit", path=["note"], rev=rev, at=3, remove=3, text="nde")
        self.assertEqual(self.root.note, "h\u00e4nde")
        push = self.other.push()
        self.assertEqual((push["edit"], push["was"], push["rev"]), ([3, 3, "nde"], rev, new["rev"]))

    def test_edit_of_another_text_is_refused_and_changes_nothing(self):
        self.root.note = "a"
        rev = self.client.watch(["note"])[0]["rev"]
        self.root.note = "b"
        edit = {"path": ["note"], "rev": rev, "at": 0, "remove": 1, "text": "c"}
        self.assertTrue(self.client.value("edit", **edit)["changed"])
        self.assertEqual(self.root.note, "b")

    def test_edit_amid_a_letter_is_refused(self):
        self.root.note = "\u00e4"
        rev = self.client.watch(["note"])[0]["rev"]
        edit = {"path": ["note"], "rev": rev, "at": 1, "remove": 1, "text": ""}
        self.assertIn("offset", self.client.error("edit", **edit))
        self.assertEqual(self.root.note, "\u00e4")

    def test_large_text_is_read_in_pieces(self):
        self.root.note = "\u20ac\x01\"" * 20000
        text, at, size = "", 0, 1
        while at < size:
            piece = self.client.value("read", path=["note"], **{"from": at})
            text, at, size = text + piece["text"], piece["next"], piece["size"]
        self.assertEqual(text, self.root.note)

    def test_file_arrives_whole_or_not_at_all(self):
        file = {"path": [], "name": "a.bin", "upload": 5}
        self.assertIsNone(self.client.value("upload", **file, data="AAEC", last=False))
        self.assertNotIn("a.bin", self.root)
        self.assertEqual(self.client.value("upload", **file, data="Aw==", last=True), "a.bin")
        self.assertEqual(self.root["a.bin"], b"\0\1\2\3")


class ThingsTest(DeskTest):
    def test_all_steps_are_taken_back(self):
        self.root.box, self.root.a = Directory(), 1
        self.client.value("move", path=["a"], to=["box"])
        self.client.value("move", path=["box", "a"], to=["box"], name="b")
        self.client.value("copy", path=["box"], to=[])
        self.client.value("delete", paths=[["box"], ["box 2"]])
        self.assertEqual(self.root.keys(), ["desktop"] if "desktop" in self.root else [])
        for _ in range(4):
            self.client.value("undo")
        self.assertEqual((self.root.a, len(self.root.box), "box 2" in self.root), (1, 0, False))
        self.assertIn("nothing", self.client.error("undo"))

    def test_windows_and_places_follow_a_thing_that_is_renamed_and_back(self):
        self.root.box = Directory()
        self.root.box.a = 1
        name = self.client.value("window", window=None, value={"kind": "x", "path": ["box", "a"]})
        self.client.value("place", places={"box": [3, 1]})
        for path, does in ((["tin", "a"], {"op": "move", "path": ["box"], "to": [], "name": "tin"}),
                           (["box", "a"], {"op": "undo"})):
            self.client.value(**does)
            self.assertEqual(self.root.desktop.windows[name]["path"], path)
            self.assertEqual(self.root.desktop.places, {path[0]: [3, 1]})

    def test_undo_leaves_what_has_changed_since(self):
        self.root.a = 1
        self.client.value("set", path=["a"], value=2)
        self.root.a = 3
        self.assertIn("changed since", self.client.error("undo"))
        self.assertEqual(self.root.a, 3)

    def test_names_are_never_taken_twice(self):
        self.root["a.txt"], self.root.b = "mine", 1
        self.assertEqual(self.client.value("new", path=[], kind="text", name="a.txt"), "a 2.txt")
        self.assertIn("already", self.client.error("move", path=["b"], to=[], name="a.txt"))
        self.assertEqual(self.root["a.txt"], "mine")

    def test_folder_never_goes_into_itself(self):
        self.root.a = Directory()
        self.root.a.b = Directory()
        self.assertIn("itself", self.client.error("move", path=["a"], to=["a", "b"]))

    def test_value_keeps_its_kind(self):
        self.root.warm = 20.5
        self.client.value("set", path=["warm"], value=21)
        self.assertEqual(repr(self.root.warm), "21.0")

    def test_method_that_waits_holds_up_nobody(self):
        release = threading.Event()
        self.root.wait = lambda: release.wait(DEADLINE_S)
        request = {"id": 900, "op": "call", "path": ["wait"], "arguments": []}
        self.world.browser.bring(1, json.dumps(request))
        self.assertIn("release", self.client.value("hello"))
        release.set()
        self.assertEqual(self.client.push(), {"id": 900, "value": "true"})

    def test_thing_that_raises_when_it_is_shown_hides_no_other(self):
        class Broken:
            @property
            def part(self):
                raise ValueError

            def __repr__(self):
                raise KeyError

        self.root.broken, self.root.whole = Broken(), 1
        items = self.client.watch([])[1]
        self.assertEqual([items["broken"][1], items["whole"][1]], ["<KeyError>", "1"])
        self.client.watch(["broken"])


class WatchingTest(DeskTest):
    def test_thousand_things_come_in_frames_and_changes_alone(self):
        for number in range(1000):
            self.root[f"thing {number}"] = number
        items = self.client.watch([])[1]
        self.assertEqual(len(items), 1000)
        self.root["thing 7"] = "x"
        self.world.browser.poke()
        self.assertEqual(self.client.push()["items"], [["thing 7", ["text", "x", 1, ""]]])

    def test_who_takes_nothing_is_told_later_what_is_true_then(self):
        self.root.beats = 0
        self.client.watch(["beats"])
        self.other.watch(["beats"])
        self.other.takes = False
        for beats in (1, 2, 3):
            self.root.beats = beats
            self.world.browser.poke()
            self.assertEqual(self.client.push()["head"][1], str(beats))
        self.other.takes = True
        self.world.browser.bring(2, True)
        self.assertEqual(self.other.push()["head"][1], "3")
        self.assertTrue(self.other.frames.empty())

    def test_answer_that_was_not_taken_comes_later(self):
        self.client.takes = False
        self.world.browser.bring(1, '{"id": 77, "op": "hello"}')
        self.other.value("hello")
        self.client.takes = True
        self.world.browser.bring(1, True)
        self.assertEqual(self.client.push()["id"], 77)

    def test_idle_world_is_not_looked_at(self):
        self.root.a = 1
        self.client.watch([])
        looks = self.world.browser.looks
        self.assertFalse(self.client.frames.qsize())
        threading.Event().wait(0.7)  # more than three pauses
        self.assertEqual((self.world.browser.looks, self.client.frames.qsize()), (looks, 0))

    def test_windows_that_a_program_spoiled_are_mended(self):
        name = self.client.value("window", window=None, value={"kind": "folder", "path": []})
        self.root.desktop.windows["bad"] = 5
        self.assertEqual(list(self.client.watch("@windows")[1]), [name])
        self.root.desktop = "gone"
        self.assertEqual(self.client.value("window", window=None, value={"kind": "keys"}), "w1")

    def test_requests_that_are_none_are_refused_and_change_nothing(self):
        self.root.a = 1
        for fields in ({"op": "set", "path": "a"}, {"op": "set", "path": [], "value": 1},
                       {"op": "no"}, {"op": ""},
                       {"op": "delete", "paths": [[]]}, {"op": "delete", "paths": None},
                       {"op": "move", "path": [], "to": []}, {"op": "new", "path": [], "kind": "x"},
                       {"op": "window", "window": "w9", "value": {}}, {"op": "upload", "path": []},
                       {"op": "watch", "path": "@nothing"}, {"op": "watch", "path": [[1]]},
                       {"op": "place", "places": 5}, {"op": "read", "path": ["a"], "from": -1},
                       {"op": "call", "path": ["a"]}, {"op": "_request"}):
            with self.subTest(fields):
                self.assertTrue(self.client.error(**fields))
        for text in ("", "no JSON", "[]", "5", '{"id": 5}'):
            if text:
                self.world.browser.bring(1, text)
                self.assertIn("error", self.client.push())
        self.assertEqual(self.root.a, 1)


class ClusterTest(DeskTest):
    def test_death_of_a_node_is_told_with_its_pause(self):
        self.client.watch("@cluster")
        self.world.kill_host(140)
        event = dict(self.client.push()["items"])["events"][-1]
        self.assertEqual([event[key] for key in ("from", "to", "ms", "asked")], [1, 2, 140, False])

    def test_move_is_told_as_one_that_was_asked_for(self):
        self.client.watch("@cluster")
        self.client.value("node", node=3)
        items = dict(self.client.push()["items"])
        self.assertTrue(items["node"] == 3 and items["events"][-1]["asked"])

    def test_program_runs_and_is_stopped(self):
        self.root["p.py"] = "root.runs = True\nwhile root.runs: pass\n"
        self.client.watch("@sessions")
        session = self.client.value("run", path=["p.py"])
        self.assertEqual(dict(self.client.push()["items"])[session], [True, ["p.py"], False])
        self.client.value("stop", session=session)
        self.assertEqual(dict(self.client.push()["items"])[session], [False, ["p.py"], False])
