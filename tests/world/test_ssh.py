"""Port 22: what a user gets who comes by OpenSSH's own client."""

import os
import select
import socket
import subprocess
import tempfile
import threading

import ssh_clients
from processes import read_line, wait_for
from sets import slow
from world import DEADLINE_S, World, WorldTest, wait_until

STRANGERS_MAX = 48
TRIES_MAX = 30

ECHO_SERVER = """
import _thread, socket
listener = socket.socket()
listener.bind(("0.0.0.0", 8001))
listener.listen(5)
def echo(peer):
    while True:
        data = peer.recv(4096)
        if not data:
            break
        peer.sendall(data)
    peer.close()
def serve():
    while True:
        _thread.start_new_thread(echo, (listener.accept()[0],))
_thread.start_new_thread(serve, ())
"""


class SshTest(WorldTest):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="ssh.")
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.host, self.owner = (
            ssh_clients.make_key(self.path(name)) for name in ("host", "owner")
        )
        keys = ssh_clients.seed_bytes(self.host), ssh_clients.public_bytes(self.owner)
        self.world = World(ports=(22, 8001), keys=keys)
        self.addCleanup(self.world.stop)

    def path(self, name):
        return os.path.join(self.folder, name)

    def command(self, *words, login="work", key=None, program="ssh"):
        """The words of a command line; those before the host are options."""
        options = ssh_clients.options(self.folder, self.world.forwards[22], key)
        own = [word for word in words if word.startswith("-")]
        rest = [word for word in words if not word.startswith("-")]
        return [program, *options, *own, f"{login}@127.0.0.1", *rest]

    def ssh(self, *words, **options):
        """What came of a command: (exit status, output, errors)."""
        given = options.pop("given", "")
        done = subprocess.run(
            self.command(*words, **options),
            input=given.encode(),
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            timeout=DEADLINE_S,
        )
        return done.returncode, done.stdout.decode(), done.stderr.decode()

    def start(self, *words, **options):
        """A client that runs on, with pipes."""
        process = subprocess.Popen(
            self.command(*words, **options),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )

        def end():
            process.kill()
            process.wait()
            for pipe in (process.stdin, process.stdout, process.stderr):
                pipe.close()

        self.addCleanup(end)
        return process

    def terminal(self, *words, size=(80, 24), **options):
        terminal = ssh_clients.Terminal(self.command(*words, **options), *size)
        self.addCleanup(terminal.close)
        return terminal

    # --- Commands

    def test_command_runs_in_the_sessions_names(self):
        self.assertEqual(self.ssh("x = 6"), (0, "", ""))
        self.assertEqual(self.ssh("x * 7"), (0, "42\n", ""))
        self.assertEqual(self.world.value("x", "work"), "6")
        self.assertEqual(self.ssh("x", login="other")[0], 1)

    def test_command_has_its_errors_apart(self):
        source = "import sys\nprint('out')\nprint('err', file=sys.stderr)\nsys.exit(3)"
        self.assertEqual(self.ssh(source), (3, "out\n", "err\n"))

    def test_command_that_raises_tells_it_as_an_error(self):
        status, output, errors = self.ssh("1 // 0")
        self.assertEqual((status, output), (1, ""))
        self.assertIn("ZeroDivisionError", errors)

    def test_command_of_thirty_thousand_bytes_runs(self):
        self.assertEqual(self.ssh("len('" + "x" * 30000 + "')"), (0, "30000\n", ""))

    def test_command_too_long_says_where_else_it_may_come_from(self):
        status, _, errors = self.ssh("x = 1 #" + "x" * 40000)
        self.assertEqual(status, 255)
        self.assertIn("standard input", errors)

    def test_command_is_interrupted_at_a_terminal(self):
        terminal = self.terminal("-t", "print('begun')\nwhile True: pass")
        terminal.expect("begun\r\n")
        terminal.send("\x03")
        terminal.expect("KeyboardInterrupt")
        self.assertEqual(terminal.wait_end(), 1)

    def test_command_runs_on_when_its_client_goes(self):
        source = "import time\nprint('begun', flush=True)\ntime.sleep(1)\nroot.done = True"
        client = self.start(source)
        self.assertEqual(read_line(client), b"begun\n")
        client.kill()
        self.world.pass_time(lambda: "done" in self.world.value("dir(root)"), "the program ends")

    # --- Shells

    def test_shell_is_a_terminal_of_its_session(self):
        terminal = self.terminal(size=(100, 30))
        terminal.expect(">>> ")
        terminal.send("import eidolon; eidolon.size()\r")
        terminal.expect(r"\(100, 30\)\r\n>>> ")
        terminal.resize(90, 20)
        wait_until(
            lambda: self.world.value("__import__('eidolon').size()", "work") == "(90, 20)",
            "the session has the new size",
        )
        terminal.send("while True: pass\r\r")
        terminal.expect(r"\.\.\. \r\n")
        terminal.send("\x03")
        terminal.expect("KeyboardInterrupt.*>>> ")
        terminal.send("\x1d")
        self.assertEqual(terminal.wait_end(), 0)

    def test_shell_shows_what_was_said_before(self):
        self.world.session("work").send("print('seen' + ' before')\n")
        self.terminal().expect("seen before")

    def test_shell_ends_with_its_session(self):
        terminal = self.terminal()
        terminal.expect(">>> ")
        terminal.send("import sys; sys.exit()\r")
        self.assertEqual(terminal.wait_end(), 0)

    def test_shell_without_a_terminal_runs_lines(self):
        status, output, _ = self.ssh(given="x = 5\nprint(x + 1)\n")
        self.assertEqual(status, 0)
        self.assertIn("6\n", output)

    def test_name_that_no_session_has_is_refused_in_words(self):
        for words in ((), ("1",)):
            status, output, errors = self.ssh(*words, login="bad name")
            self.assertEqual((status, output), (255, ""))
            self.assertIn("a session's name is letters, digits", errors)

    # --- Bytes

    @slow
    def test_output_amid_new_keys_comes_whole(self):
        source = "for i in range(50000): print(i, 'abcdefghij')"
        right = "".join(f"{i} abcdefghij\n" for i in range(50000))
        status, output, errors = self.ssh("-oRekeyLimit=300K", source)
        self.assertEqual((status, errors), (0, ""))
        self.assertEqual(output, right)

    def test_way_leads_to_a_port_of_the_world(self):
        self.world.exec(ECHO_SERVER)
        data = os.urandom(1 << 20)
        client = self.start("-oRekeyLimit=500K", "-Wlocalhost:8001")
        writer = threading.Thread(target=lambda: (client.stdin.write(data), client.stdin.close()))
        writer.start()
        back = client.stdout.read()
        writer.join()
        self.assertEqual(client.wait(DEADLINE_S), 0)
        self.assertEqual(len(back), len(data))
        self.assertEqual(back, data)

    def test_way_elsewhere_is_refused_in_words(self):
        status, _, errors = self.ssh("-Wexample.com:80")
        self.assertEqual(status, 255)
        self.assertIn("own ports can be forwarded", errors)
        status, _, errors = self.ssh("-Wlocalhost:8001")
        self.assertEqual(status, 255)
        self.assertIn("nobody listens", errors)

    def test_many_sessions_share_one_connection(self):
        master = self.start("-M", "-N", "-S" + self.path("control"))
        wait_for(master, lambda: os.path.exists(self.path("control")), "the connection is shared",
                 DEADLINE_S)
        shared = "-S" + self.path("control")
        self.assertEqual(self.ssh(shared, "x = 1"), (0, "", ""))
        clients = [self.start(shared, f"x + {i}") for i in range(6)]
        for i, client in enumerate(clients):
            self.assertEqual(client.communicate()[0], b"%d\n" % (i + 1))
        master.kill()

    # --- Who may enter

    def test_other_key_is_refused_in_words(self):
        other = ssh_clients.make_key(self.path("other"))
        status, output, errors = self.ssh("1", key=other)
        self.assertEqual((status, output), (255, ""))
        self.assertIn("None of your keys is authorized", errors)
        self.assertIn("Permission denied", errors)

    def test_no_key_is_refused_in_words(self):
        status, _, errors = self.ssh("1", key="none")
        self.assertEqual(status, 255)
        self.assertIn("None of your keys is authorized", errors)

    def test_too_many_keys_are_refused_in_words(self):
        others = [ssh_clients.make_key(self.path(f"other{i}")) for i in range(TRIES_MAX)]
        status, _, errors = self.ssh(*[f"-i{key}" for key in others], "1", key=others[0])
        self.assertEqual(status, 255)
        self.assertIn("too many keys were tried", errors)

    def test_world_without_keys_says_so(self):
        world = World(ports=(22,))
        self.addCleanup(world.stop)
        self.world.stop()
        self.world = world
        status, _, errors = self.ssh("1")
        self.assertEqual(status, 255)
        self.assertIn("no keys for ssh yet", errors)

    def test_login_that_takes_too_long_is_ended(self):
        stranger = socket.create_connection(("127.0.0.1", self.world.forwards[22]))
        self.addCleanup(stranger.close)
        self.assertIn(b"SSH-2.0-", stranger.recv(100))
        stranger.sendall(b"SSH-2.0-slow\r\n")
        received = bytearray()

        def told():
            while select.select([stranger], [], [], 0)[0]:
                received.extend(stranger.recv(1 << 16) or b"the end")
                if received.endswith(b"the end"):
                    break
            return b"took too long" in received

        self.world.pass_time(told, "the world says that it took too long")

    def test_strangers_do_not_keep_others_out(self):
        address = "127.0.0.1", self.world.forwards[22]
        strangers = [socket.create_connection(address) for _ in range(2 * STRANGERS_MAX)]
        for stranger in strangers:
            self.addCleanup(stranger.close)
            self.assertIn(b"SSH-2.0-", stranger.recv(100))
        self.assertEqual(self.ssh("1"), (0, "1\n", ""))

    # --- Idle

    def test_idle_connections_cost_nothing(self):
        for _ in range(4):
            self.terminal().expect(">>> ")
        wait_until(lambda: (ms := self.world.rest()) is None or ms > 250, "all is acknowledged")
        self.assertTrue(self.world.is_idle())

    def test_question_whether_the_world_is_there_is_answered(self):
        terminal = self.terminal("-oServerAliveInterval=1", "-oServerAliveCountMax=1")
        terminal.expect(">>> ")
        frames = self.world.stats()["frames_in"]
        wait_until(lambda: self.world.stats()["frames_in"] >= frames + 6, "it has asked some times")
        terminal.send("6 * 7\r")
        terminal.expect("42\r\n>>> ")
