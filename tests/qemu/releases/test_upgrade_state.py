"""`upgrade` converts the state of a running world of 81bb865 (objects/core/state.h)."""

import json
import os
import subprocess

import compat
from lab import TestCase
from sets import release

ECHO = """import socket, threading, time
server = socket.create_server(("", 8000))
client = socket.create_connection(("127.0.0.1", 8000))
print("up", flush=True)
def read_clock():  # while the vDSO is replaced
    while time.monotonic() > 0:
        pass
threading.Thread(target=read_clock).start()
connection, _ = server.accept()
outside, _ = server.accept()
while data := outside.recv(100):  # through the connection from before the upgrade
    client.sendall(data)
    outside.sendall(connection.recv(len(data), socket.MSG_WAITALL))
"""


@release
@compat.needs_compat
class UpgradeState(TestCase):
    def old_cluster(self):
        return compat.released_cluster(self, "--nodes", 1)

    def sessions(self, cluster):
        listed = json.loads(cluster.command("session", "list", "-o", "json"))["sessions"]
        return {session["name"]: session for session in listed}

    def test_threads_are_converted_and_a_connection_stays_open(self):
        cluster = self.old_cluster()
        program = os.path.join(self.folder(), "echo.py")
        with open(program, "w") as file:
            file.write(ECHO)
        with subprocess.Popen([cluster.old_command, "run", cluster.directory, program],
                              stdout=subprocess.PIPE) as client:
            self.assertEqual(client.stdout.readline(), b"up\n")
            client.kill()
        before = self.sessions(cluster.old)["echo"]
        self.assertIn("echo.py", before["runs"])

        self.assertEqual(cluster.status()["worlds"][0]["isolation"], "none")
        cluster.command("upgrade", timeout_s=600)
        self.assertEqual(cluster.status()["worlds"][0]["isolation"], "on")
        stray = "import ctypes; ctypes.string_at(0x10400000, 1)"
        self.assertExit(cluster.try_command("shell", "--", "python3", "-c", stray), 139)
        self.assertIn("live update complete", cluster.log(1))
        # What a session runs, and since when, are members of struct thread that have moved.
        self.assertEqual(self.sessions(cluster)["echo"], before)
        connection = self.connect(cluster.forward(8000))
        connection.send("after\n")
        connection.wait_for("after\n")
        # More than a window passes through the converted connection.
        for _ in range(4):
            data = os.urandom(20000)
            connection.send(data)
            self.assertEqual(connection.read_exactly(len(data)), data)
