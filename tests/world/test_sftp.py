"""Files by `sftp` and `scp`, as OpenSSH's own clients ask for them."""

import os
import subprocess
import unittest

import ssh_clients
import test_ssh
from sets import slow
from world import DEADLINE_S

LARGE = os.urandom(1000) * 3000


class SftpTest(unittest.TestCase):
    setUp = test_ssh.SshTest.setUp
    path = test_ssh.SshTest.path
    tearDown = test_ssh.SshTest.tearDown

    def sftp(self, *lines, status=0):
        """What the commands print. One whose line begins with '-' may fail."""
        options = ssh_clients.options(self.folder, self.world.forwards[22])
        done = subprocess.run(
            ["sftp", *options, "-b", "-", "work@127.0.0.1"],
            input="".join([line + "\n" for line in lines]).encode(),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=DEADLINE_S,
        )
        output = done.stdout.decode()
        self.assertEqual(done.returncode, status, output)
        return "".join([li + "\n" for li in output.splitlines() if not li.startswith("sftp> ")])

    def scp(self, *words, status=0):
        """`:PATH` is one in the world."""
        options = ssh_clients.options(self.folder, self.world.forwards[22])
        words = ["work@127.0.0.1" + word if word[0] == ":" else word for word in words]
        done = subprocess.run(
            ["scp", *options, *words],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=DEADLINE_S,
        )
        self.assertEqual(done.returncode, status, done.stdout.decode())
        return done.stdout.decode()

    def write(self, name, data):
        path = self.path(name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "wb") as file:
            file.write(data)
        return path

    def read(self, name):
        with open(self.path(name), "rb") as file:
            return file.read()

    def test_legacy_scp_under_a_sessions_name_is_not_taken_for_python(self):
        self.write("old", b"text")
        self.scp("-O", self.path("old"), ":")
        self.scp("-O", ":/old", self.path("back"))
        with open(self.path("back"), "rb") as file:
            self.assertEqual(file.read(), b"text")

    @slow
    def test_scp_brings_files_in_and_back_byte_for_byte(self):
        for name, data in (("empty", b""), ("text", "Köln\n".encode()), ("large", LARGE)):
            with self.subTest(file=name):
                self.scp(self.write(name, data), ":/" + name)
                self.scp(":" + name, self.path("back"))
                self.assertEqual(self.read("back"), data)
        self.assertEqual(self.world.value("root.text, len(root.large)"), "('Köln\\n', 3000000)")

    def test_scp_copies_folders(self):
        self.write("in/a.txt", b"a")
        self.write("in/deep/er/b.bin", b"\0\xff")
        self.scp("-rp", self.path("in"), ":/things")
        self.assertEqual(self.world.value("root.things.deep.er['b.bin']"), "b'\\x00\\xff'")
        self.scp("-r", ":/things", self.path("out"))
        self.assertEqual(self.read("out/deep/er/b.bin"), b"\0\xff")
        self.assertEqual(self.read("out/a.txt"), b"a")

    def test_sftp_shows_what_hangs_from_root(self):
        self.world.exec("root.shop = Directory(); root.shop.n = 3; root.shop['a b'] = 'text'")
        listed = self.sftp("cd shop", "pwd", "ls -la").splitlines()
        self.assertEqual(listed[0], "Remote working directory: /shop")
        each = [line.split(maxsplit=8) for line in listed[1:]]
        kinds = {words[8]: (words[0], words[4]) for words in each if words[8] not in (".", "..")}
        self.assertEqual(kinds, {"a b": ("-rw-r--r--", "4"), "n": ("srw-------", "0")})

    def test_sftp_changes_the_tree(self):
        self.world.exec("root.a = 'one'; root.b = 'two'")
        self.sftp(
            "mkdir new", "rename a new/c", "rename b new/c", "rm new/c", "mkdir gone", "rmdir gone"
        )
        self.assertEqual(self.world.value("list(root), list(root.new)"), "(['new'], [])")

    @slow
    def test_refusals_name_what_is_wrong(self):
        self.world.exec("root.a = 'one'; root.f = Directory(); root.f.x = 1; root.n = 3")
        for command, text in (
            ("get nothing", "not found"),
            ("rmdir f", "Failure"),
            ("rm f", "Failure"),
            ("mkdir a", "Failure"),
            ("cd a", "not a directory"),
            ("get n", "not a regular file"),
            ("ln -s a f/x", "Failure"),
        ):
            with self.subTest(command=command):
                self.assertIn(text, self.sftp("lcd " + self.folder, command, status=1))
        self.assertEqual(self.world.value("root.a, list(root)"), "('one', ['a', 'f', 'n'])")

    def test_a_folder_of_many_things_is_listed_whole(self):
        self.world.exec(
            "root.many = Directory()\nfor i in range(1500): root.many['n%04d' % i] = 'x' * i"
        )
        listed = self.sftp("ls -1 many").split()
        self.assertEqual(listed, ["many/n%04d" % i for i in range(1500)])

    @slow
    def test_who_reads_a_file_gets_it_as_it_was(self):
        """A transfer that is held up while the file is replaced."""
        self.world.exec("root.f = b'old' * 1000000")
        options = ssh_clients.options(self.folder, self.world.forwards[22])
        slow = subprocess.Popen(
            ["scp", *options, "-l", "8000", "work@127.0.0.1:/f", self.path("f")],
            stdout=subprocess.DEVNULL,
        )
        while not os.path.exists(self.path("f")) or not os.path.getsize(self.path("f")):
            self.assertIsNone(slow.poll())
        self.world.exec("root.f = 'new'")
        self.assertEqual(slow.wait(DEADLINE_S), 0)
        self.assertEqual(self.read("f"), b"old" * 1000000)

    @slow
    def test_a_full_world_refuses_a_file_and_goes_on(self):
        self.world.exec(
            "import eidolon\nheap, used, kept = eidolon.memory()[:3]\n"
            "root.filler = bytearray(heap - used - kept - 4000000)"
        )
        path = self.write("huge", LARGE * 3)
        self.assertIn("Failure", self.scp(path, ":/huge", status=1))
        self.sftp("rm huge")
        self.scp(self.write("small", b"small"), ":/small")
        self.assertEqual(self.world.value("root.small"), "'small'")

    def test_resumed_and_appended(self):
        self.world.exec("root.log = 'line 1\\n'")
        self.write("log", b"line 1\nline 2\n")
        self.sftp("put -a " + self.path("log") + " log")
        self.assertEqual(self.world.value("root.log"), "'line 1\\nline 2\\n'")
        self.assertIn("%Capacity", self.sftp("df"))
