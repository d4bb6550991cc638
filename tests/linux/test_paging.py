"""Worlds that are larger than their node's RAM, with the cache of tests/world/world_paging.c."""

import errno
import os
import re
import signal
import unittest

import compared
import world
from linux_world import LinuxWorld
from sets import slow

PROGRAM = os.path.join(world.BUILD, "tests", "linux-alone", "pages")
MIB, GIB = 256, 256 * 1024  # in pages
SIGNALLED = 1000
# Stacks, descriptors and the allocator's counts are not probed. Each test misses 300 pages or more.
STALLS_MAX = 20


class Worker:
    """A process of alone/pages.c."""

    def __init__(self, machine):
        self.client = machine.start("/pages")
        self.text = ""
        self.pid = self.result()

    def begin(self, verb, path="/none", number=0):
        self.client.send(f"{verb} {path} {number}\n")

    def result(self):
        found = self.client.expect(r"(.*?)=(-?\d+)\n")
        self.text = found[1].decode()
        return int(found[2])

    def do(self, *words):
        self.begin(*words)
        return self.result()

    def show(self, path):
        self.do("show", path)
        return self.text

    def meminfo_mib(self):
        lines = re.findall(r"(\S+): +(\d+) kB", self.show("/proc/meminfo"))
        return {name: int(kib) / 1024 for name, kib in lines}

    def size_and_room(self):
        self.do("room")
        return tuple(map(int, self.text.split()))


class PagingTest(unittest.TestCase):
    def begin(self, memory_mib=512, cache="64 0"):
        self.world = LinuxWorld({"/pages": PROGRAM}, memory_mib=memory_mib)
        self.addCleanup(self.world.stop)
        self.world.command(f"cache {cache}")
        self.worker, self.neighbour = Worker(self.world), Worker(self.world)
        for worker in self.worker, self.neighbour:
            self.addCleanup(worker.client.close)

    def evict(self, command="evict 0"):
        """All but the programs themselves."""
        self.world.command(command)
        for worker in self.worker, self.neighbour:
            self.assertEqual(worker.do("warm"), 0)
        self.state()
        self.neighbour.do("kill", self.worker.pid, 0)

    def state(self):
        fields = self.neighbour.show(f"/proc/{self.worker.pid}/stat").split()
        return fields[2] if fields else None

    def counts(self):
        words = self.world.command("paging").split()
        return dict(zip(words[::2], map(int, words[1::2])))

    def cost(self, result, *words):
        before = self.counts()
        self.assertEqual(self.worker.do(*words), result)
        return {name: count - before[name] for name, count in self.counts().items()}

    def block(self, *words):
        self.worker.begin(*words)
        world.wait_until(lambda: self.state() == "D", "it waits for a page")


