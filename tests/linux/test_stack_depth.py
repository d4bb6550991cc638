"""The deepest chain of calls fits on a thread's stack. It is computed from the machine code.

A call through a pointer may lead to any function of the Linux layer or the network whose address is
taken, POINTER_CALLS times in one chain. A function that calls itself does so RECURSIONS times.
"""

import functools
import os
import re
import struct
import subprocess
import unittest

import world

IMAGE = os.path.join(world.BUILD, "linux.elf.debug")
STACK_BYTES = (96 - 4) * 1024  # THREAD_PROGRAM_STACK_BYTES, less the guard page
ENTRY_BYTES = 2 * 3200  # entry.S saves the registers of a program, and those of a fault of ours
POINTER_CALLS = 6
RECURSIONS = 24  # REGIONS_HEIGHT_MAX; epolls and page tables need 5
# Their callees never return to them, or lead back only once.
CUT = ("world_defect", "__stack_chk_fail", "world_check_failed", "process_continue", "disconnect",
       "resume_after_exit")
# Their pointer is a frame_visitor, and compaction.c has the only one.
FRAME_WALKERS, FRAME_VISITOR = ("visit_table", "visit_below"), "visit"
# Hooks of entry/subsystems.h, each with its only caller.
HOOKS = {"populate_tree": "devices_init"}


class Function:
    def __init__(self, name):
        self.name, self.frame_bytes, self.callees, self.calls_pointer = name, 8, set(), False

    def add(self, instruction):
        if instruction.startswith("push"):
            self.frame_bytes += 8
        elif found := re.fullmatch(r"sub +\$0x(\w{1,8}),%rsp", instruction):
            self.frame_bytes += int(found[1], 16)
        elif re.fullmatch(r"add +\$0xffffffffffffff80,%rsp", instruction):
            self.frame_bytes += 128
        elif found := re.fullmatch(r"(?:call|j\w+) +(\w+) <[^+]*>", instruction):
            self.callees.add(int(found[1], 16))
        elif re.match(r"(call|jmp) +\*(?!0x\w+\(,)", instruction):
            self.calls_pointer = True


def said(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


class Image:
    def __init__(self):
        self.functions, numbers = {}, set()
        for line in said("objdump", "-d", "--no-show-raw-insn", IMAGE).splitlines():
            if found := re.fullmatch(r"(\w+) <(.*)>:", line):
                function = self.functions[int(found[1], 16)] = Function(found[2])
            elif "\t" in line:
                function.add(line.partition("\t")[2].strip())
                numbers.update(int(word, 16) for word in re.findall(r"\$0x(\w{8})\b", line))
        for line in said("objdump", "-s", "-j", ".kept", "-j", ".rodata", IMAGE).splitlines():
            if found := re.match(r" \w+((?: [0-9a-f]{8}){4})", line):
                numbers.update(struct.unpack("<4I", bytes.fromhex(found[1])))
        taken = sorted(numbers & self.functions.keys())
        sources = said("addr2line", "-e", IMAGE, *map(hex, taken)).splitlines()
        self.targets = [address for address, source in zip(taken, sources)
                        if re.search("objects/(linux|network)/|lwip", source)
                        and not re.match("linux_|entry_|task_begin", self.functions[address].name)]
        addresses = {function.name: address for address, function in self.functions.items()}
        for hook, caller in HOOKS.items():
            self.targets.remove(addresses[hook])
            self.functions[addresses[caller]].callees.add(addresses[hook])

    @functools.cache
    def deepest(self, address, pointer_calls):
        """Bytes, and the names of the chain."""
        function = self.functions[address]
        chains = [self.deepest(callee, pointer_calls) for callee in function.callees - {address}
                  if not self.functions[callee].name.startswith(CUT)]
        if function.name in FRAME_WALKERS:
            chains.append(max(self.deepest(target, pointer_calls) for target in self.targets
                              if self.functions[target].name == FRAME_VISITOR))
        elif function.calls_pointer and pointer_calls > 0:
            chains += [self.deepest(target, pointer_calls - 1) for target in self.targets]
        below, names = max(chains, default=(0, ()))
        times = RECURSIONS if address in function.callees else 1
        return below + times * function.frame_bytes, (function.name, *names)

    def deepest_of(self, pattern, pointer_calls):
        return max(self.deepest(address, pointer_calls) for address, function
                   in self.functions.items() if re.match(pattern, function.name))


class Stacks(unittest.TestCase):
    def test_every_system_call_fits(self):
        image = Image()
        self.assertGreater(len(image.targets), 100)
        call_bytes, names = image.deepest_of("linux_|entry_on_", POINTER_CALLS)
        defect_bytes, _ = image.deepest_of("world_defect$", 1)
        self.assertGreater(call_bytes, 8192)  # execve has two paths on its stack
        self.assertLess(ENTRY_BYTES + call_bytes + defect_bytes, STACK_BYTES, names)
