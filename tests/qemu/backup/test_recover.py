"""`eidolon recover`: most disks of a cluster are lost for good, and the world goes on from what is
left. test_recover_hosts.py has the same on hosts of their own."""

import json
import os
import shutil
import struct

import large_files
import programs
from lab import DEGRADED, EIDOLON, FAILED, NO_QUORUM, OK, TestCase, wait_until
from processes import Process, wait_for
from scenario import CATCH_UP_S
from sets import release, slow

SMALL = {"world_memory": 32, "memory": 192, "disk": 128}
BATCH_MAGIC = b"EIDNBLOG"


@slow
class Recover(TestCase):
    def setUp(self):
        self.lost = self.cluster(nodes=3, **SMALL)
        self.lost.wait_ok()
        self.lost.execute(programs.TICKER + "root.kept = list(range(1000))")
        self.ticks = int(self.lost.execute("print(ticks)"))

    def lose(self, *nodes):
        """Their disks, with a kill of all nodes."""
        self.lost.kill_all()
        for node in nodes:
            self.lost.lose_disk(node)

    def recover(self, code, *words, options=("--yes",)):
        result = self.lost.try_command("recover", *options)
        self.assertExit(result, code, *words)
        return result

    def assert_world_goes_on(self):
        source = "import eidolon; print(root.kept == list(range(1000)), eidolon.restored() is None)"
        self.assertEqual(self.lost.execute(source).strip(), "True False")
        ticks = int(self.lost.execute("print(ticks)"))
        self.assertGreaterEqual(ticks, self.ticks)
        wait_until(lambda: int(self.lost.execute("print(ticks)")) > ticks, "its thread counts on")

    def keys(self):
        with open(os.path.join(self.lost.directory, "ssh", "known_hosts")) as file:
            return file.read()

    def test_world_goes_on_from_the_one_disk_that_is_left(self):
        keys, address = self.keys(), self.lost.attach_address()
        self.recover(FAILED, "needs no recovery", "leads a majority")
        large_files.keep(self.lost, "precious")
        self.write_through(3, "root.later = 1")
        self.lose(1)
        self.recover(FAILED, "nodes 2, 3", "start")
        self.lost.lose_disk(2)
        for node in (1, 2, 3):
            self.lost.start_node(node)
        wait_until(
            lambda: [node["role"] for node in self.lost.status()["nodes"]].count("joining") == 2,
            "blank disks ask to join",
        )
        status = self.lost.try_command("status")
        self.assertEqual(status.returncode, NO_QUORUM)
        self.assertIn(f"recover {self.lost.directory}", status.stdout)
        self.assertNotIn("by itself", status.stdout)

        self.recover(FAILED, "node 2 is lost", "ago", "--yes", options=())  # nobody answers
        self.recover(FAILED, "to be deleted", "(precious)", "--at",
                     options=("--drop-restore-points",))
        self.assertNotIn(None, [node["pid"] for node in self.lost.status()["nodes"]])

        self.recover(OK, "node 3 is the source")
        self.assert_world_goes_on()
        self.assertEqual((self.keys(), self.lost.attach_address()), (keys, address))
        self.lost.wait_ok()
        for _ in range(2):  # all have all of it, and votes
            host = self.lost.wait_host()
            self.lost.kill(host)
            self.lost.wait_host(other_than=host)
            self.assert_world_goes_on()
            self.lost.start_node(host)
            self.lost.wait_ok()

    @release
    def test_named_source_wins_against_a_working_majority(self):
        self.write_through(3, "root.side = 'chosen'")
        self.lost.kill(3)
        self.lost.execute("root.side = 'other'")
        self.recover(FAILED, "node 1 loses its disk", "--yes", options=("--from", 3))
        self.assertEqual(self.lost.execute("print(root.side)").strip(), "other")
        self.recover(OK, "node 3 is the source", options=("--from", 3, "--yes"))
        self.assertEqual(self.lost.execute("print(root.side)").strip(), "chosen")
        self.lost.wait_ok()

    def points(self):
        history = json.loads(self.lost.command("history", "-o", "json"))
        return {point["name"]: point for point in history["moments"] if point["name"]}

    def test_restore_points_stay_and_share_their_pages(self):
        for name in "first", "second":
            self.lost.execute(f"root.name = {name!r}")
            large_files.keep(self.lost, name)
        self.lost.execute("del root.name")
        self.lose(1, 2)
        self.recover(OK, "restore points on the new disk")
        disk = os.stat(os.path.join(self.lost.directory, "node3", "disk.img"))
        self.lost.wait_ok()
        used = self.lost.status()["worlds"][0]["memory_used"]
        self.assertLess(disk.st_blocks * 512, 2 * used)
        wait_until(lambda: [point["disks"] for point in self.points().values()] == [3, 3],
                   "the other nodes have them too", CATCH_UP_S)
        self.lost.command("scrub")
        for name in "first", "second":
            self.lost.command("rewind", name, "--yes")
            self.assertEqual(self.lost.execute("print(root.name)").strip(), name)

        self.lose(1, 2)
        self.recover(OK, options=("--yes", "--drop-restore-points"))
        self.assertEqual(self.points(), {})

    @release
    def test_nodes_from_before_two_recoveries_are_suspended(self):
        self.lost.stop()
        directory, saved = self.lost.directory, self.folder()
        for name in "boot.conf", "disk.img":
            shutil.copy(f"{directory}/node1/{name}", saved)
        for lost in (2, 3), (1, 3):  # the second survivor has only heard of the first recovery
            self.lose(*lost)
            self.recover(OK)
            self.lost.wait_ok()
        self.lost.kill(1)
        shutil.copytree(saved, f"{directory}/node1", dirs_exist_ok=True)
        self.lost.try_command("node", "start", 1)
        wait_until(lambda: "node 1: it is suspended" in self.lost.try_command("status").stdout,
                   "status names it")
        self.assertIn(f"node replace {directory} 1", self.lost.try_command("status").stdout)
        self.lost.command("node", "replace", 1)
        self.lost.wait_ok()
        self.assert_world_goes_on()

    def kill_when(self, condition, what):
        """Kill the command as soon as `condition` is true."""
        with Process([EIDOLON, "recover", self.lost.directory, "--yes"]) as command:
            wait_for(command, condition, what, pause_s=0)

    def test_killed_amid_it_the_command_is_said_again_and_nothing_is_lost(self):
        large_files.keep(self.lost, "precious")
        self.lose(1, 3)
        disk = os.path.join(self.lost.directory, "node2", "disk.img")
        former = os.stat(disk).st_ino
        for name in ("renewal-next", "renewal-next/node2/disk.img"):
            path = os.path.join(self.lost.directory, name)
            self.kill_when(lambda: os.path.exists(path), path)
        self.assertEqual(os.stat(disk).st_ino, former)
        self.kill_when(lambda: os.stat(disk).st_ino != former, "the new disk takes its place")
        result = self.lost.try_command("recover", "--yes")
        if result.returncode != OK:  # the kill came late: its nodes had begun
            self.assertExit(result, FAILED, "needs no recovery")
        self.assert_world_goes_on()
        self.assertEqual([n for n in os.listdir(self.lost.directory) if "renewal-" in n], [])
        self.assertGreater(self.points()["precious"]["disks"], 0)
        self.lost.wait_ok()

    def give_newer_disk(self, node):
        """Let both superblocks have a later version, and a checksum that is made otherwise."""
        with open(os.path.join(self.lost.directory, f"node{node}", "disk.img"), "r+b") as disk:
            for place in (0, 4096):
                disk.seek(place)
                block = bytearray(disk.read(4096))
                block[8] = 9
                block[struct.unpack_from("<I", block, 12)[0] - 1] ^= 1
                disk.seek(place)
                disk.write(block)

    def damage_log(self, node):
        """Flip a bit in each batch but the newest, which shows that they are no torn tail."""
        with open(os.path.join(self.lost.directory, f"node{node}", "disk.img"), "r+b") as disk:
            batches = [at for at in range(256 * 4096, (256 + 4096) * 4096, 4096)
                       if os.pread(disk.fileno(), len(BATCH_MAGIC), at) == BATCH_MAGIC]
            for at in batches[:-1]:
                os.pwrite(disk.fileno(), bytes([BATCH_MAGIC[0] ^ 1]), at)

    def write_through(self, node, source):
        """Returns when the node has it, too: a majority may commit it without that one."""
        self.lost.execute(source)
        epoch = self.lost.node(self.lost.wait_host())["worlds"][0]["epoch"]
        wait_until(lambda: self.lost.node(node)["worlds"][0]["epoch"] >= epoch, "it has caught up")

    @release
    def test_log_is_damaged_and_the_last_checkpoint_counts(self):
        epoch = self.lost.node(2)["worlds"][0]["epoch"]
        keep = ("node", "manage", 2, f"keep-checkpoint {epoch}")
        wait_until(lambda: "kept 1" in self.lost.command(*keep), "node 2 has a checkpoint")
        for value in range(2):
            self.write_through(2, f"root.later = {value}")
        self.lose(1)
        self.give_newer_disk(3)
        self.recover(FAILED, "node 3", "is not lost", "another release")
        self.lost.lose_disk(3)
        self.damage_log(2)
        self.recover(DEGRADED, "its last checkpoint counts")
        self.assert_world_goes_on()
        self.lost.wait_ok()


