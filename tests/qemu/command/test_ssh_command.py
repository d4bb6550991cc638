"""`eidolon ssh` and the keys that it uses; the world's own side is in test_ssh."""
import os
import shutil
import stat
import subprocess

import compat
import fakes
import lab
from lab import FAILED, NO_QUORUM, NOT_FOUND, OK, USAGE
from sets import release

CONFIGURATION_BYTES = 368  # include/disk/boot_config.h; what is for ssh stands behind it
# In place of ssh: prints what it is called with, and ends as a command may.
FAKE_SSH = "#!/bin/sh\nfor word; do echo \"$word\"; done\npwd\nexit 7\n"


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL)


def read(*path):
    with open(os.path.join(*path), "rb") as file:
        return file.read()


class Keys(fakes.FakeTestCase):
    def keys(self, cluster):
        """What each node has for ssh, and the files of the folder `ssh`."""
        modules = [read(self.path(cluster, node, "boot.conf")) for node in (1, 2, 3)]
        nodes = [module[CONFIGURATION_BYTES:] for module in modules]
        folder = os.path.join(cluster.directory, "ssh")
        return nodes, {name: read(folder, name) for name in os.listdir(folder)}

    def make_older(self, cluster):
        """As a release without ssh left it."""
        for node in (1, 2, 3):
            os.truncate(self.path(cluster, node, "boot.conf"), CONFIGURATION_BYTES)
        shutil.rmtree(os.path.join(cluster.directory, "ssh"))

    def test_a_new_cluster_has_keys_that_openssh_reads_and_nobody_else(self):
        cluster = self.fake_cluster(start=False)
        nodes, files = self.keys(cluster)
        self.assertEqual(len(set(nodes)), 1)
        self.assertEqual(sorted(files), ["known_hosts", "owner", "owner.pub"])
        for name in files:
            path = os.path.join(cluster.directory, "ssh", name)
            self.assertEqual(stat.S_IMODE(os.stat(path).st_mode), 0o600)
        owner = os.path.join(cluster.directory, "ssh", "owner")
        public = run("ssh-keygen", "-y", "-f", owner)
        self.assertEqual(public.stdout.encode(), files["owner.pub"])
        self.assertNotEqual(self.keys(self.fake_cluster(start=False))[0], nodes)

    def test_an_older_cluster_gets_keys_when_it_starts_and_keeps_them(self):
        cluster = self.fake_cluster(start=False)
        self.make_older(cluster)
        cluster.start()
        nodes, files = self.keys(cluster)
        self.assertEqual(len(set(nodes)), 1)
        self.assertEqual(len(nodes[0]), 88)
        cluster.stop()
        cluster.start()
        self.assertEqual(self.keys(cluster), (nodes, files))

    def test_nodes_that_run_keep_what_they_have_told(self):
        cluster = self.fake_cluster(start=False)
        self.make_older(cluster)
        cluster.start()
        before = self.keys(cluster)
        os.unlink(os.path.join(cluster.directory, "ssh", "owner"))
        cluster.kill(2)
        cluster.start_node(2)
        self.assertEqual(self.keys(cluster)[0], before[0])
        result = cluster.try_command("ssh")
        self.assertExit(result, FAILED, "no keys for ssh", "eidolon stop")

    def test_a_lost_key_is_drawn_anew_and_the_world_stays_known(self):
        cluster = self.fake_cluster(start=False)
        nodes, files = self.keys(cluster)
        os.unlink(os.path.join(cluster.directory, "ssh", "owner"))
        os.truncate(self.path(cluster, 3, "boot.conf"), CONFIGURATION_BYTES + 5)
        cluster.start()
        new_nodes, new_files = self.keys(cluster)
        self.assertEqual(len(set(new_nodes)), 1)
        self.assertNotEqual(new_nodes[0], nodes[0])
        self.assertNotEqual(new_files["owner"], files["owner"])
        self.assertEqual(new_files["known_hosts"], files["known_hosts"])

    def test_a_comment_of_the_user_changes_no_key(self):
        cluster = self.fake_cluster(start=False)
        path = os.path.join(cluster.directory, "ssh", "owner.pub")
        with open(path, "ab") as file:
            file.write(b"# mine\n")
        before = self.keys(cluster)
        cluster.start()
        self.assertEqual(self.keys(cluster), before)

    def test_a_damaged_boot_configuration_is_left_as_it_is(self):
        cluster = self.fake_cluster(start=False)
        self.make_older(cluster)
        with open(self.path(cluster, 2, "boot.conf"), "r+b") as file:
            file.write(b"\xff")
        damaged = read(self.path(cluster, 2, "boot.conf"))
        cluster.try_command("start")
        self.assertEqual(read(self.path(cluster, 2, "boot.conf")), damaged)


