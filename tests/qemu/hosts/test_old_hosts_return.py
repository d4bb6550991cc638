"""Hosts that `recover` took for lost come back, and there is still one world."""

import shutil

import lab
from host_site import Site
from lab import DEGRADED, FAILED, OK, wait_until
from sets import release, slow

STORY = "cat /story"


@slow
class OldHosts(Site):
    def copy(self, source, target):
        shutil.copytree(source, target, symlinks=True,
                        ignore=shutil.ignore_patterns("*.sock", "control", "*.pid"))

    def wait_advice(self, directory, words, count=1):
        wait_until(lambda: self.eidolon("status", directory).stdout.count(words) >= count,
                   f"status says: {words}", lab.START_S)

    def test_a_returning_majority_is_suspended_and_keeps_its_disks(self):
        a, b, c = map(self.add_host, "abc")
        self.create("plant", (a, b, c))
        self.done("deploy", "plant")
        self.wait_state("plant")
        self.shell("plant", "echo before >/story")
        self.done("history", "keep", "plant", "early")
        wait_until(lambda: "nodes 1,2,3 name early" in self.done(
            "node", "manage", "plant", 1, "moments"), "all disks have the restore point")
        self.power_off(c)
        self.shell("plant", "echo unseen >>/story")
        self.copy(self.place / "plant", self.place / "older")
        self.power_off(a)
        self.power_off(b)
        self.power_on(c)
        self.done("recover", "plant", "--yes")
        self.shell("plant", "echo after >>/story")
        self.done("get", "plant", "/story", "early", "--at", "early")
        self.assertEqual((self.place / "early").read_text(), "before\n")
        self.assertIn(f"if {a.address} still has that, first save it",
                      self.eidolon("status", "plant").stdout)

        self.power_on(a)
        self.power_on(b)
        for node in 1, 2:
            self.wait_advice("plant", f"node {node}: it is suspended")
        self.assertIn(f"as root on {a.address}: eidolon backup /var/lib/eidolon/",
                      self.eidolon("status", "plant").stdout)
        for options in (), ("--force",):
            self.assertExit(self.eidolon("deploy", "plant", *options), DEGRADED,
                            "node 1 is skipped", "node 2 is skipped",
                            f"as root on {a.address}: eidolon backup /var/lib/eidolon/")
        self.assertEqual(self.shell("plant", STORY), "before\nafter\n")
        result = self.on_host(a, "eidolon status /var/lib/eidolon/*")
        self.assertExit(result, DEGRADED)
        self.assertIn("it is suspended", result.stdout)

        for host in c, a, b:
            self.power_off(host)
        self.power_on(a)
        self.power_on(b)
        self.wait_advice("older", "the world continues in the directory where", 2)
        self.assertExit(self.eidolon("recover", "older", "--yes"), FAILED, "was recovered before")
        self.assertExit(self.eidolon("deploy", "plant"), FAILED,  # no recovered node hears them
                        "node 1 is skipped", "node 2 is skipped", f"deploy plant {a.address}")

        secret = self.place / "secret"
        secret.write_text("four words of mine\n")
        save = f"eidolon backup /var/lib/eidolon/* {self.place}/old --passphrase-file {secret}"
        self.assertExit(self.on_host(a, save), DEGRADED)
        self.done("restore", "old", "saved", "--clone", "--passphrase-file", secret)
        self.addCleanup(self.eidolon, "destroy", "saved", "--yes")
        self.done("start", "saved")
        self.assertEqual(self.shell("saved", STORY), "before\nunseen\n")
        self.done("stop", "saved")

        self.power_on(c)
        self.assertExit(self.eidolon("deploy", "plant", a.address, b.address), OK)
        self.wait_state("plant")
        self.assertEqual(self.shell("plant", STORY), "before\nafter\n")

    @release
    def test_a_host_that_is_rolled_back_to_a_sole_voter_is_suspended(self):
        a, b, c = map(self.add_host, "abc")
        self.create("plant", (a,))
        self.done("deploy", "plant")
        self.wait_state("plant")
        self.shell("plant", "echo before >/story")
        self.power_off(a)
        files = self.files(a) / "var" / "eidolon"
        self.copy(files, self.place / "snapshot")
        self.power_on(a)
        self.wait_state("plant")
        self.done("node", "add", "plant", b.address, c.address)
        self.wait_state("plant")
        self.power_off(b)
        self.power_off(c)
        self.done("recover", "plant", "--yes")
        self.power_on(b)
        self.power_on(c)
        self.done("deploy", "plant", b.address, c.address)
        self.wait_state("plant")
        self.shell("plant", "echo after >>/story")

        self.power_off(a)
        shutil.rmtree(files)
        (self.place / "snapshot").rename(files)
        self.power_on(a)
        advice = f"deploy plant {a.address} --force"
        self.wait_advice("plant", advice)
        for code, *words in ((DEGRADED, "deploy", "plant"),
                             (DEGRADED, "deploy", "plant", a.address),
                             (FAILED, "upgrade", "plant"),
                             (FAILED, "recover", "plant", "--from", 2, "--yes")):
            result = self.eidolon(*words)
            self.assertExit(result, code, "is suspended", "backup /var/lib/eidolon/", advice)
            self.assertNotIn("out of date", result.stderr)
        self.done("deploy", "plant", b.address)
        self.assertEqual(self.shell("plant", STORY), "before\nafter\n")
        self.done("deploy", "plant", a.address, "--force")
        self.wait_state("plant")
        self.assertEqual(self.shell("plant", STORY), "before\nafter\n")