class Sizes(PagingTest):
    def touched_pages(self):
        descriptors = f"/proc/{self.world.process.pid}/fd"
        return next(entry.stat().st_blocks // 8 for entry in os.scandir(descriptors)
                    if "memfd:heap" in os.readlink(entry))

    def test_birth_growth_and_update_touch_no_more_of_a_larger_world(self):
        touched = []
        for born_mib, grown_mib in (5000, 6000), (300 << 10, 700 << 10):
            self.begin(born_mib)
            self.world.command(f"grow {grown_mib}")
            self.assertEqual(self.worker.size_and_room()[0], grown_mib * MIB)
            self.world.renew()
            touched.append(self.touched_pages())
        self.assertLess(abs(touched[0] - touched[1]), 20, touched)

    @slow
    def test_a_world_that_has_grown_uses_the_far_window_and_fills_up(self):
        self.begin(128)
        self.worker.do("write", "/first", 64)
        for mib in 4095, 4097, 5000, 66 << 10:
            self.world.command(f"grow {mib}")
            room = self.worker.size_and_room()[1]
        self.assertGreater(room, 64.8 * GIB)
        self.assertEqual(self.worker.do("allocate", "/near", 60 * GIB), 0)
        self.assertEqual(self.worker.do("write", "/far", 600), 600)
        left = self.worker.size_and_room()[1]
        self.assertEqual(self.worker.do("allocate", "/rest", left - 32 * MIB), 0)
        self.world.renew()
        self.assertEqual(self.worker.do("write", "/last", 64 * MIB), -errno.ENOSPC)
        self.assertEqual(self.worker.do("take", "/none", 600), 600)
        self.assertEqual(self.worker.do("read", "/first", 8), 64)
        self.assertEqual(self.worker.do("map", "/far", 600), 600)
        self.assertGreater(self.worker.do("read", "/last", 8), 0)
        for name in "/near", "/far", "/rest", "/last":
            self.worker.do("remove", name)
        self.assertGreater(self.worker.size_and_room()[1], room - 10 * MIB)

    def test_memory_is_the_cache_and_the_rest_of_the_bound_is_swap(self):
        self.begin(8192, cache="64 200")
        self.worker.do("write", "/file", 8 * MIB)
        self.evict()
        self.worker.do("take", "/none", 4 * MIB)
        told = self.worker.meminfo_mib()
        self.assertEqual((told["MemTotal"], told["SwapTotal"], told["Shmem"]), (64, 136, 0))
        self.assertAlmostEqual(told["MemAvailable"] + told["SwapFree"], 200 - 4 - 2 * 4, delta=3)
        self.assertIn(f"\t{136 * 1024}\t", self.worker.show("/proc/swaps"))

    def test_a_world_that_fits_reports_as_on_an_older_kernel(self):
        self.begin(cache="0 0")
        self.worker.meminfo_mib()
        before = self.worker.size_and_room(), self.worker.meminfo_mib()
        self.world.command("cache 512 0")
        self.assertEqual((self.worker.size_and_room(), self.worker.meminfo_mib()), before)
        self.assertEqual(before[1]["SwapTotal"], 0)

    def test_the_bound_kills_the_largest_program_and_leaves_files_alone(self):
        self.begin(cache="64 32")
        self.assertEqual(self.worker.do("write", "/file", 40 * MIB), 40 * MIB)
        self.assertEqual(self.worker.do("take", "/none", 24 * MIB), 24 * MIB)
        self.assertEqual(self.neighbour.do("take", "/none", 10 * MIB), 10 * MIB)
        self.assertEqual(self.worker.result(), SIGNALLED + signal.SIGKILL)


