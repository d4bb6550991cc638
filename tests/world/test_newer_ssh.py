"""Port 22 and the client of the next Debian, which asks for a newer exchange of keys and warns
where there is none that quantum computers do not break."""

import os
import subprocess
import tempfile

import ssh_clients
from sets import slow
from world import BUILD, DEADLINE_S, TOP, World, WorldTest

PACKAGE = "openssh-client"
LINES = 20000  # more than the client reads at once


@slow
class NewerSshTest(WorldTest):
    @classmethod
    def setUpClass(cls):
        """The client is unpacked, not installed, and runs with the libraries that came with it."""
        fetch = os.path.join(TOP, "third-party", "fetch.sh")
        done = subprocess.run([fetch, BUILD, "--program", PACKAGE], capture_output=True, text=True)
        if done.returncode != 0:
            raise AssertionError(done.stderr)
        root = os.path.join(BUILD, "third-party", "programs", PACKAGE, "usr")
        loader = os.path.join(root, "lib64", "ld-linux-x86-64.so.2")
        libraries = os.path.join(root, "lib", "x86_64-linux-gnu")
        cls.client = [loader, "--library-path", libraries, os.path.join(root, "bin", "ssh")]

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="ssh.")
        self.addCleanup(folder.cleanup)
        host, owner = (
            ssh_clients.make_key(os.path.join(folder.name, name)) for name in ("host", "owner")
        )
        keys = ssh_clients.seed_bytes(host), ssh_clients.public_bytes(owner)
        self.world = World(ports=(22,), keys=keys)
        self.addCleanup(self.world.stop)
        self.options = ssh_clients.options(folder.name, self.world.forwards[22])

    def run_client(self, *options):
        """What a command printed, and what the client itself said."""
        command = [*self.client, *self.options, *options, "main@127.0.0.1", "print(6 * 7)"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S)
        return done.stdout, done.stderr

    def test_client_enters_with_its_defaults_and_without_a_warning(self):
        self.assertEqual(self.run_client(), ("42\n", ""))

    def test_client_gets_the_exchange_that_it_asks_for_first(self):
        output, said = self.run_client("-v")
        self.assertEqual(output, "42\n")
        self.assertIn("kex: algorithm: mlkem768x25519-sha256", said)

    def test_client_may_ask_for_new_keys_amid_a_command(self):
        options = ["-o", "RekeyLimit=16K", "-v"]
        source = f"for i in range({LINES}): print(i, 'abcdefghijklmnopqrstuvwxyz')"
        command = [*self.client, *self.options, *options, "main@127.0.0.1", source]
        done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S)
        right = "".join(f"{i} abcdefghijklmnopqrstuvwxyz\n" for i in range(LINES))
        self.assertEqual(done.stdout, right)
        self.assertGreater(done.stderr.count("kex: algorithm: mlkem768x25519-sha256"), 1)
