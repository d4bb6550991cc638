"""The commands of README.md, as they are printed there.

Each test first finds its command in the README. Clusters, the state directory and the installed
files are in a directory of the test, and every port is chosen by the system.
"""

import os
import re
import subprocess

import lab
import transcript
from lab import OK, ROOT
from scenario import covers
from sets import on_qemu, release, slow
from ssh_clients import Terminal

DEADLINE_S = 900
# `make` must know nothing of the make that runs the tests.
ENV = "env -u MAKEFLAGS -u MAKELEVEL -u MAKEOVERRIDES -u MFLAGS".split()


def readme():
    with open(os.path.join(ROOT, "README.md")) as file:
        return file.read()


class Readme(lab.TestCase):
    def setUp(self):
        self.place = self.folder()

    def printed(self, command, directory=ROOT, **variables):
        """The arguments that run `command`, which the README must have, in `directory`."""
        self.assertRegex(readme(), rf"(?m)(^|`){re.escape(command)}( +#|`|$)")
        path = os.path.dirname(lab.EIDOLON) + os.pathsep + os.environ["PATH"]
        variables = {"PATH": path, "XDG_STATE_HOME": self.place, "TMPDIR": self.place, **variables}
        settings = [f"{name}={text}" for name, text in variables.items()]
        return [*ENV, "-C", directory, *settings, "sh", "-c", command]

    def output(self, arguments, **options):
        result = subprocess.run(arguments, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                                timeout=DEADLINE_S, **options)
        self.assertExit(result, OK)
        return result.stdout


@on_qemu
class Example(lab.TestCase):
    def test_the_example_prints_what_the_readme_shows(self):
        steps = transcript.run(self, "README.md")
        before, after = (step.output for step in steps if "pidof" in step.command)
        self.assertEqual(before, after, "it is the same process")


@on_qemu
@slow
class Make(Readme):
    def prompt(self):
        terminal = Terminal(self.printed("make run"))
        self.addCleanup(terminal.close)
        advice = terminal.expect(r"get a shell: +([^\r]*).*kill the leader: +([^\r]*)")
        terminal.expect(">>> ")
        return terminal, advice[1].decode(), advice[2].decode()

    def leave(self, terminal):
        terminal.send("\x1d")
        self.assertEqual(terminal.wait_end(), OK)

    def test_make_run_names_no_node_while_there_is_no_leader(self):
        for name in "build", "cluster-sim":
            os.mkdir(f"{self.place}/{name}")
        os.symlink("/bin/true", f"{self.place}/build/eidolon")
        os.symlink(f"{ROOT}/cluster-sim/run", f"{self.place}/cluster-sim/run")
        self.assertRegex(self.output([f"{self.place}/cluster-sim/run", "c"]),
                         r"(?s)node kill c NODE\n.*status c\n")

    def test_make_run_opens_a_prompt_gives_advice_that_works_and_finds_its_cluster_again(self):
        cluster = lab.Cluster(os.path.join(self.place, "eidolon", "main"))
        self.addCleanup(self.remove_cluster, cluster)
        terminal, shell, kill = self.prompt()
        terminal.send("(kept := 6 * 7)\r")
        terminal.expect("\r\n42\r\n")
        self.assertEqual(self.output(f"echo uname | {shell}", shell=True, cwd=ROOT), "Linux\n")
        cluster.wait_ok()
        self.output(kill, shell=True, cwd=ROOT)
        self.assertEqual([node["pid"] for node in cluster.status()["nodes"]].count(None), 1)
        terminal.send("kept + 1\r")
        terminal.expect("\r\n43\r\n")
        self.leave(terminal)

        terminal, _, _ = self.prompt()
        terminal.send("kept + 2\r")
        terminal.expect("\r\n44\r\n")
        self.leave(terminal)

    @covers("demo")
    def test_make_demo_survives_its_faults_and_leaves_nothing(self):
        told = self.output(self.printed("make demo"))
        for words in ("none missing, none twice", "blank disk", "power failure", "Everything held"):
            self.assertIn(words, told)
        self.assertEqual(os.listdir(self.place), [])

    def test_make_install_installs_the_command_and_its_manual_page(self):
        self.output(self.printed("make install", DESTDIR=self.place, PREFIX=""))
        prefix = os.path.join(self.place, "usr", "local")
        self.assertEqual(self.output([os.path.join(prefix, "bin", "eidolon"), "--version"]),
                         lab.eidolon("--version").stdout)
        self.assertTrue(os.path.isfile(os.path.join(prefix, "share", "man", "man1", "eidolon.1")))

    def test_each_goal_that_the_readme_names_exists(self):
        """Also those that cannot run here: `make test` is what runs this."""
        rules = subprocess.run([*ENV, "make", "--question", "--print-data-base", "help"], cwd=ROOT,
                               capture_output=True, text=True).stdout
        named = set(re.findall(r"(?m)(?:^|`)make ([a-z-]+)", readme()))
        self.assertIn("test", named)
        self.assertEqual(named - set(re.findall(r"(?m)^([a-z-]+):", rules)), set())


@on_qemu
@release
class WithDebian(Readme):
    """Needs the Debian mirror that this machine is configured for."""

    def test_a_debian_installs_nginx_which_answers_through_a_port_forward(self):
        self.output([os.path.join(ROOT, "third-party", "setup.sh"), "packages-systems"])
        cluster = lab.Cluster(os.path.join(self.place, "d"))
        self.addCleanup(self.remove_cluster, cluster)
        self.output(self.printed("eidolon create d --system debian", self.place))
        cluster.start(DEADLINE_S)
        self.assertEqual(cluster.status()["worlds"][0]["memory"], 16 << 30)
        self.assertTrue(256 << 20 < cluster.node(1)["cache_bytes"] < 512 << 20)
        cluster.command("shell", "--", "sh", "-c", "apt update && apt install --yes nginx",
                        timeout_s=2 * DEADLINE_S)
        client = self.connect(cluster.forward(80))
        client.send("GET / HTTP/1.0\r\n\r\n")
        client.wait_for("Welcome to nginx")