class Misses(PagingTest):
    WAYS = [("read", "/file", 8), ("read", "/file", 1024), ("map", "/file", 1024),
            ("copy", "/file", 1024), ("write", "/file", 1024), ("check", "/memory", 1024),
            ("save", "/memory", 1024)]

    def setUp(self):
        self.begin()
        self.worker.do("write", "/file", 1024)
        self.worker.do("take", "/memory", 1024)

    def block_on_disk(self, *words):
        self.evict()
        self.world.command("disk 0")
        self.block(*words)

    def test_content_and_buffers_do_not_stop_the_world(self):
        for words in self.WAYS:
            self.evict()
            cost = self.cost(1024, *words)
            self.assertGreaterEqual(cost["reads"], 1024, words)
            self.assertLess(cost["stalls"], STALLS_MAX, words)

    def test_cloning_and_shrinking_read_no_content(self):
        self.evict()
        self.assertLess(self.cost(0, "clone", "/file", 500)["reads"], 100)
        self.world.renew()
        self.assertEqual(self.worker.do("map", "/file", 525), 525)

    def test_paths_and_listings_do_not_stop_the_world(self):
        self.worker.do("names", "/none", 4000)
        for verb in "find", "list":
            self.evict()
            cost = self.cost(4000, verb, "/none", 4000)
            self.assertGreater(cost["reads"], 300, verb)
            self.assertLess(cost["stalls"], STALLS_MAX, verb)

    def test_sequential_reads_run_ahead_and_hits_cost_no_call(self):
        for words in ("read", "/file", 1), ("map", "/file", 1024):
            self.evict()
            self.assertLess(self.cost(1024, *words)["told"], 100, words)
            self.assertEqual(self.cost(1024, *words)["fetches"], 0, words)

    def test_advice_fetches(self):
        self.evict()
        self.worker.do("advise", "/file", 512)
        self.world.rest()
        self.assertLess(self.cost(512, "map", "/file", 512)["reads"], 10)

    def test_freed_frames_are_discarded_and_not_read(self):
        for verb in "write", "remove":
            for name in range(40):
                self.worker.do(verb, f"/{name}", 24)
        self.evict()
        self.assertLess(self.cost(900, "take", "/none", 900)["reads"], 50)

    @slow
    def test_a_waiting_thread_goes_on_after_a_signal_and_a_live_update(self):
        codes = [os.path.join(world.BUILD, name) for name in ("tests/linux_moved.elf", "linux.elf")]
        for turn, words in enumerate(way for way in self.WAYS if way[0] != "copy"):
            self.block_on_disk(*words)
            self.neighbour.do("kill", self.worker.pid, int(signal.SIGUSR1))
            self.world.renew(codes[turn % 2])
            self.world.rest()
            world.wait_until(lambda: self.state() == "D", f"it waits again after {words}")
            self.world.command("disk 1")
            self.assertEqual(self.worker.result(), 1024, words)

    def test_a_waiting_thread_goes_on_at_another_node(self):
        for words in self.WAYS:
            self.world.command("cache 64 0")
            self.block_on_disk(*words)
            self.world.command("cache 0 0" if words[0] in ("map", "write") else "cache 32 0")
            self.world.command("disk 1")
            self.assertEqual(self.worker.result(), 1024, words)

    def test_a_waiting_thread_can_be_killed(self):
        for verb in "read", "map", "copy":
            self.worker = Worker(self.world)
            self.addCleanup(self.worker.client.close)
            self.block_on_disk(verb, "/file", 1024)
            self.neighbour.do("kill", self.worker.pid, int(signal.SIGKILL))
            world.wait_until(lambda: self.state() in ("Z", None), "it has ended")
            self.world.command("disk 1")
            self.assertEqual(self.worker.result(), SIGNALLED + signal.SIGKILL)

    def test_a_lost_page_of_a_file_gives_eio_or_sigbus_until_the_file_is_removed(self):
        self.evict("lose /file:700.")
        for pages in 1, 1024:
            self.assertEqual(self.worker.do("read", "/file", pages), -errno.EIO)
        self.assertEqual(self.worker.do("map", "/file", 700), 700)
        self.assertEqual(self.worker.do("map", "/file", 701), SIGNALLED + signal.SIGBUS)
        self.neighbour.do("remove", "/file")
        self.assertEqual(self.neighbour.do("take", "/none", 8000), 8000)

    def test_a_lost_page_of_a_program_gives_sigbus(self):
        self.evict("lose /memory:5.")
        self.assertEqual(self.worker.do("check", "/memory", 6), SIGNALLED + signal.SIGBUS)

    def test_throttling_holds_bulk_writers_alone(self):
        for verb in "write", "take":
            self.world.command("throttle 1")
            self.worker.begin(verb, "/bulk", 4096)
            self.assertEqual(self.neighbour.do(verb, "/little", 40), 40)
            self.world.rest()
            # Each page that arrives wakes it briefly, and the reader may run first.
            world.wait_until(lambda: self.state() == "D", "the writer is held")
            self.world.command("throttle 0")
            self.assertEqual(self.worker.result(), 4096)

    def test_a_large_file_is_freed_when_throttling_ends_though_its_remover_was_killed(self):
        self.evict()
        room = self.worker.size_and_room()[1]
        self.worker.do("allocate", "/large", 64 * MIB)
        self.evict("throttle 1")
        self.worker.begin("remove", "/large")
        world.wait_until(lambda: self.neighbour.size_and_room()[1] > room - 62 * MIB, "it begins")
        self.neighbour.do("kill", self.worker.pid, int(signal.SIGKILL))
        self.assertEqual(self.worker.result(), SIGNALLED + signal.SIGKILL)
        self.world.rest()
        self.assertLess(self.neighbour.size_and_room()[1], room - 32 * MIB)
        self.world.command("throttle 0")
        self.world.command("forward 20")
        self.world.rest()
        self.assertGreater(self.neighbour.size_and_room()[1], room)


class Evicted(unittest.TestCase):
    """Programs print what they print on Linux, while all pages are evicted again and again."""

    maxDiff = None

    def world_with(self, files):
        machine = LinuxWorld(files, memory_mib=8192)
        self.addCleanup(machine.stop)
        machine.command("cache 64 0")
        machine.command("evict 7")
        return machine


for _name in "advice", "exec", "file_corners", "holes", "names", "walk":
    setattr(Evicted, f"test_{_name}", compared.comparison(_name))
