"""What a session runs, said and ended by, from the host; and a terminal at it."""

import fcntl
import json
import os
import struct
import subprocess
import termios

from compat import StoredCluster, needs_compat
from lab import EIDOLON, FAILED, NOT_FOUND, OK, USAGE, TestCase, wait_until
from scenario import Scenario
from sets import release
from test_lab import Terminal

SERVER = """
import socket, sys, threading, time
print("\\x1b]0;title\\x07\\x1b[31mserving\\x1b[0m", sys.argv[1])
def fail():
    raise ValueError("told by a thread")
thread = threading.Thread(target=fail)
thread.start()
thread.join()
time.sleep(1)
print("printed later")
socket.socket().recv(1)
"""


class Helpers(Scenario):
    def sessions(self):
        listed = json.loads(self.cluster.command("session", "list", "-o", "json"))
        self.assertEqual(listed["schema"], 1)
        return {session["name"]: session for session in listed["sessions"]}

    def leave_running(self, name, source, *arguments):
        """Run it until it has printed something, then its client is killed."""
        path = os.path.join(self.cluster.parent, self.id(), name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w") as file:
            file.write(source)
        command = [EIDOLON, "run", self.cluster.directory, path, *arguments]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as process:
            self.assertTrue(process.stdout.readline())
            process.kill()


@release
class Failover(Helpers):
    def test_what_a_program_left_is_there_after_its_node_died(self):
        self.leave_running("server.py", SERVER, "8001")
        host = self.cluster.wait_host()
        self.cluster.kill(host)
        self.cluster.wait_host(other_than=host)
        wait_until(lambda: self.sessions()["server"]["runs"] is None, "the program has ended")
        found = self.sessions()["server"]
        self.assertEqual((found["threads"], found["viewers"]), (0, 0))
        self.assertIn("OSError", found["exception"]["text"])
        shown = self.cluster.command("session", "show", "server")
        self.assertIn("\n  serving 8001\n", shown)
        self.assertIn("\n  printed later\n", shown)
        told = r"exception of thread \d+, 20\d\d-.*\n(  .*\n)+  ValueError: told by"
        self.assertRegex(shown, told)
        self.assertRegex(shown, r'server.py", line \d+, in <module>\n.*recv\(1\)\n[ ~^\n]+OSError')
        self.assertTrue(all(character.isprintable() for character in shown.replace("\n", "")))
        self.cluster.command("session", "end", "server")
        self.assertEqual(list(self.sessions()), ["main"])


@release
class Sessions(Helpers):
    OPTIONS = {"nodes": 1}

    def test_table_says_what_runs(self):
        self.leave_running("wait.py", "import time; print('up'); time.sleep(10**6)", "one", "two")
        table = self.cluster.command("session", "list")
        self.assertRegex(table, r"\nwait +runs wait.py one two +20\d\d-\S+ \S+ +0 +0  -\n")
        self.cluster.command("session", "end", "wait")

    def test_bad_use_is_explained(self):
        for arguments in ([], ["list"], ["list", "-o", "xml"], ["show"], ["show", "a/b"], ["name"]):
            action, *rest = arguments or [""]
            result = self.cluster.try_command("session", action, *rest)
            expected = OK if arguments == ["list"] else USAGE
            self.assertEqual(result.returncode, expected, result.stderr)
        for action in ("show", "end"):
            result = self.cluster.try_command("session", action, "nobody")
            self.assertEqual(result.returncode, NOT_FOUND)
            self.assertIn("session list", result.stderr)

    def test_exec_of_a_file_says_how_it_is_run(self):
        path = os.path.join(self.cluster.parent, "plain.py")
        with open(path, "w") as file:
            file.write("print('up')")
        result = self.cluster.try_command("exec", path)
        self.assertEqual(result.returncode, FAILED)
        self.assertIn(f"eidolon run {self.cluster.directory} {path}", result.stderr)

    def test_a_window_that_changes_its_size(self):
        terminal = Terminal(self, EIDOLON, "attach", self.cluster.directory, "--session", "window")

        def resize(columns, rows):
            size = struct.pack("HHHH", rows, columns, 0, 0)
            fcntl.ioctl(terminal.descriptor, termios.TIOCSWINSZ, size)

        terminal.wait_for(b">>> ")
        terminal.type(b"import eidolon\r")
        for columns, rows in ((100, 30), (60, 20), (132, 50)):
            resize(columns, rows)
            wait_until(
                lambda: self.cluster.evaluate("__import__('eidolon').size()", "window")
                == [columns, rows],
                f"the session has {columns} columns and {rows} rows",
            )
        terminal.type(b"eidolon.size()\r")
        terminal.wait_for(b"(132, 50)")
        terminal.type(b"\x1d")
        self.assertEqual(terminal.wait(), OK)
        self.cluster.command("session", "end", "window")

    def test_a_viewer_of_a_session_that_is_ended_is_told(self):
        terminal = Terminal(self, EIDOLON, "attach", self.cluster.directory, "--session", "viewed")
        terminal.wait_for(b">>> ")
        self.assertEqual(self.sessions()["viewed"]["viewers"], 1)
        self.cluster.command("session", "end", "viewed")
        terminal.wait_for(b"session viewed ended")
        self.assertEqual(terminal.wait(), OK)


@release
class OlderWorld(TestCase):
    @needs_compat
    def test_a_world_of_an_older_release_says_that_it_does_not_tell(self):
        with StoredCluster("one", 1) as cluster:
            cluster.start()
            for arguments in (["list"], ["show", "main"], ["end", "main"]):
                result = cluster.try_command("session", *arguments)
                self.assertExit(result, FAILED, "older release", "exec")
