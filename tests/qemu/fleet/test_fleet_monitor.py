"""A read-only directory outlives the machines and the keys of its cluster."""

import re

from host_site import Site
from lab import OK
from sets import release, slow


@slow
class Monitor(Site):
    def labels(self, name):
        metrics = self.done("status", name, "-o", "prometheus")
        return set(re.findall(r'(?m)^eidolon_\w+\{(cluster="\w+",cluster_id="\w+")', metrics))

    def numbers(self, name):
        return {node["host"]: node["id"] for node in self.status(name)["nodes"]}

    def assert_sees(self, name, *machines):
        """A successor's number depends on whether the leader has missed the old node yet."""
        self.wait_state(name)
        self.assertCountEqual(self.numbers(name), [host.address for host in machines])
        self.assertEqual(self.numbers(name), self.numbers("plant"))

    @release
    def test_monitor_follows_replaced_hosts_and_new_keys(self):
        a, b, c, d, e = map(self.add_host, "abcde")
        self.create("plant", [a, b, c])
        self.done("deploy", "plant")
        self.wait_state("plant")
        for name in "eyes", "absent", "earlier":
            self.done("monitor-key", "plant", name)
        for file in "head", "name":  # as the previous release made it
            (self.place / "earlier" / file).unlink()
        self.assert_sees("eyes", a, b, c)
        identity = re.search(r"(?m)^id (\w+)", (self.place / "plant/cluster").read_text())[1]
        labels = {f'cluster="plant",cluster_id="{identity}"'}
        self.assertEqual((self.labels("plant"), self.labels("eyes")), (labels, labels))

        self.power_off(a)
        self.done("node", "replace", "plant", a.address, d.address)
        self.assert_sees("eyes", d, b, c)
        self.assert_sees("earlier", d, b, c)
        self.assertIn(f"node {self.numbers('plant')[d.address]} of",
                      self.done("log", "eyes", d.address))

        (self.place / "plant/ssh/monitor").unlink()  # another administrator does not have it
        self.power_off(b)
        self.done("node", "replace", "plant", b.address, e.address)
        self.assert_sees("absent", d, e, c)  # it knows one host of the three

        self.done("keys", "rotate", "plant", "--nodes")
        for name in "eyes", "absent", "earlier":
            self.assert_sees(name, d, e, c)
        self.assertEqual(self.labels("eyes"), labels)

    def test_monitor_takes_no_roster_that_only_a_stranger_has_signed(self):
        a, b, c = map(self.add_host, "abc")
        self.create("plant", [a, b, c])
        self.done("deploy", "plant")
        self.wait_state("plant")
        self.done("monitor-key", "plant", "eyes")
        head = self.place / "eyes/head"
        known = bytearray(head.read_bytes())
        known[known.index(b"owner") - 32] ^= 1  # it trusts another administrator
        head.write_bytes(known)
        self.assertExit(self.eidolon("node", "set", "plant", 1, "--lead", "prefer"), OK)
        self.power_off(b)
        self.power_off(c)
        self.assertIn("later roster of node 1 is ignored", self.eidolon("status", "eyes").stderr)
        self.assertEqual(head.read_bytes(), known)
