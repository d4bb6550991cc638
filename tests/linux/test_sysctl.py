"""The settings of /proc/sys/vm, fs and kernel take effect, or are refused."""

from python_world import PythonTest

HELPERS = """
import ctypes, errno, fcntl, mmap, os, resource, select
libc = ctypes.CDLL(None, use_errno=True)
def sysctl(name, value=None):
    with open("/proc/sys/" + name.replace(".", "/"), "r+b", 0) as file:
        return file.read().decode().split() if value is None else file.write(f"{value}\\n".encode())
def outcome(result):
    return errno.errorcode[ctypes.get_errno()] if result == -1 else "ok"
"""
OF_GUIDES = {
    "vm.max_map_count": 262144, "vm.swappiness": 10, "vm.overcommit_memory": 1,
    "vm.dirty_ratio": 15, "vm.dirty_background_ratio": 5, "vm.vfs_cache_pressure": 50,
    "vm.zone_reclaim_mode": 0, "fs.file-max": 2097152, "fs.nr_open": 1048576,
    "fs.aio-max-nr": 1048576, "fs.inotify.max_user_watches": 1048576,
    "fs.inotify.max_user_instances": 8192, "kernel.pid_max": 65536, "kernel.msgmax": 65536,
    "kernel.shmmax": 17179869184, "kernel.shmall": 4194304, "kernel.sem": "250 32000 100 128",
}
# A setting, a value with which a call fails, one with which it succeeds, the call, its error.
EFFECTS = (
    ("fs.inotify.max_user_instances", 0, 9, "inotify_init()", "EMFILE"),
    ("fs.inotify.max_user_watches", 0, 9, "inotify_add_watch(libc.inotify_init(), b'/', 1)",
     "ENOSPC"),
    ("fs.epoll.max_user_watches", 0, 99,
     "epoll_ctl(libc.epoll_create1(0), 1, os.eventfd(0), bytes(12))", "ENOSPC"),
    ("fs.aio-max-nr", 7, 8, "syscall(206, 8, ctypes.create_string_buffer(8))", "EAGAIN"),
    ("fs.nr_open", 4999, 5000, "setrlimit(7, (ctypes.c_long * 2)(5000, 5000))", "EPERM"),
    ("kernel.shmmax", 8191, 8192, "shmget(0, 8192, 0o600)", "EINVAL"),
    ("kernel.shmall", 3, 4, "shmget(0, 8192, 0o600)", "ENOSPC"),
    ("kernel.sem", "4 99 9 9", "5 99 9 9", "semget(0, 5, 0o600)", "EINVAL"),
    ("kernel.msgmax", 8192, 9000, "msgsnd(libc.msgget(0, 0o600), b'1' * 9008, 9000, 0)", "EINVAL"),
)


class Sysctl(PythonTest):
    def setUp(self):
        super().setUp()
        self.run_source(HELPERS)

    def test_what_server_guides_ask_for_is_kept(self):
        for name, value in OF_GUIDES.items():
            self.assertEqual(self.world.value(f"sysctl({name!r}, {value!r}) and sysctl({name!r})"),
                             str(str(value).split()))

    def test_the_schedulers_settings_have_files(self):
        for name, value in (("rt_period_us", 1000000), ("rt_runtime_us", 900000),
                            ("rr_timeslice_ms", 50), ("lend_always", 1)):
            call = f"sysctl('kernel.sched_{name}'"
            self.assertEqual(self.world.value(f"{call}, {value}) and {call})"), f"['{value}']")

    def test_limits_take_effect(self):
        for name, low, high, call, error in EFFECTS:
            outcomes = [self.world.value(f"sysctl({name!r}, {value!r}) and outcome(libc.{call})")
                        for value in (low, high)]
            self.assertEqual(outcomes, [repr(error), "'ok'"], name)

    def test_a_process_gets_the_mappings_that_were_set(self):
        maps = "all(libc.mmap(0, 4096, i % 2, 0x22, -1, None) != -1 for i in range(70000))"
        self.assertEqual(self.world.value(f"sysctl('vm.max_map_count', 80000) and {maps}"), "True")

    def test_what_cannot_be_honoured_changes_nothing(self):
        for name, value in (("vm.swappiness", 201), ("vm.swappiness", -1), ("vm.swappiness", "1x"),
                            ("vm.swappiness", "1 2"), ("kernel.shmmax", 1 << 64),
                            ("kernel.sem", "1 1 501 1"), ("kernel.threads-max", 4096),
                            ("vm.overcommit_memory", 2)):
            before = self.world.value(f"sysctl({name!r})")
            self.raises("Errno", f"sysctl({name!r}, {value!r})")
            self.assertEqual(self.world.value(f"sysctl({name!r})"), before)
