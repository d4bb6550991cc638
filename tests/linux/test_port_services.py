"""Programs that clients start in a Linux world by its port."""

import os
import subprocess
import tempfile
import unittest

import ssh_clients
import world
from linux_world import LinuxWorld
from system_files import archive, programs
from port_client import Run

BULK_BYTES = 1 << 20
REQUESTS_MIN = 9  # more than half of PORT_INPUT_PIPE_BYTES_MAX is requested


class Programs(unittest.TestCase):
    def setUp(self):
        self.world = LinuxWorld(programs())
        self.addCleanup(self.world.stop)

    def run_shell(self, source, **more):
        return Run(self.world, "/bin/sh", "-c", source, **more).end()

    def test_output_errors_and_status_come_apart(self):
        said = self.run_shell("echo out; echo wrong >&2; exit 3")
        self.assertEqual(said, ("out\n", "wrong\n", 3))

    def test_input_ends_where_the_clients_does(self):
        data = bytes(range(32, 127)) * 3000
        said = self.run_shell("cat; echo end", input=data)
        self.assertEqual(said, (data.decode() + "end\n", "", 0))

    def test_who_reads_nothing_asks_for_nothing(self):
        run = Run(self.world, "true", input=None)
        self.assertEqual(run.end(), ("", "", 0))
        self.assertEqual(run.asked, 0)

    def test_a_program_is_looked_for_in_path(self):
        environment = ["PATH=/nowhere:/usr/bin", "TERM=vt100"]
        output = Run(self.world, "env", environment=environment).end()[0]
        self.assertIn("PATH=/nowhere:/usr/bin\n", output)
        self.assertIn("TERM=vt100\n", output)
        self.assertIn("HOME=/root\n", output)

    def test_what_cannot_run_says_so(self):
        output, errors, status = Run(self.world, "nothing-of-this-name").end()
        self.assertEqual((output, status), ("", 127))
        self.assertIn("no such program", errors)
        self.assertEqual(Run(self.world, "/etc").end()[2], 126)
        self.assertEqual(Run(self.world, "true", folder="/none").end()[2], 126)

    def test_a_signal_reaches_the_program_and_its_children(self):
        """The child must run already: while dash starts one, it keeps signals from it."""
        run = Run(self.world, "/bin/sh", "-c", "cat; echo never", input=None)
        run.type(b"begun\n")
        run.until(b"begun\n")
        run.send("s 2\n")
        run.end()
        self.assertEqual((run.signal, run.output), (2, b"begun\n"))

    def test_a_signal_overtakes_input(self):
        run = Run(self.world, "/bin/sh", "-c", "echo begun; read line; exec sleep 1000",
                  input=b"x\n" * 100000)
        run.until(b"begun\n")
        while run.input and len(run.input) == 200000:
            run.more()
        run.send("s 15\n")
        run.end()
        self.assertEqual(run.signal, 15)

    def test_a_client_that_goes_hangs_up(self):
        run = Run(self.world, "/bin/sh", "-c",
                  "trap 'echo heard >/told' HUP; echo begun; read line", input=None)
        run.until(b"begun\n")
        run.client.close()
        world.wait_until(lambda: self.run_shell("cat /told")[0] == "heard\n", "it is told")

    def test_one_that_is_to_stay_does(self):
        run = Run(self.world, "/bin/sh", "-c",
                  "echo begun; read line; sleep 0.1; echo done >/told; cat /told",
                  stays=True, input=None)
        run.until(b"begun\n")
        run.client.close()
        world.wait_until(lambda: self.run_shell("cat /told")[0] == "done\n", "it goes on")

    def test_no_key_stops_what_nobody_could_let_go_on(self):
        run = Run(self.world, "/bin/sh", "-c", "echo begun; read line; echo got $line",
                  size="80x24", input=None)
        run.until(b"begun\r\n")
        run.type(b"\x1aword\r")
        run.until(b"got word")
        run.end()

    def test_its_own_names_can_be_opened(self):
        source = "cat /dev/stdin; echo e >/dev/stderr; echo o >/dev/stdout"
        self.assertEqual(self.run_shell(source, input=b"in\n"), ("in\no\n", "e\n", 0))

    def test_a_terminal_has_its_size_and_echoes(self):
        run = Run(self.world, "/bin/sh", "-c",
                  "test -t 0 && test -t 2 && echo begun; read line; echo got $line",
                  size="100x30", input=None)
        run.until(b"begun\r\n")
        run.type(b"word\r")
        run.until(b"got word\r\n")
        self.assertIn(b"word\r\ngot", run.output)
        run.end()
        self.assertEqual(run.status, 0)

    def test_a_terminals_key_interrupts(self):
        run = Run(self.world, "/bin/sh", "-c", "cat; echo never", size="80x24", input=None)
        run.type(b"begun\r")
        run.until(b"begun\r\nbegun\r\n")  # the terminal's echo, and cat's
        run.type(b"\x03")
        run.end()
        self.assertEqual(run.signal, 2)

    def test_clients_go_on_with_newer_code(self):
        source = "echo begun; read line; echo got $line; exit 5"
        runs = [Run(self.world, "/bin/sh", "-c", source, size=size, input=None)
                for size in (None, "80x24")]
        for run in runs:
            run.until(b"begun")
        self.world.renew()
        for run in runs:
            run.type(b"word\r" if run is runs[1] else b"word\n")
            run.end()
            self.assertIn(b"got word", run.output)
            self.assertEqual(run.status, 5)

    def test_bad_frames_are_refused(self):
        for line in ("i 5\n", "x\n", "s 0\n", "s 99\n", "w 3\n", "?" * 100):
            run = Run(self.world, "/bin/sh", "-c", "echo begun; sleep 1000", input=None)
            run.until(b"begun\n")
            run.send(line)
            run.end()
            self.assertIn("invalid request", run.refusal or "", line)

    def test_many_at_once(self):
        runs = [Run(self.world, "/bin/sh", "-c", f"read line; echo {i}", input=None)
                for i in range(20)]
        for i, run in enumerate(runs):
            run.type(b"\n")
            self.assertEqual(run.end(), (f"{i}\n", "", 0))


