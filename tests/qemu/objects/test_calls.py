"""`call`, `object list` and `object show`, the command inside a world, and objects in C."""

import json
import re

import c_objects
import lab
from lab import DEGRADED, FAILED, OK, TIMED_OUT, USAGE, wait_until
from scenario import Scenario, covers
from sets import release

ACCOUNT = """
import eidolon, threading
class Account:
    def __init__(self): self.balance = 0
    def deposit(self, amount):
        if self.balance + amount < 0: raise ValueError('overdrawn \\x1b[2J')
        self.balance += amount
        return self.balance
    def show(self, *values, **named): return repr([*values, *named.items()])
    def echo(self, value): return value
    def wait(self): threading.Event().wait()
"""
IN_PYTHON = """
import eidolon, sys
class Counter:
    def add(self, amount):
        self.count += 10 * amount
        return self.count
counter = Counter()
eidolon.serve(sys.argv[1], counter, upgrade=vars(counter).update)
"""
# As `setfacl -m u:nobody:rw`.
PERMIT_NOBODY = """
import os, struct
entries = (1, 6, -1), (2, 6, 65534), (4, 0, -1), (16, 6, -1), (32, 0, -1)
os.setxattr('/mixed', 'system.posix_acl_access',
            struct.pack('<I', 2) + b''.join(struct.pack('<HHi', *entry) for entry in entries))
"""


class WithCalls(Scenario, lab.TestCase):
    def call(self, *words, **options):
        return json.loads(self.cluster.command("call", *words, **options))

    def shell(self, line):
        return self.cluster.command("shell", "--", "sh", "-ec", line)

    def process_ids(self):
        """Not by `ls`, which fails if a process exits between its readdir and its stat."""
        return self.shell("cd /proc; echo [0-9]*").split()

    def replace(self, old, command, path):
        """Takes and returns the process ID of a server."""
        new = c_objects.serve(self.cluster, command, path)
        wait_until(lambda: old not in self.process_ids(), "the old server has ended")
        return new


class Calls(WithCalls):
    OPTIONS = {"nodes": 1}
    PROGRAM = ACCOUNT

    def account(self, name):
        self.cluster.execute(f"root.{name} = Account()")
        return f"/{name}"

    @covers("call")
    def test_call_prints_the_result_or_the_exception(self):
        path = self.account("acct")
        self.assertEqual(self.call(path, "deposit", 5), 5)
        self.assertEqual(self.shell("eidolon call /acct deposit -2"), "3\n")
        result = self.cluster.try_command("call", path, "deposit", -4)
        self.assertEqual((result.returncode, result.stdout, result.stderr),
                         (FAILED, "", "eidolon: ValueError: overdrawn ?[2J\n"))
        self.assertExit(self.cluster.try_command("call", "/missing", "f"), FAILED, "No such file")
        self.assertExit(self.cluster.try_command("call", "/etc", "f"), FAILED, "not an object")
        self.assertExit(self.cluster.try_command("call", path, "wait", "--timeout", 1),
                        TIMED_OUT, "may still run")

    def test_values_are_json_or_strings(self):
        path, huge = self.account("typed"), -2 ** 70
        self.assertEqual(
            self.call(path, "show", -1.5, huge, f'"{huge}"', "007", "", "é b", "--", "--help"),
            repr([-1.5, huge, str(huge), "007", "", "é b", "--help"]))
        text = f'{{"a":[{huge},0.1,"\\u009b{{\\"$int\\":\\"{huge}\\"}}"]}}'
        self.assertEqual(self.cluster.command("call", path, "echo", text), text + "\n")
        self.assertEqual(self.call(path, "show", "--params", "-", stdin='{"a": 1}'), "[('a', 1)]")
        for words in "--params {", "--params 1", "1 --params []", "--timeout x", "--timeout", "-x":
            self.assertExit(self.cluster.try_command(
                "shell", "--", "eidolon", "call", path, "show", *words.split()), USAGE, "eidolon: ")

    @covers("object list", "object show")
    def test_a_counter_in_c_is_listed_called_and_replaced(self):
        c_objects.install(self.cluster, c_objects.COUNTER, c_objects.COUNTER2, c_objects.CALLER)
        directory = "/" + "long" * 30
        path = f"{directory}/counter"
        self.shell(f"mkdir {directory}")
        old = c_objects.serve(self.cluster, "counter", path)
        self.assertEqual(self.shell(f"stat -c %a {path}; chmod 660 {path}; caller {path}"),
                         "600\n1\n")
        self.assertEqual(self.cluster.evaluate(f"root.{directory[1:]}.counter.add(1)"), 2)
        listed = self.cluster.command("object", "list", directory, "-o", "json")
        self.assertIn("'class': 'Counter'", str(json.loads(listed)))
        reference = self.call(path, "rpc.grant", '["add"]')

        self.replace(old, "counter2", path)
        self.assertEqual(self.call(json.dumps(reference), "add", -1), 1)
        shown = json.loads(self.cluster.command("object", "show", path, "-o", "json"))
        self.assertEqual(shown["values"], {"count": 1, "peak": 2})
        self.assertEqual(self.shell(f"stat -c %a {path}; ls -A {directory}"), "660\ncounter\n")
        self.assertEqual(self.call(path, "rpc.revoke"), 1)
        self.assertExit(self.cluster.try_command("call", reference["$ref"], "add", 1),
                        FAILED, "revoked")

    def test_a_world_without_the_command_is_told_to_upgrade(self):
        program = self.shell("readlink /usr/bin/eidolon").strip()
        self.shell(f"mv {program} /tmp/moved")
        self.addCleanup(self.shell, f"mv /tmp/moved {program}")
        self.assertExit(self.cluster.try_command("object", "list"), FAILED, "object upgrade")


