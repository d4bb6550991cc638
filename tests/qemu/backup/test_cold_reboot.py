"""`world reboot --cold`, and `get` from a world that has crashed or hangs."""

import inspect
import os
import re
import subprocess
import threading
from pathlib import Path

import compat
import tree_census
from lab import DEGRADED, EIDOLON, FAILED, OK, ROOT, TestCase, wait_until
from programs import CORRUPT
from sets import on_qemu, release, slow
from vault import VaultCase

PLANTED_KERNEL = os.path.join(ROOT, "build", "tests", "linux_planted_kernel.elf")
SERVICE = """mkdir -p /etc/systemd/system; cat >/etc/systemd/system/diary.service <<END
[Service]
ExecStartPre=/bin/sh -c 'echo start >>/root/diary'
ExecStart=/bin/sleep 99999
ExecStopPost=/bin/sh -c 'echo stop >>/root/diary'
[Install]
WantedBy=multi-user.target
END
systemctl enable --now diary"""
# Wild writes, with the offsets of cluster-sim/command/disks/stored_layout.h.
SCRIBBLE = """import ctypes
word = ctypes.c_uint64.from_address
def entry(directory, name):
    at = word(directory + 144).value
    while ctypes.string_at(at + 69) != name:
        at = word(at).value
    return at
data = word(entry(0x104032a0, b"data") + 48).value
kept, torn, gone = (entry(data, name) for name in (b"kept", b"torn", b"gone"))
word(kept).value = kept
word(word(word(torn + 48).value + 64).value).value = 12345
word(gone + 48).value = 8
"""
LEDGER = """import os, socket, threading
def serve(server):
    for line in (client := server.accept()[0]).makefile("rb"):
        with open("/root/next", "wb") as file:
            file.write(line)
        os.rename("/root/next", "/root/ledger")
        client.sendall(line)
threading.Thread(target=serve, args=[socket.create_server(("", 8000))]).start()
"""
CONTROL_LOOP = """import control
root.recipe["flour"] = 2
root.batch = [7]
@control.task(500)
def scan(t):
    pass
"""


def shell(cluster, script):
    return cluster.command("shell", "--", "sh", "-ec", script)


def state_of(cluster):
    return cluster.status()["worlds"][0]["state"]


def crash(cluster, before=""):
    cluster.command("world", "isolation", "off")
    cluster.try_command("exec", before + CORRUPT)
    wait_until(lambda: state_of(cluster) == "stopped", "the world stops")


def reboot(cluster, *options):
    return cluster.try_command("world", "reboot", "--cold", *options, timeout_s=600)


def undo_point(result):
    return re.search(r"to take that back: .* (\d+)\n", result.stdout)[1]


