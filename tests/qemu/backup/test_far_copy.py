"""`backup --follow --to` and `restore --from`, against far ends that fail, hang and fill up."""

import os
import re
import shutil
import statistics
import struct
import subprocess
import threading
import time

import far_end
import hosts
from lab import DEGRADED, EIDOLON, FAILED, NOT_FOUND, OK
from processes import Process, wait_for
from sets import release, slow
from test_follow import FollowCase, await_level, kinds
from vault import SMALL

REMOTE = "far:backups/plant"
RESTORE = ("restore", "copy", "new", "--from", REMOTE, "--clone")
PLANT = """
from control import PID, modbus_server, task
plant, water, pid = modbus_server(502), 0, PID(kp=5, low=0, high=1000)
@task(100)
def scan(t):
    global water
    plant.outputs[0] = pid(plant.inputs[0], 500, t.dt)
    water = max(0, water + (plant.outputs[0] / 10 - 30) * t.dt)
    plant.inputs[0] = water
"""


class FarCase(FollowCase):
    server = far_end.Sftp
    is_slow = False

    def setUp(self):
        super().setUp()
        network = hosts.Network()
        self.addCleanup(network.remove)
        self.near = network.machine("near")
        far = network.machine("far")
        self.link = far_end.Link(self, self.near, far) if self.is_slow else None
        self.far = self.server(self, far, self.link and self.link.FAR)
        self.environment = {**os.environ, **self.far.environment}
        self.main = self.cluster(1, **SMALL)

    def follow(self, *options):
        self.service = self.enterContext(Process(
            self.near.command(EIDOLON, "backup", self.main.directory, self.vault, "--follow",
                              "--to", REMOTE, "--every", "1s", *options, *self.secret),
            env=self.environment))
        await_level(self.service, self.main.status)

    def fetch(self):
        shutil.rmtree(self.place / "copy", ignore_errors=True)
        shutil.rmtree(self.place / "new", ignore_errors=True)
        return self.near.run(EIDOLON, *RESTORE, *self.secret, cwd=self.place,
                             env=self.environment, stdin=subprocess.DEVNULL)

    def far_text(self):
        self.assertExit(self.fetch(), OK, "restored")
        return self.eidolon("get", "copy", "/root/text", "-").stdout

    def await_output(self, text):
        wait_for(self.service, lambda: text in self.service.output(), text, 120)

    def is_failing(self):
        """It reports only the first failure in a row."""
        output = self.service.output()
        return output.rfind("cannot use") > output.rfind("works again")

    def write_in_vain(self, text):
        """The world goes on, and `status` admits what the far end lacks."""
        self.main.execute(f"import os; root.noise = os.urandom(200000); "
                          f"open('/root/text', 'w').write({text!r})")
        wait_for(self.service, self.is_failing, "it reports a failure", 120)
        self.assertGreater(self.main.status()["far_copy_behind_ms"], 0)

    def assertCatchesUp(self, text, files):
        await_level(self.service, self.main.status)
        self.assertLessEqual(files.items(), self.far.files(REMOTE).items())
        self.assertEqual(self.far_text(), text)


