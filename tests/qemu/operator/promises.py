"""An operator at a cluster, who checks five promises and reads no other message than the advice.

1. Acknowledged writes stay. Each write appends a number to a Python object and to a file.
2. `ok` means that the world serves, and, unless a command is running, that nothing is unfinished.
3. Each backup that succeeds restores, with the writes acknowledged before it, and with its keys.
4. The commands that `status` prints lead back to `ok`.
5. Once `status` shows no lag, the repository of `backup --follow` has all acknowledged writes.

Each command is printed with its result, so the output of a failed test is a transcript.
"""

import collections
import contextlib
import itertools
import json
import os
import pathlib
import re
import shlex
import subprocess
import time

import host_site
import lab
from lab import OK
from processes import Process, wait_for
from stop_points import SteppedCommand

SETTLE_S = 180
SECRET = "--passphrase-file", "secret"
READ = "print([root.ledger, [int(line) for line in open('/root/ledger')]])"
WRITE = """root.ledger.append({0})
with open('/root/ledger', 'a') as file: print({0}, file=file)
""" + READ
ADVICE = re.compile(r"[:;] eidolon ([^;(\n]*)")
# They only look, undo a choice, give up data, or have a placeholder.
NOT_FOLLOWED = re.compile(r"^(status|log|events|history|shell|get|backup|restore|create|rewind"
                          r"|world (reset|acknowledge|isolation)|node lose-disk|node stop|stop)\b"
                          r"| [A-Z]+\b")

Backup = collections.namedtuple("Backup", "id writes")