@release
class LeaderLeftAlone(TestCase):
    def test_recover_waits_until_the_survivor_has_noticed(self):
        lost = self.cluster(nodes=3, system="small", heartbeat=100, election_timeout=3000)
        lost.wait_ok()
        survivor = lost.wait_host()
        for node in {1, 2, 3} - {survivor}:
            lost.kill(node)
            lost.lose_disk(node)
        self.assertExit(lost.try_command("recover", "--yes"), OK, f"node {survivor} is the source")
        lost.wait_ok()


@release
class TwoOfFive(TestCase):
    def test_the_one_that_knows_most_goes_on(self):
        cluster = self.cluster(nodes=5, **SMALL)
        cluster.wait_ok()
        cluster.kill(5)
        cluster.execute("root.kept = 42")
        cluster.kill_all()
        for node in (1, 2, 3):
            cluster.lose_disk(node)
        result = cluster.try_command("recover", "--yes")
        self.assertExit(result, OK, "node 5 has its disk, but is behind", "node 4 is the source")
        self.assertEqual(cluster.execute("print(root.kept)").strip(), "42")
        for count in range(2, 6):  # one after another gets all of the world
            wait_until(lambda count=count: sum(
                one["state"] == "up" for one in cluster.status()["nodes"]) >= count,
                "one more node votes", CATCH_UP_S)
        cluster.wait_ok()