@release
class SftpEnd(FarCase):
    @slow
    def test_a_stopped_full_or_emptied_far_end_harms_nothing(self):
        self.assertExit(self.fetch(), NOT_FOUND, "has no backup")
        self.follow()
        self.write("first")
        files = self.far.files(REMOTE)
        with self.far.stopped():  # first: once it was full, SeaweedFS can lose files in a restart
            self.write_in_vain("stopped")
        self.await_output("works again")
        await_level(self.service, self.main.status)
        with self.far.full():
            self.write_in_vain("full")
            self.assertLessEqual(files.items(), self.far.files(REMOTE).items())
        self.assertCatchesUp("full", files)

        self.assertExit(self.far.rclone("delete", REMOTE), OK)
        self.await_output("sending everything again")
        self.write("emptied")
        self.assertEqual(self.far_text(), "emptied")

    def test_what_a_slow_deleter_takes_after_the_key_is_sent_again_before_it_counts(self):
        self.follow()
        self.write("first")
        self.assertExit(self.far.rclone("delete", REMOTE, "--include", "key*"), OK)
        self.await_output("sending everything again")
        for directory in "segments", "packs":
            self.write("before")
            self.assertExit(self.far.rclone("delete", f"{REMOTE}/{directory}"), OK)
            self.write(directory)
            self.assertEqual(self.far_text(), directory)

    def test_a_file_that_cannot_be_copied_is_named(self):
        self.follow()
        for text in "first", "second":
            self.write(text)
        self.end()
        self.assertEqual(self.far_text(), "second")
        shutil.rmtree(self.place / "new")
        *_, before, last = sorted((self.place / "copy").glob("segments/*/*"))
        before.unlink()
        last.unlink()
        last.symlink_to("nowhere/file")
        result = self.near.run(EIDOLON, *RESTORE, *self.secret, cwd=self.place,
                               env=self.environment)
        self.assertExit(result, FAILED, f"{last.name} from {REMOTE}")

    def test_a_restore_waits_for_a_segment_that_a_later_one_has_overtaken(self):
        self.follow()
        for text in "first", "second", "third":
            self.write(text)
        self.end()
        late = sorted(name for name in self.names_there() if name.startswith("segments/"))[-2]
        self.assertExit(self.far.rclone("deletefile", f"{REMOTE}/{late}"), OK)
        self.assertExit(self.fetch(), DEGRADED, "not the newest state", late)
        shutil.rmtree(self.place / "new")
        with Process(self.near.command(EIDOLON, *RESTORE, *self.secret), cwd=self.place,
                     env=self.environment) as restore:
            wait_for(restore, lambda: "on its way" in restore.output(), "it waits")
            self.assertExit(self.far.rclone("copyto", self.vault / late, f"{REMOTE}/{late}"), OK)
            self.assertEqual(restore.wait(120), OK, restore.output())
        self.assertEqual(self.eidolon("get", "copy", "/root/text", "-").stdout, "third")

    def test_a_hanging_far_end_is_a_condition_and_the_newest_state_goes_first(self):
        self.follow()
        self.write("first")
        files = self.far.files(REMOTE)
        with self.far.hanging():
            self.write_in_vain("hanging")
            wait_for(self.service, lambda: self.main.execute("root.text = 'late'") is not None and
                     len(list(self.vault.glob("segments/*/*"))) > len(files) + 50,
                     "there is a backlog", 180, pause_s=0.5)
            self.assertEqual(kinds(self.main.status()), {"follow-behind"})
            backlog = sorted(name for name in self.names_here() - set(files) if "." not in name)
            during = self.mark_second()
            self.main.execute("open('/root/text', 'a').write(' on')")
            wait_for(self.service, lambda: self.get_text() == "hanging on",
                     "the bridge will end after that second")
        self.assertCatchesUp("hanging on", files)
        wait_for(self.service, lambda: self.names_here() == self.names_there(),
                 "the backlog has followed", 120, pause_s=0.5)
        self.end()

        for name in backlog[20::2]:  # as if these had not arrived yet
            (self.vault / name).unlink()
        self.assertEqual(len(list(self.vault.glob("backups/*"))), 1)
        self.assertEqual(self.get_text(), "hanging on")
        shutil.rmtree(self.place / "new")
        self.assertExit(self.restore("vault", "--at", during), FAILED, backlog[20])
        self.assertRestores("late")

    def names_here(self):
        return {str(path.relative_to(self.vault)) for path in self.vault.rglob("*")
                if path.is_file()} - {"lock", "pruned"}

    def names_there(self):
        return set(self.far.files(REMOTE))

    def test_only_what_prune_has_deleted_is_deleted_there(self):
        for text in "first", "second", "third":
            self.follow()
            self.write(text)
            self.end()
        first, second, _ = (each["id"] for each in self.report("--list", "vault")["backups"])
        self.assertExit(self.backup("--prune", "vault", "--backup", first), OK)
        (self.vault / "backups" / second).unlink()
        self.follow()
        wait_for(self.service, lambda: (self.vault / "pruned").stat().st_size == 0,
                 "the journal is done", pause_s=0.5)
        self.assertEqual(self.names_there() - self.names_here(), {f"backups/{second}"})
        self.assertEqual(self.far_text(), "third")
        self.assertEqual(self.states("--verify", "copy"), ["intact"] * 3)


@release
class S3End(SftpEnd):
    server = far_end.S3

    @release
    def test_a_stopped_full_or_emptied_far_end_harms_nothing(self):
        super().test_a_stopped_full_or_emptied_far_end_harms_nothing()


@release
class SlowLinkToS3(FarCase):
    """Prints the figures of docs/performance.md. EIDOLON_OUTAGE_S is the length of the outage."""

    server = far_end.S3
    is_slow = True

    def poll(self, connection, is_over):
        while not is_over.wait(0.1):
            connection.send(struct.pack(">HHHBBHH", 1, 0, 6, 1, 4, 0, 8))
            connection.read_exactly(25)

    def lag_s(self):
        time.sleep(0.3)
        return self.main.status()["far_copy_behind_ms"] / 1000

    def report(self, what, seconds):
        end, lags = time.monotonic() + seconds, []
        while time.monotonic() < end:
            lags.append(self.lag_s())
        print(f"{what}: lag {statistics.median(lags):.1f} s, at most {max(lags):.1f}", flush=True)

    def test_a_polled_loop_is_level_again_after_an_outage(self):
        self.main.execute("import control")
        self.follow()
        self.main.execute(PLANT)
        is_over = threading.Event()
        poller = threading.Thread(target=self.poll,
                                  args=(self.connect(self.main.forward(502)), is_over))
        poller.start()
        self.addCleanup(poller.join)
        self.addCleanup(is_over.set)
        self.report("without a limit", 5)
        self.link.rate, self.link.round_trip_s, self.link.loss = 128000, 0.6, 0.02
        self.report("over the slow link", 45)
        self.link.loss, outage_s = 1, int(os.environ.get("EIDOLON_OUTAGE_S", 600))
        time.sleep(outage_s)
        self.assertGreaterEqual(self.lag_s(), outage_s)
        self.link.loss, began = 0.02, time.monotonic()
        wait_for(self.service, lambda: self.lag_s() < 6, "it is level", 300)
        print(f"level after {time.monotonic() - began:.1f} s")
        self.report("beside the backlog", 20)
        promised_s = time.time() - self.lag_s()
        self.service.kill()
        self.link.rate, self.link.round_trip_s, self.link.loss = 1e9, 0, 0
        result = self.fetch()  # most of the backlog is not there, and an upload may be overtaken
        self.assertIn(result.returncode, (OK, DEGRADED), result.stderr)
        restored = re.search("as it was on ([^,]+),", result.stderr)[1]
        # It shows the whole second of the last poll's epoch.
        self.assertGreaterEqual(time.mktime(time.strptime(restored, "%Y-%m-%d %H:%M:%S")) + 2,
                                promised_s)


@release
class SlowLinkToSftp(SlowLinkToS3):
    server = far_end.Sftp
