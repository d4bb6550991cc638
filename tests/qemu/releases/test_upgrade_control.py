"""`upgrade` of a world whose control loop runs the module of an earlier release."""

import re
import shlex

import compat
import earlier_releases
from lab import OK, TestCase, eidolon
from sets import release

RELEASE_0_13 = earlier_releases.commits()["0.13.0"]
LOOP = "import control\n@control.task(200)\ndef scan(t): pass\n"


@release
class OldModule(TestCase):
    @compat.needs_compat
    def test_upgrade_names_its_sessions_and_the_printed_commands_replace_it(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=compat.RELEASE_0_8_5)
        cluster.old.execute(LOOP + "root.kept = 42")
        cluster.old.execute("import control", session="idle")
        cluster.old.execute("6 * 7", session="other")
        for _ in range(2):
            told = cluster.command("upgrade")
            self.assertEqual(sorted(re.findall(r"session (\S+) still runs the old", told)),
                             ["idle", "main"])
        self.assertIn("-51", cluster.command(
            "shell", "--", "sh", "-c", "cat /proc/[0-9]*/task/*/stat; true").split(),
            "the running task keeps its priority")
        for line in re.findall(r"^  \S*eidolon (.*)", told, re.M):
            self.assertExit(eidolon(*shlex.split(line.split("<")[0]), stdin=LOOP), OK)
        self.assertEqual(cluster.execute("print(scan.outages, root.kept)").strip(), "0 42")
        self.assertNotIn("control", cluster.command("upgrade"))

    @earlier_releases.needs(RELEASE_0_13)
    def test_module_of_a_lower_revision_is_replaced_once_and_its_task_keeps_running(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=RELEASE_0_13)
        cluster.old.execute(LOOP)
        self.assertIn("`control` is updated", cluster.command("upgrade"))
        self.assertEqual(cluster.execute("print(scan.state())").strip(), "runs")
        cluster.execute(LOOP + "assert control._REVISION >= 1", session="new")
        self.assertNotIn("control", cluster.command("upgrade"))
