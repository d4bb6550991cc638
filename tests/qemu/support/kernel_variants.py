"""Copies of the kernel for `eidolon upgrade --to`. Each variant returns its path."""

import hashlib
import os
import struct
import subprocess
from pathlib import Path

import lab

KERNEL = os.path.join(lab.ROOT, "build", "kernel.elf")
HALT = b"\xfa\xf4\xeb\xfd"  # cli; hlt; jmp back to the hlt
FAIL = b"\xb8\x01\0\0\0\xc3"  # mov $1, %eax; ret


def hash_of(path):
    """As nodes report it."""
    return hashlib.blake2b(Path(path).read_bytes(), digest_size=16).hexdigest()


def write(directory, name, content):
    Path(directory, name).write_bytes(content)
    return os.path.join(directory, name)


def good(directory, name="good.elf"):
    """It works, and its hash depends on `name`."""
    return write(directory, name, Path(KERNEL).read_bytes() + name.encode())


def stripped(directory):
    """It works, and is shorter."""
    path = os.path.join(directory, "stripped.elf")
    subprocess.run(["strip", "-o", path, KERNEL], check=True)
    return path


def unloadable(directory):
    """GRUB finds no Multiboot2 header in it."""
    content = Path(KERNEL).read_bytes().replace(struct.pack("<I", 0xE85250D6), bytes(4), 1)
    return write(directory, "unloadable.elf", content)


def hanging(directory, function="disk_select"):
    """It halts for good in `function`. By default the watchdog runs by then, and resets QEMU after
    60 s, or 30 s with `-device i6300esb`."""
    return write(directory, "hanging.elf", replace_function(function, HALT))


def failing(directory):
    """Its agent answers, but its node does not start."""
    return write(directory, "failing.elf", replace_function("world_memory_init", FAIL))


def address_of(symbol):
    symbols = subprocess.run(["nm", KERNEL], capture_output=True, text=True, check=True).stdout
    address, = (int(line.split()[0], 16) for line in symbols.splitlines()
                if line.endswith(f" {symbol}"))
    return address


def replace_function(function, code):
    address = address_of(function)
    content = bytearray(Path(KERNEL).read_bytes())
    program_headers, = struct.unpack_from("<Q", content, 32)
    text_offset, text_address = struct.unpack_from("<8xQQ", content, program_headers)
    at = address - text_address + text_offset
    content[at:at + len(code)] = code
    return content