@release
class Replicated(WithCalls):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        c_objects.install(cls.cluster, c_objects.COUNTER, c_objects.COUNTER2, c_objects.CALLS)

    def test_calls_within_a_world_wait_for_no_commit(self):
        def commits():
            return max(node["commit_index"] for node in self.cluster.status()["nodes"])

        c_objects.serve(self.cluster, "counter", "/quick")
        before = commits()
        self.shell("object_calls /quick 1 1000")
        self.assertLess(commits() - before, 500)
        self.assertEqual(self.call("/quick", "add", 0), 1000)

    def test_each_call_counts_once_through_replacements_and_a_failover(self):
        def count():
            self.assertEqual(self.shell("cat /tmp/errors"), "")
            return self.call("/busy", "add", 0)

        old = c_objects.serve(self.cluster, "counter", "/busy")
        token = self.call("/busy", "rpc.reference")["$ref"]
        caller = self.shell(f"object_calls {token} 100000000 10 >/dev/null 2>/tmp/errors & echo $!")
        self.addCleanup(self.shell, f"kill {caller}")
        for number in range(3):
            old = self.replace(old, "counter2", "/busy")
            if number == 1:
                leader = self.cluster.host()
                self.cluster.kill(leader)
                self.cluster.wait_host(other_than=leader)
            before = count()
            wait_until(lambda: count() > before, "the caller continues")

    def test_c_and_python_replace_each_other_and_keep_the_acl(self):
        def as_nobody(line):
            return self.cluster.try_command("shell", "--", "su", "-s", "/bin/sh", "nobody",
                                            "-c", f"eidolon call {line}")

        old = c_objects.serve(self.cluster, "counter", "/mixed")
        self.assertExit(as_nobody("/mixed add 1"), FAILED, "Permission denied")
        token = self.call("/mixed", "rpc.grant")["$ref"]
        self.assertEqual(as_nobody(f"{token} add 1").stdout, "1\n")
        self.cluster.execute(PERMIT_NOBODY)
        for command, count in (f"python3 -c '{IN_PYTHON}'", 11), ("counter2", 12):
            old = self.replace(old, command, "/mixed")
            self.assertEqual(as_nobody("/mixed add 1").stdout, f"{count}\n")
        self.assertExit(as_nobody("/mixed rpc.handover"), FAILED, "is for root")

    def test_a_boot_keeps_a_users_own_eidolon(self):
        self.shell("mv /usr/bin/eidolon /root; echo mine >/usr/bin/eidolon")
        self.addCleanup(self.shell, "mv /root/eidolon /usr/bin")
        c_objects.serve(self.cluster, "counter", "/stale")
        self.cluster.command("world", "reboot", "--force")
        self.assertEqual(self.shell("cat /usr/bin/eidolon"), "mine\n")
        self.cluster.command("world", "acknowledge")  # the counter could not save
        c_objects.serve(self.cluster, "counter", "/stale")


@release
class SavedState(lab.TestCase):
    UNIT = r"[Service]\nExecStart=/usr/local/bin/saving_server /counter\n" \
           r"[Install]\nWantedBy=multi-user.target\n"

    def start(self):
        cluster = self.cluster(nodes=1, system="small")
        c_objects.install(cluster, c_objects.SAVING_SERVER)
        self.shell = lambda line: cluster.command("shell", "--", "sh", "-ec", line)
        return cluster

    def assert_counts(self, cluster, count, path="/counter"):
        wait_until(lambda: cluster.try_command("call", path, "rpc.describe").returncode == OK,
                   "the counter answers")
        self.assertEqual(int(cluster.command("call", path, "add")), count)

    def await_loss(self, cluster):
        """Returns the crash point that `status` names."""
        wait_until(lambda: cluster.try_command("status").returncode == DEGRADED, "it is degraded")
        said = cluster.try_command("status")
        return re.search(r"eidolon rewind \S+ (\d+)", said.stdout + said.stderr)[1]

    def test_a_service_keeps_it_over_reboots_and_gets_it_back_from_a_crash_point(self):
        cluster = self.start()
        self.shell(f"mkdir -p /etc/systemd/system; printf '{self.UNIT}' "
                   ">/etc/systemd/system/counter.service; systemctl enable --now counter")
        self.assert_counts(cluster, 1)
        self.shell("systemctl restart counter")
        self.assert_counts(cluster, 2)
        cluster.command("world", "reboot")
        self.assert_counts(cluster, 3)
        cluster.command("world", "reboot", "--cold", timeout_s=600)
        self.assert_counts(cluster, 4)
        for count, ending in ((5, ("shell", "--", "sh", "-c", "kill -9 $(pidof saving_server)")),
                              (7, ("call", "/counter", "misbehave", "_exit")),
                              (8, ("world", "reboot", "--force"))):
            cluster.try_command(*ending)
            cluster.command("rewind", self.await_loss(cluster), "--yes")
            self.shell("systemctl restart counter")
            self.assert_counts(cluster, count)
            self.assertExit(cluster.try_command("status"), OK)

    def test_an_ordinary_user_causes_one_crash_point_and_one_acknowledgement(self):
        cluster = self.start()
        for number in range(3):
            pid = c_objects.serve(cluster, "sh -c 'exec saving_server $0 user'", f"/tmp/{number}")
            self.shell(f"kill -9 {pid}; while test -e /proc/{pid}; do sleep 0.1; done")
            if number == 0:
                self.await_loss(cluster)
                cluster.command("world", "acknowledge")
        self.assertExit(cluster.try_command("shell", "--", "saving_server", "/tmp/2", "user"),
                        FAILED, "without saving")
        self.assertExit(cluster.try_command("status"), OK)
        self.assertEqual([point["kind"] for point in cluster.moments()].count("crash"), 1)
