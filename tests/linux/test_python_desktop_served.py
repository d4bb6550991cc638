"""The desktop shows objects that other processes serve (objects/python/desktop/served.py)."""

import json

from port_client import Run
from sets import slow
from test_python_desktop import PYTHON, DesktopTest
from world import wait_until

COUNTER = """
import eidolon
class Counter:
    def __init__(self): self.count, self.log = 0, [1]
    def add(self, amount):
        self.count += amount
        return self.count
eidolon.serve('/counter', Counter())
"""
# It answers each line with the file /etc/reply, and logs what it receives.
FOREIGN = """
import os, socket
log = open('/etc/received', 'wb', buffering=0)
listener = socket.socket(socket.AF_UNIX)
listener.bind('/foreign')
listener.listen()
while True:
    connection = listener.accept()[0]
    log.write(b'connected ')
    for line in connection.makefile('rb'):
        log.write(line)
        connection.sendall(open('/etc/reply', 'rb').read())
"""


class Served(DesktopTest):
    def serve(self, source, name):
        server = Run(self.world, PYTHON, "-c", source, input=None)
        self.addCleanup(server.client.close)
        wait_until(lambda: self.value(f"{name!r} in root") == "True", "it listens")

    def open_until(self, name, words):
        self.client.watch([name])
        self.client.until(lambda: words in str(self.top.get(name)))

    def test_values_follow_calls_and_then_the_world_is_idle(self):
        self.serve(COUNTER, "counter")
        top = self.client.watch([])
        self.client.until(lambda: top["counter"] == ["object", "", 0, "Counter"])
        items = self.client.watch(["counter"])
        self.client.until(lambda: "add" in items)
        self.assertEqual(items["add"][3], "(amount)")
        self.client.value("set", path=["counter", "count"], value=5)
        self.assertEqual(self.client.value("call", path=["counter", "add"], arguments=[2]), "7")
        self.client.until(lambda: items["count"][1] == "7")
        self.assertIn("another process",
                      self.client.answer("set", path=["counter", "log", 0], value=2)["error"])
        self.settle()
        self.shell(f"{PYTHON} -c 'import eidolon; eidolon.root.counter.add(1)'")
        self.client.until(lambda: items["count"][1] == "8")
        self.value("import eidolon; root.held = [eidolon.grant(root.counter)]")
        held = self.client.watch(["held", 0])
        self.client.until(lambda: held == items)
        self.settle()

    @slow
    def test_foreign_socket_gets_nothing_until_it_is_opened_and_blocks_nothing(self):
        self.serve(FOREIGN, "foreign")
        self.top = self.client.watch([])
        self.settle()
        self.assertEqual((self.top["foreign"][3], self.shell("cat /etc/received")), ("socket", ""))
        hostile = {"class": "\ud800Big" * 99, "methods": [1, [], "m" * 999],
                   "values": {"text": "\ud800", "keys": {"k" * 40000: 1}, "many": [0] * 3000}}
        for reply, words in (("HTTP/1.1 400", "no valid reply"), ('{"result": []}', "invalid"),
                             (json.dumps({"result": hostile}), "Big")):
            self.value(f"root['/etc'].reply = {reply!r} + '\\n'")
            self.open_until("foreign", words)
        self.assertEqual(self.client.watch(["foreign"]).keys(), hostile["values"].keys())
        for name in hostile["values"]:
            self.assertEqual(self.client.watch(["foreign", name]), {})
        self.shell(": > /etc/reply")
        self.client.watch(["foreign"])
        self.assertEqual(self.client.value("read", path=["foreign", "text"])["text"], "?")
        self.settle()
        self.client.until(lambda: "No answer" in self.top["foreign"][1])
        self.assertEqual(len(self.top["foreign"]), 5, "it is marked as out of date")
        self.shell("rm /etc/reply")  # the server fails at its next request
        self.open_until("foreign", "no valid reply")
        self.open_until("foreign", "has ended")
