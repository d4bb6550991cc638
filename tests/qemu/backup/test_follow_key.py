"""`backup --follow` in a directory from `monitor-key --follow`, against hosts' agents."""

import re
import subprocess

import follow_key
import host_site
import lab
from lab import EIDOLON, FAILED, OK
from privileges import needs_root
from processes import Process
from sets import release, slow
from test_follow import await_level


@slow
@needs_root
class FollowKey(host_site.Site):
    def begin(self, machines):
        self.create("plant", machines)
        self.done("deploy", "plant")
        self.wait_state("plant")
        (self.place / "words").write_text("four words of mine\n")
        self.words = "vault", "--passphrase-file", "words"
        self.done("monitor-key", "plant", "key", "--follow")

    def follow(self, name="key"):
        self.service = self.enterContext(Process(
            self.client.command(EIDOLON, "backup", name, "--follow", "--every", "1s", *self.words),
            env=self.environment, cwd=self.place))

    def write(self, text):
        self.shell("plant", f"echo {text} >/root/text")
        await_level(self.service, lambda: self.status("plant"))
        self.assertEqual(self.done("get", *self.words, "/root/text", "-"), f"{text}\n")

    def end(self):
        self.service.terminate()
        self.assertEqual(self.service.wait(60), OK, self.service.output())

    def test_it_follows_through_a_rotation_can_do_nothing_else_and_is_revoked(self):
        self.begin([self.add_host("a")])
        self.done("monitor-key", "plant", "eyes")
        self.assertExit(self.eidolon("backup", "eyes", "--follow", *self.words), FAILED,
                        "read-only key")
        self.done("status", "eyes")
        for line in "agent disk-keys", "site taken":
            self.assertIn("REFUSED", follow_key.ask_agent(self.place / "eyes", line))
        self.follow()
        self.write("first")
        self.done("keys", "rotate", "plant")
        self.write("rotated")
        follow_key.assert_refusals(self, self.eidolon, self.place / "key")
        follow_key.assert_stores_no_key_of_the_cluster(self, self.place / "key",
                                                       self.place / "plant")
        self.end()
        self.done("backup", "key", "--unfollow")
        self.done("monitor-key", "plant", "--follow", "--new")
        self.assertExit(self.eidolon("log", "key", 1), FAILED)
        self.done("status", "eyes")

    @release
    def test_it_gets_no_administrators_key_and_a_restore_has_the_later_keys_and_sizes(self):
        self.begin([self.add_host("a")])
        self.done("backup", "plant", "nightly", *self.words[1:], "--incremental")
        self.assertExit(self.eidolon("backup", "key", "--follow", "nightly", *self.words[1:]),
                        FAILED, "administrator's key")
        self.done("keys", "rotate", "plant")
        self.done("resize", "plant", "--size", "2G")
        self.words = *self.words, "--new-repository"
        self.follow()
        self.words = self.words[:-1]
        self.write("resized")
        self.end()
        self.assertExit(self.eidolon("restore", *self.words, "new"), OK, "except the owner's")
        for file, pattern in ("cluster", r"(?m)^(?:world|disk)\w* \d+"), ("ssh/known_hosts", " .*"):
            old, new = (re.findall(pattern, (self.place / name / file).read_text())
                        for name in ("plant", "new"))
            self.assertTrue(new)
            self.assertLessEqual(set(new), set(old))

    @release
    def test_a_new_host_inherits_it_and_the_removal_of_an_administrator_revokes_it(self):
        a, b, c, d = map(self.add_host, "abcd")
        self.begin([a, b, c])
        self.follow()
        self.write("first")
        subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", self.place / "ann"],
                       check=True)
        self.done("admin", "add", "plant", "ann", "ann.pub")
        (self.place / "plant/ssh/follow").unlink()  # another administrator does not have it
        self.power_off(b)
        self.done("node", "replace", "plant", b.address, d.address)
        self.write("replaced")
        lab.wait_until(lambda: self.status("key")["state"] == "ok", "it knows the new host")
        self.done("log", "key", d.address)

        self.assertIn("follow key is revoked", self.done("admin", "remove", "plant", "ann"))
        self.end()
        for host in a, c, d:
            self.assertExit(self.eidolon("log", "key", host.address), FAILED)
        self.done("monitor-key", "plant", "next", "--follow")
        self.follow("next")
        self.write("again")
