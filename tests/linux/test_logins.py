"""No login is evicted: one beyond a bound is refused, and administrators still get in."""

import socket
import subprocess
import unittest

import ssh_world
import world
from port_client import Run
from processes import read_line
from sets import slow

JOB = "echo in; read line; echo got $line"


class LoginsTest(ssh_world.SshTest):
    def setUp(self):
        self.common = self.options()  # it writes known_hosts, so not while clients connect

    def start(self, user, *options, command=JOB):
        client = subprocess.Popen(["ssh", *self.common, *options, f"{user}@world", command],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, bufsize=0)
        for end in client.stdin.close, client.stdout.close, client.wait, client.kill:
            self.addCleanup(end)
        return client

    def log_in(self, user, count=1):
        """All at once, each with a terminal and a command that waits."""
        clients = [self.start(user, "-tt") for _ in range(count)]
        for client in clients:
            self.assertEqual(read_line(client), b"in\r\n")
        return clients

    def assert_all_continue(self, clients):
        for client in clients:
            client.stdin.write(b"it\n")
        for client in clients:
            self.assertIn(b"got it\r\n", client.communicate(timeout=world.DEADLINE_S)[0])

    def assert_refused(self, user, message):
        result = self.ssh(f"{user}@world", "echo in")
        self.assertEqual((result.returncode, result.stdout), (255, b""))
        self.assertIn(message, result.stderr)

    def assert_root_gets_in(self):
        self.assert_all_continue(self.log_in("root"))
        self.assertEqual(self.as_root("echo in"), "in\n")


class SmallWorld(LoginsTest):
    memory_mib = 128
    CLIENTS_MAX = 48

    def test_user_at_the_bound_is_refused_and_all_others_continue_through_an_update(self):
        clients = self.log_in("bob") + self.log_in("ann", self.CLIENTS_MAX)
        self.assert_refused("ann", b"too many logins: user 1000 has 48")
        clients += self.log_in("bob")
        self.world.renew()
        self.assert_root_gets_in()
        self.assert_all_continue(clients)
        self.assert_all_continue(self.log_in("ann"))

    def test_strangers_evict_only_each_other(self):
        clients = self.log_in("bob")
        shell = Run(self.world, "/bin/sh", "-c", JOB, input=None)
        strangers = []
        for _ in range(3 * self.CLIENTS_MAX):
            strangers.append(socket.create_connection(("127.0.0.1", self.world.forwards[22])))
            self.addCleanup(strangers[-1].close)
            self.assertIn(b"SSH-2.0-", strangers[-1].recv(100))
        strangers[0].settimeout(world.DEADLINE_S)
        with strangers[0].makefile("rb") as first:
            self.assertIn(b"idle longest", first.read())
        self.assert_root_gets_in()
        self.assert_all_continue(clients + self.log_in("ann"))
        shell.type(b"it\n")
        self.assertEqual(shell.end(), ("in\ngot it\n", "", 0))

    @slow
    def test_roots_logins_leave_room_for_users_and_for_port_7000(self):
        clients = self.log_in("root", self.CLIENTS_MAX)
        self.assert_refused("root", b"too many logins")
        self.assertEqual(self.as_root("echo in"), "in\n")
        self.assert_all_continue(clients + self.log_in("ann"))

    @slow
    def test_commands_on_shared_connections_leave_processes_to_others(self):
        clients, said = [], b"in\n"
        while said == b"in\n":
            path = f"{self.folder}/master{len(clients) // 30}"
            clients.append(self.start("ann", "-oControlMaster=auto", f"-oControlPath={path}"))
            said = read_line(clients[-1])
        self.assertIn(b"too many programs", said)
        self.assertGreater(len(clients), self.CLIENTS_MAX)
        self.assert_all_continue(self.log_in("bob", 16))
        self.assert_root_gets_in()


@slow
class WorldOfOneGib(LoginsTest):
    memory_mib = 1024

    def test_all_users_together_have_a_bound_that_leaves_root_out(self):
        clients = self.log_in("ann", 204)
        self.assert_refused("ann", b"too many logins")
        clients += self.log_in("bob", 102)
        self.assert_refused("bob", b"all ordinary users have 306")
        self.assert_root_gets_in()
        self.assert_all_continue(clients)


if __name__ == "__main__":
    unittest.main()
