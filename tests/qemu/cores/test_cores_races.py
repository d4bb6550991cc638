"""System calls that race with a thread on another core. A busy machine gives fewer races."""

from lab import wait_until
from parallel import ParallelCase, metrics, shell
from sets import release

RACES = "futex unmap protect fork signal clock trap trace jit rep".split()


@release
class Races(ParallelCase):
    def check(self, names, lends_always):
        self.compile("races")
        cluster = self.world(nodes=1, cores=2)
        shell(cluster, f"echo {lends_always:d} >/proc/sys/kernel/sched_lend_always")
        for name in names:
            with self.subTest(name):
                self.assertEqual(self.on_linux(f"/app/races {name} 0").split()[1], "0")
                wait_until(lambda name=name: self.race(cluster, name), "a thread is lent", 300)

    def race(self, cluster, name):
        """Returns how many threads were lent meanwhile."""
        before = metrics(cluster, 1)["cores_lends"]
        rounds, wrong = shell(cluster, f"/app/races {name} 2").split()
        self.assertEqual(wrong, "0", f"of {rounds} rounds")
        return metrics(cluster, 1)["cores_lends"] - before

    def test_with_the_usual_policy(self):
        self.check(RACES, lends_always=False)

    def test_with_a_hand_off_at_every_entry(self):
        self.check(["futex", "clock", "trap", "trace"], lends_always=True)
