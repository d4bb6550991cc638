"""Programs of more than one file: what `put`, `get` and `run` bring in and out of a cluster."""

import os
import signal
import subprocess

from compat import RELEASE_0_2, StoredCluster, needs_compat
from lab import EIDOLON, FAILED, OK, ROOT, USAGE, Connection, TestCase, eidolon
from processes import read_line
from scenario import Scenario
from sets import release

MIB = 1 << 20
PROGRAMS = os.path.join(ROOT, "tests", "programs")


def tree_of(folder):
    """All files below `folder`, by their paths in it, and all folders, as None."""
    found = {}
    for path, folders, names in os.walk(folder):
        for name in folders:
            found[os.path.relpath(os.path.join(path, name), folder)] = None
        for name in names:
            with open(os.path.join(path, name), "rb") as file:
                found[os.path.relpath(os.path.join(path, name), folder)] = file.read()
    return found


class Helpers(Scenario):
    def folder(self, files=()):
        path = os.path.join(self.cluster.parent, self.id())
        os.makedirs(path)
        for name, data in dict(files).items():
            os.makedirs(os.path.dirname(os.path.join(path, name)), exist_ok=True)
            with open(os.path.join(path, name), "wb") as file:
                file.write(data)
        return path

    def start(self, *arguments):
        process = subprocess.Popen(
            [EIDOLON, "run", self.cluster.directory, *arguments],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )
        self.addCleanup(process.stderr.close)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process


@release
class Files(Helpers):
    OPTIONS = {"nodes": 1}

    def run_in(self, folder, *arguments):
        return eidolon(arguments[0], self.cluster.directory, *arguments[1:], folder=folder)

    def test_a_folder_comes_back_byte_for_byte(self):
        folder = self.folder(
            {
                "in/app.py": b"print(1)\r\n",
                "in/empty": b"",
                "in/.hidden/a b/ünï.txt": "größer".encode(),
                "in/line\nbreak": b"\0",
                "in/random": os.urandom(3 * MIB),
            }
        )
        os.mkdir(os.path.join(folder, "in", "nothing in it"))
        with open(os.path.join(os.fsencode(folder), b"in", b"l\xe4tin"), "wb") as file:
            file.write(b"any name")
        self.assertEqual(self.run_in(folder, "put", "in").returncode, OK)
        self.assertEqual(self.run_in(folder, "get", "in", "out").returncode, OK)
        self.assertEqual(tree_of(os.path.join(folder, "in")), tree_of(os.path.join(folder, "out")))

    def test_where_things_go(self):
        folder = self.folder({"a.txt": b"a", "b.txt": b"b"})
        for arguments in (
            ["a.txt"],
            ["a.txt", "--to", "new/name.txt"],
            ["a.txt", "--to=into/"],
            ["a.txt", "b.txt", "--to", "both"],
        ):
            self.assertEqual(self.run_in(folder, "put", *arguments).returncode, OK)
        there = self.cluster.evaluate(
            "[root['a.txt'], root.new['name.txt'], root.into['a.txt'], list(root.both)]"
        )
        self.assertEqual(there, ["a", "a", "a", ["a.txt", "b.txt"]])
        refused = self.run_in(folder, "put", "a.txt", "--to", "both")
        self.assertEqual(refused.returncode, FAILED)
        self.assertIn("--to", refused.stderr)
        self.assertEqual(self.run_in(folder, "put").returncode, USAGE)

    def test_what_cannot_be_stored_is_named_and_the_rest_is_there(self):
        folder = self.folder({"in/good": b"1"})
        os.symlink(".", os.path.join(folder, "in", "round"))
        os.symlink("nowhere", os.path.join(folder, "in", "lost"))
        os.mkfifo(os.path.join(folder, "in", "pipe"))
        result = self.run_in(folder, "put", "in", "--to", "partly")
        self.assertEqual(result.returncode, FAILED)
        for name in ("round", "lost", "pipe"):
            self.assertIn(f"in/{name}", result.stderr)
        self.assertEqual(self.cluster.evaluate("list(root.partly)"), ["good"])

    def test_a_name_of_the_world_does_not_leave_the_folder(self):
        self.cluster.execute("root.odd = Directory(); root.odd['../out'] = 'x'; root.odd.n = 1")
        folder = self.folder()
        result = self.run_in(folder, "get", "odd")
        self.assertEqual(result.returncode, FAILED)
        self.assertIn("odd/n", result.stderr)
        self.assertEqual(tree_of(folder), {"odd": None})


