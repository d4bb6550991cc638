"""No argument is accepted and then ignored.

`Parser` tries, for each form that the help prints, what no command may accept. `ARGUMENTS` has an
entry for each word and option of each command, and `Table` fails until a new one has its own:

  "LINE => TEXT"   the command refuses LINE and says TEXT, so it has read the argument
  test_MODULE      the argument cannot be wrong, or only a world can tell; that module uses it

In a LINE, DIR is a running cluster of fake nodes, and NEW a name that must stay unused.
"""

import glob
import os
import re
import shlex

import fakes
import lab
from lab import NOT_FOUND, OK, ROOT, USAGE, eidolon
from test_help import OPTION, accepted_options, forms

HOSTS = "--hosts 127.0.0.1 --world-address 192.0.2.100/24 --gateway none"
EVERY = "test_every_command"
COMPOSE = "services:\n  a: {image: localhost/plain}\n  b: {image: localhost/extra, profiles: [p]}\n"
ONLY_PROFILE = "services:\n  b: {image: localhost/extra, profiles: [p]}\n"
NODE = {"NODE": "DIR 9 => no node 9"}
FORMAT = {"-o": "DIR -o xml => xml"}
MAPPING = {"[LOCAL:]PORT[/udp]": "DIR 80/sctp => 80/sctp", "--node": "DIR 80 --node 9 => no node 9"}
WIRE = {"BUNDLE": "test_host_command", "--folder": "test_host_command",
        "--force": "test_stale_hosts",
        "--bridge": "NEW --bridge a/b => a/b", "--tap": "NEW --tap a/b => a/b"}


def place_options(line):
    return {"--accel": f"{line} --accel fast => fast",
            "--hosts": f"{line} --hosts a,b => hosts, not 2",
            "--world-address": f"{line} --world-address 192.0.2.100/24 => name them with --hosts",
            "--gateway": f"{line} --gateway none => name them with --hosts",
            "--resolver": f"{line} --resolver none => name them with --hosts",
            "--mtu": f"{line} --mtu 1400 => name them with --hosts",
            "--node-macs-only": f"{line} --node-macs-only => name them with --hosts",
            "--agent-port": f"{line} --agent-port 7 => name them with --hosts"}


