"""A world of Linux programs whose nodes have hosts of their own: one ssh is the way in."""

import os

import lab
import mock_screen
import test_hosts
from compose_project import Project, addresses, page
from sets import release
from ssh_clients import make_key, public_text


@release
class SystemOnHosts(test_hosts.Hosts):
    def make(self):
        result = lab.eidolon("create", self.directory, "--system", "small", "--disk", 256,
                             *self.place_of_world())
        self.assertExit(result, lab.OK)

    def command(self, *words, **options):
        return self.client.run(lab.EIDOLON, words[0], self.directory, *words[1:], **options)

    def test_its_system_is_on_the_first_disks_programs_come_in_by_one_ssh_and_it_grows(self):
        self.wait_state("ok")
        os.remove(os.path.join(self.directory, "system.tar"))
        self.assertExit(self.command("start"), lab.OK)
        said = self.command("shell", "--", "/bin/sh", "-c", "cat; exit 3", input="by ssh\n")
        self.assertEqual((said.stdout, said.returncode), ("by ssh\n", 3), said.stderr)
        self.assertIn("\nshell: ", self.command("status").stdout)
        self.assertExit(self.command("resize", "--world-memory", 200), lab.OK)  # on blank disks
        said = self.command("shell", "--", "cat", "/proc/meminfo")
        self.assertRegex(said.stdout, r"MemTotal: +1[6-9]\d{4} kB")
        self.assertExit(self.command("resize", "--size", "8G", "--memory", 184), lab.OK)
        status = self.status()
        self.assertEqual(status["worlds"][0]["memory"], 8 << 30)
        self.assertLess(max(node["cache_bytes"] for node in status["nodes"]), 80 << 20)
        self.assertEqual(self.status()["state"], "ok")

    def test_a_compose_file_opens_only_its_published_ports_to_the_network(self):
        def up(ports):
            file = project.describe({"web": {"ports": ports},
                                     "db": {"ports": ["127.0.0.1:5432:80"]}})
            return self.client.run("env", f"XDG_CACHE_HOME={project.directory}", lab.EIDOLON, "up",
                                   self.directory, file)

        project = Project(self.folder())
        self.assertExit(up(["22:80"]), lab.FAILED, "belongs to the world itself")
        self.assertExit(result := up(["8080:80"]), lab.OK)
        web, database = addresses(result)["web"], addresses(result)["db"]
        self.assertEqual(database, "127.0.0.1:5432")
        self.assertRegex(web, r"^(?!127\.).*:8080$")
        self.assertEqual(self.client.inside(lambda: (page(web), page(database))), ("web", "db"))
        for port in (":80", ":5432"):
            with self.assertRaisesRegex(OSError, "refused"):
                self.client.inside(lambda: page(web.replace(":8080", port)))
        self.assertExit(self.command("down"), lab.OK)

    def test_the_owner_and_a_user_reach_screens_through_ssh(self):
        self.wait_state("ok")
        key = make_key(os.path.join(self.folder(), "key"))
        script = mock_screen.INSTALL + mock_screen.allow_key("bob", public_text(key))
        self.assertExit(self.command("shell", "--", "sh", "-c", script), lab.OK)
        forward = self.command("screen", "--vnc")
        self.assertExit(forward, lab.OK)
        viewer = self.client.inside(lambda: self.connect(forward.stdout.strip()))
        self.assertEqual(viewer.wait_for("\n"), b"RFB of ann\n")
        viewer.send("a key")
        viewer.wait_for("a key")
        stanza = self.command("ssh", "--config").stdout
        ssh = mock_screen.ssh_command(stanza, key, "bob", "screen:5900")
        self.assertEqual(mock_screen.first_line(self.client.command(*ssh)), "RFB of bob\n")
