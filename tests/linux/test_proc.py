"""Figures of the whole world in /proc and /sys, and the kernel log."""

import os
import pathlib
import unittest

from linux_world import LinuxWorld
from puppet import PuppetWorld
from world import BUILD

HELPERS = """
def text(path):
    with open(path) as file:
        return file.read()
def figure(path, name):
    return int(text(path).split(name)[1].split()[0])
def snmp(protocol):
    names, values = [line.split()[1:] for line in open('/proc/net/snmp') if protocol in line]
    return dict(zip(names, map(int, values), strict=True))
def child(work):
    if (pid := os.fork()) == 0:
        try:
            work()
        except OSError as error:
            os._exit(error.errno)
        os._exit(0)
    return pid
def outcome(work):
    return os.waitstatus_to_exitcode(os.waitpid(child(work), 0)[1])
None"""


class Proc(unittest.TestCase):
    def setUp(self):
        self.world = PuppetWorld(memory_mib=128)
        self.addCleanup(self.world.stop)
        self.do = self.world.do
        self.do(HELPERS)

    def test_load_follows_the_runnable_tasks_and_no_counter_falls(self):
        load = "float(text('/proc/loadavg').split()[0])"
        cpu = "[int(word) for word in text('/proc/stat').split()[1:5]]"
        forks = self.do("figure('/proc/stat', 'processes')")
        self.do("busy = [child(lambda: any(iter(int, 1))) for _ in range(3)]")
        self.assertEqual(self.do("figure('/proc/stat', 'processes')"), forks + 3)
        self.assertEqual(self.do("figure('/proc/stat', 'procs_running')"), 4)
        self.world.command("forward 600000")
        self.assertIn(round(self.do(load)), (3, 4))  # the parent may not have blocked yet
        before = self.do(cpu)
        self.do("[(os.kill(pid, 9), os.waitpid(pid, 0)) for pid in busy]")
        self.world.rest()
        self.world.command("forward 600000")
        self.assertAlmostEqual(self.do(load), 0, delta=0.2)
        grown = [now - then for now, then in zip(self.do(cpu), before)]
        self.assertGreaterEqual(min(grown), 0)
        self.assertGreaterEqual(grown[3], 60000)

    def test_meminfo_follows_programs_and_files(self):
        sizes = "[figure('/proc/meminfo', name) for name in ('AnonPages:', 'Shmem:')]"
        before = self.do(sizes)
        self.do("data = b'x' * (16 << 20)\n"
                "open('/tmp/file', 'wb').write(memoryview(data)[8 << 20:])")
        self.assertEqual([round((now - then) / 4096) for now, then in zip(self.do(sizes), before)],
                         [4, 2])

    def test_smaps_rollup_of_a_large_process_ends(self):
        self.do("sparse = [bytes(16 << 20) for _ in range(24)]\n"
                "sum(sum(data[::1 << 20]) for data in sparse)")
        self.assertGreater(self.do("figure('/proc/self/smaps_rollup', 'Rss:')"), 0)

    def test_network_counters_follow_connections_and_datagrams(self):
        counters = ("{**snmp('Tcp:'), **snmp('Udp:'),"
                    " 'inuse': figure('/proc/net/sockstat', 'inuse'),"
                    " 'bytes': int(text('/sys/class/net/lo/statistics/rx_bytes'))}")
        before = self.do(counters)
        self.do("s = create_server(('127.0.0.1', 80)); c = create_connection(s.getsockname())\n"
                "a = s.accept(); u = socket(type=SOCK_DGRAM); u.bind(('127.0.0.1', 53))\n"
                "u.sendto(bytes(1000), u.getsockname())\nlen(u.recv(1000))")
        grown = {name: value - before[name] for name, value in self.do(counters).items()}
        wanted = dict(ActiveOpens=1, PassiveOpens=1, InDatagrams=1, OutDatagrams=1, inuse=3)
        self.assertEqual({name: grown[name] for name in wanted}, wanted)
        self.assertGreater(grown["bytes"], 1000)
        self.assertGreaterEqual(grown["OutSegs"], 3)

    def test_locks_lists_each_until_the_file_is_closed(self):
        pid = self.do("file = open('/tmp/file', 'wb', 0)\n"
                      "for n in range(100): file.seek(10 * n); "
                      "os.lockf(file.fileno(), os.F_LOCK, 5)\n"
                      "os.getpid()")
        lines = self.do("text('/proc/locks')").splitlines()
        self.assertEqual(len(lines), 100)
        self.assertRegex(lines[-1], rf"^100: POSIX  ADVISORY  WRITE {pid} 00:\w+:\d+ 990 994$")
        self.assertEqual(self.do("file.close()\ntext('/proc/locks')"), "")

    def test_a_process_enters_its_own_fd_directory_after_a_change_of_user(self):
        self.assertEqual(self.do("outcome(lambda: (os.listdir('/proc/self/fd'), os.seteuid(1000), "
                                 "os.listdir('/proc/self/fd/%d' % os.open('/tmp', os.O_PATH))))"),
                         0)

    def test_processes_come_and_go_in_a_large_proc(self):
        self.do("def look():\n"
                "    os._exit(int(text('/proc/self/stat').split()[0]) != os.getpid())\n"
                "def listed():\n"
                "    return sorted(filter(str.isdigit, os.listdir('/proc')))\n"
                "never, _ = os.pipe()\n"
                "for _ in range(40): child(lambda: os.read(never, 1))\n"
                "living = listed()")
        self.assertEqual(self.do("{outcome(look) for _ in range(40)}"), {0})
        self.assertFalse(self.do("os.waitpid(ended := child(look), 0)\n"
                                 "os.path.exists(f'/proc/{ended}')"))
        self.assertEqual(self.do("listed()"), self.do("living"))

    def test_a_child_stays_listed_when_the_thread_that_started_it_is_gone(self):
        self.do("import _thread\n"
                "never, _ = os.pipe()\n"
                "pids = []\n"
                "fork = lambda: pids.append(child(lambda: os.read(never, 1)))\n"
                "_thread.start_new_thread(fork, ())")
        self.world.pass_time(lambda: self.do("pids and len(os.listdir('/proc/self/task'))") == 1,
                             "the thread is gone")
        self.assertEqual(self.do("text(f'/proc/self/task/{os.getpid()}/children')"),
                         f"{self.do('pids[0]')} ")

    def test_a_fixed_setting_accepts_only_its_value(self):
        self.do("setting = os.open('/proc/sys/net/ipv4/ip_forward', os.O_WRONLY | os.O_TRUNC)")
        self.assertEqual(self.do("os.write(setting, b'0')"), 1)
        self.assertEqual(self.do("os.write(setting, b'1')"), "EPERM")

    def test_a_setting_that_would_have_no_effect_is_refused(self):
        for name, value, answer in [("net/ipv4/tcp_sack", b"1", "EPERM"),
                                    ("net/ipv4/ip_local_port_range", b"49152 65535\n", 12),
                                    ("kernel/core_pattern", b"|/bin/cat", "ENOTSUP"),
                                    ("kernel/core_pattern", b"|/bin/false\n", 12),
                                    ("kernel/core_pattern", b"core", 4)]:
            written = self.do(f"os.write(os.open('/proc/sys/{name}', os.O_WRONLY), {value})")
            self.assertEqual(written, answer, name)

    def test_the_numa_node_has_all_memory(self):
        self.assertEqual(self.do("figure('/sys/devices/system/node/node0/meminfo', 'MemTotal:')"),
                         self.do("figure('/proc/meminfo', 'MemTotal:')"))

    def test_the_caches_are_those_of_the_processor(self):
        names = "level", "type", "size", "ways_of_associativity", "coherency_line_size"
        caches = pathlib.Path("/sys/devices/system/cpu")
        of_host = {tuple((cache / name).read_text() for name in names)
                   for cache in caches.glob("cpu*/cache/index*")}
        listed = self.do(f"os.listdir('{caches}/cpu0/cache')")
        self.assertIn("index0", listed)
        for index in listed:
            self.assertIn(tuple(self.do(f"text('{caches}/cpu0/cache/{index}/{name}')")
                                for name in names), of_host)

    def test_kmsg_reports_an_oom_kill_and_lost_records_to_root_only(self):
        opens = "os.open('/dev/kmsg', os.O_RDONLY | os.O_NONBLOCK)"
        self.assertEqual(self.do(f"outcome(lambda: (os.setuid(1000), {opens}))"), 1)
        self.do(f"log = {opens}; os.lseek(log, 0, os.SEEK_END); out = open('/dev/kmsg', 'wb', 0)")
        self.assertEqual(self.do("os.read(log, 999)"), "EAGAIN")
        self.assertEqual(self.do("outcome(lambda: [b'x' * (n << 20) for n in [1] * 999])"), -9)
        self.assertRegex(self.do("os.read(log, 999)"), rb"^3,\d+,\d+,-;Out of memory: Killed")
        self.assertEqual(self.do("os.read(log, 999)"), "EAGAIN")
        self.assertEqual(self.do("figure('/proc/vmstat', 'oom_kill')"), 1)
        self.do(r"[out.write(b'<2>%d\nmore\n' % n) for n in range(130)]")
        self.assertEqual(self.do("os.read(log, 999)"), "EPIPE")
        self.assertRegex(self.do("os.read(log, 999)"), rb"^10,\d+,\d+,-;2\\x0amore\n$")


class Syslog(unittest.TestCase):
    def test_each_action_reports_an_absent_call_and_a_segfault(self):
        world = LinuxWorld({"/dmesg": os.path.join(BUILD, "tests", "linux-alone", "dmesg")})
        self.addCleanup(world.stop)
        self.assertRegex(world.run("/dmesg"),
                         r"^(<5>\[ *[\d.]+\] /dmesg called vserver .*\n"
                         r"<6>\[ *[\d.]+\] dmesg\[\d+\]: segfault at 10 .*\n)\1\1refused\n$")
