"""The other commands, on clusters whose node numbers have gaps and whose keys were rotated."""
import pathlib
import shutil
import tempfile

import host_site
import lab
from sets import release, slow


class LocalCase(lab.TestCase):
    def begin(self):
        self.place = pathlib.Path(tempfile.mkdtemp(prefix="eidolon-"))
        self.addCleanup(shutil.rmtree, self.place)
        (self.place / "passphrase").write_text("a long passphrase\n")
        self.passphrase = "--passphrase-file", self.place / "passphrase"
        self.main = self.cluster(nodes=1, system="small", heartbeat=100, election_timeout=1500)
        self.directory = pathlib.Path(self.main.directory)
        self.do = self.main.command
        self.write("old")

    def rotate(self):
        self.assertExit(lab.eidolon("keys", "rotate", self.directory, timeout_s=400), lab.OK)

    def write(self, name):
        self.do("shell", "--", "sh", "-c", f"echo {name} >/root/{name}")

    def assertHas(self, cluster, *names):
        self.assertEqual(cluster.command("shell", "--", "cat", *(f"/root/{n}" for n in names)),
                         "".join(f"{name}\n" for name in names))

    def assertRestores(self, source, *options, names):
        copy = lab.Cluster(f"{tempfile.mkdtemp(dir=self.place)}/copy")
        self.addCleanup(self.remove_cluster, copy)
        self.assertExit(lab.eidolon("restore", source, copy.directory, *options), lab.OK)
        copy.start()
        self.assertHas(copy, *names)
        status = copy.status()
        self.assertEqual([node["id"] for node in status["nodes"]], [1])
        self.assertEqual(status["roster"]["generation"], 0)
        copy.stop()

    def roles(self):
        return {node["id"]: (node["wanted"], node["voter"]) for node in self.main.status()["nodes"]}

    def assertDegraded(self, *advice):
        result = self.main.try_command("status")
        self.assertExit(result, lab.DEGRADED)
        for words in advice:
            self.assertIn(words, result.stdout)

    def settings(self):
        return {path: path.read_bytes() for pattern in ("cluster", "roster", "node*/boot.conf")
                for path in self.directory.glob(pattern)}

    def put_back(self, settings):
        for path, content in settings.items():
            path.write_bytes(content)


@slow
class OnlyNodeTwo(LocalCase):
    def setUp(self):
        self.begin()
        self.do("node", "add", "--spare")
        self.do("node", "remove", 1, "--yes")
        self.before_rotation = self.settings()
        self.rotate()
        self.write("new")
        self.assertEqual(self.roles(), {2: ("voter", True)})

    @release
    def test_disks_are_read_with_the_rotated_keys(self):
        self.do("history", "keep", "kept")
        self.do("shell", "--", "rm", "/root/new")
        self.do("get", "/root/new", self.place / "got", "--at", "kept")
        self.assertEqual((self.place / "got").read_text(), "new\n")
        self.do("get", "/root/new", "--at", "kept", "--to", "/root/new")
        self.assertRestores(self.directory, "--at", "kept", names=("old", "new"))
        self.do("world", "reboot", "--cold")
        self.do("backup", self.place / "running", *self.passphrase)
        self.assertIn("eidolon_last_backup_timestamp", self.do("status", "-o", "prometheus"))
        self.rotate()  # its roster is still in the log when the disk is read
        self.write("last")
        self.main.kill(2)
        self.main.stop()
        self.put_back(self.before_rotation)  # now only the disk has the keys
        self.do("backup", self.place / "stopped", *self.passphrase)
        self.assertRestores(self.place / "stopped", "--clone", *self.passphrase,
                            names=("old", "new", "last"))

    def test_settings_keep_the_roster(self):
        self.assertExit(self.main.try_command("log", 1), lab.NOT_FOUND, "its nodes are 2")
        self.do("ntp", "none")
        self.do("ntp")
        self.do("resize", "--memory", 320)
        self.do("scrub")
        self.do("history", "keep", "kept")
        self.do("rewind", "kept", "--yes")
        self.do("image", 2, "--iso", self.place / "node.iso")
        roster = (self.directory / "roster").read_bytes()
        self.assertTrue((self.directory / "node2/boot.conf").read_bytes().endswith(roster))
        self.assertTrue(roster in (self.place / "node.iso").read_bytes())
        self.assertIn("nothing to do", self.do("upgrade"))
        self.main.stop()

        # The next command finishes an adoption, even if no node runs.
        current = self.settings()
        (self.directory / "roster").rename(self.directory / "roster.next")
        self.put_back({path: content for path, content in self.before_rotation.items()
                       if path.name != "cluster"})
        self.main.start()
        self.assertEqual(self.settings(), current)
        self.assertEqual(self.do("ssh", "--", "print(6 * 7)"), "42\n")

        # A kept disk is not overwritten when its number is used again.
        left = self.directory / "node1"
        left.mkdir(exist_ok=True)
        (left / "disk.img.removed").write_text("first")
        (left / "disk.img").write_text("second")
        self.do("node", "add", "--spare")
        self.assertEqual((left / "disk.img.removed.1").read_text(), "first")
        self.do("destroy")
        self.assertFalse(self.directory.exists())


