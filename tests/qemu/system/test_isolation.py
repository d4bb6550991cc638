"""No program reaches the Linux layer's memory, by either method of kernel/user/isolation.h."""

import os
import re

import programs
from lab import FAILED, ROOT, TestCase, altered_hardware, wait_until
from sets import on_qemu, release

STRAYS = os.path.join(ROOT, "build", "tests", "linux-alone", "strays")
LARGE_ARRAY = os.path.join(os.path.dirname(STRAYS), "large_array")
# A node that does not know that it is emulated switches roots, as under KVM.
AS_UNDER_KVM = altered_hardware((r"(-cpu\n.*)", r"\1,tcg-cpuid=off"))


class Strays(TestCase):
    def assert_isolated(self, cluster, method):
        self.assertEqual(cluster.command("shell", "--", "/tmp/strays"), "done\n")
        self.assertEqual(cluster.status()["worlds"][0]["isolation_method"], method)

    def start_large_array(self, cluster):
        cluster.command("put", LARGE_ARRAY, "--to", "/tmp/array")
        self.assertEqual(cluster.command("shell", "--", "/tmp/array"), "done\n")
        cluster.command("shell", "--", "sh", "-c",
                        "(/tmp/array /enough; touch /array-ended) >/array-said 2>&1 & "
                        "until pidof array; do sleep 0.1; done")

    def end_large_array(self, cluster):
        script = "touch /enough; until [ -e /array-ended ]; do sleep 0.1; done; cat /array-said"
        self.assertEqual(cluster.command("shell", "--", "sh", "-c", script), "done\n")


def is_resident(cluster):
    pages = dict(re.findall(r"(\w+)_pages (\d+)", cluster.command("node", "manage", 1, "metrics")))
    return int(pages["paging_resident"]) >= int(pages["world_present"])


@on_qemu
class OneNode(Strays):
    def test_strays_end_alone_with_each_method(self):
        cluster = self.cluster(nodes=1, system="small", accel="tcg")
        cluster.command("put", STRAYS, "--to", "/tmp/strays")
        self.assert_isolated(cluster, "flush")
        self.assertIn("\naccelerator: node 1 tcg (emulated)\n", cluster.command("status"))
        cluster.command("put", STRAYS.replace("strays", "shares"), "--to", "/tmp/shares")
        wait_until(lambda: is_resident(cluster), "no other thread waits for pages any more")
        self.assertEqual(cluster.command("shell", "--", "/tmp/shares", "alone"), "done\n")
        self.start_large_array(cluster)
        self.assertExit(cluster.try_command("world", "isolation", "off"), FAILED, "stop it first")
        cluster.stop()
        cluster.environment = AS_UNDER_KVM
        cluster.start()
        self.assert_isolated(cluster, "roots")
        self.assertEqual(cluster.node(1)["accelerator"], "other")
        self.end_large_array(cluster)


@on_qemu
@release
class Failover(Strays):
    def test_strays_end_alone_while_the_world_moves_between_methods(self):
        cluster = self.cluster(system="small", accel="tcg")
        cluster.command("put", STRAYS, "--to", "/tmp/strays")
        cluster.execute(programs.ECHO)
        echo = self.connect(cluster.forward(programs.ECHO_PORT))
        cluster.command("node", "stop", 3)
        usual, cluster.environment = cluster.environment, AS_UNDER_KVM
        cluster.start_node(3)
        cluster.environment = usual
        cluster.wait_ok()
        cluster.command("shell", "--", "sh", "-c",
                        "(while [ ! -e /end ]; do /tmp/strays; done >/said; touch /ended) "
                        ">/dev/null 2>&1 &")
        for node, method in (3, "roots"), (1, "flush"), (3, "roots"):
            cluster.command("move", node)
            self.assert_isolated(cluster, method)
        cluster.kill(3)
        cluster.wait_host(other_than=3)
        self.assert_isolated(cluster, "flush")
        said = cluster.command("shell", "--", "sh", "-c",
                               "touch /end; until [ -e /ended ]; do sleep 0.1; done; sort -u /said")
        self.assertEqual(said, "done\n")
        echo.send("still here\n")
        echo.wait_for("still here\n")
