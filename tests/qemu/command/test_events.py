"""`eidolon events`, the hosts' journal, and figures for a monitor: what an operator sees the next
morning of a night in which nodes died, were stopped, and came back."""

import json
import os
import re
import signal
import socket
import subprocess
import time

import lab
from lab import DEGRADED, EIDOLON, FAILED, OK, USAGE, eidolon, wait_until
from sets import release
from test_hosts_command import OnHosts

SAMPLE = re.compile(r'^([a-z_]+)\{((?:[a-z_]+="(?:[^"\\\n]|\\[\\"n])*",?)+)\} (\d+(?:\.\d+)?)$')


def samples(text):
    """Of the text format: (name, labels but the id) to value. Each follows its HELP and TYPE."""
    found, told = {}, {}
    for line in text.splitlines():
        if line.startswith("# "):
            _, word, name, _ = line.split(" ", 3)
            told.setdefault(name, []).append(word)
            continue
        match = SAMPLE.match(line)
        assert match, line
        name, labels, value = match.groups()
        assert told[name] == ["HELP", "TYPE"], line
        labels, count = re.subn(r',cluster_id="[0-9a-f]{32}"', "", labels)
        assert count == 1, line
        found[name, labels] = float(value)
    return found


def words_in(folder):
    """A file with a passphrase."""
    path = os.path.join(folder, "words")
    with open(path, "w") as file:
        file.write("four words of mine\n")
    return path


@release
class Night(lab.TestCase):
    def events(self, cluster, *options):
        result = cluster.try_command("events", "-o", "json", *options)
        self.assertExit(result, OK)
        return json.loads(result.stdout)["events"]

    def told(self, cluster, kind, text=""):
        return [e for e in self.events(cluster) if e["kind"] == kind and text in e["text"]]

    def test_takeover_is_told_when_all_that_saw_it_has_started_anew(self):
        cluster = self.cluster()
        cluster.wait_state("ok")
        dead = cluster.host()
        cluster.kill(dead)
        (takeover,) = wait_until(lambda: self.told(cluster, "takeover"), "the takeover is told")
        self.assertEqual(takeover["level"], "warning")
        self.assertRegex(takeover["text"], f"from node {dead}, .*clients waited [0-9.]+ s")
        wait_until(lambda: self.told(cluster, "node", f"node {dead} is lost"), "its loss is told")
        status = cluster.status()
        self.assertEqual(status["takeovers"], 1)
        self.assertEqual(status["last_takeover"]["from"], dead)
        self.assertEqual(status["last_takeover"]["time"], takeover["time"])
        cluster.stop()
        self.assertEqual(self.told(cluster, "takeover"), [takeover])
        cluster.start()
        self.assertEqual(self.told(cluster, "takeover"), [takeover])
        self.assertEqual(cluster.status()["takeovers"], 0)  # of these nodes, since their start
        table = cluster.command("events", "--since", "1h")
        self.assertIn(takeover["text"], table)
        self.assertEqual(self.events(cluster, "--since", "2100-01-01"), [])
        self.assertExit(cluster.try_command("events", "--since", "yesterday"), USAGE, "12h")

    def test_node_that_is_stopped_gives_the_world_away_first(self):
        cluster = self.cluster()
        cluster.wait_state("ok")
        host = cluster.host()
        cluster.command("node", "stop", host)
        self.assertEqual(len(self.told(cluster, "move", f"went from node {host} to node")), 1)
        self.assertEqual(self.told(cluster, "takeover"), [])

    def test_backup_says_its_success_on_standard_output_and_is_remembered(self):
        """So that cron's `>/dev/null` keeps what failed."""
        cluster = self.cluster(nodes=1)
        cluster.wait_state("ok")
        self.assertIsNone(cluster.status()["last_backup"])
        folder = self.folder()
        saved = os.path.join(folder, "saved")
        backup = ["backup", saved, "--passphrase-file", words_in(folder)]
        result = cluster.try_command(*backup)
        self.assertExit(result, OK)
        self.assertIn(saved, result.stdout)
        self.assertEqual(result.stderr, "")
        self.assertIsNotNone(cluster.status()["last_backup"])
        self.assertEqual(len(self.told(cluster, "backup")), 1)
        result = cluster.try_command(*backup)  # it is there already
        self.assertExit(result, FAILED, saved)
        self.assertEqual(result.stdout, "")

    def test_figures_for_prometheus_name_nodes_and_escape_what_users_wrote(self):
        directory = os.path.join(self.folder(), 'a "b"\\c\nd')
        self.assertExit(eidolon("create", directory), OK)
        self.addCleanup(eidolon, "destroy", directory)
        self.assertExit(eidolon("start", directory), OK)
        cluster = r'cluster="a \"b\"\\c\nd"'

        def figures_if_ok():
            found = samples(eidolon("status", directory, "-o", "prometheus").stdout)
            return found if found["eidolon_state", f'{cluster},state="ok"'] == 1 else None

        found = wait_until(figures_if_ok, "the cluster is ok")
        for node in "123":
            self.assertEqual(found["eidolon_node_up", f'{cluster},node="{node}"'], 1)
            self.assertEqual(found["eidolon_node_disk_ok", f'{cluster},node="{node}"'], 1)
            self.assertEqual(found["eidolon_takeovers_total", f'{cluster},node="{node}"'], 0)
            self.assertLess(found["eidolon_node_behind_seconds", f'{cluster},node="{node}"'], 60)
        used = found["eidolon_world_memory_used_bytes", cluster]
        self.assertTrue(0 < used < found["eidolon_world_memory_bytes", cluster] == 128 << 20)

    def test_figures_of_a_cluster_that_is_down_reach_the_monitor_with_their_time(self):
        directory = os.path.join(self.folder(), "down")
        self.assertExit(eidolon("create", directory, "--nodes", "1"), OK)
        self.addCleanup(eidolon, "destroy", directory)
        before = time.time()
        result = eidolon("status", directory, "-o", "prometheus")
        self.assertExit(result, OK)
        found = samples(result.stdout)
        self.assertEqual(found["eidolon_state", 'cluster="down",state="ok"'], 0)
        collected = found["eidolon_status_timestamp_seconds", 'cluster="down"']
        self.assertTrue(int(before) <= collected <= time.time(), collected)
        for form in ("table", "json"):
            self.assertExit(eidolon("status", directory, "-o", form), lab.NO_QUORUM)
        with open("/dev/full", "w") as full:
            result = subprocess.run([EIDOLON, "status", directory, "-o", "prometheus"], check=False,
                                    stdout=full, stderr=subprocess.PIPE, text=True)
        self.assertExit(result, FAILED, "cannot be written")


