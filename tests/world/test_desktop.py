"""The desktop's logic as the world runs it; tests/web has its tests in full."""

import json

from world import WorldTest

# What the server for browsers offers (objects/python/desktop): one browser, and
# what it is sent in a list.
BROWSER = """
import desktop.requests, json
class Browser:
    def __init__(self): self.sent = []
    def send(self, client, text): self.sent.append(json.loads(text)); return True
    def run(self, path, session): return "main"
    def loaded(self, name): return []
    def sessions(self): return [("main", False, 1)]
    def failures(self): return []
    def resumed(self): return 0, None, "other"
browser = Browser()
desk = desktop.requests.Desktop(browser, root, Directory)
desk.take(1, "")
def ask(text):
    browser.sent.clear()
    desk.take(1, text)
    print(json.dumps(browser.sent))
"""


class DesktopTest(WorldTest):
    def setUp(self):
        super().setUp()
        output, raised = self.world.exec(BROWSER)
        self.assertFalse(raised, output)

    def ask(self, **request):
        """All that is sent because of it; the answer is the last."""
        text = json.dumps({"id": 1, **request})
        return json.loads(self.world.value(f"ask({text!r})"))

    def answer(self, **request):
        answer = self.ask(**request)[-1]
        self.assertNotIn("error", answer)
        return answer["value"]

    def test_folder_is_told_and_what_changes_in_it(self):
        self.world.exec("root.lamp = Directory(); root.lamp.on = True")
        first, _ = self.ask(op="watch", path=["lamp"])
        self.assertEqual(first["items"], [["on", ["truth", "True", 0, ""]]])
        self.world.exec("root.lamp.on = False; root.lamp.watts = 7.5")
        self.world.exec("browser.sent.clear(); desk.look()")
        told, = json.loads(self.world.value("print(json.dumps(browser.sent))"))
        self.assertEqual(sorted(told["items"]),
                         [["on", ["truth", "False", 0, ""]], ["watts", ["number", "7.5", 0, ""]]])

    def test_text_is_edited_by_bytes(self):
        self.world.exec("root.note = 'gr\\u00fcn'")
        rev = self.ask(op="watch", path=["note"])[0]["rev"]
        edit = {"op": "edit", "path": ["note"], "rev": rev}
        self.assertIn("rev", self.answer(**edit, at=5, remove=0, text="er \u2713"))
        self.assertEqual(self.world.value("root.note"), "'gr\u00fcner \u2713'")
        self.assertTrue(self.answer(**edit, at=0, remove=0, text="x")["changed"])
        self.assertEqual(self.answer(op="read", path=["note"])["text"], "gr\u00fcner \u2713")

    def test_new_text_is_empty(self):
        self.answer(op="new", path=[], kind="text", name="note")
        self.assertEqual(self.answer(op="read", path=["note"])["text"], "")

    def test_deleting_is_undone(self):
        self.world.exec("root.precious = [1, 2]")
        self.answer(op="delete", paths=[["precious"]])
        self.assertEqual(self.world.value("'precious' in root"), "False")
        self.answer(op="undo")
        self.assertEqual(self.world.value("root.precious"), "[1, 2]")

    def test_program_runs_while_a_thread_of_it_does(self):
        self.world.exec("import _thread, time\nroot['p.py'] = 'pass'\nends = False\n"
                        "def wait():\n  while not ends: time.sleep(0.01)\n")
        self.answer(op="run", path=["p.py"])
        self.assertEqual(self.ask(op="watch", path="@sessions")[0]["items"][0][1][0], False)
        self.world.exec("_thread.start_new_thread(wait, ())")
        self.answer(op="unwatch", path="@sessions")
        told = self.ask(op="watch", path="@sessions")[0]["items"]
        self.assertEqual(told, [["main", [True, ["p.py"], False]]])
        self.world.exec("ends = True")

    def test_objects_files_and_windows_are_told(self):
        self.world.exec("class Pump:\n  def __init__(self): self.speed = 3\n"
                        "  def stop(self): pass\nroot.pump = Pump()")
        items = dict(self.ask(op="watch", path=["pump"])[0]["items"])
        self.assertEqual(items["speed"][:2], ["number", "3"])
        self.assertEqual(items["stop"][0], "code")
        file = {"path": [], "name": "a.txt", "upload": 1, "data": "aGk=", "last": True}
        self.assertEqual(self.answer(op="upload", **file), "a.txt")
        self.assertEqual(self.world.value("root['a.txt']"), "'hi'")
        self.assertEqual(self.answer(op="window", value={"kind": "folder"}), "w1")
        self.assertEqual(self.world.value("root.desktop.windows"), "{'w1': {'kind': 'folder'}}")
        self.answer(op="watch", path="@cluster")
