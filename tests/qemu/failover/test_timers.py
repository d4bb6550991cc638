"""Nodes learn whether they are dedicated, and `status` says why their timers are longer."""

import os

from lab import TestCase, altered_hardware, wait_until
from sets import on_qemu, release

AS_UNDER_KVM = altered_hardware((r"(-cpu\n.*)", r"\1,tcg-cpuid=off"))


def await_causes(cluster, *expected):
    """An emulator that hides itself may well be `late`."""
    def causes():
        return tuple("none" if node["timers_cause"] == "late" else node["timers_cause"]
                     for node in cluster.status()["nodes"])
    wait_until(lambda: causes() == expected, f"the causes are {expected}")


@on_qemu
@release
class Timers(TestCase):
    def test_one_shared_host_lengthens_the_timers_of_all_nodes(self):
        cluster = self.cluster(environment={**AS_UNDER_KVM, "EIDOLON_SHARED_HOST": "0"})
        await_causes(cluster, "none", "none", "none")
        cluster.environment["EIDOLON_SHARED_HOST"] = "1"
        cluster.kill(3)
        cluster.start_node(3)
        await_causes(cluster, "peer", "peer", "host")
        wait_until(lambda: "silent leader, because another node is emulated or shares its host"
                   in cluster.try_command("status").stdout, "status says why")

    def test_local_nodes_share_their_host_if_they_outnumber_its_cores(self):
        cores = os.sched_getaffinity(0)
        self.addCleanup(os.sched_setaffinity, 0, cores)
        os.sched_setaffinity(0, sorted(cores)[:2])
        environment = {**AS_UNDER_KVM, "EIDOLON_SHARED_HOST": ""}
        await_causes(self.cluster(nodes=1, environment=environment), "none")
        await_causes(self.cluster(environment=environment), "host", "host", "host")

    def test_emulated_node_is_never_dedicated(self):
        cluster = self.cluster(nodes=1, accel="tcg", environment={"EIDOLON_SHARED_HOST": "0"})
        await_causes(cluster, "host")
