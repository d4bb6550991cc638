"""Other cores capture and encrypt for replication, and what they made can be read again."""

from lab import TestCase, wait_until
from parallel import metrics, shell
from sets import release

WRITE = "dd if=/dev/urandom of=/seed bs=64k count=16 2>/dev/null; cat /seed /seed /seed /seed >"
CHECKSUMS = "md5sum /checkpointed /logged"


@release
class Jobs(TestCase):
    def repeat_until_counted(self, cluster, work, *names):
        """On a busy host, core 0 may do a whole round alone."""
        def counted():
            work()
            after = metrics(cluster, 1)
            return all(after[name] > before[name] for name in names)

        before = metrics(cluster, 1)
        wait_until(counted, f"another core adds to {names}", 300)

    def test_results_of_jobs_survive_a_kill(self):
        cluster = self.cluster(nodes=1, cores=2)

        def checkpoint():
            shell(cluster, WRITE + "/checkpointed")
            cluster.command("history", "keep", "written")
            cluster.command("history", "drop", "written")

        self.repeat_until_counted(cluster, checkpoint, "jobs_checkpoint")
        self.repeat_until_counted(cluster, lambda: shell(cluster, WRITE + "/logged"),
                                  "jobs_capture", "jobs_delta")
        checksums = shell(cluster, CHECKSUMS)
        cluster.kill(1)
        cluster.start_node(1)
        cluster.wait_ok()
        self.assertEqual(shell(cluster, CHECKSUMS), checksums)
