"""Every command ends after SIGTERM and after its --timeout, whatever hangs."""

import contextlib
import os
import pathlib
import pty
import re
import signal
import subprocess
import termios

import compose_project
import lab
import test_hosts_command
from lab import DEADLINE_S, EIDOLON, ROOT, TIMED_OUT, wait_until
from processes import Process, failure, wait_for
from sets import release

# The words behind DIR. The commands run side by side.
COMMANDS = {
    **dict.fromkeys(
        ("deploy", "start", "status", "events", "up", "down", "ps", "attach", "session list",
         "history", "desktop", "screen", "forward list", "ntp", "upgrade", "scrub", "world reboot",
         "world acknowledge", "world resume", "world reset", "port", "shell"), ""),
    "keys rotate": "", "admin add": "ann wait.sh", "admin join": "wait.sh wait.sh",
    "admin list": "", "admin remove": "ann", "admin recover": "--cluster none",
    "monitor-key": "monitor", "ssh": "-- true", "exec": "1", "run": "wait.sh", "put": "wait.sh",
    "session show": "main", "session end": "main", "get": "/etc/passwd got", "history keep": "new",
    "history drop": "1", "rewind": "1 --yes", "object restore": "1", "forward": "80",
    "object upgrade": "--yes", "object export": "/ exported", "object import": "wait.sh /new",
    "call": "/none method", "object list": "", "object show": "/none", "object links": "",
    "object grant": "/none", "object revoke": "0" * 16, "object link": "/new -",
    "object unlink": "/none", "vlan": "20:192.168.20.5/24",
    "network set": "--mtu 1400", "history retention": "--keep 3d", "compose": "ps",
    "network ports": "80", "node ready": "--wait 1000", "migrate": "--delete-old",
    "forward remove": "80", "move": "1", "resize": "--memory 512", "world isolation": "on",
    "node start": "1", "node lose-disk": "1", "node manage": "1 status",
    "node add": "--spare", "node remove": "1", "node replace": "1", "node set": "1 --lead avoid",
    "fault cut": "1 outside", "fault isolate": "1", "log": "--service any", "capture": "--stop",
    "image": "1 --iso node.iso", "backup": "backup --passphrase-file wait.sh",
    "backup --unfollow": "",
}
# These may end the fault, so they come last.
CURES = {"recover": "--yes", "fault heal": "", "node stop": "1", "node kill": "1", "stop": "",
         "destroy": ""}
WITHOUT_CLUSTER = {"list", "host drain", "host resume",
                   "backup --list", "backup --verify", "backup --prune",
                   "create", "restore", "demo", "--version", "node install", "node run",
                   "node uninstall", "switch", "check"}
ENDLESS = {"backup --follow"}  # it outlasts every fault
WAITS = "#!/bin/sh\necho ready; exec sleep 1000000\n"


def is_asleep(process):
    return pathlib.Path(f"/proc/{process.pid}/stat").read_text().rpartition(") ")[2][0] == "S"