@slow
class OneNode(TestCase):
    def census(self, cluster, verb):
        source = inspect.getsource(tree_census)
        return cluster.command("shell", "--", "python3", "-c", source, verb).splitlines()

    def files_bytes(self, cluster):
        return cluster.world()["memory_files"]

    def test_running_world_keeps_files_services_and_objects(self):
        cluster = self.cluster(nodes=1, system="small", world_memory=192)
        shell(cluster, SERVICE)
        shell(cluster, "echo mine >/etc/hostname; ln -sf /nowhere /etc/resolv.conf; "
                       "mv /tmp /var/temp; ln -s var/temp /tmp; touch /run/stale /dev/shm/x")
        cluster.execute("rate = 3; root.price = lambda: 2 * rate; root.recipe = {}", session="shop")
        before, bytes_before = self.census(cluster, "make"), self.files_bytes(cluster)
        cluster.execute(CONTROL_LOOP, session="plant")

        result = reboot(cluster)
        self.assertExit(result, OK, "mounted on /dev/shm")
        self.assertEqual(sorted(self.census(cluster, "list")), sorted(before))
        self.assertLess(self.files_bytes(cluster), bytes_before + (1 << 20), "clones share pages")
        self.assertEqual(shell(cluster, "cd /srv/all; truncate -s 16384 cut-clone; "
                                        "tail -c 4000 cut-clone | tr -d '\\0' | wc -c"), "0\n")
        self.assertEqual(shell(cluster, "test ! -e /run/stale; hostname; cat /root/diary"),
                         "mine\nstart\nstop\nstart\n")
        self.assertEqual(cluster.execute("rate += 1; print(root.price(), root.recipe, root.batch)",
                                         session="shop"), "8 {'flour': 2} [7]\n")
        self.assertEqual([point for point in cluster.moments() if point["name"]], [])
        self.assertIn("cold reboot", cluster.command("history"))

        cluster.command("rewind", undo_point(result), "--yes")
        self.assertEqual(shell(cluster, "pidof sleep >/dev/null; cat /root/diary"), "start\n")

    def test_crashed_world_gives_what_is_intact_and_names_the_rest(self):
        cluster, here = self.cluster(nodes=1, system="small"), self.folder()
        shell(cluster, "mkdir /data; cd /data; echo paid >kept; yes | head -c 8192 >torn; "
                       "touch gone; ln -s ../dev/shm/x link; echo shared >link")
        crash(cluster, SCRIBBLE)
        self.assertIn("--cold", cluster.try_command("status").stdout)
        self.assertExit(cluster.try_command("world", "reboot", "--force"), DEGRADED, "--cold")
        self.assertEqual(cluster.command("get", "/data/kept", "-"), "paid\n")
        self.assertExit(cluster.try_command("get", "/data/none", "-"), FAILED, "no such")
        self.assertExit(cluster.try_command("get", "/proc/meminfo", "-"), FAILED, "running world")
        self.assertExit(cluster.try_command("get", "/data/torn", "-"), DEGRADED, "damaged file")
        self.assertExit(cluster.try_command("get", "/data", here), FAILED, "/data/gone")
        torn = "\0" * 4096 + "y\n" * 2048
        self.assertEqual({path.name: path.read_text() for path in Path(here, "data").iterdir()},
                         {"kept": "paid\n", "torn": torn, "link": "shared\n"})
        cluster.command("resize", "--disk", 600)

        result = reboot(cluster)
        self.assertExit(result, DEGRADED, "damaged file: /data/torn\n", "lost: /data/gone\n",
                        "damaged or lost: 2;", "objects are not carried over")
        cluster.wait_ok()
        cluster.command("get", "/dev/shm/x", "--at", undo_point(result), "--to", "/dev/shm/x")
        self.assertEqual(shell(cluster, "cat /data/*"), "paid\nshared\n" + torn)
        cluster.command("rewind", undo_point(result), "--yes")
        self.assertEqual(state_of(cluster), "stopped")

    @on_qemu
    def test_hanging_world_gives_its_files(self):
        cluster = self.cluster(nodes=1, environment={"EIDOLON_KERNEL": PLANTED_KERNEL})
        shell(cluster, "echo paid >/order; touch /f")
        cluster.try_command("exec", "--timeout", 1, "import os; os.rename('/f', '/unwatched')")
        wait_until(lambda: cluster.status()["worlds"][0]["hangs"], "the world hangs")
        self.assertIn("--cold", cluster.try_command("status").stdout)
        self.assertEqual(cluster.command("get", "/order", "-"), "paid\n")
        self.assertExit(reboot(cluster), OK, "objects are not carried over")
        self.assertEqual(shell(cluster, "cat /order"), "paid\n")

    def test_world_continues_if_no_restore_point_can_be_kept(self):
        cluster = self.cluster(nodes=1)
        shell(cluster, SERVICE)
        for number in range(24):
            cluster.command("history", "keep", f"name{number}")
        self.assertExit(reboot(cluster, "--force"), FAILED, "drop one", "old world is unchanged")
        self.assertEqual(shell(cluster, "pidof sleep >/dev/null; cat /root/diary"), "start\n")

    def test_full_world_is_reported_and_its_cold_reboot_is_refused(self):
        cluster = self.cluster(nodes=1, system="small", disk=385)
        cluster.execute("pass")  # the interpreter takes memory, too

        def metric(name, label):
            def find():
                text = cluster.command("status", "-o", "prometheus")
                return re.search(rf'{name}{{.*="{label}"}} (\d+)', text)
            return int(wait_until(find, f"the metric {name}")[1])
        pages = metric("eidolon_world_table_used", "file_pages")
        self.assertFalse(metric("eidolon_condition", "world-full"))
        size = cluster.world()["memory_free"] - (14 << 20)
        fill = f"with open('/full', 'wb') as f: f.writelines([b'x' * 4096] * {size // 4096})"
        cluster.execute(fill)
        self.assertGreaterEqual(metric("eidolon_world_table_used", "file_pages"),
                                pages + size // 4096)
        wait_until(lambda: metric("eidolon_condition", "world-full"), "the condition")
        self.assertIn("warnings:\n  the world is nearly full", cluster.command("status"))
        wait_until(lambda: "the world is nearly full" in cluster.command("events"), "the event")
        for number in range(24):  # restore points fill the disk
            droppable = sum(point["bytes"] or 0 for point in cluster.moments()[:1]
                            if point["kind"] == "scheduled")
            if cluster.node(1)["free_bytes"] + droppable < self.files_bytes(cluster) + (32 << 20):
                break
            cluster.execute(fill.replace("b'x'", f"bytes([{number + 1}])"))
            cluster.command("history", "keep", f"name{number}")
        self.assertExit(reboot(cluster), FAILED, "for a second copy of the files", "--disk")
        self.assertEqual(int(shell(cluster, "stat -c %s /full; rm /full")), size)
        wait_until(lambda: not metric("eidolon_condition", "world-full"), "the condition ends")


@slow
class Interrupted(VaultCase):
    def kill_at(self, cluster, words):
        command = [EIDOLON, "world", "reboot", cluster.directory, "--cold", "--force"]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
            said = ""
            while words not in said and (line := process.stderr.readline()):
                said += line
            process.kill()
        self.assertIn(words, said)

    def assert_old_world_is_saved(self, cluster):
        """Returns its restore point."""
        result = self.backup(cluster.directory, "vault", "--incremental")
        self.assertExit(result, DEGRADED, "cold reboot is unfinished", "lacks whatever was written")
        return re.search(r"saving restore point (\d+)", result.stderr)[1]

    def assert_unfinished(self, cluster):
        status = cluster.status()
        self.assertEqual(status["state"], "degraded")
        self.assertIn("cold-reboot", [each["kind"] for each in status["conditions"]])
        return self.assert_old_world_is_saved(cluster)

    @release
    def test_status_and_backup_know_where_files_and_objects_are(self):
        cluster = self.cluster(nodes=1, system="small")
        cluster.execute("root.things = [1, 2]")
        self.kill_at(cluster, "into a fresh Linux layer")
        point = self.assert_unfinished(cluster)
        self.assertEqual(self.restored("vault").execute("print(root.things)"), "[1, 2]\n")
        given_up = cluster.try_command("rewind", point, "--yes")
        self.assertExit(given_up, OK)
        cluster.wait_ok()
        self.add(cluster)
        cluster.command("rewind", given_up.stdout.split()[-1], "--yes")  # to the empty world
        self.assertEqual(self.assert_unfinished(cluster), point)
        self.assertIn(f"history drop {cluster.directory} {point}", given_up.stderr)

        self.kill_at(cluster, "reading restore point")
        self.assert_unfinished(cluster)
        cluster.kill_all()
        self.assert_old_world_is_saved(cluster)
        cluster.start()
        self.assertExit(reboot(cluster), OK)
        self.add(cluster)
        cluster.wait_ok()

    @release
    def test_recover_keeps_the_restore_point_that_has_the_files(self):
        cluster = self.cluster(nodes=3, system="small")
        cluster.command("shell", "--", "sh", "-c", "echo precious >/ledger")
        self.kill_at(cluster, "into a fresh Linux layer")
        point = self.assert_unfinished(cluster)
        survivor = cluster.wait_host()
        cluster.kill_all()
        for node in {1, 2, 3} - {survivor}:
            cluster.lose_disk(node)
        cluster.start_node(survivor)
        drop = "recover", "--drop-restore-points"
        self.assertExit(cluster.try_command(*drop, "--yes"), FAILED,
                        "cold reboot is unfinished", f"--at {point}")
        self.assertExit(cluster.try_command(*drop, "--force"), FAILED,
                        f"lacks data of restore point {point}", "pass --yes")
        self.assertExit(cluster.try_command("recover", "--yes"), DEGRADED,
                        f"lacks data of restore point {point}")
        wait_until(lambda: all(node["state"] == "up" for node in cluster.status()["nodes"]),
                   "all nodes vote")
        self.assertExit(reboot(cluster), OK)
        self.assertEqual(cluster.command("shell", "--", "cat", "/ledger"), "precious\n")

    def test_no_acknowledged_write_is_lost_through_interruptions(self):
        cluster, acknowledged = self.cluster(nodes=3, system="small"), []
        cluster.execute(LEDGER + "root.things = [1, 2]")
        client = self.connect(cluster.forward(8000))

        def write():
            try:
                while True:
                    client.send(f"{len(acknowledged)}\n")
                    acknowledged.append(int(client.wait_for("\n")))
            except (AssertionError, OSError):
                pass  # the old world has ended
        writer = threading.Thread(target=write, daemon=True)
        writer.start()
        wait_until(lambda: len(acknowledged) > 3, "writes are acknowledged")

        self.kill_at(cluster, "reading the files")
        leader = cluster.wait_host()
        cluster.kill(leader)
        wait_until(lambda: cluster.host() not in (None, leader), "another node leads")
        self.assertExit(reboot(cluster), FAILED, "needs all nodes")
        cluster.start_node(leader)
        wait_until(lambda: cluster.node(leader)["state"] == "up", "the node is back")
        self.kill_at(cluster, "into a fresh Linux layer")
        cluster.stop()
        self.assertExit(cluster.try_command("start"), FAILED, "cold reboot is unfinished")
        wait_until(lambda: all(node["state"] == "up" for node in cluster.status()["nodes"]),
                   "all nodes are up")
        self.kill_at(cluster, "reading restore point")
        shell(cluster, "echo new >/root/later")
        result = reboot(cluster)
        self.assertExit(result, OK, "finishing the cold reboot")

        writer.join()
        later, ledger = shell(cluster, "cat /root/later /root/ledger").split()
        self.assertEqual(later, "new")
        self.assertIn(int(ledger) - acknowledged[-1], (0, 1))
        self.assertEqual(cluster.execute("print(root.things)"), "[1, 2]\n")
        cluster.command("rewind", undo_point(result), "--yes")
        resumed = shell(cluster, "test ! -e /root/later; cat /root/ledger")
        # The server continues there, and may have received the next number already.
        self.assertIn(int(resumed), (int(ledger), acknowledged[-1] + 1))
        cluster.wait_equal_digests()


@release
@compat.needs_compat
class EarlierRelease(TestCase):
    def test_crashed_world_of_0_8_5_is_upgraded_read_and_rebooted(self):
        cluster = compat.released_cluster(self, "--system", "small", release=compat.RELEASE_0_8_5)
        shell(cluster.old, SERVICE)
        crash(cluster.old)
        self.assertExit(cluster.try_command("upgrade", timeout_s=600), DEGRADED, "--cold")
        self.assertEqual(cluster.command("get", "/root/diary", "-"), "start\n")
        self.assertExit(reboot(cluster), OK)
        self.assertEqual(shell(cluster, "cat /root/diary"), "start\nstart\n")
        cluster.execute("root.things = [1, 2]")  # in that release's Python
        self.assertExit(reboot(cluster), OK)
        self.assertEqual(cluster.execute("print(root.things)"), "[1, 2]\n")
