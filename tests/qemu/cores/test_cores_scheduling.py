"""CPU numbers, priorities and limits on two cores. tests/linux/alone/lending.c has the cases."""

import shutil

import world
from parallel import ParallelCase, metrics, shell
from sets import release


@release
class Scheduling(ParallelCase):
    def test_the_scheduler_includes_threads_on_other_cores(self):
        shutil.copy(f"{world.BUILD}/tests/linux-alone/lending", self.app)
        cluster = self.world(nodes=1, cores=2)
        for case in "masks", "exclusion", "priority", "stops", "freezer", "limits", "states":
            with self.subTest(case):
                self.assertEqual(shell(cluster, f"/app/lending {case} || true"), "done\n")
        self.assertGreater(metrics(cluster, 1)["cores_lends"], 0)
