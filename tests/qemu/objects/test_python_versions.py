"""Which Python a world gets, how it gets fixes, and how its objects reach the next version."""

import json
import pathlib
import subprocess
import tarfile

import compat
import earlier_releases
import lab
import test_booking
from lab import FAILED, OK, ROOT, wait_until
from sets import release, slow
from test_object_transfer import BAD, LOOP, MANIFEST, assert_current, shell

RELEASE_0_17 = earlier_releases.commits()["0.17.0"]
MINOR = "__import__('sys').version_info.minor"
TYPED = """
class Typed:
    def __init__(self): self.add = lambda number: number + 1
root.typed = Typed()
"""
ALARMS = "sorted(one.when for one in __import__('eidolon').alarms(root.hotel))"


def value(cluster, expression):
    return json.loads(cluster.execute(f"print(__import__('json').dumps({expression}))"))


def versions(cluster):
    """Of the sessions, of a new process, and by `status`."""
    return [value(cluster, MINOR), int(shell(cluster, f'python3 -c "print({MINOR})"')),
            cluster.world()["python_minor"]]


class Choice(lab.TestCase):
    def chosen(self, files, *options):
        top = pathlib.Path(self.folder())
        for name, text in {"usr/bin/tool": "", **files}.items():
            (top / "root" / name).parent.mkdir(parents=True, exist_ok=True)
            (top / "root" / name).write_text(text)
        environment = {**lab.UNBORN, "EIDOLON_TEST_PYTHON": ""}
        self.assertExit(lab.eidolon("create", top / "c", "--nodes", 1, "--system", top / "root",
                                    *options, environment=environment), OK)
        with tarfile.open(top / "c/system.tar") as system:
            return [name.rpartition("/")[2] for name in system.getnames() if name.endswith(".zip")]

    def test_a_system_gets_the_python_that_its_packages_are_for(self):
        bookworm = {"etc/debian_version": "12.11\n"}
        for files, library in (({}, "python313.zip"), (bookworm, "python311.zip"),
                               ({"etc/debian_version": "13.1\n"}, "python313.zip"),
                               ({**bookworm, "usr/local/bin/python3.13": "x"}, "python313.zip")):
            self.assertEqual(self.chosen(files), [library], files)

    def test_the_option_overrides_that(self):
        self.assertEqual(self.chosen({}, "--python", "3.11"), ["python311.zip"])
        self.assertEqual(self.chosen({"etc/debian_version": "12.0"}, "--python", "3.13"),
                         ["python313.zip"])


@slow
class Move(lab.TestCase):
    def test_a_debian_12_keeps_its_version_until_it_is_13_and_never_goes_back(self):
        cluster = self.cluster(nodes=1, system="small", python="3.11")
        cluster.execute(TYPED)
        self.assertIn("already has Python 3.11",
                      cluster.command("object", "upgrade", "--python", "3.11"))
        shell(cluster, "echo 12.11 >/etc/debian_version")
        self.assertIn("already has Python 3.11", cluster.command("object", "upgrade"))
        shell(cluster, "echo 13.1 >/etc/debian_version; echo mine >/usr/lib/eidolon/python/lib/own")
        self.assertEqual(versions(cluster), [11] * 3)
        cluster.command("object", "upgrade", "--yes", timeout_s=600)
        self.assertEqual((versions(cluster), value(cluster, "root.typed.add(1)")), ([13] * 3, 2))
        self.assertEqual(shell(cluster, "cd /usr/lib/eidolon; cat python/lib/own; "
                                        "find . -name '*3.11*' -o -name '*311*'"), "mine\n")
        assert_current(self, cluster)
        self.assertExit(cluster.try_command("object", "upgrade", "--python", "3.11"), FAILED,
                        "cannot move to an older one")

    @release
    def test_an_object_that_would_be_lost_stops_the_move(self):
        cluster = self.cluster(nodes=1, system="small", python="3.11")
        cluster.execute(BAD)
        points = len(cluster.moments())
        refused = cluster.try_command("object", "upgrade", "--yes", timeout_s=600)
        self.assertExit(refused, FAILED, "nothing was changed", "--python 3.11")
        self.assertIn("root.bad", refused.stdout)
        self.assertEqual((versions(cluster), len(cluster.moments())), ([11] * 3, points))
        self.assertEqual(value(cluster, "type(root.bad).__name__"), "Bad")

    @release
    def test_what_only_the_new_version_can_tell_stops_the_move(self):
        cluster = self.cluster(nodes=1, system="small", python="3.11", world_memory=192)
        cluster.execute("def parse():\n import cgi\nroot.parse = parse")
        cluster.execute(LOOP, session="loop")
        refused = cluster.try_command("object", "upgrade", "--dry-run", timeout_s=600)
        self.assertExit(refused, FAILED, "nothing was changed")
        self.assertRegex(refused.stdout, "(?s)session loop will end.*no module cgi")
        self.assertEqual(versions(cluster), [11] * 3)

    @release
    def test_fixes_need_room_and_no_other_event_changes_the_version(self):
        cluster = self.cluster(nodes=1, system="small", python="3.11")
        cluster.execute(TYPED)
        filler = (cluster.world()["memory_free"] >> 20) - 18
        shell(cluster, f"sed -i /libssl/d {MANIFEST}; head -c {filler << 20} /dev/urandom >/filler")
        self.assertExit(cluster.try_command("upgrade"), OK, "no room")
        self.assertTrue(cluster.world()["python_lacks_fixes"])
        shell(cluster, "rm /filler")
        self.assertIn("new Python processes have", cluster.command("upgrade"))
        self.assertIn("object upgrade", cluster.command("status"))
        cluster.command("world", "reboot", "--cold", timeout_s=600)
        self.assertEqual((versions(cluster), value(cluster, "root.typed.add(1)")), ([11] * 3, 2))
        self.assertFalse(cluster.world()["python_lacks_fixes"])


@release
@earlier_releases.needs(RELEASE_0_17)
class Released(test_booking.Case):
    def test_a_booking_service_with_alarms_and_a_control_loop_reaches_3_13(self):
        def reserve(room):
            stay = json.dumps({**test_booking.STAY, "room": room})
            return json.loads(cluster.command("call", "/hotel", "reserve", stay))["number"]

        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small",
                                          release=RELEASE_0_17)
        top = self.folder()
        subprocess.run(["tar", "-xC", top], check=True, input=subprocess.check_output(
            ["git", "-C", ROOT, "archive", RELEASE_0_17, "objects/examples/booking"]))
        cluster.old.command("run", f"{top}/objects/examples/booking/main.py")
        cluster.old.execute(LOOP, session="loop")
        cluster.command("upgrade", timeout_s=600)
        self.assertEqual(([reserve(1), reserve(2)], versions(cluster)), ([1, 2], [11] * 3))
        cluster.execute("root.valve['open'] = False", session="loop")
        wait_until(lambda: value(cluster, "root.valve['open']"), "the loop still scans")
        self.assertIn("object upgrade", cluster.command("status"))
        alarms = value(cluster, ALARMS)
        self.assertEqual(len(alarms), 2)
        cluster.command("object", "upgrade", "--yes", timeout_s=600)
        self.assertEqual((versions(cluster), value(cluster, ALARMS)), ([13] * 3, alarms))
        self.assertEqual((reserve(3), value(cluster, "root.valve")), (3, {"open": True}))
        self.assertEqual(json.loads(cluster.command("call", "/hotel", "confirm", 1))["number"], 1)
        cluster.execute(LOOP, session="loop")
        wait_until(lambda: value(cluster, "root.valve['open']"), "the loop scans again")
        assert_current(self, cluster)
