"""No history draws the random numbers of another: not after a rewind, in a clone, or in a copy."""

import os
import pathlib
import subprocess

import lab
from lab import DEGRADED, FAILED, OK, eidolon, wait_until
from plant import Device
from sets import slow

DRAW = "import random, ssl; print(ssl.RAND_bytes(16).hex(), random.getrandbits(64))"
# Draws without a pause, until its generator leaves the sequence that it had.
RACER = """
import copy, random, threading, time
def race(twin=copy.copy(random._inst)):
    global repeated_at
    while (now := time.time()) and random.random() == twin.random():
        repeated_at = now
racer = threading.Thread(target=race)
racer.start()
"""
UNITS = """
mkdir -p /etc/systemd/system; cd /etc/systemd/system
printf '[Service]\\nExecStart=sleep 100000\\n' >plain.service
printf '[Service]\\nExecStartPre=sh /check\\nExecStart=sh -c "python3 /tls.py; :"\\n' >tls.service
echo 'import ssl, time; open("/loaded", "w"); time.sleep(100000)' >/tls.py
: >/check
systemctl start plain tls
"""
CONNECT = "python3 -c 'import socket; socket.create_connection((\"10.77.0.2\", {}), 9)'"
NAMED = "-- systemctl restart tls.service\n"


def pids(cluster):
    return [cluster.command("shell", "--", "systemctl", "show", "-P", "MainPID", name)
            for name in ("tls", "plain")]


class Histories(lab.TestCase):
    def assert_differ(self, first, second):
        self.assertFalse(set(first.split()) & set(second.split()))

    def place(self):
        copy = lab.Cluster(os.path.join(self.folder(), "copy"))
        self.addCleanup(self.remove_cluster, copy)
        return copy


@slow
class Python(Histories):
    def test_rewind_reseeds_even_the_thread_that_was_running(self):
        cluster = self.cluster(nodes=1)
        cluster.execute(DRAW, "other")
        cluster.execute(RACER)
        cluster.command("history", "keep", "before")
        first, later = cluster.execute(DRAW, "other"), cluster.execute("print(time.time())")
        cluster.command("rewind", "before", "--yes")
        self.assertEqual(cluster.execute(f"racer.join(); print(repeated_at < {later})"), "True\n")
        self.assert_differ(first, cluster.execute(DRAW, "other"))

    def test_copy_of_the_directory_begins_one_history_and_a_move_none(self):
        restored = "import eidolon; print(eidolon.restored())"
        cluster, copy, moved = self.cluster(nodes=1), self.place(), self.place()
        cluster.execute(DRAW)
        cluster.stop()
        subprocess.run(["cp", "-a", cluster.directory, copy.directory], check=True)
        os.rename(cluster.directory, moved.directory)
        moved.start()
        self.assertEqual(moved.execute(restored), "None\n")
        first = moved.execute(DRAW)
        moved.stop()
        self.assertExit(copy.try_command("start"), OK, "is a copy")
        self.assert_differ(first, copy.execute(DRAW))
        began = copy.execute(restored)
        self.assertNotEqual(began, "None\n")
        copy.stop()
        copy.start()
        self.assertEqual(copy.execute(restored), began)

    def test_all_nodes_of_a_copy_get_the_same_history_before_the_first_one_starts(self):
        def histories(cluster):  # include/disk/boot_network.h
            return {file.read_bytes().partition(b"EIDNNET\0")[2][24:32]
                    for file in pathlib.Path(cluster.directory).glob("node?/boot.conf")}

        cluster, copy = self.cluster(start=False), self.place()
        cluster.start_node(1)
        cluster.stop()
        subprocess.run(["cp", "-a", cluster.directory, copy.directory], check=True)
        cluster.command("destroy")  # as on another machine
        before = histories(copy)
        copy.start_node(2)
        self.assertEqual(len(histories(copy)), 1)
        self.assertNotEqual(histories(copy), before)


class WithServices(Histories):
    def setUp(self):
        self.original = self.cluster(nodes=1, system="small")
        self.original.command("shell", "--", "sh", "-ec", UNITS)
        wait_until(lambda: self.original.try_command("shell", "--", "test", "-e", "/loaded")
                   .returncode == OK, "the service has loaded OpenSSL")
        self.original.command("history", "keep", "now")
        self.before = pids(self.original)


@slow
class Services(lab.Shared, WithServices):
    def clone(self, *options):
        clone = self.place()
        self.original.command("restore", clone.directory, "--at", "now", *options)
        return clone

    def go_online(self, clone):
        return eidolon("network", "set", clone.directory, "--online")

    def assert_restarted(self, clone):
        self.assertEqual([now == before for now, before in zip(pids(clone), self.before)],
                         [False, True])
        self.assertEqual(clone.world()["network"], "online")

    def test_rewind_names_them_and_restarts_nothing(self):
        self.assertExit(self.original.try_command("rewind", "now", "--yes"), OK, NAMED)
        self.assertEqual(pids(self.original), self.before)

    def test_first_start_after_restore_names_them_and_restarts_nothing(self):
        place, heir = self.folder(), self.place()
        with open(f"{place}/secret", "w") as file:
            file.write("four words of mine\n")
        self.original.command("backup", f"{place}/backup", "--passphrase-file", file.name)
        self.assertExit(eidolon("restore", f"{place}/backup", heir.directory,
                                "--passphrase-file", file.name), OK)
        self.assertExit(heir.try_command("start"), OK, NAMED)
        self.assertEqual(pids(heir), self.before)
        self.assertNotIn(NAMED, heir.try_command("start").stderr)

    def test_clone_restarts_them_once_when_it_goes_online(self):
        clone = self.clone()
        clone.start()
        self.assertEqual(pids(clone), self.before)
        self.assertExit(self.go_online(clone), OK, "restarting tls.service")
        self.assert_restarted(clone)
        self.assertNotIn("restarting", self.go_online(clone).stderr)

    def test_clone_that_is_told_before_it_runs_stays_offline_until_they_have_restarted(self):
        told_later = self.clone()
        self.assertExit(self.go_online(told_later), OK)
        for clone in told_later, self.clone("--online"):
            clone.start_node(1)
            clone.wait_host()
            self.assertEqual(clone.world()["network"], "offline")
            self.assertExit(clone.try_command("start"), OK, "restarting tls.service")
            self.assert_restarted(clone)

    def test_one_that_needs_the_network_is_stopped_and_starts_online(self):
        device, clone = Device("127.0.0.1"), self.clone()
        self.addCleanup(device.close)
        clone.start()
        port = device.tcp.getsockname()[1]
        clone.command("shell", "--", "sh", "-c", "cat >/check", stdin=CONNECT.format(port))
        self.assertExit(self.go_online(clone), OK, "stopped until the clone is online")
        self.assert_restarted(clone)
        clone.command("shell", "--", "systemctl", "is-active", "tls")

    def test_one_that_never_starts_again_is_reported(self):
        clone = self.clone()
        clone.start()
        clone.command("shell", "--", "sh", "-c", "echo false >/check")
        self.assertExit(self.go_online(clone), DEGRADED, "tls.service does not start")

    def test_clone_stays_offline_if_one_cannot_be_ended(self):
        clone = self.clone()
        clone.start()
        clone.command("shell", "--", "rm", "/usr/bin/systemctl")
        self.assertExit(self.go_online(clone), FAILED, "stays offline: tls.service")
        self.assertEqual(clone.world()["network"], "offline")
