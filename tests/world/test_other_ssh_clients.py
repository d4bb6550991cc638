"""Port 22 and clients that are not OpenSSH's: Debian's paramiko, and curl with libssh2."""

import os
import subprocess
import unittest

import paramiko

import ssh_clients
import test_ssh
from world import DEADLINE_S

TEXT = b"".join(b"%d abcdefghij\n" % number for number in range(20000))


class ParamikoTest(unittest.TestCase):
    tearDown = test_ssh.SshTest.tearDown
    path = test_ssh.SshTest.path

    def setUp(self):
        test_ssh.SshTest.setUp(self)
        self.client = self.connect()

    def connect(self, **options):
        """`disabled_algorithms` and other options are paramiko's own."""
        client = paramiko.SSHClient()
        self.addCleanup(client.close)
        client.load_host_keys(self.known_hosts())
        client.connect(
            "127.0.0.1",
            self.world.forwards[22],
            "work",
            key_filename=self.owner,
            allow_agent=False,
            look_for_keys=False,
            timeout=DEADLINE_S,
            banner_timeout=DEADLINE_S,
            auth_timeout=DEADLINE_S,
            **options,
        )
        return client

    def known_hosts(self):
        path = self.path("hosts")
        with open(path, "w") as file:
            port = self.world.forwards[22]
            file.write(f"[127.0.0.1]:{port} {ssh_clients.public_text(self.host)}\n")
        return path

    def run_command(self, client, source, given=b""):
        stdin, stdout, stderr = client.exec_command(source, timeout=DEADLINE_S)
        stdin.write(given)
        stdin.channel.shutdown_write()
        return stdout.read(), stderr.read(), stdout.channel.recv_exit_status()

    def test_command_runs_with_its_input_output_and_status(self):
        source = "import sys; print(sys.stdin.read().upper()); sys.exit(3)"
        self.assertEqual(self.run_command(self.client, source, b"text"), (b"TEXT\n", b"", 3))

    def test_each_cipher_carries_much_both_ways(self):
        source = "import sys; sys.stdout.buffer.write(sys.stdin.buffer.read())"
        for cipher in ("aes128-ctr", "aes256-ctr"):
            others = [name for name in paramiko.Transport._preferred_ciphers if name != cipher]
            client = self.connect(disabled_algorithms={"ciphers": others})
            self.assertEqual(client.get_transport().remote_cipher, cipher)
            self.assertEqual(self.run_command(client, source, TEXT), (TEXT, b"", 0))

    def test_keys_are_renewed_amid_a_command(self):
        transport = self.client.get_transport()
        transport.packetizer.REKEY_BYTES = 100000
        source = "import sys; print(len(sys.stdin.read()))"
        answer = self.run_command(self.client, source, TEXT)
        self.assertEqual(answer, (b"%d\n" % len(TEXT), b"", 0))

    def test_files_come_and_go(self):
        files = self.client.open_sftp()
        with files.open("/note.txt", "w") as file:
            file.write(TEXT)
        self.assertEqual(files.stat("/note.txt").st_size, len(TEXT))
        with files.open("/note.txt") as file:
            self.assertEqual(file.read(), TEXT)


class CurlTest(unittest.TestCase):
    setUp = test_ssh.SshTest.setUp
    tearDown = test_ssh.SshTest.tearDown
    path = test_ssh.SshTest.path

    def curl(self, *words):
        """What it prints, with libssh2's keys: those in files beside one another."""
        port = self.world.forwards[22]
        command = ["curl", "--silent", "--show-error", "--insecure", "--user", "work:"]
        command += ["--key", self.owner, "--pubkey", self.owner + ".pub"]
        command += [word.replace("WORLD", f"sftp://127.0.0.1:{port}") for word in words]
        done = subprocess.run(command, capture_output=True, timeout=DEADLINE_S)
        self.assertEqual((done.returncode, done.stderr), (0, b""))
        return done.stdout

    def test_files_come_and_go(self):
        path = os.path.join(self.folder, "text")
        with open(path, "wb") as file:
            file.write(TEXT)
        self.curl("--upload-file", path, "WORLD/text")
        self.assertEqual(self.world.value("len(root.text)"), str(len(TEXT)))
        self.assertEqual(self.curl("WORLD/text"), TEXT)
