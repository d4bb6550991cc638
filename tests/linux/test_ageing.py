"""Ten years of a world: nothing leaks, all clocks agree, and its free memory stays usable.

Each month uses every kind of object with new names, lets a peer of each service vanish, passes ten
seconds in small steps, and jumps. Each year fills the world, fails over, powers off, updates the
code and reboots. Residents (alone/ageing.c, ssh, a control task) live from reboot to reboot.
"""

import os
import re
import struct
import tempfile
import unittest
from pathlib import Path

import ssh_clients
import world
from linux_world import LinuxWorld
from python_world import PythonWorld
from sets import release
from system_files import archive, programs
from test_capacity import CAPACITY, measure
from test_segments import Neighbour, Tap

BUILD = Path(world.BUILD)
AGEING = {"/tests/ageing": str(BUILD / "tests" / "linux-alone" / "ageing")}
DAY_S, STEP_MS, STEPS = 86400, 100, 100
MONTH_S, OFF_S = 30 * DAY_S, 5 * DAY_S
# What a vanishing peer says first, by port.
SERVICES = {8002: b"", 22: b"SSH-2.0-gone\r\n", 7000: b"run /bin/cat\n", 7080: b"GET /"}
CONTROL = """
import control
scans = [0]
@control.task(5000)
def scan(t):
    scans[0] += 1
"""
# By how much a row may differ. Blocks are rounded up by where they lie; Python keeps its own heap;
# the poller's last byte may be unacknowledged.
SLACK = {"heap_bytes": 4096, "program_pages": 64, "tcp_seg": 1, "net_heap_bytes": 2048}
NO_COUNTS = ("tcp_clock_s", "longest_free_run")


def census(machine):
    rows = machine.run("/bin/cat /proc/slabinfo").splitlines()[2:]
    return {name: int(used) for name, used, *_ in map(str.split, rows)}


def differences(before, after):
    return {name: after[name] - before[name] for name in before
            if name not in NO_COUNTS and abs(after[name] - before[name]) > SLACK.get(name, 0)}


def pass_ms(machine, step_ms, steps=1):
    for _ in range(steps):
        machine.command(f"pass {step_ms}")
        machine.command("rest")


def settled_census(machine):
    """After all timeouts. TCP holds no jump against a peer, so each probe needs small steps."""
    for _ in range(12):
        pass_ms(machine, 7_200_000)
        pass_ms(machine, 500, 4)
    for _ in range(40):
        if census(machine)["tcp_seg"] <= SLACK["tcp_seg"]:
            break
        pass_ms(machine, 2000, 60)
    pass_ms(machine, 2000, 10)  # for the last resets, which wait for ARP
    return census(machine)


def set_counter(machine, variable, value):
    """For the counters that users see, which therefore do not begin before their wrap."""
    layout = Path(world.TOP, "objects", "world", "update", "forms", "layout").read_text()
    machine.rest()
    with open(f"/proc/{machine.process.pid}/mem", "r+b", 0) as memory:
        memory.seek(int(re.search(rf"variable (\S+) 4 \.bss \S*{variable} ", layout)[1], 16))
        memory.write(struct.pack("I", value))


