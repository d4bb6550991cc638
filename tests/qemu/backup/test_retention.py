"""Restore points on disks that fill up or grow, and while backups read them."""

import glob
import json
import os
import re
import signal
import subprocess

import lab
from lab import DEGRADED, EIDOLON, FAILED, OK, wait_until
from sets import slow
from test_backup import passphrase_file

# A page store of 288 MiB, the least for this world.
TIGHT = {"system": "small", "disk": 385}
TABLE = """
import mmap, random
file = open('/table', 'w+b')
for _ in range(64): _ = file.write(random.randbytes(4096) * 64)
file.flush()
table = mmap.mmap(file.fileno(), 0)
"""
WRONG = 99


def fill(cluster, mark):
    """Changes one byte of each page of the table: 16 MiB on the disk, but little in the log."""
    cluster.execute(f"table[::4096] = bytes([{mark}]) * (len(table) // 4096)")


def history(cluster):
    return json.loads(cluster.command("history", "-o", "json"))


def names(cluster, disks):
    return [point["name"] for point in cluster.moments()
            if point["name"] and point["disks"] == disks]


def checkpoint(cluster):
    """One that nobody can refuse, as when the log is full."""
    line = f"keep-checkpoint {cluster.node(1)['worlds'][0]['committed']}"
    wait_until(lambda: "kept 1" in cluster.command("node", "manage", 1, line), "a checkpoint")
    cluster.command("node", "manage", 1, "keep-checkpoint none")


@slow
class Retention(lab.TestCase):
    def start_backup(self, cluster, path, secret):
        """Stopped as soon as it has written some pages."""
        backup = subprocess.Popen(
            [EIDOLON, "backup", cluster.directory, path, "--passphrase-file", secret],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(backup.communicate)
        self.addCleanup(backup.kill)
        wait_until(lambda: backup.poll() is not None or any(
            os.path.getsize(name) > 1 << 16 for name in glob.glob(f"{path}.partial-*")),
            "the backup writes", pause_s=0)
        backup.send_signal(signal.SIGSTOP)
        self.assertIsNone(backup.poll(), "the backup has ended")
        return backup

    def test_full_disk_spares_a_backup_refuses_names_and_reports_a_loss(self):
        cluster = self.cluster(1, **TIGHT)
        place = self.folder()
        secret = passphrase_file(place)
        cluster.execute(TABLE)
        slow = self.start_backup(cluster, f"{place}/slow", secret)
        held = cluster.moments()[-1]["number"]
        cluster.command("backup", f"{place}/quick", "--passphrase-file", secret)
        self.assertEqual(cluster.moments()[-1]["number"], held)
        fill(cluster, 50)
        cluster.command("node", "manage", 1, "moments keep 1 +")

        for turn in range(22):
            fill(cluster, turn)
            kept = cluster.try_command("history", "keep", f"v{turn}")
            if kept.returncode != OK:
                break
        self.assertExit(kept, FAILED, "too full", "history drop", "--disk")
        self.assertEqual(names(cluster, disks=1), [f"v{number}" for number in range(turn)])
        self.assertRegex(cluster.command("events"), r"point \d+ \(scheduled\) is dropped")
        slow.send_signal(signal.SIGCONT)
        said = slow.communicate(timeout=180)[0]
        self.assertEqual(slow.returncode, OK, said)
        self.assertNotIn("starting over", said)
        self.assertNotIn(held, [point["number"] for point in cluster.moments()])

        for turn in range(10):
            fill(cluster, WRONG)
            rewound = cluster.try_command("rewind", "v0", "--yes")
            if rewound.returncode != OK:
                break
        self.assertExit(rewound, FAILED, "rewind refused", "the world is unchanged")
        self.assertEqual(cluster.execute("print(table[0])"), f"{WRONG}\n")
        wait_until(lambda: "store of node 1 is nearly full" in cluster.command("events"),
                   "the warning")
        self.assertEqual(cluster.status()["lost_restore_points"], 0)
        cluster.wait_ok()

        checkpoint(cluster)
        lost = wait_until(lambda: [point for point in cluster.moments() if point["disks"] == 0
                                   and point["kind"] != "scheduled"], "a loss")
        self.assertEqual({point["kind"] for point in lost}, {"rewind"})
        status = cluster.try_command("status")
        self.assertEqual(status.returncode, DEGRADED)
        self.assertIn(f"history drop {cluster.directory} {lost[0]['number']}", status.stdout)
        self.assertIn(f"restore point {lost[0]['number']} (rewind) is dropped from the disk",
                      cluster.command("events"))
        metrics = cluster.command("status", "-o", "prometheus")
        self.assertRegex(metrics, rf"eidolon_lost_restore_points\S* {len(lost)}\n")
        self.assertRegex(metrics, r"eidolon_node_free_bytes\S* \d+\n")
        for point in lost:
            cluster.command("history", "drop", point["number"])
        cluster.wait_ok()

    def test_larger_disk_gives_room_and_advice_after_a_rewind_keeps_the_programs_bound(self):
        cluster = self.cluster(1, system="small", size="256M", world_memory=128)
        cluster.command("history", "keep", "small")
        room, free = history(cluster)["bytes_max"], cluster.node(1)["free_bytes"]
        cluster.command("resize", "--disk", 4000)
        wait_until(lambda: history(cluster)["bytes_max"] > room + (3000 << 20), "more room")
        self.assertGreater(cluster.node(1)["free_bytes"], free + (3000 << 20))

        sizes = cluster.command("resize", "--size", "512M")
        rewound = cluster.try_command("rewind", "small", "--yes")
        self.assertExit(rewound, OK, "it has 256 MiB")
        advice = re.search(r"all of it again: \S+ resize \S+ (.*)", rewound.stderr)[1]
        self.assertEqual(cluster.command("resize", *advice.split()), sizes)
        self.assertEqual(cluster.status()["worlds"][0]["memory"], 512 << 20)
