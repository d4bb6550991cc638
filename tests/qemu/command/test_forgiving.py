"""Slips get the nearest right word, usual spellings work, and limits are named."""

import json
import os
import re
import shlex
import signal
import subprocess
from pathlib import Path

import fakes
import lab
from at_terminal import type_at_terminal
from compose_project import Project
from lab import FAILED, NO_QUORUM, NOT_FOUND, OK, USAGE, eidolon
from processes import wait_for
from sets import slow
from test_help import ITEM, accepted_options, block, forms, help_of

GIB = 1 << 30
SLIPS = {
    "stauts c": "`status`?", "logs c": "`log` or `compose DIR logs`", "version": "`--version`",
    "reboot c": "`world reboot`", "ls": "`list`", "node stpo": "`node stop`",
    "node c stop 1": "`node stop`", "help rewnid": "`rewind`", "fly": "see: ",
    "create x --node 1": "`--nodes`", "create x --fly": "--help lists",
    "status c --json": "`--output json`", "history kep c x": "`history keep`",
    "history list c": "`history DIR`", "compose up -d": "DIR is missing",
    "compose logs web": "DIR is missing", "compose c pul": "`pull`",
    "compose c up --detatch": "`--detach`", "node kill c": "NODE is missing",
    "stop -y c": "no option -y", "start c --timeout 1500ms": "whole number of seconds",
    "start c --timeout 2d": "0 to 86400 seconds",
}


def all_options():
    """(words of a command, option, kind of its value), with the subcommands of `compose`."""
    for name in forms():
        for each in accepted_options(name):
            yield name.split(), *each.partition(" ")[::2]
    for name, _ in ITEM.findall(block("compose", "subcommands")):
        usage = help_of(f"compose {name}").partition("\n\n")[0]
        for option, kind in re.findall(r"\[(--[\w-]+)( [^]]+)?]", usage):
            yield ["compose", "c", name], option, kind.strip()


def completions(*words):
    lines = eidolon("help", "--complete", *words).stdout.splitlines()
    return [line.partition("\t")[0] for line in lines]


class EveryCommand(lab.TestCase):
    BESIDE_OTHERS = True

    def test_slips_get_a_short_answer_that_names_the_right_word(self):
        place = self.folder()
        for line, text in SLIPS.items():
            with self.subTest(line):
                result = eidolon(*line.split(), folder=place)
                self.assertExit(result, USAGE, text)
                self.assertLess(len(result.stderr.replace(lab.EIDOLON, "")), 200)
        self.assertExit(eidolon("backup", "list", "v", folder=place), NOT_FOUND, "`backup --list`")

    def test_each_command_is_named_for_a_doubled_letter_and_is_completed(self):
        for name in forms():
            *first, last = name.split()
            with self.subTest(name):
                self.assertIn(last, completions(*first, last[:-1]))
                if not last.startswith("-"):
                    self.assertIn(f"`{name}`", eidolon(*first, last + last[-1]).stderr)

    def test_each_option_is_named_for_a_doubled_letter_and_is_completed(self):
        for words, option, _ in all_options():
            option = "--output" if option == "-o" else option
            with self.subTest(words=words, option=option):
                self.assertExit(eidolon(*words, option + option[-1]), USAGE, f"`{option}`")
                self.assertIn(option, completions(*words, option[:-1]))

    def test_usual_spellings_are_accepted(self):
        """--help ends the command once the arguments before it are parsed."""
        lines = [[*name.split(), "--quiet"] for name in forms()]
        for words, option, kind in all_options():
            value = {"MIB": "1G", "SIZE": "1GiB", "S": "1m30s", "MS": "1s"}.get(kind)
            spellings = {"--yes": ["-y"], "-o": ["-ojson", "--output json", "--output=json"]}.get(
                option, [f"{option} {value}"] if value else [])
            lines += [[*words, *spelling.split()] for spelling in spellings]
        for words in lines:
            with self.subTest(words=words):
                self.assertExit(eidolon(*words, "--help"), OK)

    def test_sizes_with_units_are_stored_as_mib(self):
        place = self.folder()
        self.assertExit(eidolon("create", "c", "--memory", "1G", "--disk", "2GiB", folder=place,
                                environment=lab.UNBORN), OK)
        text = Path(place, "c", "cluster").read_text()
        self.assertLessEqual({"memory_mib 1024", "disk_mib 2048"}, set(text.splitlines()))

    def test_the_nearest_cluster_is_named_from_beside_it_and_from_the_list(self):
        place = os.path.realpath(self.folder())
        listed = {**lab.UNBORN, "EIDOLON_NO_LIST": "", "XDG_STATE_HOME": self.folder()}
        self.assertExit(eidolon("create", "plant", folder=place, environment=listed), OK)
        self.assertExit(eidolon("stop", "palnt", folder=place), NOT_FOUND, "mean `plant`?")
        self.assertExit(eidolon("log", "1", "plant", folder=place), NOT_FOUND, "log plant ...")
        self.assertExit(eidolon("stop", "other", folder=place), NOT_FOUND, "create other")
        self.assertExit(eidolon("stop", "plant", folder=self.folder(), environment=listed),
                        NOT_FOUND, f"mean `{place}/plant`?")
        self.assertIn(f"{place}/plant\n",
                      eidolon("help", "--complete", "stop", "", environment=listed).stdout)


