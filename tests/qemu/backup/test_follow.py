"""`backup --follow`. The simulator's scenario `follow` has the faults of its reader."""

import datetime
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time

import host_site
import lab
from lab import DEGRADED, EIDOLON, FAILED, NOT_FOUND, OK, USAGE
from privileges import needs_root
from processes import Process, wait_for
from sets import release, slow
from vault import SMALL, VaultCase

PATIENT = {"heartbeat": 100, "election_timeout": 600}


def kinds(status):
    return {each["kind"] for each in status["conditions"] if each["kind"].startswith("follow")}


def await_level(service, status):
    wait_for(service, lambda: status()["far_copy_behind_ms"] == 0, "the copy is level",
             deadline_s=120, pause_s=0.3)


class FollowCase(VaultCase):
    def follow(self, cluster, *options):
        self.main = cluster
        self.service = self.enterContext(Process(
            [EIDOLON, "backup", cluster.directory, self.vault, "--follow", "--every", "1s",
             *options, *self.secret]))
        await_level(self.service, cluster.status)

    def write(self, text):
        """Returns a second whose end has this text, and no later one."""
        self.main.execute(f"root.text = {text!r}; open('/root/text', 'w').write(root.text)")
        await_level(self.service, self.main.status)
        return self.mark_second()

    def mark_second(self):
        second = int(time.time())
        lab.wait_until(lambda: int(time.time()) > second, "that second is over")
        return str(datetime.datetime.fromtimestamp(second))

    def end(self):
        self.service.terminate()
        self.assertEqual(self.service.wait(60), OK, self.service.output())

    def get_text(self, code=OK):
        result = self.eidolon("get", "vault", "/root/text", "-")
        self.assertExit(result, code)
        return result.stdout

    def assertRestores(self, text, *options):
        clone = self.restored("vault", *options)
        self.assertEqual(clone.execute("print(root.text)"), text + "\n")
        clone.command("destroy")

    def streams(self):
        return len(list(self.vault.glob("segments/*")))