@release
class NightOnHosts(OnHosts):
    def start(self, host, bundle=None):
        """As a service, whose lines systemd reads with their levels."""
        host.run_node(
            bundle or self.bundle(host),
            self.files(host),
            self.log(host),
            {"JOURNAL_STREAM": "8:12345"},
        )

    def events(self):
        return json.loads(self.eidolon("events", self.directory, "-o", "json").stdout)

    def told(self, kind, text=""):
        return [e for e in self.events()["events"] if e["kind"] == kind and text in e["text"]]

    def journal(self):
        text = ""
        for host in self.hosts:
            with open(self.log(host)) as file:
                text += file.read()
        return text

    def test_host_that_dies_is_told_by_the_others_and_in_their_journal(self):
        self.wait_state("ok")
        number = self.status()["worlds"][0]["host"]
        dead = self.hosts[number - 1]
        dead.die()
        (takeover,) = wait_until(lambda: self.told("takeover"), "the takeover is told")
        self.assertIn(f"from node {number}", takeover["text"])
        self.assertEqual(self.events()["silent"], [number])
        result = self.eidolon("events", self.directory)
        self.assertExit(result, DEGRADED, f"only node {number} knows")
        self.assertIn(takeover["text"], result.stdout)
        wait_until(lambda: f"<4>{takeover['text']}" in self.journal(), "the journal has it")

    def test_host_that_is_shut_down_hands_the_world_over_first(self):
        self.wait_state("ok")
        number = self.status()["worlds"][0]["host"]
        agent = self.hosts[number - 1].agent
        agent.send_signal(signal.SIGTERM)
        self.assertEqual(agent.wait(60), 0)
        self.hosts[number - 1].agent = None
        moved = f"went from node {number} to node"
        self.assertRegex(self.journal(), f"<6>the world {moved}")
        self.assertEqual(len(self.told("move", f"which node {number} handed over")), 1)
        self.assertEqual(self.told("takeover"), [])
        self.start(self.hosts[number - 1])
        self.wait_state("ok")
        self.assertEqual(len(self.told("move", moved)), 1)


