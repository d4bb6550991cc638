"""A world with an account object, and processes of other users that call it."""

import textwrap
from pathlib import Path

from port_client import Run
from waiting import wait_until
from with_python import PythonTest

PYTHON = "/usr/lib/eidolon/python/bin/python3"
ANN, BOB = 1000, 1001

ACCOUNT = """
import eidolon, os, sys, threading, time
class Account:
    def __init__(self, balance=0):
        self.balance, self._pin = balance, "secret"
    def deposit(self, amount):
        if amount < 0:
            raise ValueError("negative amount")
        self.balance += amount
        return self.balance
    def echo(self, value):
        return value
    def itself(self):
        return self
    def spawn(self, count):
        return [Account() for _ in range(count)]
    def _reset(self):
        self.balance = 0
root.acct = Account()
"""

# `Raw` speaks the protocol without our client. `code` gives the error code of a proxy's call.
CLIENT = """
import eidolon, json, os, socket, sys, threading, time
from eidolon import root
os.setgid({user}); os.setuid({user})
class Raw:
    def __init__(self, path):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.connect(path)
        self.file = self.socket.makefile("rb")
    def send(self, method, *params):
        self.socket.sendall(json.dumps(
            dict(jsonrpc="2.0", id=1, method=method, params=params)).encode() + b"\\n")
        return self
    def reply(self):
        reply = json.loads(self.file.readline())
        return reply["result"] if "result" in reply else reply["error"]["code"]
    def __call__(self, method, *params):
        return self.send(method, *params).reply()
def code(function):
    try:
        return function()
    except eidolon.CallError as error:
        return error.code
    except OSError as error:
        return type(error).__name__
"""


class ObjectsTest(PythonTest):
    def setUp(self):
        super().setUp()
        self.value(ACCOUNT)

    def value(self, source):
        return super().value(textwrap.dedent(source))

    def start(self, source, user=0):
        return Run(self.world, PYTHON, "-uc", CLIENT.format(user=user) + textwrap.dedent(source))

    def finish(self, run):
        output, errors, status = run.end()
        self.assertEqual((status, errors), (0, ""), output)
        return output.strip()

    def gives(self, source, output, user=0):
        self.assertEqual(self.finish(self.start(source, user)), output)

    def until(self, condition):
        self.value(f"while not ({condition}): time.sleep(0.005)")

    def logged(self, text):
        """The node's log, once it has this text."""
        wait_until(lambda: text in Path(self.world.log_path).read_text(), f"{text} is logged")
        return Path(self.world.log_path).read_text()

    def command(self, *arguments):
        return Run(self.world, PYTHON, "-Im", "_rpc.command", *arguments)
