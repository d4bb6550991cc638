"""What `put` makes of large files, files that change, pipes and links."""

import contextlib
import glob
import hashlib
import os
import re
import subprocess
from pathlib import Path

import lab
from lab import EIDOLON, FAILED, OK
from processes import wait_for
from sets import slow

MIB = 1 << 20


def offset_in(process, path):
    """How far it has read that file; 0 if it is not open."""
    for link in glob.glob(f"/proc/{process.pid}/fd/*"):
        with contextlib.suppress(FileNotFoundError):
            if os.readlink(link) == str(path):
                return int(Path(link.replace("/fd/", "/fdinfo/")).read_text().split()[1])
    return 0


def peak_at(process, fifo):
    """Its peak RSS by the time that it opens the FIFO."""
    def opened():
        with contextlib.suppress(OSError):
            return open(os.open(fifo, os.O_WRONLY | os.O_NONBLOCK), "wb")
    with wait_for(process, opened, "it opens the FIFO"):
        status = Path(f"/proc/{process.pid}/status").read_text()
    return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) << 10


class OneWorld(lab.TestCase):
    def setUp(self):
        self.world = self.cluster(1, system="small", size="4G")


@slow
class Put(lab.Shared, OneWorld):
    def setUp(self):
        self.here = Path(self.folder()).resolve()
        self.addCleanup(self.shell, "rm -rf /to")

    def shell(self, line):
        return self.world.command("shell", "--", "sh", "-c", line)

    def begin_put(self, *names, to="/to/"):
        put = subprocess.Popen([EIDOLON, "put", self.world.directory, *names, "--to", to],
                               cwd=self.here, text=True, stdin=subprocess.DEVNULL,
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(put.__exit__, None, None, None)
        self.addCleanup(put.kill)
        return put

    def test_memory_does_not_grow_with_a_file(self):
        data = os.urandom(MIB + 1) * 12
        (self.here / "large").write_bytes(data)
        for name in "before", "after":
            os.mkfifo(self.here / name)
        put = self.begin_put("before", "large", "after")
        before, after = peak_at(put, self.here / "before"), peak_at(put, self.here / "after")
        self.assertEqual((put.communicate()[0], put.returncode), ("", OK))
        self.assertLess(after - before, 4 * MIB)
        self.assertIn(hashlib.md5(data).hexdigest(), self.shell("md5sum /to/large"))

    def check_change(self, change):
        self.shell("mkdir /to; echo old >/to/large")
        top = self.here / "top"
        top.mkdir()
        for name in "first", "large", "next":
            (top / name).write_text(name + "\n")
        os.truncate(top / "large", 3 << 30)  # sparse; far too large to be sent before the change
        put = self.begin_put("top", to="/to")
        wait_for(put, lambda: offset_in(put, top / "large") > MIB, "the first piece is sent")
        change(top / "large")
        self.assertIn("`top/large` was not stored: it has changed", put.communicate()[0])
        self.assertEqual(put.returncode, FAILED)
        self.assertEqual(self.shell("cd /to; ls -A; cat *"),
                         "first\nlarge\nnext\nfirst\nold\nnext\n")

    def test_file_that_shrinks_leaves_the_old_one_and_the_next_arrives(self):
        self.check_change(lambda path: os.truncate(path, 10))

    def test_file_that_is_overwritten_leaves_the_old_one_and_the_next_arrives(self):
        def overwrite(path):
            with open(path, "r+") as file:
                file.write("new")
        self.check_change(overwrite)

    def test_file_that_is_appended_to_arrives(self):
        log, data = self.here / "log", os.urandom(MIB + 1) * 12
        log.write_bytes(data)
        put = self.begin_put("log")
        with open(log, "ab", buffering=0) as file:
            while put.poll() is None:
                file.write(b"x")
                with contextlib.suppress(subprocess.TimeoutExpired):
                    put.wait(0.001)
        self.assertEqual((put.communicate()[0], put.returncode), ("", OK))
        count = int(self.shell("wc -c </to/log"))
        self.assertGreaterEqual(count, len(data))
        self.assertIn(hashlib.md5(log.read_bytes()[:count]).hexdigest(),
                      self.shell("md5sum /to/log"))

    def test_long_pipe_is_buffered_in_tmpdir(self):
        result = subprocess.run([EIDOLON, "put", self.world.directory, "/dev/stdin", "--to", "/to"],
                                input="x" * 2 * MIB, text=True, capture_output=True,
                                env={**os.environ, "TMPDIR": str(self.here / "missing")})
        self.assertExit(result, FAILED, "No such file or directory; set TMPDIR")

    def test_standard_input_of_any_length_arrives(self):
        for count in 0, 5, MIB, 2 * MIB + 5:
            text = os.urandom(count).hex()[:count]
            self.world.command("put", "/dev/stdin", "--to", "/to", stdin=text)
            self.assertIn(hashlib.md5(text.encode()).hexdigest(), self.shell("md5sum /to"))

    def test_file_of_proc_arrives_and_one_that_fails_leaves_nothing(self):
        result = self.world.try_command("put", "/proc/self/mem", "/proc/version", "--to", "/to/")
        self.assertExit(result, FAILED, "`/proc/self/mem` was not stored: Input/output error")
        self.assertEqual(self.shell("ls -A /to; cat /to/version"),
                         "version\n" + Path("/proc/version").read_text())

    def test_links_are_followed_and_what_cannot_be_copied_is_named_in_order(self):
        top, deep = self.here / "top", "d/" * 31
        (top / deep / "d").mkdir(parents=True)
        (top / deep / "file").write_text("deep\n")
        os.mkfifo(top / "pipe")
        for name, target in ("link", deep), ("loop", "."), ("broken", "none"):
            (top / name).symlink_to(target)
        result = self.world.try_command("put", "top/", "--to", "/to", folder=self.here)
        self.assertExit(result, FAILED)
        self.assertEqual(re.findall("`top/(.*)` was not stored: (.*)", result.stderr),
                         [("broken", "it is a link to nothing"),
                          (deep + "d", "more than 32 directories are nested"),
                          ("loop", "it is a link to a directory that it is in"),
                          ("pipe", "it is neither a file nor a directory")])
        self.assertEqual(self.shell(f"cd /to; ls; cat link/file {deep}file"),
                         "d\nlink\ndeep\ndeep\n")