class Checks:
    """For a TestCase with the `directory` of a running cluster."""

    prefix = ()

    def prepare(self):
        self.project = compose_project.Project(self.folder())
        self.project.describe({"db": {"healthcheck": {"test": "false", "start_period": "1h"}}})
        self.project.write("wait.sh", WAITS)
        self.project.write("grub-mkrescue", WAITS)
        for name in "wait.sh", "grub-mkrescue":
            (self.project.directory / name).chmod(0o700)

    def begin(self, verb, *words, **options):
        path = {"PATH": f"{self.project.directory}:{os.environ['PATH']}"}
        return self.enterContext(Process(
            [*self.prefix, EIDOLON, *verb.split(), self.directory, *words],
            cwd=self.project.directory, env=os.environ | self.project.environment | path,
            **{"stdin": subprocess.DEVNULL, **options}))

    def begin_until(self, text, *words):
        process = self.begin(*words)
        wait_for(process, lambda: text in process.output(), f"it prints {text}")
        return process

    def terminal(self):
        ends = pty.openpty()
        for end in ends:
            self.addCleanup(os.close, end)
        return ends[1]

    def status_of(self, process):
        try:
            return process.wait(DEADLINE_S)
        except subprocess.TimeoutExpired:
            raise failure(process, "it does not end") from None

    def terminate(self, processes):
        for process in processes:
            wait_until(lambda: process.poll() is not None or is_asleep(process), "it waits")
            process.terminate()
        for process in processes:
            self.assertNotIn(self.status_of(process), (-signal.SIGABRT, -signal.SIGSEGV))
            self.assertNotIn("usage:", process.output())

    def begin_all(self, table):
        return [self.begin(verb, *words.split(), stdin=self.terminal())
                for verb, words in table.items()]

    def check(self, fault):
        self.prepare()
        terminal = self.terminal()
        settings = termios.tcgetattr(terminal)
        running = [self.begin("shell", stdin=terminal, stdout=terminal),
                   self.begin_until("ready", "run", "wait.sh"),
                   self.begin_until("ready", "shell", "--", "sh", "-c", WAITS)]
        wait_for(running[0], lambda: termios.tcgetattr(terminal) != settings, "the terminal is raw")
        fault()
        timed = self.begin("exec", "--timeout", "1", "1")
        self.terminate(running)
        self.assertEqual(termios.tcgetattr(terminal), settings)
        self.assertIn(self.status_of(timed), (lab.FAILED, lab.NO_QUORUM, TIMED_OUT))
        timed = self.begin("start", "--timeout", "1")  # it replaces a hung background process
        self.terminate(self.begin_all(COMMANDS))
        self.assertGreaterEqual(self.status_of(timed), 0)
        self.terminate(self.begin_all(CURES))


class Table(lab.TestCase):
    BESIDE_OTHERS = True

    def test_it_has_every_command(self):
        table = pathlib.Path(ROOT, "cluster-sim/command/table.c").read_text()
        names = {*COMMANDS, *CURES, *WITHOUT_CLUSTER, *ENDLESS}
        self.assertEqual(set(re.findall(r"&cmd_(\w+)", table)),
                         {re.sub("[ -]+", "_", name.lstrip("-")) for name in names})


@release
class Local(Checks, lab.TestCase):
    def boot(self, nodes):
        cluster = self.cluster(nodes, system="small")
        self.directory = cluster.directory
        return cluster

    def hang(self, pid):
        descriptor = os.pidfd_open(pid)

        def resume():
            with contextlib.suppress(ProcessLookupError):
                signal.pidfd_send_signal(descriptor, signal.SIGCONT)
            os.close(descriptor)

        self.addCleanup(resume)
        signal.pidfd_send_signal(descriptor, signal.SIGSTOP)

    def test_without_a_quorum(self):
        cluster = self.boot(3)
        self.check(lambda: [cluster.isolate(node) for node in (1, 2)])

    def test_with_a_hung_node(self):
        cluster = self.boot(1)
        self.check(lambda: self.hang(cluster.node(1)["pid"]))

    def test_with_a_hung_background_process(self):
        self.boot(1)
        pid = int(pathlib.Path(self.directory, "switch.pid").read_text().split()[0])
        self.check(lambda: self.hang(pid))

    def test_up_keeps_its_timeout_when_the_world_pauses(self):
        cluster = self.boot(1)
        self.prepare()
        up = self.begin_until("db: start", "up", "--timeout", "3")
        self.hang(cluster.node(1)["pid"])
        self.assertEqual(self.status_of(up), TIMED_OUT)

    def test_a_slow_program_is_waited_for_but_a_reader_that_hangs_is_not(self):
        self.boot(1)
        self.prepare()
        slow = self.begin_until("ready", "shell", "--", "sh", "-c",
                                "trap 'sleep 8; exit 7' TERM; echo ready; sleep 1000000 & wait")
        slow.terminate()
        unread = self.begin("exec", "--timeout", "3", "print('x' * 200000)", stdout=subprocess.PIPE)
        self.assertEqual([self.status_of(slow), self.status_of(unread)], [7, TIMED_OUT])


@release
class OnHosts(Checks, test_hosts_command.OnHosts):
    OPTIONS = ("--system", "small")

    def test_with_silent_hosts(self):
        self.wait_state("ok")
        self.prefix = self.client.command()
        self.check(lambda: [host.pull_cable() for host in self.hosts])
