"""The commands, options, JSON members and files of release 0.14.1 still exist.

`released_interface.txt` has one such fact on each line. It is the output of this module for that
release's command; to record another one:

    EIDOLON=/usr/bin/eidolon python3 tests/qemu/command/test_released_interface.py

A list that is empty here, such as the services of `ps`, is left to the tests of its subject.
"""

import json
import pathlib
import re
import sys

if __name__ == "__main__":
    sys.path += [f"{sys.path[0]}/../support", f"{sys.path[0]}/../../support"]
import lab
from sets import slow

RECORD = pathlib.Path(__file__).with_name("released_interface.txt")
OPTION = re.compile(r"\[(--?[a-z][a-z-]*)(?: ([^\s\]]+))?\]")
REPORTS = ("status c", "events c", "ps c", "object list c", "object show c thing",
           "object links c", "session list c", "history c", "history retention c", "forward list c",
           "admin list c", "list")
BACKUP_REPORTS = ("backup c file", "backup c vault --incremental", "backup --list vault",
                  "backup --verify file", "backup --verify vault",
                  "backup --prune vault --keep-last 1")


def help_facts():
    text = lab.eidolon("help", "--all").stdout
    for usage in re.findall(r"^usage: eidolon (.*(?:\n .*)*)", text, re.M):
        usage = " ".join(usage.split())
        command = re.match(r"[a-z-]+( [a-z-]+\b)?", usage)[0]
        words = " ".join(OPTION.sub("", usage).split())
        yield f"usage {words}"
        yield "usage " + re.sub(r" \[[A-Z]+\]$", "", words)  # an optional word breaks no caller
        for option, values in OPTION.findall(usage):
            for value in values.split("|"):
                yield f"option {command} {option} {value}".rstrip()
    for name in re.findall(r"^  (EIDOLON_\w+)", text.partition("\nenvironment:\n")[2], re.M):
        yield f"variable {name}"


def members(value, path=""):
    """The path of each member, such as `.nodes[].id`."""
    if isinstance(value, dict):
        for key, member in value.items():
            yield f"{path}.{key}"
            yield from members(member, f"{path}.{key}")
    elif isinstance(value, list):
        for element in value:
            yield from members(element, f"{path}[]")


def directory_facts(directory):
    for path in directory.rglob("*"):
        if path.suffix != ".lock":  # it means nothing once its command has ended
            yield f"file {path.relative_to(directory.parent)}"
    for key in re.findall(r"^\w+", (directory / "cluster").read_text(), re.M):
        yield f"key {directory.name}/cluster {key}"


class Interface(lab.TestCase):
    def assert_kept(self, facts, *kinds):
        released = {line for line in RECORD.read_text().splitlines() if line.split()[0] in kinds}
        self.assertEqual({line.split()[0] for line in released}, set(kinds))
        self.assertEqual(sorted(released - set(facts)), [], "these have disappeared")

    def done(self, line):
        result = lab.eidolon(*line.split(), folder=self.place, environment={
            "EIDOLON_NO_LIST": "", "XDG_STATE_HOME": str(self.place / "state")})
        self.assertExit(result, lab.OK)
        return result.stdout

    def cluster_facts(self):
        self.place = pathlib.Path(self.folder())
        (self.place / "secret").write_text("four words of mine\n")
        self.done("create c --system small --nodes 1")
        self.addCleanup(self.remove_cluster, lab.Cluster(str(self.place / "c")))
        for line in ("start c", "exec c root.thing=[1]", "history keep c first", "forward c 80",
                     "keys rotate c", "world isolation c on"):
            self.done(line)
        for line in REPORTS + BACKUP_REPORTS:
            secret = "--passphrase-file secret" if line in BACKUP_REPORTS else ""
            for path in members(json.loads(self.done(f"{line} {secret} -o json"))):
                yield f"json {line}: `{path}`"
        self.done("create hosts --system small --hosts 127.0.0.2 --world-address 192.0.2.9/24 "
                  "--gateway none")  # it only writes files
        yield from directory_facts(self.place / "hosts")
        yield from directory_facts(self.place / "c")


class Help(Interface):
    BESIDE_OTHERS = True

    def test_released_commands_options_and_arguments_exist(self):
        self.assert_kept(help_facts(), "usage", "option", "variable")


@slow
class Cluster(Interface):
    def test_released_json_members_and_files_exist(self):
        self.assert_kept(self.cluster_facts(), "json", "file", "key")


if __name__ == "__main__":
    recorder = Interface()
    try:
        print(*sorted({*help_facts(), *recorder.cluster_facts()}), sep="\n")
    finally:
        recorder.doCleanups()
