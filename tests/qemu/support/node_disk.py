"""Blocks of a local node's disk (include/disk/format.h)."""

import os
import struct

BLOCK = 4096


def path_of(cluster, node):
    return f"{cluster.directory}/node{node}/disk.img"


def newest_superblock(disk):
    """Its offset and its content. `disk` is a file descriptor."""
    blocks = [os.pread(disk, BLOCK, at * BLOCK) for at in (0, 1)]
    at = max((0, 1), key=lambda at: struct.unpack_from("<Q", blocks[at], 16))
    return at * BLOCK, blocks[at]


def root_offset(cluster, node):
    """Of the checkpoint's map."""
    with open(path_of(cluster, node), "rb") as disk:
        store, slot = struct.unpack_from("<Q184xI", newest_superblock(disk.fileno())[1], 80)
    return store + (slot - 1) * BLOCK


def flip(cluster, node, offset):
    with open(path_of(cluster, node), "r+b") as disk:
        os.pwrite(disk.fileno(), bytes([os.pread(disk.fileno(), 1, offset)[0] ^ 1]), offset)
