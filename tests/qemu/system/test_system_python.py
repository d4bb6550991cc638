"""The Python of a world with a system, on real nodes and by the command."""

import os

from browser_clients import TEXT, admitted
from lab import OK, TestCase, eidolon, wait_until
from sets import release

PROGRAM = """#!/usr/bin/env python3
import helper, sqlite3, sys
print(sqlite3.connect(":memory:").execute("select ?", [helper.WORD]).fetchone()[0], input())
print("root" in dir(__builtins__), sys.argv[1:], file=sys.stderr)
sys.exit(7)
"""
PLANT = """
import control
root.counts = []
@control.task(100)
def scan(t):
    root.counts.append(len(root.counts))
"""


@release
class SystemPython(TestCase):
    def test_prompt_programs_and_objects_go_on_when_their_node_dies(self):
        cluster = self.cluster(system="small")
        prompt = cluster.connect("session main")
        self.addCleanup(prompt.close)
        prompt.send("import eidolon, fractions; root.part = fractions.Fraction(1, 3)\n"
                    "root.a = 'b'; eidolon.commit(); print('on', eidolon.node());"
                    "print(input() * 2)\n")
        page = admitted(cluster.command("desktop")).open("/ws")
        self.addCleanup(page.close)
        page.send(TEXT, b'{"id": 1, "op": "watch", "path": []}')
        page.expect(b'"Fraction"')
        host = cluster.wait_host()
        prompt.wait_for(f"on {host}\n")
        cluster.kill(host)
        prompt.send("again\n")
        prompt.wait_for("againagain\n")
        self.assertEqual(cluster.command("ssh", "other", "--", "root.part * 3"), "Fraction(1, 1)\n")
        self.assertEqual(cluster.command("shell", "--", "cat", "/a"), "b")
        cluster.command("shell", "--", "cp", "/a", "/copy")
        page.expect(b'["copy", ["text", "b"')
        self.assertExit(cluster.try_command("exec", "eidolon.move(eidolon.node())"), OK)

        folder = self.folder()
        for name, text in ("main", PROGRAM), ("helper.py", "WORD = 'said'"):
            with open(os.path.join(folder, name), "w") as file:
                file.write(text)
        for options, has_root in ((), True), (("--alone",), False):
            result = eidolon("run", cluster.directory, *options, os.path.join(folder, "main"), "x",
                             stdin="typed\n")
            self.assertEqual((result.returncode, result.stdout, result.stderr),
                             (7, "said typed\n", f"{has_root} ['x']\n"))

    def test_plant_in_its_own_process_goes_on_when_its_node_dies(self):
        cluster = self.cluster(system="small")
        cluster.execute(PLANT, "plant")
        process = "import os; print(os.getpid())"
        self.assertNotEqual(cluster.execute(process, "plant"), cluster.execute(process, "other"))

        def count():
            return int(cluster.execute("print(len(root.counts))", "other"))
        wait_until(count, "others see what the plant assigns")
        cluster.kill(cluster.wait_host())
        before = count()
        wait_until(lambda: count() > before + 3, "the plant scans on")
        told = cluster.execute("""
import control
counts, status = list(root.counts), control.status()["scan"]
print(counts == list(range(len(counts))), status["takeovers"], status["failed"])
""", "plant")
        self.assertEqual(told, "True 1 0\n")