class Nodes(fakes.FakeTestCase):
    def test_leader_is_a_node(self):
        cluster = self.fake_cluster()
        for node in 1, 2, 3:
            self.set_status(cluster, node, leader=2)
        self.assertExit(cluster.try_command("log"), OK, "the leader is node 2")
        record = Path(cluster.directory, "node-change")
        record.touch()
        self.assertExit(cluster.try_command("node", "remove", "leader"), FAILED, "by its number")
        record.unlink()
        self.assertExit(cluster.try_command("node", "kill", "leader"), OK)
        self.assertEqual([bool(cluster.node(node)["pid"]) for node in (1, 2, 3)],
                         [True, False, True])
        cluster.stop()
        self.assertExit(cluster.try_command("node", "kill", "leader"), NO_QUORUM, "stopped")

    def test_a_host_is_a_node(self):
        plant = lab.Cluster(f"{self.folder()}/plant", lab.UNBORN)
        plant.command("create", "--hosts", "127.0.0.1,root@127.0.0.2,127.0.0.3",
                      "--world-address", "192.0.2.100/24", "--gateway", "none")
        self.addCleanup(plant.try_command, "stop")
        self.assertIn("127.0.0.2", completions("node", "stop", plant.directory, ""))
        self.assertRegex(plant.try_command("node", "ready", "127.0.0.2").stdout, r"^node 2 is not")
        self.assertExit(plant.try_command("node", "ready", "127.0.0.4"), USAGE, "its host")

    def test_settings_and_readiness_are_reported_as_json(self):
        cluster = self.fake_cluster(nodes=1)
        cluster.command("ntp", "127.0.0.1:123")
        self.assertRegex(json.loads(cluster.command("ntp", "-o", "json"))["time_server"], "^127")
        self.assertEqual(json.loads(cluster.command("vlan", "-o", "json")),
                         {"schema": 1, "vlan": None})
        cluster.stop()
        node, = json.loads(cluster.try_command("node", "ready", "-o", "json").stdout)["nodes"]
        self.assertEqual((node["id"], node["ready"], type(node["reason"])), (1, False, str))

    def test_quiet_shows_progress_only_with_a_question_or_a_failure(self):
        cluster = self.fake_cluster(nodes=1)
        self.assertEqual(cluster.try_command("log", "--quiet").stderr, "")
        self.assertEqual(eidolon("-q", "log", cluster.directory).stderr, "")
        self.assertExit(cluster.try_command("node", "lose-disk", "leader", "-q"), FAILED,
                        "the leader is node 1")
        shown, _ = type_at_terminal(["destroy", cluster.directory, "-q"], [(b"[y/N] ", "n")])
        self.assertRegex(shown, r"(?s)cannot be undone.*Destroy\?")

    @slow
    def test_resize_does_not_take_a_leader_without_the_world_for_an_older_release(self):
        created = self.cluster(1, start=False, system="small", accel="tcg")
        cluster = lab.Cluster(created.directory, fakes.ENVIRONMENT)
        self.set_status(cluster, 1, nodes=1, host=False)
        self.assertExit(cluster.try_command("start", "--timeout", "1s"), lab.TIMED_OUT)
        lab.wait_until(lambda: cluster.node(1)["role"] == "leader", "it leads")
        result = cluster.try_command("resize", "--memory", "1G")
        self.assertExit(result, FAILED, "no node runs the world yet")


