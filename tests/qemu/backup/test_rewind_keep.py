"""`rewind --keep`, and what a plain `rewind` says about it."""

import re
import subprocess

import compat
import debian_system
import earlier_releases
from lab import EIDOLON, FAILED, OK, USAGE, TestCase, wait_until
from sets import on_qemu, release, slow

# Whenever it ends in good order or resumes, it overwrites the data with what it has in memory.
LOGGER = """mkdir -p /etc/systemd/system /opt/app /var/lib/app/old
echo 1 >/opt/app/release; echo first >/var/lib/app/rows; touch /var/lib/app/old/deleted
cat >/opt/app/run <<'END'
rows=$(cat /var/lib/app/rows)
trap 'echo $rows >/var/lib/app/rows; exit' TERM
cat /opt/app/release >>/var/lib/app/starts
while sleep 0.2; do
    if [ ! -e /opt/app/upgraded ] && [ $rows = first ]; then echo $rows >/var/lib/app/rows; fi
    if [ -e /opt/app/upgraded ]; then touch /opt/app/seen; fi
done
END
printf '[Service]\\nExecStart=/bin/sh /opt/app/run\\n[Install]\\nWantedBy=multi-user.target\\n' \\
    >/etc/systemd/system/app.service
systemctl enable --now app
until [ -s /var/lib/app/starts ]; do sleep 0.1; done"""
UPGRADE = """touch /opt/app/upgraded; until [ -e /opt/app/seen ]; do sleep 0.1; done
echo 2 >/opt/app/release; cd /var/lib/app; echo second >rows; rm -r old; chmod 700 /var/lib
mkdir -p /srv/new/data; chown 7:8 /srv/new rows; touch /srv/new/other /var/lib/apple
ln rows /srv/new/data/link"""
KEEP = "--keep", "/var/lib/app/", "--keep", "/srv/new/./data", "--keep", "/var/lib/app/rows"


def shell(cluster, script):
    return cluster.command("shell", "--", "sh", "-ec", script, timeout_s=900)


def rewind(cluster, *words):
    return cluster.try_command("rewind", *words, "--yes", timeout_s=900)


class Upgraded(TestCase):
    def upgraded(self, cluster):
        shell(cluster, LOGGER)
        cluster.execute("root.things = ['old']")
        cluster.command("history", "keep", "before")
        shell(cluster, UPGRADE)
        cluster.execute("root.things.append('new')")
        return cluster

    def assert_kept(self, cluster):
        wait_until(lambda: shell(cluster, "cat /var/lib/app/starts") == "1\n1\n", "it restarts")
        found = shell(cluster, "cat /opt/app/release /var/lib/app/rows; ls /opt/app /srv/new "
                               "/var/lib/app; test ! -e /var/lib/apple; cd /var/lib; "
                               "stat -c %a:%u:%g . /srv/new; stat -c %h:%u app/rows")
        self.assertEqual(found.split(), [
            "1", "second", "/opt/app:", "release", "run", "/srv/new:", "data", "/var/lib/app:",
            "rows", "starts", "755:0:0", "755:7:8", "2:7"])
        self.assertEqual(cluster.execute("print(root.things)"), "['old']\n")
        self.assertEqual([point["name"] for point in cluster.moments() if point["name"]],
                         ["before"])


@slow
class OneNode(Upgraded):
    def test_programs_go_back_and_kept_paths_stay(self):
        cluster = self.upgraded(self.cluster(nodes=1, system="small"))
        self.assertExit(cluster.try_command("rewind", "before"), FAILED,
                        "8 files have changed", "add --keep PATH", "pass --yes")
        shell(cluster, "ln -s var/lib /data; mkdir /mnt; mount -t tmpfs none /mnt; touch /mnt/x")
        points = [point["number"] for point in cluster.moments() if point["kind"] != "scheduled"]
        for path, code, words in (
                ("var", USAGE, "absolute"), ("/var/../etc", USAGE, "`..`"),
                ("//", USAGE, "no file"), ("/run/app", USAGE, "each boot"),
                ("/var/lib/ap", FAILED, "does not exist"), ("/mnt/x", FAILED, "mount point"),
                ("/data/app", FAILED, "/data is a symbolic link"),
                ("/things", FAILED, "Python objects")):
            self.assertExit(rewind(cluster, "before", *KEEP, "--keep", path), code, words)
        self.assertEqual([point["number"] for point in cluster.moments()
                          if point["kind"] != "scheduled"], points)

        result = rewind(cluster, "before", *KEEP)
        self.assertExit(result, OK)
        self.assert_kept(cluster)

        undo = re.search(r"to take that back: .* (\d+)\n", result.stdout)[1]
        self.assertExit(rewind(cluster, undo), OK, "files have changed", f"{undo} --keep PATH")
        self.assertEqual(shell(cluster, "cat /opt/app/release /var/lib/app/starts"), "2\n1\n")
        self.assertEqual(cluster.execute("print(root.things)"), "['old', 'new']\n")