class Operator(lab.TestCase):
    """At a cluster on this machine. `directories` are its administrators', in `place`."""

    prefix = ()  # runs a command on the workstation
    has_hosts = False

    def setUp(self):
        self.place = pathlib.Path(self.folder())
        (self.place / "bin").mkdir()
        (self.place / "bin/eidolon").symlink_to(lab.EIDOLON)
        self.environment = {**os.environ, "PATH": f"{self.place}/bin:{os.environ['PATH']}"}

    def begin(self, nodes):
        self.began, self.numbers = time.monotonic(), itertools.count(1)
        self.directories, self.dead_hosts, self.drained = ["c"], set(), None
        self.acknowledged, self.is_rewinding = set(), False
        self.backups, self.owner_keys = [], set()
        (self.place / "secret").write_text("four words of mine\n")
        self.create_cluster(nodes)
        self.must("exec", "c", "root.ledger = []; open('/root/ledger', 'w').close()")
        self.settle()

    def create_cluster(self, nodes):
        self.assertExit(lab.eidolon("create", self.place / "c", "--system", "small",
                                    "--nodes", nodes, *host_site.PATIENT), OK)
        self.addCleanup(self.remove_cluster, lab.Cluster(str(self.place / "c")))
        self.must("start", "c")

    # Commands

    def note(self, text):
        print(f"{time.monotonic() - self.began:6.1f}  {text}")

    def run_quietly(self, *words):
        return subprocess.run([*self.prefix, "eidolon", *map(str, words)], cwd=self.place, input="",
                              env=self.environment, capture_output=True, text=True, timeout=400)

    def attempt(self, *words):
        result = self.run_quietly(*words)
        error = result.stderr.strip().rpartition("\n")[2] if result.returncode else ""
        self.note(f"{' '.join(map(str, words)).splitlines()[0]}: {result.returncode} {error}")
        return result

    def must(self, *words):
        result = self.attempt(*words)
        self.assertExit(result, OK)
        return result.stdout

    def stepped(self, *words):
        self.note(f"{' '.join(map(str, words))} begins")
        return SteppedCommand(self.prefix, ["eidolon", *map(str, words)], cwd=self.place,
                              env=self.environment)

    def report(self, *words):
        result = self.run_quietly(*words, "-o", "json")
        self.assertTrue(result.stdout, result.stderr)
        return json.loads(result.stdout)

    def status(self, directory=None):
        return self.report("status", directory or self.directories[0])

    def nodes(self, **wanted):
        return [node["id"] for node in self.status()["nodes"] if wanted.items() <= node.items()]

    def new_hosts(self, count):
        """The arguments that give `node add` so many machines."""
        return ["--count", count]

    def new_key(self, name):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.place / name],
                       check=True)
        return f"{name}.pub"

    def fail_power(self):
        for node in self.nodes():
            self.attempt("node", "kill", self.directories[0], node)

    # Promise 1

    def assert_holds(self, printed, writes):
        for name, ledger in zip(("object", "file"), json.loads(printed), strict=True):
            self.assertEqual(writes - set(ledger), set(), f"the {name} lacks acknowledged writes")
            self.assertEqual(len(ledger), len(set(ledger)), f"the {name} has a write twice")

    def try_write(self, directory, timeout_s=lab.DEADLINE_S):
        """False: it is not acknowledged, and may or may not take effect."""
        number = next(self.numbers)
        result = self.attempt("exec", directory, "--timeout", timeout_s, WRITE.format(number))
        if result.returncode == OK:
            self.acknowledged |= set() if self.is_rewinding else {number}
            self.assert_holds(result.stdout, self.acknowledged)
            self.ledger = set(json.loads(result.stdout)[0])
        return result.returncode == OK

    # Promise 2

    def is_served(self, directory):
        """A rewind that is under way may end one connection."""
        return self.try_write(directory) or self.is_rewinding and self.try_write(directory)

    def write(self, directory):
        self.assertTrue(self.is_served(directory), "ok, but the world does not serve")

    def observe(self, directory):
        """What a monitor and a client do while a command is stopped or just dead."""
        state = self.status(directory)["state"]
        self.note(f"status {directory}: {state}")
        if state != "ok":
            self.try_write(directory, timeout_s=1)
        elif not self.is_served(directory):  # the last change may have taken effect only now
            self.assertNotEqual(self.status(directory)["state"], "ok", "the world does not serve")

    def shape(self):
        """What a command that has not taken effect must leave as it was."""
        status = self.status()
        settings = (self.place / self.directories[0] / "cluster").read_text()
        return ([(node["id"], node["vlan"]) for node in status["nodes"]],
                re.findall(r"^(?:world_memory_mib|world_address|vlan) .*", settings, re.M))

    def assert_finished(self, directory):
        status = self.status(directory)
        self.assertFalse(status["roster"] and status["roster"]["changing"], status)
        self.assertLessEqual({node["wanted"] for node in status["nodes"]},
                             {"voter", "spare", None}, status)
        self.assertEqual(len({json.dumps(node["vlan"]) for node in status["nodes"]}), 1, status)
        # Unfinished work would make it refuse.
        self.must("node", "set", directory, "--spare-after", 600 + next(self.numbers))

    # Promise 3

    def back_up(self, directory):
        writes = set(self.acknowledged)
        result = self.attempt(*self.backup_words(directory))
        if result.returncode == OK:
            self.keep_backup(result.stdout, writes)
        return result

    def backup_words(self, directory):
        self.owner_keys.add((self.place / directory / "ssh/owner.pub").read_text())
        return "backup", directory, "vault", "--incremental", *SECRET, "-o", "json"

    def keep_backup(self, printed, writes):
        self.backups.append(Backup(re.search(r'"id": ?"(\w+)"', printed)[1], writes))

    def lose_cluster(self):
        self.must("destroy", "c")

    def assert_backups_restore(self):
        """Ends the cluster, since a backup must do without it."""
        self.assertExit(self.back_up(self.directories[0]), OK)
        self.lose_cluster()
        self.addCleanup(self.run_quietly, "destroy", "restored")
        for backup in self.backups:
            self.must("restore", "vault", "restored", "--backup", backup.id, *SECRET)
            self.assertIn((self.place / "restored/ssh/owner.pub").read_text(), self.owner_keys)
            self.must("start", "restored")
            self.assert_holds(self.must("exec", "restored", READ), backup.writes)
            self.must("destroy", "restored")

    # Promise 4

    def advice(self, directory):
        """The commands that `status` prints, if their conditions hold."""
        nodes = self.status(directory)["nodes"]
        dead = {str(node["id"]) for node in nodes if node["host"] in self.dead_hosts}
        lost = dead | {str(node["id"]) for node in nodes if node["state"] == "joining"}
        for line in ADVICE.findall(self.run_quietly("status", directory).stdout):
            words = shlex.split(line)
            if words[:2] == ["node", "replace"] and words[-1] == "HOST":
                if words[3] in dead:
                    yield words
            elif words[0] == "recover":
                if 2 * len(lost) >= len(nodes):
                    yield [*words, "--yes"]
            elif not NOT_FOLLOWED.search(line) and not self.dead_hosts & set(words):
                yield [*words, "--yes"] if words[:2] == ["node", "remove"] else words

    def settle(self, directory=None):
        """Follows the advice until the cluster is `ok`, and then checks what that promises."""
        directory = directory or self.directories[0]
        tries = collections.Counter()

        def is_ok():
            status = self.status(directory)
            if status["state"] == "ok" and not status["faults"]:
                return not status.get("operation")  # its command is dead, which will show
            words = min(map(tuple, self.advice(directory)), key=tries.__getitem__, default=None)
            if words:
                tries[words] += 1
                self.attempt(*(self.new_hosts(1)[0] if word == "HOST" else word for word in words))
            return False

        try:
            lab.wait_until(is_ok, "the advice of `status` leads to ok", SETTLE_S, pause_s=0.5)
        except lab.DeadlineError as error:
            self.fail(f"{error}\n{self.run_quietly('status', directory).stdout}")
        for each in self.directories:
            self.write(each)
        self.assert_finished(directory)

    # Promise 5

    @contextlib.contextmanager
    def following(self):
        directory, copy = self.directories[0], f"followed{next(self.numbers)}"
        self.note(f"backup {directory} {copy} --follow begins")
        with Process([*self.prefix, "eidolon", "backup", directory, copy, "--follow",
                      "--every", "1s", "--new-repository", *SECRET],
                     cwd=self.place, env=self.environment) as service:
            def await_level():
                wait_for(service, lambda: self.status(directory)["far_copy_behind_ms"] == 0,
                         "the copy is level", SETTLE_S, pause_s=0.5)
            await_level()
            yield
            await_level()
        self.must("backup", directory, "--unfollow")
        self.must("backup", "--verify", copy, *SECRET)
        self.must("restore", copy, "drill", "--clone", *SECRET)
        try:
            self.must("start", "drill")
            self.assert_holds(self.must("exec", "drill", READ), self.acknowledged)
        finally:
            self.must("destroy", "drill")


