"""`eidolon migrate`: a local cluster goes onto hosts with its programs."""

import signal
import subprocess
from unittest import mock

import host_site
from lab import FAILED, NOT_FOUND, OK, USAGE
from scenario import covers
from sets import release, slow

# Kills the command after any rename(2) while the file $KILL_IF exists.
KILLER = """
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
int rename(const char *from, const char *to) {
    int result = renameat(AT_FDCWD, from, AT_FDCWD, to);
    return result == 0 && access(getenv("KILL_IF"), F_OK) == 0 ? raise(SIGKILL) : result;
}
"""
IDENTITY = "pidof nc; hostname; cat /etc/machine-id /tmp/note"


@slow
class Migration(host_site.Site):
    def start_local(self, *names):
        self.hosts = list(map(self.add_host, names))
        self.migrate = "migrate", "c", *self.place_options("c", self.hosts)
        self.done("create", "c", "--system", "small", "--nodes", 1, *host_site.PATIENT)
        self.done("start", "c")
        self.serve_echo("c")

    def note(self, text):
        return self.shell("c", f"echo {text} >/tmp/note; {IDENTITY}")

    def killed_if(self, name):
        with mock.patch.dict(self.environment, LD_PRELOAD=f"{self.place}/killer.so", KILL_IF=name):
            self.assertExit(self.eidolon(*self.migrate), -signal.SIGKILL)

    def host_key(self):
        return (self.place / "c/ssh/known_hosts").read_text().split()[-1]

    @covers("migrate")
    def test_programs_continue_although_it_is_refused_killed_and_loses_a_host(self):
        self.start_local("a", "b", "d")
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", self.place / "killer.so"],
                       input=KILLER, text=True, check=True)
        self.done("forward", "c", f"9100:{host_site.ECHO_PORT}")
        self.done("forward", "c", "9101:53/udp")
        pid = self.status("c")["nodes"][0]["pid"]
        self.assertExit(self.eidolon(*self.migrate, "--bridge", "br7"), FAILED, "no bridge br7")
        self.assertEqual(self.status("c")["nodes"][0]["pid"], pid)

        self.killed_if("first-world")
        self.done("start", "c")
        host_site.write_script(self.place / "bin/df", "echo; echo disk 9 8 1")
        self.assertExit(self.eidolon(*self.migrate), FAILED, "MiB free", "stays on this machine")
        (self.place / "bin/df").unlink()
        self.wait_state("c")
        before = self.note("written after two attempts")

        kills = 0
        while kills == 0 or any((self.place / "c/renewal-new").iterdir()):
            self.killed_if("renewal.switch")
            kills += 1
        self.assertGreater(kills, 10)
        self.assertExit(self.eidolon("start", "c/before-migration"), FAILED, "must not run twice")
        self.assertExit(self.eidolon("migrate", "c", "--delete-old"), FAILED, "old disks stay")
        self.assertExit(self.eidolon(*self.migrate, "--mtu", 1400), USAGE, "on hosts already")
        self.power_off(self.hosts[2])
        self.assertExit(self.eidolon(*self.migrate), FAILED, "UDP port 53", "not finished")
        self.power_on(self.hosts[2])
        self.assertExit(self.eidolon(*self.migrate), OK, "not migrated: connections")

        self.wait_state("c")
        self.assertEqual(self.shell("c", IDENTITY), before)
        self.assertEchoes(self.connect_echo("c"))
        self.assertIn(":9100", self.done("forward", "list", "c"))
        self.assertEqual(len(self.done("list").splitlines()), 2)
        self.assertTrue((self.place / "c/before-migration/node1/disk.img").exists())
        self.done("migrate", "c", "--delete-old")
        self.assertExit(self.eidolon("migrate", "c", "--delete-old"), NOT_FOUND)
        self.done("destroy", "c")

    @release
    def test_a_cluster_with_a_roster_and_rotated_keys_migrates_and_can_go_back(self):
        self.start_local("a")
        self.done("node", "add", "c", "--count", 2)
        self.done("node", "remove", "c", 1, 2, "--yes")
        self.done("keys", "rotate", "c")
        before, key = self.note("under the new key"), self.host_key()
        self.done(*self.migrate)
        self.assertEqual((self.shell("c", IDENTITY), self.host_key()), (before, key))
        self.assertEchoes(self.connect_echo("c"))

        old = self.place / "old"  # the steps of docs/hosts.md, but `destroy` has a copy to delete
        subprocess.run(["cp", "-a", self.place / "c/before-migration", old], check=True)
        self.done("destroy", "c")
        (old / "cluster.barred").rename(old / "cluster")
        self.done("start", "old")
        self.assertEqual(self.shell("old", IDENTITY), before)
