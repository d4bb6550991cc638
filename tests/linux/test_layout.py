"""What decides whether a program's addresses are random. programs/layout.c has their order."""

import pathlib
import subprocess
import tempfile

from python_world import PythonTest

HELPERS = """
import ctypes, os, subprocess
def addresses(**options):
    return subprocess.check_output(["/tmp/program"], text=True, **options).split()
def moving_parts(**options):
    runs = [addresses(**options) for _ in range(4)]
    return [len(set(column)) > 1 for column in zip(*runs)]
def set_level(level):
    with open("/proc/sys/kernel/randomize_va_space", "w") as file:
        file.write(str(level))
def ask_for_fixed_addresses():
    ctypes.CDLL(None).personality(0x40000)
"""
# It prints its stack, its data, and the distance to its heap.
SOURCE = """
#include <stdio.h>
#include <unistd.h>
static _Alignas(1 << 21) char data[1];
int main(int count, char **words)
{
    printf("%lu %lu %lu", (unsigned long)words, (unsigned long)data, (char *)sbrk(0) - data);
}
"""


class Layout(PythonTest):
    def setUp(self):
        super().setUp()
        with tempfile.TemporaryDirectory() as directory:
            program = pathlib.Path(directory, "program")
            subprocess.run(["gcc", "-xc", "-", "-static-pie", "-s", "-o", program], input=SOURCE,
                           text=True, check=True)
            self.world.put({"/tmp/program": program})
        self.run_source(HELPERS)

    def test_randomize_va_space_chooses_the_parts(self):
        for level, parts in ((2, [True] * 3), (1, [True, True, False]), (0, [False] * 3)):
            self.assertEqual(self.world.value(f"set_level({level}) or moving_parts()"), str(parts))

    def test_a_set_user_id_program_ignores_its_callers_personality(self):
        call = "moving_parts(user=1000, preexec_fn=ask_for_fixed_addresses)"
        self.assertEqual(self.world.value(call), str([False] * 3))
        self.run_source("os.chmod('/tmp/program', 0o4755)")
        self.assertEqual(self.world.value(call), str([True] * 3))

    def test_a_pie_is_aligned_as_its_segments_ask(self):
        self.assertEqual(self.world.value("int(addresses()[1]) % 2**21"), "0")
