"""Standard input of `exec`, `run` and `ssh`, as of any command behind a pipe."""

import json
import os
import re
import subprocess

import lab
from scenario import Scenario
from sets import release
from test_lab import Terminal

LINES = "one\ntwo\n"
LONG_NAME = "a-session.whose_name-is-32-long."


@release
class CommandInput(Scenario):
    OPTIONS = {"nodes": 1}

    def shell(self, script, given=LINES):
        """Output of a script in which $C is the cluster and `eidolon` the command."""
        names = {"C": self.cluster.directory, "E": lab.EIDOLON, "T": self.cluster.parent}
        done = subprocess.run(
            ["bash", "-c", 'eidolon() { "$E" "$@"; }\n' + script],
            input=given,
            capture_output=True,
            text=True,
            timeout=lab.DEADLINE_S,
            env={**os.environ, **names},
        )
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def file(self, name, source):
        path = os.path.join(self.cluster.parent, self.id(), name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w") as file:
            file.write(source)
        return path

    def test_what_is_piped_into_a_command_is_its_programs_input(self):
        configuration = os.path.join(self.cluster.parent, "ssh.config")
        with open(configuration, "w") as file:
            file.write(self.cluster.command("ssh", "main", "--config"))
        sources = {
            "import sys; print(len(sys.stdin.read()))": "8\n",
            "import sys; print(sys.stdin.readline().strip())": "one\n",
            "print(input())": "one\n",
        }
        for number, (source, output) in enumerate(sources.items()):
            path = self.file(f"piped{number}.py", source)
            self.assertEqual(self.shell(f"ssh -F {configuration} eidolon '{source}'"), output)
            self.assertEqual(self.shell(f"eidolon exec $C '{source}'"), output)
            self.assertEqual(self.shell(f"eidolon run $C {path}"), output)

    def test_program_that_does_not_read_leaves_a_script_its_input(self):
        script = 'while read -r line; do eidolon exec $C "print(\'$line\')"; done'
        self.assertEqual(self.shell(script), LINES)

    def test_program_without_input_finds_its_end(self):
        source = "import sys; print(repr(sys.stdin.read()))"
        for script in (
            f"eidolon exec $C '{source}' </dev/null",
            f"eidolon exec $C '{source}' <&-",
            f"echo '{source}' | eidolon exec $C -",
        ):
            self.assertEqual(self.shell(script), "''\n")

    def test_much_input_comes_whole(self):
        data = "".join(f"{number}\n" for number in range(50000))
        source = "import sys; print(sum(int(line) for line in sys.stdin))"
        output = self.shell(f"eidolon exec $C '{source}'", data)
        self.assertEqual(output, f"{sum(range(50000))}\n")

    def test_terminal_is_asked_when_the_program_asks(self):
        source = "print('hello', input('who? '))"
        terminal = Terminal(self, lab.EIDOLON, "exec", self.cluster.directory, source)
        terminal.wait_for(b"who? ")
        terminal.type(b"world\n")
        terminal.wait_for(b"hello world")
        self.assertEqual(terminal.wait(), 0)

    def test_interrupt_ends_a_program_that_waits_for_input(self):
        terminal = Terminal(self, lab.EIDOLON, "exec", self.cluster.directory, "input('who? ')")
        terminal.wait_for(b"who? ")
        terminal.type(b"\x03")
        terminal.wait_for(b"KeyboardInterrupt")
        self.assertEqual(terminal.wait(), 1)

    def test_names_of_sessions_are_shown_whole(self):
        self.cluster.execute("x = 1", LONG_NAME)
        table = self.cluster.command("session", "list")
        self.assertRegex(table, rf"\n{re.escape(LONG_NAME)}  at its prompt ")
        self.assertEqual(len({line.index("  20") for line in table.splitlines()[1:]}), 1)
        listed = json.loads(self.cluster.command("session", "list", "-o", "json"))
        self.assertIn(LONG_NAME, [session["name"] for session in listed["sessions"]])
