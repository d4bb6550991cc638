"""`eidolon list`, with stand-ins for the nodes."""

import fcntl
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

import fakes
import lab
from lab import FAILED, OK
from scenario import covers
from sets import release


@release
class Listing(fakes.FakeTestCase):
    def setUp(self):
        super().setUp()
        self.place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.variables = {**fakes.ENVIRONMENT, "EIDOLON_NO_LIST": "",
                          "XDG_STATE_HOME": str(self.place / "not/yet/there")}

    def eidolon(self, *words):
        return subprocess.run([lab.EIDOLON, *words], cwd=self.place, capture_output=True, text=True,
                              env=os.environ | self.variables, timeout=lab.START_S)

    def create(self, name):
        self.assertExit(self.eidolon("create", name, "--nodes", "1"), OK)

    def states(self, *words):
        result = self.eidolon("list", "-o", "json")
        self.assertExit(result, OK, *words)
        return {os.path.basename(each["directory"]): each["state"]
                for each in json.loads(result.stdout)["clusters"]}

    @covers("list")
    def test_clusters_are_listed_once_created_or_used_and_until_destroyed(self):
        self.assertExit(self.eidolon("list"), OK, "no cluster is listed")
        self.create("new")
        older = self.fake_cluster(nodes=3)
        self.assertEqual(self.states(), {"new": "stopped"})
        self.eidolon("status", older.directory)
        self.assertEqual(self.states(), {"new": "stopped", "c": "ok"})
        older.kill(3)
        self.assertRegex(self.eidolon("list").stdout, r"/c +degraded +2/3 +- +this machine\n")
        self.assertExit(self.eidolon("destroy", "new"), OK)
        self.assertEqual(self.eidolon("list").stderr, "")
        self.assertEqual(list(self.states()), ["c"])

    def test_moved_deleted_damaged_copied_and_inner_directories(self):
        for name in "moved", "deleted", "damaged", "linked", "linked/old-world":
            self.create(name)
        self.assertEqual(len(self.states()), 4)
        for name in "moved", "linked":
            (self.place / name).rename(self.place / f"{name}2")
            self.eidolon("status", f"{name}2")
        (self.place / "linked").symlink_to("linked2")
        shutil.rmtree(self.place / "deleted")
        (self.place / "damaged/cluster").write_text("nonsense")
        self.assertEqual(self.states("moved is gone", "deleted is gone", "cluster is damaged"),
                         {"damaged": "unreadable", "moved2": "stopped", "linked2": "stopped"})
        shutil.copytree(self.place / "moved2", self.place / "twin",
                        ignore=shutil.ignore_patterns("disk.img"))
        self.eidolon("status", "twin")
        result = self.eidolon("list")
        self.assertNotIn("is gone", result.stderr)
        self.assertIn("/twin (copy)", result.stdout)

    def test_a_cluster_that_hangs_is_unknown(self):
        self.create("fine")
        self.create("hung")
        with open(self.place / "hung/renewal.switch", "w") as journal:
            fcntl.flock(journal, fcntl.LOCK_EX)
            self.assertEqual(self.states(), {"fine": "stopped", "hung": "unknown"})

    def test_a_home_that_cannot_be_written_fails_only_the_list(self):
        (self.place / "file").touch()
        self.variables |= {"XDG_STATE_HOME": "", "HOME": str(self.place / "file")}
        self.create("c")
        self.assertExit(self.eidolon("list"), FAILED, "there is no list")
        self.assertExit(self.eidolon("destroy", "c"), OK)
