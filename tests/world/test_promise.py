"""Where programs may use at most half of the world, a full disk leaves them that memory."""

import signal

from world import WorldTest

MIB = 1 << 20

# Each function runs in a process of an ordinary user, or of root.
TOOLS = r'''
import contextlib, errno, itertools, mmap, os, subprocess
MIB = 1 << 20

def run(function, user=1000):
    """The exit status, or minus the signal."""
    if (child := os.fork()) == 0:
        try:
            os.setuid(user)
            function()
            os._exit(0)
        except OSError as error:
            os._exit(error.errno)
        finally:
            os._exit(255)
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])

def create(path="/tmp/large"):
    return os.open(path, os.O_RDWR | os.O_CREAT)

def write():
    file = create()
    while True:
        os.write(file, bytes(MIB))

def allocate():
    file = create()
    for mib in itertools.count():
        os.posix_fallocate(file, mib * MIB, MIB)

def write_sparsely():
    allocate_all()
    file = create("/tmp/sparse")
    for number in range(30000):
        with contextlib.suppress(OSError):
            os.pwrite(file, b"x", number << 21)

def allocate_all():
    with contextlib.suppress(OSError):
        allocate()

def touch(mapping):
    for at in range(0, len(mapping), 4096):
        mapping[at] = 1

def map_file():
    file = create()
    os.ftruncate(file, 1024 * MIB)
    touch(mmap.mmap(file, 0))

def write_memfd():
    file = os.memfd_create("large")
    with contextlib.suppress(OSError):
        while True:
            os.write(file, bytes(MIB))
    grow()

def grow():
    touch(mmap.mmap(-1, 100 * MIB, mmap.MAP_PRIVATE))

def share():
    touch(mmap.mmap(-1, 8 * MIB))

def available():
    return os.statvfs("/").f_bavail * 4096
'''


class PromiseTest(WorldTest):
    MEMORY_MIB = 384

    def setUp(self):
        self.new_world(carriers=0)
        self.run_source(TOOLS)

    def bound_programs(self, mib):
        self.world.command(f"cache 512 {mib}")
        self.world.rest()

    def number(self, expression):
        return int(self.world.value(expression))

    def assert_programs_have_their_memory(self):
        self.assertEqual(self.number("run(grow, 1001)"), 0)
        self.assertEqual(self.number("run(share, 1001)"), 0)

    def test_write_takes_what_df_shows_and_leaves_programs_their_memory(self):
        self.bound_programs(128)
        available = self.number("available()")
        self.assertEqual(self.world.value("run(write) == errno.ENOSPC"), "True")
        self.assertAlmostEqual(self.number("os.stat('/tmp/large').st_size"), available, delta=MIB)
        self.assertLess(self.number("available()"), MIB)
        self.assert_programs_have_their_memory()

    def test_only_a_bound_of_at_most_half_is_taken_from_df(self):
        unbounded = self.number("available()")
        self.bound_programs(193)
        self.assertAlmostEqual(self.number("available()"), unbounded, delta=MIB)
        self.bound_programs(192)
        self.assertLess(self.number("available()"), unbounded - 160 * MIB)

    def test_root_and_tmpfs_leave_it_too(self):
        self.bound_programs(128)
        self.run_source("os.symlink('/dev/shm/large', '/tmp/large')")
        self.assertEqual(self.world.value("run(allocate, 0) == errno.ENOSPC"), "True")
        self.assert_programs_have_their_memory()

    def test_failed_sparse_writes_leave_it_too(self):
        self.bound_programs(128)
        self.assertEqual(self.number("run(write_sparsely)"), 0)
        self.assert_programs_have_their_memory()

    def test_memfd_leaves_it_too(self):
        self.bound_programs(128)
        self.assertEqual(self.number("run(write_memfd)"), 0)

    def test_mapping_that_fills_the_disk_ends_only_its_own_process(self):
        self.bound_programs(128)
        self.run_source("other = subprocess.Popen(['sleep', '1000'])")
        self.assertEqual(self.number("run(map_file, 0)"), -signal.SIGBUS)
        self.assertEqual(self.world.value("other.poll() is None"), "True")
        self.assert_programs_have_their_memory()

    def test_world_with_more_files_keeps_them_and_its_programs_run(self):
        self.run_source("size = available() - 40 * MIB; os.posix_fallocate(create(), 0, size)")
        self.bound_programs(128)
        self.assertEqual(self.number("available()"), 0)
        self.assertEqual(self.world.value("run(lambda: os.write(create('/tmp/new'), b'x'))"), "28")
        self.assertEqual(self.number("run(lambda: os.write(create('/tmp/own'), b'x'), 0)"), 0)
        self.assertEqual(self.number("run(share)"), 0)
        self.assertEqual(self.world.value("os.stat('/tmp/large').st_blocks * 512 >= size"), "True")
        self.run_source("os.truncate('/tmp/large', 0)")
        self.assertGreater(self.number("available()"), 16 * MIB)