class Command(fakes.FakeTestCase):
    def with_ssh(self, speaks=True):
        """A cluster whose world says hello at port 22, and a folder with an `ssh` of our own."""
        cluster = self.fake_cluster(start=False)
        if speaks:
            self.set_file(cluster, 1, "fake-ssh", "")
        cluster.start()
        programs = self.folder()
        with open(os.path.join(programs, "ssh"), "w", encoding="ascii") as file:
            file.write(FAKE_SSH)
        os.chmod(file.name, 0o755)
        cluster.environment = {**fakes.ENVIRONMENT, "PATH": programs + ":" + os.environ["PATH"]}
        return cluster

    def test_ssh_is_told_all_that_it_needs_and_its_status_is_the_commands(self):
        cluster = self.with_ssh()
        here = os.path.realpath(self.folder())
        result = cluster.try_command("ssh", "tests", "--", "print(1)", "-v", "a b", folder=here)
        words = result.stdout.splitlines()
        self.assertEqual(result.returncode, 7)
        self.assertEqual(words[-6:], ["eidolon", "--", "print(1)", "-v", "a b", here])
        self.assertIn("User tests", words)

    def test_the_stanza_is_what_ssh_reads(self):
        cluster = self.with_ssh()
        stanza = cluster.command("ssh", "--config")
        path = os.path.join(self.folder(), "config")
        with open(path, "w", encoding="utf-8") as file:
            file.write(stanza)
        read_back = run("ssh", "-G", "-F", path, "eidolon")
        self.assertEqual(read_back.returncode, OK, read_back.stderr)
        settings = dict(line.split(" ", 1) for line in read_back.stdout.splitlines())
        directory = os.path.realpath(cluster.directory)
        self.assertEqual("127.0.0.1:" + settings["port"], cluster.status()["worlds"][0]["ssh"])
        self.assertEqual(settings["user"], "main")
        self.assertEqual(settings["identityfile"], directory + "/ssh/owner")
        self.assertEqual(settings["userknownhostsfile"], directory + "/ssh/known_hosts")
        names = ["-F", settings["hostkeyalias"], "-f", settings["userknownhostsfile"]]
        self.assertEqual(run("ssh-keygen", *names).returncode, OK)

    def test_a_folder_with_a_strange_name_is_written_as_ssh_reads_it(self):
        folder = os.path.join(os.path.realpath(self.folder()), 'a "b" %h \\ c\'d')
        os.mkdir(folder)
        directory = os.path.join(folder, "c")
        self.assertExit(lab.eidolon("create", directory, environment=fakes.ENVIRONMENT), OK)
        cluster = lab.Cluster(directory, fakes.ENVIRONMENT)
        self.addCleanup(self.remove_cluster, cluster)
        for node in (1, 2, 3):
            self.set_status(cluster, node)
        self.set_file(cluster, 1, "fake-world", "")
        cluster.start()
        path = os.path.join(folder, "config")
        with open(path, "w", encoding="utf-8") as file:
            file.write(cluster.command("ssh", "--config"))
        read_back = run("ssh", "-v", "-F", path, "eidolon")
        told = directory.replace("\\", "\\\\")  # as ssh prints it
        self.assertIn(f"identity file {told}/ssh/owner type 3", read_back.stderr)

    def test_the_port_stays_over_a_stop(self):
        cluster = self.fake_cluster()
        address = cluster.status()["worlds"][0]["ssh"]
        self.assertIn(address.split(":")[1], cluster.command("status"))
        cluster.stop()
        cluster.start()
        self.assertEqual(cluster.status()["worlds"][0]["ssh"], address)

    def test_a_world_without_ssh_is_told(self):
        cluster = self.with_ssh(speaks=False)
        self.assertExit(cluster.try_command("ssh"), FAILED, "older release", "eidolon attach")

    def test_without_ssh_it_says_what_to_install(self):
        cluster = self.with_ssh()
        cluster.environment = {**cluster.environment, "PATH": "/nonexistent"}
        self.assertExit(cluster.try_command("ssh"), FAILED, "apt-get install openssh-client")

    def test_a_stopped_cluster_is_told(self):
        cluster = self.fake_cluster(start=False)
        self.assertExit(cluster.try_command("ssh"), NO_QUORUM, "is stopped", "eidolon start")
        self.assertExit(cluster.try_command("ssh", "--config"), NO_QUORUM, "is stopped")

    def test_wrong_use_is_told(self):
        cluster = self.fake_cluster(start=False)
        self.assertExit(lab.eidolon("ssh"), USAGE, "ssh DIR [SESSION]")
        self.assertExit(lab.eidolon("ssh", "/nonexistent"), NOT_FOUND, "no cluster")
        self.assertExit(cluster.try_command("ssh", "-L", "1:2"), USAGE, "no option -L", "--config")
        self.assertExit(cluster.try_command("ssh", "a/b"), USAGE, "session's name")
        self.assertExit(cluster.try_command("ssh", "main", "print(1)"), USAGE, "after --")
        self.assertExit(cluster.try_command("ssh", "--config", "--", "1"), USAGE, "usage:")