@slow
class World(lab.TestCase):
    def test_input_beyond_a_limit_is_refused_by_its_name(self):
        cluster, place = self.cluster(1, system="small", size="6G"), Path(self.folder()).resolve()
        (place / "root/usr").mkdir(parents=True)
        for name, head, size in (("huge", "", 8), ("large", "", 5), ("root/usr/huge", "", 8),
                                 ("objects", "eidolon objects 1\n", 8)):
            (place / name).write_text(head)
            os.truncate(place / name, size * GIB)
        (place / "small.py").touch()
        cluster.execute("root.items = []")
        long, deep = "x" * 100000, "[" * 3000 + "]" * 3000
        for line, limit in {
            "run C huge": "2 GiB", "put C huge": "size is 6 GiB",
            "object import C objects /a": "size is 6 GiB", "exec C -": "262144 bytes",
            f"call C /items append {deep}": "64 levels", "call C /items f --params -": "4 MiB",
            f"call C /items append --params {deep}": "64 levels",
            f"call C /items append {long} {long}": "128 KiB",
            f"shell C -- true {long} {long}": "128 KiB",
            f"shell C --session s -- true {long} {long}": "128 KiB",
            f"run C small.py {long} {long} {long}": "256 KiB",
            "node manage C 1 --raw": "4096 bytes", f"node manage C 1 {long}": "255 bytes",
            "upgrade C --to huge": "256 MiB", "admin add C ann huge": "4096 bytes",
            "up new huge": "1 MiB", "compose new -f - config": "1 MiB",
            f"get C {long}": "4095 bytes", f"put C small.py --to {long}": "4095 bytes",
            f"get C {long[:256]}": "255 bytes", f"put C small.py --to {long[:256]}": "255 bytes",
            "create new --system root": "8192 MiB",
        }.items():
            words = [cluster.directory if word == "C" else word for word in shlex.split(line)]
            with self.subTest(line[:40]), open(place / "huge") as huge:
                result = subprocess.run([lab.EIDOLON, *words], cwd=place, stdin=huge, text=True,
                                        capture_output=True, timeout=lab.DEADLINE_S)
                self.assertNotEqual(result.returncode, OK)
                self.assertIn(limit, result.stderr)
        self.assertEqual(cluster.execute("root.items").strip(), "[]")
        with subprocess.Popen([lab.EIDOLON, "put", cluster.directory, place / "large"]) as put:
            try:
                wait_for(put, lambda: bytes_read(put) > 4 << 20, "what fits is being sent")
            finally:
                put.kill()

    def test_a_tree_that_cannot_fit_is_refused_before_it_is_read(self):
        cluster, project = self.cluster(1, system="small", size="512M"), Project(self.folder())
        new = project.directory / "new"
        self.addCleanup(eidolon, "stop", str(new))
        for tree, count in ("five", 5), ("nine", 9):
            for number in range(count):
                project.write(f"{tree}/usr/{number}", "")
                os.truncate(project.directory / f"{tree}/usr/{number}", GIB)
        for line, mount, code, limit in (
            ("create new --system five --size 1G", "", USAGE, "a world of 1024 MiB"),
            ("create new --system five", "", FAILED, "a world of 4096 MiB"),
            ("create new --system nine --size 20G", "", FAILED, "8192 MiB"),
            ("up new --size 1G", "./five:/data", FAILED, "--size 1G"),
            ("up new", "./nine:/data:ro", FAILED, "8192 MiB"),
            (f"up {cluster.directory}", "./five:/data", FAILED, "size is 512 MiB"),
            (f"up {cluster.directory}", "./five:/data:ro", FAILED, "size is 512 MiB"),
        ):
            project.describe({"web": {"volumes": [mount]}})
            with self.subTest(line, mount=mount):
                # A process inherits the counts of the children that it has waited for.
                result = subprocess.run(
                    ["sh", "-c", '"$@"; code=$?; cat /proc/$$/io; exit $code', "sh", lab.EIDOLON,
                     *line.split()], cwd=project.directory, env=os.environ | project.environment,
                    text=True, capture_output=True, timeout=lab.DEADLINE_S)
                self.assertExit(result, code, limit)
                self.assertLess(int(re.search(r"rchar: (\d+)", result.stdout)[1]), GIB)
                self.assertFalse(new.exists())

    def test_restore_points_are_completed_and_a_hung_cluster_is_not_awaited(self):
        cluster = self.cluster(1, system="small")
        cluster.command("history", "keep", "golden")
        self.assertEqual(completions("rewind", cluster.directory, ""), ["1", "golden", "last"])
        self.assertEqual(completions("history", "drop", cluster.directory, ""), ["1", "golden"])
        self.assertEqual(completions("get", cluster.directory, "/a", "--at", "g"), ["golden"])
        background = int(Path(cluster.directory, "switch.pid").read_text().split()[0])
        os.kill(background, signal.SIGSTOP)
        try:
            self.assertEqual(completions("rewind", cluster.directory, ""), ["last"])
        finally:
            os.kill(background, signal.SIGCONT)

    def test_a_linux_command_for_python_is_pointed_to_shell(self):
        cluster = self.cluster(1, system="small")
        for words in ["exec", "--", "df"], ["exec", "--", "df", "/"], ["ssh", "--", "df"]:
            shown, _ = type_at_terminal([words[0], cluster.directory, *words[1:]], [])
            self.assertIn(f"shell {cluster.directory} -- df", shown)
        self.assertExit(cluster.try_command("ssh", "ls", "--", "1"), OK, "Python session `ls`")
        self.assertEqual(cluster.try_command("ssh", "ls", "--", "1").stderr, "")


def bytes_read(process):
    return int(re.search(r"rchar: (\d+)", Path(f"/proc/{process.pid}/io").read_text())[1])