@release
class TenYears(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        host, owner = (ssh_clients.make_key(os.path.join(self.folder, name))
                       for name in ("host", "owner"))
        keys = (ssh_clients.seed_bytes(host), ssh_clients.public_bytes(owner))
        self.world = PythonWorld(ports=(22,), keys=keys, carriers=0)
        self.addCleanup(self.world.stop)
        self.world.bring(archive({**AGEING, **CAPACITY}))

    def start_residents(self):
        self.resident = self.world.start("/tests/ageing")
        self.addCleanup(self.resident.close)
        options = ssh_clients.options(self.folder, self.world.forwards[22], None)
        self.ssh = ssh_clients.Terminal(["ssh", *options, "root@127.0.0.1", "/bin/sh"])
        self.addCleanup(self.ssh.close)
        self.world.value(CONTROL)
        self.use_idle_connections()

    def use_idle_connections(self):
        self.resident.send("x")
        self.ssh.send("echo $((6 * 7))\n")
        self.ssh.expect("42")

    def report(self):
        self.resident.send("\n")
        words = self.resident.expect("(.*?)\n")[1].decode().split()
        return dict(zip(words[::2], map(int, words[1::2])), tcp=census(self.world)["tcp_clock_s"])

    def since(self, before):
        return {name: value - before[name] for name, value in self.report().items()}

    def let_peers_vanish(self, month):
        tap = Tap(self.world.neighbour_path, f"10.0.2.{100 + month}")
        for port, greeting in SERVICES.items():
            peer = Neighbour(tap, port)
            if greeting:
                peer.say(0, greeting)
                peer.wait_acknowledged(len(greeting))
        tap.close()

    def live_month(self, month):
        self.assertEqual(self.world.run(f"/tests/ageing {month}"), "done\n")
        before = self.report()
        self.let_peers_vanish(month)
        pass_ms(self.world, STEP_MS, STEPS)
        passed = self.since(before)
        self.assertGreaterEqual(passed["polls"], STEPS - 1)
        self.assertEqual(passed["dead_peers"], 1, f"month {month}")
        pass_ms(self.world, MONTH_S * 1000)

    def survive_events(self, year):
        """Returns how many pipes fit for each free MiB of the fragmented world."""
        free_mib, pipes = measure(self.world, "fill=7000 thin free pipes clear")
        for command in "hold", "rest", "drop", "release", "resume", f"off {OFF_S * 1000}", "resume":
            self.world.command(command)
        self.world.renew(BUILD / ("linux.elf" if year % 2 else "tests/linux_moved.elf"))
        return pipes / free_mib

    def check_residents(self, before):
        self.use_idle_connections()
        passed = self.since(before)
        self.assertEqual(passed["sleeps"], 3)
        self.assertGreaterEqual(passed["monotonic"], 12 * MONTH_S)
        self.assertAlmostEqual(passed["boottime"], passed["monotonic"] + OFF_S, delta=2)
        self.assertAlmostEqual(passed["realtime"], passed["boottime"], delta=2)
        self.assertAlmostEqual(passed["tcp"] % 2**31, passed["monotonic"], delta=5)
        self.assertGreaterEqual(int(self.world.value("scans[0]")), 24)

    def reboot(self, boot):
        client = self.world.connect(first=b"set reboot\n")
        self.assertEqual(client.read_to_end(), b"p 1\nx 0\n")
        client.close()
        self.world.pass_time(lambda: f"\nb {boot} up" in self.world.look(), "it has booted")

    def test_the_tenth_year_is_like_the_first(self):
        young_mib, young_pipes = measure(self.world, "fill=7000 halve free pipes clear")
        censuses = []
        for year in range(10):
            self.reboot(year + 2)
            self.start_residents()
            set_counter(self.world, "thread_table.c last_number", 2**32 - 9)
            set_counter(self.world, "process.c last_id", 2**22 - 9)
            before = self.report()
            for month in range(1, 13):
                self.live_month(12 * year + month)
                if month == 6:
                    self.assertGreater(self.survive_events(year), 0.9 * young_pipes / young_mib)
            self.check_residents(before)
            censuses.append(settled_census(self.world))
            left = self.world.look() + self.world.run("/bin/cat /proc/net/tcp")
            self.assertEqual(differences(censuses[0], censuses[-1]), {}, f"year {year + 1}\n{left}")
            self.assertNotIn(" cat\n", left, "a vanished peer's program is left")


class Planted(unittest.TestCase):
    def setUp(self):
        self.world = LinuxWorld({**AGEING, **programs("/bin/cat")}, image="tests/linux_planted.elf")
        self.addCleanup(self.world.stop)

    def test_the_census_shows_a_leak_of_one_byte_a_month(self):
        censuses = []
        for month in range(1, 5):
            self.assertEqual(self.world.run(f"/tests/ageing {month}"), "done\n")
            censuses.append(settled_census(self.world))
        self.assertEqual(differences(censuses[1], censuses[3]), {"heap_blocks": 2})

    def test_watch_descriptors_stay_positive_and_unique(self):
        self.assertEqual(self.world.run("/tests/ageing watches").split(),
                         ["1", str(2**31 - 1), str(2**30 - 2**29 + 1), "done"])
