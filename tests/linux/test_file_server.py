"""Files of a Linux world's system by sftp, scp, rsync, git, put and get (objects/world/login/)."""

import filecmp
import os
import shlex
import struct
import subprocess
import tempfile

import world
from ssh_world import SshTest
from port_client import Run
from waiting import wait_until

SERVER = "/dev/eidolon/file-server"


def text(data):
    return struct.pack(">I", len(data)) + data


class Clients(SshTest):
    more_programs = ("/usr/bin/rsync", "/usr/bin/git", "/usr/bin/git-receive-pack")

    def setUp(self):
        here = tempfile.TemporaryDirectory()
        self.addCleanup(here.cleanup)
        self.here = here.name
        self.as_root("rm -rf /home/ann/*")
        os.makedirs(f"{self.here}/tree/below")
        for name, size in (("empty", 0), ("large", 700000), ("below/run", 10)):
            with open(f"{self.here}/tree/{name}", "wb") as file:
                file.write(os.urandom(size))
        os.chmod(f"{self.here}/tree/below/run", 0o750)
        os.utime(f"{self.here}/tree/below/run", (1, 951825600))

    def sftp(self, name, *lines):
        return self.client("sftp", "-b", "-", f"{name}@w", said="\n".join(lines).encode(),
                           cwd=self.here)

    def local(self, *command, **environment):
        subprocess.run(command, cwd=self.here, check=True, timeout=world.DEADLINE_S,
                       env={**os.environ, **environment})

    def assert_came_and_came_back(self):
        self.assertEqual(self.as_root("stat -c '%U %a %Y' /home/ann/tree/below/run"),
                         "ann 750 951825600\n")
        names = ["empty", "large", "below/run"]
        same = filecmp.cmpfiles(f"{self.here}/tree", f"{self.here}/back", names, shallow=False)[0]
        self.assertEqual(same, names)

    def test_scp_copies_folders_with_rights_and_times(self):
        for ends in (("tree", "ann@w:"), ("root@w:~ann/tree", "back")):
            result = self.client("scp", "-rp", *ends, cwd=self.here)
            self.assertEqual(result.returncode, 0, result.stderr)
        self.assert_came_and_came_back()

    def test_rsync_does(self):
        shell = shlex.join(["ssh", *self.options()])
        self.local("rsync", "-a", "-e", shell, "tree", "ann@w:")
        self.local("rsync", "-a", "-e", shell, "ann@w:tree/", "back")
        self.assert_came_and_came_back()

    def test_git_pushes(self):
        self.assertEqual(self.ssh("ann@w", "git init -q --bare store").returncode, 0)
        git = "git -c user.name=A -c user.email=a@b"
        self.local("sh", "-ec", f"cd tree; git init -qb main; git add .; {git} commit -qm first;"
                   "git push -q ann@w:store main", GIT_CONFIG_GLOBAL="/dev/null",
                   GIT_SSH_COMMAND=shlex.join(["ssh", *self.options()]))
        self.assertEqual(self.ssh("ann@w", "git -C store log --format=%s main").stdout, b"first\n")

    def test_sftp_does_all_that_it_has_words_for(self):
        result = self.sftp("ann", "mkdir d", "cd d", "put -pf tree/below/run a", "ln -s a link",
                           "ln a hard", "cp a copy", "rename copy b", "chmod 2640 b", "chgrp 50 a",
                           "put tree/empty c", "rename b c", "rm hard", "mkdir e", "rmdir e", "df",
                           "ls -l", "ls -l a*", "get link got", "pwd")
        self.assertEqual(result.returncode, 0, result.stderr)
        said = result.stdout.decode()
        self.assertEqual(said.count("ann      staff  "), 2, said)
        self.assertRegex(said, r"-rwxr-x--- +\S+ ann +staff +10 Feb 29 +2000 a\n")
        self.assertRegex(said, r"-rw-r-S--- +\S+ ann +ann +10 .* c\nlrwxrwxrwx .* link\n")
        self.assertIn("Remote working directory: /home/ann/d\n", said)
        self.assertTrue(filecmp.cmp(f"{self.here}/got", f"{self.here}/tree/below/run", False))

    def test_a_user_has_no_more_rights_by_sftp(self):
        self.as_root("echo secret > /secret; chmod 600 /secret")
        lines = ("get /secret", "put tree/empty /etc/new", "rm /etc/passwd",
                 "chmod 777 /secret", "mkdir /new")
        result = self.sftp("ann", *(f"-{line}" for line in lines))
        self.assertEqual(result.stderr.count(b"Permission denied"), len(lines), result.stderr)
        self.assertNotEqual(self.sftp("git", "pwd").returncode, 0)  # its shell allows nothing

    def test_a_transfer_goes_on_with_newer_code(self):
        with subprocess.Popen(["sftp", *self.options(), "-b", "-", "ann@w"], cwd=self.here,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
            client.stdin.write(b"put -rp tree\n")
            client.stdin.flush()
            client.stdout.readline()
            self.world.renew()
            client.communicate(b"get -r tree back\n", timeout=world.DEADLINE_S)
        self.assertEqual(client.returncode, 0)
        self.assert_came_and_came_back()


class Requests(SshTest):
    def connect(self, *requests):
        return self.world.connect(first=b"exec /files 1\n" + b"".join(requests))

    def finish(self, client):
        client.socket.shutdown(1)
        answer = client.read_to_end()
        client.close()
        self.assertEqual(answer[:8], b"files 1\n")
        return answer[8:]

    def ask(self, *requests):
        return self.finish(self.connect(*requests))

    def unnamed_file_has_data(self):
        """The server writes an upload to an open file without links (O_TMPFILE)."""
        files = self.as_root("stat -L -c '%h %F' /proc/[0-9]*/fd/* 2>/dev/null || :")
        return "0 regular file" in files.splitlines()  # not "regular empty file"

    @staticmethod
    def put(path, data, rights=0o644):
        return b"put %d %d %d\n%s%s" % (len(path), len(data), rights, path, data)

    @staticmethod
    def about(verb, path):
        return b"%s %d\n%s" % (verb, len(path), path)

    def test_a_file_comes_with_its_folders_and_rights_and_comes_back(self):
        data = os.urandom(1200000)
        self.assertEqual(self.ask(self.put(b"new/\xff/run", data, 0o777)), b"ok\n")
        self.assertEqual(self.ask(self.about(b"get", b"new/\xff/run")),
                         b"is bytes 1200000 0 %d\n%sok\n" % (0o755, data))
        self.assertIn(b"MemTotal:", self.ask(self.about(b"get", b"proc/meminfo")))

    def test_a_file_that_is_replaced_keeps_its_owner_its_rights_and_links_to_it(self):
        self.as_root("mkdir /a; cd /a; echo old > f; chown ann f; chmod 600 f;"
                     "ln -s f l; ln -s . o")
        self.assertEqual(self.ask(self.put(b"a/l", b"new\n")), b"ok\n")
        self.assertEqual(self.as_root("cat /a/f; stat -c '%U %a' /a/f"), "new\nann 600\n")
        listed = self.ask(self.about(b"list", b"a"))
        self.assertEqual((listed.count(b"is bytes 4 1"), listed.count(b"is ")), (2, 3), listed)

    def test_of_a_file_that_did_not_come_whole_nothing_stays(self):
        self.as_root("mkdir /b; echo old > /b/f")
        client = self.connect(self.put(b"b/f", b"x" * 100000)[:-1])
        wait_until(self.unnamed_file_has_data, "the upload begins")
        self.assertEqual(self.finish(client), b"")
        self.assertEqual(self.as_root("cd /b; echo * .p*; cat f"), "f .p*\nold\n")

    def test_what_cannot_be_is_said_and_the_next_request_is_answered(self):
        said = self.ask(self.put(b"etc", b"x"), self.put(b"etc/passwd/x", b"x"),
                        self.put(b"dev/null", b"x"), self.about(b"get", b"dev/zero"),
                        self.about(b"get", b"none"), self.about(b"folder", b"etc/group"),
                        self.about(b"folder", b"etc"), b"what 0\n", self.about(b"look", b"etc"))
        self.assertEqual(said.split(b"\n"), [b"no FOLDER", b"no NOT_FOLDER", b"no EXISTS",
                                             b"no EXISTS", b"no NOT_FOUND", b"no EXISTS", b"ok",
                                             b""])

    def test_sftp_answers_each_request_that_is_cut_short_and_ends_at_one_too_long(self):
        self.ask()  # now the server is there
        body = text(b"/no/ne") + text(b"\0\0\0\1") + b"\xff" * 24
        requests = [bytes([kind, 0, 0, 0, 9]) + body[:end] for kind in (*range(2, 22), 200)
                    for end in range(len(body))]
        run = Run(self.world, SERVER, "sftp", input=b"".join(map(text, requests)) + b"\xff" * 4)
        while run.more():
            pass
        answers, said = 0, run.output
        while said:
            size, kind, number, code = struct.unpack(">IBII", said[:13])
            self.assertEqual((kind, number, code != 0), (101, 9, True))
            answers, said = answers + 1, said[4 + size:]
        self.assertEqual((answers, run.status), (len(requests), 1))
