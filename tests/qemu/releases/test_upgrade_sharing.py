"""A running world of 0.14.1 that users share: after `upgrade`, no login and no full disk ends
another's work."""

import os
import subprocess

import compat
import earlier_releases
import ssh_clients
from lab import TestCase
from processes import read_line
from sets import release

DEADLINE_S = 600
LOGINS_MAX = 200  # of one user beside 8 of another, in a world of 1 GiB
JOB = "echo in; read line; echo got $line"
USERS = """
id=1000
for name in ann bob; do
    echo "$name:x:$id:$id::/home/$name:/bin/sh" >>/etc/passwd
    mkdir -p /home/$name/.ssh; echo '%s' >/home/$name/.ssh/authorized_keys
    chown -R $id /home/$name; id=$((id + 1))
done
"""
FILL = """exec python3 -c '
import itertools, os
file = os.open("large", os.O_WRONLY | os.O_CREAT)
os.write(file, b"kept")
for mib in itertools.count():
    if os.statvfs(".").f_bavail < %d << 8:
        break
    os.posix_fallocate(file, mib << 20, 1 << 20)'"""
GROW = 'import os; os.setuid(1001); input("in\\n"); data = b"x" * (128 << 20); print("got it")'


@release
@earlier_releases.needs(compat.RELEASE_0_14_1)
class UpgradeSharing(TestCase):
    def setUp(self):
        options = "--nodes", 1, "--system", "small", "--size", "1G", "--world-memory", 192
        self.world = compat.released_cluster(self, *options, release=compat.RELEASE_0_14_1)
        directory = os.path.dirname(self.world.directory)
        self.key = ssh_clients.make_key(os.path.join(directory, "key"))
        self.config = os.path.join(directory, "config")
        users = USERS % ssh_clients.public_text(self.key)
        self.world.old.command("shell", "--", "sh", "-ec", users)
        with open(self.config, "w") as file:
            file.write(self.world.old.command("ssh", "--config"))

    def start(self, *command):
        client = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, bufsize=0)
        self.addCleanup(client.communicate)
        self.addCleanup(client.kill)
        return client

    def ssh(self, user, command, *options):
        return self.start("ssh", "-F", self.config, "-i", self.key, *options, f"{user}@eidolon",
                          command)

    def output(self, user, command):
        return self.ssh(user, command).communicate(timeout=DEADLINE_S)[0].decode()

    def log_in(self, user, count):
        clients = [self.ssh(user, JOB, "-tt") for _ in range(count)]
        for client in clients:
            self.assertEqual(read_line(client), b"in\r\n")
        return clients

    def assert_all_continue(self, clients):
        for client in clients:
            client.stdin.write(b"it\n")
        for client in clients:
            self.assertIn(b"got it", client.communicate(timeout=DEADLINE_S)[0])

    def test_200_logins_of_one_user_leave_room_for_others(self):
        self.world.command("upgrade", timeout_s=DEADLINE_S)
        clients = self.log_in("bob", 8)
        for _ in range(4):
            clients += self.log_in("ann", LOGINS_MAX // 4)
        self.assertIn("too many logins", self.output("ann", "true"))
        clients += self.log_in("bob", 1) + self.log_in("root", 1)
        self.assertEqual(self.world.command("shell", "--", "echo", "in"), "in\n")
        self.assertEqual(self.world.execute("6 * 7"), "42\n")
        self.assert_all_continue(clients)
        self.assert_all_continue(self.log_in("ann", 8))

    def test_files_beyond_the_bound_stay_and_new_ones_leave_programs_their_memory(self):
        self.assertEqual(self.output("ann", FILL % 48), "")
        facts = "stat -c '%s %b' large; head -c 4 large"
        before = self.output("ann", facts)
        server = compat.Program(self.world.old, GROW)
        self.assertEqual(server.read_line(self.world.old), "in")
        self.world.command("upgrade", timeout_s=DEADLINE_S)

        self.assertEqual(self.output("ann", facts), before)
        size, used, available = map(int, self.output("ann", "df -m / | tail -n 1").split()[1:4])
        self.assertEqual((size, available), (1024, 0))
        self.assertTrue(int(before.split()[0]) >> 20 < used < size, used)
        self.assertIn("No space left", self.output("ann", "echo x >new"))
        self.assertEqual(self.output("ann", "rm large"), "")
        self.assertIn("No space left", self.output("ann", FILL % 0))
        server.press_enter(self.world)
        self.assertEqual(server.read_line(self.world), "got it")
