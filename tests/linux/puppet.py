"""A world in which Debian's Python does what a test says, line by line."""

import ast

import system_files
from linux_world import LinuxWorld

SOURCE = b"""\
import errno, os, select, struct, sys
from socket import *
print("ready", flush=True)
for line in sys.stdin:
    *before, last = eval(line).strip().split("\\n")
    try:
        exec("\\n".join(before))
        try:
            code = compile(last, "last", "eval")
        except SyntaxError:
            code = compile(last, "last", "exec")
        said = eval(code)
    except OSError as error:
        said = errno.errorcode.get(error.errno, repr(error))
    print(repr(said), flush=True)
"""


class PuppetWorld(LinuxWorld):
    def __init__(self, files=(), **more):
        python = system_files.python("errno", "select", "socket", "struct", "encodings.idna")
        super().__init__({**python, "/tests/puppet.py": SOURCE, **dict(files)}, **more)
        self.puppet = self.start(f"{system_files.PYTHON} /tests/puppet.py")
        self.puppet.expect("ready\n")

    def do(self, source):
        """The value of the last line, or the name of the error that a call has returned."""
        self.puppet.send(repr(source) + "\n")
        said = self.puppet.expect("(.*?)\n").group(1).decode()
        if said.startswith("Traceback"):
            raise AssertionError(self.puppet.read_to_end().decode())
        return ast.literal_eval(said)

    def stop(self):
        self.puppet.close()
        super().stop()