@release
class World(lab.TestCase):
    def test_a_command_runs_in_its_session_and_ends_with_its_status(self):
        cluster = self.cluster(nodes=1)
        cluster.execute("answer = 42", session="work")
        result = cluster.try_command("ssh", "work", "--", "print(answer)")
        self.assertEqual((result.returncode, result.stdout, result.stderr), (OK, "42\n", ""))
        result = cluster.try_command("ssh", "--", "raise", "SystemExit(9)")
        self.assertEqual((result.returncode, result.stdout), (9, ""))

    def test_a_world_born_before_its_cluster_had_keys_gets_them(self):
        cluster = self.cluster(nodes=1, start=False)
        path = os.path.join(cluster.directory, "node1", "boot.conf")
        with open(path, "r+b") as file:  # another version: nothing is drawn then
            file.seek(CONFIGURATION_BYTES + 8)
            file.write(b"\xff")
        cluster.start()
        self.assertIn("learns no keys for ssh", cluster.log(1))
        self.assertExit(cluster.try_command("ssh", "--", "1"), 255, "no keys")
        cluster.stop()
        os.truncate(path, CONFIGURATION_BYTES)
        cluster.start()
        self.assertEqual(cluster.command("ssh", "--", "print(6 * 7)"), "42\n")


@release
@compat.needs_compat
class EarlierRelease(lab.TestCase):
    def test_a_cluster_of_an_earlier_release_starts_with_keys_and_its_world_says_why_not(self):
        with compat.StoredCluster("one", 1) as cluster:
            cluster.start()
            self.assertEqual(cluster.execute("print(6 * 7)"), "42\n")
            self.assertEqual(len(os.listdir(os.path.join(cluster.directory, "ssh"))), 3)
            self.assertExit(cluster.try_command("ssh"), FAILED, "older release", "eidolon attach")
