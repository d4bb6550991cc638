"""No argument is accepted and then ignored.

`Parser` tries, for each form that the help prints, what no command may accept. `ARGUMENTS` has an
entry for each word and option of each command, and `Table` fails until a new one has its own:

  "LINE => TEXT"   the command refuses LINE and says TEXT. The parser's own refusals do not count,
                   so the command has read the argument
  "MODULE WORDS"   the one test of test_MODULE.py whose name has WORDS checks the argument's effect

The first kind is run here. The second is only an index: `Table` checks that the test exists, and
that it or its helpers spell the command and the option. It cannot judge that test's assertions.

In a LINE, DIR is a running cluster of fake nodes with a MicroPython world, HOSTED an undeployed one
on hosts with a Linux world, and NEW a name that must stay unused.
"""

import ast
import functools
import glob
import os
import re
import shlex

import fakes
import lab
from lab import NOT_FOUND, OK, ROOT, USAGE, eidolon
from test_help import OPTION, accepted_options, forms

HOSTS = "--hosts 127.0.0.1 --world-address 192.0.2.100/24 --gateway none"
PARSER_REFUSAL = (r"is missing; usage|one argument too many|there is no option|is given twice|"
                  r"needs a value|takes (no value|a whole number|\w+\|)|is not \[LOCAL:\]")
COMPOSE = "services:\n  a: {image: localhost/plain}\n  b: {image: localhost/extra, profiles: [p]}\n"
ONLY_PROFILE = "services:\n  b: {image: localhost/extra, profiles: [p]}\n"
NODE = {"NODE": "DIR 9 => no node 9"}
MAPPING = {"[LOCAL:]PORT[/udp]": "every_command forward_carries_udp",
           "--node": "DIR 80 --node 9 => no node 9"}
REPOSITORY = {"-o": "incremental listed_pruned", "--passphrase-file": "every_command a_repository"}
WIRE = {"--bridge": "NEW --bridge a/b => a/b", "--tap": "NEW --tap a/b => a/b"}


def place_options(line, accel):
    return {"--accel": accel,
            "--hosts": f"{line} --hosts a,b => hosts, not 2",
            "--witness": f"{line} --hosts a,b,c --witness d => the witness is one of them",
            "--world-address": f"{line} --world-address 192.0.2.100/24 => name them with --hosts",
            "--gateway": f"{line} --gateway none => name them with --hosts",
            "--resolver": f"{line} --resolver none => name them with --hosts",
            "--vlan": f"{line} --vlan 20:192.168.20.5/24 => name them with --hosts",
            "--mtu": f"{line} --mtu 1400 => name them with --hosts",
            "--node-macs-only": f"{line} --node-macs-only => name them with --hosts",
            "--agent-port": f"{line} --agent-port 7 => name them with --hosts"}


def install_options(line):
    return {"--bridge": f"{line} --bridge a/b => a/b", "--code": f"{line} --code A => `--code` is",
            **{option: f"{line} {option} a => add the --code"
               for option in ("--address", "--disk", "--erase")}}