@release
class WithSpare(LocalCase):
    def test_three_voters_and_a_spare_without_node_one(self):
        self.begin()
        background = (self.directory / "switch.pid").read_text()
        first = (self.directory / "cluster").read_bytes()
        self.do("node", "add", "--count", 4)
        self.do("node", "remove", 1, "--yes")
        self.assertEqual((self.directory / "switch.pid").read_text(), background)
        self.rotate()
        self.write("new")
        self.main.wait_ok()
        roles = self.roles()
        (spare,) = (node for node, role in roles.items() if role == ("spare", False))
        voters = sorted({2, 3, 4, 5} - {spare})
        self.assertIn("voting {}, {}, {}; spare {}\n".format(*voters, spare), self.do("status"))
        self.assertRegex(self.do("status", "-o", "prometheus"),
                         rf'eidolon_node_voter{{cluster="c",cluster_id="\w+",node="{spare}"}} 0')
        self.assertExit(self.main.try_command("move", spare), lab.FAILED, "a spare")

        # An outdated DIR/cluster does not make running nodes newcomers.
        pids = [node["pid"] for node in self.main.status()["nodes"]]
        (self.directory / "cluster").write_bytes(first)
        shutil.copy(self.directory / "roster", self.directory / "roster.next")
        self.assertEqual([node["pid"] for node in self.main.status()["nodes"]], pids)

        self.do("node", "set", voters[0], "--lead", "prefer")
        self.do("node", "set", "--spare-after", 1)
        self.do("resize", "--memory", 320, timeout_s=400)
        self.assertEqual(self.roles(), roles)
        self.do("node", "set", "--spare-after", 600)

        # The spare does not count for the quorum, and two voters suffice.
        for node in spare, voters[2]:
            self.main.kill(node)
        self.main.wait_host()
        self.assertDegraded(f"node start {self.directory} {spare}")
        self.main.start_node(spare)
        self.main.kill(voters[1])
        self.main.wait_state("no-quorum")
        self.assertIn("fewer than 2 of 3 voters", self.main.try_command("status").stdout)
        self.assertExit(self.main.try_command("recover", "--yes"), lab.FAILED, "is not lost")

        self.main.kill(voters[0])
        for node in voters:
            self.main.lose_disk(node)
        self.do("recover", "--yes")
        self.main.wait_ok()
        self.assertHas(self.main, "old", "new")
        self.assertEqual(self.roles(), roles)
        self.assertEqual(self.main.status()["roster"]["keys"], 1)
        self.do("node", "remove", spare, "--yes")


@release
class OnHosts(host_site.Site):
    def test_directory_and_world_are_recovered(self):
        a, b, c = map(self.add_host, "abc")
        passphrase = "--passphrase-file", "passphrase"
        (self.place / "passphrase").write_text("a long passphrase\n")
        self.create("plant", [a])
        self.done("deploy", "plant")
        self.wait_state("plant")
        self.done("monitor-key", "plant", "early")
        self.done("node", "add", "plant", b.address, c.address, "--spare")
        self.wait_state("early")
        self.assertEqual(len(self.status("early")["nodes"]), 3)
        self.done("node", "remove", "plant", "1", "--yes")
        self.done("backup", "plant", "saved", *passphrase)
        self.done("keys", "rotate", "plant", "--nodes")
        self.shell("plant", "echo new >/root/new")
        self.done("monitor-key", "plant", "late")
        self.wait_state("late")

        self.done("restore", "saved", "again", "--folder-only", *passphrase)
        for name in "cluster", "roster", "node2/boot.conf", "node3/boot.conf", "ssh/known_hosts":
            self.assertEqual((self.place / "again" / name).read_bytes(),
                             (self.place / "plant" / name).read_bytes(), name)
        self.done("node", "set", "again", "3", "--memory", "384")
        self.done("resize", "again", "--memory", "320")
        self.wait_state("again")

        voter = {2: b, 3: c}[self.status("again")["worlds"][0]["host"]]
        self.power_off(voter)
        self.done("recover", "again", "--yes")
        self.assertEqual(self.shell("again", "cat /root/new"), "new\n")
        self.done("node", "remove", "again", voter.address, "--yes")
        self.wait_state("again")
