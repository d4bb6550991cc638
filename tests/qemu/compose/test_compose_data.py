"""`compose cp`, volumes and read-only mounts, on a node. tests/unit has the rules of copying."""

import gzip
import io
import json
import os
import random
import subprocess
import tarfile
import tempfile

import lab
from compose_project import Project
from container_images import link, member, other_name, tar
from lab import FAILED, OK, USAGE, wait_until
from sets import release

STORE = "/var/lib/eidolon/compose"
LONG = "d/" + "\u00e9e\u0301" * 50
DATABASE = tar(
    member("./", uid=999, gid=998, mode=0o700, mtime=1000),
    member("./d/", uid=3000000, mode=0o2750, mtime=2000),
    member(f"./{LONG}", random.Random(1).randbytes(300000), uid=999, mode=0o4711, mtime=3000.5),
    member("./latin\udce9", bytes(200000), pax_headers={"SCHILY.xattr.user.note": "kept"}),
    member("./pipe", type=tarfile.FIFOTYPE, gid=7),
    member("./out", type=tarfile.SYMTYPE, linkname="/etc/" + "x" * 200, uid=5, mode=0o777))


def facts(archive):
    with tarfile.open(fileobj=io.BytesIO(archive)) as opened:
        return {entry.name: (entry.type, entry.mode, entry.uid, entry.gid, entry.mtime,
                             entry.linkname, entry.pax_headers.get("SCHILY.xattr.user.note"),
                             entry.isreg() and opened.extractfile(entry).read())
                for entry in opened}