class Holding(Run):
    """Sends a MiB, and then answers requests for input only when it is told to."""

    def __init__(self, world, source):
        super().__init__(world, "/bin/sh", "-c", source)
        self.held, self.sent_bytes = [], 0

    def give(self):
        self.held.append(self.asked)
        if self.sent_bytes < BULK_BYTES:
            self.answer()

    def answer(self):
        for count in self.held:
            self.client.send(b"i %d\n" % count + b"x" * count)
            self.sent_bytes += count
        self.held = []

    def await_requests(self):
        while len(self.held) < REQUESTS_MIN:
            assert self.more(), (self.held, self.errors, self.refusal)

    def terminate(self):
        self.send("s 15\n")
        while self.signal != 15:
            assert self.more(), (self.status, self.signal, self.refusal)


class BulkInput(unittest.TestCase):
    def setUp(self):
        self.world = LinuxWorld(programs("/bin/sh", "/usr/bin/head", "/usr/bin/sleep",
                                         "/usr/bin/wc", "/usr/bin/perl"))
        self.addCleanup(self.world.stop)

    def test_several_requests_are_open_and_all_input_arrives(self):
        run = Holding(self.world, "wc -c")
        run.await_requests()
        self.assertEqual(run.held, [65536] * REQUESTS_MIN)
        run.held.pop()
        run.answer()
        run.send("i 0\n")
        run.until(b"\n")
        self.assertEqual(int(run.output), run.sent_bytes)

    def test_a_signal_overtakes_all_that_was_requested(self):
        run = Holding(self.world, f"head -c {BULK_BYTES + 1} >/dev/null; exec sleep 1000")
        run.await_requests()
        run.answer()
        run.terminate()
        self.assertEqual(run.errors, b"")

    def test_the_connection_outlives_the_program_until_requested_input_has_come(self):
        run = Holding(self.world, "wc -c")
        run.await_requests()
        run.terminate()
        run.send("s 15\nw 80x24\n")
        run.answer()
        self.assertEqual(run.client.socket.recv(1), b"")  # and no reset

    def test_input_that_was_requested_arrives_although_the_pipe_has_shrunk(self):
        script = """$SIG{USR1} = sub { fcntl STDIN, 1031, 4096 or die; syswrite STDERR, "shrunk" };
            while (($got = sysread STDIN, $_, 65536) ne 0) {
                syswrite STDOUT, " " if ($all += $got) == $ARGV[0] }
            print "$all\\n";"""
        run = Holding(self.world, f"LC_ALL=C exec perl -e '{script}' {BULK_BYTES}")
        run.until(b" ")
        run.await_requests()
        run.send("s 10\n")
        while not run.errors:
            self.assertTrue(run.more())
        self.assertEqual(run.errors, b"shrunk")
        run.held.pop()
        run.answer()
        run.send("i 0\n")
        run.until(b"\n")
        self.assertEqual(int(run.output), run.sent_bytes)


class Others(unittest.TestCase):
    def setUp(self):
        self.world = LinuxWorld(programs("/usr/bin/true"))
        self.addCleanup(self.world.stop)

    def test_clients_of_other_worlds_are_told(self):
        for line in ("session main\n", "terminal main 80x24\n", "exec main 3\n1+1", "anything\n"):
            client = self.world.connect(first=line.encode())
            self.assertIn(b"eidolon shell DIR", client.read_to_end(), line)
            client.close()