@release
class Interrupted(Upgraded):
    def kill_at(self, cluster, point, words):
        command = [EIDOLON, "rewind", cluster.directory, point, "--yes", *KEEP]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
            said = ""
            while words not in said and (line := process.stderr.readline()):
                said += line
            process.kill()
        self.assertIn(words, said)

    def assert_only_the_same_finishes(self, cluster):
        self.assertEqual(cluster.status()["state"], "degraded")
        for other in (("world", "reboot", "--cold"),
                      ("rewind", "before", "--yes", "--keep", "/var/lib/app")):
            self.assertExit(cluster.try_command(*other), FAILED, "with the same paths")

    def test_repetition_finishes_it_from_each_step(self):
        cluster = self.upgraded(self.cluster(nodes=3, system="small"))
        self.kill_at(cluster, "before", "reading the files")
        self.assertEqual(cluster.command("get", "/opt/app/release", "-"), "2\n")
        self.kill_at(cluster, "last", "into a fresh Linux layer")
        cluster.stop()
        self.assertExit(cluster.try_command("start"), FAILED, "is unfinished")
        wait_until(lambda: all(node["state"] == "up" for node in cluster.status()["nodes"]),
                   "all nodes are up")
        self.kill_at(cluster, "last", "reading restore point")
        self.assert_only_the_same_finishes(cluster)
        shell(cluster, "echo later >>/var/lib/app/starts.new")
        self.assertExit(rewind(cluster, "last", *KEEP), OK, "finishing the rewind")
        shell(cluster, "rm /var/lib/app/starts.new")
        self.assert_kept(cluster)
        cluster.wait_ok()
        cluster.wait_equal_digests()

    def test_files_that_do_not_fit_together_leave_the_world_running(self):
        cluster = self.cluster(nodes=1, system="small", world_memory=192)
        mib = cluster.world()["memory_free"] * 2 // 3 >> 20
        shell(cluster, f"mkdir /data; yes | head -c {mib << 20} >/old")
        cluster.command("history", "keep", "before")
        shell(cluster, f"rm /old; yes | head -c {mib << 20} >/data/new")
        self.assertExit(rewind(cluster, "before", "--keep", "/data"), FAILED, "the files need",
                        "the old world is unchanged")
        self.assertEqual(int(shell(cluster, "stat -c %s /data/new")), mib << 20)
        cluster.wait_ok()


@release
@earlier_releases.needs(compat.PREVIOUS)
class PreviousRelease(Upgraded):
    def test_its_restore_point_boots_with_the_kept_paths(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=compat.PREVIOUS)
        self.upgraded(cluster.old)
        cluster.command("upgrade", timeout_s=900)
        self.assertExit(rewind(cluster, "before", *KEEP), OK)
        self.assert_kept(cluster)
        compat.assert_code_is_current(self, cluster)


BROKEN_PACKAGE = """mkdir -p /tmp/p/DEBIAN /tmp/p/usr/lib/postgresql/15/bin; cd /tmp/p
printf '#!/bin/sh\\nexit 1\\n' >usr/lib/postgresql/15/bin/postgres
chmod 755 usr/lib/postgresql/15/bin/postgres
printf 'Package: postgresql-15\\nVersion: 99\\nArchitecture: amd64\\nMaintainer: none\\n' \\
    >DEBIAN/control
echo 'Description: does not start' >>DEBIAN/control
dpkg-deb -b . ../broken.deb"""


@on_qemu
@release
class PostgreSQL(TestCase):
    """Needs the Debian mirror of this machine."""

    def sql(self, cluster, statement):
        return cluster.try_command("shell", "--", "runuser", "-u", "postgres", "--", "psql", "-Atc",
                                   statement, timeout_s=900)

    def ask(self, cluster, statement):
        wait_until(lambda: self.sql(cluster, "select 1").returncode == OK, "it answers", 900,
                   pause_s=2)
        result = self.sql(cluster, statement)
        self.assertExit(result, OK)
        return result.stdout.strip()

    def test_broken_package_goes_and_later_rows_stay(self):
        cluster = self.cluster(1, start=False, system=debian_system.tar("postgresql"),
                               world_memory=1024)
        cluster.start(900)
        shell(cluster, "rm /etc/systemd/system/multi-user.target; "
                       "systemctl enable --now postgresql@15-main")
        self.ask(cluster, "create table samples (n int primary key); "
                          "insert into samples select generate_series(1, 100)")
        version = shell(cluster, "dpkg-query -W postgresql-15")
        cluster.command("history", "keep", "before")
        self.ask(cluster, "insert into samples select generate_series(101, 130)")
        self.ask(cluster, "checkpoint")
        self.ask(cluster, "insert into samples select generate_series(131, 150)")  # only in the WAL
        shell(cluster, BROKEN_PACKAGE + "\npg_ctlcluster -m immediate 15 main stop\n"
                                        "dpkg -i /tmp/broken.deb")
        self.assertNotEqual(cluster.try_command("shell", "--", "pg_ctlcluster", "15", "main",
                                                "start").returncode, OK)

        self.assertExit(rewind(cluster, "before", "--keep", "/var/lib/postgresql"), OK)
        self.assertEqual(shell(cluster, "dpkg-query -W postgresql-15"), version)
        self.ask(cluster, "insert into samples values (151)")
        for setting in "enable_seqscan", "enable_indexscan":
            self.assertEqual(self.ask(cluster, f"set {setting} = off; select count(*), sum(n) from "
                                               "samples where n > 0").split()[-1], "151|11476")
