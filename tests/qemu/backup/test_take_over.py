"""`restore --take-over`, with a directory as the far end. test_sites_guide has it on hosts."""

import signal

from lab import DEGRADED, EIDOLON, FAILED, OK, Cluster, wait_until
from processes import Process, wait_for
from sets import release, slow
from test_follow import PATIENT, FollowCase
from vault import SMALL

COUNT = "root.count += 1; print(root.count)"


@release
class TakeOver(FollowCase):
    def begin(self, nodes=1):
        self.far = self.place / "far"
        cluster = self.cluster(nodes, **SMALL, **PATIENT)
        cluster.execute("root.count = 0")  # so the first backup has it
        self.follow(cluster, "--to", self.far)
        self.words = "restore", "copy", "new", "--from", self.far, "--take-over"

    def markers(self):
        return list(self.far.glob("take-over-*"))

    def new_site(self):
        cluster = Cluster(str(self.place / "new"))
        self.addCleanup(self.remove_cluster, cluster)
        cluster.start()
        return cluster

    def is_suspended(self):
        return "another site" in (self.main.status()["worlds"][0]["reason"] or "")

    @slow
    def test_a_planned_take_over_loses_nothing_and_resume_lasts(self):
        self.begin()
        with Process([EIDOLON, *self.words, *self.secret], cwd=self.place) as restore:
            acknowledged = 0
            while (result := self.main.try_command("exec", "--timeout", 5, COUNT)).returncode == OK:
                acknowledged = int(result.stdout)
                self.assertIsNone(restore.poll(), restore.output())
            self.assertEqual(restore.wait(120), OK, restore.output())
            self.assertIn("nothing is lost", restore.output())
        self.assertGreater(acknowledged, 0)
        self.assertIn(int(self.new_site().execute("print(root.count)")) - acknowledged, (0, 1))
        self.assertExit(self.main.try_command("exec", "1"), DEGRADED, "another site")
        self.assertExit(self.backup(self.main.directory, "last.save"), OK)

        self.main.command("world", "resume", "--yes")
        self.end()
        self.follow(self.main, "--to", self.far)
        self.write("resumed")
        self.assertFalse(self.is_suspended())

    def test_an_old_site_that_returns_never_runs_its_world(self):
        self.begin(3)
        self.main.execute("import threading, time\n"
                          "def tick():\n"
                          "    while True: root.count += 1; time.sleep(0.05)\n"
                          "threading.Thread(target=tick).start()")
        self.service.kill()
        self.main.kill_all()
        self.assertExit(self.eidolon(*self.words, "--wait", 1), FAILED, "does not answer", "--yes")
        self.assertEqual((self.markers(), (self.place / "new").exists()), ([], False))
        self.assertExit(self.eidolon(*self.words, "--wait", 1, "--yes"), OK, "keeps running")
        self.assertGreaterEqual(int(self.new_site().execute("print(root.count)")), 0)

        self.main.try_command("start", "--timeout", 1)
        wait_until(lambda: "site-check" in str(self.main.status()["conditions"]), "the world waits")
        epoch = max(node["worlds"][0]["committed"] for node in self.main.status()["nodes"])
        self.follow(self.main, "--to", self.far)
        wait_for(self.service, self.is_suspended, "it is suspended")
        self.assertEqual(self.main.wait_equal_digests()[0], epoch + 1)

    def test_a_damaged_copy_an_interruption_or_another_marker_suspends_nothing(self):
        self.begin()
        self.service.send_signal(signal.SIGSTOP)
        with Process([EIDOLON, *self.words, *self.secret], cwd=self.place) as restore:
            wait_for(restore, self.markers, "the marker is there")
            name = self.markers()[0].name
            restore.send_signal(signal.SIGINT)
            self.assertNotEqual(restore.wait(60), OK)
        self.assertEqual(self.markers(), [])
        forged = self.far / (name[:-1] + "01"[name[-1] == "0"])
        forged.write_text("\n")
        self.service.send_signal(signal.SIGCONT)
        self.assertExit(self.eidolon("restore", "copy", "drill", "--from", self.far, "--clone"), OK)
        for pack in (self.place / "copy").glob("packs/*/*"):
            pack.write_bytes(bytes(pack.stat().st_size))
        self.assertExit(self.eidolon(*self.words), FAILED, "damaged")
        self.assertEqual(self.markers(), [forged])
        self.write("still running")
        self.assertFalse(self.is_suspended())