class System(unittest.TestCase):
    """A world that has no system yet gets one."""

    def setUp(self):
        self.world = LinuxWorld(None)
        self.addCleanup(self.world.stop)
        self.archive = archive(programs())

    def ask(self, line, data=b""):
        client = self.world.connect(first=line + data)
        said = client.read_to_end()
        client.close()
        return said.decode()

    def bring(self):
        said = self.ask(b"system %d\n" % len(self.archive), self.archive)
        self.assertRegex(said, r"^p 1\nh 0\nx \d+\n$")

    def test_it_comes_once(self):
        before = self.ask(b"system 0\n")
        rest = (r" \d+ \d+ 0\nb 1 up none\nF 0\nY 0 0 0 0\nC 1\ns 1\nV 1\nA 1\ng 0\nR [\d.]+\n"
                r"y 0\n\Z")
        self.assertRegex(before, r"\Ap 1\nh 0\nz 0\nm \d+ 0" + rest)
        self.bring()
        behind = self.ask(b"system 0\n")
        self.assertRegex(behind, r"\Ap 1\nh 1\nz 0\nm \d+ \d+" + rest)
        self.assertGreater(int(behind.split()[7]), int(before.split()[7]))  # bytes of files
        self.assertEqual(self.ask(b"system 5\n"), "p 1\nh 1\n")
        self.assertEqual(Run(self.world, "/bin/sh", "-c", "echo here").end()[0], "here\n")

    def test_no_program_runs_before(self):
        run = Run(self.world, "true")
        run.end()
        self.assertIn("no system yet", run.refusal)

    def test_what_a_client_left_unfinished_is_gone(self):
        half = self.archive[:len(self.archive) // 2]
        client = self.world.connect(first=b"system %d\n" % len(self.archive) + half)
        client.expect("h 0\n")
        self.assertRegex(self.ask(b"system 9\n"), r"\Ap 1\nh 2\nr \d+\nanother client")
        client.close()
        world.wait_until(lambda: "another" not in self.ask(b"system 9\n", b"no archive"), "it left")
        self.archive = archive({"/only/cat": "/usr/bin/cat", **programs("/bin/sh")})
        self.bring()
        said = Run(self.world, "/bin/sh", "-c", "echo /usr/bin/*").end()[0]
        self.assertEqual(said, "/usr/bin/*\n")

    def test_what_is_no_archive_is_refused(self):
        self.assertIn("\nr ", self.ask(b"system 2000\n", b"x" * 2000))
        self.bring()

    def test_more_files_join_it(self):
        more = archive({"/srv/a/text": b"one\n"})
        self.assertIn("no system yet", self.ask(b"files %d\n" % len(more), more))
        self.bring()
        for text in (b"one\n", b"another\n"):
            more = archive({"/srv/a/text": text})
            self.assertIn("\nx 1\n", self.ask(b"files %d\n" % len(more), more))
            said = Run(self.world, "cat", "text", folder="/srv/a").end()[0]
            self.assertEqual(said, text.decode())


class Ssh(unittest.TestCase):
    """It leads the cluster's owner to port 7000, under any name."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        host, owner = (ssh_clients.make_key(os.path.join(folder.name, name))
                       for name in ("host", "owner"))
        keys = (ssh_clients.seed_bytes(host), ssh_clients.public_bytes(owner))
        self.world = LinuxWorld(programs("/usr/bin/true"), ports=(22,), keys=keys)
        self.addCleanup(self.world.stop)
        self.options = ssh_clients.options(folder.name, self.world.forwards[22])

    def ssh(self, *words, said=b""):
        return subprocess.run(["ssh", *self.options, *words], input=said, capture_output=True,
                              timeout=world.DEADLINE_S, check=False)

    def test_the_port_is_reached(self):
        result = self.ssh("-W", "127.0.0.1:7000", "main@127.0.0.1", said=b"system 0\n")
        self.assertRegex(result.stdout, rb"\Ap 1\nh 1\nz 0\nm ", result.stderr)

    def test_a_connection_goes_on_with_newer_code(self):
        client = subprocess.Popen(["ssh", *self.options, "-W", "127.0.0.1:7000", "main@127.0.0.1"],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(client.communicate)
        self.addCleanup(client.kill)
        client.stdin.write(b"system 5\n"[:6])
        client.stdin.flush()
        self.world.renew()
        client.stdin.write(b" 0\n")
        client.stdin.flush()
        self.assertRegex(client.stdout.read(), rb"\Ap 1\nh 1\nz 0\nm ")
