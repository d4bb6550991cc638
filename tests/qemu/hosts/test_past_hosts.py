"""Moments of a cluster whose nodes stand on hosts of their own."""

import lab
import test_hosts
from programs import CORRUPT
from sets import release, slow


@slow
class HistoryOnHosts(test_hosts.Hosts):
    def command(self, *words):
        words = [self.directory if word == "DIR" else word for word in words]
        result = self.client.run(lab.EIDOLON, *words, timeout=300)
        self.assertExit(result, lab.OK)
        return result.stdout

    def test_one_thing_and_the_world_come_back_while_a_host_is_dead(self):
        self.wait_state("ok")
        self.command("exec", "DIR", "root.day = 'monday'")
        self.command("history", "keep", "DIR", "monday")
        self.command("exec", "DIR", "root.day = 'tuesday'")
        self.hosts[0].die()
        self.wait_world()
        self.assertIn("monday", self.command("history", "DIR"))
        self.command("get", "DIR", "day", "--at", "monday", "--to", "earlier")
        self.assertEqual(self.ask("print(root.earlier, root.day)"), "monday tuesday")
        self.command("rewind", "DIR", "monday", "--yes")
        self.assertEqual(self.command("exec", "DIR", "print(root.day)"), "monday\n")


@release
class ColdRebootOnHosts(test_hosts.Hosts):
    command = HistoryOnHosts.command

    def test_crashed_world_gives_its_files_and_boots_with_them(self):
        self.wait_state("ok")
        self.command("exec", "DIR", "root.day = 'monday'")
        self.command("world", "isolation", "DIR", "off")
        self.client.run(lab.EIDOLON, "exec", self.directory, CORRUPT, timeout=300)
        self.wait_state("degraded")
        self.assertEqual(self.command("get", "DIR", "day", "-"), "monday")
        self.command("world", "reboot", "DIR", "--cold")
        self.command("exec", "DIR", "root.days = [root.day]")
        self.command("world", "reboot", "DIR", "--cold")
        self.assertEqual(self.command("exec", "DIR", "print(root.days)"), "['monday']\n")
