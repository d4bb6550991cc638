"""Whatever clients leave waiting, others still get in, by each way."""

import unittest

import test_ssh
from sets import slow
from test_standard_input import Feeding
from world import WorldTest, parse_exec, wait_until

WAITS = "import sys; print('up'); sys.stdin.read()"
CONNECTIONS_MAX = 48


def check_ways_in(test, world):
    """Programs, files and a prompt, as `exec`, `run`, `put`, `get` and `attach` ask for them."""
    test.assertEqual(world.exec("6 * 7"), ("42\n", False))
    program = Feeding(world, "print(6 * 7)", "app", own=True)
    program.client.expect(r"session \S+\n")
    test.assertEqual(program.output(), ("42\n", False))
    files = world.connect(first=b"exec /files 1\nput 1 3\naxyzget 1\na")
    files.expect(r"files 1\nok\nis (text 3 0|bytes 3 0 420)\nxyzok\n")
    files.close()
    prompt = world.session("main")
    prompt.send("6 * 7\n")
    prompt.expect("42\n>>> $")
    prompt.close()


class PlacesTest(WorldTest):
    def start_waiting(self, count, **options):
        clients = []
        for _ in range(count):
            feeding = Feeding(self.world, WAITS, **options)
            feeding.client.expect("up\n.*i ")
            clients.append(feeding)
        return clients

    def test_programs_that_wait_for_input_keep_nobody_out(self):
        waiting = self.start_waiting(CONNECTIONS_MAX + 12)
        check_ways_in(self, self.world)
        output = waiting[0].client.read_to_end()
        self.assertIn(b"needs the place of this one", output)
        self.assertTrue(output.endswith(b"x 1\n"))
        waiting[-1].client.send(b"i 0\n")  # the last ones are still there
        self.assertEqual(parse_exec(waiting[-1].client.read_to_end()[-4:]), ("", False))

    def test_programs_in_sessions_that_wait_for_input_keep_nobody_out(self):
        self.start_waiting(40, name="app", own=True)
        check_ways_in(self, self.world)

    def test_programs_whose_output_nobody_takes_keep_nobody_out(self):
        clients = [self.world.start_exec("while True: print('x' * 1000)") for _ in range(2)]
        for client in clients:
            client.expect("xxx")
        self.world.rest()
        self.start_waiting(20)
        check_ways_in(self, self.world)
        for client in clients:
            self.assertIn(b"needs the place of this one", client.read_to_end())

    def test_silent_clients_of_files_keep_nobody_out(self):
        clients = [self.world.connect(first=b"exec /files 1\nput 1 9\na") for _ in range(30)]
        for client in clients:
            client.expect("files 1\n")
        check_ways_in(self, self.world)

    def test_short_programs_leave_those_that_wait_alone(self):
        waiting = self.start_waiting(10)
        for _ in range(20):
            self.assertEqual(self.world.exec("1"), ("1\n", False))
        for feeding in waiting:
            feeding.client.send(b"i 0\n")
            self.assertTrue(feeding.client.read_to_end().endswith(b"x 0\n"))


class SshPlacesTest(unittest.TestCase):
    setUp = test_ssh.SshTest.setUp
    tearDown = test_ssh.SshTest.tearDown
    path = test_ssh.SshTest.path
    command = test_ssh.SshTest.command
    ssh = test_ssh.SshTest.ssh
    start = test_ssh.SshTest.start

    @slow
    def test_commands_that_wait_for_input_keep_nobody_out(self):
        for _ in range(30):
            self.assertEqual(self.start(WAITS).stdout.readline(), b"up\n")
        self.assertEqual(self.ssh("6 * 7"), (0, "42\n", ""))
        check_ways_in(self, self.world)

    @slow
    def test_silent_clients_of_sftp_keep_nobody_out(self):
        for number in range(6):
            client = self.start(program="sftp")
            client.stdin.write(b"mkdir /folder%d\n" % number)
            client.stdin.flush()
            wait_until(lambda: f"folder{number}" in self.world.value("list(root)"), "it is there")
        self.assertEqual(self.ssh("6 * 7"), (0, "42\n", ""))
