"""An export, a cold reboot and `object upgrade` take no method half done."""

import json
import os
import pathlib
import re
import shutil

import compat
import earlier_releases
from lab import DEGRADED, FAILED, OK, ROOT, TestCase, wait_until
from sets import release

MANIFEST = "/usr/lib/eidolon/python/manifest"
RELEASE_0_17 = "8bf6391"
TANKS = """
import eidolon, time
eidolon.application()
class Tanks:
    def __init__(self): self.upper, self.lower, self.seconds = 100000, 0, 0.5
    def pump(self):
        self.upper -= 1
        time.sleep(self.seconds)
        self.lower += 1
        eidolon.call_at(0, self.pump)
    def report(self): return [self.upper + self.lower, len(eidolon.alarms(self))]
root.tanks = Tanks()
eidolon.call_at(0, root.tanks.pump)
"""


class Case(TestCase):
    def assert_whole(self, cluster):
        self.assertEqual(json.loads(cluster.command("call", "/tanks", "report")), [100000, 1])


@release
class Moves(Case):
    LONG = True

    def test_a_cold_reboot_waits_for_the_alarm_and_its_undo_point_runs_on(self):
        cluster = self.cluster(nodes=1, system="small")
        cluster.execute(TANKS)
        rebooted = cluster.try_command("world", "reboot", "--cold", timeout_s=600)
        self.assertExit(rebooted, OK)
        self.assert_whole(cluster)
        paused = re.findall(r"kept as restore point (\d+)", rebooted.stderr)[-1]
        cluster.command("rewind", paused, "--yes")
        self.assert_whole(cluster)

    def test_an_alarm_that_does_not_return_is_named_and_force_keeps_it_as_failed(self):
        cluster = self.cluster(nodes=1, system="small")
        cluster.execute(TANKS.replace("0.5", "1e6") + "root.other = [1]")
        cluster.command("shell", "--", "rm", MANIFEST)
        file, points = pathlib.Path(self.folder(), "tanks"), len(cluster.moments())
        for words in (("object", "export", "/tanks", file), ("object", "upgrade", "--yes"),
                      ("world", "reboot", "--cold")):
            self.assertExit(cluster.try_command(*words, timeout_s=600), FAILED,
                            "the alarm Tanks.pump", "--force")
        self.assertEqual((file.exists(), len(cluster.moments())), (False, points))
        self.assertEqual(cluster.command("call", "/other", "count", 1).strip(), "1")
        for words in ("export", "/tanks", file), ("upgrade", "--yes"):
            self.assertExit(cluster.try_command("object", *words, "--force", timeout_s=600), OK,
                            "half done", "the alarm Tanks.pump")
        cluster.command("object", "import", file, "/copy")

        status = cluster.try_command("status")
        self.assertExit(status, DEGRADED)
        self.assertIn("alarms have failed: 2, of which the last is Tanks.pump", status.stdout)
        self.assertRegex(cluster.try_command("status", "--passive", "-o", "prometheus").stdout,
                         r"eidolon_world_failed_alarms{.*} 2\n")
        cluster.execute("import eidolon\nroot.tanks.seconds = 0.5; root.tanks.upper += 1\n"
                        "eidolon.alarms(root.tanks, failed=True)[0].repeat()\n"
                        "eidolon.alarms(root.copy, failed=True)[0].cancel()")
        wait_until(lambda: cluster.try_command("status").returncode == OK, "the condition ends")
        self.assert_whole(cluster)


@release
@earlier_releases.needs(RELEASE_0_17)
class EarlierApplication(Case):
    LONG = True

    def test_it_keeps_its_objects_and_alarms_through_both_upgrades_and_is_then_deployed(self):
        def reserve(cluster, room):
            stay = {"guest": "ann", "room": room, "arrival": "2027-05-01"}
            return json.loads(cluster.command("call", "/hotel", "reserve", json.dumps(stay)))

        examples = pathlib.Path(ROOT, "objects", "examples")
        project = shutil.copytree(examples / "booking", os.path.join(self.folder(), "booking"))
        hotel = pathlib.Path(project, "hotel.py")
        hotel.write_text(hotel.read_text().replace('application("hotel")', "application()"))
        main = pathlib.Path(project, "main.py")
        main.write_text(main.read_text().replace("eidolon.listen(8080)", ""))
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=RELEASE_0_17)
        cluster.old.command("run", f"{project}/main.py")
        cluster.old.command("exec", TANKS + "root.hotel.hold_s = 86400.0")
        reserve(cluster.old, 1)
        cluster.command("upgrade", timeout_s=600)
        self.assertExit(cluster.try_command("object", "upgrade", "--yes", timeout_s=600), FAILED,
                        "--python 3.11")  # that release kept no source of Tanks
        cluster.command("object", "upgrade", "--yes", "--python", "3.11", timeout_s=600)
        self.assert_whole(cluster)
        shutil.copy(examples / "booking" / "hotel.py", project)
        shutil.copy(examples / "booking-2" / "rooms.py", project)
        self.assertExit(cluster.try_command("run", f"{project}/main.py", timeout_s=600), OK,
                        "Room: 10 converted")
        cluster.execute("import eidolon\nalarm, = eidolon.alarms(root.hotel)\n"
                        "assert alarm is root.hotel._alarms[1]")
        second = reserve(cluster, 2)
        self.assertEqual((second["number"], second["price"]), (2, "80.00 EUR"))
        self.assertExit(cluster.try_command("status"), OK)