@slow
class Follow(FollowCase):
    def test_each_second_is_restored_and_a_missing_segment_is_named(self):
        self.follow(self.cluster(1, **SMALL))
        self.write("first")
        before = sorted(self.vault.glob("segments/*/*"))
        second = self.write("second")
        self.write("third")
        self.assertExit(self.main.try_command("backup", "--unfollow"), FAILED, "end that one first")
        self.assertRegex(self.main.command("status", "-o", "prometheus"),
                         r"eidolon_far_copy_behind_seconds\{.*\} \d")
        self.main.execute("open('/root/text', 'w').write('last')")
        self.end()
        self.assertEqual(self.get_text(), "last")
        self.assertEqual(kinds(self.main.status()), {"follow-stopped"})
        self.assertExit(self.main.try_command("status"), DEGRADED)
        self.main.command("backup", "--unfollow")
        self.assertEqual(self.main.status()["state"], "ok")
        self.assertIsNone(self.main.status()["far_copy_behind_ms"])
        self.main.stop()

        self.assertRestores("second", "--at", second)
        self.assertExit(self.restore("vault", "--at", "1d"), NOT_FOUND, "up to that time")
        self.assertExit(self.restore("vault", "--at", "last"), USAGE, "is no time")
        lost = sorted(self.vault.glob("segments/*/*"))[len(before)]
        lost.unlink()
        self.assertExit(self.backup("--list", "vault"), DEGRADED, f"{lost.name} is missing")
        self.assertExit(self.restore("vault", "--at", second), FAILED, lost.name, "--at")
        self.assertEqual(self.get_text(DEGRADED), "first")
        shutil.copy(before[0], lost)  # a valid box under another name
        self.assertExit(self.backup("--verify", "vault"), FAILED, lost.name)

    @release
    def test_it_survives_failovers_and_rotations_in_one_stream_and_rewinds_and_resizes(self):
        cluster = self.cluster(3, **SMALL, **PATIENT)
        self.follow(cluster)
        self.write("before")
        cluster.command("history", "keep", "before")
        for node in 1, 2, 3:
            cluster.kill(node)
            cluster.wait_host(other_than=node)
            self.write(f"without {node}")
            cluster.start_node(node)
            cluster.wait_ok()
        cluster.command("keys", "rotate")
        cluster.command("upgrade")
        rotated = self.write("rotated")
        self.assertEqual(self.streams(), 1, self.service.output())
        cluster.command("rewind", "before", "--yes")
        await_level(self.service, cluster.status)
        self.assertEqual(self.get_text(), "before")
        cluster.command("resize", "--size", "160M")
        self.write("grown")
        self.service.kill()
        cluster.stop()
        self.assertExit(self.backup("--verify", "vault"), OK)
        self.assertRestores("grown")
        self.assertRestores("rotated", "--at", rotated)

    @release
    def test_a_stopped_service_shows_at_least_the_age_of_a_write_and_then_a_condition(self):
        self.follow(self.cluster(1, **SMALL))
        self.service.send_signal(signal.SIGSTOP)
        self.main.execute("root.text = 'unsaved'")
        written = time.monotonic()

        def is_reported():
            age_ms, status = (time.monotonic() - written) * 1000, self.main.status()
            self.assertGreaterEqual(status["far_copy_behind_ms"], age_ms)
            return kinds(status) == {"follow-stopped"} and status["state"] == "degraded"
        wait_for(self.service, is_reported, "the silence is a condition", pause_s=0.5)
        self.service.send_signal(signal.SIGCONT)
        self.main.wait_ok()

    @release
    def test_it_prunes_only_its_own_backups_and_their_segments(self):
        cluster = self.cluster(1, **SMALL)
        nightly = self.add(cluster)["id"]
        self.follow(cluster, "--backup-every", "2s", "--keep", "1s")
        self.write("old")
        oldest = min(self.vault.glob("segments/*/*"))
        wait_for(self.service, lambda: self.write("new") and not oldest.exists(), "it is pruned")
        self.end()
        self.assertIn(nightly, [each["id"] for each in self.report("--verify", "vault")["backups"]])
        self.assertEqual(self.get_text(), "new")
        middle = self.report("--list", "vault")["backups"][-2]
        self.assertExit(self.backup("--prune", "vault", "--backup", middle["id"]), OK)
        self.assertExit(self.backup("--verify", "vault"), OK)
        self.assertEqual(self.get_text(), "new")

    @release
    def test_a_repository_that_is_gone_is_a_condition_and_is_not_created_again(self):
        self.follow(self.cluster(1, **SMALL))
        away = self.vault.rename(self.place / "away")
        wait_for(self.service, lambda: kinds(self.main.status()) == {"follow-stopped"}, "it pauses")
        self.assertIsNone(self.main.status()["far_copy_behind_ms"])
        self.assertFalse(self.vault.exists())
        away.rename(self.vault)
        self.write("back")
        self.assertEqual(self.get_text(), "back")

    @release
    def test_changes_that_exceed_the_memory_of_a_restore_are_restored(self):
        self.follow(self.cluster(1, size="1G", memory=768))
        self.main.execute("import time; root.much = bytearray(160 << 20)\n"
                          "for at in range(0, 160 << 20, 4096):\n"
                          "    root.much[at] = 7\n"
                          "    if at % (1 << 20) == 0: time.sleep(0.02)\n")
        self.write("large")
        self.assertEqual(self.streams(), 1, self.service.output())
        self.service.kill()
        self.main.stop()
        self.assertEqual(self.restored("vault").execute("print(root.much.count(7))"), "40960\n")

    @release
    @needs_root
    def test_it_pauses_before_the_file_system_is_full(self):
        disk = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=300M", "tmpfs", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", disk], check=True)
        self.vault.symlink_to(disk / "vault")
        (disk / "vault").mkdir()
        self.follow(self.cluster(1, **SMALL))
        with open(disk / "filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, 150 << 20)
        wait_for(self.service, lambda: "lack of space" in self.main.try_command("status").stdout,
                 "it pauses")
        self.main.execute("root.text = 'unsaved'")
        self.assertGreater(self.main.status()["far_copy_behind_ms"], 0)
        (disk / "filler").unlink()
        self.write("saved")
        self.assertEqual(self.get_text(), "saved")


@release
@needs_root
class FollowOnHosts(host_site.Site):
    def setUp(self):
        super().setUp()
        self.machines = [self.add_host(name) for name in "abc"]
        self.create("plant", self.machines)
        self.done("deploy", "plant")
        self.wait_state("plant")
        (self.place / "words").write_text("four words of mine\n")
        self.words = f"{self.place}/vault", "--passphrase-file", f"{self.place}/words"

    def write(self, service, text):
        self.shell("plant", f"echo {text} >/root/text")
        await_level(service, lambda: self.status("plant"))
        self.assertEqual(self.done("get", *self.words, "/root/text", "-"), f"{text}\n")

    def assertLacksKey(self):
        self.assertExit(self.eidolon("restore", *self.words, "new"), OK, "except the owner's")
        self.assertNotEqual(*((self.place / name / "ssh/owner.pub").read_text()
                              for name in ("plant", "new")))

    def test_on_a_host_it_needs_no_key_and_its_loss_is_a_condition(self):
        host = self.machines[1]
        line = "exec eidolon backup /var/lib/eidolon/*/ --follow --every 1s "
        nightly = f"{self.place}/nightly", *self.words[1:]
        self.done("backup", "plant", *nightly, "--incremental")
        self.assertExit(self.on_host(host, line + " ".join(nightly)), FAILED, "administrator's key")
        service = self.enterContext(Process([self.files(host) / "shell",
                                             line + " ".join(self.words)], env=self.environment))
        self.write(service, "first")
        self.done("keys", "rotate", "plant")
        self.done("move", "plant", 3)
        self.write(service, "rotated")
        self.assertExit(self.eidolon("backup", "plant", *self.words, "--incremental"), OK,
                        "lacks the administrator's key")
        self.power_off(host)
        self.shell("plant", "echo later >/root/text")
        lab.wait_until(lambda: kinds(self.status("plant")) == {"follow-stopped"}, "it is missed")
        self.assertGreater(self.status("plant")["far_copy_behind_ms"], 15000)
        self.assertLacksKey()

    def test_through_agents_it_changes_its_node_and_a_monitor_sees_the_lag(self):
        self.done("monitor-key", "plant", "monitor")
        service = self.enterContext(Process(
            self.client.command(EIDOLON, "backup", "plant", "--follow", *self.words),
            env=self.environment, cwd=self.place))
        self.write(service, "first")
        for node in 1, 2, 3:
            self.done("node", "stop", "plant", node)
            self.write(service, f"without{node}")
            self.done("node", "start", "plant", node)
            self.wait_state("plant")
        await_level(service, lambda: self.status("monitor"))
        service.terminate()
        self.assertEqual(service.wait(60), OK)
        self.assertEqual(kinds(self.status("monitor")), {"follow-stopped"})
        self.done("backup", "plant", "--unfollow")
        self.assertEqual(kinds(self.status("monitor")), set())
        self.assertLacksKey()