@release
class Data(lab.TestCase):
    """The tests share a node, which an import creates."""

    @classmethod
    def setUpClass(cls):
        cls.project = Project(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.top = cls.project.directory
        cls.app = lab.Cluster(str(cls.top / "c"), cls.project.environment)
        cls.addClassCleanup(cls.app.try_command, "destroy")
        for name in ("photos/stale", "site/page", "site/gone", "settings"):
            cls.project.write(name, "old")
        (cls.top / "site/large").write_bytes(random.randbytes(2 << 20))
        cls.project.describe({
            "web": {"volumes": ["db:/db", "./photos:/photos", "./settings:/settings", "/unnamed"]},
            "other": {"volumes": ["spare:/spare", "./site:/site:ro"], "tmpfs": "/run"}},
            volumes={"db": None, "spare": {"external": True}})
        cls.compose("volume", "import", "typo", data=DATABASE, code=FAILED, says="no named volume")
        assert not os.path.exists(cls.app.directory)
        cls.compose("volume", "import", "db", "--nodes=1", "--size=128M", "--memory=256",
                    data=gzip.compress(DATABASE))
        cls.compose("volume", "import", "./photos/", data=tar(member("a"), other_name("b", "a")))
        cls.compose("volume", "import", "other:/spare", data=tar(member("first")))
        cls.early = cls.compose("volumes", "-q").stdout
        cls.compose("up", "-d")

    @classmethod
    def begin(cls, *words):
        return subprocess.Popen([lab.EIDOLON, "compose", "c", *words], cwd=cls.top,
                                env=os.environ | cls.app.environment, stdin=subprocess.PIPE,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    @classmethod
    def compose(cls, *words, data=b"", code=OK, says=""):
        result = subprocess.run([lab.EIDOLON, "compose", "c", *words], cwd=cls.top, input=data,
                                env=os.environ | cls.app.environment, capture_output=True,
                                timeout=600)
        assert result.returncode == code and says.encode() in result.stderr, (words, result.stderr)
        return result

    def sh(self, service, line):
        return self.app.command("shell", "--service", service, "--", "sh", "-ec", line).split()

    def world(self, line):
        return self.app.command("shell", "--", "sh", "-c", f"cd {STORE} && {line}").split()

    def test_what_was_imported_before_the_first_up_is_mounted_and_exported_exactly(self):
        self.assertCountEqual(self.early.split(), [b"db", b"spare", b"./photos"])
        self.assertEqual(self.sh("web", "stat -c '%u %a' /db; ls /photos; stat -c %h /photos/b"),
                         ["999", "700", "a", "b", "2"])
        exported = self.compose("volume", "export", "db").stdout
        self.assertEqual(facts(exported), facts(DATABASE))
        self.compose("volume", "export", "web:/photos", "photos.tar")
        self.assertCountEqual([entry[0] for entry in
                               facts((self.top / "photos.tar").read_bytes()).values()],
                              [tarfile.DIRTYPE, tarfile.REGTYPE, tarfile.LNKTYPE])
        self.assertEqual(list(facts(self.compose("volume", "export", "./settings").stdout)),
                         ["settings"])
        self.compose("volume", "export", "typo", "typo.tar", code=FAILED, says="no such volume")
        self.compose("volume", "export", "db", "/dev/full", code=FAILED, says="No space")
        listed = map(json.loads, self.compose("volumes", "web", "--format=json").stdout.split())
        self.assertCountEqual([(entry["Type"], *entry["Mounts"]) for entry in listed],
                              [("volume", "web:/db"), ("bind", "web:/photos"),
                               ("bind", "web:/settings"), ("anonymous", "web:/unnamed")])
        self.assertRegex(self.compose("volumes").stdout, rb"\ndb +volume +yes +web:/db\n")

    def test_export_of_a_volume_that_changes_meanwhile_fails_and_has_no_end_mark(self):
        self.sh("web", "truncate -s 32M /unnamed/large")
        self.addCleanup(self.sh, "web", "rm -f /unnamed/large /run.time")
        with self.begin("volume", "export", "web:/unnamed") as export:
            begun = export.stdout.read(1 << 16)  # the rest cannot fit into the buffers
            self.sh("web", "cd /unnamed; touch -r large /run.time; echo changed | dd of=large "
                           "conv=notrunc; touch -r /run.time large")
            archive, errors = begun + export.stdout.read(), export.stderr.read()
        self.assertEqual(export.returncode, FAILED)
        self.assertIn(b"changed while it was read", errors)
        self.compose("volume", "import", "spare", "--restart", "--replace", data=archive,
                     code=FAILED, says="cannot read the tar archive")

    def test_an_import_is_all_or_nothing_and_replaces_only_on_request(self):
        new, before = tar(member("new", b"x")), self.sh("other", "ls /spare")
        forced = "volume", "import", "spare", "--restart", "--replace"
        self.compose(*forced[:3], "--replace", data=new, code=FAILED, says="other uses it")
        self.compose(*forced[:4], data=new, code=FAILED, says="add --replace")
        for data, says in ((new[:1024], "truncated"),
                           (tar(link("up", ".."), member("up/x")), "symbolic link")):
            self.compose(*forced, data=data, code=FAILED, says=says)
        with self.begin(*forced) as killed:
            killed.stdin.write(tar(member("large", b"x" * (2 << 20)))[:1 << 20])
            wait_until(lambda: self.world("ls -A incoming/unpacking || true"), "the first file")
            killed.kill()
        wait_until(lambda: "incoming" not in self.world("ls"), "the removal of the part")
        self.assertEqual(self.sh("other", "ls /spare"), before)
        self.compose(*forced, data=new, says="to undo this")
        self.assertEqual(self.sh("other", "ls /spare"), ["new"])

    def test_cp_copies_both_ways_and_links_stay_in_the_container(self):
        self.project.write("tree/sub/file", "text")
        self.sh("web", "ln -s /../../../var /escape")
        self.compose("cp", "tree", "web:escape")
        self.world("test ! -e /var/tree")
        self.compose("cp", "tree/sub/file", "web:/settings")
        self.compose("cp", "-", "web:/var", data=tar(member("plain", uid=5)))
        self.compose("cp", "-a", "-", "web:/var", data=tar(member("owned", uid=5)))
        self.assertEqual(self.sh("web", "stat -c %u /var/plain /var/owned; cat /settings"),
                         ["0", "5", "text"])
        self.compose("cp", "web:/escape", ".")
        self.assertEqual(os.readlink(self.top / "escape"), "/../../../var")
        (self.top / "escape").unlink()
        self.assertIn("escape/owned", facts(self.compose("cp", "-L", "web:/escape", "-").stdout))
        self.compose("cp", "web:/var/tree/.", "tree/sub")
        self.assertEqual((self.top / "tree/sub/sub/file").read_text(), "text")
        self.project.write("large/huge", "")
        os.truncate(self.top / "large/huge", 8 << 30)
        (self.top / "link").symlink_to("large")
        self.compose("cp", "link", "web:/")
        for words, code, says in ((("web:/absent", "."), FAILED, "No such file"),
                                  (("large/huge", "web:/"), FAILED, "size is 128 MiB"),
                                  (("large", "web:/"), FAILED, "size is 128 MiB"),
                                  (("-L", "link", "web:/var"), FAILED, "size is 128 MiB"),
                                  (("absent", "web:/"), FAILED, "No such file"),
                                  (("c", "web:/"), FAILED, "cluster's directory"),
                                  (("web:/settings", "c/cluster"), FAILED, "protected"),
                                  (("web:/escape", "made"), FAILED, "add -L"),
                                  (("web:/proc", "."), FAILED, "kernel"),
                                  (("tree", "other:/site"), FAILED, "Read-only"),
                                  (("tree", "typo:/"), FAILED, "no such service"),
                                  (("web:/a", "other:/"), USAGE, "one local path")):
            self.compose("cp", *words, code=code, says=says)

    def test_cp_reaches_the_root_and_the_volumes_of_a_stopped_container(self):
        self.compose("stop", "other")
        self.compose("cp", "settings", "other:/spare/")
        self.compose("cp", "settings", "other:/../renamed")
        self.compose("cp", "settings", "other:/run", code=FAILED, says="Read-only")
        self.assertEqual(facts(self.compose("cp", "other:renamed", "-").stdout)["renamed"][-1],
                         b"old")
        self.compose("start", "other")
        self.assertEqual(self.sh("other", "cat /spare/settings /renamed"), ["oldold"])

    def test_only_the_changes_of_a_read_only_directory_are_copied(self):
        large = "stat -c %i /site/large; md5sum /site/large"
        before = self.sh("other", large)
        (self.top / "site/gone").unlink()
        for text in "one", "two":
            self.project.write("site/page", text)
            self.compose("up", "-d")
            self.assertEqual(self.sh("other", f"{large}; ls /site; cat /site/page"),
                             [*before, "large", "page", text])
        self.assertEqual(len(self.world("ls copies")), 2)
