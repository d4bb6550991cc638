"""A Linux world with a shell and the world's Python, and a browser at its desktop."""

import json
import unittest

from browser_clients import TEXT, Browser
from linux_world import LinuxWorld
from system_files import programs
from port_client import Run

DESKTOP_PORT = 7080
TOOLS = "cat chmod chown cp ln ls mkdir mkfifo mv rm rmdir sleep stat".split()
USERS = {"/etc/passwd": b"root:x:0:0::/root:/bin/sh\nann:x:1000:1000::/home/ann:/bin/sh\n"}
CLEAR = "import gc\nfor name in root.keys(): del root[name]\ngc.collect()"


def new_world(memory_mib=256):
    files = programs("/bin/sh", *(f"/usr/bin/{name}" for name in TOOLS))
    return LinuxWorld({**files, **USERS}, ports=(DESKTOP_PORT,), memory_mib=memory_mib)


class PythonTest(unittest.TestCase):
    """All tests of a class have one world; each finds `root` empty, and has its own session."""

    MEMORY_MIB = 256

    @classmethod
    def setUpClass(cls):
        cls.world = new_world(cls.MEMORY_MIB)
        cls.addClassCleanup(cls.world.stop)
        cls.world.bring_python()

    def setUp(self):
        self.world.value(CLEAR)
        self.addCleanup(self.world.value, "import eidolon\nif 'test' in eidolon.sessions(): "
                        "eidolon.stop('test')")

    def value(self, source):
        return self.world.value(source, "test")

    def prints(self, source, output):
        self.assertEqual(self.value(source), output)

    def raises(self, error, source):
        output, raised = self.world.exec(source, "test")
        self.assertTrue(raised and error in output, output)

    def shell(self, source):
        output, errors, status = Run(self.world, "/bin/sh", "-ec", source, folder="/").end()
        self.assertEqual(status, 0, errors)
        return output.strip()

    def link(self):
        return self.world.value("print(__import__('_browser').link())")


class Client:
    """What a page is to the desktop. `things`: items by the paths that it watches, as JSON."""

    def __init__(self, world, link):
        self.browser = Browser(world.forwards[DESKTOP_PORT])
        self.browser.redeem(link)
        self.socket = self.browser.open("/ws")
        self.things, self.revs = {}, {}

    def hear(self):
        message = json.loads(self.socket.receive()[1])
        if "id" not in message:
            items = self.things.setdefault(json.dumps(message["path"]), {})
            self.revs[json.dumps(message["path"])] = message["rev"]
            if message["all"]:
                items.clear()
            items.update(message["items"])
            for name in [name for name, item in items.items() if item is None]:
                del items[name]
        return message

    def answer(self, op, **fields):
        self.socket.send(TEXT, json.dumps({"id": 1, "op": op, **fields}).encode())
        while "id" not in (message := self.hear()):
            pass
        return message

    def value(self, op, **fields):
        answer = self.answer(op, **fields)
        assert "error" not in answer, answer
        return answer["value"]

    def watch(self, path):
        """Its items, which change while the client hears."""
        self.value("watch", path=path)
        return self.things[json.dumps(path)]

    def until(self, holds):
        while not holds():
            self.hear()

    def edit(self, path, at, remove, text):
        self.watch(path)
        return self.value("edit", path=path, rev=self.revs[json.dumps(path)], at=at, remove=remove,
                          text=text)