ARGUMENTS = {
    "create": {"--nodes": f"NEW --nodes 3 {HOSTS} => --nodes 3 does not go",
               "--size": "NEW --size 1T => --size", "--memory": "NEW --memory 1 => --memory",
               "--world-memory": "NEW --world-memory 1 => --world-memory",
               "--disk": "NEW --disk 1 => --disk", "--heartbeat": "NEW --heartbeat 1 => of 1 ms",
               "--election-timeout": "NEW --election-timeout 1 => of 1 ms",
               "--ntp": f"NEW --ntp 127.0.0.1 {HOSTS} => --ntp does not go",
               "--system": "NEW --system missing => missing", "--env": "NEW --env A => --env takes",
               "--package": "NEW --package less => --package", "--cpu": "NEW --cpu v9 => v9",
               "--protection-keys": "test_system", **place_options("NEW")},
    "deploy": {"HOST": "test_host_command", "--bridge": "DIR --bridge a/b => a/b",
               "--force": "test_stale_hosts"},
    "start": {"--timeout": "test_lab"},
    "status": FORMAT,
    "events": {"--since": "DIR --since never => never", **FORMAT},
    "monitor-key": {"FOLDER": EVERY, "--new": "test_data_loss"},
    "up": {"FILE": "NEW missing => missing", "--env-file": "NEW --env-file missing => missing",
           "--profile": "NEW profile.yaml --profile p --pull never => localhost/extra",
           "--pull": "NEW --pull never => localhost/plain", "--timeout": "test_compose",
           "--replace": "test_compose",
           "--nodes": "test_compose",
           "--size": "NEW --size big => big",
           "--memory": "NEW --memory much => much",
           "--cpu": "test_compose",
           "--accel": "NEW --accel fast => fast"},
    "down": {"FILE": "test_compose", "SERVICE": "test_compose", "--volumes": "test_compose"},
    "ps": FORMAT,
    "shell": {"--session": "test_system", "--service": "test_compose", "PROGRAM": EVERY,
              "--user": "DIR --user root => --user needs --service"},
    "attach": {"--session": "DIR --session a/b => a/b"},
    "ssh": {"SESSION": "DIR a/b => a/b", "COMMAND": EVERY,
            "--config": "DIR --config -- ls => exclude each other"},
    "exec": {"--session": "DIR --session a/b 1 => a/b", "--timeout": "test_lab", "SOURCE": EVERY},
    "run": {"--watch": "test_programs_of_files", "--alone": "test_system_python",
            "FILE": "DIR missing => missing", "ARGUMENT": EVERY},
    "session list": FORMAT,
    "session show": {"NAME": "DIR a/b => a/b"},
    "session end": {"NAME": "DIR a/b => a/b"},
    "put": {"PATH": "DIR compose.yaml ./compose.yaml => one would replace the other",
            "--to": "DIR compose.yaml --to '' => --to needs"},
    "get": {"OBJECT": f"DIR {'x' * 5000} => too long", "PATH": "DIR x '' => PATH is empty",
            "--at": "test_past", "--to": "DIR x --to y => goes with --at"},
    "history keep": {"NAME": "DIR a/b => a/b"},
    "history drop": {"MOMENT": "DIR 10m => 10m"},
    "history": FORMAT,
    "object restore": {"MOMENT": "test_python_loss"},
    "rewind": {"MOMENT": EVERY, "--yes": "test_past"},
    "desktop": {"--open": "test_data_loss"},
    "screen": {"--user": "DIR --user a/b => a/b", "--open": "test_screen_access",
               "--vnc": "DIR --vnc --open => does not go with --vnc",
               "--install": "test_screen_access"},
    "forward list": FORMAT,
    "forward remove": MAPPING,
    "forward": MAPPING,
    "move": {**NODE, "--force": "test_processor"},
    "ntp": {"ADDRESS": "DIR somewhere => somewhere"},
    "upgrade": {"--to": "test_upgrade"},
    "resize": dict.fromkeys(["--size", "--memory", "--world-memory", "--disk"], "test_resize"),
    "scrub": {},
    "world reboot": {"--force": "test_data_loss"},
    "world isolation": {"on": "DIR half => half"},
    "world acknowledge": {},
    "world reset": {},
    "world renew": {"--system": "DIR --back --system small => leave --system",
                    "--memory": "DIR --memory 0 => not 0", "--yes": "test_renewal",
                    "--back": "DIR --back --memory 256 => --back brings"},
    "node stop": NODE,
    "node start": NODE,
    "node kill": NODE,
    "node lose-disk": NODE,
    "node manage": {"NODE": "DIR 9 status => no node 9", "LINE": "DIR 1 'ping a\nb' => line break",
                    "--raw": "DIR 1 status --raw => not both"},
    "node install": WIRE,
    "node run": WIRE,
    "node uninstall": {"BUNDLE": "NEW => NEW", "--erase": "test_host_command",
                       "--folder": "DIR --folder . => --folder names another one"},
    "fault cut": {"A": "DIR 9 1 => no node 9", "B": "DIR 1 9 => no node 9", "--one-way": "lab"},
    "fault isolate": NODE,
    "fault heal": {},
    "log": {**NODE, "--service": "DIR 1 --service a => not both"},
    "image": {"NODE": "DIR 9 --iso NEW => no node 9", "--iso": "DIR 1 --iso '' => --iso needs"},
    "backup": {"FILE": "DIR DIR/kernel.next => own files", "--at": "test_past",
               "--passphrase-file": "DIR NEW --passphrase-file missing => missing"},
    "restore": {"FILE": "missing NEW => missing", "--at": "DIR NEW --at 1 --folder-only => --at",
                "--clone": "missing NEW --folder-only --clone => leave the other options out",
                "--folder-only": "missing NEW --folder-only --accel tcg => --folder-only",
                "--passphrase-file": "DIR NEW --at 1 --passphrase-file a => --passphrase-file",
                **place_options("missing NEW")},
    "recover": {"--yes": "test_recover"},
    "capture": {"FILE.pcap": "DIR DIR/cluster => own files", "--stop": "DIR a --stop => not both"},
    "port": {},
    "stop": {},
    "destroy": {"--leave-hosts": "DIR --leave-hosts => for a cluster on hosts"},
    "demo": {},
    "--version": {},
}


def words_of(name):
    """The words of a form, without its options."""
    form = forms()[name].replace("[-- ", "[")
    form = OPTION.sub("", form) if "--" in form or "-o" in form else form
    found = [word if word.startswith("[LOCAL:]") else word.strip("[].").partition("|")[0]
             for word in form.split()]
    return [word for word in found if word]


def valid(kind):
    """What the parser takes for a word or a value of this kind."""
    return {"SIZE": "1G", "on": "on"}.get(kind, kind.partition("|")[0] if "|" in kind else "1")


