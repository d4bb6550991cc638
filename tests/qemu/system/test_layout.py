"""Programs have Linux's addresses on a node, so sanitizers run; also after an upgrade."""

import os
import shutil
import subprocess

import compat
import earlier_releases
from lab import ROOT, TestCase
from sets import on_qemu, slow

RESERVED = os.path.join(ROOT, "build", "tests", "linux-alone", "reserved")
LIBRARIES = "ld-linux-x86-64.so.2", "libc.so.6", "libm.so.6", "libgcc_s.so.1"
# Each name is that of a defect. It has the sanitizer, the report and the body of main.
DEFECTS = {
    "overrun": ("address", "heap-buffer-overflow", "return ((char *)malloc(8))[7 + count];"),
    "leak": ("address", "detected memory leaks", "while (count++ < 9) (void)!malloc(8);"),
    "race": ("thread", "data race",
             "pthread_t thread; pthread_create(&thread, 0, add, 0);"
             "while (!__atomic_load_n(&is_done, __ATOMIC_RELAXED)); sum++;"),
}
SOURCE = """
#include <pthread.h>
#include <stdlib.h>
static int sum, is_done;
static void *add(void *_) { sum++; __atomic_store_n(&is_done, 1, __ATOMIC_RELAXED); return 0; }
int main(int count, char **words) { %s }
"""
# After a line it maps more, grows its stack and its heap, and forks.
SURVIVOR = """
import json, mmap, os, sys
def places():
    lines = open("/proc/self/maps").read().splitlines()
    return [line.split("-")[1].split()[0] for line in lines if "[stack]" in line or "libc" in line]
before = places()
input("ready\\n")
kept = [mmap.mmap(-1, 1 << 20) for _ in range(100)] + [bytes(1000) for _ in range(5000)]
sys.setrecursionlimit(20000)
json.loads("[" * 10000 + "]" * 10000)
if os.fork() == 0:
    os._exit(bytearray(1 << 22).count(1))
print(os.wait()[1], places() == before)
"""


class Sanitized(TestCase):
    def assert_sanitizers_report(self, cluster):
        built = os.path.join(self.folder(), "built")
        os.mkdir(built)
        for name, (sanitizer, _, body) in DEFECTS.items():
            subprocess.run(
                ["gcc", "-xc", "-", "-s", f"-fsanitize={sanitizer}", "-static-libasan",
                 "-static-libtsan", "-o", os.path.join(built, name),
                 f"-Wl,-rpath,/built,--disable-new-dtags,--dynamic-linker=/built/{LIBRARIES[0]}"],
                input=SOURCE % body, text=True, check=True)
        for library in LIBRARIES:
            shutil.copy("/lib/x86_64-linux-gnu/" + library, built)
        cluster.command("put", built, "--to", "/built")
        for name, (_, report, _) in DEFECTS.items():
            self.assertIn(report, cluster.try_command("shell", "--", "/built/" + name).stderr)


@slow
@on_qemu
class Layout(Sanitized):
    def test_reserved_addresses_and_sanitizers_on_two_cores(self):
        cluster = self.cluster(1, system="small", size="1G", cores=2)
        cluster.command("put", RESERVED, "--to", "/tmp/")
        script = "echo 1 >/proc/sys/kernel/sched_lend_always; /tmp/reserved"
        self.assertEqual(cluster.command("shell", "--", "sh", "-c", script), "done\n")
        self.assert_sanitizers_report(cluster)


@slow
@earlier_releases.needs(compat.RELEASE_0_14_1)
class Upgraded(Sanitized):
    def test_running_processes_keep_their_addresses_and_new_ones_get_linuxs(self):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small", "--size", "1G",
                                          release=compat.RELEASE_0_14_1)
        program = compat.Program(cluster.old, SURVIVOR)
        self.assertEqual(program.read_line(cluster.old), "ready")
        cluster.command("upgrade", timeout_s=600)
        program.press_enter(cluster)
        self.assertEqual(program.read_line(cluster), "0 True")
        stacks = cluster.command("shell", "--", "sh", "-c",
                                 "for run in 1 2 3; do grep stack /proc/self/maps; done")
        self.assertEqual(len({line for line in stacks.splitlines() if line.startswith("7ff")}), 3)
        self.assert_sanitizers_report(cluster)