class HostsOperator(Operator, host_site.Site):
    """At a cluster on hosts, which has a second administrator."""

    has_hosts = True

    def setUp(self):
        host_site.Site.setUp(self)
        self.prefix = self.client.command()
        self.machines = {}

    def new_hosts(self, count):
        added = [self.add_host(f"h{len(self.machines) + index}") for index in range(count)]
        self.machines.update({host.address: host for host in added})
        return [host.address for host in added]

    def create_cluster(self, nodes):
        machines = [self.machines[address] for address in self.new_hosts(nodes)]
        self.assertExit(lab.eidolon("create", self.place / "c", "--system", "small",
                                    *self.place_options("c", machines), *host_site.PATIENT), OK)
        self.must("deploy", "c")
        self.wait_state("c")
        for name in "ann", "eve":
            self.new_key(f"{name}.key")

    def settle(self, directory=None):
        super().settle(directory)
        if len(self.directories) == 1:
            name = "eve" if self.directories == ["ann"] else "ann"
            (self.place / f"{name}.invitation").unlink(missing_ok=True)
            self.must("admin", "add", *self.directories, name, f"{name}.key.pub")
            self.must("admin", "join", name, f"{name}.invitation", f"{name}.key")
            self.directories.append(name)
            self.write(name)

    def lose_hosts(self, nodes):
        """They stay dead."""
        for address in [each["host"] for each in self.status()["nodes"] if each["id"] in nodes]:
            self.note(f"host {address} dies")
            self.power_off(self.machines[address])
            self.dead_hosts.add(address)

    def lose_cluster(self):
        for host in self.machines.values():
            host.die()