class Parser(lab.TestCase):
    BESIDE_OTHERS = True

    def refuse(self, words, text):
        with self.subTest(words=words):
            place = self.folder()
            self.assertExit(eidolon(*words, folder=place), USAGE, text)
            self.assertEqual(os.listdir(place), [])

    def test_a_word_too_many_is_refused(self):
        for name, form in forms().items():
            if not re.search(r"(?<!-- )\b[A-Z]+\.\.\.", form):
                words = [valid(word) for word in words_of(name) if f"-- {word}" not in form]
                self.refuse([*name.split(), *words, "extra"], "`extra` is one argument too many")
        for words in ["help", "node", "kill"], ["help", "help"], ["--help", "node", "kill"]:
            self.refuse([*words, "extra"], "`extra` is one argument too many")

    def test_an_unknown_option_is_refused(self):
        for name in forms():
            if accepted_options(name):
                self.refuse([*name.split(), "--extra"], "there is no option --extra")

    def test_an_option_is_refused_twice_and_with_or_without_a_value_against_its_form(self):
        for name in forms():
            for option, _, kind in (each.partition(" ") for each in accepted_options(name)):
                once = [option, valid(kind)] if kind else [option]
                if option not in ("--env", "--package"):
                    self.refuse([*name.split(), *once, *once], f"{option} is given twice")
                self.refuse([*name.split(), option if kind else f"{option}=no"],
                            "needs a value" if kind else "takes no value")

    def test_a_directory_that_is_no_cluster_is_left_alone_by_every_command(self):
        place = self.folder()
        names = ["lock", "network", "system.tar"]
        for name in names:
            with open(os.path.join(place, name), "w") as file:
                file.write("mine")
        for name, form in forms().items():
            if form.startswith("DIR") and name not in ("create", "up"):
                with self.subTest(name):
                    rest = [valid(word) for word in words_of(name)[1:] if f"-- {word}" not in form]
                    rest += ["--iso", "a"] if name == "image" else []
                    self.assertExit(eidolon(*name.split(), place, *rest), NOT_FOUND, "no cluster")
        self.assertEqual({name: os.path.getsize(os.path.join(place, name))
                          for name in os.listdir(place)}, dict.fromkeys(names, 4))

    def test_a_variable_that_is_given_twice_is_named(self):
        result = eidolon("create", "c", "--env", "A=1", "--env", "AB=2", "--env", "A=3",
                         folder=self.folder(), environment=lab.UNBORN)
        self.assertExit(result, OK, "--env A is given more than once")
        self.assertNotIn("--env AB", result.stderr)


class Table(fakes.FakeTestCase):
    def entries(self):
        return [(name, argument, entry) for name, entries in ARGUMENTS.items()
                for argument, entry in entries.items()]

    def test_each_argument_of_each_command_has_an_entry(self):
        self.maxDiff = None
        self.assertEqual(
            {name: set(entries) for name, entries in ARGUMENTS.items()},
            {name: {*words_of(name), *(each.split()[0] for each in accepted_options(name))}
             - {"DIR"} for name in forms()})

    def test_each_module_that_is_named_uses_the_argument(self):
        for name, argument, entry in self.entries():
            if " => " not in entry:
                with self.subTest(name=name, argument=argument):
                    path, = glob.glob(f"{glob.escape(ROOT)}/tests/qemu/*/{entry}.py")
                    with open(path) as file:
                        text = file.read().replace("_", "-")
                    used = argument[2:] if argument.startswith("--") else name.split()[-1]
                    self.assertTrue(used in text, f"{entry} does not use {used}")

    def test_each_wrong_argument_is_refused_and_changes_nothing(self):
        cluster = self.fake_cluster(nodes=1)
        place, pid = self.folder(), cluster.node(1)["pid"]
        for name, text in ("compose.yaml", COMPOSE), ("profile.yaml", ONLY_PROFILE):
            with open(os.path.join(place, name), "w") as file:
                file.write(text)
        environment = {**lab.UNBORN, "XDG_CACHE_HOME": self.folder()}
        for name, argument, entry in self.entries():
            line, is_line, text = entry.partition(" => ")
            if is_line:
                with self.subTest(name=name, argument=argument):
                    words = [word.replace("DIR", cluster.directory) for word in shlex.split(line)]
                    result = eidolon(*name.split(), *words, folder=place, environment=environment)
                    self.assertNotEqual(result.returncode, OK)
                    self.assertIn(text, result.stderr.partition("usage:")[0])
                    self.assertEqual(sorted(os.listdir(place)), ["compose.yaml", "profile.yaml"])
        self.assertEqual(cluster.node(1)["pid"], pid)

    def test_each_command_is_in_the_page_on_data_loss(self):
        """Either with what it destroys, or among those that destroy nothing."""
        with open(os.path.join(ROOT, "docs", "data-loss.md")) as file:
            page = " ".join(file.read().split())
        missing = [name for name in forms() if not re.search(rf"`{name}(`| [^a-z])", page)]
        self.assertEqual(missing, [])
