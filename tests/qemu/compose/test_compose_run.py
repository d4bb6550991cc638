"""`compose logs`, `exec` and `run`, and `log -f`."""

import os
import random
import re
import signal
import subprocess
import tempfile
import time

import lab
from compose_project import Project, page
from follower import Follower
from lab import FAILED, OK, USAGE, wait_until
from sets import release
from ssh_clients import Terminal

STORE = "/var/lib/eidolon/compose"
NO_CHECK = {"disable": True}
TALKS = {"command": ["sh", "-c", "[ -p /say ] || mkfifo /say; echo ready; exec cat <>/say"],
         "init": True, "healthcheck": NO_CHECK}
WAITS = "sh", "-c", "trap 'exit 7' INT; trap 'exit 8' TERM; echo waits; sleep 9999 & wait"


class Application(lab.TestCase):
    @classmethod
    def create(cls, services, *first, **more):
        cls.project = Project(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.project.describe(services, **more)
        cls.app = lab.Cluster(str(cls.project.directory / "c"), cls.project.environment)
        cls.addClassCleanup(cls.app.try_command, "destroy")
        cls.words = ["compose", cls.app.directory, "-f", str(cls.project.file)]
        cls.options = {"env": os.environ | cls.project.environment | {"MINE": "passed"},
                       "cwd": cls.project.directory}
        cls.first = cls.attempt(first[0], "--memory=256", "--size=256M", *first[1:])
        assert cls.first.returncode == OK, cls.first.stderr

    @classmethod
    def attempt(cls, *words, given=""):
        return subprocess.run([lab.EIDOLON, *cls.words, *words], input=given, capture_output=True,
                              text=isinstance(given, str), timeout=600, check=False, **cls.options)

    def compose(self, *words, code=OK, says=(), given=""):
        result = self.attempt(*words, given=given)
        self.assertExit(result, code, *says)
        return result.stdout

    def beside(self, *words, **options):
        return Follower(self, *self.words, *words, **self.options, **options)

    def world(self, line):
        return self.app.command("shell", "--", "sh", "-c", line).strip()


@release
class Run(Application):
    @classmethod
    def setUpClass(cls):
        cls.create({"db": {"environment": {"A": "file", "B": "file"}, "volumes": ["./conf:/conf"]},
                    "web": {"depends_on": {"db": {"condition": "service_healthy"}}, "ports": ["80"],
                            "volumes": ["data:/data", "/scratch"], "restart": "always",
                            "command": ["false"]},
                    "tool": {"profiles": ["tools"], "entrypoint": ["echo", "tool"]},
                    "slow": {"profiles": ["slow"], **TALKS},
                    "late": {"profiles": ["slow"], "depends_on": {
                        "slow": {"condition": "service_completed_successfully"}}}},
                   "run", "--nodes=1", "--rm", "web", "wget", "-qO-", "db", volumes={"data": None})

    def setUp(self):
        self.compose("up", "-d", "db")

    def leftovers(self):
        return self.world(f"find {STORE} /sys/fs/cgroup /etc/systemd /var/log -maxdepth 2 "
                          "-name '*-run-*' -o -path '*/runs/*'; ps | grep 'sleep [9]999' || :")

    def forwards(self, *addresses):
        rules = self.project.directory / "c/compose.forwards"
        words = rules.read_text().split() if rules.exists() else []
        return [address for address in addresses if address.partition(":")[2] in words]

    def test_the_first_run_creates_the_cluster_and_starts_only_dependencies(self):
        self.assertEqual(self.first.stdout, "db\n")
        self.assertEqual(self.compose("ps", "-a", "--services"), "db\n")
        self.compose("run", "--rm", "web", code=1)
        self.compose("run", "--rm", "web", "absent", code=127, says=["cannot execute"])
        self.assertEqual(self.compose("run", "--rm", "tool", "-n", "x"), "tool -n x\n")
        self.assertEqual(self.compose("run", "--rm", "--entrypoint", "sh -c", "tool", "echo 1"),
                         "1\n")
        self.assertEqual(self.compose("run", "--rm", "--entrypoint=", "tool", "echo", "2"), "2\n")
        self.assertEqual(self.leftovers(), "")
        self.app.wait_ok()
        self.assertNotIn("web", self.app.command("status"))

    def test_both_take_options_and_pass_any_bytes(self):
        data = random.randbytes(1 << 20)
        for verb in ["exec", "--index=1"], ["run", "--rm"]:
            lines = self.compose(*verb, "--env=A=x=y", "-e", "MINE", "--user=7:8", "--workdir=/tmp",
                                 "--interactive=false", "db", "sh", "-c",
                                 "cat; echo $A $B $MINE $PWD $(id -u):$(id -g); exit 42",
                                 code=42, given="unread")
            self.assertEqual(lines, "x=y file passed /tmp 7:8\n")
            result = self.attempt(*verb, "-T", "db", "sh", "-c", "cat; echo aside >&2", given=data)
            self.assertEqual((result.returncode, result.stdout == data), (OK, True))
            self.assertIn(b"aside", result.stderr)
            self.compose(*verb, "--detach", "db", "absent", code=127)
            self.compose(*verb, "wbe", "true", code=FAILED, says=["no such service"])
        self.compose("exec", "web", "true", code=FAILED, says=["not running"])
        self.compose("exec", "-d", "db", "sh", "-c", "touch /detached; exec sleep 1234")
        wait_until(lambda: "sleep 1234" in self.compose("exec", "db", "ps"), "the program")

    def test_both_have_a_terminal_unless_told_otherwise(self):
        def open_terminal(*words):
            terminal = Terminal(["env", f"XDG_CACHE_HOME={self.project.directory}", lab.EIDOLON,
                                 *self.words, *words])
            self.addCleanup(terminal.close)
            return terminal

        for verb in ["exec"], ["run", "--rm"]:
            terminal = open_terminal(*verb, "-it", "db", "sh")
            terminal.expect("# ")
            terminal.send("sh -c 'stty size; exec sleep 1000'\n")
            terminal.expect("24 80")
            terminal.send("\x03")
            terminal.expect("# ")
            terminal.send("exit $(($? + 1))\n")
            self.assertEqual(terminal.process.wait(lab.DEADLINE_S), 131)
            for option in "--no-tty", "--no-TTY", "--tty=false":
                terminal = open_terminal(*verb, option, "db", "sh", "-c", "[ -t 1 ] || exit 9")
                self.assertEqual(terminal.process.wait(lab.DEADLINE_S), 9)

    def test_a_run_brings_only_the_edits_of_its_own_mounts(self):
        self.project.write("conf/new", "edited\n")
        self.compose("run", "--rm", "tool")
        self.assertEqual(self.compose("exec", "db", "ls", "/conf"), "")
        self.assertEqual(self.compose("run", "--rm", "db", "cat", "/conf/new"), "edited\n")

    def test_runs_share_named_volumes_until_down_deletes_them(self):
        self.project.write("input", "given\n")
        self.compose("run", "--rm", "--volume=./input:/in:ro", "web", "sh", "-c",
                     "cp /in /data; touch /scratch/x")
        self.assertEqual(self.compose("run", "--rm", "-v", "data:/again", "web", "sh", "-c",
                                      "cat /again/in; ls /scratch"), "given\n")
        self.compose("run", "-v", ".:/out", "web", code=USAGE, says=[":ro"])
        running = self.beside("run", "--rm", "web", *WAITS)
        running.expect("waits")
        self.compose("down", "-v", says=["deleted"])
        self.assertEqual(running.end(), 8)
        self.assertEqual(self.compose("run", "--rm", "--no-deps", "web", "ls", "/data"), "")
        self.assertEqual(self.compose("ps", "-a", "--services"), "")

    def test_runs_work_side_by_side_and_an_interrupted_one_leaves_nothing(self):
        runs = [self.beside("run", "db", *WAITS) for _ in range(3)]
        for run in runs:
            run.expect("waits")
        self.assertEqual(self.compose("ps").count("db-run-"), 3)
        self.compose("up", "-d", "db")
        self.assertEqual([runs[0].end(signal.SIGINT), runs[1].end(signal.SIGTERM)], [7, 8])
        runs[2].end(signal.SIGKILL)
        wait_until(lambda: self.compose("ps", "-a", "--services") == "db\n" and
                   self.world(f"ls {STORE}/runs") == "", "the removal")
        self.addCleanup(self.compose, "down", "slow")
        waiting = self.beside("run", "late")
        waiting.expect("slow: starting")
        self.assertEqual(waiting.end(signal.SIGINT), 130)
        self.assertEqual(self.leftovers(), "")

    def test_a_named_one_publishes_ports_and_stays_until_it_is_removed(self):
        result = self.attempt("run", "-d", "--name", "one", "--service-ports", "web", "serve")
        self.assertEqual(result.stdout, "one\n", result.stderr)
        other = self.beside("run", "--rm", "--publish", "80", "-ePAGE=two", "db")
        other.expect("serves")
        wait_until(lambda: self.compose("logs", "one") == "one  | one serves\n", "its log")
        one, two = (re.search(r"(\S+) -> 80/tcp", text)[1]
                    for text in (result.stderr, other.text()))
        self.assertEqual((page(two), other.end(signal.SIGTERM), page(one)), ("two", OK, "one"))
        self.assertEqual(self.forwards(one, two), [one])
        self.assertEqual(self.compose("exec", "one", "hostname"), "one\n")
        self.compose("stop", "one")
        self.compose("start", "one", code=FAILED, says=["only once"])
        self.assertIn("one stops", self.compose("logs", "one"))
        for name in "one", "tool":
            self.compose("run", "--name", name, "db", code=FAILED, says=["choose another"])
        self.compose("rm", "-f")
        self.compose("exec", "db", "true")
        self.assertEqual(self.leftovers(), "")
        self.assertEqual(self.forwards(one), [])


@release
class Logs(Application):
    @classmethod
    def setUpClass(cls):
        cls.create({"db": TALKS, "web": TALKS}, "up", "--no-start")

    def setUp(self):
        self.compose("up", "-d", "--force-recreate")
        wait_until(lambda: self.compose("logs").count("ready") == 2, "both services")

    def say(self, service, line):
        self.compose("exec", service, "sh", "-c", f"({line}) >/say")

    def test_lines_are_merged_by_time_and_chosen_by_options(self):
        follower = self.beside("logs", "--follow", "--no-color")
        for service, word in ("web", "one"), ("db", "two"), ("web", "three"):
            self.say(service, f"echo {word}")
            follower.expect(word)
        self.assertEqual(self.compose("logs").splitlines()[2:],
                         ["web-1  | one", "db-1   | two", "web-1  | three"])
        self.assertEqual(self.compose("logs", "--tail=1", "--no-log-prefix"), "two\nthree\n")
        line = self.compose("logs", "--timestamps", "-n1", "--index=1", "db")
        at = re.fullmatch(r"db-1  \| ([-\d]{10}T[\d:]{8}\.\d{9}Z) two\n", line)[1]
        self.assertEqual(self.compose("logs", "--since", at, "web"), "web-1  | three\n")
        self.assertEqual(self.compose("logs", "-f", "--until", at, "--no-log-prefix", "web"),
                         "ready\none\n")
        self.compose("restart")
        wait_until(lambda: follower.text().count("ready") == 4, "the restart")
        self.say("web", "printf %070000d 0; printf unfinished")
        wait_until(lambda: "unfinished" in self.app.command("log", "--service", "web"), "the text")
        self.compose("stop")
        self.assertEqual(follower.end(), OK)
        self.assertEqual(len("".join(re.findall(r"\| (0+)", follower.text()))), 70000)
        self.assertRegex(follower.text(), r"(?s)0unfinished\n.*web-1 exited with code 143\n")

    def test_followers_miss_no_line_in_a_failover_and_let_the_world_idle(self):
        def is_idle():
            def epoch():  # `status` would wake the world
                return re.search(r"committed (\d+)",
                                 self.app.command("node", "manage", leader, "status"))[1]
            before = epoch()
            time.sleep(6)  # longer than a follower's own checks
            return epoch() == before

        leader = self.app.wait_host()
        node = Follower(self, "log", self.app.directory, leader, "--follow")
        both = [self.beside("logs", "-f", "--no-log-prefix", "web"),
                Follower(self, "log", self.app.directory, "--service", "web", "-f", "--tail", 2)]
        for first in range(0, 12000, 2000):  # each round is less than either log keeps
            for follower in both:
                follower.expect(f"{first - 1:099}\n" if first else "ready\n")
            self.say("web", f"printf '%099d\\n' $(seq {first} {first + 1999})")
            if first == 4000:
                self.app.kill(leader)
                self.app.start_node(leader)
                self.app.wait_ok()
        wait_until(is_idle, "no epoch")
        for follower, number in zip(both, (signal.SIGINT, signal.SIGTERM)):
            follower.expect(f"{11999:099}\n")
            self.assertEqual(follower.end(number), -number)
            lines = re.findall(r"^\d+$", follower.text(), re.MULTILINE)
            self.assertTrue(list(map(int, lines)) == list(range(12000)), len(lines))
            self.assertNotIn("missing", follower.text())
        self.world(f"test -s {STORE}/services/web/log.1")
        wait_until(lambda: node.text() == self.app.log(leader), "the node's whole log")
        self.assertEqual(node.end(signal.SIGINT), -signal.SIGINT)

    def test_followers_end_with_their_reader_although_nothing_is_logged(self):
        log = "log", self.app.directory
        for words in (*self.words, "logs"), (*log, 1), (*log, "--service", "db"):
            follower = Follower(self, *words, "-fn1", stdout=subprocess.PIPE)
            self.assertTrue(follower.process.stdout.readline())
            follower.process.stdout.close()
            self.assertEqual((follower.end(), follower.text()), (OK, ""))
        wait_until(lambda: not re.search("journalctl|container logs", self.world("ps")),
                   "the end of the readers in the world")