ARGUMENTS = {
    "create": {"--nodes": f"NEW --nodes 3 {HOSTS} => --nodes 3 does not go",
               "--size": "NEW --size 1T => --size", "--memory": "NEW --memory 1 => --memory",
               "--world-memory": "NEW --world-memory 1 => --world-memory",
               "--disk": "NEW --disk 1 => --disk", "--heartbeat": "NEW --heartbeat 1 => of 1 ms",
               "--election-timeout": "NEW --election-timeout 1 => of 1 ms",
               "--ntp": f"NEW --ntp 127.0.0.1 {HOSTS} => loopback address",
               "--system": "NEW --system missing => missing", "--env": "NEW --env A => --env takes",
               "--package": "NEW --package less => --package", "--cpu": "NEW --cpu v9 => v9",
               "--cores": "NEW --cores 17 => 1 to 16", "--python": "NEW --python 3.12 => 3.12",
               **place_options("NEW", "arguments accelerator")},
    "deploy": {"HOST": "data_loss wrong_host", "--bridge": "HOSTED --bridge a/b => a/b",
               "--code": "HOSTED --code A => exactly one HOST",
               **{option: f"HOSTED {option} a => add the --code"
                  for option in ("--address", "--disk", "--erase")},
               "--force": "stale_hosts before_a_resize"},
    "start": {"--timeout": "lab world_that_does_not_come"},
    "status": {"-o": "every_command reports_describe", "--passive": "every_command passive_status"},
    "events": {"--since": "DIR --since never => never", "-o": "every_command reports_describe"},
    "keys rotate": {"--nodes": "fleet_keys rekeying_of_nodes"},
    "admin add": {"NAME": "DIR a/b missing => a/b", "FILE": "DIR ann missing => missing"},
    "admin join": {"INVITATION": "NEW compose.yaml key => not an invitation",
                   "KEY": "fleet_keys second_administrator"},
    "admin list": {"-o": "fleet_keys revoked_keys_stay_out"},
    "admin remove": {"NAME": "DIR a/b => a/b"},
    "admin recover": {"HOST": "NEW a/b => a/b", "--cluster": "DIR --cluster xyz => xyz"},
    "monitor-key": {"FOLDER": "every_command monitor_key",
                    "--new": "data_loss monitor_key_that_is_refused",
                    "--follow": "DIR NEW --follow => no other can follow"},
    "up": {"FILE": "NEW missing => missing", "--env-file": "NEW --env-file missing => missing",
           "--profile": "NEW profile.yaml --profile p --pull never => localhost/extra",
           "--pull": "NEW --pull never => localhost/plain", "--timeout": "compose cut_short",
           "--file": "NEW --file missing => missing",
           "--detach": "compose_commands needs_no_registry",
           "--build": "compose_build missing_or_on_request",
           "--replace": "compose needs_replace", "--listen": "compose_network is_remembered",
           "--nodes": "DIR --nodes 3 => exists with --nodes",
           "--size": "DIR --size 9G => exists with --size",
           "--memory": "DIR --memory 999 => exists with --memory",
           "--cpu": "DIR --cpu x86-64-v3 => exists with --cpu",
           "--accel": "DIR --accel auto => exists with --accel"},
    "compose": {"SUBCOMMAND": "NEW fly => fly", "ARGUMENT": "NEW config fly => fly",
                **{option: f"NEW {option} Missing config => Missing" for option in (
                    "--file", "--project-name", "--profile", "--env-file", "--project-directory")},
                "--ansi": "compose_commands anonymous_volumes",
                "--progress": "compose_commands global_options"},
    "down": dict.fromkeys(["FILE", "SERVICE", "--volumes"], "compose down_deletes_only"),
    "ps": {"-o": "every_command compose_service"},
    "shell": {"--session": "data_loss program_is_not_started",
              "--service": "compose shell_has_the_terminal",
              "PROGRAM": "every_command shell_and_exec",
              "--user": "DIR --user root => --user needs --service"},
    "attach": {"--session": "DIR --session a/b => a/b"},
    "ssh": {"SESSION": "DIR a/b => a/b", "COMMAND": "every_command ssh_runs",
            "--config": "DIR --config -- ls => exclude each other"},
    "exec": {"--session": "DIR --session a/b 1 => a/b", "--timeout": "lab exec_ends_in_time",
             "SOURCE": "every_command shell_and_exec"},
    "run": {"--watch": "programs_of_files watch_runs", "--alone": "system_python prompt_programs",
            **dict.fromkeys(["--dry-run", "--discard"], "booking dry_run"),
            "FILE": "DIR missing => missing", "ARGUMENT": "every_command run_leaves"},
    "call": {**dict.fromkeys(["OBJECT", "METHOD", "--timeout"], "calls prints_the_result"),
             **dict.fromkeys(["VALUE", "--params"], "calls json_or_strings")},
    "object list": dict.fromkeys(["PATH", "-o"], "calls counter_in_c"),
    "object show": dict.fromkeys(["OBJECT", "-o"], "calls counter_in_c"),
    "session list": {"-o": "every_command run_leaves"},
    "session show": {"NAME": "DIR a/b => a/b"},
    "session end": {"NAME": "DIR a/b => a/b"},
    "put": {"PATH": "DIR compose.yaml ./compose.yaml => one would replace the other",
            "--to": "every_command put_and_get", "--yes": "slips put_typed_like_cp"},
    "get": {"OBJECT": f"DIR {'x' * 5000} => too long", "PATH": "DIR x '' => PATH is empty",
            "--at": "past one_thing_comes_back", "--to": "DIR x --to y => goes with --at",
            "--backup": "compose.yaml x --backup 1 => not a directory",
            "--passphrase-file": "DIR x --passphrase-file y => is a cluster",
            "--discard": "DIR x --discard y => goes with --at and --to"},
    "history keep": {"NAME": "DIR a/b => a/b"},
    "history drop": {"MOMENT": "DIR 10m => 10m"},
    "history retention": {"--every": "DIR --every 90s => from 1m to 1d",
                          "--keep": "DIR --keep 6m => from 1h to 365d",
                          "--reset": "DIR --reset --keep 1d => either",
                          "--yes": "lab schedule_that_deletes_asks",
                          "-o": "every_command retention_is_set"},
    "history": {"-o": "every_command restore_point_is_kept"},
    "object restore": {"MOMENT": "python_loss crash_loop"},
    "object upgrade": {"--force": "whole_turns does_not_return",
                       "--python": "python_versions keeps_its_version",
                       **dict.fromkeys(["--dry-run", "--yes"],
                                       "object_transfer interrupted_upgrade")},
    "object export": {"--force": "whole_turns does_not_return",
                      **dict.fromkeys(["PATH", "FILE"], "object_transfer graph_reaches")},
    "object import": {**dict.fromkeys(["FILE", "PATH"], "object_transfer graph_reaches"),
                      "--discard": "booking recovered_hotel"},
    "rewind": dict.fromkeys(["MOMENT", "--yes"], "every_command restore_point_is_kept")
    | {"--keep": "DIR 1 --keep srv => an absolute path"},
    "desktop": {"--open": "data_loss desktop_opens"},
    "object grant": {"PATH": "HOSTED / => must name an object",
                     "--methods": "HOSTED /a --methods a,,b => --methods takes"},
    "object revoke": {"GRANT": "DIR x => no grant has"},
    "object link": {"PATH": "HOSTED /a/.. x => contains . or",
                    "TOKEN": "HOSTED /a x => is no token",
                    "--address": "HOSTED /a --address x => must be IPV4"},
    "object unlink": {"PATH": "DIR / => must name an object"},
    "object links": {"-o": "links granted_linked_listed"},
    "screen": {"--user": "HOSTED --user a/b => a/b",
               "--open": "HOSTED --vnc --open => --open is for",
               "--vnc": "HOSTED --vnc --open => does not go with --vnc",
               "--install": "screen_access what_is_missing"},
    "forward list": {"-o": "every_command forward_carries_udp"},
    "forward remove": MAPPING,
    "forward": {**MAPPING, "--listen": "DIR 80 --listen lan => IPv4 address"},
    "move": {**NODE, "--force": "processor unless_it_is_forced"},
    "network set": {option: f"DIR {option} none => for a cluster on hosts"
                    for option in ("--world-address", "--gateway", "--resolver", "--mtu")} | {
        "--heartbeat": "fleet_operation timers_change_in_both_directions",
        "--election-timeout": "fleet_operation timers_change_in_both_directions",
        "--online": "offline_clone until_it_goes_online",
        "--adaptive-timers": "DIR --adaptive-timers --heartbeat 20 => leave it out"},
    "network ports": {"RULE": "HOSTED 0 => invalid rule", "-o": "open_ports_command are_set"},
    "vlan": {"SETTING": "DIR 20:192.168.20.5/24 => for a cluster on hosts",
             "-o": "forgiving settings_and_readiness"},
    "ntp": {"ADDRESS": "DIR somewhere => somewhere", "--step": "upgrade_clock steps_it_back",
            "-o": "forgiving settings_and_readiness"},
    "upgrade": {"--to": "DIR --to missing => missing"},
    "resize": {"--cores": "DIR --cores 0 => 1 to 16",
               "--cpu": "HOSTED --cpu x86-64-v4 => x86-64-v2 or x86-64-v3",
               **dict.fromkeys(["--size", "--memory", "--world-memory", "--disk"],
                               "resize what_cannot_be")},
    "scrub": {"-o": "repair leaves_are_repaired"},
    "world reboot": {"--force": "data_loss forced_reboot", "--cold": "cold_reboot running_world"},
    "world isolation": {"on": "every_command isolation_is_on"},
    "world acknowledge": {},
    "world resume": {"--yes": "every_command a_suspended_world"},
    "world reset": {"--yes": "lab reset_without_a_restore_point_asks"},
    "node stop": NODE,
    "node start": NODE,
    "node kill": NODE,
    "node lose-disk": NODE,
    "node add": {"HOST": "DIR d => `d` is for", "--count": "DIR --count 5 => 1 to 4",
                 "--memory": "DIR --memory 1 => --memory takes", **install_options("DIR d"),
                 **dict.fromkeys(["--spare", "--lead"], "fleet_members gets_a_spare")},
    "node remove": dict.fromkeys(["NODE", "--yes"], "fleet_members gets_a_spare"),
    "node replace": {"NODE": "fleet_members gets_a_spare", "HOST": "DIR 1 d => `d` is for",
                     **install_options("DIR 1")},
    "node set": {"NODE": "DIR 1 --spare-after 9 => for all nodes",
                 "--host": "DIR 1 --host d => `d` is for", "--lead": "fleet_members gets_a_spare",
                 "--memory": "DIR 1 --memory 1 => --memory takes",
                 "--cores": "DIR 1 --cores 2 => more cores than its cluster",
                 "--spare-after": "DIR --spare-after 0 => 1 second or more"},
    "node manage": {"NODE": "DIR 9 status => no node 9", "LINE": "DIR 1 'ping a\nb' => line break",
                    "--raw": "lab management_lines"},
    "node install": {**WIRE, **dict.fromkeys(["BUNDLE", "--folder", "--force"],
                                             "host_command install_uses"),
                     "--name": "NEW --name a/b => --name takes"},
    "node run": {**WIRE, **dict.fromkeys(["BUNDLE", "--folder", "--force"],
                                         "stale_hosts older_kernel")},
    "node uninstall": {"BUNDLE": "NEW => NEW", "--erase": "host_command only_with_erase",
                       "--folder": "DIR --folder . => --folder names another one"},
    "fault cut": {"A": "DIR 9 1 => no node 9", "B": "DIR 1 9 => no node 9",
                  "--one-way": "lab cuts_are_of_a_direction"},
    "fault isolate": NODE,
    "fault heal": {},
    "log": {**NODE, "--service": "every_command log_shows",
            **dict.fromkeys(["--follow", "--tail"], "compose_run miss_no_line")},
    "image": {"NODE": "DIR 9 --iso NEW => no node 9",
              "--generic": "DIR 1 --iso NEW --generic => image takes one of",
              "--netboot": "--netboot DIR => exists already",
              "--iso": "DIR 1 --iso DIR/cluster => own files"},
    "check": {"ADDRESS": "metal_check published", "-o": "metal_check published",
              "--code": "NEW --code 1 => --code takes",
              "--duration": "NEW --code 1 --duration 3601 => 1 to 3600",
              "--disk": "NEW --code 1 --disk a => only choose a disk",
              "--erase": "NEW --code 1 --disk a --erase b => either --disk or --erase",
              **dict.fromkeys(("--flush", "--power-cut", "--watchdog"), "metal_check consent")},
    "backup": {"FILE": "DIR DIR/kernel.next => own files", "--at": "past clone_and_backup",
               "--incremental": "DIR - --incremental => name a directory",
               "--new-repository": "DIR NEW --new-repository => needs --incremental",
               "--read-all": "DIR NEW --read-all => needs --incremental",
               "-o": "DIR - -o json => name a file",
               "--passphrase-file": "DIR NEW --passphrase-file missing => missing"},
    "backup --follow": {"REPOSITORY": "DIR DIR/kernel.next => own files",
                        "--to": "DIR NEW --to there => is no far end",
                        "--every": "DIR NEW --every 0 => from 1s to 1d",
                        "--backup-every": "DIR NEW --backup-every 0 => from 1s to 1d",
                        "--keep": "DIR NEW --keep 2 => such as 12h",
                        "--new-repository": "every_command follows",
                        "--passphrase-file": "DIR NEW --passphrase-file missing => missing"},
    "backup --unfollow": {},
    "backup --list": {"REPOSITORY": "DIR => not a backup repository", **REPOSITORY},
    "backup --verify": {"FILE": "compose.yaml => not a backup", **REPOSITORY,
                        "--backup": "compose.yaml --backup 1 => not a directory"},
    "backup --prune": {"REPOSITORY": "NEW => No such file", **REPOSITORY,
                       **{f"--keep-{rule}": f"NEW --keep-{rule} 0 => keep no backup"
                          for rule in ("last", "daily", "weekly", "monthly")},
                       "--backup": "NEW --backup 1 --keep-last 1 => not both",
                       "--max-unused": "NEW --max-unused 101 => 0 to 100",
                       "--dry-run": "incremental listed_pruned"},
    "restore": {"--backup": "compose.yaml NEW --backup 1 => not a directory",
                "FILE": "missing NEW => missing", "--at": "DIR NEW --at 1 --folder-only => --at",
                "--online": "missing NEW --folder-only --online => leave the other options out",
                "--from": "NEW NEW --from there => is no far end",
                "--take-over": "NEW NEW --take-over => needs --from",
                "--wait": "NEW NEW --wait 1 => need --take-over",
                "--yes": "NEW NEW --yes => need --take-over",
                "HOST": "missing NEW a => only --folder-only takes",
                "--clone": "missing NEW --folder-only --clone => leave the other options out",
                "--folder-only": "missing NEW --folder-only --accel tcg => --folder-only",
                "--passphrase-file": "DIR NEW --at 1 --passphrase-file a => --passphrase-file",
                **place_options("missing NEW", "missing NEW --folder-only --accel tcg => leave")},
    "list": {"--host": "--host a/b => a/b", "-o": "fleet_list once_created"},
    "host drain": {"HOST": "a/b => a/b", "--dry-run": "fleet_drain two_clusters"},
    "host resume": {"HOST": "a/b => a/b"},
    "node ready": {**NODE, "--wait": "fleet_drain two_clusters",
                   "-o": "forgiving settings_and_readiness"},
    "migrate": {"--bridge": "DIR --bridge a/b => a/b",
                "--delete-old": "DIR --delete-old => no disks from before",
                **place_options("DIR", "DIR --delete-old --accel tcg => leave --accel out")},
    "recover": {"--yes": "recover the_one_disk", "--force": "cold_reboot recover_keeps",
                "--drop-restore-points": "recover restore_points_stay",
                "--from": "recover named_source"},
    "capture": {"FILE.pcap": "DIR DIR/cluster => own files",
                "--stop": "every_command capture_records"},
    "port": {},
    "stop": {},
    "destroy": {"--leave-hosts": "DIR --leave-hosts => for a cluster on hosts",
                "--yes": "slips unless_yes"},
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


@functools.cache
def functions_of(module):
    path, = glob.glob(f"{glob.escape(ROOT)}/tests/qemu/*/{module}.py")
    with open(path) as file:
        return [node for node in ast.walk(ast.parse(file.read()))
                if isinstance(node, ast.FunctionDef)]


def spelled_by(test, helpers):
    """The literals of `test` and of the helpers that it reaches. A keyword argument counts as an
    option, as in lab.TestCase.cluster. Comments and decorators do not count."""
    found, reached = set(), [test]
    for function in reached:
        for node in (node for statement in function.body for node in ast.walk(statement)):
            if isinstance(node, ast.Constant):
                found.add(node.value)
            elif isinstance(node, ast.keyword) and node.arg:
                found.add("--" + node.arg.replace("_", "-"))
            elif isinstance(node, ast.Call):
                name = ast.unparse(node.func).rpartition(".")[2]
                reached += [each for each in helpers if each.name == name and each not in reached]
    return found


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
                if (name, option) != ("rewind", "--keep") and option not in (
                        "--env", "--package", "--file", "--env-file", "--profile", "--discard"):
                    self.refuse([*name.split(), *once, *once], f"{option} is given twice")
                self.refuse([*name.split(), option if kind else f"{option}=no"],
                            "needs a value" if kind else "takes no value")

    def test_a_directory_that_is_no_cluster_is_left_alone_by_every_command(self):
        place = self.folder()
        names = ["lock", "network", "system.tar"]
        for name in names:
            with open(os.path.join(place, name), "w") as file:
                file.write("mine")
        creating = "create", "up", "admin join"
        for name, form in forms().items():
            if form.startswith(("DIR", "[DIR] [NODE]")) and name not in creating:
                with self.subTest(name):
                    rest = [valid(word) for word in words_of(name)[1:] if f"-- {word}" not in form]
                    rest += ["--iso", "a"] if name == "image" else []
                    rest = ["ps"] if name == "compose" else rest
                    self.assertExit(eidolon(*name.split(), place, *rest), NOT_FOUND, "no cluster")
        self.assertEqual({name: os.path.getsize(os.path.join(place, name))
                          for name in os.listdir(place)}, dict.fromkeys(names, 4))

    def test_create_records_the_accelerator(self):
        for accel in "auto", "tcg":
            place = self.folder()
            self.assertExit(eidolon("create", "c", "--accel", accel, folder=place,
                                    environment=fakes.ENVIRONMENT), OK)
            with open(f"{place}/c/cluster") as file:
                self.assertEqual("accel auto" in file.read(), accel == "auto")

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

    def test_each_test_that_is_named_passes_the_argument(self):
        for name, argument, entry in self.entries():
            if " => " not in entry:
                with self.subTest(name=name, argument=argument):
                    module, words = entry.split()
                    functions = functions_of(f"test_{module}")
                    tests = [each for each in functions
                             if each.name.startswith("test_") and words in each.name]
                    self.assertEqual(len(tests), 1, entry)
                    wanted = {*name.split(), *([argument] if argument[0] == "-" else [])}
                    self.assertFalse(wanted - spelled_by(tests[0], functions + functions_of("lab")))

    def test_each_wrong_argument_is_refused_and_changes_nothing(self):
        cluster = self.fake_cluster(nodes=1)
        place, pid = self.folder(), cluster.node(1)["pid"]
        for name, text in ("compose.yaml", COMPOSE), ("profile.yaml", ONLY_PROFILE):
            with open(os.path.join(place, name), "w") as file:
                file.write(text)
        environment = {**lab.UNBORN, "XDG_CACHE_HOME": self.folder()}
        hosted = os.path.join(self.folder(), "hosted")
        self.assertExit(eidolon("create", hosted, *HOSTS.split(), environment=environment), OK)
        for name, argument, entry in self.entries():
            line, is_line, text = entry.partition(" => ")
            if is_line:
                with self.subTest(name=name, argument=argument):
                    words = [hosted if word == "HOSTED" else word.replace("DIR", cluster.directory)
                             for word in shlex.split(line)]
                    result = eidolon(*name.split(), *words, folder=place, environment=environment)
                    self.assertNotEqual(result.returncode, OK)
                    self.assertIn(text, result.stderr.partition("usage:")[0])
                    self.assertNotRegex(result.stderr, PARSER_REFUSAL)
                    self.assertEqual(sorted(os.listdir(place)), ["compose.yaml", "profile.yaml"])
        self.assertEqual(cluster.node(1)["pid"], pid)

    def test_a_cluster_that_lacks_what_a_command_needs_is_refused_with_advice(self):
        cluster = self.fake_cluster(nodes=1)
        self.assertExit(cluster.try_command("deploy"), USAGE, "for a cluster on hosts", "migrate")
        for name, *words in (["screen"], ["call", "/a", "b"], ["world reboot"], ["object list"],
                             ["object grant", "/a"], ["object upgrade"],
                             ["object import", "missing", "/a"]):
            self.assertExit(eidolon(*name.split(), cluster.directory, *words), lab.FAILED,
                            f"{name} failed", "still work", "release 0.17.0")

    def test_a_removed_command_names_its_upgrade_step(self):
        self.assertExit(eidolon("world", "renew", "c", "--yes"), USAGE, "was removed",
                        "with release 0.17.0", "CHANGELOG.md")

    def test_a_removed_option_names_its_upgrade_step(self):
        for words in ("upgrade", "c", "--finalize"), ("create", "c", "--protection-keys"):
            self.assertExit(eidolon(*words), USAGE, "was removed", "CHANGELOG.md")

    def test_each_command_is_in_the_page_on_data_loss(self):
        """Either with what it destroys, or among those that destroy nothing."""
        with open(os.path.join(ROOT, "docs", "command.md")) as file:
            page = " ".join(file.read().split())
        missing = [name for name in forms() if not re.search(rf"`{name}(`| [^a-z])", page)]
        self.assertEqual(missing, [])
