"""A program that dirties memory faster than its node commits is throttled, and named."""

from pathlib import Path

from lab import ROOT, TestCase, wait_until

DIRTIER = Path(ROOT, "build", "tests", "linux-alone", "dirtier")


class Throttling(TestCase):
    def test_status_names_a_heavy_writer_until_it_is_killed(self):
        cluster = self.cluster(nodes=1, system="small")

        def throttled():
            cluster.command("shell", "--", "true")
            world = cluster.status()["worlds"][0]
            return world["throttled"], world["throttled_pid"]

        cluster.command("put", DIRTIER, "--to", "/tmp/dirtier")
        pid = int(cluster.command("shell", "--", "sh", "-c",
                                  "trap '' HUP; /tmp/dirtier >/dev/null 2>&1 & echo $!"))
        wait_until(lambda: throttled() == ("dirtier", pid), "the JSON names the writer")
        wait_until(lambda: f"throttled: dirtier (pid {pid})" in cluster.command("status"),
                   "the text names the writer")
        cluster.command("shell", "--", "sh", "-c", f"kill {pid}")
        wait_until(lambda: throttled() == (None, None), "nothing is throttled")
