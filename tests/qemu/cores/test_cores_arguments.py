"""A process on another core rewrites the arguments of system calls, and competes for locks."""

from lab import wait_until
from parallel import ParallelCase, metrics, shell
from sets import release

ROUNDS = {"path": 1000, "filter": 300, "stackless": 50, "pi": 1000, "robust": 100, "robust-pi": 100}


@release
class Arguments(ParallelCase):
    def race(self, cluster, name):
        """Returns how many threads were lent meanwhile."""
        before = metrics(cluster, 1)["cores_lends"]
        output = shell(cluster, f"/app/arguments {name} {ROUNDS[name]}")
        self.assertEqual(output.split(), [name, "ok"])
        return metrics(cluster, 1)["cores_lends"] - before

    def test_calls_see_one_version_and_locks_have_one_owner(self):
        self.compile("arguments")
        cluster = self.world(nodes=1, cores=2)
        for name in ROUNDS:
            with self.subTest(name):
                self.assertEqual(self.on_linux(f"/app/arguments {name} 10").split(), [name, "ok"])
                wait_until(lambda name=name: self.race(cluster, name), "a thread is lent", 300)
