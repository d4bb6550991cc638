"""`eidolon restore` for hosts of their own (test_hosts.py): the world of a backup begins there, or
the folder of a cluster that runs there comes back."""

import json
import os
import shutil

import lab
import programs
import test_hosts
from lab import eidolon, wait_until
from sets import slow
from test_hosts_command import OnHosts

SMALL = {"world_memory": 32, "memory": 192, "disk": 128}


@slow
class Restored(test_hosts.Hosts):
    def make(self):
        secret, saved = (os.path.join(self.place, name) for name in ("secret", "saved"))
        with open(secret, "w") as file:
            file.write("words\n")
        first = self.cluster(nodes=1, **SMALL)
        first.execute(programs.TICKER + "root.kept = list(range(100000))")
        first.command("backup", saved, "--passphrase-file", secret)
        first.command("destroy")
        options = ["--passphrase-file", secret]
        result = eidolon("restore", saved, self.directory, *options, *self.place_of_world())
        self.assertExit(result, lab.OK, "restored", f"deploy {self.directory}")

    def test_the_world_goes_on_and_survives_each_host(self):
        self.wait_state("ok")
        self.assertEqual(self.ask("root.kept == list(range(100000))"), "True")
        self.assertEqual(self.ask("import eidolon; print(eidolon.restored() is None)"), "False")
        ticks = int(self.ask("ticks"))
        wait_until(lambda: int(self.ask("ticks")) > ticks, "its thread counts on")
        self.assertFalse(os.path.exists(os.path.join(self.directory, "first-world")))
        for _ in range(2):
            dead = self.host_of_world()
            dead.die()
            wait_until(lambda: self.ask("len(root.kept)") == "100000", "the world goes on")
            self.start(dead)
            self.wait_state("ok")
        self.hosts[0].die()
        lost = os.path.join(self.files(self.hosts[0]), self.node(self.hosts[0]), "disk.img")
        os.remove(lost)  # the next one is blank: it joins
        self.start(self.hosts[0])
        self.wait_state("ok")
        self.assertEqual(self.ask("len(root.kept)"), "100000")


@slow
class FolderLost(OnHosts):
    """The folder is lost at the machine that made the cluster, and the nodes run on."""

    OPTIONS = ("--world-memory", "32", "--memory", "192", "--disk", "128")

    def test_backup_brings_it_back_and_all_that_asks_the_hosts_works(self):
        secret, saved = (os.path.join(self.place, name) for name in ("secret", "saved"))
        with open(secret, "w") as file:
            file.write("words\n")
        options = ("--passphrase-file", secret)
        self.wait_state("ok")
        with open(os.path.join(self.directory, "cluster"), "a") as file:
            file.write("# more than a backup has room for\r\n" * 200)
        self.done("backup", self.directory, saved, *options)
        self.done("exec", self.directory, "root.newer = 1")
        self.end_background()
        shutil.rmtree(self.directory)

        self.assertExit(
            self.eidolon("restore", saved, self.directory, "--folder-only", "--clone", *options),
            lab.USAGE,
            "--folder-only",
        )
        self.done("restore", saved, self.directory, "--folder-only", *options)
        self.wait_state("ok")
        self.assertEqual(self.text_of("print(root.newer)"), "1")  # today's world
        self.assertEqual(self.text_of("import eidolon; print(eidolon.restored())"), "None")
        again = "backup", self.directory, f"{saved}.again", "--incremental", "-o", "json", *options
        full, second = (json.loads(self.eidolon(*again).stdout) for _ in range(2))
        self.assertLess(second["read_bytes"], full["read_bytes"] / 2)
        self.done("backup", "--verify", f"{saved}.again", *options)
        shutil.rmtree(f"{saved}.again")
        os.unlink(os.path.join(self.directory, "repositories"))  # as in any other directory
        self.assertExit(self.eidolon(*again), lab.FAILED, "--new-repository")
        self.done("node", "stop", self.directory, 1)
        shutil.rmtree(self.files(self.hosts[0]), ignore_errors=True)
        self.hosts[0].die()
        self.start(self.hosts[0])  # with a blank disk: no second first one
        self.wait_state("ok")
        self.hosts[1].die()
        wait_until(lambda: self.ask("root.newer") == "1", "the other two have all")
