"""Locked pages stay in the RAM of whichever node leads. Counts the pages that it reads for them."""

import os
import re

import c_objects
import compat
import large_files
from lab import ROOT, TestCase, wait_until
from sets import release

SOURCE = os.path.join(ROOT, "tests", "programs", "locked_memory.c")
LOCKED_PAGES, UNLOCKED_PAGES = 3 * 2048, 2048
READS_MAX = 200  # the shell that asks is not locked
WRITE = "f = open('/history', 'wb')\nfor _ in range(160): f.write((b'x' + bytes(4095)) * 256)"


class LockingTest(TestCase):
    def begin(self, cluster):
        self.plant = cluster
        c_objects.install(cluster, SOURCE)
        self.shell("mkfifo /tmp/ask /tmp/answer; "
                   "setsid /usr/local/bin/locked_memory >/tmp/log 2>&1 </dev/null &")
        self.ask("n")

    def shell(self, line):
        return self.plant.command("shell", "--", "sh", "-c", line)

    def ask(self, request):
        self.shell(f"printf %s {request} >/tmp/ask; read line </tmp/answer")

    def write_more_than_the_cache(self):
        self.plant.command("shell", "--", "python3", "-c", WRITE, timeout_s=600)

    def metric(self, node, name):
        metrics = self.plant.command("node", "manage", node, "metrics")
        return int(re.search(rf"paging_{name} (\d+)", metrics)[1])

    def reads_for(self, request):
        def count(what):
            before = self.metric(leader, "reads")
            self.ask(what)
            return self.metric(leader, "reads") - before

        leader = self.plant.wait_host()
        wait_until(lambda: count("n") < READS_MAX / 10, "the leader has read its warm list")
        return count(request)

    def assert_resident(self, when):
        reads = self.reads_for("l")
        print(f"{when}: {reads} reads for {LOCKED_PAGES} locked pages")
        self.assertLess(reads, READS_MAX, when)


@release
class LockedMemory(LockingTest):
    def test_no_leader_reads_locked_pages(self):
        cluster = self.cluster(system="small", size="1G")
        self.begin(cluster)
        self.write_more_than_the_cache()
        cluster.wait_ok()
        first = cluster.wait_host()
        for node in 1, 2, 3:
            self.assertGreater(self.metric(node, "locked_pages"), LOCKED_PAGES)
        cluster.kill(first)
        cluster.wait_host(other_than=first)
        self.assert_resident("after a failover")
        self.assertGreater(self.reads_for("u"), UNLOCKED_PAGES / 2, "other pages were evicted")

        cluster.lose_disk(first)
        cluster.start_node(first)
        cluster.wait_ok(600)
        cluster.command("move", first)
        self.assert_resident("on a node that joined blank")

        large_files.keep(cluster, "locked")
        self.shell("killall locked_memory; rm /locked")
        wait_until(lambda: self.metric(first, "locked_pages") < LOCKED_PAGES / 2,
                   "only the segment stays locked")
        cluster.command("rewind", "locked", "--yes")
        self.assert_resident("after a rewind")

        cluster.kill_all()
        cluster.start()
        self.assert_resident("after a power failure")

    def test_page_faults_beyond_the_bound_are_reported_and_displace_no_lock(self):
        def is_reported():
            return "can keep in RAM" in cluster.try_command("status").stdout

        cluster = self.cluster(nodes=1, system="small", size="1G")
        self.begin(cluster)
        self.ask("+")
        wait_until(is_reported, "status reports the excess")
        self.assertIn("can keep in RAM", cluster.command("events"))
        self.assertEqual(self.metric(1, "locked_pages"), self.metric(1, "frames") // 2)
        self.write_more_than_the_cache()
        self.assert_resident("at the bound")
        self.ask("-")
        wait_until(lambda: not is_reported(), "the condition ends")


@release
class EarlierRelease(LockingTest):
    @compat.needs_compat
    def test_locks_from_before_an_upgrade_take_effect(self):
        cluster = compat.released_cluster(self, "--nodes", "1", "--system", "small",
                                          "--size", "1G", release=compat.RELEASE_0_8_5)
        self.begin(cluster.old)
        self.plant = cluster
        self.plant.command("upgrade")
        self.write_more_than_the_cache()
        self.assert_resident("after an upgrade")