@release
class Runs(Helpers):
    """`run`: programs as they stand in a folder of this host."""

    OPTIONS = {"nodes": 1}

    def write(self, name, text):
        os.makedirs(os.path.join(self.cluster.parent, self.id()), exist_ok=True)
        path = os.path.join(self.cluster.parent, self.id(), name)
        with open(path, "w") as file:
            file.write(text)
        return path

    def test_a_cluster_beside_the_program_stays_where_it_is(self):
        program = self.write("reads.py", "print(open('data').read())\n")
        other = os.path.join(os.path.dirname(self.write("data", "its data")), "machines")
        self.assertEqual(eidolon("create", other, "--nodes", 1).returncode, OK)
        result = self.cluster.try_command("run", program)
        self.assertEqual(("its data\n", ""), (result.stdout, result.stderr))
        self.assertNotIn("machines", self.cluster.command("shell", "--", "ls", "-R", "/srv"))

    def test_output_arguments_and_exit_status(self):
        program = self.write(
            "main.py",
            "import sys, own\nprint(own.name, sys.argv[1:])\nsys.exit(int(sys.argv[1]))\n",
        )
        self.write("own.py", "name = 'own'\n")
        for status in (0, 1, 3):
            result = self.cluster.try_command("run", program, status, "it's", "--watch")
            self.assertEqual(
                result.stdout, f"own ['{status}', \"it's\", '--watch']\n", result.stderr
            )
            self.assertEqual(result.returncode, status)
        failing = self.cluster.try_command("run", self.write("bad.py", "\n1 / 0\n"))
        self.assertEqual(failing.returncode, FAILED)
        self.assertIn('bad.py", line 2', failing.stdout + failing.stderr)
        self.assertEqual(self.cluster.evaluate("__import__('eidolon').sessions()"), ["main"])
        self.assertEqual(self.cluster.try_command("run", "nothing.py").returncode, FAILED)
        self.assertEqual(self.cluster.try_command("run").returncode, USAGE)

    def test_control_c_interrupts_the_program(self):
        process = self.start(self.write("wait.py", "print('go')\nwhile True: pass\n"))
        self.assertEqual(read_line(process), "go\n")
        process.send_signal(signal.SIGINT)
        output, errors = process.communicate(timeout=60)
        self.assertEqual(process.returncode, FAILED)
        self.assertIn("KeyboardInterrupt", output + errors)

    def test_watch_runs_it_again_when_a_file_changes(self):
        source = (
            "import socket, own\n"
            "s = socket.socket(); s.bind(('0.0.0.0', 8009)); s.listen(1); print(own.name)\n"
            "s.accept()\n"
        )
        program = self.write("served.py", source)
        self.write("own.py", "name = 'first'\n")
        process = self.start("--watch", program)
        self.assertEqual(read_line(process), "first\n")
        for name in ("second", "third"):
            self.write("own.py", f"name = {name!r}\n")
            self.assertEqual(read_line(process), f"{name}\n")
        process.send_signal(signal.SIGTERM)


@release
class Failover(Helpers):
    def test_a_transfer_goes_on_through_a_takeover(self):
        folder = self.folder({"big": os.urandom(6 * MIB)})
        for arguments in (["put", "big"], ["get", "big", "back"]):
            host = self.cluster.wait_host()
            command = [EIDOLON, arguments[0], self.cluster.directory, *arguments[1:]]
            with subprocess.Popen(command, cwd=folder) as process:
                self.cluster.kill(host)
                self.assertIsNone(process.poll(), "the transfer was over before the kill")
                self.assertEqual(process.wait(180), OK)
            self.cluster.start_node(host)
            self.cluster.wait_ok()
        self.assertEqual(tree_of(folder)["big"], tree_of(folder)["back"])

    def test_a_web_page_goes_on_without_its_client_and_its_node(self):
        process = self.start(os.path.join(PROGRAMS, "site", "app.py"), "8001")
        self.assertIn("serving", read_line(process))
        process.kill()
        process.wait()
        host = self.cluster.wait_host()
        self.cluster.kill(host)
        page = self.connect_page(self.cluster.forward(8001))
        self.assertIn("You are visitor 1.", page)
        self.cluster.execute("__import__('eidolon').stop('app')")

    def connect_page(self, address):
        client = Connection(address)
        self.addCleanup(client.close)
        client.send("GET / HTTP/1.0\r\n\r\n")
        return client.wait_for("</html>").decode()


@release
class OlderWorld(TestCase):
    @needs_compat
    def test_a_world_of_an_older_release_says_that_it_takes_no_files(self):
        program = os.path.join(ROOT, "tests", "programs", "scheduler", "main.py")
        with StoredCluster("one", 1) as cluster:
            cluster.start()
            for arguments in (["put", program], ["get", "lab"], ["run", program]):
                self.assertExit(cluster.try_command(*arguments), FAILED, "older release", "exec")
            self.assertEqual(cluster.evaluate("__import__('eidolon').sessions()"), ["main"])

    @needs_compat
    def test_a_later_micropython_world_runs_a_program(self):
        program = os.path.join(ROOT, "tests", "programs", "scheduler", "main.py")
        with StoredCluster("one", 1, RELEASE_0_2) as cluster:
            cluster.start()
            self.assertIn("tick 5", cluster.command("run", program))
