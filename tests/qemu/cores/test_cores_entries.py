"""The other cores have their own way into the kernel, and programs cannot tell."""

from parallel import ParallelCase, shell
from sets import release


@release
class Entries(ParallelCase):
    def test_unusual_traps_end_as_on_core_0(self):
        self.compile("entries", "-mno-red-zone", "-D_GNU_SOURCE")
        cluster = self.world(nodes=1, cores=2, cpu="x86-64-v3")
        expected = shell(cluster, "/app/entries")
        for line in "step: signal 5 .* 1", "gs: .* 2a", "ymm: .* ffffffff", "kernel: signal 11 .*":
            self.assertRegex(expected, f"(?m)^{line}$")
        shell(cluster, "echo 1 >/proc/sys/kernel/sched_lend_always")
        self.assertEqual(shell(cluster, "/app/entries lent"), expected)
        self.assertNotIn("last words", cluster.log(1))
