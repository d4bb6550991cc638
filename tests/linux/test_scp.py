"""The file server's command lines: legacy scp in a system without scp, and `internal-sftp`."""

import os
import tempfile
from pathlib import Path

from ssh_world import SshTest


def describe(top):
    return {path.relative_to(top): (path.stat().st_mode, path.stat().st_mtime,
                                    path.is_file() and path.read_bytes())
            for path in top.rglob("*")}


class FileServer(SshTest):
    more_programs = ("/usr/bin/mv",)

    def setUp(self):
        self.here = Path(tempfile.mkdtemp(dir=self.folder))

    def scp(self, *words, status=0):
        result = self.client("scp", "-O", *words, cwd=self.here)
        self.assertEqual(result.returncode, status, result.stderr)
        return result.stderr.decode()

    def test_a_tree_goes_there_and_back_with_modes_and_times(self):
        tree = self.here / "tree"
        (tree / "a b" / "empty").mkdir(parents=True, mode=0o550)
        for name, size, mode in (("none", 0, 0o600), ("a b/large", 200000, 0o777), ("z", 1, 0o444)):
            (tree / name).write_bytes(os.urandom(size))
            (tree / name).chmod(mode)
        for number, path in enumerate(tree.rglob("*")):
            os.utime(path, (5, 10**9 + number))
        self.scp("-rp", "tree", "ann@w:")
        self.assertEqual(self.as_root("stat -c %U /home/ann/tree/z"), "ann\n")
        self.scp("-rp", "ann@w:~/tr*", "back")
        self.assertEqual(describe(self.here / "back"), describe(tree))

    def test_a_failure_is_reported_and_the_next_file_is_copied(self):
        self.as_root("cd /home/ann; mkdir d; echo a >d/a; echo longer >d/b; chown ann d/b")
        for name in "ab":
            (self.here / name).write_text("new")
        self.assertIn("d/a: Permission denied", self.scp("a", "b", "ann@w:d", status=1))
        self.assertEqual(self.as_root("cat /home/ann/d/*"), "a\nnew")
        self.assertIn("Not a directory", self.scp("a", "b", "ann@w:d/b", status=1))
        self.assertIn("not a regular file", self.scp("ann@w:d", ".", status=1))

    def test_root_needs_no_shell(self):
        self.as_root("mv /etc/passwd /etc/kept; echo root:x:0:0::/root:/none >/etc/passwd")
        self.addCleanup(self.as_root, "mv /etc/kept /etc/passwd")
        (self.here / "a").write_text("text")
        self.scp("a", r"root@w:'b c'\ d")
        self.assertEqual(self.as_root("cat '/root/b c d'"), "text")

    def test_a_key_for_one_directory_writes_nowhere_else(self):
        self.as_root("mkdir -m 777 /home/ann/in")
        self.allow_ann('command="scp -r -t in"')
        for record in (b"C0644 0 ../out\n\0", b"D0755 0 ..\n", b"C0644 -1 a\n", b"T1\n"):
            result = self.ssh("-T", "ann@w", key=self.other, said=record)
            self.assertEqual(result.returncode, 1)
            self.assertIn(b"protocol error", result.stdout)

    def test_internal_sftp_takes_the_options_of_sftp_server(self):
        self.as_root("mkdir -p -m 777 /srv/ann")
        (self.here / "a").write_text("text")

        def sftp(options, lines):
            self.allow_ann(f'command="internal-sftp {options}"')
            return self.client("sftp", "-b", "-", "ann@w", key=self.other, said=lines,
                               cwd=self.here)

        sftp("-l INFO -d /srv/%u -u077", b"put a\n").check_returncode()
        result = sftp("-R -d /srv/ann", b"-put a\n-rm a\n-rename a b\n-chmod 7 a\nget a b\n")
        self.assertEqual((result.returncode, result.stderr.count(b"Permission denied")), (0, 4))
        self.assertEqual(self.as_root("stat -c %a /srv/ann/a"), "600\n")
        self.assertIn(b"takes only", sftp("-P write", b"").stderr)