@release
class Monitor(OnHosts):
    """A key that may only look, for a folder that another user has on another machine."""

    NOBODY = 65534

    def look(self, *words, **options):
        user = ["setpriv", f"--reuid={self.NOBODY}", f"--regid={self.NOBODY}", "--clear-groups"]
        return self.monitor.run(*user, EIDOLON, *words, **options)

    def make(self):
        super().make()
        self.monitor = self.network.machine("monitor")

    def give(self, name, *options):
        """Make the folder, and bring it to that user."""
        folder = os.path.join(self.place, name)
        result = self.eidolon("monitor-key", self.directory, folder, *options)
        self.assertExit(result, OK)
        os.chmod(self.place, 0o711)
        for path in (folder, *(os.path.join(folder, file) for file in os.listdir(folder))):
            os.chown(path, self.NOBODY, self.NOBODY)
        self.addCleanup(self.end, folder)
        return folder

    def end(self, folder):
        """Its background process, which would end by itself."""
        try:
            with open(os.path.join(folder, "switch.pid")) as file:
                os.kill(int(file.read().split()[0]), signal.SIGTERM)
        except (FileNotFoundError, ProcessLookupError):
            pass

    def ask_agent(self, folder, line):
        """Past the command, which would refuse sooner."""
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(os.path.join(folder, "control.sock"))
            control.sendall(f"manage 1 20000 {line}\n".encode())
            answer = b""
            while not re.search(rb"^(ok|error .*)\n", answer, re.M):
                piece = control.recv(65536)
                self.assertTrue(piece, "the connection ended")
                answer += piece
        return answer.decode()

    def test_monitor_sees_all_and_can_do_nothing(self):
        self.wait_state("ok")
        folder = self.give("eyes")
        saved = os.path.join(self.place, "saved")
        self.done("backup", self.directory, saved, "--passphrase-file", words_in(self.place))
        status = json.loads(self.look("status", folder, "-o", "json").stdout)
        self.assertIsNotNone(status["last_backup"])
        self.assertEqual(status["state"], "ok")
        self.assertIn("eidolon_node_up{", self.look("status", folder, "-o", "prometheus").stdout)
        self.assertIn("node 1 starts", self.look("events", folder).stdout)
        self.assertIn("node 2 of 3", self.look("log", folder, 2).stdout)
        for words in (["exec", folder, "1"], ["move", folder, 1], ["node", "kill", folder, 1]):
            self.assertExit(self.look(*words), FAILED, "read-only key")
        for line in ("agent kill", "agent monitor none", "move 2", "reset", "agent disk 0"):
            self.assertRegex(self.ask_agent(folder, line), "^error REFUSED .*may only look")
        self.assertTrue(self.ask_agent(folder, "status").endswith("ok\n"))
        kept = os.listdir(folder)
        self.assertFalse([name for name in kept if name in ("ssh", "node1", "boot.conf")], kept)

    def test_another_key_ends_the_one_before(self):
        self.wait_state("ok")
        old = self.give("old")
        self.assertExit(self.look("status", old), OK)
        new = self.give("new", "--new")
        self.assertExit(self.look("status", new), OK)
        self.assertNotEqual(self.look("status", old).returncode, OK)
        host = self.hosts[0]
        host.agent.send_signal(signal.SIGTERM)
        host.agent.wait(60)
        self.start(host)  # it remembers the key
        wait_until(lambda: self.look("status", new).returncode == OK, "the new key is known")
