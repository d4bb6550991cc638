"""The world's list of keys, root.ssh.authorized_keys: who enters by it, and who is told why not."""

import os
import subprocess
import tempfile

import ssh_clients
from world import DEADLINE_S, World, WorldTest

PROGRAMS_MAX = 18


class AuthorizedKeysTest(WorldTest):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="ssh.")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        host, owner = (ssh_clients.make_key(self.path(name)) for name in ("host", "owner"))
        keys = ssh_clients.seed_bytes(host), ssh_clients.public_bytes(owner)
        self.world = World(ports=(22,), keys=keys)
        self.addCleanup(self.world.stop)
        self.world.exec("root.ssh = Directory()")

    def path(self, name):
        return os.path.join(self.folder, name)

    def key(self, name, *options):
        return ssh_clients.make_key(self.path(name), *options)

    def allow(self, *lines):
        _, raised = self.world.exec(f"root.ssh.authorized_keys = {chr(10).join(lines)!r}")
        self.assertFalse(raised)

    def enter(self, key):
        """(Did it, what ssh said.)"""
        options = ssh_clients.options(self.folder, self.world.forwards[22], key)
        command = ["ssh", *options, "work@127.0.0.1", "print('in')"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S)
        return done.stdout == "in\n", done.stderr

    def log(self):
        with open(self.world.log_path) as file:
            return file.read()

    def test_keys_of_all_kinds_enter_and_no_more_when_they_are_taken_out(self):
        kinds = [("ed25519",), ("ecdsa", "-b", "384"), ("rsa", "-b", "2048")]
        keys = [self.key(kind[0], "-t", *kind) for kind in kinds]
        self.assertFalse(self.enter(keys[0])[0])
        texts = map(ssh_clients.public_text, keys)
        self.allow("# those of the team", "", *(text + " anna@laptop" for text in texts), "")
        for key in keys:
            self.assertTrue(self.enter(key)[0])
        self.allow(ssh_clients.public_text(keys[1]))
        self.assertFalse(self.enter(keys[0])[0])
        self.assertTrue(self.enter(keys[1])[0])
        self.world.exec("del root.ssh")
        self.assertFalse(self.enter(keys[1])[0])
        self.assertTrue(self.enter(self.path("owner"))[0])

    def test_list_may_be_a_file_that_a_program_writes(self):
        key = self.key("other")
        line = ssh_clients.public_text(key) + "\n"
        source = f"with open('/ssh/authorized_keys', 'a') as file:\n    file.write({line!r})\n"
        self.assertEqual(self.world.exec(source), ("", False))
        self.assertTrue(self.enter(key)[0])

    def test_line_that_does_not_count_is_told_to_its_key(self):
        forced, short, good = (
            self.key("forced"),
            self.key("short", "-t", "rsa", "-b", "1024"),
            self.key("good"),
        )
        texts = [ssh_clients.public_text(key) for key in (forced, short, good)]
        self.allow('command="print(1)",no-pty ' + texts[0], texts[1], "nonsense", texts[2])
        self.assertTrue(self.enter(good)[0])
        entered, said = self.enter(forced)
        self.assertFalse(entered)
        self.assertIn("line 1 of /ssh/authorized_keys does not count: it has options", said)
        self.assertNotIn("line 2", said)
        self.assertIn("2048 bits", self.enter(short)[1])

    def test_list_that_is_no_text_lets_only_the_owner_in(self):
        key = self.key("other")
        self.allow(ssh_clients.public_text(key))
        self.assertTrue(self.enter(key)[0])
        self.world.exec("root.ssh.authorized_keys = ['a', 'list']")
        self.assertFalse(self.enter(key)[0])
        self.assertTrue(self.enter(self.path("owner"))[0])

    def test_a_thousand_keys_and_the_last_one_enters(self):
        key = self.key("last")
        text = ssh_clients.public_text(key)
        other = ssh_clients.public_text(self.path("owner"))
        self.allow(*[other] * 999, text)
        self.assertTrue(self.enter(key)[0])

    def test_keys_are_read_while_as_many_programs_run_as_can(self):
        program = "import time\nprint('runs')\nwhile True:\n    time.sleep(1000)\n"
        for number in range(PROGRAMS_MAX):
            self.world.start_exec(program, f"s{number}").expect("runs")
        key = self.key("new")
        files = self.world.connect(first=b"exec /files 1\n")
        text = ssh_clients.public_text(key).encode()
        files.send(b"put 19 %d\nssh/authorized_keys%s" % (len(text), text))
        files.expect("ok\n")
        for may_enter in (key, self.path("owner")):
            _, said = self.enter(may_enter)
            self.assertIn("too many programs run at once", said)
        self.assertNotIn("is not read again", self.log())
