"""A node that cannot keep up is named while the others still live."""

import json
import subprocess

import lab
from lab import wait_until
from sets import slow
from test_hosts import Hosts

SLOW = ("root", "tbf", "rate", "1mbit", "burst", "4k", "latency", "200ms")
BEHIND_MS = 3000  # from there on a node is not well

# Several times what the slow link carries.
BUSY = """
import _thread, os, time
content = bytearray(1 << 16)

def work():
    while True:
        content[:] = os.urandom(len(content))
        time.sleep(0.1)

_thread.start_new_thread(work, ())
"""


@slow
class Behind(Hosts):
    def test_behind_a_slow_link_a_node_is_named_until_it_has_caught_up(self):
        self.wait_state("ok")
        self.wait_world()
        slow = next(host for host in self.hosts if host is not self.host_of_world())
        number = self.hosts.index(slow) + 1
        self.limit("add", slow, *SLOW)
        self.ask(BUSY)
        wait_until(lambda: self.is_named(number), f"node {number} is said to be behind")
        self.limit("del", slow, "root")
        # Its link has flapped, and that is reported until a minute has been calm.
        wait_until(lambda: self.status()["state"] == "ok", "the cluster is ok", lab.DEADLINE_S + 60)

    def is_named(self, number):
        """Now and then it hears no majority either, and that is said instead."""
        result = self.client.run(lab.EIDOLON, "status", self.directory, "-o", "json", "--passive")
        node = json.loads(result.stdout)["nodes"][number - 1]
        said = "behind the world" in node["reason"] and "look at its link" in node["reason"]
        return result.returncode == lab.DEGRADED and said and node["behind_ms"] >= BEHIND_MS

    def limit(self, action, host, *rule):
        """What its cable carries, in both directions."""
        for space, device in ((host.space, "eth0"), (self.network.space("wire"), host.name)):
            command = ["tc", "-n", space, "qdisc", action, "dev", device, *rule]
            subprocess.run(command, check=True)
